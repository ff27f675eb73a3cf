"""A tuple with its stream, id or anchors, for handlers that yield or return it."""
from __future__ import annotations

from collections.abc import Mapping

from gostorm.errors import EmitError

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, ClassVar, Protocol, Sequence, Union

    class _Dataclass(Protocol):
        __dataclass_fields__: ClassVar[dict[str, Any]]

    class _Model(Protocol):
        def model_dump(self) -> dict[str, Any]: ...

    # The values of a tuple: in the order of the fields, or by their names.
    Values = Union[Sequence[Any], Mapping[str, Any], _Dataclass, _Model]


class Emit:
    """yield Emit([word], stream="late"): a tuple that needs more than its values.

    tup_id is for spouts, anchors for bolts. The parameters have the same meaning as those of the method emit.
    """

    def __init__(self, values: Values, stream: str | None = None, direct_task: int | None = None,
                 tup_id: Any = None, anchors: Sequence[Any] | None = None) -> None:
        self.values = values
        self.stream = stream
        self.direct_task = direct_task
        self.tup_id = tup_id
        self.anchors = anchors


def as_mapping(row: Any) -> Mapping[Any, Any] | None:
    """Returns the values of a mapping, or of an object of a dataclass or a pydantic model, by their names; None for any other
    value."""
    if isinstance(row, (dict, Mapping)):  # the check for dict is faster
        return row
    if not hasattr(type(row), "__dataclass_fields__"):
        names = model_fields(type(row))
        return None if names is None else {name: getattr(row, name) for name in names}
    from dataclasses import fields

    return {field.name: getattr(row, field.name) for field in fields(row)}


def model_fields(cls: Any) -> dict[str, Any] | None:
    """Returns the fields of a pydantic model's class; None for any other class."""
    return cls.model_fields if hasattr(cls, "model_validate") and hasattr(cls, "model_fields") else None


def order_mistake(names: Sequence[str], fields: Sequence[str]) -> str | None:
    """Returns a warning without its subject if the names of a namedtuple are the fields in another order, else None."""
    if list(names) == list(fields) or sorted(names) != sorted(fields):
        return None
    return (f"emits a namedtuple of {', '.join(names)} by position, as the fields {', '.join(fields)}. To emit it by name, "
            "call its _asdict()")


def by_names(row: Mapping[Any, Any], fields: Sequence[str]) -> list[Any]:
    """Returns the values of a dict in the order of the fields. Raises EmitError unless its keys are exactly the fields."""
    if len(row) == len(fields):
        values = [row[name] for name in fields if name in row]  # a defaultdict must not make up values
        if len(values) == len(fields):
            return values
    from gostorm.diagnostics.spelling import suggestion

    missing = [name for name in fields if name not in row]
    mistakes = [f"lacks {', '.join(missing)}"] if missing else []
    mistakes += [f"has the unknown key {key!r}{suggestion(str(key), missing)}" for key in row if key not in fields][:1]
    raise EmitError(f"a dict needs exactly the keys {', '.join(fields)}, and this one {' and '.join(mistakes)}")
