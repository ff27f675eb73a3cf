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
        from gostorm.diagnostics.mistakes import MIXED_LIBRARIES, is_of_installed_streamparse

        return f"{its}. {MIXED_LIBRARIES}" if is_of_installed_streamparse(component) else f"{its}, but only bolts have states"
    if issubclass(component, (WindowBolt, Writer)):
        return f"{its}, but handles many tuples at once: give {'the state' if states else 'them'} to a Bolt before or behind it"
    if not component._gostorm_emits_returned:
        return f"{its}, but is a bolt of streamparse: derive it from gostorm's Bolt"
    if issubclass(component, BatchingBolt) and component.gostorm_has_timers():  # they only fire when all tuples are answered
        return f"{component.__name__} has timers, but handles many tuples at once: give them to a Bolt before or behind it"
    if issubclass(component, BatchingBolt) and component.group_key is not BatchingBolt.group_key:
        return f"{its}, so each batch has the tuples of one key of its grouping: remove group_key"
    for option in ("auto_ack", "auto_fail"):
        if not getattr(component, option):
            return f"{its}, so a tuple is acked when process returns and fails when it raises: remove {option} = False"
    for state in states:
        if state == "key" or hasattr(Bolt, state):
            return f"{its}, but {state} has a meaning in all bolts: give it another name"
    return None
