"""The tuples that pystorm's bolts get."""
from __future__ import annotations

import re
from collections import namedtuple

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, Sequence

_NO_NAME = re.compile(r"\W|^(?=\d)")


class Tuple(namedtuple("Tuple", "id component stream task values")):
    """A tuple with its source. values is a namedtuple if the fields are known.

    In addition to pystorm's attributes, it gives access to values by field, as gostorm's tuples do: tup["word"], tup.word.
    """

    __slots__ = ()

    @property
    def fields(self) -> tuple[str, ...]:
        """The names of the values; empty if the host hasn't sent them."""
        return getattr(self.values, "gostorm_fields", ())

    def to_dict(self) -> dict[str, Any]:
        """Returns the values by field."""
        return dict(zip(self.fields, self.values))

    def is_tick(self) -> bool:
        return bool(self.component == "__system" and self.stream == "__tick")

    # Fields take precedence over these two methods of tuple, because no bolt searches the five parts of a Tuple.
    count = property(lambda self: self._field_or_method("count"))
    index = property(lambda self: self._field_or_method("index"))

    def _field_or_method(self, name: str) -> Any:
        return self[name] if name in self.fields else getattr(super(), name)

    def __getitem__(self, key: Any) -> Any:
        if not isinstance(key, str):
            return tuple.__getitem__(self, key)
        if key not in self.fields:
            raise KeyError(key)
        return self.values[self.fields.index(key)]

    def __getattr__(self, name: str) -> Any:
        if name.startswith("__") or name not in self.fields:
            raise AttributeError(f"{type(self).__name__!r} object has no attribute {name!r}")
        return self.values[self.fields.index(name)]


def values_type(source: str, stream: str, fields: Sequence[str]) -> Callable[..., Any]:
    """Returns a namedtuple for the values of a stream's tuples. A field that is no Python name is named by its position, such as
    _0."""
    name = "".join(_NO_NAME.sub("_", part.title()) for part in (source, stream)) + "Tuple"
    made = namedtuple(name, fields, rename=True)  # type: ignore[misc]
    setattr(made, "gostorm_fields", tuple(fields))  # noqa: B010  # no type checker knows it
    return made
