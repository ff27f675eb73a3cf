"""Reports background work that is cut off when the process ends."""
from __future__ import annotations

import io
import os
import stat
import sys
from collections import Counter

from gostorm.diagnostics.position import Position
from gostorm.errors import CutOffError
from gostorm.runtime.background import objects_of
from gostorm.runtime.user_threads import is_service

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, Iterator

    from gostorm.protocol.session import Session


def report_unfinished(session: Session) -> None:
    """Reports the background work of user code that is lost if the process ends now."""
    for what, pieces, function in _unfinished(session):
        report_cut(session, what, pieces, function)
    session.background.report()
    session.outbox.flush()


def report_unstarted(session: Session) -> None:
    """Reports calls that wait in a pool behind calls that never return."""
    for what, pieces, function in _pooled(lambda future: not future.done() and not future.running()):
        report_cut(session, what, pieces, function)


def unfinished_names(session: Session) -> str:
    """Returns the names of the work that the end of the process waits for."""
    services = [f"thread {thread.name}" for thread in session.background.threads.services()]
    return ", ".join([*(what for what, _, _ in _unfinished(session)), *services])


def report_cut(session: Session, what: str, pieces: int = 1, function: Any = None) -> None:
    """Reports that pieces of work are cut off. function: what they run, for the position."""
    error = CutOffError(f"cut off at the end: {what}")
    error.at = Position.of_function(function)
    session.error(error, lost=pieces)


def terminate_children() -> None:
    """Ends the child processes of multiprocessing."""
    processes: Any = sys.modules.get("multiprocessing.process")
    for process in processes.active_children() if processes else ():
        process.terminate()


def flush_files() -> None:
    """Writes the buffers of files that user code has open. Closes compressed files, because their end would be missing. Called
    when no other thread writes any more."""
    for file in objects_of(io.TextIOWrapper):
        _finish_file(file, file.flush)
    for module, name in (("gzip", "GzipFile"), ("bz2", "BZ2File"), ("lzma", "LZMAFile")):
        if module in sys.modules:
            for file in objects_of(getattr(sys.modules[module], name)):
                _finish_file(file, file.close)
    for file in [*objects_of(io.BufferedWriter), *objects_of(io.BufferedRandom)]:
        _finish_file(file, file.flush)


def _finish_file(file: Any, finish: Callable[[], object]) -> None:
    try:
        if stat.S_ISREG(os.fstat(file.fileno()).st_mode):  # writing to a pipe might block
            finish()
    except (OSError, ValueError):
        pass


def _unfinished(session: Session) -> Iterator[tuple[str, int, Any]]:
    """Yields unfinished work: its name, the number of its pieces, and the function, if it is known."""
    yield from _pooled(lambda future: not future.done())
    module: Any = sys.modules.get("multiprocessing.pool")
    pieces = sum(_left(result) for result in objects_of(module.ApplyResult)) if module else 0
    if pieces:
        yield f"{pieces} {'call' if pieces == 1 else 'calls'} in a pool of multiprocessing", pieces, None
    for thread in session.background.threads.at_work():
        function = getattr(thread, "_target", None) or type(thread).run
        is_of_pool = str(getattr(function, "__module__", "")).startswith("concurrent.")  # _pooled has counted its calls
        if not is_of_pool:
            yield f"thread {thread.name}", 1, function
    for queue, thread in session.background.threads.queues():
        yield f"{queue.qsize()} in the queue of thread {thread.name}", queue.qsize(), getattr(thread, "_target", None)
    processes: Any = sys.modules.get("multiprocessing.process")
    pools: Any = sys.modules.get("concurrent.futures.process")
    managers = objects_of(pools._ExecutorManagerThread) if pools else ()
    pooled = [process for manager in managers for process in manager.processes.values()]
    for process in processes.active_children() if processes else ():
        if not process.daemon and process not in pooled:
            yield f"process {process.name}", 1, None


def _pooled(is_cut: Callable[[Any], bool]) -> Iterator[tuple[str, int, Any]]:
    """Yields the calls in pools of concurrent.futures, grouped by function. is_cut: whether the call of a future counts."""
    calls: Counter[Callable[..., Any]] = Counter()
    for name in ("concurrent.futures.thread", "concurrent.futures.process"):
        module: Any = sys.modules.get(name)
        for item in objects_of(module._WorkItem) if module else ():
            if is_cut(item.future) and not is_service(item.future):
                calls[item.fn if hasattr(item, "fn") else item.task[0]] += 1
    for function, pieces in calls.items():
        yield f"{pieces} {'call' if pieces == 1 else 'calls'} of {_name(function)} in a pool", pieces, function


def _left(result: Any) -> int:
    """Returns the number of unfinished calls of a result of multiprocessing's pools."""
    if result.ready():
        return 0
    if not hasattr(result, "_number_left"):
        return 1
    return int(min(len(result._value), result._number_left * result._chunksize))  # a map runs in chunks


def _name(function: Any) -> str:
    function = getattr(function, "func", function)  # of functools.partial
    return getattr(function, "__qualname__", None) or type(function).__name__
