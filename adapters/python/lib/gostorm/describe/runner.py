"""Runs topologies that are started as Python programs."""
from __future__ import annotations

import os
import shutil
import signal
import subprocess
import sys
import threading

from gostorm.describe.program import find_program
from gostorm.errors import RunError
from gostorm.local.notebook import shell

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Callable

    from gostorm.topology import Topology

_PR_SET_PDEATHSIG = 1


def run(topology: type[Topology], seconds: float | None) -> None:
    """Runs `gstorm run` with the program's file and waits for it. Raises SystemExit with its status if it fails. Does nothing if
    gstorm has loaded the file. In a notebook a failure raises RunError. For a class in no file, see run_without_file."""
    if os.environ.get("GSTORM_ROLE"):
        return
    file = getattr(sys.modules.get(topology.__module__), "__file__", None)
    if file is None and not shell():
        file = sys.argv[0]
    if file is None or not os.path.isfile(file) or "<locals>" in topology.__qualname__:
        from gostorm.local.api import run_without_file

        return run_without_file(topology, seconds)
    file = os.path.abspath(file).removeprefix(os.getcwd() + os.sep)
    gstorm = shutil.which(find_program())
    if gstorm is None:
        sys.exit(f"{topology.__name__} needs the program gstorm, which is not on the PATH. With it, run: gstorm run {file}")
    limit = [] if seconds is None else ["--for", f"{seconds:g}s"]
    arguments = [] if shell() and topology.__module__ != "__main__" else sys.argv[1:]  # not those of a notebook's kernel
    status = _call([gstorm, "run", *limit, "--class", topology.__name__, file, "--", *arguments])
    if status != 0 and shell():
        raise RunError(f"the run of {topology.__name__} has failed with the status {status}; gstorm has printed the cause")
    if status != 0:
        sys.exit(status if status > 0 else 128 - status)  # below 0: a signal, which shells report in this way


def _call(command: list[str]) -> int:
    """Runs gstorm and returns its status. It gets each signal once, because a second one would abort the drain."""
    for stream in filter(None, (sys.stdout, sys.stderr)):
        stream.flush()
    env = {"GSTORM_PYTHON": sys.executable, **os.environ}  # this interpreter has the packages that the program needs
    is_main, on_terminal = threading.current_thread() is threading.main_thread(), _is_in_foreground()
    process: subprocess.Popen[bytes] | None = None
    waiting: list[int] = []

    def forward(number: int, _frame: object) -> None:
        if process is None:
            waiting.append(number)
        elif not (on_terminal and number == signal.SIGINT):  # the terminal sends Ctrl-C to both processes
            process.send_signal(number)

    numbers = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP) if is_main else ()
    before = {number: signal.signal(number, forward) for number in numbers
              if signal.getsignal(number) not in (signal.SIG_IGN, None)}
    try:
        process = subprocess.Popen(command, env=env, close_fds=False, start_new_session=is_main and not on_terminal,
                                   preexec_fn=_end_with_parent())
        for early in waiting:
            process.send_signal(early)
        return process.wait()
    finally:
        for number, handler in before.items():
            signal.signal(number, handler)


def _is_in_foreground() -> bool:
    """Reports whether this process is in the foreground of a terminal."""
    try:
        with open("/dev/tty", "rb", buffering=0) as terminal:
            return os.tcgetpgrp(terminal.fileno()) == os.getpgrp()
    except OSError:
        return False


def _end_with_parent() -> Callable[[], object] | None:
    """Returns a function by which a child has itself killed when this process is killed. None if the system can't do that."""
    try:
        import ctypes

        prctl = ctypes.CDLL(None).prctl
    except (ImportError, AttributeError, OSError):
        return None
    return lambda: prctl(_PR_SET_PDEATHSIG, int(signal.SIGKILL))
