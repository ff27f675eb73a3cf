"""The cache of a step that gets its state as an argument, and returns the new one."""
from __future__ import annotations

from itertools import filterfalse

from gostorm.protocol.wire_values import text_of, without_tags
from gostorm.state import FIXED
from gostorm.stateful.state_table import key_text

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Sequence

    from gostorm.protocol.inbox import Inbox
    from gostorm.state import Key
    from gostorm.stateful.host_values import HostValues


class ValueCache:
    """Has the bare values of one state. Unlike StateTable it need not see what a handler does with them, so a key takes
    a fraction of the memory, and of the processor's cache."""

    def __init__(self, name: str, size: int, host: HostValues, inbox: Inbox) -> None:
        """name: that of the state. See StateTable for the others."""
        self._name = name
        self._size = size
        self._host = host
        self._inbox = inbox
        self._evictions = 0
        self._recent: dict[Key, Any] = {}
        self._older: dict[Key, Any] = {}  # those that were not used since the last eviction

    def values(self, keys: Sequence[Key]) -> dict[Key, Any]:
        """Returns a dict that has at least these keys; None: a key has no value. The caller assigns the new values to it."""
        self.evict()
        recent, older = self._recent, self._older
        missing = list(dict.fromkeys(filterfalse(recent.__contains__, keys)))
        if older:
            recent.update((key, older.pop(key)) for key in missing if key in older)
            missing = list(filterfalse(recent.__contains__, missing))
        if missing:
            self._load(missing)
        return recent

    def evict(self) -> None:
        """Does as StateTable.evict, and keeps the number of keys within the limit."""
        asked = self._inbox.evictions
        if asked != self._evictions or len(self._recent) > self._size:
            self._host.has_dropped |= bool(self._older)
            self._evictions, self._older, self._recent = asked, self._recent, {}
        while self._older and len(self._older) + len(self._recent) > self._size:
            self._host.has_dropped = True
            self._older.popitem()

    def restore(self, key: Key) -> None:
        """Forgets what a failed call has done to the value of a key."""
        if type(self._recent[key]) not in FIXED:
            self._host.has_dropped = True
            self._load([key])

    def clear(self) -> None:
        """Forgets all values."""
        self._host.has_dropped |= bool(self._recent or self._older)
        self._recent, self._older = {}, {}

    def _load(self, keys: list[Key]) -> None:
        if self._host.has_none:
            self._recent.update(dict.fromkeys(keys))
            return
        for key, values in zip(keys, self._host.of(list(map(key_text, keys)))):
            value = values.get(self._name)
            self._recent[key] = value if type(value) in FIXED else without_tags(value, text_of(value, str))
