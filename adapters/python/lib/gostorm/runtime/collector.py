"""Checks and writes the tuples that a component emits."""
from __future__ import annotations

import json
from functools import cached_property, partial
from json.encoder import encode_basestring_ascii

from gostorm.emit import as_mapping, by_names, order_mistake
from gostorm.errors import EmitError
from gostorm.protocol.batch_frame import DEFAULT_GROUP
from gostorm.protocol.data_values import plain_data
from gostorm.protocol.stream_encoder import dump_of, watching
from gostorm.stream import declared_streams

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, Sequence

    from gostorm.context import Context
    from gostorm.emit import Values
    from gostorm.protocol.session import Session

DEFAULT = "default"


class OutputStream:
    """One output stream of the component. has_tags: see dump_of. warn: see watching. places: of the only fields to have."""

    def __init__(self, id: str, context: Context, has_tags: bool, warn: Callable[[str, str], None],
                 places: Sequence[int] = ()) -> None:
        outputs = context.outputs()
        fields = None if outputs is None else outputs.get(id)
        if fields and places:
            fields = [fields[place] for place in places]
        self.id = id
        self.fields = fields or []
        self.arity = None if fields is None else len(fields)
        self.is_word = self.arity == 1  # whether its tuples have one value
        self.is_declared = fields is not None or outputs is None
        self.is_consumed = context.is_consumed(id)
        self.has_checked_names = False  # whether a namedtuple was compared with the fields
        self.suffix = "" if id == DEFAULT else f',"stream":{json.dumps(id)}'
        self.group = self.suffix[1:] + "," if self.suffix else DEFAULT_GROUP
        self.dump = dump_of(self.fields, context.output_types(id), has_tags)
        self.whole = watching(self.fields if self.is_consumed else (), context.output_types(id), warn)


class Collector:
    """Checks tuples against the declared streams and writes them. May be used from any thread.

    key: the name of the ids in an emit message: "anchors" for a bolt, "id" for a spout.
    """

    def __init__(self, session: Session, context: Context, key: str) -> None:
        self._session = session
        self._frame = session.outbox.frame
        self.uses_frame = session.outbox.is_batching_thread  # reports whether an emit of the current thread goes into the frame
        self._key = key
        self._context = context
        self._streams: dict[str | None, OutputStream] = {}  # None is the default stream, too
        self._has_warned = False
        self._untyped: set[tuple[str, str]] = set()  # the streams and fields that a warning has named
        self.component: Any = None  # set before it emits

    def write(self, ids: int | str | None, values: Values, stream: str | None = None, task: int | None = None,
              want_ids: bool = False, optional: bool = False) -> list[int] | None:
        """Sends a tuple. ids: the anchors or the message id, as JSON text or a number. want_ids: whether to return the tasks that
        got the tuple, which takes a round trip. optional: whether to drop the tuple if the default stream isn't declared. That is
        so for results of handlers, because a bolt that only writes to a database may return a value by accident. Raises
        EmitError.
        """
        output = self._streams.get(stream) or self._add(stream)
        if output.is_word and type(values) is list and len(values) == 1 and type(values[0]) is str and values[0].isascii():
            dumped = encode_basestring_ascii(values[0])  # the most frequent case, which needs no checks
        elif output.is_declared:
            dumped = self._dump(output, values)
        elif optional and output.id == DEFAULT:
            return None
        elif not isinstance(values, (list, tuple)) and as_mapping(values) is None:  # as in emit(word, count)
            raise EmitError("emit takes all values of a tuple as its first argument: emit([a, b]), not emit(a, b)")
        else:
            raise EmitError(self._unknown(output.id))
        if self.uses_frame() and (task is not None or not want_ids):
            if task is None:
                self._frame.emit(output.group, ids, dumped)
                return None
            self._frame.emit(f'{output.group}"task":{int(task)},', ids, dumped)
            return [task] if want_ids else None
        head = "" if ids is None else f',"{self._key}":{ids}'
        text = f'{{"command":"emit"{head},"tuple":[{dumped}]{output.suffix}'
        if task is not None:
            self._session.send_text(f'{text},"task":{int(task)},"need_task_ids":false}}')
            return [task] if want_ids else None
        if want_ids:
            return self._session.ask_ids(text + ',"need_task_ids":true}')
        self._session.send_text(text + ',"need_task_ids":false}')
        return None

    def fields(self) -> list[str] | None:
        """Returns the fields of the default stream; None if it isn't declared or the host hasn't named them."""
        output = self._streams.get(None) or self._add(None)
        return None if output.arity is None else output.fields

    def default_stream(self) -> OutputStream:
        """Returns the default stream."""
        return self._streams.get(None) or self._add(None)

    def dump(self, values: Sequence[Any], part: OutputStream | None = None) -> str:
        """Returns values for the default stream, or a part of it, as JSON text without brackets. Raises EmitError."""
        return self._dump(part or self.default_stream(), list(values))

    def part(self, places: Sequence[int]) -> OutputStream:
        """Returns the default stream with only the fields at some places."""
        warn = partial(self._warn_of_missing_type, DEFAULT)
        return OutputStream(DEFAULT, self._context, self.component._gostorm_tags, warn, places)

    def values_of(self, output: Any) -> Values:
        """Returns what write needs for a result that a handler has returned or yielded. A list or tuple has the values. A mapping
        or a dataclass's object has them by the names of the fields, unless the default stream has only one: then it is the value
        of that field, like any other result, unless its class has declared the stream."""
        if isinstance(output, (list, tuple)):
            return output
        fields = (self._streams.get(None) or self._add(None)).fields
        if len(fields) > 1 or type(output) is self._record:
            row = as_mapping(output)
            return [output] if row is None else row
        if isinstance(output, dict) and len(output) == 1 and not self._has_warned and list(output) == fields:
            self._has_warned = True
            self._session.log("warn", f"{self._context.component_id} has only the field {fields[0]}, so a dict that it returns "
                                      "or yields is the value of that field. For a tuple by names, write Emit({...}); for a dict "
                                      "as the value, [{...}]")
        return [output]

    def _add(self, stream: str | None) -> OutputStream:
        id = stream or DEFAULT
        has_tags = getattr(self.component, "_gostorm_tags", False)
        made = self._streams.get(id) or OutputStream(id, self._context, has_tags, partial(self._warn_of_missing_type, id))
        self._streams[stream] = self._streams[id] = made
        return made

    @cached_property
    def _record(self) -> type | None:
        """The class that has declared the default stream."""
        declared = declared_streams(getattr(type(self.component), "outputs", None)).get(DEFAULT)
        return declared.record if declared else None

    def _warn_of_missing_type(self, stream: str, field: str, cls: str) -> None:
        advice = getattr(self.component, "_gostorm_type_advice", None)
        if advice is not None and not self._session.is_classic() and (stream, field) not in self._untyped:
            self._untyped.add((stream, field))
            where = "" if stream == DEFAULT else f" of the stream {stream}"
            self._session.log("warn", f"{self._context.component_id} emits a {cls} as the field {field}{where}, which has no "
                                      f"type, so receivers get a string. Declare it: {advice.format(field=field, cls=cls)}")

    def _dump(self, output: OutputStream, values: Any) -> str:
        try:
            if not isinstance(values, (list, tuple)):
                if output.fields and (row := as_mapping(values)) is not None:
                    values = by_names(row, output.fields)
                elif hasattr(values, "dtype"):
                    values = plain_data(values)  # a row of an array or a table
                if not isinstance(values, (list, tuple)):
                    raise EmitError(f"a tuple is a list of values, it can't be a {type(values).__name__}: {values!r:.100}")
            elif type(values) is not list and not output.has_checked_names:
                self._check_names(output, getattr(values, "_fields", ()))
            if len(values) != output.arity and output.arity is not None and output.is_consumed:
                raise EmitError(f"a tuple has {len(values)} values, the stream has {output.arity} fields "
                                f"({', '.join(output.fields)})")
            return output.dump(values, output.fields, output.whole)
        except EmitError as error:
            if not output.is_consumed:  # no bolt gets the values
                return json.dumps([None] * (len(values) if hasattr(values, "__len__") else 1))[1:-1]
            raise EmitError(f"component {self._context.component_id}, stream {output.id}: {error}") from None

    def _check_names(self, output: OutputStream, names: Sequence[str]) -> None:
        """Warns if a namedtuple has the fields of its stream in another order. names: those of the namedtuple, if it is one."""
        output.has_checked_names = bool(names)
        if mistake := order_mistake(names, output.fields):
            self._session.log("warn", f"{self._context.component_id} {mistake}")

    def _unknown(self, stream: str) -> str:
        from gostorm.diagnostics.spelling import suggestion

        component = self._context.component_id
        declared = list(self._context.outputs() or ())
        if not declared:
            return f"component {component} emits, but declares no outputs"
        return f"component {component} has no stream {stream}{suggestion(stream, declared)} (declared: {', '.join(declared)})"
