"""Writes values that gstorm keeps for a component."""
from __future__ import annotations

from gostorm.errors import EmitError, StateError
from gostorm.protocol.data_values import type_name
from gostorm.protocol.wire_values import BYTES_KEY, SURROGATE, encoder, plain_object, tagged_value_of, text_of

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, Iterator

# The types that come back as they are, and those whose values are kept as their text. Both get Decimal with the first value that
# has a tag, because importing it would slow the start of other tasks.
_LEAVES: set[type] = {str, int, float, bool, type(None), bytes}
KEPT_AS_TEXT: set[type] = {list, dict}

_MOST_KEYS, _MOST_TEMPLATES = 16, 256
_templates: dict[tuple[str, ...], str] = {}  # see _numbers_text; by the keys of a dict

_ADVICE = "; gstorm keeps it as JSON: use lists and dicts with string keys, or for a state a dataclass or MapState(default=...)"


def _tagged_leaf(value: Any) -> Any:
    """Converts bytes or a Decimal for the JSON encoder."""
    if type(value) is bytes:
        return plain_object(value)
    if not value.is_finite():
        raise ValueError(value)
    return {"__decimal": str(value)}


_chunks = encoder(_tagged_leaf)


def checked_text(value: Any, path: Callable[[], str]) -> str:
    """Returns the value of a state, or the position of a spout, as JSON text. path: returns what has the value, for errors.

    Decimals and times are tagged. Raises StateError if the value would come back as another one, because user code would
    notice that only after a restart."""
    if type(value) is list:  # the usual value is a short list of integers, whose repr takes much less time than the JSON encoder
        for inner in value:
            if type(inner) is not int:
                break
        else:
            return repr(value).replace(" ", "")
    try:
        if type(value) is dict and (text := _numbers_text(value)):
            return text
        text = "".join(_chunks(value, 0)) if _is_plain(value) else ""
    except (ValueError, RecursionError):  # text_of explains it
        text = ""
    if text and SURROGATE not in text:
        return text
    try:
        text_of(value, path)
    except EmitError as error:
        raise StateError(str(error)) from None
    if text:
        return text
    from decimal import Decimal

    from gostorm.field_types.tags import tagged

    _LEAVES.add(Decimal)
    KEPT_AS_TEXT.add(Decimal)
    text = text_of(tagged(value), path)
    for difference in _differences(value, tagged_value_of(text), ""):
        raise StateError(f"{path()}{difference}")
    return text


def _numbers_text(record: dict[Any, Any]) -> str:
    """Returns a small dict of numbers as JSON text, faster than the encoder; "" for any other."""
    if len(record) > _MOST_KEYS:
        return ""
    for key, number in record.items():
        is_number = type(number) is int or type(number) is float and number - number == 0
        if not is_number or type(key) is not str:
            return ""
    keys = tuple(record)
    template = _templates.get(keys)
    if template is None:
        if len(_templates) >= _MOST_TEMPLATES:
            return ""
        is_plain = all(key.isascii() and key.isidentifier() and not key.startswith("__") for key in keys)  # tags begin so
        template = _templates[keys] = "{" + ",".join([f'"{key}":%r' for key in keys]) + "}" if is_plain else ""
    return template and template % tuple(record.values())


def _is_plain(value: Any) -> bool:
    """Reports whether a value has only the exact types that JSON and tags restore. This is much faster than reading it back."""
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
    may_be_a_tag = len(value) == 1 and next(iter(value)).startswith("__")
    return not may_be_a_tag and BYTES_KEY not in value


def _differences(value: Any, back: Any, place: str) -> Iterator[str]:
    """Yields a message for each part of a value that differs from the one that was read back. place: of the part."""
    if type(value) is not type(back) and not _is_scalar_for(value, back):
        yield f"{place} is {value!r:.100}, of type {type_name(value)}, which comes back as {type_name(back)}{_ADVICE}"
    elif _loses_zone(value, back):
        yield f"{place} is {value!r:.100}, whose time zone can't be stored: use zoneinfo.ZoneInfo or datetime.timezone"
    elif isinstance(value, dict):
        for key, inner in value.items():
            if type(key) is str:
                yield from _differences(inner, back[key], f"{place}[{key!r}]")
            else:
                yield f"{place} has the key {key!r:.100}, which comes back as text{_ADVICE}"
    elif isinstance(value, list):
        for index, inner in enumerate(value):
            yield from _differences(inner, back[index], f"{place}[{index}]")


def _is_scalar_for(value: Any, back: Any) -> bool:
    """Reports whether a value is a scalar of numpy or pandas that comes back as the equal one of Python."""
    package = type(value).__module__.partition(".")[0]
    if package not in ("numpy", "pandas") or back is None or type(back) in (list, dict):
        return False
    if hasattr(value, "nanosecond"):  # == is false for times of different zones during a clock change
        return not value.nanosecond
    return bool(value == (type(value)(back) if type(value).__name__ in ("datetime64", "timedelta64") else back))


def _loses_zone(value: Any, back: Any) -> bool:
    """Reports whether a time has a zone with clock changes, and comes back with only an offset."""
    zone = getattr(value, "tzinfo", None)
    return zone is not None and zone.utcoffset(None) is None and not hasattr(back.tzinfo, "key")
