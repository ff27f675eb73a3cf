"""Converts values of numpy, pandas and similar packages, without importing any of them."""
from __future__ import annotations

from gostorm.errors import EmitError

TYPE_CHECKING = False
if TYPE_CHECKING:
    from datetime import timedelta
    from typing import Any

# The types of pandas' missing values, NA and NaT.
MISSING = ("NAType", "NaTType")


def plain_data(value: Any) -> Any:
    """Converts a value as its tolist does: a scalar to a Python number, and an array, tensor or Series to a list. A table becomes
    a list of dicts, one for each row, a time becomes text, and a missing value None. Raises EmitError; its message continues a
    sentence that ends with "is"."""
    if type(value).__name__ in MISSING:
        return None
    if hasattr(value, "dtypes") and hasattr(value, "to_dict") and not hasattr(value, "dtype"):
        return value.to_dicts() if hasattr(value, "to_dicts") else value.to_dict("records")
    if getattr(getattr(value, "dtype", None), "kind", "") in ("M", "m") and not hasattr(value, "to_json"):
        return _times(value)  # because tolist returns plain numbers for times in nanoseconds
    for name in ("tolist", "to_list", "item"):
        if hasattr(value, name):
            plain = getattr(value, name)()
            if isinstance(plain, complex):
                break
            return plain if type(plain) is not type(value) else float(plain)  # item of a long double returns the same type
    raise EmitError(f"of type {type_name(value)}, which can't be sent: emit its parts")


def duration(delta: timedelta, nanoseconds: int = 0) -> str:
    """Formats a duration in ISO 8601, as pandas does: P1DT0H0M2.5S."""
    minutes, seconds = divmod(delta.seconds, 60)
    fraction = f".{delta.microseconds:06d}{nanoseconds:03d}".rstrip("0").rstrip(".")
    return f"P{delta.days}DT{minutes // 60}H{minutes % 60}M{seconds}{fraction}S"


def type_name(value: Any) -> str:
    """Returns the name of a value's type with its module: numpy.complex64."""
    module, name = type(value).__module__, type(value).__qualname__
    return name if module == "builtins" else f"{module}.{name}"


def _times(value: Any) -> Any:
    """Converts datetime64 and timedelta64, and arrays of them."""
    if getattr(value, "ndim", 0):
        return list(value)
    text = str(value)
    if text == "NaT" or value.dtype.kind == "M":
        return None if text == "NaT" else text
    plain = value.item()
    if not isinstance(plain, int):
        return duration(plain)
    if value.dtype.str.endswith("[ns]"):
        from datetime import timedelta

        return duration(timedelta(microseconds=plain // 1000), plain % 1000)
    raise EmitError(f"of type {type_name(value)}, which can't be sent in this unit: {text}")
