"""Writes many values of the same kinds at once, which is faster than the JSON encoder."""
from __future__ import annotations

from gostorm.protocol.batch_frame import is_plain

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Sequence


def placeholder(column: Sequence[Any]) -> str | None:
    """Returns the format that writes each of the values as JSON; None if there is none."""
    kinds = set(map(type, column))
    if kinds == {int}:
        return "%d"
    return '"%s"' if kinds == {str} and is_plain("".join(column), 0) else None


def formatted(template: str, *columns: Sequence[Any]) -> str:
    """Returns a text for each row of the columns, separated by commas. template has a placeholder for each column."""
    width, rows = len(columns), len(columns[0])
    values: list[Any] = [None] * (width * rows)
    for place, column in enumerate(columns):
        values[place::width] = column
    return (f"{template}," * rows)[:-1] % tuple(values)
