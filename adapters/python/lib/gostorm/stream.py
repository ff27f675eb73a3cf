"""Output streams."""
from __future__ import annotations

from gostorm.field_types.type_text import type_texts

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Sequence, Union

    from gostorm.spec import Spec

    Typed = Union[type, dict[str, Any]]  # the class of a record, or types by field
    Fields = Union[Typed, Sequence[Union[str, Typed]]]
    Outputs = Union[Typed, Sequence[Union[str, Typed, "Stream"]]]

DEFAULT = "default"


class Stream:
    """An output stream of a component. fields: their names, a dict with their types, a list of both, or a class whose annotations
    declare them. direct: whether the component names the task that gets each tuple."""

    def __init__(self, fields: Fields | None = None, name: str = DEFAULT, direct: bool = False) -> None:
        entries = [fields] if isinstance(fields, (dict, type)) else fields
        if not isinstance(entries, (list, tuple, type(None))):
            raise TypeError(f"Stream fields must be a list, tuple, or None; given: {fields!r}")
        for field in entries or ():
            if not isinstance(field, (str, dict, type)):
                raise TypeError(f"All field names must be strings; given: {field!r}")
        if not isinstance(name, str):
            raise TypeError(f"Stream name must be a string; given: {name!r}")
        if not isinstance(direct, bool):
            raise TypeError(f'"direct" must be either True or False; given: {direct!r}')
        self.fields: list[str] = []
        self.types: dict[str, Any] = {}  # see field_types
        self.record: type | None = None  # the class that declares all fields
        self.name = name
        self.direct = direct
        for field in entries or ():
            self.add(field)

    def add(self, declared: str | Typed) -> None:
        """Adds a field, or those of a dict or a class. Raises DefinitionError."""
        self.record = declared if isinstance(declared, type) and not self.fields else None
        if isinstance(declared, str):
            self.fields.append(declared)
            return
        from gostorm.field_types.declarations import declared_types

        types = declared_types(declared)
        self.fields += types
        self.types.update(types)

    def to_dict(self) -> dict[str, Any]:
        """Returns the stream in the form of the topology description."""
        described = {"fields": self.fields, "types": type_texts(self.types), "direct": self.direct or None}
        return {key: value for key, value in described.items() if value is not None}


class StreamId:
    """A stream of a component in a topology. component: its spec or its id."""

    def __init__(self, component: Spec | str, stream: str = DEFAULT) -> None:
        self.component = component
        self.stream = stream

    @property
    def component_id(self) -> str:
        return self.component if isinstance(self.component, str) else self.component.name or repr(self.component)

    def __eq__(self, other: object) -> bool:
        return isinstance(other, StreamId) and (self.component, self.stream) == (other.component, other.stream)

    def __hash__(self) -> int:
        return hash((self.component, self.stream))

    def __repr__(self) -> str:
        return f"{self.component_id}[{self.stream!r}]"


def declared_streams(outputs: Any) -> dict[str, Stream]:
    """Returns the streams that the attribute outputs of a component class declares, by their names."""
    if isinstance(outputs, (dict, type)):
        outputs = [outputs]
    if not isinstance(outputs, (list, tuple, type(None))):
        hint = f"  One field is [{outputs!r}]" if isinstance(outputs, str) else ""
        raise TypeError(f"Outputs must either be a list of strings or a list of Streams.  Given: {outputs!r}{hint}")
    streams: dict[str, Stream] = {}
    for output in outputs or ():
        if isinstance(output, Stream):
            streams[output.name] = output
        elif isinstance(output, (str, dict, type)):
            streams.setdefault(DEFAULT, Stream()).add(output)
        else:
            raise TypeError(f"Outputs must either be a list of strings or a list of Streams.  Invalid entry: {output!r}")
    return streams
