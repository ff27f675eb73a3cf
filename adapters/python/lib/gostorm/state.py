"""What bolts remember by key."""
from __future__ import annotations

from typing import Any, Callable, Generic, Mapping, TypeVar, get_origin, overload

from gostorm.describe.durations import seconds_of
from gostorm.errors import StateError
from gostorm.protocol.wire_values import tagged_value_of
from gostorm.stateful.conversion import conversion_of, is_convertible
from gostorm.stateful.kept_value import checked_text

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Union

    from gostorm.describe.durations import Duration

    Key = Union[str, int, tuple[Any, ...]]

T = TypeVar("T")

# Functions that convert a stored value to the next version, by the version that they read.
Migrations = Mapping[int, Callable[[Any], Any]]

# Types whose values can't be changed, and come back as they were.
FIXED = frozenset((str, int, float, bool, type(None)))


class State(Generic[T]):
    """A value that a bolt remembers for each key. The key of a tuple is the value of the field by which the bolt is grouped.

        class Cart(Bolt):
            outputs = ["user", "items"]
            items = State(list, ttl=7200)

            def process(self, tup):
                self.items.append(tup.item)
                self.emit([self.key, len(self.items)])

    make: called for the value of a new key; default: None. ttl: after how many seconds without a change the value is forgotten.
    gstorm keeps the values, so they outlive the process. They are text, numbers, booleans, decimals, times, lists, and dicts
    with strings as keys. None or `del self.items` deletes the value.

    of: the class of the values, if they are other objects; default: make. It is a dataclass, whose annotations say how its fields
    are converted, or a pydantic model, or has a method to_state and a class method from_state. For large collections see
    ListState, MapState and SetState.

    version, migrate: the version of the values (default: 1), and for each earlier one a function that converts a stored value
    to the next version: State(Total, version=2, migrate={1: lambda cents: Total(cents)}).

    If process raises, what it has changed is forgotten, and it gets the same tuple again. Other methods and threads can't use
    states. On an object that no gstorm runs, as in a unit test, a state is an attribute like any other.
    """

    collection: str | None = None  # its kind, if it is stored entry by entry

    @overload
    def __init__(self: State[Any], *, of: type, ttl: Duration | None = None,
                 version: int | None = None, migrate: Migrations | None = None) -> None: ...

    @overload
    def __init__(self: State[Any], make: None = None, ttl: Duration | None = None, *,
                 version: int | None = None, migrate: Migrations | None = None) -> None: ...

    @overload
    def __init__(self: State[list[Any]], make: type[list[Any]], ttl: Duration | None = None, *,
                 version: int | None = None, migrate: Migrations | None = None) -> None: ...

    @overload
    def __init__(self: State[dict[str, Any]], make: type[dict[Any, Any]], ttl: Duration | None = None, *,
                 version: int | None = None, migrate: Migrations | None = None) -> None: ...

    @overload
    def __init__(self, make: Callable[[], T], ttl: Duration | None = None, *, of: type[T] | None = None,
                 version: int | None = None, migrate: Migrations | None = None) -> None: ...

    def __init__(self, make: Any = None, ttl: Duration | None = None, *, of: Any = None,
                 version: int | None = None, migrate: Migrations | None = None) -> None:
        if make is not None and not callable(make):
            raise TypeError(f"State takes a function that makes the value of a new key, such as State(lambda: {make!r})")
        self.make = make or _none
        self.ttl: float | None = seconds_of(ttl)
        self.name = ""
        self._declare_class(make if of is None and is_convertible(make) else of)
        self.version, self.migrate = version, migrate or {}
        self._version_options = version_options(version, migrate)

    def __set_name__(self, owner: type, name: str) -> None:
        self.name = name

    @overload
    def __get__(self, bolt: None, owner: type) -> State[T]: ...

    @overload
    def __get__(self, bolt: object, owner: type) -> T: ...

    def __get__(self, bolt: Any, owner: Any = None) -> Any:
        if bolt is None:
            return self
        attributes = self._outside(bolt)
        if attributes.get(self.name) is None:
            attributes[self.name] = self.make()
        return attributes[self.name]

    def __set__(self, bolt: Any, value: T | None) -> None:
        self._outside(bolt)[self.name] = value

    def __delete__(self, bolt: Any) -> None:
        self.__set__(bolt, None)

    def options(self) -> dict[str, Any]:
        """Returns the declaration for the host."""
        options = {"ttl": self.ttl, "collection": self.collection, **self._version_options}
        return {name: value for name, value in options.items() if value is not None}

    def text(self, value: Any, path: Callable[[], str]) -> str:
        """Returns a value, or that of a collection's entry, as JSON text. path: see checked_text. Raises StateError."""
        try:
            data = value if self.conversion is None else self.conversion.dump(value)
        except Exception as error:
            raise StateError(f"{path()} can't be stored: {type(error).__name__}: {error}") from error
        return checked_text(data, path)

    def value(self, text: str, path: Callable[[], str]) -> Any:
        """Returns the value that text has written. Raises StateError."""
        try:
            data = tagged_value_of(text)
            return data if self.conversion is None else self.conversion.load(data)
        except Exception as error:
            raise StateError(f"{path()} can't be read from {text:.100}: {type(error).__name__}: {error}") from error

    def in_task(self, index: int, is_handling: Callable[[], bool]) -> property:
        """Returns the attribute that takes the place of this one in the class of a task's component. It is a property, because
        Python calls its functions faster than the methods above. index: among the component's states. is_handling: reports
        whether the current thread handles tuples."""
        make, is_converted = self.make, self.conversion is not None

        def get(bolt: Any) -> Any:
            entry = bolt._gostorm_entry
            if entry is None or not is_handling():
                return self.__get__(bolt, type(bolt))
            held = entry[index]
            value = held.value
            if value is None:
                value = held.value = held.stored() if is_converted and held.kept and not held.is_set else make()
            held.is_used = True
            return value

        def put(bolt: Any, value: Any) -> None:
            entry = bolt._gostorm_entry
            if entry is None or not is_handling():
                self.__set__(bolt, value)
            else:
                held = entry[index]
                held.is_used = held.is_set = True
                held.value = value

        return property(get, put, lambda bolt: put(bolt, None))

    def _declare_class(self, of: Any) -> None:
        self.of: Any = get_origin(of) or of
        self.conversion = conversion_of(of)

    def _outside(self, bolt: Any) -> dict[str, Any]:
        """Returns the attributes of a bolt that no task runs. Raises a StateError for all others."""
        if bolt._gostorm is not None:
            raise StateError(f"the state {self.name} belongs to the key of a tuple, so only process can use it")
        attributes: dict[str, Any] = vars(bolt)
        return attributes


def version_options(version: int | None, migrate: Migrations | None) -> dict[str, Any]:
    """Returns the options that declare a version to gstorm, which checks the numbers. Raises TypeError."""
    given: Any = {} if migrate is None else migrate
    if not isinstance(given, Mapping) or not all(type(old) is int and callable(function) for old, function in given.items()):
        raise TypeError("migrate takes a dict with a function for each earlier version: migrate={1: lambda old: ...}")
    return {**({} if version is None else {"version": version}), **({"migrate": sorted(given)} if given else {})}


def states_of(component: type) -> dict[str, State[Any]]:
    """Returns the states of a component's class by their names."""
    attributes: dict[str, Any] = {name: value for base in reversed(component.__mro__) for name, value in vars(base).items()}
    return {name: value for name, value in attributes.items() if isinstance(value, State)}


def _none() -> None:
    return None
