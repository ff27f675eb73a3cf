"""The tuples of windows, and of the groups that transactional sinks get."""
from __future__ import annotations

import sys
from itertools import chain

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Sequence

_METHODS = frozenset(name for name in vars(dict) if not name.startswith("_"))


class WindowTuple(dict):  # type: ignore[type-arg]
    """The fields of a tuple in a window: t["page"] or t.page. A field with the name of a method of dict needs the form
    t["items"]; reading the method that hides it gives a warning."""

    def __getattr__(self, name: str) -> Any:
        try:
            return self[name]
        except KeyError:
            if name in ("to_dict", "_asdict"):  # as in the tuples of bolts and flows
                return lambda: dict(self)
            raise AttributeError(f"the tuple has no field {name} (it has: {', '.join(self)})") from None


class _HidingTuple(WindowTuple):
    """A tuple that may have a field with the name of a method. It is a class of its own, because the check is slow."""

    def __getattribute__(self, name: str) -> Any:
        if name in _METHODS and name in self:
            _warn_of_hidden_field(name, sys._getframe(1).f_code)
        return super().__getattribute__(name)


def window_tuples(rows: Sequence[dict[str, Any]]) -> list[WindowTuple]:
    """Returns the tuples for the host's objects of fields."""
    return list(map(WindowTuple if _METHODS.isdisjoint(chain.from_iterable(rows)) else _HidingTuple, rows))


def _warn_of_hidden_field(name: str, reader: Any) -> None:
    """Warns, once for each line, if the code that reads the method is the user's. json and copy need the methods."""
    import warnings

    from gostorm.diagnostics.position import is_installed, is_library

    if name in reader.co_names and not is_library(reader.co_filename) and not is_installed(reader.co_filename):
        warnings.warn(f't.{name} is a method of every dict, not the field {name}. Read the field as t["{name}"]', stacklevel=3)
