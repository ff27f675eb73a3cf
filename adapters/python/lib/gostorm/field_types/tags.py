"""Keeps the class of a decimal or a time where no type says it, with objects such as {"__decimal": "9.50"}. The libraries of all
languages share these tags."""
from __future__ import annotations

from datetime import date, datetime, time, timedelta
from decimal import Decimal
from typing import Any, Callable

from gostorm.emit import as_mapping
from gostorm.field_types.scalars import interval_text, parse_datetime, parse_time, read_interval
from gostorm.protocol.data_values import MISSING
from gostorm.runtime.newer_values import DICTS

_LEAVES = frozenset((str, int, float, bool, type(None), bytes))


def tagged(value: Any) -> Any:
    """Returns a value in which each decimal and time is a tag. Other objects are left to the JSON encoder."""
    if type(value) in _LEAVES or type(value).__name__ in MISSING:
        return value
    if isinstance(value, Decimal):
        return {"__decimal": str(value)} if value.is_finite() else value
    if isinstance(value, datetime):
        zone = _zone_name(value)
        text = value.isoformat()
        return {"__timestamp": f"{text}[{zone}]" if zone else text}
    if isinstance(value, date):
        return {"__date": value.isoformat()}
    if isinstance(value, time):
        return {"__time": value.isoformat()}
    if isinstance(value, timedelta):
        return {"__interval": interval_text(value)}
    if type(value).__name__ in ("datetime64", "timedelta64"):
        return _numpy_time(value)
    if isinstance(value, (list, tuple, set, frozenset)):
        return [tagged(inner) for inner in value]
    row = None if hasattr(value, "to_json") else as_mapping(value)
    return value if row is None else {key: tagged(inner) for key, inner in row.items()}


def tagged_decimals(value: Any) -> Any:
    """Returns a value in which only the decimals are tags. Times stay strings between named steps: programs parse them."""
    if isinstance(value, (list, tuple)):
        return [tagged_decimals(inner) for inner in value]
    if isinstance(value, DICTS):
        return {key: tagged_decimals(inner) for key, inner in value.items()}
    return tagged(value) if isinstance(value, Decimal) else value


def untagged(value: Any) -> Any:
    """Returns a JSON value in which each tag is the value that it stands for."""
    if type(value) is list:
        return [untagged(inner) for inner in value]
    if type(value) is not dict:
        return value
    if len(value) == 1:
        [(tag, text)] = value.items()
        if tag in _READERS and type(text) is str:
            try:
                return _READERS[tag](text)
            except (ValueError, ArithmeticError):  # the user's own dict
                return value
    return {key: untagged(inner) for key, inner in value.items()}


def _zone_name(value: datetime) -> str | None:
    """Returns the name that a time's zone has in the tz database, if it is one of zoneinfo or pytz."""
    name = getattr(value.tzinfo, "key", None) or getattr(value.tzinfo, "zone", None)
    return name if isinstance(name, str) else None


def _numpy_time(value: Any) -> Any:
    plain = value.item()
    if type(plain) is int:  # finer than microseconds
        plain = value.astype(f"{type(value).__name__}[us]").item()
    return value if type(plain) is int else tagged(plain)


def _timestamp(text: str) -> datetime:
    text, _, name = text.partition("[")
    value = parse_datetime(text)
    if not name:
        return value
    from zoneinfo import ZoneInfo

    zone = ZoneInfo(name[:-1])
    for fold in (0, 1):  # the offset tells the two times of a clock change apart
        local = value.replace(tzinfo=zone, fold=fold)
        if value.tzinfo is None or local.utcoffset() == value.utcoffset():
            return local
    return value.astimezone(zone)  # the zone's rules have changed: the instant stays


_READERS: dict[str, Callable[[str], Any]] = {
    "__decimal": Decimal, "__timestamp": _timestamp, "__date": date.fromisoformat, "__time": parse_time,
    "__interval": read_interval, "__bigint": int,
}
