"""Serializes a job with its functions and classes, and explains what can't be serialized."""
from __future__ import annotations

import functools
import io
import marshal
from importlib import import_module
from importlib.util import find_spec
from types import CodeType, FunctionType, MethodType

from gostorm.diagnostics.position import Position
from gostorm.errors import DefinitionError
from gostorm.flows.flow_steps import Step
from gostorm.local.job import Job, portable_state
from gostorm.local.notebook import place
from gostorm.local.rows import Rows
from gostorm.protocol.data_values import type_name

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Iterator

_CACHED: Any = type(functools.cache(len))


def pickled(job: Job) -> bytes:
    """Returns a job as pickle.load reads it. Raises DefinitionError, which names the part that can't be serialized."""
    if find_spec("cloudpickle") is None:
        raise DefinitionError("running a topology from inside Python needs the package cloudpickle, which sends functions to "
                              "processes: pip install cloudpickle")
    try:
        return _dumps(job)
    except Exception as error:
        raise DefinitionError(_explanation(job, error)) from None


def _dumps(value: Any) -> bytes:
    cloudpickle: Any = import_module("cloudpickle")

    class Pickler(cloudpickle.CloudPickler):  # type: ignore[misc]
        def reducer_override(self, obj: Any) -> Any:
            if isinstance(obj, CodeType):
                return marshal.loads, (marshal.dumps(obj),)  # cloudpickle may drop the file name, which tracebacks need
            if isinstance(obj, Rows):
                return type(None), ()  # they stay in this process
            if isinstance(obj, Step):
                return object.__new__, (type(obj),), portable_state(obj)
            if isinstance(obj, _CACHED) and (obj.__module__ == "__main__" or "<locals>" in obj.__qualname__):
                return _cached, (obj.__wrapped__, obj.cache_parameters())  # pickle would send only its name
            return super().reducer_override(obj)

    file = io.BytesIO()
    Pickler(file).dump(value)
    return file.getvalue()


def _cached(function: Any, parameters: dict[str, Any]) -> Any:
    return functools.lru_cache(**parameters)(function)


def _explanation(job: Job, error: Exception) -> str:
    for what, value in _parts(job):
        failure = _failure(value)
        if failure is None:
            continue
        names, culprit = _culprit(value, [value])
        cause = f"it uses {', which uses '.join(names)}," if names else "it is"
        return (f"{what} can't be sent to a process: {cause} of type {type_name(culprit)} ({failure}). Create that object in "
                "the process: in a function with @functools.cache, or in initialize of a Bolt or Spout")
    return f"the topology can't be sent to a process: {error}"


def _parts(job: Job) -> Iterator[tuple[str, Any]]:
    """Yields the user's code and data in a job, each with its description."""
    for step in job.steps:
        if step.function is not None:
            name = getattr(step.function, "__name__", type(step.function).__name__)
            at = _at(Position.of_function(step.function) or step.at)
            yield f"the function {name} of the step {step.kind}{at}", step.function
    for spec in job.specs:
        name = f"{spec.kind} {spec.component_cls.__name__}{_at(spec.at)}"
        yield f"the {name}", spec.component_cls
        arguments = spec.args.values() if isinstance(spec.args, dict) else spec.args
        for argument in arguments if isinstance(spec.args, (dict, list, tuple)) else [arguments]:
            yield f"an argument of the {name}", argument
    yield "on_submit", job.on_submit


def _at(position: Position | None) -> str:
    return f" ({place(position.file, position.line)})" if position else ""


def _failure(value: Any) -> Exception | None:
    try:
        _dumps(value)
    except Exception as error:
        return error
    return None


def _culprit(value: Any, seen: list[Any]) -> tuple[list[str], Any]:
    """Returns the innermost variable or attribute of a value that can't be pickled, and the names that lead to it."""
    for name, inner in _references(value):
        if not any(inner is other for other in seen) and _failure(inner):
            seen.append(inner)
            names, culprit = _culprit(inner, seen)
            if not isinstance(culprit, (FunctionType, type)):  # which only fail because they refer back to the value
                return [name, *names] if name else names, culprit
    return [], value


def _references(value: Any) -> Iterator[tuple[str, Any]]:
    """Yields what a function, a class or an object of the user refers to. The name is empty for the content of a wrapper."""
    if isinstance(value, FunctionType):
        yield from ((name, value.__globals__[name]) for name in _names(value.__code__) if name in value.__globals__)
        for name, cell in zip(value.__code__.co_freevars, value.__closure__ or ()):
            try:
                yield name, cell.cell_contents
            except ValueError:  # the variable has no value yet
                pass
        yield from (("a default argument", default) for default in value.__defaults__ or ())
    elif isinstance(value, (staticmethod, classmethod, MethodType)):
        yield from (("", value.__func__), ("self", getattr(value, "__self__", None)))
    elif isinstance(value, functools.partial):
        yield from (("", value.func), *(("an argument", argument) for argument in value.args), *value.keywords.items())
    elif isinstance(value, type):
        yield from (member for base in value.__mro__ if base.__module__ == value.__module__ for member in vars(base).items())
    elif type(value).__module__ == "__main__":
        yield from getattr(value, "__dict__", {}).items()


def _names(code: CodeType) -> Iterator[str]:
    yield from code.co_names
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from _names(constant)
