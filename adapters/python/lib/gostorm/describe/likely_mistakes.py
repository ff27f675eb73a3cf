"""Warnings about code that runs, but probably not as intended. They read the code, so they cost nothing at run time."""
from __future__ import annotations

from types import CodeType, FunctionType

from gostorm.component import declared_states
from gostorm.diagnostics.position import Position, value_returns
from gostorm.diagnostics.problem import Problem
from gostorm.diagnostics.spelling import near_miss
from gostorm.runtime.handler import called_function

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Iterator

    from gostorm.flows.flow_steps import Step

# The optional members that a component's class overrides. A misspelled one is ignored.
_OVERRIDES = (
    "initialize", "cleanup", "process_tick", "process_timer", "group_key", "activate", "deactivate", "fail", "give_up", "outputs",
    "tick_secs", "concurrency", "auto_ack", "auto_anchor", "auto_fail", "exit_on_exception", "max_batch_size", "max_wait_secs",
    "ticks_between_batches", "secs_between_batches", "event_time", "event_lag", "max_fails",
)
_LIBRARIES = ("gostorm", "pystorm", "streamparse", "builtins")
_WITHOUT_RETURN = {"filter": "drops every tuple", "flat_map": "emits nothing", "persistent_aggregate": "stores None",
                   "map": "emits None", "each": "adds None", "aggregate": "emits None"}


def used_names(component: type[Any]) -> set[str]:
    """Returns the attributes and global names that the user's methods of a class refer to."""
    codes = [_code_of(method) for method in _methods(_own_members(component)).values()]
    return {name for code in codes if code for part in _parts(code) for name in part.co_names}


def _own_members(component: type[Any]) -> dict[str, Any]:
    own = [base for base in reversed(component.__mro__) if base.__module__.partition(".")[0] not in _LIBRARIES]
    return {name: value for base in own for name, value in vars(base).items()}


def _methods(members: dict[str, Any]) -> dict[str, Any]:
    # Other members are not touched, because they may be lazy proxies or models.
    return {name: value.fget if type(value) is property else value for name, value in members.items()
            if type(value) in (FunctionType, staticmethod, classmethod, property)}


def class_warnings(component: type[Any]) -> Iterator[Problem]:
    """Yields a warning for each misspelled hook, option or state of a component's class, and for an option without effect."""
    members = _own_members(component)
    methods = _methods(members)
    codes = {name: code for name, method in methods.items() if (code := _code_of(method))}
    states = declared_states(component)
    used = used_names(component)
    unset = [name for name in _OVERRIDES if hasattr(component, name) and name not in members]
    for name in members:
        if name.startswith("_") or name in used or name in states or name in _OVERRIDES:
            continue
        if meant := near_miss(name, unset):
            at = Position.of_function(methods[name]) if name in codes else None
            yield _warning(f"gstorm does not use {component.__name__}.{name}: did you mean {meant}?", at)
    if states:
        yield from _state_warnings(component, codes, list(states))
    elif hasattr(component, "process_batch") and members.get("concurrency", 1) != 1 and "concurrency" not in used:
        yield _warning(f"{component.__name__} sets concurrency, but a batching bolt without state processes one batch at a time: "
                       "raise par instead", None)


def step_warnings(step: Step) -> Iterator[Problem]:
    """Yields a warning if a step needs the result of a function that never returns one."""
    if step.function is None or step.kind not in _WITHOUT_RETURN or hasattr(step.function, "__wrapped__"):
        return  # a decorator may supply the result
    code = _code_of(step.function)
    if code and code.co_name != "__init__" and not step.handler().is_generator and not value_returns(code):
        yield _warning(f"{code.co_name} returns no value, so {step.kind} {_WITHOUT_RETURN[step.kind]}: add a return statement, "
                       "or use peek for a side effect", Position.of_function(step.function))


def _state_warnings(component: type, codes: dict[str, CodeType], states: list[str]) -> Iterator[Problem]:
    """Yields a warning for each attribute that is named almost like a state, and is only assigned after initialize."""
    known = {name for hook in ("__init__", "initialize") if hook in codes for name, _ in _assignments(codes[hook])}
    for code in codes.values():
        for name, line in _assignments(code):
            if name not in known and name[0] != "_" and not hasattr(component, name) and (meant := near_miss(name, states)):
                known.add(name)
                yield _warning(f"{component.__name__} assigns self.{name}, which is no state and is not stored: did you mean "
                               f"{meant}?", Position(code.co_filename, line))


def _assignments(method: CodeType) -> Iterator[tuple[str, int]]:
    """Yields the name and line of each plain assignment to an attribute of self."""
    import dis

    for code in _parts(method):
        lines, line, before = dict(dis.findlinestarts(code)), code.co_firstlineno, None
        for step in dis.get_instructions(code):
            line = lines.get(step.offset) or line
            if step.opname == "STORE_ATTR" and before == "self":
                yield step.argval, line
            before = step.argval[-1] if isinstance(step.argval, tuple) and step.argval else step.argval  # Python 3.13 loads pairs


def _code_of(function: Any) -> CodeType | None:
    code = getattr(called_function(function)[0], "__code__", None)
    return code if isinstance(code, CodeType) else None


def _parts(code: CodeType) -> Iterator[CodeType]:
    """Yields the code of a function and of the functions inside it."""
    yield code
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from _parts(constant)


def _warning(message: str, at: Position | None) -> Problem:
    return Problem(message, at=at, severity="warning")
