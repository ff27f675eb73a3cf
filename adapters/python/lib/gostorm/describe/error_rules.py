"""The declarations retry_on and dead_letter_on. They only name classes; gstorm applies them."""
from __future__ import annotations

from gostorm.errors import DefinitionError

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Mapping, Sequence, Union

    Errors = Union[type[BaseException], Sequence[type[BaseException]]]

RULES_CONFIG = "gstorm.errors"
NAMES_CONFIG = "gstorm.errors.names"

_aliases: dict[str, type] = {}  # the classes that CREATE FUNCTION has named


def rules_of(action: str, classes: Sequence[Any]) -> dict[str, str]:
    """Returns the rules with an action for some classes. Raises DefinitionError."""
    if not classes:
        raise DefinitionError(f"{action}_on needs a class of exceptions")
    for given in classes:
        if not _is_exception(given):
            raise DefinitionError(f"{action}_on takes classes of exceptions, such as KeyError, not {given!r}")
    return {_name(given): action for given in classes}


def config_of(declaring: type) -> dict[str, Any]:
    """Returns the setting for the attributes retry_on and dead_letter_on of a class and its bases. Raises DefinitionError."""
    rules: dict[str, str] = {}
    for base in reversed(declaring.__mro__):
        retried, dead = _declared(base, "retry"), _declared(base, "dead_letter")
        if both := retried.keys() & dead.keys():
            raise DefinitionError(f"{min(both)} is both retried and a dead letter in {base.__name__}: remove one of the rules")
        rules.update({**retried, **dead})
    return {RULES_CONFIG: rules} if rules else {}


def resolve_names(config: Mapping[str, Any], function: Any) -> None:
    """Finds the classes that CREATE FUNCTION has named: in the function's module, among the built-in ones, or by an import.
    Raises DefinitionError."""
    for name in config.get(NAMES_CONFIG) or ():
        from pkgutil import resolve_name

        for path in (f"{getattr(function, '__module__', '')}:{name}", f"builtins:{name}", name):
            try:
                _aliases[name] = resolve_name(path)
                break
            except (AttributeError, ImportError, ValueError):
                continue
        if not _is_exception(_aliases.get(name)):
            raise DefinitionError(f"CREATE FUNCTION names {name}, which is no class of exceptions: correct it, or import it")


def classes_of(error: BaseException) -> list[str]:
    """Returns the names of an exception's classes, the most specific first."""
    names: list[str] = []
    for base in type(error).__mro__[:-1]:
        names += [alias for alias, named in _aliases.items() if named is base]
        names.append(_name(base))
    return names


def _declared(declaring: type, action: str) -> dict[str, str]:
    value = vars(declaring).get(f"{action}_on", ())
    classes = list(value) if isinstance(value, (list, tuple, set, frozenset)) else [value]
    # A class may use the attribute for something else, such as a list of HTTP statuses.
    is_rule = any(isinstance(given, (type, BaseException)) or _looks_like_class(given) for given in classes)
    return rules_of(action, classes) if is_rule else {}


def _looks_like_class(given: Any) -> bool:
    return isinstance(given, str) and not given.isupper() and given.rpartition(".")[2][:1].isupper()


def _is_exception(given: Any) -> bool:
    return isinstance(given, type) and issubclass(given, BaseException)


def _name(given: type) -> str:
    return f"{given.__module__}.{given.__qualname__}"
