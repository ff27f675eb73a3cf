"""Values that are loaded once and shared by tasks."""
from __future__ import annotations

from threading import RLock
from typing import TYPE_CHECKING, Any, Callable, Generic, Iterable, TypeVar

from gostorm.errors import DefinitionError

if TYPE_CHECKING:
    from gostorm.spec import Spec

T = TypeVar("T")

_all: list[preload[Any]] = []


class preload(Generic[T]):  # noqa: N801  # a decorator, like property
    """Makes a function without arguments run once, before the processes of the tasks are forked. They share the memory of its
    result until they change it. Calling the decorated function returns that result.

        @preload
        def model():
            return SentenceTransformer("sentence-transformers/all-MiniLM-L6-v2")

    At the top of a file it is loaded for all of the topology's components. As an attribute of a component's class,
    `model = preload(load_model)`, it is loaded only for that component. Threads and connections must not be shared: make them
    in initialize.
    """

    def __init__(self, function: Callable[[], T], of_class: bool = False) -> None:
        code = getattr(function, "__code__", None)
        given = len(getattr(function, "__defaults__", None) or ()) + hasattr(function, "__self__")
        if not callable(function) or code is not None and code.co_argcount > given:
            name = getattr(function, "__name__", function)
            raise DefinitionError(f"preload takes a function without arguments, and not {name!r}: "
                                  "in a class, write model = preload(lambda: ...)")
        self._function = function
        self._of_class = of_class
        self._result: list[T] = []
        self._loading = RLock()
        _all.append(self)

    def __set_name__(self, owner: type, name: str) -> None:
        self._of_class = True

    def __call__(self) -> T:
        if not self._result:
            with self._loading:
                if not self._result:
                    self._result.append(self._function())
        return self._result[0]

    def __reduce__(self) -> tuple[Any, ...]:
        return preload, (self._function, self._of_class)  # without the result, which the receiver loads itself


def described(specs: Iterable[Spec]) -> dict[str, Any]:
    """Returns which of the components have a preloader, as spec/preload.md has it."""
    if any(not each._of_class for each in _all):
        return {"all": True}
    return {"components": [spec.name for spec in specs if _of(spec)]}


def load(specs: Iterable[Spec]) -> None:
    """Loads everything that the components may use."""
    for each in [each for each in _all if not each._of_class] + [each for spec in specs for each in _of(spec)]:
        each()


def _of(spec: Spec) -> list[preload[Any]]:
    bases = getattr(spec.component_cls, "__mro__", ())
    attributes = {name: value for base in reversed(bases) for name, value in vars(base).items()}
    return [value for value in attributes.values() if isinstance(value, preload)]
