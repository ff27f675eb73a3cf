"""Runs batching bolts with states."""
from __future__ import annotations

from gostorm.batching_bolt import TicklessBatchingBolt
from gostorm.describe.durations import seconds_of
from gostorm.runtime.batch_rows import BatchRows
from gostorm.stateful.keyed_task import KeyedTask

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    from gostorm.batching_bolt import BatchingBolt
    from gostorm.stateful.lanes import Call
    from gostorm.tuple import Tuple


class KeyedBatchTask(KeyedTask):
    """Collects the tuples of each key, and has the bolt process them with the states of that key: after some ticks or seconds,
    when the batch is full or too many tuples wait, and at the end of the input."""

    component: BatchingBolt

    def work(self) -> None:
        self._ticks = 0
        self._rows = BatchRows(self)
        self.most_gathered = self.component.max_batch_size
        if self.component.max_wait_secs is not None:
            self._process_every(seconds_of(self.component.max_wait_secs))
        elif isinstance(self.component, TicklessBatchingBolt):
            self._process_every(seconds_of(self.component.secs_between_batches))
        super().work()

    def gathers(self) -> bool:
        return True

    def invoke(self, call: Call) -> Any:
        return self.component.process_batch(self.component.key, list(call.tuples))

    def emit_result(self, output: Any) -> None:
        for row in self._rows.of(output):
            self.emit_output(row, self.component.process_batch)

    def tick(self, tup: Tuple) -> None:
        self._ticks += 1
        if self._ticks >= self.component.ticks_between_batches and self.component.max_wait_secs is None:
            self._ticks = 0
            self.lanes.close_all()
        self.ack(tup)

    def process_batches(self) -> None:
        """Has the bolt process all collected tuples soon."""
        self.lanes.close_all()
        self.wake()

    def _process_every(self, seconds: float) -> None:
        self.process_batches()
        self.event_loop().loop.call_later(seconds, self._process_every, seconds)
