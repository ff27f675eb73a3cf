"""Converts Python values to JSON and back.

    datetime, date, time, timedelta -> ISO 8601 string      set, frozenset, deque -> array     Decimal -> string
    tuple, namedtuple    -> array                a dataclass's or a pydantic model's object -> object     UUID    -> string
    bytes, bytearray     -> {"__b64": "..."}, bytes again in Python
    an object with a method to_json -> what that returns, as a value
    numpy, pandas and similar packages -> see data_values

NaN, the infinities, text that isn't valid Unicode and all other objects raise an EmitError that names the field.
"""
from __future__ import annotations

import json
from json.encoder import c_make_encoder, encode_basestring_ascii  # type: ignore[attr-defined]

from gostorm.emit import model_fields
from gostorm.errors import EmitError
from gostorm.protocol.data_values import MISSING, duration, plain_data, type_name
from gostorm.runtime.newer_values import DICTS

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, Iterable, Sequence

MAX_DEPTH = 100
BYTES_KEY = "__b64"
_TAG = '{"__'  # the beginning of a tag in JSON; see field_types.tags
_KEYS = (str, int, float, type(None))

SURROGATE = "\\ud"  # the beginning of a surrogate's escape in JSON

_raw_decode = json.JSONDecoder().raw_decode

# Before the first of a batch's tuples, if its first value is a text. gstorm writes the batch last.
_BATCH_OF_TEXTS = ',"batch":[["'

# The functions that convert objects of exactly these classes, so that only the first passes all checks of plain_object. A process
# with typed fields has its own.
converters: dict[type, Callable[[Any], Any]] = {}


def plain_object(value: Any) -> Any:
    """Converts an object that json doesn't support."""
    converter = converters.get(type(value))
    if converter is not None:
        return converter(value)
    if isinstance(value, (set, frozenset)) or type(value).__name__ == "deque":
        return list(value)
    if isinstance(value, (bytes, bytearray, memoryview)):
        import base64

        return {BYTES_KEY: base64.b64encode(value).decode()}
    if type(value).__name__ == "Decimal" and value.is_finite() or type(value).__name__ == "UUID":
        converters.setdefault(type(value), str if type(value).__name__ == "UUID" else _decimal)
        return str(value)
    if isinstance(value, type):
        raise EmitError(f"the class {value.__qualname__}, which can't be sent")
    if hasattr(value, "dtype") or hasattr(value, "dtypes") or type(value).__name__ in MISSING:
        return plain_data(value)
    if hasattr(value, "to_json"):
        return value.to_json()
    if hasattr(value, "isoformat"):
        if type(value).__module__ == "datetime":
            converters.setdefault(type(value), type(value).isoformat)
        return value.isoformat()
    if type(value).__name__ == "timedelta":
        return duration(value)
    if hasattr(value, "__dataclass_fields__"):
        return {name: getattr(value, name) for name in value.__dataclass_fields__}
    if (fields := model_fields(type(value))) is not None:
        return {name: getattr(value, name) for name in fields}
    if hasattr(value, "tolist"):
        return plain_data(value)
    if hasattr(value, "__await__"):
        raise EmitError(f"of type {type_name(value)}, which can't be sent: await it first, in a handler that is async def")
    raise EmitError(f"of type {type_name(value)}, which can't be sent: give it a method to_json, or emit its parts")


def _decimal(value: Any) -> str:
    if not value.is_finite():
        raise EmitError(f"{value}, which JSON has no number for")
    return str(value)


def encoder(default: Callable[[Any], Any]) -> Callable[[Any, int], Iterable[str]]:
    """Returns a function like json.dumps that creates its encoder only once. JSONEncoder creates one for each value."""
    if c_make_encoder is None:
        made = json.JSONEncoder(separators=(",", ":"), allow_nan=False, default=default)
        return lambda value, _: made.iterencode(value)
    return c_make_encoder(  # type: ignore[no-any-return]
        None, default, encode_basestring_ascii, None, ":", ",", False, False, False)


_chunks: Callable[[Any, int], Iterable[str]] = encoder(plain_object)


def _text(value: Any) -> str:
    return "".join(_chunks(value, 0))


def _float(value: float) -> str:
    if value - value:  # not 0 for NaN and the infinities
        raise ValueError(value)
    return repr(value)


# Functions that write values of the most frequent types.
WRITERS: dict[type, Callable[[Any], str]] = {
    str: encode_basestring_ascii, int: repr, float: _float, bool: ["false", "true"].__getitem__, type(None): lambda _: "null",
    list: _text, dict: _text,
}


def dump(values: Sequence[Any], names: Sequence[str], whole: Callable[[Sequence[Any]], str] = _text) -> str:
    """Returns the values of a tuple as JSON text, without the brackets around them. names: their fields, for errors. whole:
    writes a tuple that has many values, or one that is no plain JSON. Raises EmitError."""
    try:
        try:
            if len(values) == 2:  # with few values this takes much less time than _text
                first, second = values
                text = f"{WRITERS[type(first)](first)},{WRITERS[type(second)](second)}"
            elif len(values) == 3:
                first, second, third = values
                text = f"{WRITERS[type(first)](first)},{WRITERS[type(second)](second)},{WRITERS[type(third)](third)}"
            elif len(values) == 4:
                first, second, third, fourth = values
                text = (f"{WRITERS[type(first)](first)},{WRITERS[type(second)](second)},"
                        f"{WRITERS[type(third)](third)},{WRITERS[type(fourth)](fourth)}")
            elif len(values) == 1:
                text = WRITERS[type(values[0])](values[0])
            else:
                text = whole(values)[1:-1]
        except KeyError:  # there is a value of another type
            text = whole(values)[1:-1]
        if SURROGATE in text:  # valid in pairs, such as emoji, and invalid alone
            _plain_values(values, names)
        return text
    except Exception:  # any exception of a method to_json, too
        return _text(_plain_values(values, names))[1:-1]


def convert(value: Any, path: str) -> Any:
    """Returns a value as the receiver gets it. path: the name of the value in an EmitError."""
    try:
        return json.loads(_text(value))
    except Exception:  # any exception of a method to_json, too
        return json.loads(_text(_plain(value, path, 0)))


def load(text: str) -> Any:
    """Parses a message from the host. Raises ValueError. If every tuple of a batch has one text as its only value, the batch is a
    list of these texts instead of lists. That takes less than half the time."""
    if text[0] not in "{[":
        text = text.strip()
    if text.startswith('{"first"') and text.endswith('"]]}') and "\\" not in text:
        begin = text.find(_BATCH_OF_TEXTS)
        texts = text[begin + len(_BATCH_OF_TEXTS):-4]
        is_one = '"' not in texts  # a large text comes alone, and this search is much faster than split and count
        batch = [texts] if is_one else texts.split('"],["')
        if begin > 0 and (is_one or texts.count('"') == 2 * len(batch) - 2):  # all quotes are those between two tuples
            message = _raw_decode(text[:begin] + "}")[0]
            message["batch"] = batch
            return message
    return value_of(text)


def value_of(text: str) -> Any:
    """Returns the value of a JSON text that begins without white space."""
    value = _raw_decode(text)[0]
    return restored_bytes(value) if BYTES_KEY in text else value


def has_tags(text: str) -> bool:
    """Reports whether a JSON text may have tags other than that of bytes."""
    return _TAG in text and text.count(_TAG) != text.count(f'{{"{BYTES_KEY}"')


def without_tags(value: Any, text: str) -> Any:
    """Returns a value with the decimals and times that its tags stand for. text: the value as JSON."""
    if not has_tags(text):
        return value
    from gostorm.field_types.tags import untagged

    return untagged(value)


def tagged_value_of(text: str) -> Any:
    """Does the same as value_of for a text that may have tags."""
    return without_tags(value_of(text), text)


def load_tagged(text: str) -> Any:
    """Does the same as load for a message that may have tags."""
    return without_tags(load(text), text)


def text_of(value: Any, path: Callable[[], str]) -> str:
    """Returns a value as JSON text. path: returns the name of the value for an EmitError."""
    try:
        text = "".join(_chunks(value, 0))  # _text, without the call
        if SURROGATE in text:  # see dump
            _plain(value, path(), 0)
        return text
    except Exception:  # any exception of a method to_json, too
        return _text(_plain(value, path(), 0))


def _plain_values(values: Sequence[Any], names: Sequence[str]) -> list[Any]:
    return [_plain(value, f"field {names[index]}" if index < len(names) else f"value {index + 1}", 0)
            for index, value in enumerate(values)]


def _plain(value: Any, path: str, depth: int) -> Any:
    """Converts a value to types that json supports. If that is impossible, the EmitError names the part of the value."""
    if depth > MAX_DEPTH:
        raise EmitError(f"{path} is nested deeper than {MAX_DEPTH} levels")
    if value is None or isinstance(value, int):
        return value
    if isinstance(value, str):
        try:
            value.encode()
        except UnicodeEncodeError:
            raise EmitError(f"{path} is text that isn't valid Unicode: {value!r:.60}") from None
        return value
    if isinstance(value, float):
        if value != value or value in (float("inf"), float("-inf")):
            raise EmitError(f"{path} is {float(value)}, which JSON has no number for") from None
        return value
    if isinstance(value, (list, tuple)):
        return [_plain(inner, f"{path}[{index}]", depth + 1) for index, inner in enumerate(value)]
    if isinstance(value, DICTS):
        return {_key(key, path): _plain(inner, f"{path}[{key!r}]", depth + 1) for key, inner in value.items()}
    try:
        inner = plain_object(value)
    except EmitError as error:
        raise EmitError(f"{path} is {error}") from None
    except Exception as error:
        raise EmitError(f"{path} is of type {type_name(value)}, which can't be sent: {type(error).__name__}: {error}") from error
    return _plain(inner, path, depth + 1)


def _key(key: Any, path: str) -> Any:
    """Converts a key of a dict to a type that json accepts as a key."""
    try:
        plain = key if isinstance(key, _KEYS) else plain_object(key)
    except Exception:
        plain = key
    if not isinstance(plain, _KEYS):
        raise EmitError(f"{path} has the key {key!r}; keys have to be strings") from None
    return _plain(plain, f"the key {key!r} of {path}", 0)


def restored_bytes(value: Any) -> Any:
    """Returns a JSON value in which the objects that stand for bytes are bytes."""
    if isinstance(value, list):
        return [restored_bytes(inner) for inner in value]
    if not isinstance(value, dict):
        return value
    if len(value) == 1 and isinstance(value.get(BYTES_KEY), str):
        import base64

        return base64.b64decode(value[BYTES_KEY])
    return {key: restored_bytes(inner) for key, inner in value.items()}
