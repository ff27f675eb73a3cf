"""Finds the types that classes and annotations stand for."""
from __future__ import annotations

import re
import sys
from collections import abc
from typing import Annotated, Any, Literal, Union, get_args, get_origin

from gostorm.emit import model_fields
from gostorm.field_types.type_text import ANY
from gostorm.runtime.handler import own_annotations

# Classes by name, so that their modules need not be imported.
_JSON = {"builtins.bool": "BOOLEAN", "builtins.int": "BIGINT", "builtins.float": "DOUBLE", "builtins.str": "STRING",
         "builtins.bytes": "BYTES"}
_BEYOND_JSON = {"decimal.Decimal": "DECIMAL", "datetime.datetime": "TIMESTAMP", "datetime.date": "DATE", "datetime.time": "TIME",
                "datetime.timedelta": "INTERVAL", "pydantic.types.AwareDatetime": "TIMESTAMP"}
_SCALARS = {*_JSON, *_BEYOND_JSON, "enum.Enum", "uuid.UUID"}
_ARRAYS = ("list", "set", "frozenset", "deque", "Sequence", "MutableSequence", "Set", "MutableSet", "Collection")
_MAPS = ("dict", "Mapping", "MutableMapping")

# Tells a type from other text in Annotated, such as a description.
_SQL_TYPE = re.compile(r"(DECIMAL|NUMERIC|TIMESTAMP) *\( *\d+ *(, *\d+ *)?\)", re.IGNORECASE)


class Hint:
    """An annotation. module: the variables in which its text is evaluated; None if a text is a type in SQL."""

    def __init__(self, annotation: Any, module: dict[str, Any] | None) -> None:
        annotation = getattr(annotation, "__forward_arg__", annotation)
        if isinstance(annotation, str) and module is not None:
            from gostorm.field_types.postponed import evaluated

            annotation = evaluated(annotation, module)
        self.annotation = annotation
        self.origin: Any = get_origin(annotation) or annotation
        self._module = module

    def arguments(self) -> list[Hint]:
        """Returns what is in its brackets."""
        return [Hint(argument, self._module) for argument in get_args(self.annotation)]

    def required(self) -> Hint:
        """Returns it without Optional, NewType and aliases."""
        inner = getattr(self.annotation, "__supertype__", None) or getattr(self.annotation, "__value__", None)
        if inner is not None:
            return Hint(inner, self._module).required()
        if self._is_union():
            others = [hint for hint in self.arguments() if hint.annotation is not type(None)]
            return others[0].required() if len(others) == 1 else self
        return self

    def is_scalar(self) -> bool:
        """Reports whether it allows only single values, such as strings, numbers and times."""
        hint = self.required()
        if hint.origin is Annotated:
            return hint.arguments()[0].is_scalar()
        if hint._is_union():
            return all(each.annotation is type(None) or each.is_scalar() for each in hint.arguments())
        bases = hint.origin.__mro__ if isinstance(hint.origin, type) else ()
        return hint.origin is Literal or any(_name(base) in _SCALARS for base in bases)

    def element(self) -> Hint:
        """Returns the annotation of what a loop over it yields; itself if it is no collection, or is a mapping."""
        hint = self.required()
        is_iterable = isinstance(hint.origin, type) and issubclass(hint.origin, (abc.Iterable, abc.AsyncIterable))
        if not is_iterable or issubclass(hint.origin, abc.Mapping) or not get_args(hint.annotation):
            return hint
        first, *others = hint.arguments()
        is_mixed = hint.origin is tuple and any(other.annotation not in (..., first.annotation) for other in others)
        return Hint(Any, None) if is_mixed else first

    def members(self) -> dict[str, Hint] | None:
        """Returns the fields of a dataclass, a NamedTuple, a TypedDict or a pydantic model; None for anything else."""
        cls = self.origin
        if not isinstance(cls, type) or (annotations := _member_annotations(cls)) is None:
            return None
        hints = {}
        for name, annotation in annotations.items():
            hints[name] = Hint(annotation, getattr(sys.modules.get(_owner(cls, name).__module__), "__dict__", {}))
        return hints

    def field_type(self, is_explicit: bool, within: tuple[Any, ...] = ()) -> Any:
        """Returns its type; ANY if it has none. Unless is_explicit, only decimals, times and what contains them have types,
        because functions have annotations for other reasons too. within: the records that contain it."""
        hint = self.required()
        if isinstance(hint.annotation, str):
            return hint.annotation
        if hint.origin is Annotated:
            return hint._annotated(is_explicit, within)
        if hint.origin is Literal or not isinstance(hint.origin, type) or hint.origin in within:
            return ANY
        name = _name(hint.origin)
        if name in _JSON:
            return _JSON[name] if is_explicit else ANY
        return _BEYOND_JSON.get(name) or hint._container(is_explicit, within)

    def _is_union(self) -> bool:
        return self.origin is Union or _name(self.origin) == "types.UnionType"

    def _annotated(self, is_explicit: bool, within: tuple[Any, ...]) -> Any:
        inner, *notes = get_args(self.annotation)
        found = Hint(inner, self._module).field_type(is_explicit, within)
        texts = [note for note in notes if isinstance(note, str)]
        if not is_explicit:
            texts = [text for text in texts if found in ("DECIMAL", "TIMESTAMP") and _SQL_TYPE.fullmatch(text)]
        return texts[-1] if texts else found

    def _container(self, is_explicit: bool, within: tuple[Any, ...]) -> Any:
        members, arguments = self.members(), self.arguments()
        name = self.origin.__name__ if self.origin.__module__ in ("builtins", "collections", "collections.abc") else ""
        if name == "tuple" and arguments and arguments[-1].annotation is not ...:
            members = {f"f{place}": hint for place, hint in enumerate(arguments)}
        if members:
            inside = within if name else (*within, self.origin)
            row = [[member, hint.field_type(is_explicit, inside)] for member, hint in members.items()]
            return {"row": row} if is_explicit or any(found != ANY for _, found in row) else ANY
        if name in _ARRAYS or name == "tuple":
            kind, inner = "array", arguments[:1]
        elif name in _MAPS and (not arguments or arguments[0].annotation is str):
            kind, inner = "map", arguments[1:]
        else:
            return ANY
        found = inner[0].field_type(is_explicit, within) if inner else ANY
        return {kind: found} if is_explicit or found != ANY else ANY


def type_of_value(value: Any) -> str:
    """Returns the type of a decimal or a time; ANY for other values."""
    return next((_BEYOND_JSON[name] for name in map(_name, type(value).__mro__) if name in _BEYOND_JSON), ANY)


def _owner(cls: type, name: str) -> type:
    """Returns the class or base that annotates a member."""
    return next((base for base in cls.__mro__ if name in own_annotations(base)), cls)


def _member_annotations(cls: Any) -> dict[str, Any] | None:
    if hasattr(cls, "__dataclass_fields__"):
        from dataclasses import fields

        return {field.name: own_annotations(_owner(cls, field.name)).get(field.name, field.type) for field in fields(cls)}
    if (declared := model_fields(cls)) is not None:
        return {name: _model_annotation(field) for name, field in declared.items()}
    if tuple in cls.__mro__ and hasattr(cls, "_fields"):
        annotated: Any = next(filter(None, map(own_annotations, cls.__mro__)), {})
        return {name: annotated.get(name, Any) for name in cls._fields}
    return own_annotations(cls) if issubclass(cls, dict) and hasattr(cls, "__total__") else None


def _model_annotation(field: Any) -> Any:
    """Returns the annotation of a pydantic field, which has taken Annotated apart."""
    texts = [note for note in field.metadata if isinstance(note, str)]
    annotated: Any = Annotated
    return annotated[field.annotation, texts[-1]] if texts else field.annotation


def _name(cls: Any) -> str:
    return f"{getattr(cls, '__module__', '')}.{getattr(cls, '__name__', '')}"
