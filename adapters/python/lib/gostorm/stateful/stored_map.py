"""The values of a MapState and a SetState."""
from __future__ import annotations

from collections import OrderedDict
from itertools import count
from typing import AbstractSet, Any, Iterable, Iterator, MutableMapping, MutableSet, TypeVar

from gostorm.errors import StateError
from gostorm.stateful.kept_value import checked_text
from gostorm.stateful.stored import ABSENT, Stored

T = TypeVar("T")

_ranks = count()


class _Keyed(Stored):
    """Has an entry for each name: a rank, by which restore finds the order of insertion again, and an item."""

    def __iter__(self) -> Iterator[Any]:
        names: Iterator[Any] = iter(self._data)
        return names

    def __reversed__(self) -> Iterator[Any]:
        names: Iterator[Any] = reversed(self._data)
        return names

    def __contains__(self, name: object) -> bool:
        return name in self._data

    def restore(self) -> None:
        has_deleted = any(new is ABSENT for _, _, new in self._log or ())
        super().restore()
        if has_deleted:
            self._data = OrderedDict(sorted(self._data.items(), key=lambda pair: pair[1][0]))

    def _put(self, name: Any, item: Any) -> None:
        old = self._data.get(name, ABSENT)
        self._record(name, old, item)
        if old is ABSENT:
            self._data[name] = next(_ranks), item
        else:
            self._removed(old[1])
            self._data[name] = old[0], item

    def _delete(self, name: Any) -> None:
        self._record(name, self._data[name], ABSENT)
        self._removed(self._data.pop(name)[1])

    def _name(self, name: Any) -> str:
        return checked_text(name, self._entry_path)

    def _edit(self, place: Any, old: Any, new: Any) -> str:
        return f"[{self._name(place)}]" if new is ABSENT else self._update(place, self._text(new))

    def _update(self, place: Any, text: str) -> str:
        return f"[{self._name(place)},{text}]"

    def _undo(self, place: Any, old: Any, new: Any) -> None:
        if old is ABSENT:
            del self._data[place]
        else:
            self._data[place] = old


class StoredMap(_Keyed, MutableMapping[str, T]):
    """A dict whose changes are stored one by one."""

    def __getitem__(self, key: str) -> T:
        if key not in self._data and self._state.default is not None:
            self[key] = self._state.default()
        return self._value(key, self._data[key][1])  # type: ignore[no-any-return]

    def __setitem__(self, key: str, value: T) -> None:
        if type(key) is not str:
            raise StateError(f"{self._path()} can't have the key {key!r:.100}: the keys of a map are strings, so use str(key)")
        self._put(key, self._item(value))

    def __delitem__(self, key: str) -> None:
        self._delete(key)

    def __or__(self, other: Any) -> dict[str, T]:
        return {**self, **other}

    def __ior__(self, other: Any) -> StoredMap[T]:
        self.update(other)
        return self

    def copy(self) -> dict[str, T]:
        return dict(self)

    def get(self, key: str, default: Any = None) -> Any:
        return self[key] if key in self._data else default

    def setdefault(self, key: str, default: Any = None) -> Any:
        if key not in self._data:
            self[key] = default
        return self[key]

    def pop(self, key: str, default: Any = ABSENT) -> Any:
        if key not in self._data and default is not ABSENT:
            return default
        value = self._value(key, self._data[key][1])
        self._delete(key)
        return value

    def popitem(self) -> tuple[str, T]:
        for key in reversed(self._data):
            return key, self.pop(key)
        raise KeyError("popitem(): dictionary is empty")

    def _loaded(self, values: Any) -> Any:
        return OrderedDict([(key, (next(_ranks), self._loaded_item(value))) for key, value in values])

    def _copied(self, values: Any) -> Any:
        return dict(values)

    def _add_all(self, values: Any) -> None:
        self.update(values)


class StoredSet(_Keyed, MutableSet[Any]):
    """A set whose changes are stored one by one."""

    def copy(self) -> set[Any]:
        return set(self)

    def to_json(self) -> list[Any]:
        return list(self)

    def add(self, value: Any) -> None:
        if type(value) is not str and type(value) is not int:
            raise StateError(f"{self._path()} can't have the member {value!r:.100}: a set has only strings and integers")
        if value not in self._data:
            self._put(value, True)

    def discard(self, value: Any) -> None:
        if value in self._data:
            self._delete(value if type(value) is str else int(value))  # 1.0 and True are equal to 1

    def update(self, *others: Iterable[Any]) -> None:
        """Adds the members of others."""
        for value in [value for other in others for value in other]:
            self.add(value)

    def difference_update(self, *others: Iterable[Any]) -> None:
        """Removes the members of others."""
        for value in [value for other in others for value in other]:
            self.discard(value)

    def intersection_update(self, *others: Iterable[Any]) -> None:
        """Removes the members that are not in all others."""
        self.difference_update(self.difference(self.intersection(*others)))

    def union(self, *others: Iterable[Any]) -> set[Any]:
        """See set.union."""
        return set(self).union(*others)

    def intersection(self, *others: Iterable[Any]) -> set[Any]:
        """See set.intersection."""
        return set(self).intersection(*others)

    def difference(self, *others: Iterable[Any]) -> set[Any]:
        """See set.difference."""
        return set(self).difference(*others)

    def issubset(self, other: Iterable[Any]) -> bool:
        """See set.issubset."""
        return self <= set(other)

    def issuperset(self, other: Iterable[Any]) -> bool:
        """See set.issuperset."""
        return all(value in self for value in other)

    @classmethod
    def _from_iterable(cls, values: Iterable[Any]) -> AbstractSet[Any]:
        return set(values)

    def _loaded(self, values: Any) -> Any:
        return OrderedDict([(value, (next(_ranks), True)) for value in values])

    def _add_all(self, values: Any) -> None:
        self.update(values)
