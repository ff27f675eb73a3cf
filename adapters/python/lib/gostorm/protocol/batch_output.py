"""The fast path for most tuples that handlers emit.

BatchOutput.emit_output, fast_emit and SpoutTask._fast_emit check for a list of one text in the same few lines. These
are not a function, because calling it would take longer than the check. str.encode raises a ValueError for lone surrogates, which
are neither ASCII nor printable. The other two methods are faster."""
from __future__ import annotations

from json.encoder import encode_basestring_ascii
from types import GeneratorType

from gostorm.diagnostics.position import Position
from gostorm.errors import EmitError
from gostorm.protocol.batch_frame import DEFAULT_GROUP, LIMIT, ROW

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, Sequence

    from gostorm.runtime.task import Task


class BatchOutput:
    """Adds valid tuples of the default stream to the frame. The caller passes all others to Collector.write, which reports what
    is wrong with them.

    Only the thread that adds to the frame may use it. fields: those of the default stream.
    """

    def __init__(self, task: Task, fields: Sequence[str]) -> None:
        self._frame = task.session.outbox.frame
        self._frame.is_json = len(fields) != 1
        self.fields = fields
        stream = task.collector.default_stream()
        self._dump = stream.dump
        self._whole = stream.whole
        self._arity = len(fields)
        self.is_text = len(fields) == 1  # whether a tuple may be one text

    @classmethod
    def of(cls, task: Task) -> BatchOutput | None:
        """Returns None if the host takes no batches or hasn't named the fields."""
        fields = task.collector.fields()
        return cls(task, fields) if fields is not None and task.session.has("batch") else None

    def emit(self, ids: int | str | None, values: Sequence[Any]) -> bool:
        """Emits one tuple. Returns False, and has done nothing, if the tuple needs Collector.write."""
        if len(values) != self._arity:
            return False
        frame, text = self._frame, values[0] if values else None
        if not (self.is_text and type(text) is str and text.isascii()):
            try:
                text = self._dump(values, self.fields, self._whole)
            except EmitError:
                return False
            if self.is_text:
                frame.emit(DEFAULT_GROUP, ids, text)
                return True
        if ids is None or frame.head is not ids and frame.is_held:
            frame.emit(DEFAULT_GROUP, ids, encode_basestring_ascii(text) if self.is_text else text)
            return True
        if frame.head is not ids:
            frame.begin(ids)
        frame.row.append(text)
        frame.size += len(text) + 4
        if frame.size >= LIMIT:
            frame.full()
        return True

    def emit_output(self, ids: int | str | None, output: Any, emit_one: Callable[[Any], Any]) -> bool:
        """Emits what a handler has returned. Returns False, and has done nothing, if the output needs Collector.write.

        Each tuple of a generator is emitted before the generator continues; emit_one emits those that need Collector.write. A
        bolt that splits lines spends most of its time here."""
        frame = self._frame
        if type(output) is not GeneratorType or frame.is_held:
            return (type(output) is list or type(output) is tuple) and self.emit(ids, output)
        is_text, is_ascii, is_printable = self.is_text, str.isascii, str.isprintable
        row = frame.begin(ids)
        frame.is_held = True
        try:
            for each in output:
                if is_text and type(each) is list:
                    try:
                        [text] = each
                        is_ascii(text) or is_printable(text) or str.encode(text)
                    except (TypeError, ValueError):  # not one value, no text, or none that is valid Unicode
                        pass
                    else:
                        row.append(text)
                        if len(row) >= ROW:
                            row = frame.begin_next(ids)
                        continue
                if not (type(each) is list or type(each) is tuple) or not self.emit(ids, each):
                    emit_one(each)
        except EmitError as error:
            error.at = error.at or Position.of_origin(output)
            raise
        finally:
            frame.is_held = False
        return True


def fast_emit(task: Any, output: BatchOutput, emit: Callable[..., list[int] | None]) -> Callable[..., list[int] | None]:
    """Returns the emit of a bolt with a fast path for most tuples: those of the default stream that are anchored to a tuple of a
    batch. In a bolt that splits lines, the calls on the slow path take more time than everything else. task: has the ids of the
    anchors. emit: emits the other tuples."""
    component, frame, is_batching_thread = task.component, task.session.outbox.frame, task.session.outbox.is_batching_thread
    is_text, is_ascii, is_printable = output.is_text, str.isascii, str.isprintable

    def emit_fast(values: Sequence[Any], stream: str | None = None, anchors: Sequence[Any] | None = None,
                  direct_task: int | None = None, need_task_ids: bool = False) -> list[int] | None:
        ids = task._anchor_ids
        if (ids is None or type(values) is not list or stream is not None or anchors is not None or direct_task is not None
                or need_task_ids or not is_batching_thread() or not component.auto_anchor):
            return emit(values, stream, anchors, direct_task, need_task_ids)
        task._emitted = True
        if is_text and (frame.head is ids or not frame.is_held):
            try:
                [text] = values
                is_ascii(text) or is_printable(text) or str.encode(text)
            except (TypeError, ValueError):  # not one value, no text, or none that is valid Unicode
                pass
            else:
                if frame.head is not ids:
                    frame.begin(ids)
                frame.row.append(text)
                if len(frame.row) >= ROW:
                    frame.extend(ids, text)
                return None
        return None if output.emit(ids, values) else emit(values, None, None, None, False)

    emit_fast.__qualname__ = "emit"  # for the TypeError of a wrong call
    return emit_fast
