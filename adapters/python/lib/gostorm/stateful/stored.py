"""What the lists, maps and sets of states have in common."""
from __future__ import annotations

from time import time

from gostorm.errors import StateError
from gostorm.protocol.wire_values import text_of
from gostorm.state import FIXED
from gostorm.stateful.kept_value import checked_text

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable

    from gostorm.state_collections import CollectionState

ABSENT: Any = object()


class Box:
    """A value that can be changed in place. Between handlers it is only JSON text, so no reference to it outlives one."""

    __slots__ = ("text", "value", "next", "is_removed")

    def __init__(self, text: str, value: Any = ABSENT) -> None:
        self.text = text  # what the host has
        self.value = value  # while the handler uses it
        self.next = text  # what the handler has left
        self.is_removed = False  # by the handler that uses it


class Stored:
    """The copy of a collection that the process has for one key. A handler changes it in place; a log of the changes becomes the
    edits for the host, or undoes them. An item is a Box, or a value that can't be changed.

    begin, edits, keep and restore are for the task."""

    __hash__ = None  # type: ignore[assignment]

    def __init__(self, state: CollectionState[Any], path: Callable[[], str], values: Any, expires: float | None) -> None:
        """path: returns the state and the key, for errors. values: from the host, or None. expires: in seconds since 1970."""
        self._state, self._path, self._expires = state, path, expires
        self._fixed = FIXED if state.conversion is None else ()
        self._data: Any = self._loaded(values or ())
        self._log: list[tuple[Any, Any, Any]] | None = None  # place, old and new; None between handlers
        self._boxes: list[Box] = []  # that the handler uses
        self._began_empty = False

    def __len__(self) -> int:
        return len(self._data)

    def __repr__(self) -> str:
        return repr(self.copy()) if self._log is not None else f"<{self._path()}>"

    def copy(self) -> Any:
        """Returns the entries as a list, dict or set."""
        raise NotImplementedError

    def to_json(self) -> Any:
        """Returns what is emitted for the collection."""
        return self.copy()

    def clear(self) -> None:
        """Removes all entries."""
        if self._data:
            self._record(None, self._data, None)
            self._data = self._loaded(())
            for box in self._boxes:
                box.is_removed = True

    def replace(self, values: Any) -> None:
        """Replaces all entries; None: by none."""
        if values is not self:  # as after +=
            values = self._copied(() if values is None else values)
            self.clear()
            self._add_all(values)

    def begin(self) -> None:
        """Called before a handler uses the collection."""
        if self._expires is not None and self._expires <= time():
            self._data, self._expires = self._loaded(()), None
        self._log, self._began_empty = [], not self._data

    def edits(self) -> str:
        """Returns what the handler has changed as JSON text, or "". Raises StateError."""
        for box in self._boxes:
            box.next = "null" if box.is_removed else self._state.text(box.value, self._entry_path)
        edits = []
        for place, old, new in self._log or ():
            if place is None:
                edits.append("[]")
            elif old is not None:
                edits.append(self._edit(place, old, new))
            elif not new.is_removed and new.next != new.text:  # a Box that was read, and changed in place
                edits.append(self._update(place, new.next))
        return f"[{'[],' if self._began_empty else ''}{','.join(edits)}]" if edits else ""

    def keep(self, has_changed: bool) -> None:
        """Ends a handler whose edits are sent."""
        for box in self._boxes:
            box.text = box.next
        if has_changed and self._state.ttl is not None:
            self._expires = time() + self._state.ttl - 0.002  # not after the host, which counts whole milliseconds
        self._end()

    def restore(self) -> None:
        """Undoes what the handler has changed."""
        for place, old, new in reversed(self._log or ()):
            if place is None:
                self._data = old
            elif old is not None:
                self._undo(place, old, new)
        self._end()

    def _end(self) -> None:
        self._log = None
        while self._boxes:
            box = self._boxes.pop()
            box.value, box.is_removed = ABSENT, False

    def _record(self, place: Any, old: Any, new: Any) -> None:
        if self._log is None:
            raise StateError(f"{self._path()} is used after the handler of its tuple has ended: keep a copy instead")
        self._log.append((place, old, new))

    def _item(self, value: Any) -> Any:
        """Returns the item for a value of the handler."""
        if type(value) in self._fixed:
            return value
        box = Box("", value)
        self._boxes.append(box)
        return box

    def _loaded_item(self, value: Any) -> Any:
        return value if type(value) in self._fixed else Box(text_of(value, self._path))

    def _value(self, place: Any, item: Any) -> Any:
        """Returns the value of an item that stays in the collection."""
        if type(item) is not Box:
            return item
        if item.value is ABSENT:
            value = self._state.value(item.text, self._entry_path)
            self._record(place, None, item)
            item.value = value
            self._boxes.append(item)
        return item.value

    def _removed(self, item: Any) -> None:
        if type(item) is Box and item.value is not ABSENT:
            item.is_removed = True

    def _text(self, item: Any) -> str:
        if type(item) is int:
            return str(item)
        return item.next if type(item) is Box else checked_text(item, self._entry_path)

    def _entry_path(self) -> str:
        return f"{self._path()}: an entry"

    def _loaded(self, values: Any) -> Any:
        """Returns _data for values from the host."""
        raise NotImplementedError

    def _copied(self, values: Any) -> Any:
        return list(values)

    def _add_all(self, values: Any) -> None:
        raise NotImplementedError

    def _edit(self, place: Any, old: Any, new: Any) -> str:
        raise NotImplementedError

    def _update(self, place: Any, text: str) -> str:
        raise NotImplementedError

    def _undo(self, place: Any, old: Any, new: Any) -> None:
        raise NotImplementedError
