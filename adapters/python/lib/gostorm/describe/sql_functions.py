"""The bolts that answer the calls of SQL; see spec/sql.md."""
from __future__ import annotations

import json
from decimal import Decimal
from typing import Any, Callable

from gostorm.bolt import Bolt
from gostorm.field_types.casting import field_cast
from gostorm.protocol.wire_values import load, restored_bytes
from gostorm.runtime.handler import Handler
from gostorm.spec import Spec


class _Digits(str):
    """A number of JSON that has not been rounded to a float."""


def _load_exactly(text: str) -> Any:
    """Parses a message, and keeps the digits of the arguments for parameters that are decimals."""
    message = load(text)
    if "batch" in message and "." in text:
        message["batch"] = restored_bytes(json.loads(text, parse_float=_Digits)["batch"])
    return message


def _restored(value: Any, number: Callable[[str], Any]) -> Any:
    """Returns an argument in which number has converted all _Digits."""
    if type(value) is list:
        return [_restored(inner, number) for inner in value]
    if type(value) is dict:
        return {key: _restored(inner, number) for key, inner in value.items()}
    return number(value) if type(value) is _Digits else value


def spec_of(component_id: str, function: Callable[..., Any]) -> Spec:
    """Returns the bolt of a function. Arguments get the types that the annotations of its parameters ask for."""
    handler = Handler(function, is_method=False)
    names = [*handler.names, *handler.optional]
    casts = {names.index(name): field_cast(name, declared, function, keeps_objects=True)
             for name, declared in handler.types(names).items()}

    def initialize(bolt: Bolt, *_: Any) -> None:
        bolt._task.session.load = _load_exactly

    def process(_: Bolt, arguments: list[Any], row: str) -> list[Any]:
        if casts:
            arguments = [casts[place](_restored(value, Decimal)) if place in casts else _restored(value, float)
                         for place, value in enumerate(arguments)]
        return [function(*arguments), row]

    members: dict[str, Any] = {"outputs": ["result", "row"], "process": process, "_gostorm_type_advice": None}
    if casts:
        members["initialize"] = initialize
    return Spec(type(getattr(function, "__name__", "function"), (Bolt,), members), "bolt", name=component_id)
