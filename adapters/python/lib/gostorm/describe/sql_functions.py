"""The bolts that answer the calls of SQL; see spec/sql.md."""
from __future__ import annotations

import json
from importlib import import_module
from typing import TYPE_CHECKING, Any, AsyncIterator, Callable, Sequence

from gostorm.bolt import CONCURRENCY_CONFIG, Bolt
from gostorm.describe.error_rules import resolve_names
from gostorm.errors import EmitError
from gostorm.protocol.data_values import plain_data
from gostorm.protocol.wire_values import load, restored_bytes
from gostorm.runtime.handler import Handler, ValuesHandler, own_annotations
from gostorm.spec import Spec

if TYPE_CHECKING:
    from gostorm.protocol.session import Session
    from gostorm.runtime.task import Task

VECTORIZED_CONFIG = "gstorm.vectorized"
_CONTAINERS: frozenset[type] = frozenset((list, dict))


class _Digits(str):
    """A number of JSON that has not been rounded to a float."""


def _load_exactly(text: str) -> Any:
    """Parses a message, and keeps the digits of the arguments for parameters that are decimals."""
    message = load(text)
    for key in ("batch", "block"):
        if key in message and "." in text:
            message[key] = restored_bytes(json.loads(text, parse_float=_Digits)[key])
    return message


def _restored(value: Any, number: Callable[[str], Any]) -> Any:
    """Returns an argument in which number has converted all _Digits."""
    if type(value) is list:
        return [_restored(inner, number) for inner in value]
    if type(value) is dict:
        return {key: _restored(inner, number) for key, inner in value.items()}
    return number(value) if type(value) is _Digits else value


def _copied(value: Any) -> Any:
    if type(value) is list:
        return [_copied(inner) if type(inner) in _CONTAINERS else inner for inner in value]
    return {key: _copied(inner) for key, inner in value.items()} if type(value) is dict else value


class FunctionBolt(Bolt):
    """Answers the calls of a function. Arguments get the types that the annotations of its parameters ask for."""

    outputs = ["result", "row"]
    function: Callable[..., Any]
    casts: dict[int, Callable[[Any], Any]]  # by the place of the parameter

    _gostorm_type_advice = None

    def initialize(self, conf: dict[str, Any], ctx: Any) -> None:
        resolve_names(conf, self.function)
        self.is_vectorized = bool(conf.get(VECTORIZED_CONFIG))
        self.call = self._call_with_casts if self.casts else self.function
        self._arrays = _array_parameters(self.function) if self.is_vectorized else []
        if self.casts:
            self._decimal = import_module("decimal").Decimal
            self._task.session.load = _load_exactly
        if conf.get(CONCURRENCY_CONFIG, 1) != 1:
            from gostorm.flows.arrival_order import in_arrival_order

            self.process = in_arrival_order(self._process_async, self._task.event_loop().limit)  # type: ignore[method-assign]

    def process(self, *values: Any) -> Any:
        """Answers a call that has not come in a block. One without a list of arguments is a retraction."""
        arguments, row = values
        if arguments is None:
            return [None, row]
        if self.is_vectorized:
            return [*self.column_of(self.call_columns([arguments]), 1), row]
        return [self._task.result_of(self.call(*arguments)), row]

    def call_columns(self, rows: Sequence[Sequence[Any]]) -> Any:
        """Calls a vectorized function with the arguments of some rows."""
        columns: list[Any] = [[row[place] for row in rows] for place in range(len(rows[0]))]
        # After an exception the rows are passed again, so the function must not change them.
        columns = [column if _CONTAINERS.isdisjoint(map(type, column)) else _copied(column) for column in columns]
        if self.casts:
            columns = self._cast(columns)
        if self._arrays:
            array = import_module("numpy").array
            columns = [array(column) if place in self._arrays else column for place, column in enumerate(columns)]
        return self._task.result_of(self.function(*columns))

    def column_of(self, returned: Any, rows: int) -> Sequence[Any]:
        """Returns the results of a vectorized function for so many rows. Raises EmitError."""
        column = plain_data(returned) if hasattr(returned, "tolist") else returned
        if isinstance(column, (list, tuple)) and len(column) == rows:
            return column
        found = f"a list of {len(column)}" if isinstance(column, (list, tuple)) else f"{column!r:.60}"
        raise EmitError(f"a vectorized function has to return a list with a result for each row: it got {rows} and "
                        f"returned {found}")

    def gostorm_origin(self) -> Any:
        return self.function

    @classmethod
    def gostorm_features(cls) -> Sequence[str]:
        return ("block", "integers")

    @classmethod
    def gostorm_handler(cls) -> Handler:
        return ValuesHandler(FunctionBolt.process, is_method=True)

    @classmethod
    def gostorm_task(cls, session: Session) -> Task:
        if session.config.get(CONCURRENCY_CONFIG, 1) != 1:
            from gostorm.runtime.async_bolt_task import AsyncBoltTask

            return AsyncBoltTask(session)
        from gostorm.runtime.function_task import FunctionTask

        return FunctionTask(session)

    async def _process_async(self, arguments: list[Any] | None, row: str) -> AsyncIterator[list[Any]]:
        result: Any = None if arguments is None else self.call(*arguments)
        yield [await result if hasattr(result, "__await__") else result, row]

    def _cast(self, arguments: Sequence[Any]) -> list[Any]:
        casts, decimal = self.casts, self._decimal
        return [casts[place](_restored(value, decimal)) if place in casts else _restored(value, float)
                for place, value in enumerate(arguments)]

    def _call_with_casts(self, *arguments: Any) -> Any:
        return self.function(*self._cast(arguments))


def _array_parameters(function: Callable[..., Any]) -> list[int]:
    """Returns the places of the parameters that are annotated as arrays of numpy."""
    handler, annotations = Handler(function, is_method=False), own_annotations(function)
    return [place for place, name in enumerate([*handler.names, *handler.optional])
            if "ndarray" in str(annotations.get(name)).lower()]


def _casts_of(function: Callable[..., Any]) -> dict[int, Callable[[Any], Any]]:
    """Returns FunctionBolt.casts."""
    handler = Handler(function, is_method=False)
    names = [*handler.names, *handler.optional]
    types = handler.types(names)
    if not types:
        return {}
    from gostorm.field_types.casting import field_cast  # its modules take a tenth of the start

    return {names.index(name): field_cast(name, declared, function, keeps_objects=True) for name, declared in types.items()}


def spec_of(component_id: str, function: Callable[..., Any]) -> Spec:
    """Returns the bolt of a function."""
    members = {"function": staticmethod(function), "casts": _casts_of(function)}
    return Spec(type(getattr(function, "__name__", "function"), (FunctionBolt,), members), "bolt", name=component_id)
