"""The states that a task has in its memory."""
from __future__ import annotations

import json
from collections import OrderedDict, deque
from functools import partial
from itertools import compress, count
from json.encoder import encode_basestring_ascii
from operator import itemgetter, not_
from time import monotonic, time

from gostorm.protocol.wire_values import tagged_value_of, text_of, value_of, without_tags
from gostorm.state import FIXED
from gostorm.stateful.kept_value import checked_text

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, Sequence

    from gostorm.protocol.inbox import Inbox
    from gostorm.state import Key, State
    from gostorm.stateful.host_values import HostValues

    Entry = tuple["Held", ...]  # the states of one key, in the order of their declaration

FOREVER = float("inf")
EXPIRES = "gstorm.expires."  # before the name of a state in the values from the host

# Keys of these types are their own keys in a dict. Others are not: True == 1.
_OWN_KEYS = {str, int}


class Held:
    """The value of one state for one key."""

    __slots__ = ("state", "ttl", "key", "put", "value", "kept", "until", "is_used", "is_set")

    def __init__(self, state: State[Any], key: Any, key_text: str) -> None:
        self.state = state
        self.ttl = state.ttl
        self.key = key  # as user code gets it
        self.put = put_of(state.name, key_text)
        self.value: Any = None  # None: there is none
        self.kept: Any = None  # what the host has or will get: the value, or a tuple with its JSON text if it can change
        self.until = FOREVER  # the time from which the host may have forgotten the value
        self.is_used = False  # whether the handler has read or assigned the value
        self.is_set = False

    def load(self, values: dict[str, Any]) -> None:
        """Takes the value from those that the host has for the key."""
        value = values.get(self.state.name)
        self._take(value)
        if value is not None and self.ttl is not None:
            expires = values.get(EXPIRES + self.state.name)  # without it, the host is asked again for the next frame
            self.until = 0 if expires is None else monotonic() + expires / 1000 - time()

    def _take(self, value: Any) -> None:
        if type(value) in FIXED:
            self.value = self.kept = value
        else:
            self.kept = (text_of(value, self.path),)
            self.value = without_tags(value, self.kept[0])

    def to_keep(self) -> Any:
        """Returns the value as it is to be kept. Raises StateError if JSON can't represent it."""
        return kept_form(self.value, self.path)

    def restore(self) -> None:
        """Forgets what the handler has done to the value."""
        self.value = tagged_value_of(self.kept[0]) if type(self.kept) is tuple else self.kept
        self.is_used = self.is_set = False

    def key_text(self) -> str:
        """Returns the key as JSON text."""
        return self.put[len(self.state.name) + 4:]

    def path(self) -> str:
        return path_of(self.put)


class HeldObject(Held):
    """The value of a state with a conversion. It is converted when a handler uses it, so that an error only fails that tuple."""

    __slots__ = ()

    def _take(self, value: Any) -> None:
        self.kept = None if value is None else (text_of(value, self.path),)

    def stored(self) -> Any:
        """Returns what the host has."""
        return self.state.value(self.kept[0], self.path)

    def to_keep(self) -> Any:
        return None if self.value is None else (self.state.text(self.value, self.path),)

    def restore(self) -> None:
        self.value = None
        self.is_used = self.is_set = False


class HeldCollection(Held):
    """A list, map or set. The value is a Stored."""

    __slots__ = ()

    def load(self, values: dict[str, Any]) -> None:
        state: Any = self.state
        expires = values.get(EXPIRES + state.name)
        self.value = state.stored(state, partial(path_of, self.put), values.get(state.name), expires and expires / 1000)

    def restore(self) -> None:
        self.value.restore()
        self.is_used = False


class Edits:
    """Stands for a HeldCollection in one change. A frame has only the last change of a Held, but needs all edits."""

    __slots__ = ("put",)

    def __init__(self, put: str) -> None:
        self.put = put


def kept_form(value: Any, path: Callable[[], str]) -> Any:
    """Returns a value as Held.kept has it. Raises StateError if JSON can't represent it."""
    kind = type(value)
    if kind is int or value is None or kind is str and value.isascii() or kind is float and value - value == 0:
        return value
    text = checked_text(value, path)
    return value if kind in FIXED else (text,)


def put_of(name: str, key: str) -> str:
    """Returns the beginning of a change in a message. key: as JSON text."""
    return f'["{name}",{key}'


def path_of(put: str) -> str:
    """Returns how errors name the value of a change that begins so."""
    name, key = json.loads(put + "]")
    return f"the state {name} of the key {json.dumps(key)}"


def changes_of(entry: Entry) -> list[tuple[Any, Any]]:
    """Returns what the handler has changed, each with the value as it is to be kept. Raises StateError."""
    changes: list[tuple[Any, Any]] = []
    edited: tuple[tuple[Held, str], ...] = ()
    for held in entry:
        if held.is_used:
            if type(held) is HeldCollection:
                edited += ((held, held.value.edits()),)
            elif held.is_set or held.value is not held.kept:
                kept = held.to_keep()
                if held.is_set or kept != held.kept:
                    changes.append((held, kept))
                held.is_set = False
            held.is_used = False
    for held, kept in changes:
        held.kept = kept
        if held.ttl is not None:
            held.until = FOREVER if kept is None else monotonic() + held.ttl
    for held, edits in edited:
        held.value.keep(bool(edits))
        if edits:
            changes.append((Edits(held.put), (edits,)))
    return changes


class StateTable:
    """The entries of the keys that were used last. Others are asked for when a tuple needs them."""

    def __init__(self, states: Sequence[State[Any]], size: int, host: HostValues, inbox: Inbox) -> None:
        """size: the number of keys. inbox: says when to evict."""
        self._states = states
        self._types = [HeldCollection if state.collection else HeldObject if state.conversion else Held for state in states]
        self._size = size
        self._host = host
        self._ends = any(state.ttl is not None for state in states)
        self._entries: OrderedDict[Key, Entry] = OrderedDict()  # those that were used longest ago come first
        self._older: OrderedDict[Key, Entry] = OrderedDict()  # those that were not used since the last eviction
        self._inbox = inbox
        self._evictions = 0

    def evict(self) -> None:
        """Removes the entries that were not used since the last eviction, if the host has asked for another one."""
        asked = self._inbox.evictions
        if asked != self._evictions:
            self._host.has_dropped |= bool(self._older)
            self._evictions, self._older, self._entries = asked, self._entries, OrderedDict()

    def clear(self) -> None:
        """Forgets all entries."""
        self._host.has_dropped |= bool(self._entries or self._older)
        self._entries.clear()
        self._older.clear()

    def entries(self, keys: Sequence[Key]) -> list[Entry]:
        """Returns the entries of keys."""
        self.evict()
        if self._ends:
            self._forget_ended(keys)
        entries = self._entries
        found: list[Any] = list(map(entries.get, keys))
        if not all(found):
            missing = list(compress(count(), map(not_, found)))
            self._load(list(dict.fromkeys([keys[place] for place in missing])))
            for place in missing:
                found[place] = entries[keys[place]]
            while self._older and len(entries) + len(self._older) > self._size:
                self._host.has_dropped = True
                self._older.popitem(last=False)
        if len(entries) >= self._size:  # the order only matters when the cache is full
            deque(map(entries.move_to_end, keys), 0)
        while len(entries) > self._size:
            self._host.has_dropped = True
            entries.popitem(last=False)
        return found

    def _load(self, keys: Sequence[Key]) -> None:
        if self._older:
            self._entries.update((key, self._older.pop(key)) for key in keys if key in self._older)
            if self._ends:
                self._forget_ended(keys)
            keys = [key for key in keys if key not in self._entries]
            if not keys:
                return
        texts = [key_text(key) for key in keys]
        for key, text, values in zip(keys, texts, self._host.of(texts)):
            self._entries[key] = self._entry(key, text, values)

    def _entry(self, key: Key, text: str, values: dict[str, Any]) -> Entry:
        parts = [key] if type(key) in _OWN_KEYS else value_of(text)
        shown = parts[0] if len(parts) == 1 else parts
        entry = tuple([kind(state, shown, text) for kind, state in zip(self._types, self._states)])
        for held in entry:
            if values or type(held) is HeldCollection:
                held.load(values)
        return entry

    def _forget_ended(self, keys: Sequence[Key]) -> None:
        now = monotonic()
        for key in set(keys):
            if any(held.until <= now for held in self._entries.get(key, ())):
                self._host.has_dropped = True
                del self._entries[key]


def keys_of(fields: Sequence[str], key_fields: Sequence[str]) -> Callable[[Sequence[Any]], Sequence[Key]]:
    """Returns a function that returns the keys of tuples. fields: those of the tuples. key_fields: by which they are grouped. The
    key of one field is its value, if that is a text or an integer. Other values have keys that are equal if the host takes them
    for equal."""
    if not key_fields:
        return lambda rows: [()] * len(rows)
    if len(key_fields) > 1:
        take = itemgetter(*map(fields.index, key_fields))
        return lambda rows: [tuple(map(_own_key, take(row))) for row in rows]
    first = itemgetter(fields.index(key_fields[0]))

    def keys(rows: Sequence[Any]) -> Sequence[Key]:
        values = rows if type(rows[0]) is str else list(map(first, rows))
        return values if _OWN_KEYS.issuperset(map(type, values)) else list(map(_own_key, values))

    return keys


def key_of(values: Sequence[Any]) -> Key:
    """Returns the key that has these values."""
    return _own_key(values[0]) if len(values) == 1 else tuple(map(_own_key, values))


def key_text(key: Key) -> str:
    """Returns a key as JSON text: an array of values."""
    if type(key) is str:
        return f"[{encode_basestring_ascii(key)}]"
    parts = key if type(key) is tuple and len(key) != 1 else (key,)
    return f"[{','.join(part[0] if type(part) is tuple else json.dumps(part) for part in parts)}]"


def _own_key(value: Any) -> Key:
    if type(value) in _OWN_KEYS:
        return value  # type: ignore[no-any-return]
    if type(value) is float and value.is_integer():
        return int(value)
    return (json.dumps(_normal(json.loads(text_of(value, lambda: "the key"))), separators=(",", ":"), sort_keys=True),)


def _normal(value: Any) -> Any:
    """Returns a value in which numbers without a fraction are integers."""
    if type(value) is float and value.is_integer():
        return int(value)
    if isinstance(value, list):
        return [_normal(inner) for inner in value]
    return {key: _normal(inner) for key, inner in value.items()} if isinstance(value, dict) else value
