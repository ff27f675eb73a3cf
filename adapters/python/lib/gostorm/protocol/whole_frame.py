"""A frame that has all that came of a call of the component, or nothing."""
from __future__ import annotations

from itertools import chain, compress
from json import JSONEncoder

from gostorm.protocol.batch_frame import LIMIT, NOBODY, BatchFrame, taken
from gostorm.protocol.columns import formatted, placeholder

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, Sequence

    from gostorm.protocol.batch_frame import _Head

_encode = JSONEncoder(check_circular=False, separators=(",", ":")).encode


class WholeFrame(BatchFrame):
    """Holds back emits until finish is called. Only then take returns them, together with what finish was given.

    finish extends finished once. So another thread that calls take gets all of it or nothing, without a lock. While is_running is
    false, no call runs whose emits have to wait: take then returns them to the thread that adds.
    """

    results = 1  # the number of results that finish takes

    def __init__(self, full: Callable[[], None], is_mine: Callable[[], bool]) -> None:
        """is_mine: reports whether the current thread is the one that adds."""
        super().__init__(full)
        self.is_running = False
        self._is_mine = is_mine
        # For each call of finish the emits, and then the results. A tuple in place of the emits has the plain values of the only
        # emit, which is encoded together with others. The first result is then the number of the handled tuple.
        self.finished: list[Any] = []
        self.finished_size = 0  # in characters
        # The plain values of the running call's first emit, if they are not encoded yet. They precede the rows.
        self.first_emit: tuple[Any, ...] | None = None

    def emit(self, group: str, head: _Head, values: str) -> None:
        if not self.rows:
            self.begin(None)
        super().emit(group, head, values)

    def finish(self, *results: Any) -> None:
        """Adds the emits since the last call, and results for the method more."""
        self.finished += (self.cut(), *results)
        if self.finished_size >= LIMIT:
            self.full()

    def has_emits(self) -> bool:
        """Reports whether there are emits since the last call of finish."""
        return any(row for _, row in self.rows)

    def drop(self) -> None:
        """Forgets the emits since the last call of finish."""
        self.size = 0
        self.first_emit = None
        self.cut()

    def is_empty(self) -> bool:
        return not (self.finished or self.fails or self._takes_all() and self.has_emits())

    def take(self, sync: bool = False) -> str:
        self.finished_size = 0
        finished, fails = taken(self.finished), taken(self.fails)
        width = 1 + self.results
        emits, numbers = finished[::width], finished[1::width]
        acks, more = self.more(*[finished[index::width] for index in range(1, width)]) if finished else ([], "")
        if self._takes_all() and self.rows:
            self.size = 0
            emits.append(self._take_rows())
            numbers.append(None)
        if not all(emits):
            emits, numbers = list(filter(None, emits)), list(compress(numbers, emits))
        kinds = set(map(type, emits))
        if kinds == {tuple}:
            return self.message([], fails, acks, f',"emits":[{{"tuples":{_plain_emits(numbers, emits)}}}]{more}', sync)
        if tuple in kinds:
            emits = [[_row(number, each)] if type(each) is tuple else each for number, each in zip(numbers, emits)]
        return self.message(list(chain.from_iterable(emits)), fails, acks, more, sync)

    def more(self, *results: list[Any]) -> tuple[list[int], str]:
        """Returns what results add to a message: the acked tuples, and other keys and values as in BatchFrame.message. results: a
        list for each of the results that finish was given."""
        raise NotImplementedError

    def _takes_all(self) -> bool:
        return not self.is_running and self._is_mine()

    def cut(self) -> list[Any]:
        """Removes the emits since the last call and returns them, for finished. No caller may hold a row."""
        rows = self.rows
        self.rows = []  # the next emit begins a row
        self.head = NOBODY
        self.finished_size += self.size
        self.size = 0
        return rows

    def cut_all(self, number: int) -> Sequence[Any]:
        """Does what cut does, and includes first_emit. number: that of the call's tuple."""
        first, self.first_emit = self.first_emit, None
        if first is None:
            return self.cut()
        return [_row(number, first), *self.cut()] if self.rows else first


def _row(anchor: int, values: tuple[Any, ...]) -> tuple[int, list[str]]:
    """Returns the row of one emit with plain values."""
    return anchor, [_encode(values)[1:-1]]


def _plain_emits(anchors: list[int], rows: list[tuple[Any, ...]]) -> str:
    """Returns the member tuples of a message, for one row of each anchor."""
    columns = list(zip(*rows))
    formats = list(filter(None, map(placeholder, columns)))
    if len(formats) < len(columns):
        return _encode(list(zip(anchors, rows)))
    return f"[{formatted('[%d,[' + ','.join(formats) + ']]', anchors, *columns)}]"
