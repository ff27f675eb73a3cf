"""The bolts that answer the calls of SQL; see spec/sql.md."""
from __future__ import annotations

from typing import Any, Callable

from gostorm.bolt import Bolt
from gostorm.spec import Spec


def spec_of(component_id: str, function: Callable[..., Any]) -> Spec:
    """Returns the bolt of a function."""

    def process(_: Bolt, arguments: list[Any], row: str) -> list[Any]:
        return [function(*arguments), row]

    members = {"outputs": ["result", "row"], "process": process}
    return Spec(type(getattr(function, "__name__", "function"), (Bolt,), members), "bolt", name=component_id)
