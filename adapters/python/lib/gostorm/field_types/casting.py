"""Converts a value to a type within a process, with the result that another process would get."""
from __future__ import annotations

import re
from base64 import b64decode
from datetime import date, datetime, time, timedelta, timezone
from decimal import MAX_EMAX, MAX_PREC, MIN_EMIN, ROUND_HALF_UP, Context, Decimal
from typing import Any, Callable

from gostorm.diagnostics.position import Position
from gostorm.emit import as_mapping
from gostorm.errors import EmitError
from gostorm.field_types.scalars import decimal_text, parse_datetime, parse_time, read_interval
from gostorm.field_types.type_text import type_text
from gostorm.protocol.wire_values import text_of, value_of
from gostorm.runtime.newer_values import DICTS

Cast = Callable[[Any], Any]

_BITS = {"TINYINT": 8, "SMALLINT": 16, "INT": 32, "BIGINT": 64}
_NUMBER = re.compile(r"[-+]?(\d+\.?\d*|\.\d+)([eE][-+]?\d{1,3})?", re.ASCII)
_LONG_INTERVAL = re.compile(r"-?P(?=.)(-?\d+[YMWD])*(T(-?\d+(\.\d+)?[HMS])+)?")
_EXACT = Context(prec=MAX_PREC, rounding=ROUND_HALF_UP, Emax=MAX_EMAX, Emin=MIN_EMIN)


def field_cast(name: str, declared: Any, function: Any = None, keeps_objects: bool = False) -> Cast:
    """Returns a function that converts the values of a field, and raises EmitError for one that does not fit. function: the
    user's, at which errors point. keeps_objects: whether records, sets, tuples and the zones of times stay as they
    are, because an annotation has promised them to the next function."""
    cast = _cast(declared, keeps_objects)

    def checked(value: Any) -> Any:
        try:
            return cast(value)
        except (ValueError, TypeError, ArithmeticError, EmitError):
            error = EmitError(f"field {name} is {value!r:.100}, which does not fit its type {type_text(declared)}")
        error.at = Position.of_function(function)
        raise error

    return checked


def kept_condition(declared: Any, variable: str) -> str:
    """Returns the source of a condition under which field_cast keeps the value of a variable. It takes much less time."""
    if isinstance(declared, str) and declared in _BITS:
        limit = 1 << _BITS[declared] - 1
        return f"type({variable}) is int and {-limit} <= {variable} < {limit}"
    if declared == "DOUBLE":
        return f"type({variable}) is float and {variable} - {variable} == 0"
    if declared in ("STRING", "BOOLEAN"):
        return f"type({variable}) is {'str' if declared == 'STRING' else 'bool'}"
    return f"{variable} is None"


def _cast(declared: Any, keeps_objects: bool) -> Cast:
    if not isinstance(declared, str):
        return _container(declared, keeps_objects)
    name, _, rest = declared.upper().replace(" ", "").partition("(")
    sizes = [int(size) for size in re.findall(r"\d+", rest)]
    if name in ("DECIMAL", "NUMERIC"):
        return _rounding(*sizes) if sizes else _decimal
    if name == "TIMESTAMP" and sizes and sizes[0] < 6:
        return _truncating(10 ** (6 - sizes[0]))
    if name == "TIMESTAMP" and keeps_objects:
        return lambda value: value if isinstance(value, datetime) else _timestamp(value)
    if name in _BITS:
        return _integer(1 << _BITS[name] - 1)
    return _SCALARS.get(name, lambda value: value)


def _container(declared: dict[str, Any], keeps_objects: bool) -> Cast:
    members = {name: _cast(member, keeps_objects) for name, member in declared.get("row", ())}
    inner = _cast(declared.get("array") or declared.get("map") or "ANY", keeps_objects)

    def cast(value: Any) -> Any:
        if type(value) is not list and type(value) is not dict:
            if value is None or keeps_objects:
                return value
            row = as_mapping(value)
            value = dict(row) if row is not None else list(value) if isinstance(value, tuple) else _sent(value)
        if value is None:
            return None
        if type(value) is dict and "array" not in declared:
            return {key if type(key) is str else _sent_key(key): members.get(key, inner)(each) for key, each in value.items()}
        if type(value) is not list or "map" in declared:
            raise TypeError
        if "array" in declared:
            return list(map(inner, value))
        return [*(member(each) for member, each in zip(members.values(), value)), *value[len(members):]]

    return cast


def _sent(value: Any) -> Any:
    """Returns a value as JSON makes it: a number of numpy is one of Python, and NaT is None."""
    return value if type(value) is str or value is None else value_of(text_of(value, str))


def _sent_key(key: Any) -> Any:
    return next(iter(_sent({key: None})))


def _decimal(value: Any) -> Any:
    if type(value) is Decimal:
        return value if value.is_finite() and "E" not in str(value) else Decimal(decimal_text(value))
    value = _sent(value)
    if value is None:
        return None
    text = value.strip() if type(value) is str else repr(value)
    if not _NUMBER.fullmatch(text):
        raise ValueError
    return _decimal(Decimal(text))


def _rounding(precision: int, scale: int = 0) -> Cast:
    unit, limit = Decimal(f"1e-{scale}"), Decimal(f"1e{precision - scale}")

    def rounded(value: Any) -> Any:
        value = _decimal(value)
        if value is None:
            return None
        if value.copy_abs() < limit:  # first, because quantize writes out all digits
            value = _EXACT.quantize(value, unit)
        if value.copy_abs() >= limit:
            raise OverflowError
        return value

    return rounded


def _integer(limit: int) -> Cast:
    def cast(value: Any) -> Any:
        number = value if type(value) is int else _decimal(value)
        if number is None:
            return None
        if not -limit <= number < limit or number != int(number):
            raise ValueError
        return int(number)

    return cast


def _double(value: Any) -> Any:
    number = value if type(value) is float else _decimal(value)
    if number is None:
        return None
    number = float(number)
    if number - number:  # not 0 for NaN and the infinities
        raise ValueError
    return number


def _timestamp(value: Any) -> Any:
    if type(value) is not datetime:
        value = _sent(value)
        if value is None:
            return None
        value = parse_datetime(value)
    offset = value.utcoffset()
    if offset is None:
        return value.replace(tzinfo=timezone.utc, fold=0)
    if offset.seconds % 60 or offset.microseconds:  # local mean time, which RFC 3339 can't write
        return value.astimezone(timezone.utc)
    return value if type(value.tzinfo) is timezone else value.replace(tzinfo=timezone(offset), fold=0)


def _truncating(micros: int) -> Cast:
    def cast(value: Any) -> Any:
        value = _timestamp(value)
        if value is None:
            return None
        extra = value.microsecond % micros
        return value.replace(microsecond=value.microsecond - extra) if extra else value

    return cast


def _time(value: Any) -> Any:
    if type(value) is not time:
        value = _sent(value)
        if value is None:
            return None
        value = parse_time(value)
    if value.tzinfo is not None:
        raise ValueError
    return value


def _interval(text: Any) -> Any:
    if isinstance(text, str) and text.endswith(" seconds"):  # as a query without declared types writes it
        text = f"PT{text[:-len(' seconds')]}S"
    value = read_interval(text)
    if isinstance(value, str) and not _LONG_INTERVAL.fullmatch(value):
        raise ValueError
    return value


def _string(value: Any) -> str:
    if isinstance(value, (list, bytes, DICTS)):
        raise TypeError
    return value if type(value) is str else text_of(value, str)


def _boolean(value: Any) -> bool:
    if type(value) is not bool and value not in ("true", "false"):
        raise ValueError
    return value in (True, "true")


def _bytes(value: Any) -> bytes:
    return value if type(value) is bytes else b64decode(value, validate=True)


def _unless(cls: type, convert: Cast) -> Cast:
    """Returns a cast that keeps None and the values of a class, and converts what JSON makes of others."""
    def cast(value: Any) -> Any:
        if type(value) is cls:
            return value
        value = _sent(value)
        return None if value is None else convert(value)

    return cast


_SCALARS: dict[str, Cast] = {
    "BOOLEAN": _unless(bool, _boolean), "DOUBLE": _double, "STRING": _unless(str, _string), "BYTES": _unless(bytes, _bytes),
    "DATE": _unless(date, date.fromisoformat), "TIME": _time, "TIMESTAMP": _timestamp, "INTERVAL": _unless(timedelta, _interval),
}
