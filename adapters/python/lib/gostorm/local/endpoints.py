"""The components that connect a topology with its caller. Both use a Unix socket with one JSON value on each line."""
from __future__ import annotations

import socket

from gostorm.bolt import Bolt
from gostorm.context import TYPES_CONFIG
from gostorm.errors import DefinitionError, Error
from gostorm.field_types.declarations import declared_types
from gostorm.field_types.tags import tagged
from gostorm.local.lines import Lines
from gostorm.local.rows import Rows
from gostorm.protocol.wire_values import text_of, value_of
from gostorm.runtime.bolt_task import BoltTask
from gostorm.spec import Spec
from gostorm.spout import LAG_CONFIG, TIME_CONFIG, Spout

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Iterator

    from gostorm.protocol.session import Session
    from gostorm.runtime.task import Task
    from gostorm.stream import Typed
    from gostorm.tuple import Tuple

# The line after the last row of a source. Without it, the end of the connection is a failure.
END = ""

COLLECT_ID = "gostorm_results"
PENDING_CONFIG = "topology.max.spout.pending"


def source(data: Any, *fields: str, event_time: str | None = None, event_lag: float = 0, name: str | None = None,
           config: dict[str, Any] | None = None, types: bool | Typed | None = None) -> Spec:
    """Returns a spout that emits the rows of data, for stream(...) or as an attribute of a topology.

        stream(source(frame, event_time="at"))
        stream(source([("ann", 3), ("bob", 5)], "user", "amount"))
        stream(source(itertools.count(), "n"))

    data: a data frame of pandas or polars, any iterable, or a function that returns an iterable. With collect and results it
    stays in the caller's process, where a thread reads it as fast as the topology takes tuples. fields: the names of a row's
    values, or the keys or columns to take; default: all columns, keys or attributes. With one field, a row is its value.
    event_time, event_lag: see Spout. name, config: see Spout.spec. The spout has one task, and does not replay failed tuples.

    types: a dict with the types of fields, a class that declares them, or True for those of all columns of decimals and times in
    a data frame or a list. Columns of decimals have their type anyway, unless types is False. Raises DefinitionError.
    """
    for field in fields:
        if not isinstance(field, str):
            raise DefinitionError(f'the fields of a source are strings, as in source(rows, "user", "amount"), not {field!r}')
    times = {} if event_time is None else {TIME_CONFIG: event_time, LAG_CONFIG: event_lag}
    rows = Rows(data, fields)
    # A new process could not continue at the row where the old one has ended.
    return SourceSpec(rows, _types(rows, types), name, {**times, "gstorm.restart": "never", **(config or {})})


def _types(rows: Rows, types: bool | Typed | None) -> dict[str, Any]:
    """Returns the types of a source's fields. Times have none unless they are asked for, because programs parse their text."""
    if types is False:
        return {}
    if types is True:
        if rows.can_wait:
            raise DefinitionError('types are only known for a data frame or a list. Name them: types={"price": Decimal}')
        return rows.column_types()
    if not isinstance(types, (dict, type, type(None))):
        raise DefinitionError(f'types is True, False, a class, or a dict such as {{"price": Decimal}}, not {types!r}')
    declared = declared_types(types or {})
    for field in declared.keys() - rows.fields if isinstance(types, dict) else ():
        raise DefinitionError(f"types has {field}, which is no field of the source (it has: {', '.join(rows.fields)})")
    decimals = {field: found for field, found in rows.column_types().items() if found == "DECIMAL"}
    return {**decimals, **{field: declared[field] for field in rows.fields if field in declared}}


class SourceSpec(Spec):
    """A source. rows: its data. address: the socket from which its task gets the rows instead, if they stay with the caller."""

    def __init__(self, rows: Rows, types: dict[str, Any], name: str | None, config: dict[str, Any]) -> None:
        super().__init__(Source, "spout", name, tasks=1, config=config, outputs=rows.fields)
        for stream in self.outputs.values():
            stream.types = types
        self.rows = rows
        self.address: str | None = None

    def new_component(self) -> Any:
        return Source(self.rows) if self.address is None else RemoteSource(self.address)


class Source(Spout):
    """Emits rows that are in its own process, as under `gstorm run`."""

    exit_on_exception = True
    _gostorm_type_advice = 'pass types={{"{field}": {cls}}} to source'

    def __init__(self, rows: Rows) -> None:
        self._rows = rows

    def each_tuple(self) -> Iterator[list[Any]]:
        return map(list, self._rows)


class RemoteSource(Spout):
    """Emits the rows that the caller sends."""

    exit_on_exception = True

    def __init__(self, address: str) -> None:
        self._connection = _connect(address)
        self._connection.setblocking(False)
        self._lines = Lines(self._connection.fileno())
        self._waiting: list[str] = []  # the next one last

    def initialize(self, conf: dict[str, Any], ctx: Any) -> None:
        self._id = True if conf.get(PENDING_CONFIG) else None  # the limit counts only tuples with an id

    def next_tuple(self) -> None:
        if not self._waiting:
            self._waiting = self._read()[::-1]
        if self._waiting and self._waiting[-1] == END:
            self.finish()
        elif self._waiting:
            self.emit(value_of(self._waiting.pop()), self._id)

    def _read(self) -> list[str]:
        lines = self._lines.read()
        if not lines and self._lines.ended:
            raise Error("the caller has stopped sending the rows of this source")
        return lines


class Collect(Bolt):
    """Sends each tuple to the caller. It blocks while the caller takes no results, which is backpressure."""

    exit_on_exception = True

    def __init__(self, address: str) -> None:
        self._connection = _connect(address)
        self._lines: list[str] = []

    def initialize(self, conf: dict[str, Any], ctx: Any) -> None:
        self._is_typed = TYPES_CONFIG in conf

    def process(self, tup: Tuple) -> None:
        self._lines.append(text_of(tagged(tup.to_dict()) if self._is_typed else tup.to_dict(), lambda: "a result") + "\n")

    def flush(self) -> None:
        """Sends the tuples that were processed since the last call."""
        if self._lines:
            self._connection.sendall("".join(self._lines).encode())
            self._lines.clear()

    @classmethod
    def gostorm_task(cls, session: Session) -> Task:
        return _CollectTask(session)


class _CollectTask(BoltTask):
    """Sends each batch of the host with one system call."""

    component: Collect

    def handle(self, message: dict[str, Any]) -> None:
        super().handle(message)
        self.component.flush()


def _connect(address: str) -> socket.socket:
    connection = socket.socket(socket.AF_UNIX)
    connection.connect(address)
    return connection
