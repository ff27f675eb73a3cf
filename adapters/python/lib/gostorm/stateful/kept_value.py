"""Writes values that gstorm keeps for a component."""
from __future__ import annotations

from gostorm.errors import EmitError, StateError
from gostorm.protocol.data_values import type_name
from gostorm.protocol.wire_values import BYTES_KEY, text_of, value_of

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, Iterator

_LEAVES = frozenset((str, int, float, bool, type(None), bytes))

_ADVICE = "; gstorm keeps it as JSON: use lists and dicts with string keys, or for a state a dataclass or MapState(default=...)"


def checked_text(value: Any, path: Callable[[], str]) -> str:
    """Returns the value of a state, or the position of a spout, as JSON text. path: returns what has the value, for errors.

    Raises StateError if the value would come back as another one, because user code would notice that only after a restart."""
    if type(value) is list:  # the usual value is a short list of integers, whose repr takes much less time than the JSON encoder
        for inner in value:
            if type(inner) is not int:
                break
        else:
            return repr(value).replace(" ", "")
    try:
        text = text_of(value, path)
    except EmitError as error:
        raise StateError(str(error)) from None
    if not _is_plain(value):
        for difference in _differences(value, value_of(text), ""):
            raise StateError(f"{path()}{difference}{_ADVICE}")
    return text


def _is_plain(value: Any) -> bool:
    """Reports whether a value has only the exact types that JSON restores. This takes much less time than reading it back."""
    kind = type(value)
    if kind is list:
        for inner in value:
            if type(inner) not in _LEAVES and not _is_plain(inner):
                return False
        return True
    if kind is not dict:
        return kind in _LEAVES
    for key, inner in value.items():
        if type(key) is not str or type(inner) not in _LEAVES and not _is_plain(inner):
            return False
    return BYTES_KEY not in value


def _differences(value: Any, back: Any, place: str) -> Iterator[str]:
    """Yields a message for each part of a value that differs from the one that was read back. place: of the part."""
    if type(value) is not type(back):
        yield f"{place} is {value!r:.100}, of type {type_name(value)}, which comes back as {type_name(back)}"
    elif isinstance(value, dict):
        for key, inner in value.items():
            if type(key) is str:
                yield from _differences(inner, back[key], f"{place}[{key!r}]")
            else:
                yield f"{place} has the key {key!r:.100}, which comes back as text"
    elif isinstance(value, list):
        for index, inner in enumerate(value):
            yield from _differences(inner, back[index], f"{place}[{index}]")
