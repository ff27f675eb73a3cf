"""Tells the host where the source of a spout is."""
from __future__ import annotations

from gostorm.errors import StateError
from gostorm.protocol.whole_frame import WholeFrame
from gostorm.stateful.kept_value import checked_text

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    from gostorm.protocol.session import Session
    from gostorm.runtime.spout_task import SpoutTask


class _Frame(WholeFrame):
    """Sends emits together with the position behind them."""

    def more(self, *results: list[Any]) -> tuple[list[int], str]:
        positions, = results
        return [], f',"position":{positions[-1]}'


class SpoutPositions:
    """Holds back emits until the component has said the position behind them."""

    def __init__(self, session: Session) -> None:
        outbox = session.outbox
        self._frame = outbox.frame = _Frame(outbox.flush, outbox.is_batching_thread)
        self._frame.is_running = True

    def note(self, task: SpoutTask) -> None:
        """Asks the component for its position, if it has emitted since the last call."""
        if not self._frame.has_emits():
            return
        component: Any = task.component
        position = task.call(component.position)
        if position is None:
            raise StateError(f"{type(component).__name__}.position has returned None, and not where the source is")
        self._frame.finish(checked_text(position, lambda: "the position"))

    def end(self) -> None:
        """Drops emits without a position, which the next process emits again, and sends later ones without one."""
        self._frame.drop()
        self._frame.is_running = False
