"""Runs batching bolts."""
from __future__ import annotations

from time import monotonic

from gostorm.runtime.bolt_task import BoltTask

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Hashable

    from gostorm.batching_bolt import BatchingBolt, TicklessBatchingBolt
    from gostorm.tuple import Tuple


class BatchTask(BoltTask):
    """Collects tuples by group key. The bolt processes them after some ticks and at the end of the input."""

    component: BatchingBolt

    def open(self) -> None:
        super().open()
        self._batches: dict[Hashable, list[Tuple]] = {}
        self._ticks = 0
        self.session.keeps_tuples = lambda: bool(self._batches)

    def handle(self, message: dict[str, Any]) -> None:
        if message.get("command") == "flush":
            self.process_batches()
        else:
            super().handle(message)

    def handle_batch(self, message: dict[str, Any]) -> None:
        session = self.session
        for number, tup in enumerate(self.tuples_of(message)):
            if number >= session.clock_due:
                session.read_clock(number)
            self._current = tup
            try:
                self.execute(tup)
            except Exception as error:
                self._handle_error(error, tup)
        self._current = None

    def execute(self, tup: Tuple) -> None:
        self.anchor([tup])
        self._batches.setdefault(self.component.group_key(tup), []).append(tup)
        self.anchor([])

    def tick(self, tup: Tuple) -> None:
        self._ticks += 1
        if self._ticks >= self.component.ticks_between_batches + self.component._gostorm_extra_ticks and self._batches:
            self._ticks = 0
            self.process_batches()
        self.ack(tup)

    def finish_work(self) -> None:
        self.process_batches()

    def process_batches(self) -> None:
        """Has the bolt process all collected tuples. If one group fails, the others are still processed, unless the exception
        ends the process. Then they fail too."""
        while self._batches:
            key = next(iter(self._batches))
            batch = self._batches.pop(key)
            try:
                self._process(key, batch)
            except Exception as error:
                self.anchor([])
                self.report_and_fail(error, *batch)
                if not self.continues_after(error):
                    self._fail_all()
                self.exit_if_fatal(error)

    def _process(self, key: Any, batch: list[Tuple]) -> None:
        self.anchor(batch)
        self._emitted = False
        output = self.call(self.component.process_batch, key, batch)
        if output is not None and not self._emitted:
            self.emit_output(output, self.component.process_batch)
        if self.component.auto_ack:
            for tup in batch:
                self.ack(tup)
        self.anchor([])

    def _fail_all(self) -> None:
        if self.component.auto_fail:
            for batch in self._batches.values():
                for tup in batch:
                    self.fail(tup)


class TimedBatchTask(BatchTask):
    """Processes batches at fixed intervals instead of at ticks."""

    component: TicklessBatchingBolt

    def work(self) -> None:
        session = self.session
        due = monotonic() + self.component.secs_between_batches
        while True:
            try:
                message = session.take(due)
                if message is None:
                    return
                self.handle(message)
            except TimeoutError:
                pass
            if monotonic() >= due:
                session.busy_since = monotonic()
                self.process_batches()
                due = monotonic() + self.component.secs_between_batches

    def tick(self, tup: Tuple) -> None:
        self.ack(tup)
