"""The tuples that bolts get."""
from __future__ import annotations

import sys
from collections import namedtuple

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, Sequence

# The attributes of a tuple that take precedence over fields of the same name.
ATTRIBUTES = ("id", "component", "stream", "task", "values", "fields", "to_dict", "is_tick")

# The methods that a tuple has unless a field has the same name.
DICT_METHODS = ("to_dict", "_asdict", "get", "keys")


class Tuple:
    """A tuple. component, stream and task are its source. id was assigned by the host.

    Values are available by name and position: tup.values.word, tup.values[0], or shorter tup["word"], tup.word, tup[0]. Fields
    with the name of an attribute of Tuple, or with one that is no Python name, need the form tup["id"]. Reading an
    attribute that hides a field logs a warning. tup.get("word"), dict(tup) and {**tup} work as for a dict.
    """

    __slots__ = ("id", "component", "stream", "task", "values", "_gostorm_settled", "_gostorm_number")

    values: Any  # a namedtuple if the fields are known
    _gostorm_row: Sequence[Any]  # the values as they arrived, which are read faster if values is made at first use

    def __init__(self, id: Any, component: str | None, stream: str, task: int | None, values: Sequence[Any]) -> None:
        self.id = id
        self.component = component
        self.stream = stream
        self.task = task
        self.values = values
        self._gostorm_settled = False  # whether it was acked or failed; only the first ack or fail counts
        self._gostorm_number: int | None = None  # the id as a number, if the tuple came in a batch

    @property
    def fields(self) -> tuple[str, ...]:
        """The names of the values; empty if the host hasn't sent them."""
        return getattr(self.values, "gostorm_fields", ())

    def to_dict(self) -> dict[str, Any]:
        """Returns the values by field: {"word": "a", "n": 1}."""
        return dict(zip(self.fields, self.values))

    def is_tick(self) -> bool:
        """Reports whether this is a tick, which tick_secs asks for."""
        return self.stream == "__tick" and self.component == "__system"

    def __getitem__(self, key: str | int | slice) -> Any:
        if not isinstance(key, str):
            return self.values[key]
        try:
            return self.values[self.fields.index(key)]
        except ValueError:
            raise KeyError(self._unknown(key)) from None

    def __getattr__(self, name: str) -> Any:
        if name.startswith("__") or name in Tuple.__slots__:  # copy and pickle ask for these before values is set
            raise AttributeError(name)
        if name == "_gostorm_row":
            return self.values
        try:
            return self.values[self.fields.index(name)]
        except ValueError:
            if name in DICT_METHODS:
                return dict_method(name, dict(zip(self.fields, self.values)))
            raise AttributeError(self._unknown(name) + dict_advice(name)) from None

    def __contains__(self, value: object) -> bool:
        """Searches the values, as in any sequence. Warns if that misses the name of a field, as a search in a dict would not."""
        return has_value(self.values, self.fields, value)

    def __len__(self) -> int:
        return len(self.values)

    def __repr__(self) -> str:
        fields = self.fields
        values = [f"{name}={value!r}" for name, value in zip(fields, self.values)] if fields else map(repr, self.values)
        return f"<Tuple {self.component}/{self.stream} {', '.join(values)}>"

    def _unknown(self, field: str) -> str:
        from gostorm.diagnostics.spelling import suggestion

        fields = self.fields
        source = f"from {self.component}, stream {self.stream}: {', '.join(fields)}"
        return f"the tuple has no field {field}{suggestion(field, fields)} ({source})"


class NumberedTuple(Tuple):
    """A tuple that came in a batch. Each source has a subclass with component, stream and task, so that they needn't be set for
    each tuple. The id and the namedtuple of the values are made at first use."""

    __slots__ = ("_gostorm_row", "_gostorm_first")

    _gostorm_places: dict[str, int] = {}  # the index of each field
    _gostorm_values_type: Any = tuple
    _gostorm_uses_values = False  # whether values was read of any tuple of the class
    _gostorm_first: Any  # the first value: reading an attribute is much faster than calling a function

    def __init__(self, row: Sequence[Any], number: int) -> None:
        self._gostorm_row = row
        self._gostorm_first = row[0] if row else None
        self._gostorm_settled = False
        self._gostorm_number = number

    @property
    def id(self) -> str:
        return str(self._gostorm_number)

    def __getitem__(self, key: str | int | slice) -> Any:
        try:
            return self._gostorm_row[self._gostorm_places[key]]  # type: ignore[index]
        except (KeyError, TypeError):
            return super().__getitem__(key)

    def __getattr__(self, name: str) -> Any:
        if name != "values":
            return super().__getattr__(name)
        type(self)._gostorm_uses_values = True
        self.values = values = tuple.__new__(self._gostorm_values_type, self._gostorm_row)
        return values

    def __reduce__(self) -> tuple[Any, ...]:
        return type(self), (self.values, self._gostorm_number), (None, {"_gostorm_settled": self._gostorm_settled})


def dict_method(name: str, row: dict[str, Any]) -> Any:
    """Returns one of DICT_METHODS for a tuple with these values by field."""
    if name == "get":
        return lambda field, default=None: row.get(field, default)
    return row.keys if name == "keys" else row.copy


def dict_advice(name: str) -> str:
    """Returns the end of the message for an unknown attribute of a tuple: a correction if a dict has it, else ""."""
    return f". For the method of a dict, write tup.to_dict().{name}" if hasattr(dict, name) else ""


def has_value(values: Sequence[Any], fields: Sequence[str], value: object) -> bool:
    """Implements `value in tup`, for the __contains__ that calls it. Warns if only a field's name equals the value."""
    if value in values:
        return True
    if isinstance(value, str) and value in fields:
        import warnings

        warnings.warn(f"{value!r} in tup searches the values. For the field, write {value!r} in tup.fields", stacklevel=3)
    return False


def numbered_type(component: str | None, stream: str, task: int | None, fields: Sequence[str],
                  values_type: Any) -> type[NumberedTuple]:
    """Returns the type of the batched tuples of one source."""
    places = {field: index for index, field in reversed(list(enumerate(fields)))}
    attributes = {field: _field(index) for field, index in places.items()  # faster than __getattr__
                  if field.isidentifier() and not field.startswith("_") and not hasattr(NumberedTuple, field)}
    return type("Tuple", (NumberedTuple,), {
        **attributes, "__slots__": (), "__module__": __name__, "component": component, "stream": stream, "task": task,
        "_gostorm_places": places, "_gostorm_values_type": values_type,
    })


def warning_type(base: Any, fields: Sequence[str], warn: Callable[[str], None]) -> Any:
    """Returns the type for tuples with these fields: base, or a subclass that calls warn with the name of an attribute when user
    code reads it and a field has the same name. The attribute keeps its value, because bolts ack and anchor by tup.id."""
    def attribute(name: str) -> property:
        def read(tup: Tuple) -> Any:
            if sys._getframe(1).f_globals.get("__name__", "").partition(".")[0] not in ("gostorm", "copy"):
                warn(name)
            return getattr(super(made, tup), name)

        return property(read, getattr(vars(Tuple)[name], "__set__", None))

    hiding = {name: attribute(name) for name in ATTRIBUTES if name in fields}
    made: Any = type("Tuple", (base,), {**hiding, "__slots__": (), "__module__": __name__}) if hiding else base
    return made


def _field(index: int) -> Any:
    return property(lambda tup: tup._gostorm_row[index]) if index else vars(NumberedTuple)["_gostorm_first"]


def values_type(fields: Sequence[str]) -> Any:
    """Returns a namedtuple for the values of tuples with these fields. A field that is no Python name is named by its position,
    such as _0."""
    made = namedtuple("Values", fields, rename=True)  # type: ignore[misc]
    setattr(made, "gostorm_fields", tuple(fields))  # noqa: B010  # no type checker knows it
    return made
