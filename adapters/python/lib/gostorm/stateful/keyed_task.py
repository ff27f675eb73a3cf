"""Runs async bolts with states."""
from __future__ import annotations

import asyncio
from contextlib import suppress
from contextvars import ContextVar
from time import monotonic

from gostorm.component import declared_states
from gostorm.errors import StateError
from gostorm.protocol.batch_frame import LIMIT
from gostorm.runtime.bolt_task import anchor_ids
from gostorm.stateful.lanes import MOST_WAITING, Lane, Lanes
from gostorm.stateful.state_task import TIMER_STREAM, StateFrame, StateTask
from gostorm.tuple import Tuple

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Hashable, Sequence

    from gostorm.protocol.batch_frame import _Head
    from gostorm.stateful.lanes import Call

RELOAD_SECS = 1  # how often a key that is always in use looks for values whose ttl is over

# The call that the running coroutine belongs to. Tasks and threads that asyncio starts for it inherit it.
_call: ContextVar[Call | None] = ContextVar("gostorm_call", default=None)


def _running_call() -> Call | None:
    call = _call.get()
    return call if call is not None and call.emits is not None else None


class _CallFrame(StateFrame):
    """Leaves the emits of a call with it, until it has ended."""

    def emit(self, group: str, head: _Head, values: str) -> None:
        call = _call.get()
        if call is None or call.emits is None:
            super().emit(group, head, values)
        else:
            call.emits.append((group, head, values))

    def add_call(self, call: Call, lane: Lane) -> None:
        """Adds the emits, changes and acks of a call. Raises StateError, and has added nothing then."""
        for timer in call.timers:
            self.timer(*timer)
        try:
            self.add([("null", call.emits)], _number(call.tuples[0]), lane.entry, [_number(tup) for tup in call.tuples[1:]])
        finally:
            self._timers = []
        self.finished_size += sum([len(values) for _, _, values in call.emits or ()])
        call.emits = None


class KeyedTask(StateTask):
    """Runs up to `concurrency` calls at a time in one event loop: one for each key, in the order of arrival. What a call emits
    and changes goes out with its ack. It reads input only while a further call could start, and few tuples wait for their key."""

    frame_type = _CallFrame
    _frame: _CallFrame
    most_gathered: int | None = None  # the largest number of tuples of one call

    def open(self) -> None:
        super().open()
        if not self.session.has("order"):
            raise StateError(f"{type(self.component).__name__} needs order by key from its host: start it with gstorm run")
        self._output = None  # its fast paths write past _CallFrame.emit
        self.lanes = Lanes()
        self._limit = self.event_loop().limit
        self._running: dict[Lane, tuple[float, asyncio.Task[None]]] = {}  # with the start time, oldest first
        self._failed: dict[Hashable, int] = {}  # keys whose tuples go back unhandled, each with the tuple that has failed
        self._fatal: BaseException | None = None
        self._has_stopped = False
        self._changed: Any = None  # an asyncio.Event, once the loop runs
        self._has_ttl = any(state.ttl is not None for state in declared_states(type(self.component)).values())
        is_batching_thread = self.session.outbox.is_batching_thread
        self.collector.uses_frame = lambda: is_batching_thread() or _running_call() is not None
        self.session.keeps_tuples = lambda: bool(self.lanes.by_key)
        entry = property(lambda _: getattr(_call.get(), "entry", None))
        type(self.component)._gostorm_entry = entry  # type: ignore[assignment]

    def work(self) -> None:
        try:
            self.event_loop().run(self._work())
        finally:
            self._has_stopped = True
            self.session.inbox.is_paused = False

    def gathers(self) -> bool:
        """Reports whether the tuples of a key are collected for one call."""
        return False

    def invoke(self, call: Call) -> Any:
        """Calls the component's handler and returns its result."""
        return self.call_for(call.tuples[0])

    def emit_result(self, output: Any) -> None:
        """Emits what the handler of a call has returned."""
        self.emit_output(output)

    def tick(self, tup: Tuple) -> None:
        """Has the component process a tick, as the next call of a lane that no key has."""
        self.lanes.add(self.lanes.by_key.get(None) or Lane(None, (), 0), tup, False)

    def current(self) -> int | str | None:
        call = _running_call()
        return None if call is None else anchor_ids(call.tuples)

    def emit(self, *args: Any, **options: Any) -> list[int] | None:
        call = _call.get()
        if call is not None:
            call.has_emitted = True
        if _running_call() is None:
            self.wake()  # to flush
        return super().emit(*args, **options)

    def set_timer(self, name: str, after: float | None) -> None:
        call = _call.get()
        if call is None or call.entry is None:
            raise StateError(f"the timer {name} belongs to the key of a tuple, so only process and process_timer can set it")
        call.timers.append((name, call.entry[0].key_text(), _number(call.tuples[0]), after))

    def fail(self, tup: Tuple | str) -> None:
        call = _running_call()
        if call is None:
            super().fail(tup)
        else:
            call.is_refused = True

    def wake(self) -> None:
        """Has the task look for work. Any thread may call it."""
        if self._changed is not None:
            with suppress(RuntimeError):  # the loop was closed
                self.event_loop().loop.call_soon_threadsafe(self._changed.set)

    async def _work(self) -> None:
        session, inbox, lanes, loop = self.session, self.session.inbox, self.lanes, asyncio.get_running_loop()
        limit = self.component.gostorm_concurrency(session)
        self._changed = asyncio.Event()
        inbox.on_read = self.wake  # the monitor thread may read a message first
        is_reading = False
        try:
            while self._fatal is None:
                self._changed.clear()
                if self._has_room(limit):
                    inbox.poll()
                    self._take_messages()
                has_ended = inbox.ended and not inbox.messages
                if has_ended or lanes.weight >= MOST_WAITING:
                    lanes.close_all()  # no tick can arrive
                while lanes.ready and len(self._running) < limit:
                    self._start(lanes.ready.popleft())
                session.busy_since = next(iter(self._running.values()), (None,))[0]
                session.outbox.flush()
                if has_ended and not lanes.by_key:
                    return
                inbox.is_paused = not self._has_room(limit) and not inbox.ended
                if is_reading == (inbox.is_paused or inbox.ended):
                    is_reading = not is_reading
                    loop.remove_reader(inbox.descriptor)
                    if is_reading:
                        loop.add_reader(inbox.descriptor, self._changed.set)
                await self._changed.wait()
            raise self._fatal
        finally:
            inbox.on_read = lambda: None
            loop.remove_reader(inbox.descriptor)

    def _has_room(self, limit: int) -> bool:
        return len(self._running) + len(self.lanes.ready) < limit and self.lanes.weight < MOST_WAITING

    def _take_messages(self) -> None:
        """Puts all tuples that were read into lanes. It asks for their states at once, because more input arrives ahead of each
        answer."""
        session, lanes = self.session, self.lanes
        frames: list[tuple[dict[str, Any], Sequence[Any]]] = []
        while session.inbox.messages and (message := session.take()) is not None:
            frames.append((message, self._keys_of(message)(message["batch"]) if message.get("batch") else ()))
        session.outbox.busy = False
        idle = list(dict.fromkeys(key for _, keys in frames for key in keys if key not in lanes.by_key))
        entries, now = dict(zip(idle, self._table.entries(idle))), monotonic()
        for message, keys in frames:
            if message.get("command") == "resume":
                self._failed = {key: failed for key, failed in self._failed.items() if failed != message["id"]}
            elif message.get("command") == "flush":
                lanes.close_all()
            elif "batch" not in message:
                for tup in self.tuples_of(message):
                    self.tick(tup)
            for key, tup in zip(keys, self.tuples_of(message)):
                if key in self._failed:
                    self._frame.fails.append(_number(tup))
                else:
                    lane = lanes.by_key.get(key) or Lane(key, entries[key], now)
                    lanes.add(lane, tup, self.gathers(), self.most_gathered)

    def _start(self, lane: Lane) -> None:
        now = monotonic()
        if self._has_ttl and lane.entry and now - lane.loaded > RELOAD_SECS and not self.session.inbox.ended:
            key: Any = lane.key
            [lane.entry], lane.loaded = self._table.entries([key]), now
        self._running[lane] = now, asyncio.Task(self._run(lane))  # EventLoop needn't look at it

    async def _run(self, lane: Lane) -> None:
        try:
            await (self._run_call(lane) if lane.entry else self._run_tick(lane))
        except BaseException as error:
            self._fatal = error
        finally:
            del self._running[lane]
            self._changed.set()

    async def _run_tick(self, lane: Lane) -> None:
        call = lane.calls[0]
        call.emits, [tup] = None, call.tuples
        _call.set(call)
        try:
            with self._limit:
                output = await _awaited(self.component.process_tick(tup))
            if output is not None:
                self.emit_returned(output, call.has_emitted, self.component.process_tick)
        except Exception as error:
            self.report_and_fail(error, tup)
            self.exit_if_fatal(error)
        self.ack(tup)
        self.lanes.advance(lane)

    async def _run_call(self, lane: Lane) -> None:
        call = lane.calls[0]
        call.entry, first = lane.entry, call.tuples[0]
        _call.set(call)
        try:
            with self._limit:
                result = self.component.process_timer(first.values[0]) if first.stream == TIMER_STREAM else self.invoke(call)
                if hasattr(result, "__aiter__"):
                    async for each in result:
                        self.emit_output(each, result)
                elif (output := await _awaited(result)) is not None and not call.has_emitted:
                    self.emit_result(output)
                elif output is not None:
                    self.warn_of_ignored_result(result)
            if call.is_refused:
                return self._return_all(lane)
            self._frame.add_call(call, lane)
        except (Exception, asyncio.CancelledError) as error:  # a handler can await something that was cancelled
            if self._has_stopped:
                raise
            self.session.error(error, first if len(call.tuples) == 1 else None, batch=call.tuples)
            self._return_all(lane)
            if isinstance(error, Exception):
                self.exit_if_fatal(error)
        else:
            self.lanes.advance(lane)
            if self._frame.finished_size >= LIMIT:
                self._frame.full()
        finally:
            call.entry = None

    def _return_all(self, lane: Lane) -> None:
        """Discards what the running call of a key has done, and fails its tuples and all later ones of the key."""
        for held in lane.entry:
            held.restore()
        numbers = [_number(tup) for tup in self.lanes.remove(lane)]
        self._failed[lane.key] = numbers[0]
        self._frame.fails += numbers


async def _awaited(result: Any) -> Any:
    return await result if hasattr(result, "__await__") else result


def _number(tup: Tuple) -> int:
    assert tup._gostorm_number is not None  # a host that keeps state sends batches
    return tup._gostorm_number
