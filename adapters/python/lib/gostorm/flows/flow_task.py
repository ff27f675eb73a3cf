"""Runs the steps of flows."""
from __future__ import annotations

from gostorm.diagnostics.position import Position
from gostorm.errors import EmitError
from gostorm.flows.flow_code import BlockCode, batch_of
from gostorm.protocol.block_results import Encoded
from gostorm.runtime.block_task import BlockTask, rows_of
from gostorm.stream import DEFAULT

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, Sequence

    from gostorm.flows.flow_bolt import FlowBolt
    from gostorm.runtime.collector import OutputStream
    from gostorm.tuple import Tuple


class FlowTask(BlockTask):
    """Has one function do everything for the tuples of a batch. This is possible because the functions of a flow can't emit and
    ack by themselves."""

    component: FlowBolt

    def open(self) -> None:
        super().open()
        self._batch: Callable[[list[Any], int], None] | None = None
        self._source: Any = None  # that of the current batch
        self._block: BlockCode | None = None
        self._projected: OutputStream | None = None  # has the fields that the results of projected blocks have
        self._decode_projected: Callable[[list[Any]], list[Any]] | None = None

    def handle_block(self, message: dict[str, Any]) -> None:
        code = self._block = self._block or self._block_code(message)
        rows, source, count = rows_of(message), self.source(message), message["rows"]
        if code.projected and len(message["block"]) < count * source.arity:
            decode = self._decode_projected
            return self.call_each(code.projected, iter(decode(list(map(list, rows)))) if decode else rows, count)
        if source.is_typed:
            rows = iter(source.typed(list(map(list, rows))))
        return self.call_each(code.whole, rows, count)

    def dump(self, values: Sequence[Any]) -> Encoded:
        is_projected = self._projected is not None and len(values) == self._projected.arity
        return Encoded(self.collector.dump(values, self._projected if is_projected else None))

    def _block_code(self, message: dict[str, Any]) -> BlockCode:
        [fields, *_] = self.context.all_source_fields()
        names = {"results": self.results.rows, "fail": self.fail_row, "dump": self.dump}
        code = BlockCode(self.component.gostorm_steps, fields, self.component, names)
        if code.projected:
            self._projected = self.collector.part([at for at, place in enumerate(code.outputs) if place < 0])
            typed = "true" if self._projects_types(message, fields, code) else "false"
            params = f'{{"reads":{code.reads},"outputs":{code.outputs},"typed":{typed}}}'
            self.session.send_text(f'{{"command":"projection","params":{params}}}')
        return code

    def _projects_types(self, message: dict[str, Any], fields: Sequence[str], code: BlockCode) -> bool:
        """Reports whether the typed fields of the input can be projected, and prepares that. message: has a block."""
        types = self.context.source_types(message.get("comp") or "", message.get("stream") or DEFAULT)
        if not types or len(self.context.all_source_fields()) > 1:
            return False
        from gostorm.field_types.decoding import batch_decoder

        self._decode_projected = batch_decoder([fields[place] for place in code.reads], types)
        outputs, output_types = self.collector.fields() or (), self.context.output_types(DEFAULT)
        repeated = [(fields[place], name) for place, name in zip(code.outputs, outputs) if place >= 0]
        return all(types.get(field) == output_types.get(name) for field, name in repeated)

    def handle_batch(self, message: dict[str, Any]) -> None:
        """See BoltTask.handle_batch."""
        source, tuples = self.source(message), message["batch"]
        is_text = bool(tuples) and type(tuples[0]) is str
        if self._output is None or (source.arity != 1 if is_text else any(len(values) != source.arity for values in tuples)):
            return super().handle_batch(message)
        tuples = source.typed(tuples)
        if source.arity == 1 and tuples and type(tuples[0]) is not str:
            tuples = [value for value, in tuples]
        if self._batch is None:
            self._batch = self._made()
        self._source = source
        return self._batch(tuples, message["first"])

    def _made(self) -> Callable[[list[Any], int], None]:
        frame = self.session.outbox.frame
        [fields, *_] = self.context.all_source_fields()
        return batch_of(self.component.gostorm_steps, fields, self.component, {
            "session": self.session, "ack": frame.acks.append, "fail": self._fail, "stop": self._stop, "emit": self._emit_values,
            "emit_text": frame.emit_text, "emit_texts": frame.emit_texts, "begin": frame.begin, "begin_next": frame.begin_next,
            "is_ascii": str.isascii, "is_unicode": _is_unicode,
        })

    def _emit_values(self, number: int, values: list[Any]) -> None:
        if self._output is None or not self._output.emit(number, values):
            self.collector.write(number, values, optional=True)

    def _fail(self, error: Exception, number: int, values: Any) -> None:
        self._handle_error(error, self._tuple(number, values))

    def _handle_error(self, error: Exception, tup: Tuple) -> None:
        if isinstance(error, EmitError):
            error.at = error.at or Position.of_origin(self.component.gostorm_origin())
        super()._handle_error(error, tup)

    def _stop(self, number: int, values: Any) -> None:
        """Notes the tuple whose handling an exception or a signal has ended."""
        self._current = self._tuple(number, values)

    def _tuple(self, number: int, values: Any) -> Tuple:
        return self._source.numbered(number, [values] if self._source.arity == 1 else values or [])  # type: ignore[no-any-return]


def _is_unicode(text: str) -> bool:
    """Reports whether a text is valid Unicode."""
    try:
        return text.isprintable() or bool(text.encode())
    except ValueError:
        return False
