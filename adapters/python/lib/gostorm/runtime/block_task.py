"""Runs bolts that take blocks: functions of SQL, and steps of flows without state."""
from __future__ import annotations

from itertools import islice, repeat
from time import monotonic

from gostorm.diagnostics.position import Position
from gostorm.errors import EmitError
from gostorm.protocol.block_results import BlockResults, Encoded
from gostorm.protocol.outbox import MAX_DELAY_SECS
from gostorm.runtime.bolt_task import BoltTask
from gostorm.tuple import Tuple

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, Iterator, Sequence

# The clock is read after up to MOST_CALLS calls, as long as these take less than QUICK_SECS together.
MOST_CALLS, QUICK_SECS = 2048, 0.0005


class BlockTask(BoltTask):
    """Answers the rows of blocks in their order. The results of slow calls are sent before the block's end, and the time limit
    applies to each call."""

    def open(self) -> None:
        super().open()
        self.results = BlockResults(self.session, self.dump, self._report)
        self._calls = 1  # between two readings of the clock
        self._check_termination = self.session.on_monitor
        self.session.on_monitor = self._monitor

    def handle(self, message: dict[str, Any]) -> None:
        if "block" not in message:
            return super().handle(message)
        self.results.first = message["first"]
        try:
            return self.handle_block(message)
        except BaseException:
            self._current = self._block_tuple()
            raise
        finally:
            self.results.send()

    def handle_block(self, message: dict[str, Any]) -> None:
        """Adds to results for each row of a block."""
        raise NotImplementedError

    def dump(self, values: Sequence[Any]) -> Encoded:
        """Encodes the values of a result. Raises EmitError."""
        return Encoded(self.collector.dump(values))

    def call_each(self, compute: Callable[[Iterator[Any]], None], rows: Iterator[Any], count: int) -> None:
        """Passes so many rows to a function that adds to results for each, some at a time."""
        sent = before = monotonic()
        while count > 0:
            calls = min(count, self._calls)
            compute(islice(rows, calls))
            count -= calls
            now = self.session.busy_since = monotonic()
            self._calls = min(self._calls + calls, MOST_CALLS) if now - before < QUICK_SECS else 1
            if now - sent >= MAX_DELAY_SECS:
                self.results.send()
                sent = now = self.session.busy_since = monotonic()
            before = now

    def fail_row(self, error: Exception) -> None:
        """Fails the current row."""
        self.results.rows.append(error)
        self.exit_if_fatal(error)

    def _report(self, error: Exception) -> None:
        if isinstance(error, EmitError):
            error.at = error.at or Position.of_origin(self.component.gostorm_origin())
        self.session.error(error, self._block_tuple())

    def _block_tuple(self) -> Tuple:
        return Tuple(str(self.results.first), None, "default", None, [])

    def _monitor(self) -> None:
        """Sends the results before a call that has suddenly become slow."""
        self._check_termination()
        if self.results.rows and not self.results.is_sending():
            self.session.busy_since = self.session.busy_since and monotonic()
            self.results.send()


def rows_of(message: dict[str, Any]) -> Iterator[Sequence[Any]]:
    """Returns the values of each row of a block."""
    values, count = message["block"], message["rows"]
    return zip(*[iter(values)] * (len(values) // count)) if values else repeat((), count)
