"""Sends what a task prints to its log, for hosts that don't read it elsewhere."""
from __future__ import annotations

import os
import select
import sys
from threading import Lock, Thread

TYPE_CHECKING = False
if TYPE_CHECKING:
    from gostorm.protocol.session import Session

CHUNK = 64 * 1024


class PrintedLines:
    """Reads the pipe that the process prints to. Storm reads a component's stderr only now and then, so a component that prints
    much there would wait for ever."""

    def __init__(self, descriptor: int, session: Session) -> None:
        self._descriptor = descriptor
        self._session = session
        self._lock = Lock()
        self._rest = b""

    def start(self) -> None:
        """Starts the thread that reads the pipe. From now on, what Python code writes to stderr goes there too. What other
        programs and crashes of Python itself write there stays where it is."""
        os.set_blocking(self._descriptor, False)
        sys.stderr = sys.stdout
        Thread(target=self._run, name="gstorm prints", daemon=True).start()

    def finish(self) -> None:
        """Sends what was printed so far. Called at the end of the process."""
        try:
            sys.stdout.flush()
        except (OSError, ValueError):
            pass
        self._send()
        self._log(self._rest)
        self._rest = b""

    def _run(self) -> None:
        while self._send():
            select.select([self._descriptor], [], [])

    def _send(self) -> bool:
        """Returns whether more can come: the process has not closed its stdout."""
        with self._lock:
            while True:
                try:
                    chunk = os.read(self._descriptor, CHUNK)
                except OSError:
                    return True
                if not chunk:
                    return False
                *lines, self._rest = (self._rest + chunk).split(b"\n")
                for line in lines:
                    self._log(line)

    def _log(self, line: bytes) -> None:
        if line:
            self._session.log("info", line.decode("utf-8", "replace"))
