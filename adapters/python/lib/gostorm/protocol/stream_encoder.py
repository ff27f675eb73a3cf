"""Writes the values of one stream's tuples."""
from __future__ import annotations

from gostorm.protocol.wire_values import SURROGATE, WRITERS, converters, dump, encoder, plain_object

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, Collection, Sequence

    Whole = Callable[[Sequence[Any]], str]
    Dump = Callable[[Sequence[Any], Sequence[str], Whole], str]

# The classes whose values a receiver gets as strings, unless their field has a type. Each comes before its base class.
_NEED_TYPES = ("Decimal", "datetime", "date", "time")
_MOST_SHAPES = 64

_DUMP = """
def dump_fields(values, names, whole):
    try:
        {variables}, = values
        text = f"{parts}"
    except Exception:
        return dump_any(values, names, whole)
    return dump_any(values, names, whole) if SURROGATE in text else text
"""


def watching(fields: Sequence[str], typed: Collection[str], warn: Callable[[str, str], None]) -> Whole:
    """Returns the argument whole of dump. It calls warn, once for each field that is not typed, with the field and the name of a
    class that needs a type. Tuples of plain JSON cost nothing more, because the encoder only reports other objects."""
    watched = {place: name for place, name in enumerate(fields) if name not in typed}
    shapes: set[tuple[type, ...]] = set()  # the classes of tuples that were checked
    has_object = False

    def note(value: Any) -> Any:
        nonlocal has_object
        has_object = True
        return converters.get(type(value), plain_object)(value)

    def check(values: Sequence[Any]) -> None:
        for place, value in enumerate(values):
            names = [base.__name__ for base in type(value).__mro__ if base.__module__ in ("decimal", "datetime")]
            if names and names[0] in _NEED_TYPES and value == value and (field := watched.pop(place, None)):  # NaT is null
                warn(field, names[0])

    def whole(values: Sequence[Any]) -> str:
        nonlocal has_object
        text = "".join(chunks(values, 0))
        if has_object:
            has_object = False
            if watched and (shape := tuple(map(type, values))) not in shapes:
                check(values)
                if len(shapes) < _MOST_SHAPES:
                    shapes.add(shape)
        return text

    chunks = encoder(note)
    return whole


def dump_of(fields: Sequence[str], typed: Collection[str], has_tags: bool) -> Dump:
    """Returns the dump for a stream. typed: the fields with types. has_tags: whether decimals in the others are tagged.
    It is made of source code, because a loop over the fields would take twice the time."""
    if not fields or not typed and not has_tags:
        return dump
    others = _plain_writers() if has_tags else WRITERS
    own = _typed_writers() if typed else others
    names: dict[str, Any] = {f"w{place}": own if name in typed else others for place, name in enumerate(fields)}
    names.update(SURROGATE=SURROGATE, dump_any=_tagging(typed) if has_tags else dump)
    places = range(len(fields))
    source = _DUMP.format(variables=", ".join(f"v{place}" for place in places),
                          parts=",".join(f"{{w{place}[type(v{place})](v{place})}}" for place in places))
    exec(compile(source, __file__, "exec"), names)
    return names["dump_fields"]  # type: ignore[no-any-return]


def _typed_writers() -> dict[type, Callable[[Any], str]]:
    from gostorm.field_types.scalars import TEXTS

    def quoted(text_of: Callable[[Any], str]) -> Callable[[Any], str]:
        return lambda value: f'"{text_of(value)}"'

    return {**WRITERS, **{cls: quoted(text_of) for cls, text_of in TEXTS.items()}}


def _plain_writers() -> dict[type, Callable[[Any], str]]:
    """Returns writers that raise for anything but plain JSON."""
    def refuse(value: Any) -> Any:
        raise TypeError

    def text(value: Any) -> str:
        return "".join(chunks(value, 0))

    chunks = encoder(refuse)
    return {**WRITERS, list: text, dict: text}


def _tagging(typed: Collection[str]) -> Dump:
    def dump_tagged(values: Sequence[Any], names: Sequence[str], whole: Whole) -> str:
        from gostorm.field_types.tags import tagged_decimals

        return dump([value if name in typed else tagged_decimals(value) for name, value in zip(names, values)], names, whole)

    return dump_tagged
