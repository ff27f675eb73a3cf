"""Separates the descriptors of the protocol from those of user code."""
from __future__ import annotations

import os
import sys


class Streams:
    """The private descriptors of a process that gstorm has started. Programs that the user starts don't inherit them.

    In a task, input and output carry the protocol. In a describing process they are the connection to gstorm; input is None if
    there are no answers. plain: whether to print the description for people, on stdout. prints: a pipe with what a task prints,
    if the host doesn't read it.
    """

    def __init__(self, input: int | None, output: int, plain: bool = False) -> None:
        self.prints: int | None = None
        self.input = input
        self.output = output
        self.plain = plain

    @classmethod
    def take(cls, mode: str) -> Streams:
        """Takes the descriptors before user code can print or read. After that, gstorm shows each line that user code and the
        programs that it starts print, and their stdin is empty."""
        for stream in (sys.stdout, sys.stderr):
            # Line buffering shows lines at once, also in a pipe. This has to come before the descriptors change: if stdout was a
            # file and has become a pipe, reconfigure fails.
            stream.reconfigure(encoding="utf-8", errors="backslashreplace", line_buffering=True)  # type: ignore[union-attr]
        streams = cls._protocol() if mode in ("task", "preload") else cls._control()
        null = os.open(os.devnull, os.O_RDONLY)
        os.dup2(null, 0)
        os.close(null)
        return streams

    def after_fork(self) -> Streams:
        """Returns the descriptors of a task that was forked from this process, and closes those of the preloader."""
        for descriptor in (self.input, self.output):
            if descriptor is not None:
                os.close(descriptor)
        return self.take("task")

    @classmethod
    def _protocol(cls) -> Streams:
        streams = cls(os.dup(0), os.dup(1))
        prints = _descriptor("GSTORM_STDOUT_FD")
        if prints is None:
            streams.prints, prints = os.pipe()
        os.dup2(prints, 1)
        os.close(prints)
        return streams

    @classmethod
    def _control(cls) -> Streams:
        input, output = _descriptor("GSTORM_CONTROL_IN"), _descriptor("GSTORM_CONTROL_OUT")
        streams = cls(input, os.dup(1) if output is None else output, plain=output is None)
        os.dup2(2, 1)
        return streams


def _descriptor(name: str) -> int | None:
    """Returns the descriptor that an environment variable names, and keeps it from child processes."""
    number = os.environ.pop(name, None)
    if number is None:
        return None
    try:
        os.set_inheritable(int(number), False)
    except (OSError, ValueError):
        return None
    return int(number)
