"""The value of a ListState."""
from __future__ import annotations

import operator
from collections import deque
from typing import Any, Callable, Iterable, Iterator, MutableSequence, TypeVar, overload

from gostorm.stateful.stored import Stored

T = TypeVar("T")


class StoredList(Stored, MutableSequence[T]):
    """A list whose changes are stored one by one. Inserting or deleting costs more with the distance to the nearer end."""

    _version = 0  # counts changes, for iterators

    @overload
    def __getitem__(self, index: int) -> T: ...

    @overload
    def __getitem__(self, index: slice) -> list[T]: ...

    def __getitem__(self, index: Any) -> Any:
        if isinstance(index, slice):
            return [self._value(at, self._data[at]) for at in range(*index.indices(len(self)))]
        index = self._index(index)
        return self._value(index, self._data[index])

    def __setitem__(self, index: Any, value: Any) -> None:
        if not isinstance(index, slice):
            return self._splice(self._index(index), 1, (value,))
        places, values = range(*index.indices(len(self))), list(value)
        if places.step == 1:
            return self._splice(places.start, len(places), values)
        if len(values) != len(places):
            raise ValueError(f"attempt to assign sequence of size {len(values)} to extended slice of size {len(places)}")
        for at, each in zip(places, values):
            self._splice(at, 1, (each,))

    def __delitem__(self, index: Any) -> None:
        if not isinstance(index, slice):
            return self._splice(self._index(index), 1, ())
        places = range(*index.indices(len(self)))
        if places.step == 1:
            return self._splice(places.start, len(places), ())
        for at in sorted(places, reverse=True):
            self._splice(at, 1, ())

    def __iter__(self) -> Iterator[T]:
        index, data, version = 0, self._data, self._version
        for item in data:
            yield self._value(index, item)
            index += 1
            if version != self._version or data is not self._data:
                break  # the loop has changed the list, which an iterator of a deque does not allow
        while index < len(self._data):
            yield self._value(index, self._data[index])
            index += 1

    def __eq__(self, other: object) -> bool:
        return isinstance(other, (list, StoredList)) and len(self) == len(other) and list(self) == list(other)

    def __add__(self, other: Iterable[T]) -> list[T]:
        return [*self, *other]

    def __radd__(self, other: Iterable[T]) -> list[T]:
        return [*other, *self]

    def copy(self) -> list[T]:
        return list(self)

    def append(self, value: T) -> None:
        self._splice(len(self._data), 0, (value,))

    def appendleft(self, value: T) -> None:
        """Adds an item before the first one."""
        self._splice(0, 0, (value,))

    def popleft(self) -> T:
        """Removes the first item and returns it."""
        return self.pop(0)

    def extend(self, values: Iterable[T]) -> None:
        values = list(values)
        self._splice(len(self._data), 0, values)

    def insert(self, index: int, value: T) -> None:
        self[index:index] = (value,)

    def reverse(self) -> None:
        self.replace(list(self)[::-1])

    def sort(self, *, key: Callable[[T], Any] | None = None, reverse: bool = False) -> None:
        """Sorts the items, as list.sort does. All of them are stored again."""
        values: list[Any] = list(self)
        values.sort(key=key, reverse=reverse)
        self.replace(values)

    def _index(self, index: Any) -> int:
        at, size = operator.index(index), len(self._data)
        if not -size <= at < size:
            raise IndexError(f"{self._path()} has {size} items: the index {at} is out of range")
        return at % size

    def _splice(self, index: int, count: int, values: Any) -> None:
        if count or values:
            old: list[Any] = []
            new = [self._item(value) for value in values]
            self._record(index, old, new)
            old += self._exchange(index, count, new)
            for item in old:
                self._removed(item)

    def _exchange(self, index: int, count: int, new: list[Any]) -> list[Any]:
        """Replaces items and returns the old ones."""
        data = self._data
        self._version += 1
        if count == len(new) == 1:
            old, data[index] = [data[index]], new[0]
            return old
        after = len(data) - index - count
        data.rotate(after)
        old = [data.pop() for _ in range(count)][::-1] if count else []
        data.extend(new)
        data.rotate(-after)
        return old

    def _loaded(self, values: Any) -> Any:
        return deque(map(self._loaded_item, values))

    def _add_all(self, values: Any) -> None:
        self.extend(values)

    def _edit(self, place: Any, old: Any, new: Any) -> str:
        return f"[{','.join([str(place), str(len(old)), *map(self._text, new)])}]"

    def _update(self, place: Any, text: str) -> str:
        return f"[{place},1,{text}]"

    def _undo(self, place: Any, old: Any, new: Any) -> None:
        self._exchange(place, len(new), old)
