"""Queries over the streams of a topology."""
from __future__ import annotations

from gostorm.diagnostics.position import Position

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

# The queries that no topology has yet. The next one that is declared gets them.
_waiting: list[dict[str, Any]] = []


def query(text: str) -> None:
    """Adds a query to the topology in whose class it is called: query("SELECT user FROM logins WHERE ok = false INTO alerts").
    Bolts subscribe to its results by the name behind INTO. docs/guides/sql.md explains queries."""
    if not isinstance(text, str):
        raise TypeError(f"A query is a string.  Given: {text!r}")
    at = Position.of_caller()
    _waiting.append({"text": text, "at": at.to_dict()} if at else {"text": text})


def take() -> list[dict[str, Any]]:
    """Returns the waiting queries, in the form of the topology description. They no longer wait."""
    taken = _waiting[:]
    _waiting.clear()
    return taken
