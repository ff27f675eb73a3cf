"""The bolts that answer the calls of SQL; see spec/sql.md."""
from __future__ import annotations

from typing import Any, Callable

from gostorm.bolt import Bolt
from gostorm.field_types.casting import field_cast
from gostorm.runtime.handler import Handler
from gostorm.spec import Spec


def spec_of(component_id: str, function: Callable[..., Any]) -> Spec:
    """Returns the bolt of a function. Arguments get the types that the annotations of its parameters ask for."""
    handler = Handler(function, is_method=False)
    names = [*handler.names, *handler.optional]
    casts = {names.index(name): field_cast(name, declared, function, keeps_objects=True)
             for name, declared in handler.types(names).items()}

    def process(_: Bolt, arguments: list[Any], row: str) -> list[Any]:
        if casts:
            arguments = [casts[place](value) if place in casts else value for place, value in enumerate(arguments)]
        return [function(*arguments), row]

    members = {"outputs": ["result", "row"], "process": process, "_gostorm_type_advice": None}
    return Spec(type(getattr(function, "__name__", "function"), (Bolt,), members), "bolt", name=component_id)
