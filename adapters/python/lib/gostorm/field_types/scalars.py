"""The texts of decimals and times. A value that was read from a text is written as the same text, so that passing a field on
changes neither its group nor its key."""
from __future__ import annotations

import re
import sys
from datetime import date, datetime, time, timedelta, timezone
from decimal import Decimal
from typing import Any, Callable

RFC_3339 = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d{1,6})?(Z|[-+]\d\d:\d\d)")
_FRACTION = re.compile(r"\.(\d+)")
_INTERVAL = re.compile(r"(-?)P(?=.)(?:(-?\d+)W)?(?:(-?\d+)D)?(?:T(?=.)(?:(-?\d+)H)?(?:(-?\d+)M)?(?:(-?)(\d+)(?:\.(\d+))?S)?)?")
_MICROSECOND = timedelta(microseconds=1)
_MOST_ZEROS = 1000  # that are written instead of an exponent
_SECONDS_END = len("2026-01-01T00:00:00")

# A datetime can't have attributes, and database drivers refuse subclasses. So its zone object says how it was spelled.
_zones: dict[tuple[int, str], timezone] = {}  # by the length of the text and its offset
_spellings: dict[int, tuple[int, str]] = {}  # by the id of a zone: where the offset begins, and its text


class SpelledTime(time):
    """A time whose text has another number of fractional digits than isoformat writes."""

    text = ""


def _six_digits(text: str) -> str:
    return _FRACTION.sub(lambda found: "." + found[1][:6].ljust(6, "0"), text).replace("Z", "+00:00")


def _parser(cls: Any) -> Callable[[str], Any]:
    parse: Callable[[str], Any] = cls.fromisoformat
    return parse if sys.version_info >= (3, 11) else lambda text: parse(_six_digits(text))


# Read ISO 8601 with any number of fractional digits. They raise ValueError.
parse_datetime: Callable[[str], datetime] = _parser(datetime)
parse_time: Callable[[str], time] = _parser(time)

_combine = datetime.combine


def read_timestamp(text: str) -> datetime:
    """Returns the datetime of a text in RFC 3339."""
    value = parse_datetime(text)
    size = len(text)
    if text[-1] == "Z":
        spelling = size, "Z"
    elif (size == 25 or size == 32 and value.microsecond) and text[-6:] != "-00:00":  # as isoformat writes it
        return value
    else:
        spelling = size, text[-6:]
    return _combine(value, value.time(), _zones.get(spelling) or _new_zone(value, spelling))


def _new_zone(value: datetime, spelling: tuple[int, str]) -> timezone:
    size, offset = spelling
    zone = _zones[spelling] = timezone(value.utcoffset() or timedelta(), value.tzname() or "")  # with a name it is a new object
    _spellings[id(zone)] = size - len(offset), offset
    return zone


def timestamp_text(value: datetime) -> str:
    """Returns a datetime in ISO 8601."""
    spelling = _spellings.get(id(value.tzinfo))
    if spelling is None:
        return value.isoformat()
    end, offset = spelling
    text = _combine(value, value.time()).isoformat("T", "microseconds")
    return text[:end] + offset if not text[end:].strip(".0") else text + offset


def read_time(text: str) -> time:
    """Returns the time of day of a text."""
    value = parse_time(text)
    if len(text) == 8 or value.tzinfo is not None or value.isoformat() == text:
        return value
    spelled = SpelledTime(value.hour, value.minute, value.second, value.microsecond)
    spelled.text = text
    return spelled


def time_text(value: time) -> str:
    """Returns a time of day in ISO 8601."""
    return getattr(value, "text", "") or value.isoformat()


def read_interval(text: str) -> timedelta | str:
    """Returns the timedelta of a duration in ISO 8601; the text if no timedelta can represent it, as with months."""
    found = _INTERVAL.fullmatch(text)
    if found is None:
        return text
    weeks, days, hours, minutes = (int(part or 0) for part in found.group(2, 3, 4, 5))
    micros = int(f"{found[6] or ''}{found[7] or 0}{(found[8] or '')[:6]:0<6}")
    try:
        value = timedelta(weeks=weeks, days=days, hours=hours, minutes=minutes, microseconds=micros)
        return -value if found[1] else value
    except OverflowError:
        return text


def interval_text(value: timedelta) -> str:
    """Returns a duration in ISO 8601, in seconds: PT5400S."""
    micros = timedelta.__floordiv__(value, _MICROSECOND)
    seconds, fraction = divmod(abs(micros), 1_000_000)
    return f"PT{'-' * (micros < 0)}{seconds}{f'.{fraction:06d}'.rstrip('.0') if fraction else ''}S"


def decimal_text(value: Decimal) -> str:
    """Returns a decimal without an exponent, unless that is huge. Raises ValueError for NaN and the infinities."""
    if not value.is_finite():
        raise ValueError(f"{value} is no finite number")
    text = str(value)
    return format(value, "f") if "E" in text and abs(value.adjusted()) < _MOST_ZEROS else text


# The function that writes each class.
TEXTS: dict[type, Callable[[Any], str]] = {
    Decimal: decimal_text, datetime: timestamp_text, date: date.isoformat, time: time_text, SpelledTime: time_text,
    timedelta: interval_text,
}
