"""Finds out how a handler is called."""
from __future__ import annotations

from gostorm.errors import EmitError

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, Sequence

    from gostorm.tuple import Tuple

# Names of a parameter that gets the tuple itself, if no field has the name.
TUPLE_NAMES = ("tup", "tuple", "tuple_", "t")

_VARARGS, _VARKEYWORDS, _GENERATOR, _COROUTINE, _ASYNC_GENERATOR = 0x04, 0x08, 0x20, 0x80, 0x200


class Handler:
    """The parameters of a handler. The module inspect would find them too, but it takes long to import.

    names: the required parameters, without self. optional: those that have a default. everything: whether there is a **parameter.
    """

    def __init__(self, function: Callable[..., Any], is_method: bool) -> None:
        plain = self._plain = plain_function(function)
        code = getattr(plain, "__code__", None)
        self.function = function
        self.names: list[str] = ["tup"]
        self.optional: list[str] = []
        self.everything = False
        self.is_async = False
        self.is_generator = False
        self._positional: list[str] = []
        self._is_wrapped = hasattr(getattr(function, "__func__", function), "__wrapped__")
        self._is_bound_to_tuple = False
        self._receiver: str | None = None  # the name of self, if a keyword can collide with it
        self.file: str | None = code and code.co_filename
        self.line: int = code.co_firstlineno if code else 0
        if code is None:  # a callable of another kind gets the tuple
            self.bind_tuple()
            return
        positional = list(code.co_varnames[: code.co_argcount])[1 if is_method else 0:]
        self._positional = positional
        if is_method and code.co_argcount and not code.co_posonlyargcount:
            self._receiver = code.co_varnames[0]
        keyword_only = list(code.co_varnames[code.co_argcount : code.co_argcount + code.co_kwonlyargcount])
        with_default = positional[len(positional) - len(plain.__defaults__ or ()):] if plain.__defaults__ else []
        keyword_defaults = plain.__kwdefaults__ or {}
        self.optional = with_default + [name for name in keyword_only if name in keyword_defaults]
        self.names = [name for name in positional + keyword_only if name not in self.optional]
        self.everything = bool(code.co_flags & _VARKEYWORDS)
        self.is_async = bool(code.co_flags & (_COROUTINE | _ASYNC_GENERATOR))
        self.is_generator = bool(code.co_flags & (_GENERATOR | _ASYNC_GENERATOR))
        if code.co_flags & _VARARGS and not self.names:  # probably the wrapper function of a decorator
            self.names, self.everything = ["tup"], False
            self.bind_tuple()

    def bind_tuple(self) -> None:
        """Makes the handler get the tuple, whatever the names of its parameter and of the fields are."""
        self._is_bound_to_tuple = True

    def takes_tuple(self, fields: Sequence[str]) -> bool:
        """Reports whether the handler gets the tuple itself instead of the values of fields, as in process(self, tup)."""
        if self._is_bound_to_tuple:
            return True
        if self.everything or len(self.names) != 1:
            return False
        return self.names[0] in TUPLE_NAMES and self.names[0] not in fields

    def missing(self, fields: Sequence[str]) -> list[str]:
        """Returns the parameters for which tuples with these fields have no value."""
        if self.takes_tuple(fields):
            return []
        return [name for name in self.names if name not in fields and name != "tup"]

    def caller(self, call: Callable[..., Any], fields: Sequence[str], source: str) -> Callable[[Tuple], Any]:
        """Returns a function that calls the handler for a tuple with these fields. source: the tuple's origin, for error
        messages."""
        if self.takes_tuple(fields):
            return call
        missing = self.missing(fields)
        if missing:
            return _raising(f"{self._name()} takes {', '.join(missing)}, which tuples from {source} don't have (they have: "
                            f"{', '.join(fields)})")
        if self.everything and self._receiver in fields:
            return _raising(f"{self._name()} can't take the field {self._receiver} by keyword, because a "
                            f"parameter has this name: write ({self._receiver}, /, **fields)")
        places = [(name, fields.index(name)) for name in self._wanted(fields)]
        if "tup" in self.names and "tup" not in fields:
            return lambda tup: call(tup=tup, **{name: tup._gostorm_row[index] for name, index in places})
        return lambda tup: call(**{name: tup._gostorm_row[index] for name, index in places})

    def takes_values(self, call: Callable[..., Any], fields: Sequence[str]) -> bool:
        """Reports whether call(*values) does the same as the function of caller. That is so if the fields are its first
        parameters, in this order. A decorator's wrapper may need the names, so it gets them."""
        wanted = list(fields)
        return (not self.takes_tuple(fields) and not self.missing(fields) and "tup" not in self.names
                and self._wanted(fields) == wanted == self._positional[:len(wanted)]
                and not self._is_wrapped and plain_function(call) is self._plain)

    def _wanted(self, fields: Sequence[str]) -> list[str]:
        return list(fields) if self.everything else [name for name in fields if name in self.names or name in self.optional]

    def _name(self) -> str:
        return getattr(self.function, "__qualname__", repr(self.function))


def _raising(message: str) -> Callable[[Tuple], Any]:
    def raise_mistake(tup: Tuple) -> Any:
        raise EmitError(message)

    return raise_mistake


def plain_function(function: Any) -> Any:
    """Returns the function inside of decorators and methods."""
    while True:
        inner = getattr(function, "__wrapped__", None) or getattr(function, "__func__", None)
        if inner is None:
            return function
        function = inner
