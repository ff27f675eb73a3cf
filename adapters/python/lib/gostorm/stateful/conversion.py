"""Converts the objects of a state's class to JSON values and back."""
from __future__ import annotations

import sys
from functools import cache, partial
from typing import Any, Callable, NamedTuple, Union, get_args, get_origin, get_type_hints

from gostorm.emit import model_fields
from gostorm.protocol.data_values import type_name


class Conversion(NamedTuple):
    """Two functions that raise for what does not fit."""

    dump: Callable[[Any], Any]
    load: Callable[[Any], Any]


_SAME = Conversion(lambda value: value, lambda data: data)
_JSON = (str, int, float, bool, bytes, list, dict)

# Classes by name, so that their modules need not be imported.
_ISO = ("datetime.datetime", "datetime.date", "datetime.time")
_TEXT = ("decimal.Decimal", "uuid.UUID")
_SEQUENCES = ("builtins.list", "builtins.tuple", "builtins.set", "builtins.frozenset", "collections.deque")


def is_convertible(of: Any) -> bool:
    """Reports whether of is a dataclass, a pydantic model, or a class that declares its conversion."""
    if not isinstance(of, type):
        return False
    return model_fields(of) is not None or any(hasattr(of, name) for name in ("__dataclass_fields__", "to_state", "from_state"))


def conversion_of(of: Any) -> Conversion | None:
    """Returns the conversion for the option `of` of a state; None: it needs none. Raises TypeError if there is none."""
    found = _SAME if of is None else _conversion(of)
    if found is _SAME and of is not None and (get_origin(of) or of) not in _JSON and not _is_timedelta(of):
        raise TypeError(f"a state can't store {getattr(of, '__name__', of)}: use a dataclass, or give the class a method "
                        "to_state and a class method from_state")
    return None if found is _SAME else found


def _is_timedelta(of: Any) -> bool:
    return of is getattr(sys.modules.get("datetime"), "timedelta", None)


def _conversion(hint: Any) -> Conversion:
    """Returns the conversion for a type annotation. Values of other types than it knows have to be JSON."""
    cls, args = get_origin(hint) or hint, get_args(hint)
    name = f"{getattr(cls, '__module__', '')}.{getattr(cls, '__name__', '')}"
    if cls is Union or name == "types.UnionType":
        others = [arg for arg in args if arg is not type(None)]
        return _optional(_conversion(others[0])) if len(others) == 1 else _SAME
    if name in _SEQUENCES:
        return _sequence(cls, args)
    if cls is dict and args:
        return _mapping(args[0], _conversion(args[1]))
    if not isinstance(cls, type):
        return _SAME
    of: Any = cls
    if hasattr(of, "to_state") != hasattr(of, "from_state"):
        raise TypeError(f"{of.__name__} needs both the method to_state and the class method from_state")
    if hasattr(of, "to_state"):
        return Conversion(lambda value: _checked(value, of, isinstance(value, of)).to_state(), of.from_state)
    if hasattr(of, "__dataclass_fields__"):
        return Conversion(partial(_dump_fields, of), partial(_load_fields, of))
    if model_fields(of) is not None:
        return Conversion(lambda value: _dump_model(of, value), lambda data: of.model_validate(data, strict=False))
    if name in _ISO:
        return Conversion(lambda value: _dump_time(of, value), lambda data: data if type(data) is of else of.fromisoformat(data))
    if name in _TEXT:
        return Conversion(lambda value: str(_checked(value, of, type(value) is of)), of)
    if hasattr(of, "__members__"):  # an Enum
        return Conversion(lambda value: _checked(value, of, type(value) is of).value, of)
    return _SAME


def _checked(value: Any, cls: type, fits: bool) -> Any:
    if not fits:
        raise TypeError(f"{value!r:.100} is of type {type_name(value)}, and not {cls.__name__}")
    return value


def _dump_time(cls: type, value: Any) -> Any:
    """Returns a date or a time as text. A datetime with a ZoneInfo stays as it is, so that it gets a tag with the zone."""
    _checked(value, cls, type(value) is cls)
    return value if cls.__name__ == "datetime" and getattr(value.tzinfo, "key", None) else value.isoformat()


def _dump_model(cls: Any, value: Any) -> Any:
    """Returns the fields of a pydantic model. Its own JSON would lose time zones."""
    _checked(value, cls, type(value) is cls)
    data = _model_data(value.model_dump(by_alias=True, round_trip=True, warnings=False))
    if cls.model_validate(data, strict=False) != value:
        raise ValueError(f"{cls.__name__} does not validate its own fields to an equal object: use to_state and from_state")
    return data


def _model_data(value: Any) -> Any:
    """Returns a part of a pydantic model as JSON with decimals and times."""
    if type(value) in (list, tuple, set, frozenset):
        return [_model_data(inner) for inner in value]
    if type(value) is dict:
        return {key if type(key) is str else str(_model_data(key)): _model_data(inner) for key, inner in value.items()}
    if value is None or type(value) in _JSON or type(value).__module__ in ("decimal", "datetime"):
        return value
    if hasattr(value, "dtype"):
        return value.tolist()
    return sys.modules["pydantic_core"].to_jsonable_python(value)


def _optional(inner: Conversion) -> Conversion:
    if inner is _SAME:
        return _SAME
    return Conversion(lambda value: None if value is None else inner.dump(value),
                      lambda data: None if data is None else inner.load(data))


def _sequence(cls: Any, args: tuple[Any, ...]) -> Conversion:
    inner = [_conversion(arg) for arg in args if arg is not ...] or [_SAME]
    if cls is list and inner[0] is _SAME:
        return _SAME

    def pairs(values: Any) -> Any:
        if len(inner) > 1 and len(values) != len(inner):
            raise ValueError(f"{values!r:.100} does not have {len(inner)} elements")
        return zip(inner * len(values), values)

    def dump(values: Any) -> Any:
        if getattr(values, "maxlen", None) is not None:
            raise ValueError("the maxlen of a deque is not stored: use to_state and from_state")
        return [each.dump(value) for each, value in pairs(_checked(values, cls, type(values) is cls))]

    def load(data: Any) -> Any:
        return cls([each.load(value) for each, value in pairs(_checked(data, list, type(data) is list))])

    return Conversion(dump, load)


def _mapping(keys: Any, inner: Conversion) -> Conversion:
    key = Conversion(lambda name: str(_checked(name, int, type(name) is int)), int) if keys is int else _conversion(keys)
    if key is _SAME and inner is _SAME:
        return _SAME

    def dump(values: Any) -> Any:
        _checked(values, dict, type(values) is dict)  # a Counter or a defaultdict would come back as a dict
        return {_key_text(key.dump(name)): inner.dump(value) for name, value in values.items()}

    return Conversion(dump, lambda data: {key.load(name): inner.load(value) for name, value in data.items()})


def _key_text(key: Any) -> Any:
    """Returns a zoned time as text, because a key can't be a tag."""
    return key.isoformat() if hasattr(getattr(key, "tzinfo", None), "key") else key


@cache
def _fields(cls: Any) -> dict[str, tuple[bool, Conversion]]:
    """Returns for each field of a dataclass whether __init__ takes it, and its conversion. It is called at the first use, when
    the names in the annotations exist."""
    from dataclasses import fields

    hints = get_type_hints(cls)
    return {field.name: (field.init, _optional(_conversion(hints[field.name]))) for field in fields(cls)}


def _dump_fields(cls: Any, value: Any) -> dict[str, Any]:
    if type(value) is not cls:
        _checked(value, cls, False)
    fields = _fields(cls)
    if len(getattr(value, "__dict__", ())) > len(fields):
        _check_attributes(cls, vars(value).keys() - fields.keys())
    data = {}
    for name, (_, conversion) in fields.items():  # faster than a comprehension
        data[name] = getattr(value, name) if conversion is _SAME else conversion.dump(getattr(value, name))
    return data


def _check_attributes(cls: Any, names: set[str]) -> None:
    """Raises for an attribute that is no field, unless loading may compute it again: by __post_init__ or a cached_property."""
    for name in sorted(names):
        is_computed = hasattr(getattr(cls, name), "__get__") if hasattr(cls, name) else hasattr(cls, "__post_init__")
        if not is_computed:
            raise TypeError(f"{name} is no field of {cls.__name__}, so it would be lost: declare it with a type annotation")


def _load_fields(cls: Any, data: Any) -> Any:
    fields = _fields(cls)
    for name in _checked(data, dict, type(data) is dict).keys() - fields.keys():
        raise ValueError(f"{cls.__name__} has no field {name}: keep the field, or convert old values in from_state")
    values = {name: fields[name][1].load(value) for name, value in data.items()}
    made = cls(**{name: value for name, value in values.items() if fields[name][0]})
    for name, value in values.items():
        object.__setattr__(made, name, value)  # also undoes what __post_init__ has changed a second time
    return made
