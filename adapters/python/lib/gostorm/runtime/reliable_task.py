"""Runs reliable spouts."""
from __future__ import annotations

from collections import deque

from gostorm.emit import as_mapping
from gostorm.errors import EmitError
from gostorm.runtime.spout_task import SpoutTask

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, Iterable, Sequence

    from gostorm.emit import Values
    from gostorm.protocol.batch_output import BatchOutput
    from gostorm.reliable_spout import ReliableSpout


class ReliableTask(SpoutTask):
    """Keeps tuples until they are acked. Emits failed tuples again, before new ones."""

    component: ReliableSpout

    def open(self) -> None:
        self._kept: dict[Any, tuple[Values, str | None, int | None]] = {}  # values, stream and task by id
        self._fails: dict[Any, int] = {}  # the number of fails by id, only of tuples that have failed
        self._replays: deque[Any] = deque()
        self._exhausted = False
        self._last_id = 0
        super().open()

    def emit(self, values: Values, tup_id: Any, stream: str | None, direct_task: int | None,
             need_task_ids: bool) -> list[int] | None:
        if tup_id is None:
            self._last_id += 1
            tup_id = self._last_id
        if self._fails:
            self._fails.pop(tup_id, None)
        kept = values.copy() if type(values) is list else _copy(values)  # user code may change them
        self._kept[tup_id] = kept, stream, direct_task
        return self._send(tup_id, values, stream, direct_task, need_task_ids)

    def next(self) -> None:
        if self._replays:
            tup_id = self._replays.popleft()
            self._send(tup_id, *self._kept[tup_id])
        elif self._exhausted:
            self.finish()
        else:
            super().next()

    def finish(self) -> None:
        """Stops calling next_tuple for good. Only failed tuples are emitted from now on; there may be some already."""
        self._exhausted = True
        if not self._replays:
            super().finish()

    def acked(self, tup_id: Any) -> None:
        self._forget(tup_id)
        if self._handles_acks:
            super().acked(tup_id)

    def failed(self, tup_id: Any) -> None:
        if tup_id not in self._kept:
            return
        self._fails[tup_id] = fails = self._fails.get(tup_id, 0) + 1
        limit = self.component.max_fails
        if limit is not None and fails > limit:
            values = self._kept[tup_id][0]
            self._forget(tup_id)
            self.call(self.component.give_up, values)
        else:
            self._replays.append(tup_id)
        super().failed(tup_id)

    def _fast_emit(self, output: BatchOutput) -> Callable[..., list[int] | None]:
        emit_kept, kept, is_batching_thread = super()._fast_emit(output), self._kept, self.session.outbox.is_batching_thread

        def emit(values: Sequence[Any], tup_id: Any = None, stream: str | None = None, direct_task: int | None = None,
                 need_task_ids: bool = False) -> list[int] | None:
            if (type(values) is not list or stream is not None or direct_task is not None or need_task_ids or self._fails
                    or not is_batching_thread()):
                return self.emit(values, tup_id, stream, direct_task, need_task_ids)
            if tup_id is None:
                self._last_id += 1
                tup_id = self._last_id
            kept[tup_id] = values[:], None, None
            try:
                return emit_kept(values, tup_id)
            except EmitError:
                self._forget(tup_id)
                raise

        return emit

    def _forget_acked(self, wire_ids: Iterable[int]) -> None:
        ids, kept, fails = self._ids, self._kept, self._fails
        for wire_id in wire_ids:
            tup_id = ids.pop(wire_id, None)
            kept.pop(tup_id, None)
            if fails:
                fails.pop(tup_id, None)

    def _forget(self, tup_id: Any) -> None:
        self._kept.pop(tup_id, None)
        if self._fails:
            self._fails.pop(tup_id, None)

    def _send(self, tup_id: Any, values: Values, stream: str | None, direct_task: int | None,
              need_task_ids: bool = False) -> list[int] | None:
        try:
            return super().emit(values, tup_id, stream, direct_task, need_task_ids)
        except EmitError:
            self._forget(tup_id)
            raise


def _copy(values: Values) -> Values:
    row = None if type(values) is tuple else as_mapping(values)
    return values if row is None else dict(row)
