"""Runs spouts."""
from __future__ import annotations

import os
from collections import deque
from itertools import count, repeat
from time import monotonic

from gostorm.diagnostics.position import Position
from gostorm.emit import Emit
from gostorm.errors import EmitError
from gostorm.protocol.batch_frame import LIMIT
from gostorm.protocol.batch_output import BatchOutput
from gostorm.protocol.wire_values import text_of, without_tags
from gostorm.runtime.each_tuple import EachTuple, is_end
from gostorm.runtime.task import Task
from gostorm.spout import Spout

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, Iterable, Iterator, Sequence

    from gostorm.emit import Values
    from gostorm.protocol.session import Session
    from gostorm.stateful.spout_positions import SpoutPositions

# How long the component is asked for more tuples in one go. The next acks are handled only after that.
TURN_SECS = 0.005

# The distance between the first ids of processes with consecutive pids, so that they don't overlap. All ids stay below 2**53, the
# limit for exact numbers in JSON.
IDS = 1 << 31

_UNKNOWN = object()


class SpoutTask(Task):
    """Calls initialize, activate, next_tuple, ack, fail, deactivate and cleanup.

    An id may be any object. In messages it is a number that is unique among the processes of a task. So ack gets the same object
    that emit got, and an answer for an earlier process of the task is recognised and ignored.
    """

    component: Spout
    ids_key = "id"

    def __init__(self, session: Session) -> None:
        self._positions: SpoutPositions | None = None
        if session.has("position"):
            from gostorm.stateful.spout_positions import SpoutPositions

            self._positions = SpoutPositions(session)  # before others keep the frame that it replaces
        super().__init__(session)

    def open(self) -> None:
        self._active = False
        self._finished = False
        self._is_at_end = False  # whether it has finished and the host asks on, because it can't be told
        self._emitted = False
        self._count = 0  # the number of emitted tuples
        self._each: EachTuple | None = None
        self._is_iterated = getattr(self.component.next_tuple, "__func__", None) is Spout.next_tuple  # which calls next_of_each
        self._pending: Iterator[Any] | None = None
        self._generator: Any = None  # what _pending iterates over
        self._handles_acks = True
        self._ids: dict[int | None, Any] = {}
        self._wire_ids = count(os.getpid() * IDS + 1)
        output = BatchOutput.of(self)
        if output is not None and type(self.component).emit is Spout.emit:
            self.component.emit = self._fast_emit(output)  # type: ignore[method-assign]
        if self._positions is not None and self._is_iterated:
            self.next = self._next_with_position  # type: ignore[method-assign]

    def finish_work(self) -> None:
        if self._positions is not None:
            self._positions.end()

    def handle(self, message: dict[str, Any]) -> None:
        self.is_working = message.get("command") not in ("activate", "seek")  # which prepare the component, as initialize does
        self._handles_acks = getattr(self.component.ack, "__func__", None) is not Spout.ack  # whether the component overrides ack
        if "n" in message:
            self._take_credit(message)
        elif "position" in message:  # an exception ends the process: going on from elsewhere would lose or repeat tuples
            position = without_tags(message["position"], text_of(message["position"], str))
            self.call(self.component.seek, position)  # type: ignore[attr-defined]
        else:
            self._guard(self._command, message.get("command"), message.get("id"))
        if self._positions is not None:
            self._guard(self._positions.note, self)
        if self._finished:
            self._finished = False
            self._is_at_end = self.session.is_classic()
            self.session.finished()
        self.session.answer()

    def emit(self, values: Values, tup_id: Any, stream: str | None, direct_task: int | None,
             need_task_ids: bool) -> list[int] | None:
        """See Spout.emit."""
        self._emitted = True
        wire_id = None
        if tup_id is not None:
            wire_id = next(self._wire_ids)
            self._ids[wire_id] = tup_id
        return self._write(wire_id, values, stream, direct_task, need_task_ids)

    def _fast_emit(self, output: BatchOutput) -> Callable[..., list[int] | None]:
        """Returns Spout.emit with a fast path for tuples of the default stream."""
        outbox, ids, wire_ids = self.session.outbox, self._ids, self._wire_ids
        frame, is_batching_thread = outbox.frame, outbox.is_batching_thread
        is_text, is_ascii, is_printable = output.is_text, str.isascii, str.isprintable

        def emit(values: Sequence[Any], tup_id: Any = None, stream: str | None = None, direct_task: int | None = None,
                 need_task_ids: bool = False) -> list[int] | None:
            if (type(values) is not list or stream is not None or direct_task is not None or need_task_ids
                    or not is_batching_thread()):
                return self.emit(values, tup_id, stream, direct_task, need_task_ids)
            wire_id = None
            if tup_id is not None:
                wire_id = next(wire_ids)
                ids[wire_id] = tup_id
            text = None
            if is_text:
                try:
                    [text] = values
                    is_ascii(text) or is_printable(text) or str.encode(text)
                except (TypeError, ValueError):  # not one value, no text, or none that is valid Unicode
                    text = None
            self._emitted = True
            if text is not None:  # from here as frame.emit_text, without the call
                frame.rows.append(("null" if wire_id is None else wire_id, [text]))
                frame.size += len(text) + 4
                if frame.size >= LIMIT:
                    frame.full()
            elif not output.emit(wire_id, values):
                return self._write(wire_id, values)
            self._count += 1
            return None

        return emit

    def _write(self, wire_id: int | None, values: Values, stream: str | None = None, direct_task: int | None = None,
               need_task_ids: bool = False) -> list[int] | None:
        try:
            task_ids = self.collector.write(wire_id, values, stream, direct_task, need_task_ids)
        except EmitError:
            self._ids.pop(wire_id, None)
            raise
        self._count += 1
        return task_ids

    def finish(self) -> None:
        """See Spout.finish."""
        self._finished = True

    def next_of_each(self) -> None:
        """Emits the next tuple of the component's each_tuple. Raises StopIteration at its end."""
        if self._each is None:
            self._each = EachTuple(self.component.each_tuple, self.iterator)
        self.emit_one(self._each.next(), self._each.iterable)

    def next(self) -> None:
        """Has the component emit the next tuple."""
        if self._is_iterated:
            return self.next_of_each()
        if self._pending is None:
            self._emitted = False
            output = self.component.next_tuple()
            return None if output is None else self._emit_returned(output)
        try:
            self.emit_one(next(self._pending), self._generator)
        except StopIteration:
            self._pending = None

    def _emit_returned(self, output: Any) -> None:
        """Emits what next_tuple has returned, or the first element of it."""
        if hasattr(output, "__await__"):
            output = self.event_loop().run(output)
        if output is None or not self.component._gostorm_emits_returned:
            return
        if self._emitted:
            return self.warn_of_ignored_result(self.component.next_tuple)
        if not hasattr(output, "__next__") and not hasattr(output, "__anext__"):
            return self.emit_one(output, self.component.next_tuple)
        self._generator, self._pending = output, self.iterator(output)
        SpoutTask.next(self)

    def _next_with_position(self) -> None:
        """Does the same as next for each_tuple, which may wait for its source, so that no tuple waits for the next one."""
        type(self).next(self)
        if self._positions is not None:
            self._positions.note(self)

    def iterator(self, iterable: Any) -> Iterator[Any]:
        """Returns an iterator over the result of each_tuple. An async iterable runs until its next element at each step."""
        if hasattr(iterable, "__aiter__"):
            return self.event_loop().elements(iterable)
        elements: Iterator[Any] = iter(iterable)
        return elements

    def emit_one(self, output: Any, origin: Any) -> None:
        """Emits a tuple that next_tuple has returned or each_tuple has yielded. origin: that function or generator."""
        try:
            if type(output) is list:
                self.component.emit(output)
            elif isinstance(output, Emit):
                self.component.emit(output.values, output.tup_id, output.stream, output.direct_task)
            elif output is not None:
                self.component.emit(self.collector.values_of(output))
        except EmitError as error:
            error.at = Position.of_origin(origin)
            raise

    def acked(self, tup_id: Any) -> None:
        """Handles the ack of a tuple."""
        if self._handles_acks:
            self.session.handling()
            self.call(self.component.ack, tup_id)

    def failed(self, tup_id: Any) -> None:
        """Handles the fail of a tuple."""
        self.call(self.component.fail, tup_id)

    def _settle(self, wire_id: Any, settle: Callable[[Any], None]) -> None:
        """Calls settle with the object that was emitted as the id. Ignores ids of earlier processes."""
        tup_id = self._ids.pop(wire_id, _UNKNOWN)
        if tup_id is not _UNKNOWN:
            settle(tup_id)

    def _forget_acked(self, wire_ids: Iterable[int]) -> None:
        """Handles acks for a component that doesn't override ack."""
        deque(map(self._ids.pop, wire_ids, repeat(None)), 0)

    def _take_credit(self, message: dict[str, Any]) -> None:
        """Handles a next command that has acks and fails and asks for several tuples. After a fail the spout may have more to
        emit, even if it had finished."""
        limit = self._count + message["n"]
        acks = message.get("acks") or ()
        if self._handles_acks:
            for wire_id in acks:
                try:
                    self._settle(wire_id, self.acked)
                except Exception as error:
                    self._handle_error(error)
        else:
            self._forget_acked(acks)
        for wire_id in message.get("fails") or ():
            self.session.handling()
            self._finished = False
            self._guard(self._settle, wire_id, self.failed)
        self._emit_up_to(limit)

    def _emit_up_to(self, limit: int) -> None:
        """Has the component emit until limit tuples were emitted in total, it emits nothing, or TURN_SECS have passed."""
        session, component, emit_next = self.session, self.component, self.next
        is_plain = getattr(emit_next, "__func__", None) is SpoutTask.next and not self._is_iterated
        deadline = monotonic() + TURN_SECS
        try:
            self._ensure_active()
            while self._count < limit and not self._finished:
                before = self._count
                if before >= session.clock_due:
                    session.read_clock(before)
                if is_plain and self._pending is None:  # as next, without the call
                    self._emitted = False
                    output = component.next_tuple()
                    if output is not None:
                        self._emit_returned(output)
                else:
                    emit_next()
                if self._count == before or (session.busy_since or 0) > deadline:
                    return
        except Exception as error:
            if is_end(error):
                self.finish()
            else:
                self._handle_error(error)

    def _guard(self, call: Callable[..., None], *args: Any) -> None:
        """Calls a handler and reports its exception. The exception ends the process if exit_on_exception is set."""
        try:
            call(*args)
        except Exception as error:
            self._handle_error(error)

    def _handle_error(self, error: Exception) -> None:
        """Reports an exception of a handler. Ends the process if exit_on_exception is set. A tuple that can't be sent counts as
        lost, because nobody emits it again."""
        self.session.error(error, lost=int(isinstance(error, EmitError)))
        self.exit_if_fatal(error)

    def _command(self, command: str | None, wire_id: Any) -> None:
        if command == "next":
            if not self._is_at_end:
                self._next()
        elif command == "ack":
            self._settle(wire_id, self.acked)
        elif command == "fail":
            self._is_at_end = False
            self._settle(wire_id, self.failed)
        elif command == "activate":
            self._activate()
        elif command == "deactivate":
            self._active = False
            self.call(self.component.deactivate)

    def _next(self) -> None:
        self._ensure_active()
        try:
            self.next()
        except (StopIteration, RuntimeError) as error:
            if not is_end(error):
                raise
            self.finish()

    def _ensure_active(self) -> None:
        if not self._active:  # Storm before 1.1 doesn't send activate
            self._activate()

    def _activate(self) -> None:
        self._active = True
        self.call(self.component.activate)
