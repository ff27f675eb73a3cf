"""Decorators that make components of functions."""
from __future__ import annotations

from gostorm.bolt import Bolt
from gostorm.spout import Spout

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable

    from gostorm.stream import Outputs


def bolt(outputs: Outputs | None = None, **attributes: Any) -> Callable[[Callable[..., Any]], type[Bolt]]:
    """Makes a bolt of a function, which becomes its process.

        @bolt(outputs=["word"])
        def split(line: str):
            yield from ([word] for word in line.split())

    Parameters get the values of the fields with their names. A parameter tup gets the tuple, and a first parameter self gets the
    bolt. What the function returns or yields is emitted. attributes are those of Bolt: tick_secs, concurrency, auto_ack, ...
    """
    _check_outputs("bolt", outputs)
    return lambda function: _component(Bolt, "process", function, outputs, attributes)


def spout(outputs: Outputs | None = None, reliable: bool = False,
          **attributes: Any) -> Callable[[Callable[..., Any]], type[Spout]]:
    """Makes a spout of a function. A generator function becomes its each_tuple, and the spout has finished when it returns. Any
    other function becomes its next_tuple. A parameter self gets the spout. reliable: whether to make a ReliableSpout.

        @spout(outputs=["line"], reliable=True)
        def lines():
            for line in open("posts.ndjson"):
                yield [line]
    """

    _check_outputs("spout", outputs)

    def make(function: Callable[..., Any]) -> type[Spout]:
        from gostorm.reliable_spout import ReliableSpout
        from gostorm.runtime.handler import Handler

        method = "each_tuple" if Handler(function, is_method=False).is_generator else "next_tuple"
        made: type[Spout] = _component(ReliableSpout if reliable else Spout, method, function, outputs, attributes)
        return made

    return make


def _check_outputs(name: str, outputs: Any) -> None:
    """Raises a TypeError if the decorator was used without parentheses."""
    if callable(outputs) and not isinstance(outputs, type):
        raise TypeError(f'@{name} has parentheses: @{name}(outputs=["word"])')


def _component(base: Any, method: str, function: Callable[..., Any], outputs: Any, attributes: dict[str, Any]) -> Any:
    code = getattr(function, "__code__", None)
    is_method = code is not None and code.co_varnames[:1] == ("self",)
    for name in attributes:
        if not hasattr(base, name) and type(attributes[name]).__name__ != "State":
            raise TypeError(f"{base.__name__} has no attribute {name}")
    members = {**attributes, "outputs": outputs, method: function if is_method else staticmethod(function),
               "__module__": function.__module__, "__doc__": function.__doc__, "function": staticmethod(function)}
    return type(function.__name__, (base,), members)
