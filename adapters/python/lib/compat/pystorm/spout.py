"""pystorm's spouts."""
from __future__ import annotations

from collections import Counter

import gostorm
from gostorm.runtime.each_tuple import is_end

from pystorm.component import Component
from pystorm.gstorm_link import SpoutLink, link_of

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Sequence

__all__ = ["ReliableSpout", "Spout"]


class Spout(Component, gostorm.Spout):
    """A spout. next_tuple is called repeatedly and emits the next tuple."""

    def emit(self, tup: Sequence[Any], tup_id: Any = None, stream: str | None = None,  # type: ignore[override]
             direct_task: int | None = None, need_task_ids: bool = False) -> list[int] | None:
        """Emits a tuple. With an id, ack or fail is called later. Returns the tasks that got it if need_task_ids is set."""
        return super().emit(tup, tup_id=tup_id, stream=stream, direct_task=direct_task, need_task_ids=need_task_ids)

    def emit_many(self, tuples: Sequence[Sequence[Any]], stream: str | None = None, tup_ids: Sequence[Any] | None = None,
                  direct_task: int | None = None, need_task_ids: bool = False) -> list[list[int] | None]:
        """Emits several tuples. streamparse had this method until version 2."""
        ids = tup_ids or [None] * len(tuples)
        return [self.emit(tup, tup_id=id, stream=stream, direct_task=direct_task, need_task_ids=need_task_ids)
                for tup, id in zip(tuples, ids)]

    def _run(self) -> None:
        command = self.read_command()
        name = command["command"]
        if name == "next":
            self._next()
        elif name in ("ack", "fail"):
            self._settle(getattr(self, name)(command["id"]))
        elif name in ("activate", "deactivate"):
            self._settle(getattr(self, name)())
        else:
            self.logger.error("Received invalid command from Storm: %r", command)
        self.send_message({"command": "sync"})

    def _next(self) -> None:
        """Calls next_tuple. Under gstorm, StopIteration means that the spout has finished."""
        try:
            self._settle(self.next_tuple())
        except Exception as error:
            link = link_of(self)
            if link is None or not is_end(error):
                raise
            self.finish()

    @classmethod
    def gostorm_declarations(cls) -> Sequence[str]:
        return () if cls.fail is Spout.fail else ("fail",)

    @classmethod
    def gostorm_task(cls, session: Any) -> Any:
        return SpoutLink(session)


class ReliableSpout(Spout):
    """Emits failed tuples again at once, up to max_fails times."""

    max_fails = 3

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self.failed_tuples: Counter[Any] = Counter()
        self.unacked_tuples: dict[Any, tuple[Any, ...]] = {}

    def emit(self, tup: Sequence[Any], tup_id: Any = None, stream: str | None = None,  # type: ignore[override]
             direct_task: int | None = None, need_task_ids: bool = False) -> list[int] | None:
        if tup_id is None:
            raise ValueError("You must provide a tuple ID when emitting with a ReliableSpout in order for the tuple to be "
                             "tracked.")
        self.unacked_tuples[tup_id] = (tup, stream, direct_task, need_task_ids)
        return super().emit(tup, tup_id=tup_id, stream=stream, direct_task=direct_task, need_task_ids=need_task_ids)

    def ack(self, tup_id: Any) -> None:
        self.failed_tuples.pop(tup_id, None)
        if self.unacked_tuples.pop(tup_id, None) is None:
            self.logger.error("Received ack for unknown tuple ID: %r", tup_id)

    def fail(self, tup_id: Any) -> None:
        emitted = self.unacked_tuples.get(tup_id)
        if emitted is None:
            self.logger.error("Received fail for unknown tuple ID: %r", tup_id)
        elif self.failed_tuples[tup_id] < self.max_fails:
            values, stream, direct_task, need_task_ids = emitted
            self.emit(values, tup_id=tup_id, stream=stream, direct_task=direct_task, need_task_ids=need_task_ids)
            self.failed_tuples[tup_id] += 1
        else:
            self.logger.info("Acking tuple ID %r after it exceeded retry limit (%r)", tup_id, self.max_fails)
            self.ack(tup_id)
