"""Ends processes."""
from __future__ import annotations

import atexit
import os
import sys
from _thread import allocate_lock
from functools import partial

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable

    from gostorm.protocol.session import Session


# The exit status of a task that has ended normally.
_exit_status: int | None = None


def skip_teardown() -> None:
    """Makes a task exit right after its atexit handlers. Call it before any of them is registered.

    Python's teardown writes to all objects, so a forked task would copy their pages: 150 MB with PyTorch.
    """

    @atexit.register
    def leave() -> None:
        if _exit_status is not None:
            _flush_and_exit(_exit_status)


def end_describing(run: Callable[[], int]) -> None:
    """Runs a describing process and ends it with the exit status that run returns. It doesn't wait for threads that the file has
    started."""
    status = _status(run)
    threading = sys.modules.get("threading")
    if threading is None or not _others(threading):
        sys.exit(status)
    _end_now(status)


def end_task(run: Callable[[], int], session: Session) -> None:
    """Runs a task and ends its process as Python ends any program: pools, threads and processes of user code finish their work,
    then the atexit handlers run. It doesn't wait for daemon threads or for threads without work (see UserThreads).

    gstorm sends SIGTERM if this takes too long. Then the remaining work is cut off and reported to the host. gstorm doesn't know
    when a component ends by itself; in that case the time limit is Session.end_limit.
    """
    from gostorm.errors import Terminated
    from gostorm.runtime.termination import TERMINATED

    try:
        _end_task(_status(run), session)
    except Terminated:  # after run has returned
        _end_task(TERMINATED, session)


def _end_task(status: int, session: Session) -> None:
    from gostorm.runtime.termination import TERMINATED, Termination

    global _exit_status
    if session.is_fork:
        sys.exit(status)
    termination = session.termination or Termination(session)
    if termination.came:
        from gostorm.runtime.unfinished import flush_files, report_unfinished, terminate_children

        report_unfinished(session)
        terminate_children()  # otherwise Python would wait for them
        flush_files()
        _end_now(status or TERMINATED)  # status is 0 if SIGTERM came where no exception could be raised, as in asyncio
    termination.limit_end(session.end_limit(), partial(_end_despite_threads, status, session))
    # Python calls the atexit handlers in reverse order. The lock stops the second thread, if _end_despite_threads and Python both
    # call them.
    atexit.register(session.background.finish)
    atexit.register(allocate_lock().acquire)
    session.background.threads.finish_queues()
    _exit_status = status
    sys.exit(status)


def _end_despite_threads(status: int, session: Session, services: list[Any]) -> None:
    """Ends the process although Python still waits for threads. services: the threads among them that are reported to the
    user."""
    from gostorm.runtime.unfinished import report_unstarted

    for thread in services:
        session.log("info", f"the process doesn't wait for thread {thread.name}, which was started before the first tuple")
    report_unstarted(session)
    pools = sys.modules.get("concurrent.futures.process")
    if pools is not None:
        pools._python_exit()
    _end_now(status)


def _status(run: Callable[[], int]) -> int:
    """Returns the result of run; if user code called sys.exit, the exit status that this means."""
    try:
        return run()
    except SystemExit as leaving:
        if leaving.code is None or isinstance(leaving.code, int):
            return leaving.code or 0
        print(leaving.code, file=sys.stderr)
        return 1


def _end_now(status: int) -> None:
    """Runs the atexit handlers and ends the process without waiting for threads."""
    atexit._run_exitfuncs()
    _flush_and_exit(status)


def _flush_and_exit(status: int) -> None:
    """Ends the process at once. sys.exit would wait for threads and tear down all modules."""
    for stream in (sys.stdout, sys.stderr):
        try:
            stream.flush()
        except (OSError, ValueError):
            pass
    os._exit(status)


def _others(threading: object) -> bool:
    threads = threading.enumerate()  # type: ignore[attr-defined]
    return any(not thread.daemon and thread is not threading.main_thread() for thread in threads)  # type: ignore[attr-defined]
