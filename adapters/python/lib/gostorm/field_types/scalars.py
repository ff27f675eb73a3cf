"""The texts of decimals and times. They are written in the form in which gstorm sends them, so that passing a field on changes
neither its group nor its key."""
from __future__ import annotations

import re
import sys
from datetime import date, datetime, time, timedelta, timezone, tzinfo
from decimal import Decimal
from functools import lru_cache
from typing import Any, Callable

_FRACTION = re.compile(r"\.(\d+)")
_INTERVAL = re.compile(r"(-?)P(?=.)(?:(-?\d+)W)?(?:(-?\d+)D)?(?:T(?=.)(?:(-?\d+)H)?(?:(-?\d+)M)?(?:(-?)(\d+)(?:\.(\d+))?S)?)?")
_MICROSECOND = timedelta(microseconds=1)
_MOST_ZEROS = 1000  # that are written instead of an exponent
_TWO_DIGITS = [f"{number:02}" for number in range(60)]
_UTC = timezone.utc

_offsets: dict[tzinfo, str] = {}  # the texts of fixed zones


def _six_digits(text: str) -> str:
    return _FRACTION.sub(lambda found: "." + found[1][:6].ljust(6, "0"), text).replace("Z", "+00:00")


def _parser(cls: Any) -> Callable[[str], Any]:
    parse: Callable[[str], Any] = cls.fromisoformat
    return parse if sys.version_info >= (3, 11) else lambda text: parse(_six_digits(text))


# Read ISO 8601 with any number of fractional digits. They raise ValueError.
parse_datetime: Callable[[str], datetime] = _parser(datetime)
parse_time: Callable[[str], time] = _parser(time)


def timestamp_text(value: datetime) -> str:
    """Returns a datetime in RFC 3339, with Z for UTC and without trailing zeros. isoformat would take three times as long."""
    zone = value.tzinfo
    offset = "Z" if zone is _UTC else type(zone) is timezone and _offsets.get(zone) or _offset_text(value)
    fraction = _fraction(value.microsecond) if value.microsecond else ""
    return (f"{_day_text(value.toordinal())}T{_TWO_DIGITS[value.hour]}:{_TWO_DIGITS[value.minute]}:{_TWO_DIGITS[value.second]}"
            f"{fraction}{offset}")


@lru_cache(maxsize=4096)
def _day_text(ordinal: int) -> str:
    return date.fromordinal(ordinal).isoformat()


def _offset_text(value: datetime) -> str:
    text = value.isoformat(timespec="seconds")[len("2026-01-01T00:00:00"):]
    text = "Z" if text == "+00:00" else text
    if type(value.tzinfo) is timezone:
        _offsets[value.tzinfo] = text
    return text


def _fraction(micros: int) -> str:
    return "." + str(1_000_000 + micros)[1:].rstrip("0") if micros else ""


def time_text(value: time) -> str:
    """Returns a time of day in ISO 8601, without trailing zeros."""
    text = value.isoformat()
    return text.rstrip("0") if value.microsecond and value.tzinfo is None else text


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
    return f"PT{'-' * (micros < 0)}{seconds}{_fraction(fraction)}S"


def decimal_text(value: Decimal) -> str:
    """Returns a decimal without an exponent, unless that is huge. Raises ValueError for NaN and the infinities."""
    if not value.is_finite():
        raise ValueError(f"{value} is no finite number")
    text = str(value)
    return format(value, "f") if "E" in text and abs(value.adjusted()) < _MOST_ZEROS else text


# The function that writes each class.
TEXTS: dict[type, Callable[[Any], str]] = {
    Decimal: decimal_text, datetime: timestamp_text, date: date.isoformat, time: time_text, timedelta: interval_text,
}
