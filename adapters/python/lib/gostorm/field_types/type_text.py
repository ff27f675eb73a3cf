"""Writes types in SQL."""
from __future__ import annotations

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Mapping

ANY = "ANY"


def type_text(declared: Any) -> str:
    """Returns a type as SQL spells it: ARRAY<DECIMAL>."""
    if isinstance(declared, str):
        return declared
    if "array" in declared:
        return f"ARRAY<{type_text(declared['array'])}>"
    if "map" in declared:
        return f"MAP<STRING, {type_text(declared['map'])}>"
    members = [f"{_identifier(name)} {type_text(member)}" for name, member in declared["row"]]
    return f"ROW<{', '.join(members)}>"


def type_texts(types: Mapping[str, Any]) -> dict[str, str] | None:
    """Returns the types of fields in the form of the topology description; None if no field has one."""
    return {name: type_text(declared) for name, declared in types.items() if declared != ANY} or None


def _identifier(name: str) -> str:
    return name if name.isascii() and name.isidentifier() else f"`{name.replace('`', '``')}`"
