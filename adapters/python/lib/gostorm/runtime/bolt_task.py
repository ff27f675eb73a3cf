"""Runs bolts."""
from __future__ import annotations

from _thread import RLock, get_ident
from json.encoder import encode_basestring_ascii

from gostorm.bolt import Bolt
from gostorm.diagnostics.position import Position
from gostorm.emit import Emit
from gostorm.errors import EmitError
from gostorm.protocol.batch_output import BatchOutput, fast_emit
from gostorm.protocol.wire_values import dump
from gostorm.runtime.task import Task
from gostorm.stream import DEFAULT
from gostorm.tuple import NumberedTuple, Tuple, numbered_type, values_type, warning_type

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, Iterator, Sequence

    from gostorm.emit import Values

new_tuple, new_values = object.__new__, tuple.__new__


class _Source:
    """One source of tuples: the types of the tuples and their values, and how the handler is called."""

    def __init__(self, bolt: BoltTask, component: str | None, stream: str, task: int | None) -> None:
        fields = bolt.context.source_fields(component or "", stream) or []
        handler, process = bolt.handler, bolt.component.process
        self.component, self.stream, self.task = component, stream, task
        self.arity = len(fields)
        self.call = handler.caller(process, fields, f"{component}, stream {stream}")
        self.call_with_values = process if handler.takes_values(process, fields) else None
        self.values_type = values_type(fields)
        numbered = numbered_type(component, stream, task, fields, self.values_type)
        self.tuple_type: type[NumberedTuple] = warning_type(numbered, fields, bolt.warn_of_hidden_field)
        self._single_type: type[Tuple] = warning_type(Tuple, fields, bolt.warn_of_hidden_field)
        self._decode: Callable[[list[Any]], list[Any]] | None = None
        if types := bolt.context.source_types(component or "", stream):
            from gostorm.field_types.decoding import batch_decoder

            self._decode = batch_decoder(fields, types)
        self.is_typed = self._decode is not None  # whether typed changes values

    def used_values_type(self) -> Any:
        """Returns values_type if the handler has read the attribute values of a batched tuple, else None. Then the caller sets
        the attribute ahead, which is faster than to make it at its first use."""
        return self.values_type if self.tuple_type._gostorm_uses_values else None

    def typed(self, batch: list[Any]) -> list[Any]:
        """Returns the tuples of a batch with the values that the component gets. It may change the batch, so it is called once
        for each, and after its keys were taken."""
        return batch if self._decode is None else self._decode(batch)

    def tuple(self, id: Any, values: list[Any]) -> Tuple:
        """Returns a tuple that came in a message of its own."""
        named = new_values(self.values_type, values) if len(values) == self.arity else values
        return self._single_type(id, self.component, self.stream, self.task, named)

    def numbered(self, number: int, values: Any) -> Tuple:
        """Returns a tuple that came in a batch. values: a list, or the only value if that is a text."""
        if type(values) is str:
            values = [values]
        if len(values) == self.arity:
            return self.tuple_type(values, number)
        tup = self.tuple(str(number), values)
        tup._gostorm_number = number
        return tup


class BoltTask(Task):
    """Calls initialize, process for each tuple, process_tick for each tick, and cleanup."""

    component: Bolt
    ids_key = "anchors"

    def open(self) -> None:
        self._thread = get_ident()
        # Storm ends its worker if a tuple is anchored to one that was answered before. So with Storm no other thread may answer
        # a tuple between the look at it and the emit. gstorm ignores such anchors.
        self._order = RLock() if self.session.is_classic() else None
        self._anchors: list[Tuple] = []
        self._anchor_ids: int | str | None = None
        self._emitted = False
        self._sources: dict[Any, _Source] = {}
        self._hidden_fields: set[str] = set()  # those that a warning has named
        self.handler = self.component.gostorm_handler()
        for doubt in self.handler.doubts([field for fields in self.context.all_source_fields() for field in fields]):
            self.session.log("warn", doubt)
        self._output = BatchOutput.of(self)
        if self._output is not None and type(self.component).emit is Bolt.emit:
            self.component.emit = fast_emit(self, self._output, self.emit)  # type: ignore[method-assign]

    def concurrency(self) -> int:
        return self.component.gostorm_concurrency(self.session)

    def work(self) -> None:
        copy_flags(self.component)
        super().work()

    def handle(self, message: dict[str, Any]) -> None:
        if "batch" in message:
            self.handle_batch(message)
        else:
            for tup in self.tuples_of(message):
                self.handle_tuple(tup)

    def warn_of_hidden_field(self, name: str) -> None:
        """Logs, once for each name, that user code has read an attribute of a tuple that has a field of the same name."""
        if name not in self._hidden_fields:
            self._hidden_fields.add(name)
            at = Position.of_caller()
            where = f"{at.file}:{at.line}: " if at else ""
            self.session.log("warn", f'{where}tup.{name} is an attribute of every tuple, not the field {name}. '
                                     f'Read the field as tup["{name}"]')

    def handle_batch(self, message: dict[str, Any]) -> None:
        """Has the component process the tuples of a batch. This is one long loop, because calls would take most of the time. For
        the same reason, it creates a Tuple only for handlers that get the tuple itself."""
        session, component, source = self.session, self.component, self.source(message)
        call, call_with_values, acks = source.call, source.call_with_values, session.outbox.frame.acks
        arity, tuple_type, values_type = source.arity, source.tuple_type, source.used_values_type()
        emit_output = self._output.emit_output if self._output and component._gostorm_emits_returned else _false
        emit_one = self._emit_one
        number: int = message["first"]
        batch = source.typed(message["batch"])
        values: Any = batch and batch[0]
        is_text = type(values) is str
        if is_text and arity != 1:
            is_text, batch = False, [[text] for text in batch]
        tup: Tuple | None = None
        try:
            for number, values in enumerate(batch, message["first"]):
                tup = None
                if number >= session.clock_due:
                    session.read_clock(number)
                self._anchor_ids = number
                self._emitted = False
                try:
                    if is_text and call_with_values is not None:
                        output = call_with_values(values)
                    elif not is_text and len(values) != arity:
                        tup = source.numbered(number, values)
                        output = call(tup)
                    elif call_with_values is None:
                        tup = new_tuple(tuple_type)  # from here as __init__, without the call
                        if is_text:
                            tup._gostorm_first, tup._gostorm_row = values, (values,)
                        else:
                            tup._gostorm_first, tup._gostorm_row = values[0] if values else None, values
                        tup._gostorm_settled = False
                        tup._gostorm_number = number
                        if values_type is not None:
                            tup.values = new_values(values_type, tup._gostorm_row)
                        output = call(tup)
                    else:
                        output = call_with_values(*values)
                    if output is not None and (self._emitted
                                               or not emit_output(number if component.auto_anchor else None, output, emit_one)):
                        self.emit_returned(output, self._emitted)
                    if component.auto_ack:
                        if tup is None:
                            acks.append(number)
                        elif not tup._gostorm_settled:
                            tup._gostorm_settled = True
                            acks.append(number)
                except Exception as error:
                    self._handle_error(error, source.numbered(number, values) if tup is None else tup)
        except BaseException:
            self._current = source.numbered(number, values) if tup is None else tup
            raise
        self._anchor_ids = None

    def handle_tuple(self, tup: Tuple) -> None:
        """Has the component process a tuple or a tick."""
        self._current = tup
        if tup.stream == "__tick" and tup.is_tick():
            self.tick(tup)
        else:
            self.guard(self.execute, tup)
        self._current = None

    def tuples_of(self, message: dict[str, Any]) -> Iterator[Tuple]:
        """Yields the tuples of a message from the host."""
        if "batch" in message:
            source = self.source(message)
            numbered = source.numbered
            for number, values in enumerate(source.typed(message["batch"]), message["first"]):
                yield numbered(number, values)
        elif "tuple" in message:
            source = self.source(message)
            yield source.tuple(message["id"], source.typed([message["tuple"]])[0])

    def source(self, message: dict[str, Any]) -> _Source:
        """Returns the source of a message's tuples."""
        key = message.get("comp"), message.get("stream") or DEFAULT, message.get("task")
        if key not in self._sources:
            self._sources[key] = _Source(self, *key)
        return self._sources[key]

    def call_for(self, tup: Tuple) -> Any:
        """Calls the component's handler for a tuple and returns its result."""
        return self._sources[tup.component, tup.stream, tup.task].call(tup)

    def result_of(self, output: Any) -> Any:
        """Returns the result of a handler that may be async: that of a coroutine, or an iterator over an async generator. Raises
        CallTimeoutError."""
        if hasattr(output, "__aiter__"):
            return self.event_loop().elements(output, is_call=True)
        return self.event_loop().run_call(output) if hasattr(output, "__await__") else output

    def execute(self, tup: Tuple) -> None:
        """Has the component process a tuple."""
        self.anchor([tup])
        self._emitted = False
        output = self.call_for(tup)
        if output is not None:
            self.emit_returned(output, self._emitted)
        if self.component.auto_ack:
            self.ack(tup)
        self.anchor([])

    def tick(self, tup: Tuple) -> None:
        """Has the component process a tick."""
        self.guard(self._process_tick, tup)
        self.ack(tup)

    def guard(self, call: Callable[[Tuple], Any], tup: Tuple) -> None:
        """Calls a handler for a tuple. An exception is reported and fails the tuple. It ends the process if exit_on_exception is
        set."""
        try:
            call(tup)
        except Exception as error:
            self._handle_error(error, tup)

    def report_and_fail(self, error: BaseException, *tuples: Tuple) -> None:
        """Reports an error and fails the tuples that it is about. An EmitError at a tick counts as a loss, because no tuple is
        replayed that would cause the emit again."""
        lost = isinstance(error, EmitError) and all(tup.is_tick() for tup in tuples)
        self.session.error(error, tuples[0] if len(tuples) == 1 else None, lost=int(lost), batch=tuples)
        if self.component.auto_fail:
            for tup in tuples:
                self.fail(tup)

    def emit_returned(self, output: Any, has_emitted: bool, origin: Any = None) -> None:
        """Emits the result of a call, unless the call has emitted by itself. origin: see emit_output."""
        if has_emitted:
            self.warn_of_ignored_result(origin or self.component.gostorm_origin())
        else:
            self.emit_output(output, origin)

    def emit_output(self, output: Any, origin: Any = None) -> None:
        """Emits the result of a handler. origin: the function that returned it, if that is not process and it is no generator."""
        if not self.component._gostorm_emits_returned:
            return
        ids = self.current() if self.component.auto_anchor else None
        if (self._output is not None and self.session.outbox.is_batching_thread()
                and self._output.emit_output(ids, output, self._emit_one)):
            return
        is_iterator = hasattr(output, "__next__")
        try:
            for each in output if is_iterator else (output,):
                self._emit_one(each)
        except EmitError as error:
            error.at = error.at or Position.of_origin(output if is_iterator else origin or self.component.gostorm_origin())
            raise

    def emit(self, values: Values, stream: str | None, anchors: Sequence[Any] | None, direct_task: int | None,
             need_task_ids: bool, optional: bool = False) -> list[int] | None:
        """See Bolt.emit."""
        self._emitted = True
        if self._order is not None:
            with self._order:
                ids = self.ids_of(anchors) if anchors is not None else self.current() if self.component.auto_anchor else None
                return self.collector.write(ids, values, stream, direct_task, need_task_ids, optional)
        if anchors is not None:
            ids = anchor_ids(anchors)
        elif not self.component.auto_anchor:
            ids = None
        else:
            ids = self._anchor_ids
            if ids is None or get_ident() != self._thread:
                ids = self.current()
        return self.collector.write(ids, values, stream, direct_task, need_task_ids, optional)

    def ack(self, tup: Tuple | str) -> None:
        """See Bolt.ack."""
        self._answer(tup, self.session.ack)

    def fail(self, tup: Tuple | str) -> None:
        """See Bolt.fail."""
        self._answer(tup, self.session.fail)

    def ids_of(self, anchors: Sequence[Any]) -> int | str | None:
        """Returns the ids of anchors, as anchor_ids does, but not of those that Storm doesn't accept."""
        if self._order is None:
            return anchor_ids(anchors)
        return anchor_ids([tup for tup in anchors if not (isinstance(tup, Tuple) and tup._gostorm_settled)])

    def anchor(self, tuples: list[Tuple]) -> None:
        """Sets the tuples that the next emits are anchored to."""
        self._anchors = tuples
        self._anchor_ids = None

    def current(self) -> int | str | None:
        """Returns the ids of the tuples that are being handled, as JSON text or a number."""
        if get_ident() != self._thread:
            return None
        if self._order is not None:
            return self.ids_of(self._anchors)
        if self._anchor_ids is None and self._anchors:
            self._anchor_ids = anchor_ids(self._anchors)
        return self._anchor_ids

    def _answer(self, tup: Tuple | str, answer: Callable[[int | str], None]) -> None:
        """Acks or fails a tuple, unless it was answered before."""
        if self._order is not None:
            self._order.acquire()
        try:
            if isinstance(tup, Tuple):
                if tup._gostorm_settled:
                    return
                tup._gostorm_settled = True
            answer(_wire_id(tup))
        finally:
            if self._order is not None:
                self._order.release()

    def _handle_error(self, error: Exception, tup: Tuple) -> None:
        """Reports an exception of a handler. Ends the process if exit_on_exception is set."""
        self.anchor([])
        self.report_and_fail(error, tup)
        self.exit_if_fatal(error)

    def _process_tick(self, tup: Tuple) -> None:
        self._emitted = False
        output = self.result_of(self.component.process_tick(tup))
        if output is not None:
            self.emit_returned(output, self._emitted, self.component.process_tick)

    def _emit_one(self, output: Any) -> None:
        if isinstance(output, Emit):
            self.emit(output.values, output.stream, output.anchors, output.direct_task, False)
        elif output is not None:
            ids = self.current() if self.component.auto_anchor else None
            self.collector.write(ids, self.collector.values_of(output), optional=True)


def copy_flags(component: Bolt) -> None:
    """Copies attributes of the class that are read for each tuple to the component, because reading them there is much faster."""
    for name in ("auto_anchor", "auto_ack"):
        vars(component).setdefault(name, getattr(component, name))


def _false(*_: object) -> bool:
    return False


def anchor_ids(anchors: Sequence[Any]) -> int | str | None:
    """Returns the ids of anchors, which are tuples or ids, as JSON text or a number. None if there are no anchors."""
    if not anchors:
        return None
    ids = [_wire_id(tup) for tup in anchors if not (isinstance(tup, Tuple) and tup.is_tick())]
    if len(ids) == 1 and isinstance(ids[0], int):  # hosts that send numbers take one without an array
        return ids[0]
    return f"[{','.join(map(str, ids))}]"


def _wire_id(tup: Any) -> int | str:
    """Returns a tuple's id as it is in messages: a number if the tuple came in a batch, else JSON text."""
    if isinstance(tup, Tuple) and tup._gostorm_number is not None:
        return tup._gostorm_number
    id = tup.id if isinstance(tup, Tuple) else tup
    return encode_basestring_ascii(id) if isinstance(id, str) else dump([id], ["id"])
