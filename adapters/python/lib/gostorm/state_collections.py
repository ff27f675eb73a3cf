"""Lists, maps and sets as state."""
from __future__ import annotations

from typing import TYPE_CHECKING, Any, Callable, ClassVar, TypeVar, overload

from gostorm.state import Migrations, State
from gostorm.stateful.conversion import is_convertible
from gostorm.stateful.stored import Stored
from gostorm.stateful.stored_list import StoredList
from gostorm.stateful.stored_map import StoredMap, StoredSet

if TYPE_CHECKING:
    from gostorm.describe.durations import Duration

C = TypeVar("C", bound=Stored)
T = TypeVar("T")


class CollectionState(State[C]):
    """A state that is stored entry by entry, so that an update costs the same whatever its size. Assigning a value replaces all
    entries; None or del removes them."""

    stored: ClassVar[type[Stored]]
    default: Callable[[], Any] | None = None

    def __init__(self, of: Any, ttl: Duration | None, version: int | None = None, migrate: Migrations | None = None) -> None:
        super().__init__(self._unattached, ttl, version=version, migrate=migrate)
        self._declare_class(of)

    def __set__(self, bolt: Any, value: Any) -> None:
        self.__get__(bolt, type(bolt)).replace(value)

    def in_task(self, index: int, is_handling: Callable[[], bool]) -> property:
        """See State.in_task."""

        def get(bolt: Any) -> Any:
            entry = bolt._gostorm_entry
            if entry is None or not is_handling():
                return self.__get__(bolt, type(bolt))
            held = entry[index]
            if not held.is_used:
                held.is_used = True
                held.value.begin()
            return held.value

        return property(get, lambda bolt, value: get(bolt).replace(value), lambda bolt: get(bolt).clear())

    def _unattached(self) -> Any:
        collection = self.stored(self, lambda: f"the state {self.name}", None, None)
        collection.begin()
        return collection


class ListState(CollectionState[StoredList[T]]):
    """A list for each key. It has the methods of list, and appendleft and popleft.

        class Cart(Bolt):
            items = ListState(ttl=7200)

            def process(self, tup):
                self.items.append(tup.item)

    of: the class of the items, see State. ttl: the seconds after its last change at which the whole list expires.
    version, migrate: see State. A migration gets the whole list.
    """

    collection, stored = "list", StoredList

    @overload
    def __init__(self: ListState[Any], of: None = None, *, ttl: Duration | None = None,
                 version: int | None = None, migrate: Migrations | None = None) -> None: ...

    @overload
    def __init__(self, of: type[T], *, ttl: Duration | None = None,
                 version: int | None = None, migrate: Migrations | None = None) -> None: ...

    def __init__(self, of: Any = None, *, ttl: Duration | None = None,
                 version: int | None = None, migrate: Migrations | None = None) -> None:
        super().__init__(of, ttl, version, migrate)


class MapState(CollectionState[StoredMap[T]]):
    """A dict for each key. Its own keys are strings.

    default: called for the value of a missing key, as in a defaultdict: MapState(default=int). The others: see ListState.
    """

    collection, stored = "map", StoredMap

    @overload
    def __init__(self: MapState[Any], of: None = None, *, default: Callable[[], Any] | None = None,
                 ttl: Duration | None = None, version: int | None = None, migrate: Migrations | None = None) -> None: ...

    @overload
    def __init__(self, of: type[T], *, default: Callable[[], T] | None = None, ttl: Duration | None = None,
                 version: int | None = None, migrate: Migrations | None = None) -> None: ...

    def __init__(self, of: Any = None, *, default: Any = None, ttl: Duration | None = None,
                 version: int | None = None, migrate: Migrations | None = None) -> None:
        if default is not None and not callable(default):
            raise TypeError(f"default takes a function that makes the value of a missing key, such as lambda: {default!r}")
        super().__init__(default if of is None and is_convertible(default) else of, ttl, version, migrate)
        self.default = default


class SetState(CollectionState[StoredSet]):
    """A set of strings and integers for each key, in the order of insertion. The options: see ListState."""

    collection, stored = "set", StoredSet

    def __init__(self, *, ttl: Duration | None = None,
                 version: int | None = None, migrate: Migrations | None = None) -> None:
        super().__init__(None, ttl, version, migrate)
