"""Runs batching bolts."""
from __future__ import annotations

from time import monotonic

from gostorm.describe.durations import seconds_of
from gostorm.runtime.batch_rows import BatchRows
from gostorm.runtime.bolt_task import BoltTask

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Hashable

    from gostorm.batching_bolt import BatchingBolt, TicklessBatchingBolt
    from gostorm.tuple import Tuple


class BatchTask(BoltTask):
    """Collects tuples by group key. The bolt processes a group when it is full, after some ticks or its longest wait, and
    at the end of the input."""

    component: BatchingBolt

    def open(self) -> None:
        super().open()
        self._batches: dict[Hashable, list[Tuple]] = {}
        self._due: dict[Hashable, float] = {}  # with max_wait_secs: when the wait of each group ends, the earliest first
        self._ticks = 0
        self._rows = BatchRows(self)
        self.session.keeps_tuples = lambda: bool(self._batches)

    def work(self) -> None:
        if self.component.max_wait_secs is None:
            return super().work()
        while self._handle_next(next(iter(self._due.values()), None)):
            self._process_due()
        return None

    def _process_due(self) -> None:
        """Processes the groups whose wait has ended."""
        while self._due:
            key, due = next(iter(self._due.items()))
            if due > monotonic():
                return
            self._process_group(key)

    def _handle_next(self, deadline: float | None) -> bool:
        """Handles the next message, if it arrives by the deadline. Returns False at the end of the input."""
        try:
            message = self.session.take(deadline)
        except TimeoutError:
            return True
        if message is not None:
            self.handle(message)
        return message is not None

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
        component = self.component
        key = component.group_key(tup)
        batch = self._batches.setdefault(key, [])
        batch.append(tup)
        self.anchor([])
        if len(batch) == component.max_batch_size:
            self._process_group(key)
            self._process_due()  # one message can have the tuples of many batches
        elif len(batch) == 1 and component.max_wait_secs is not None:
            self._due[key] = monotonic() + seconds_of(component.max_wait_secs)

    def tick(self, tup: Tuple) -> None:
        self._ticks += 1
        if (self._ticks >= self.component.ticks_between_batches + self.component._gostorm_extra_ticks and self._batches
                and self.component.max_wait_secs is None):
            self._ticks = 0
            self.process_batches()
        self.ack(tup)

    def finish_work(self) -> None:
        self.process_batches()

    def process_batches(self) -> None:
        """Has the bolt process all collected tuples. If one group fails, the others are still processed, unless the exception
        ends the process. Then they fail too."""
        while self._batches:
            self._process_group(next(iter(self._batches)))

    def _process_group(self, key: Hashable) -> None:
        batch = self._batches.pop(key)
        self._due.pop(key, None)
        self.session.busy_since = monotonic()  # each group is a call with its own time limit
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
        output = self.result_of(self.component.process_batch(key, batch))
        if output is not None and self._emitted:
            self.warn_of_ignored_result(self.component.process_batch)
        elif output is not None:
            for row in self._rows.of(output):
                self.emit_output(row, self.component.process_batch)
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
        if self.component.max_wait_secs is not None:
            return super().work()
        due = monotonic() + seconds_of(self.component.secs_between_batches)
        while self._handle_next(due):
            if monotonic() >= due:
                self.process_batches()
                due = monotonic() + seconds_of(self.component.secs_between_batches)
        return None

    def tick(self, tup: Tuple) -> None:
        self.ack(tup)
