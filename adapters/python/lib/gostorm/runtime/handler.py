"""Finds out how a handler is called."""
from __future__ import annotations

import sys
from functools import partial
from types import FunctionType, MethodType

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
        self._plain = plain_function(function)
        plain, given, keywords = called_function(function)
        if is_method and not isinstance(function, (MethodType, partial)) and hasattr(type(function), "__get__"):
            given += 1
        code = getattr(plain, "__code__", None)
        self.function = function
        self.names: list[str] = ["tup"]
        self.optional: list[str] = []
        self.everything = False
        self.is_async = False
        self.is_generator = False
        self._positional: list[str] = []
        self._keyword_only: list[str] = []
        self._is_wrapped = hasattr(getattr(function, "__func__", function), "__wrapped__")
        self._is_bound_to_tuple = False
        self._is_object = not isinstance(self._plain, FunctionType)  # its only parameter may name the tuple in any way
        self._hidden: Any = None  # the function inside of a decorator that doesn't use functools.wraps
        self._receiver: str | None = None  # the name of self, if a keyword can collide with it
        self.file: str | None = code and code.co_filename
        self.line: int = code.co_firstlineno if code else 0
        if code is None:  # a callable of another kind gets the tuple
            self.bind_tuple()
            return
        positional = list(code.co_varnames[: code.co_argcount])[given:]
        # A parameter that a partial gives by keyword makes the later ones keyword-only.
        self._positional = positional[:next((place for place, name in enumerate(positional) if name in keywords), None)]
        if is_method and code.co_argcount and not code.co_posonlyargcount:
            self._receiver = code.co_varnames[0]
        keyword_only = list(code.co_varnames[code.co_argcount : code.co_argcount + code.co_kwonlyargcount])
        with_default = positional[-len(plain.__defaults__):] if plain.__defaults__ else []
        keyword_defaults = plain.__kwdefaults__ or {}
        free = [name for name in positional + keyword_only if name not in keywords]
        self.optional = [name for name in free if name in with_default or name in keyword_defaults]
        self.names = [name for name in free if name not in self.optional]
        self._keyword_only = [name for name in free if name not in self._positional]
        self.everything = bool(code.co_flags & _VARKEYWORDS)
        self.is_async = bool(code.co_flags & (_COROUTINE | _ASYNC_GENERATOR))
        self.is_generator = bool(code.co_flags & (_GENERATOR | _ASYNC_GENERATOR))
        if code.co_flags & _VARARGS and not self.names:  # probably the wrapper function of a decorator
            self.names, self.everything = ["tup"], False
            self._hidden = _enclosed_function(plain)
            self.bind_tuple()

    def needs_keyword(self, name: str) -> bool:
        """Reports whether a parameter can't be given by position."""
        return name in self._keyword_only

    def types(self, names: Sequence[str]) -> dict[str, Any]:
        """Returns the types that the annotations of these parameters ask for."""
        if self._is_bound_to_tuple or not annotations_of(self.function):
            return {}
        from gostorm.field_types.declarations import parameter_types

        return parameter_types(self.function, names)

    def scalars(self, names: Sequence[str]) -> list[str]:
        """Returns those of these parameters whose annotation says that they can't get a tuple."""
        if self._is_bound_to_tuple or not annotations_of(self.function):
            return []
        from gostorm.field_types.declarations import is_scalar

        return [name for name in names if is_scalar(self.function, name)]

    def doubts(self, fields: Sequence[str]) -> list[str]:
        """Returns a warning, with its position, for each parameter that seems to be meant for one of the fields but won't get
        it."""
        if not self.optional and self._hidden is None:
            return []
        from gostorm.diagnostics.position import Position
        from gostorm.diagnostics.spelling import near_miss

        found = []
        unused = [field for field in fields if field not in self.names and field not in self.optional]
        for name in self.optional if not self._is_bound_to_tuple else ():
            if name not in fields and (meant := near_miss(name, unused)):
                found.append(f"the parameter {name} always has its default, because it is no field: did you mean {meant}?")
        if self._hidden is not None:
            code = self._hidden.__code__
            if named := [name for name in code.co_varnames[:code.co_argcount] if name in fields and name != "self"]:
                found.append(f"a decorator hides the parameters of {self._hidden.__name__}, so it gets the tuple and not the "
                             f"field {named[0]}. Put @functools.wraps on the decorator's wrapper")
        at = Position.of_function(self._hidden or self.function)
        return [f"{at}: {doubt}" if at else doubt for doubt in found]

    def bind_tuple(self) -> None:
        """Makes the handler get the tuple, whatever the names of its parameter and of the fields are."""
        self._is_bound_to_tuple = True

    def takes_tuple(self, fields: Sequence[str]) -> bool:
        """Reports whether the handler gets the tuple itself instead of the values of fields, as in process(self, tup)."""
        if self._is_bound_to_tuple:
            return True
        if self.everything or len(self.names) != 1:
            return False
        return (self._is_object or self.names[0] in TUPLE_NAMES) and self.names[0] not in fields

    def missing(self, fields: Sequence[str]) -> list[str]:
        """Returns the parameters for which tuples with these fields have no value."""
        if self.takes_tuple(fields):
            return self.scalars(self.names)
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


def _enclosed_function(wrapper: Any) -> Any:
    """Returns the only function in the closure of a wrapper; None if there are none or several."""
    try:
        found = [cell.cell_contents for cell in wrapper.__closure__ or () if isinstance(cell.cell_contents, FunctionType)]
    except ValueError:  # a variable has no value yet
        return None
    others = [function for function in found if function is not wrapper]
    return others[0] if len(others) == 1 else None


def called_function(function: Any) -> tuple[Any, int, set[str]]:
    """Returns the function that a callable runs, how many of its first parameters already have a value, and the names of those
    that have one by keyword. It looks into decorators, partials, bound methods, callable objects and classes."""
    given = 0
    keywords: set[str] = set()
    while True:
        if isinstance(function, partial):
            given += len(function.args)
            keywords.update(function.keywords)
            function = function.func
        elif isinstance(function, MethodType):
            given += 1
            function = function.__func__
        elif (inner := getattr(function, "__wrapped__", None) or getattr(function, "__func__", None)) is not None:
            function = inner
        else:
            owner, names = (function, ("__init__", "__new__")) if isinstance(function, type) else (type(function), ("__call__",))
            methods = [method for name in names if isinstance(method := getattr(owner, name, None), FunctionType)]
            if not methods:
                return function, given, keywords
            given += 1
            function = methods[0]


def annotations_of(function: Any) -> dict[str, Any]:
    """Returns the annotations of the function that a callable runs, by parameter."""
    plain = called_function(function)[0]
    return own_annotations(plain) if isinstance(plain, FunctionType) else {}


def own_annotations(owner: Any) -> dict[str, Any]:
    """Returns the annotations of a function, or of a class without those of its bases. An annotation with an undefined name, such
    as one that is only imported for type checkers, is returned as text."""
    found: dict[str, Any]
    if isinstance(owner, type) and sys.version_info < (3, 10):  # the attribute would be inherited
        found = vars(owner).get("__annotations__", {})
        return found
    try:
        found = getattr(owner, "__annotations__", {})
    except (NameError, AttributeError, TypeError):  # since Python 3.14, reading the attribute evaluates them
        library = __import__("annotationlib")
        texts = library.get_annotations(owner, format=library.Format.STRING)
        values = library.get_annotations(owner, format=library.Format.FORWARDREF)
        found = {name: texts[name] if "ForwardRef(" in repr(value) else value for name, value in values.items()}
    return found


def plain_function(function: Any) -> Any:
    """Returns the function inside of decorators and methods."""
    while True:
        inner = getattr(function, "__wrapped__", None) or getattr(function, "__func__", None)
        if inner is None:
            return function
        function = inner


class ValuesHandler(Handler):
    """Has the process of one of the library's own bolts called with the values of each tuple."""

    def takes_values(self, call: Callable[..., Any], fields: Sequence[str]) -> bool:
        return True

    def caller(self, call: Callable[..., Any], fields: Sequence[str], source: str) -> Callable[[Tuple], Any]:
        return lambda tup: call(*tup._gostorm_row)
