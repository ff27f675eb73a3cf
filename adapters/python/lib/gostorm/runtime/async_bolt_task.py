"""Runs bolts whose process is async."""
from __future__ import annotations

import asyncio
from contextvars import ContextVar
from time import monotonic

from gostorm.errors import CallTimeoutError, Hangup
from gostorm.runtime.bolt_task import BoltTask

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Awaitable, Sequence

    from gostorm.tuple import Tuple


class _Handling:
    """One call of a handler."""

    def __init__(self, anchors: Sequence[Tuple], number: int | None) -> None:
        self.anchors = anchors
        self.number = number  # of a tuple that came in a batch, which is much faster than ids_of
        self.emitted = False
        self.has_timed_out = False  # a thread that it waited for may still emit


# The handler call that the running coroutine belongs to.
_handling: ContextVar[_Handling] = ContextVar("gostorm_handling")


def _wake(loop: asyncio.AbstractEventLoop, event: asyncio.Event) -> None:
    try:
        loop.call_soon_threadsafe(event.set)
    except RuntimeError:  # the loop was closed in the meantime, so nobody waits
        pass


def _nothing() -> None:
    pass


class AsyncBoltTask(BoltTask):
    """Handles up to `concurrency` tuples at a time, in one event loop. It acks each tuple when its coroutine returns and fails it
    when the coroutine raises. What a coroutine emits is anchored to its own tuple. While the limit is reached, no input is
    read."""

    def work(self) -> None:
        try:
            self.event_loop().run(self._work())
        finally:
            self._has_stopped = True

    def current(self) -> int | str | None:
        handling = _handling.get(None)
        if handling is None:
            return None
        return self.ids_of(handling.anchors) if handling.number is None or not handling.anchors else handling.number

    def emit(self, *args: Any, **options: Any) -> list[int] | None:
        handling = _handling.get(None)
        if handling:
            if handling.has_timed_out:
                return None
            handling.emitted = True
        task_ids = super().emit(*args, **options)
        self._flush_soon()
        return task_ids

    def emit_output(self, output: Any, origin: Any = None) -> None:
        super().emit_output(output, origin)
        self._flush_soon()

    def ack(self, tup: Tuple | str) -> None:
        super().ack(tup)
        self._flush_soon()

    def fail(self, tup: Tuple | str) -> None:
        super().fail(tup)
        self._flush_soon()

    def open(self) -> None:
        super().open()
        self._limit = self.event_loop().limit
        self._has_stopped = False
        self._is_flush_due = False
        self._hangup: Hangup | None = None
        self.session.keeps_tuples = lambda: True  # other coroutines may ack them

    async def _work(self) -> None:
        self._running: dict[asyncio.Future[None], float] = {}  # the start time of each running handler, oldest first
        loop, limit = asyncio.get_running_loop(), self.component.gostorm_concurrency(self.session)
        while True:
            message = await self._take()
            if message is None:
                break
            for tup in self.tuples_of(message):
                while len(self._running) >= limit:
                    await self._wait(*self._running)
                self._running[asyncio.Task(self._handle(tup), loop=loop)] = monotonic()  # EventLoop needn't look at it
                if len(self._running) == 1:  # otherwise an older handler is noted
                    self._note_busy()
        while self._running:
            await self._wait(*self._running)

    async def _take(self) -> dict[str, Any] | None:
        """Returns the next message. It waits until the input is readable, so that other coroutines run meanwhile. Another thread,
        or a coroutine that asks for task ids, may read the message first. Then the descriptor isn't readable, and on_read wakes
        this."""
        inbox = self.session.inbox
        if not inbox.messages and not inbox.ended:
            readable = asyncio.Event()
            loop = asyncio.get_running_loop()
            loop.add_reader(inbox.descriptor, readable.set)
            inbox.on_read = lambda: _wake(loop, readable)
            try:
                while not inbox.messages and not inbox.ended:
                    waiting = asyncio.ensure_future(readable.wait())
                    await self._wait(waiting, *self._running)
                    waiting.cancel()
                    readable.clear()
                    inbox.poll()
            finally:
                inbox.on_read = _nothing
                loop.remove_reader(inbox.descriptor)
        if self._hangup is not None:
            raise self._hangup
        message = self.session.take()
        self.session.outbox.busy = False  # so that answers don't wait for the next message
        self._note_busy()
        return message

    def _flush_soon(self) -> None:
        """Flushes the output after all coroutines that can run now have run."""
        if not self._is_flush_due and self.session.outbox.is_batching_thread():
            self._is_flush_due = True
            self.event_loop().loop.call_soon(self._flush)

    def _flush(self) -> None:
        self._is_flush_due = False
        try:
            self.session.outbox.flush()
        except Hangup as error:
            self._hangup = error  # asyncio would only log it; _take raises it

    async def _wait(self, *futures: asyncio.Future[Any]) -> None:
        """Waits for one of the futures. Ends the process if a handler has raised an exception that must end it."""
        done, _ = await asyncio.wait(futures, return_when=asyncio.FIRST_COMPLETED)
        for future in done:
            error = future.exception() if self._running.pop(future, None) is not None else None
            if error is not None:
                raise error if isinstance(error, Hangup) else SystemExit(1)
        self._note_busy()

    def _note_busy(self) -> None:
        self.session.busy_since = next(iter(self._running.values()), None)

    async def _handle(self, tup: Tuple) -> None:
        is_tick = tup.is_tick()
        handling = _Handling([tup], None if is_tick else tup._gostorm_number)
        _handling.set(handling)
        try:
            call = self.component.process_tick if is_tick else self.call_for
            with self._limit:
                await self._emit_result(call(tup), handling)
            if self.component.auto_ack or is_tick:
                self.ack(tup)
        except (Exception, asyncio.CancelledError) as error:  # a handler can await something that was cancelled
            if self._has_stopped and not isinstance(error, Exception):
                raise
            handling.anchors = ()
            handling.has_timed_out = isinstance(error, CallTimeoutError)
            self.report_and_fail(error, tup)
            if isinstance(error, Exception) and not self.continues_after(error):
                raise

    async def _emit_result(self, result: Any, handling: _Handling) -> None:
        if hasattr(result, "__aiter__"):
            async for each in result:
                self.emit_output(each, result)
            return
        awaitable: Awaitable[Any] | None = result if hasattr(result, "__await__") else None
        output = result if awaitable is None else await awaitable
        if output is not None:
            self.emit_returned(output, handling.emitted, result)
