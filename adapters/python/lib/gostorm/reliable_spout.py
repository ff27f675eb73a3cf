"""Spouts that emit failed tuples again."""
from __future__ import annotations

from gostorm.spout import Spout

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    from gostorm.protocol.session import Session
    from gostorm.runtime.task import Task


class ReliableSpout(Spout):
    """A spout that emits failed tuples again. It needs no ids; each_tuple or next_tuple work as in Spout. It has finished when
    they have, and no failed tuple is left.

    An id that you give to emit is passed to ack and fail. It has to be hashable, and unique among the pending tuples. If the
    process is killed, its pending tuples are lost. A source that must not lose them needs a Spout that saves its position, with
    ack and fail.
    """

    max_fails: int | None = None  # how often a tuple is emitted again after it failed; None: without a limit

    def give_up(self, values: Any) -> Any:
        """Called with the values of a tuple that has failed more than max_fails times, as they were emitted: a list or a dict."""

    @classmethod
    def gostorm_task(cls, session: Session) -> Task:
        from gostorm.runtime.reliable_task import ReliableTask

        return ReliableTask(session)
