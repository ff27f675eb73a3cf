"""Queries over the streams of a topology."""
from __future__ import annotations

from gostorm.diagnostics.position import Position

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable

    from gostorm.flow import Flow

# The queries that no topology has yet. The next one that is declared gets them.
_waiting: list[dict[str, Any]] = []


# The functions that sql was given, by name.
functions: dict[str, Callable[..., Any]] = {}


def sql(text: str, /, **names: Callable[..., Any] | Flow) -> Flow:
    """Adds standard SQL to the topology in whose class it is called. It reads the topology's streams as tables, and can call the
    functions that are passed by name. Bolts subscribe to a result by the name after INSERT INTO. See docs/guides/sql.md.
    Flows are passed by name too, and are read as tables. Returns the flow of the last statement, which steps can follow if that
    is a SELECT."""
    from gostorm.flow import Flow, begin_query

    callables = {name: given for name, given in names.items() if not isinstance(given, Flow)}
    for name, function in callables.items():
        if not callable(function) or functions.setdefault(name, function) is not function:
            raise TypeError(f"{name} has to be a function, and the same one in all calls of sql.  Given: {function!r}")
    query(text)
    _waiting[-1]["functions"] = list(callables)
    return begin_query(text, {name: given for name, given in names.items() if isinstance(given, Flow)}, list(callables.values()))


def query(text: str) -> None:
    """Adds a query to the topology in whose class it is called: query("SELECT user FROM logins WHERE ok = false INTO alerts").
    Bolts subscribe to its results by the name behind INTO. docs/reference/sql-dialect.md explains its dialect."""
    if not isinstance(text, str):
        raise TypeError(f"A query is a string.  Given: {text!r}")
    at = Position.of_caller()
    _waiting.append({"text": text, "at": at.to_dict()} if at else {"text": text})


def take() -> list[dict[str, Any]]:
    """Returns the waiting queries, in the form of the topology description. They no longer wait."""
    taken = _waiting[:]
    _waiting.clear()
    return taken
