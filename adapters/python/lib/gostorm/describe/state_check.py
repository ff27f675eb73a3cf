"""Checks bolts with states when they are described."""
from __future__ import annotations

from gostorm.batching_bolt import BatchingBolt
from gostorm.bolt import Bolt
from gostorm.window_bolt import WindowBolt
from gostorm.writer import Writer

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Sequence


def state_mistake(component: type[Any], states: Sequence[str]) -> str | None:
    """Returns what is wrong with a component's class that has states or timers; None if it is right."""
    its = f"{component.__name__} has {f'the state {states[0]}' if states else 'timers'}"
    if not issubclass(component, Bolt):
        return f"{its}, but only bolts have states"
    if issubclass(component, (BatchingBolt, WindowBolt, Writer)):
        return f"{its}, but handles many tuples at once: give {'the state' if states else 'them'} to a Bolt before or behind it"
    if not component._gostorm_emits_returned:
        return f"{its}, but is a bolt of streamparse: derive it from gostorm's Bolt"
    if component.gostorm_handler().is_async and component.concurrency != 1:
        return f"{its}, so it can handle only one tuple at a time: set concurrency = 1"
    for option in ("auto_ack", "auto_fail"):
        if not getattr(component, option):
            return f"{its}, so a tuple is acked when process returns and fails when it raises: remove {option} = False"
    for state in states:
        if state == "key" or hasattr(Bolt, state):
            return f"{its}, but {state} has a meaning in all bolts: give it another name"
    return None
