"""Background work of user code: pools, threads and processes."""
from __future__ import annotations

import signal
import sys
from collections import deque

from gostorm.errors import Error
from gostorm.runtime.import_watch import when_loaded
from gostorm.runtime.user_threads import UserThreads

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable

    from gostorm.protocol.session import Session

LOOP_THREADS = "asyncio"  # begins the names of the threads of the event loop's default executor


class Background:
    """Reports exceptions of background work whose result nobody has asked for. The tuple of such work was acked long ago, so the
    work counts as lost.

    An exception can appear at any time, such as in __del__. So it is only noted there, and report sends it a moment later.
    """

    def __init__(self, session: Session) -> None:
        self._session = session
        self.threads = UserThreads(lambda: session.task is not None and session.task.is_working)
        self._failures: deque[BaseException] = deque()
        self._futures: set[int] = set()  # the ids of unfinished futures that belong to tuples
        self._awaited: dict[int, Callable[[], bool]] = {}  # see note_awaited; by the same ids
        self._programs: Any = None  # a WeakSet of subprocess.Popen
        self._processes: list[Any] = []  # of multiprocessing, without those that succeeded

    def watch(self) -> None:
        """Starts to watch pools, threads and processes as soon as user code imports their modules."""
        self.threads.watch()
        when_loaded("concurrent.futures._base", self._watch_futures)
        when_loaded("multiprocessing.pool", self._watch_results)
        when_loaded("multiprocessing.process", self._watch_processes)
        when_loaded("threading", self._watch_threads)
        when_loaded("subprocess", self._watch_programs)

    def is_busy(self) -> bool:
        """Reports whether background work is running. Called at each write to the host."""
        if any(not self._is_awaited(future) for future in list(self._futures)):
            return True
        if any(not thread.name.startswith(LOOP_THREADS) for thread in self.threads.at_work()):  # those only run futures
            return True
        if self._programs is None:
            return False
        left = sys.modules["subprocess"]._active  # programs that user code holds no reference to
        return any(program.poll() is None for program in [*self._programs, *(left or ())])

    def note_awaited(self, future: Any, is_waiting: Callable[[], bool]) -> None:
        """Notes that a future is no background work while is_waiting returns true, because its tuple is not answered yet."""
        key = id(future)
        self._awaited[key] = is_waiting
        future.add_done_callback(lambda _: self._awaited.pop(key, None))

    def _is_awaited(self, future: int) -> bool:
        is_waiting = self._awaited.get(future)
        return future not in self._futures if is_waiting is None else is_waiting()  # it may have ended meanwhile

    def idle_services(self) -> list[Any] | None:
        """See UserThreads.idle_services."""
        return self.threads.idle_services(bool(self._futures))

    def note(self, error: BaseException) -> None:
        """Notes an exception, which report will send."""
        self._failures.append(error)

    def report(self) -> None:
        """Sends the noted exceptions to the host."""
        while self._failures:
            self._session.error(self._failures.popleft(), lost=1)

    def report_processes(self) -> None:
        """Reports failed processes to the host, after all have ended. They have printed their exceptions themselves."""
        for process in self._processes:
            if _has_failed(process):
                self._session.error(Error(f"process {process.name} ended with exit code {process._popen.returncode}"), lost=1)

    def finish(self) -> None:
        """Waits for the work in multiprocessing's pools, which Python would cut off at its end. Then reports the exceptions of
        all pools, including those in results that user code still holds."""
        pools = sys.modules.get("multiprocessing.pool")
        if pools is not None:
            for pool in objects_of(pools.Pool):
                pool.close()
                pool.join()
            for result in objects_of(pools.ApplyResult):
                result.__del__()
        futures = sys.modules.get("concurrent.futures._base")
        if futures is not None:
            for future in objects_of(futures.Future):
                future.__del__()
        self.report()

    def _watch_futures(self, module: Any) -> None:
        """Notes the exception of a future that is deleted before anybody asked for its result."""
        future_class = module.Future
        set_exception, note = future_class.set_exception, self.note
        init, call_back, futures = future_class.__init__, future_class._invoke_callbacks, self._futures
        is_for_handler = self.threads.is_for_handler

        def begin(future: Any) -> None:
            if is_for_handler():
                futures.add(id(future))
            else:
                future._gostorm_serves = True
            init(future)

        def end(future: Any) -> None:
            futures.discard(id(future))
            call_back(future)

        future_class.__init__, future_class._invoke_callbacks = begin, end

        def keep(future: Any, error: BaseException | None) -> None:
            future._gostorm_error = error
            set_exception(future, error)

        def go(future: Any) -> None:
            futures.discard(id(future))
            error = vars(future).pop("_gostorm_error", None)
            if error is not None:
                note(error)

        future_class.set_exception, future_class.__del__ = keep, go
        for name in ("result", "exception", "_get_snapshot"):  # asyncio asks by the last one since Python 3.15
            if hasattr(future_class, name):
                setattr(future_class, name, _forgetting(getattr(future_class, name)))

    def _watch_results(self, module: Any) -> None:
        """Does the same for the results of multiprocessing's pools."""
        result_class = module.ApplyResult
        note = self.note

        def go(result: Any) -> None:
            if not vars(result).get("_success", True) and not result._error_callback and "_gostorm_error" not in vars(result):
                result._gostorm_error = None
                note(result._value)

        result_class.__del__ = go
        get = result_class.get

        def asked(result: Any, timeout: float | None = None) -> Any:
            result._gostorm_error = None
            return get(result, timeout)

        result_class.get = asked

    def _watch_programs(self, module: Any) -> None:
        """Keeps a list of started programs."""
        from weakref import WeakSet

        popen, programs = module.Popen, WeakSet()  # type: ignore[var-annotated]
        self._programs, execute = programs, popen._execute_child

        def start(program: Any, *args: Any) -> None:
            execute(program, *args)
            programs.add(program)

        popen._execute_child = start

    def _watch_processes(self, module: Any) -> None:
        """Keeps started processes until they have succeeded or user code has asked for their exit code."""
        process_class, processes = module.BaseProcess, self._processes
        start, exitcode = process_class.start, process_class.exitcode

        def started(process: Any) -> None:
            start(process)
            processes[:] = [each for each in processes if _is_running(each) or _has_failed(each)]
            processes.append(process)

        def asked(process: Any) -> Any:
            process._gostorm_asked = True
            return exitcode.fget(process)

        process_class.start, process_class.exitcode = started, property(asked)

    def _watch_threads(self, module: Any) -> None:
        plain, session = module.excepthook, self._session

        def hook(raised: Any) -> None:
            if session.is_fork or raised.exc_value is None or issubclass(raised.exc_type, SystemExit):
                plain(raised)
            else:
                session.error(raised.exc_value, lost=1)

        module.excepthook = hook


def _is_running(process: Any) -> bool:
    return process._popen is not None and process._popen.returncode is None


def _has_failed(process: Any) -> bool:
    """Reports whether a process has failed and user code hasn't asked for its exit code. SIGTERM means that user code ended
    it."""
    status = process._popen and process._popen.returncode
    return bool(status) and status != -signal.SIGTERM and not process.daemon and "_gostorm_asked" not in vars(process)


# The files that a preloader has opened. gc.freeze hides them from gc.get_objects.
frozen_files: list[Any] = []


def objects_of(wanted: type) -> list[Any]:
    """Returns all existing objects of a class."""
    import gc

    objects = gc.get_objects() + frozen_files
    kinds = {id(kind): kind for kind in map(type, objects)}  # issubclass would take long for a large state
    fitting = {number for number, kind in kinds.items() if issubclass(kind, wanted)}
    return [found for found in objects if id(type(found)) in fitting] if fitting else []


def _forgetting(method: Callable[..., Any]) -> Callable[..., Any]:
    """Wraps a method by which user code gets a future's exception. Then the exception needs no report."""

    def asked(future: Any, *arguments: Any, **options: Any) -> Any:
        try:
            return method(future, *arguments, **options)
        finally:
            if future.done():
                vars(future).pop("_gostorm_error", None)

    return asked
