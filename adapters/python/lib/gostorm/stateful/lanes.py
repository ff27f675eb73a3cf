"""Orders the calls of a bolt by key."""
from __future__ import annotations

from collections import deque

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Hashable

    from gostorm.stateful.state_table import Entry
    from gostorm.tuple import Tuple

# A task reads no more while the tuples that wait for their turn have this weight. A tuple weighs 1, and 1 more for each
# WEIGHT_BYTES of its values.
MOST_WAITING = 10_000
WEIGHT_BYTES = 2048


class Call:
    """One call of a handler, and what it has emitted. It is about one tuple, or about a batch."""

    def __init__(self, tup: Tuple, is_gathering: bool) -> None:
        self.tuples = [tup]
        self.is_gathering = is_gathering  # whether later tuples of the key join it, so that it can't start yet
        self.weight = 0
        self.entry: Entry | None = None  # the states of the key, while the handler runs
        self.emits: list[Any] | None = []  # None: they were sent, and later ones are not held
        self.timers: list[tuple[str, str, int, float | None]] = []  # the arguments for StateFrame.timer
        self.has_emitted = False
        self.is_refused = False


class Lane:
    """The unanswered calls of one key, oldest first. It holds the states of the key, so the cache may evict them meanwhile."""

    def __init__(self, key: Hashable, entry: Entry, loaded: float) -> None:
        self.key = key
        self.entry = entry
        self.loaded = loaded  # when entry came from the cache, by the monotonic clock
        self.calls: deque[Call] = deque()


class Lanes:
    """The lanes of the keys that have unanswered tuples. Only the first call of a lane runs."""

    def __init__(self) -> None:
        self.by_key: dict[Hashable, Lane] = {}
        self.ready: deque[Lane] = deque()  # their first call can start
        self.weight = 0

    def add(self, lane: Lane, tup: Tuple, gathers: bool, most: int | None = None) -> None:
        """Adds a tuple behind the others of its key. gathers: whether it waits for close_all, together with later ones. most:
        the number of tuples with which a call stops gathering by itself."""
        calls = self.by_key.setdefault(lane.key, lane).calls
        if gathers and calls and calls[-1].is_gathering:
            calls[-1].tuples.append(tup)
        else:
            calls.append(Call(tup, gathers))
            if len(calls) == 1 and not gathers:
                self.ready.append(lane)
                return
        weight = 1 + len(repr(tup._gostorm_row)) // WEIGHT_BYTES
        calls[-1].weight += weight
        self.weight += weight
        if len(calls[-1].tuples) == most:
            self._close(lane)

    def close_all(self) -> None:
        """Lets the calls start that gather tuples."""
        for lane in self.by_key.values():
            self._close(lane)

    def _close(self, lane: Lane) -> None:
        if lane.calls[-1].is_gathering:
            lane.calls[-1].is_gathering = False
            if len(lane.calls) == 1:
                self.ready.append(lane)

    def advance(self, lane: Lane) -> None:
        """Removes the first call of a lane, which has succeeded. The next one waits behind the other ready keys."""
        self.weight -= lane.calls.popleft().weight
        if not lane.calls:
            del self.by_key[lane.key]
        elif not lane.calls[0].is_gathering:
            self.ready.append(lane)

    def remove(self, lane: Lane) -> list[Tuple]:
        """Removes a lane whose first call has failed. Returns the tuples of all its calls, in order."""
        del self.by_key[lane.key]
        self.weight -= sum(call.weight for call in lane.calls)
        return [tup for call in lane.calls for tup in call.tuples]
