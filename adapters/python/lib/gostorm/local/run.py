"""One `gstorm run` of a job, and the caller's side of its sockets."""
from __future__ import annotations

import os
import pickle
import selectors
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
from contextlib import ExitStack, suppress
from functools import partial

from gostorm.describe.program import SITE, find_program
from gostorm.diagnostics.position import is_installed
from gostorm.errors import DefinitionError, EmitError, RunError
from gostorm.local.endpoints import END, PENDING_CONFIG
from gostorm.local.lines import Lines
from gostorm.local.log import Log
from gostorm.local.notebook import shell
from gostorm.local.pickling import pickled
from gostorm.protocol.wire_values import dump, tagged_value_of

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable

    from gostorm.local.job import Job
    from gostorm.local.rows import Rows

# The default configuration of a run whose results are collected. The caller may pause for any time, so nothing times out. A
# restarted process would have lost what it had counted. The limits bound how far spouts run ahead of the caller.
COLLECTING = {
    "topology.enable.message.timeouts": False, "topology.subprocess.timeout.secs": 0, "gstorm.restart": "never",
    PENDING_CONFIG: 4000, "topology.executor.receive.buffer.size": 4096,
}
NO_DRAIN_LIMIT = "87600h"

# How long gstorm may take to abort before it is killed.
ABORT_SECS = 10

# The longest directory in which the address of a Unix socket fits on all systems.
LONGEST_DIRECTORY = 70

_TOPOLOGY_FILE = "from gostorm.local.job import load\n\nJob = load({path!r}, __name__)\n"

# Its input is a pipe from the caller, which ends if the caller is killed. gstorm's own guard then kills the tasks.
_WATCHDOG = 'read -r _; kill -KILL "$1"; rm -rf "$2"'


class Run:
    """Starts gstorm with a job. seconds: the time after which the spouts stop. One thread at a time may use it, and has to call
    close. Raises DefinitionError and RunError."""

    def __init__(self, job: Job, seconds: float | None) -> None:
        if os.environ.get("GSTORM_ROLE"):
            raise DefinitionError("a topology is started while gstorm loads this module in one of its processes. Move the call "
                                  'below `if __name__ == "__main__":`')
        code = pickled(job)
        self._is_collecting = job.output is not None
        self._log = Log(is_strict=self._is_collecting)
        self._results: list[dict[str, Any]] = []
        self._readers = 0  # the pipes and connections that have not ended
        self._feeders: list[_Feeder] = []
        self._owner = os.getpid()
        self._resources = ExitStack()
        with self._resources:
            self._selector = self._resources.enter_context(selectors.DefaultSelector())
            fits = len(os.fsencode(tempfile.gettempdir())) <= LONGEST_DIRECTORY
            self._directory = tempfile.mkdtemp(prefix="gstorm-", dir=None if fits else "/tmp")
            self._resources.callback(shutil.rmtree, self._directory, ignore_errors=True)
            self._start([self._write(job, code), "--name", job.name, *self._flags(seconds)])
            self._resources = self._resources.pop_all()

    def take(self) -> list[dict[str, Any]]:
        """Waits for the next results; returns none if the run has ended. Raises RunError, or the exception of a source."""
        while self._readers and not self._results:
            for key, _ in self._selector.select():
                key.data()
            self._raise_error()
        if not self._results and (status := self._process.wait()) != 0:
            raise self._log.failure(status)
        results, self._results = self._results, []
        return results

    def drain(self) -> None:
        """Stops the spouts. The run ends when the pending tuples are handled."""
        self._process.send_signal(signal.SIGINT)

    def close(self) -> None:
        """Aborts the run unless it has ended, waits for its processes, and removes its files."""
        if os.getpid() == self._owner:  # and not a process that was forked from it
            self._resources.close()

    def _flags(self, seconds: float | None) -> list[str]:
        flags = ["--log-format", "json", *([] if seconds is None else ["--for", f"{seconds:f}s"])]
        if self._is_collecting:
            flags += ["--drain-limit", NO_DRAIN_LIMIT]
        return [*flags, "--", *([] if shell() else sys.argv[1:])]

    def _write(self, job: Job, code: bytes) -> str:
        """Writes the job and opens its sockets. Returns the topology's file."""
        arguments = {
            "sources": [self._listen(f"source{n}", partial(self._feed, spec.rows)) for n, spec in enumerate(job.sources)],
            "results": self._listen("results", lambda connection: self._read(connection, self._add_results)),
            "defaults": COLLECTING if self._is_collecting else {},
        }
        path, topology = os.path.join(self._directory, "job.pickle"), os.path.join(self._directory, "gostorm_job.py")
        with open(path, "wb") as file:
            file.write(pickle.dumps(([os.path.abspath(entry) for entry in sys.path], arguments)))
            file.write(code)
        with open(topology, "w", encoding="utf-8") as text:
            text.write(_TOPOLOGY_FILE.format(path=path))
        return topology

    def _start(self, arguments: list[str]) -> None:
        program = find_program()
        env = {**os.environ, "GSTORM_PYTHON": sys.executable}  # pickled code needs the same version of Python
        if not is_installed(SITE + os.sep):  # so that gstorm uses this copy of the library, or reports another version
            env["PYTHONPATH"] = os.pathsep.join(filter(None, [SITE, env.get("PYTHONPATH")]))
        try:
            # In a session of its own, so that only the caller gets Ctrl-C and decides what it means.
            self._process = subprocess.Popen([program, "run", *arguments], env=env, stdin=subprocess.DEVNULL,
                                             stdout=subprocess.PIPE, stderr=subprocess.STDOUT, start_new_session=True)
        except OSError as error:
            raise RunError(f"the program {program} can't be started: {error.strerror}. Install the wheel of gostorm for this "
                           "platform, which contains it, or set GSTORM to its path") from None
        self._resources.callback(self._abort)
        self._read(self._process.stdout, self._add_log)
        watchdog = subprocess.Popen(["/bin/sh", "-c", _WATCHDOG, "sh", str(self._process.pid), self._directory],
                                    stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
                                    start_new_session=True)
        self._resources.enter_context(watchdog)
        self._resources.callback(watchdog.kill)

    def _abort(self) -> None:
        process = self._process
        try:
            for number in (signal.SIGINT, signal.SIGTERM):  # the second signal aborts; two equal ones could arrive as one
                process.send_signal(number)
            with suppress(subprocess.TimeoutExpired):
                process.communicate(timeout=ABORT_SECS)
        finally:
            process.kill()
            process.wait()
        for feeder in self._feeders:
            feeder.join(0.1)  # one that waits for its iterable ends with the next row

    def _listen(self, name: str, then: Callable[[socket.socket], None]) -> str:
        """Opens a socket for one connection, and returns its address. then: takes over the connection."""
        address = os.path.join(self._directory, name)
        listener = self._resources.enter_context(socket.socket(socket.AF_UNIX))
        listener.bind(address)
        listener.listen()

        def accept() -> None:
            connection, _ = listener.accept()
            connection.settimeout(None)  # whatever socket.setdefaulttimeout says
            self._selector.unregister(listener)
            listener.close()
            then(connection)

        self._selector.register(listener, selectors.EVENT_READ, accept)
        return address

    def _read(self, file: Any, handle: Callable[[list[str]], None]) -> None:
        """Has take pass the lines of a pipe or a connection to a function, up to their end."""
        lines = Lines(file.fileno())
        if isinstance(file, socket.socket):
            self._resources.enter_context(file)

        def read() -> None:
            handle(lines.read())
            if lines.ended:
                self._selector.unregister(file)
                self._readers -= 1

        self._selector.register(file, selectors.EVENT_READ, read)
        self._readers += 1

    def _feed(self, rows: Rows, connection: socket.socket) -> None:
        self._feeders.append(_Feeder(rows, connection))
        self._feeders[-1].start()

    def _add_results(self, lines: list[str]) -> None:
        self._results += tagged_value_of(f"[{','.join(lines)}]")

    def _add_log(self, lines: list[str]) -> None:
        for line in lines:
            self._raise_error()
            self._log.add(line)

    def _raise_error(self) -> None:
        for feeder in self._feeders:
            if feeder.error is not None:
                raise feeder.error
        if self._is_collecting and self._log.error is not None:
            raise self._log.error


class _Feeder(threading.Thread):
    """Sends the rows of a source to its task. It blocks while the task takes none, and ends when the task has ended.

    error: the exception that the rows have raised. It is set before the connection is closed, which the task then reports.
    """

    def __init__(self, rows: Rows, connection: socket.socket) -> None:
        super().__init__(name="gostorm source", daemon=True)
        self.error: BaseException | None = None
        self._rows = rows
        self._connection = connection

    def run(self) -> None:
        with self._connection:
            try:
                self._send_rows()
            except BaseException as error:
                self.error = error

    def _send_rows(self) -> None:
        fields, lines = self._rows.fields, []
        batch = 1 if self._rows.can_wait else 256  # no row waits for one that may take long to come
        for number, values in enumerate(self._rows, 1):
            try:
                lines.append(f"[{dump(values, fields)}]\n")
            except EmitError as error:
                raise EmitError(f"row {number} of the source: {error}") from None
            if len(lines) >= batch and not self._send(lines):
                return
        self._send([*lines, END + "\n"])

    def _send(self, lines: list[str]) -> bool:
        """Sends lines and removes them from the list. Reports whether the task is still there."""
        try:
            self._connection.sendall("".join(lines).encode())
        except OSError:
            return False
        lines.clear()
        return True
