"""The event loop of a task with async methods."""
from __future__ import annotations

import asyncio
import os
import sys
from concurrent.futures import ThreadPoolExecutor
from functools import cache

from gostorm.diagnostics.position import is_installed, is_library
from gostorm.errors import Terminated
from gostorm.runtime.background import LOOP_THREADS
from gostorm.runtime.call_limit import CallLimit
from gostorm.runtime.termination import TELL_SECS
from gostorm.runtime.unfinished import report_cut

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, AsyncIterable, Awaitable, Callable, Iterator

    from gostorm.protocol.session import Session

LOST_SECS = 1  # how long cancelled asyncio tasks may take to end after SIGTERM
SPARE_THREADS = 4  # for asyncio itself, which resolves host names in the default executor

_ASYNCIO = os.path.dirname(asyncio.__file__) + os.sep


class EventLoop:
    """An asyncio loop that runs only while the task waits for an awaitable, in the thread that created it.

    Tasks that user code starts while is_working returns true belong to tuples, so the process waits for them at its end. Tasks
    that initialize or packages have started (a consumer of a queue, a server) may run for ever. They are cancelled, as in
    asyncio.run.

    concurrency: how many calls may be in flight. timeout_advice: see CallLimit.
    """

    def __init__(self, session: Session, is_working: Callable[[], bool], concurrency: int, timeout_advice: str) -> None:
        self.loop = asyncio.new_event_loop()
        self.limit = CallLimit(session, self.loop, timeout_advice)
        # Python sizes this pool by the CPUs alone, so calls of asyncio.to_thread would use up their time limit in its queue.
        threads = max(concurrency, min(28, os.cpu_count() or 1)) + SPARE_THREADS
        self.loop.set_default_executor(_Executor(threads, self._note_submitted))
        self._session = session
        self._is_working = is_working
        self._started: set[asyncio.Future[Any]] = set()
        self.loop.set_task_factory(self._new_task)
        self.loop.set_exception_handler(self._note_error)
        asyncio.set_event_loop(self.loop)

    def run(self, awaitable: Awaitable[Any]) -> Any:
        """Runs an awaitable and returns its result. Other tasks of the loop run meanwhile."""
        task = self.loop.create_task(_result(awaitable))
        try:
            return self.loop.run_until_complete(task)
        except BaseException as error:
            task.cancel()  # it must not go on when the loop runs again
            for started in self._started if isinstance(error, Terminated) else ():
                if started.done() and not started.cancelled() and started.exception() is error:
                    self._report_cut(started)  # the exception has interrupted this task
            raise

    def run_call(self, awaitable: Awaitable[Any]) -> Any:
        """Does the same as run for an awaitable of a bolt's handler. Raises CallTimeoutError if the handler takes too long."""
        return self.run(self.limit.part(awaitable))

    def elements(self, iterable: AsyncIterable[Any], is_call: bool = False) -> Iterator[Any]:
        """Yields the elements of an async iterable. is_call: whether it is a bolt's handler, as in run_call."""
        iterator, run = iterable.__aiter__(), self.run_call if is_call else self.run
        while True:
            try:
                yield run(iterator.__anext__())
            except StopAsyncIteration:
                return

    def finish(self) -> None:
        """Waits for the noted tasks, reports those that SIGTERM or the time limit cuts off, and cancels the others."""
        for part in (self._wait_for_started, self._cancel):
            try:
                self.run(part())
            except Terminated:
                pass

    async def _wait_for_started(self) -> None:
        termination, limit = self._session.termination, self._session.end_limit()
        self.loop.call_later(TELL_SECS, lambda: self._session.report_waiting(", ".join(map(_name, self._started))))
        while self._started and not (termination is not None and termination.came):
            done, _ = await asyncio.wait(self._started, timeout=limit)
            if not done:
                return

    async def _cancel(self) -> None:
        for task in self._started:
            self._report_cut(task)
        others = asyncio.all_tasks() - {asyncio.current_task()}
        for other in others:
            other.cancel()
        # If SIGTERM has interrupted asyncio itself, it may have lost a task, which then never ends.
        termination = self._session.termination
        limit = LOST_SECS if termination is not None and termination.came else None
        await asyncio.wait([asyncio.gather(*others, return_exceptions=True)], timeout=limit)
        await self.loop.shutdown_asyncgens()

    def _report_cut(self, task: Any) -> None:
        report_cut(self._session, _name(task), 1, task.get_coro())

    def _new_task(self, loop: asyncio.AbstractEventLoop, coroutine: Any, **options: Any) -> asyncio.Task[Any]:
        task = asyncio.Task(coroutine, loop=loop, **options)
        if self._is_working() and _is_users(_starter()):
            self._started.add(task)
            task.add_done_callback(self._started.discard)
        return task

    def _note_submitted(self, future: Any) -> None:
        """A handler that is suspended, as in await asyncio.to_thread, has not answered its tuple."""
        task = asyncio.current_task(self.loop)
        if task is not None and task not in self._started:
            self._session.background.note_awaited(future, lambda: not task.done() and task is not asyncio.current_task(self.loop))

    def _note_error(self, loop: asyncio.AbstractEventLoop, context: dict[str, Any]) -> None:
        """Notes the exception of a callback, or of a task whose result nobody has asked for."""
        error = context.get("exception")
        if error is None:
            loop.default_exception_handler(context)
        elif not isinstance(error, Terminated):
            self._session.background.note(error)


class _Executor(ThreadPoolExecutor):
    """A pool that calls on_submit with each future."""

    def __init__(self, threads: int, on_submit: Callable[[Any], None]) -> None:
        super().__init__(threads, thread_name_prefix=LOOP_THREADS)
        self._on_submit = on_submit

    def submit(self, *args: Any, **options: Any) -> Any:
        future = super().submit(*args, **options)
        self._on_submit(future)
        return future


def _name(task: Any) -> str:
    return f"asyncio task {getattr(task.get_coro(), '__qualname__', task.get_name())}"


async def _result(awaitable: Awaitable[Any]) -> Any:
    return await awaitable


def _starter() -> str:
    """Returns the file of the code that started the task."""
    frame = sys._getframe(2)
    while frame.f_back is not None and frame.f_code.co_filename.startswith(_ASYNCIO):
        frame = frame.f_back
    return frame.f_code.co_filename


@cache
def _is_users(file: str) -> bool:
    return not is_library(file) and not is_installed(file)
