"""Reads lines from pipes and sockets."""
from __future__ import annotations

import os

CHUNK = 1 << 18


class Lines:
    """The lines of a file descriptor, which the caller owns. ended: whether the end of the file was read."""

    def __init__(self, descriptor: int) -> None:
        self.ended = False
        self._descriptor = descriptor
        self._begun: list[bytes] = []  # the parts of a line whose end has not arrived

    def read(self) -> list[str]:
        """Reads once, and returns the lines that are now complete, without their line breaks."""
        try:
            data = os.read(self._descriptor, CHUNK)
        except BlockingIOError:
            return []
        self.ended = not data
        complete, has_break, rest = data.rpartition(b"\n")
        if not has_break:
            self._begun.append(rest)
            return []
        text = b"".join([*self._begun, complete]).decode(errors="replace")
        self._begun = [rest]
        return text.split("\n")
