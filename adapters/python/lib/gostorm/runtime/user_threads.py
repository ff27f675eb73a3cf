"""Finds out which threads of user code have work."""
from __future__ import annotations

import os
import re
import sys
from collections import deque
from time import monotonic, sleep

from gostorm.diagnostics.position import is_installed
from gostorm.runtime.import_watch import when_loaded

TYPE_CHECKING = False
if TYPE_CHECKING:
    from types import FrameType
    from typing import Any, Callable

# How long the end waits for services after the last thread with work has finished.
SERVICE_SECS = 3

LOOK_SECS = 0.01

# A line that waits for a lock. Waiting for a lock creates no frame of its own.
_LOCK = re.compile(r"\.acquire\(\)|^\s*with [\w.]+:\s*$")

_POOL = os.path.join("multiprocessing", "pool.py")


class UserThreads:
    """Decides which threads the end of the process waits for. Python waits for all threads that are not daemons. Storm kills the
    process, so many components have threads that never end. The process waits for a thread only while it has work:

    - A thread that a handler has started has work until it ends.
    - A thread that was started before the first tuple has work while its queue isn't empty. After it has taken an element, or a
    Condition
      has woken it, it has work until it asks for more. Without work it is a service, such as a timer or a server.
    - A thread that waits without a time limit for another thread has no work.
    """

    def __init__(self, is_working: Callable[[], bool]) -> None:
        """is_working: whether the component has been initialized."""
        self._is_working = is_working
        self._threading: Any = None
        self._condition: Any = None  # the code object of Condition.wait
        self._joins: list[Any] = []  # the code objects of functions that wait for the end of a thread
        self._waiting: list[FrameType | None] = []
        self._worked: float | None = None  # the last time that a thread had work
        self._backlog = 0  # the number of elements that the services can see, see _backlog

    def watch(self) -> None:
        """Starts to watch threads and queues as soon as user code imports their modules."""
        when_loaded("threading", self._watch_threads)
        when_loaded("queue", self._watch_queues)

    def is_for_handler(self) -> bool:
        """Reports whether work that the current thread starts now belongs to a tuple."""
        thread = self._threading and self._threading.current_thread()
        if thread is None or thread is self._threading.main_thread():
            return self._is_working()
        worker = _worker(thread)
        return worker is not None and (worker.is_for_tuple or worker.takes_until_idle > 0)

    def at_work(self) -> list[Any]:
        """Returns the threads that have work."""
        return self._look()[0]

    def services(self) -> list[Any]:
        """Returns the services. The end of the process waits for them only for a short time."""
        return self._look()[1]

    def queues(self) -> list[tuple[Any, Any]]:
        """Returns the queues that are not empty, each with a thread that takes from it."""
        found = {id(worker.queue): (worker.queue, thread) for thread in self._started() for worker in [_worker(thread)]
                 if worker is not None and worker.has_more()}
        return list(found.values())

    def finish_queues(self) -> None:
        """Waits for the threads that have taken work. They may pass it to pools, which Python closes when its shutdown begins."""
        while any(worker is not None and worker.has_taken() for worker in map(_worker, self.at_work())):
            sleep(LOOK_SECS)

    def idle_services(self, is_awaited: bool) -> list[Any] | None:
        """Called a few times a second while Python waits for threads at the end. Returns None as long as it has to wait. After
        that no thread has work, and it returns the services among the threads. is_awaited: whether there are open calls that a
        service may be working on."""
        if not getattr(self._threading, "_SHUTTING_DOWN", False):
            return None
        working, services, waiting = self._look()
        # Threads that wait in the same calls as at the last look haven't woken each other in between.
        is_quiet = not working and waiting == self._waiting
        self._waiting = waiting
        now = monotonic()
        backlog = sum(map(_backlog, services))
        if working or is_awaited or backlog < self._backlog or self._worked is None:
            self._worked = now
        self._backlog = backlog
        is_over = not services or now > self._worked + SERVICE_SECS
        return services if is_quiet and is_over and (services or waiting) else None

    def _look(self) -> tuple[list[Any], list[Any], list[FrameType | None]]:
        """Returns the threads that have work, the services, and the frames of threads that wait for another thread."""
        working: list[Any] = []
        services: list[Any] = []
        waiting: list[FrameType | None] = []
        threads = self._started()
        frames = sys._current_frames() if threads else {}
        for thread in threads:
            frame, worker = frames.get(thread.ident), _worker(thread)
            if _is_of_processes(thread):
                working += [thread] if thread.pending_work_items else []
            elif worker is None or worker.has_more():
                working.append(thread)
            elif not worker.is_idle(thread):
                waits, has_limit = self._wait(frame, threads)
                if waits and not has_limit:
                    waiting.append(frame)
                elif worker.is_for_tuple or worker.takes_until_idle or worker.is_taking and not waits:
                    working.append(thread)
                else:
                    services.append(thread)
        return working, services, waiting

    def _started(self) -> list[Any]:
        """Returns the threads that Python would wait for."""
        if self._threading is None or self._threading.active_count() == 1:
            return []
        main = self._threading.main_thread()
        return [thread for thread in self._threading.enumerate() if not thread.daemon and thread is not main]

    def _wait(self, frame: FrameType | None, threads: list[Any]) -> tuple[bool, bool]:
        """Reports whether a thread waits for another one, and whether that wait has a time limit."""
        if frame is None:  # the thread is just starting or ending
            return False, False
        code = frame.f_code
        if code is not self._condition and code is not _Worker.take.__code__ and code not in self._joins:
            from linecache import getline

            return bool(_LOCK.search(getline(code.co_filename, frame.f_lineno or 0))), False
        names = frame.f_locals  # empty if the function has just returned
        if code is self._condition:
            waits = names.get("waiter") in getattr(names.get("self"), "_waiters", ()) and not _waits_for_pool(frame)
        elif code in self._joins:
            waits = names.get("self") in threads
        else:  # in a SimpleQueue, whose methods have no frame
            queue = names.get("queue")
            waits = queue is not None and queue.empty()
        return waits, names.get("timeout") not in (None, -1)

    def _watch_threads(self, module: Any) -> None:
        thread_class, condition_class = module.Thread, module.Condition
        start, wait = thread_class.start, condition_class.wait
        self._threading, self._condition = module, wait.__code__
        joins = [getattr(thread_class, name, None) for name in ("join", "_wait_for_tstate_lock")]
        self._joins = [join.__code__ for join in joins if join is not None]

        def begin(thread: Any) -> None:
            if not _is_of_processes(thread):
                thread._gostorm_worker = _Worker(self.is_for_handler())
            start(thread)

        def be_woken(condition: Any, timeout: float | None = None) -> Any:
            worker = _worker(module.current_thread()) if timeout is None else None
            if worker is not None:
                caller: Any = sys._getframe(1)
                caller = caller.f_back if caller.f_code.co_name == "wait_for" else caller
                if not is_installed(caller.f_code.co_filename):
                    worker.mark_busy()
            return wait(condition, timeout)

        thread_class.start, condition_class.wait = begin, be_woken

    def _watch_queues(self, module: Any) -> None:
        from threading import current_thread

        def taking(get: Callable[..., Any]) -> Any:
            def take(queue: Any, block: bool = True, timeout: float | None = None) -> Any:
                worker = _worker(current_thread())
                return get(queue, block, timeout) if worker is None else worker.take(get, queue, block, timeout)

            return take

        class SimpleQueue(module.SimpleQueue):  # type: ignore[misc]
            get = taking(module.SimpleQueue.get)

            def get_nowait(self) -> Any:
                return self.get(False)

        module.Queue.get, module.SimpleQueue = taking(module.Queue.get), SimpleQueue


class _Worker:
    """The state of a thread. is_for_tuple: whether it was started for a tuple, so that it has work until it ends. queue: the last
    queue that it has taken from."""

    def __init__(self, is_for_tuple: bool) -> None:
        self.is_for_tuple = is_for_tuple
        self.queue: Any = None
        self.is_taking = False  # whether it is taking from a queue
        self.takes_until_idle = 0  # how many more unsuccessful takes it needs until it certainly has no element left to handle

    def mark_busy(self) -> None:
        """Notes that the thread has something to handle. It may first look for more elements without success, and handle it after
        that."""
        self.takes_until_idle = 2

    def take(self, get: Callable[..., Any], queue: Any, block: bool, timeout: float | None) -> Any:
        """Takes an element from the queue."""
        self.queue, self.is_taking = queue, True
        try:
            item = get(queue, block, timeout)
            self.mark_busy()
        except BaseException:
            self.takes_until_idle = max(0, self.takes_until_idle - 1)
            raise
        finally:
            self.is_taking = False
        if type(item).__name__ == "_WorkItem":  # a call in a pool
            self.queue = None
            self.takes_until_idle = 0 if is_service(item.future) else 2
        return item

    def has_more(self) -> bool:
        """Reports whether there is an element in its queue."""
        return self.queue is not None and getattr(self.queue, "_qsize", self.queue.qsize)() > 0  # _qsize needs no lock

    def has_taken(self) -> bool:
        """Reports whether it handles elements of a queue, or is about to."""
        return self.is_taking or self.takes_until_idle > 0 or self.has_more()

    def is_idle(self, thread: Any) -> bool:
        """Reports whether it belongs to a pool and has no call. Pools end by themselves."""
        return self.is_taking and any(self.queue is each for each in getattr(thread, "_args", ()))


def is_service(future: Any) -> bool:
    """Reports whether a call in a pool was started before the first tuple."""
    return "_gostorm_serves" in vars(future)


def _is_of_processes(thread: Any) -> bool:
    """Reports whether a thread manages the processes of a ProcessPoolExecutor."""
    return hasattr(thread, "pending_work_items")


def _worker(thread: Any) -> Any:
    return vars(thread).get("_gostorm_worker")


def _backlog(thread: Any) -> int:
    """Returns the number of elements in the collections that a thread's function uses. While it decreases, a polling thread has
    work."""
    frame: Any = sys._current_frames().get(thread.ident)
    function = None
    while frame is not None and not frame.f_code.co_filename.endswith("threading.py"):
        function, frame = frame, frame.f_back
    if function is None:
        return 0
    names, used = function.f_locals, function.f_code.co_names
    seen = [*names.values(), *getattr(names.get("self"), "__dict__", {}).values(), *map(function.f_globals.get, used)]
    return sum(len(each) for each in seen if type(each) in (list, dict, set, deque))


def _waits_for_pool(frame: Any) -> bool:
    """Reports whether a thread waits for a pool of multiprocessing."""
    while frame is not None and not frame.f_code.co_filename.endswith(_POOL):
        frame = frame.f_back
    return frame is not None
