"""The beginning of flows. The rest is loaded at the first use."""
from __future__ import annotations

TYPE_CHECKING = False
if TYPE_CHECKING:
    from gostorm.component import Component
    from gostorm.flow import Flow
    from gostorm.spec import Spec


def stream(source: type[Component] | Spec) -> Flow:
    """Begins a flow with the tuples of a spout: stream(Tweets), stream(Tweets.spec(par=2)). See Flow."""
    from gostorm.flow import begin

    return begin(source)


def table(source: type[Component] | Spec | Flow, *, key: str | list[str]) -> Flow:
    """Begins a table with the tuples of a spout or a flow. Each replaces the row with its key, or deletes that row if its field
    operation is "delete". docs/guides/tables.md explains tables."""
    from gostorm.flow import begin_table

    return begin_table(source, key)


def drpc(function: str, *fields: str) -> Flow:
    """Begins a flow with the calls of a function, whose arguments are the fields: drpc("seen", "user"). docs/guides/functions.md
    explains functions."""
    from gostorm.builtin import Builtin

    names = list(fields) or ["args"]
    return stream(Builtin.spec("drpc", name=function, outputs=names, function=function, fields=names))
