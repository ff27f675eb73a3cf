"""Writes values that gstorm keeps for a component."""
from __future__ import annotations

from gostorm.errors import EmitError, StateError
from gostorm.protocol.data_values import type_name
from gostorm.protocol.wire_values import text_of, value_of

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, Iterator

CHECKS = 100


class KeptValues:
    """Writes the values of a state, or the positions of a spout, as JSON text. It reads back the first ones, because user code
    would notice a value that comes back as another only after a restart."""

    def __init__(self) -> None:
        self._checks = CHECKS  # the number of further values to read back

    def text(self, value: Any, path: Callable[[], str]) -> str:
        """Returns a value as JSON text. path: returns what has the value, for errors. Raises StateError."""
        if self._checks:
            self._checks -= 1
            return checked_text(value, path)
        try:
            return text_of(value, path)
        except EmitError as error:
            raise StateError(str(error)) from None


def checked_text(value: Any, path: Callable[[], str]) -> str:
    """Does what KeptValues.text does, and always reads the value back."""
    try:
        text = text_of(value, path)
    except EmitError as error:
        raise StateError(str(error)) from None
    for difference in _differences(value, value_of(text), ""):
        raise StateError(f"{path()}{difference}; gstorm keeps it as JSON")
    return text


def _differences(value: Any, back: Any, place: str) -> Iterator[str]:
    """Yields a message for each part of a value that differs from the one that was read back. place: of the part."""
    if type(value) is not type(back):
        yield f"{place} is {value!r:.100}, of type {type_name(value)}, which comes back as {type_name(back)}"
    elif isinstance(value, dict):
        for key, inner in value.items():
            if key in back:
                yield from _differences(inner, back[key], f"{place}[{key!r}]")
            else:
                yield f"{place} has the key {key!r:.100}, which comes back as text"
    elif isinstance(value, list):
        for index, inner in enumerate(value):
            yield from _differences(inner, back[index], f"{place}[{index}]")
