"""Stores the objects that a persistent_aggregate has as its value."""
from __future__ import annotations

from typing import Any

from gostorm.stateful.conversion import Conversion, conversion_of, is_convertible

# A function may also return dicts for such a class, and has to get these back as dicts. So a stored object has this key.
_OBJECT = "__object"


def accumulator_conversion(declared: Any) -> Conversion | None:
    """Returns the conversion of the values of a declared type; None: they are stored as they are."""
    if not is_convertible(declared) or (members := conversion_of(declared)) is None:
        return None

    def dump(value: Any) -> Any:
        return {**members.dump(value), _OBJECT: True} if isinstance(value, declared) else value

    def load(stored: Any) -> Any:
        if isinstance(stored, dict) and stored.get(_OBJECT):
            return members.load({name: value for name, value in stored.items() if name != _OBJECT})
        return stored

    return Conversion(dump, load)
