"""Checks of components that gstorm's validator can't do, because they need the Python classes."""
from __future__ import annotations

from gostorm.component import declared_states
from gostorm.describe.likely_mistakes import class_warnings, step_warnings
from gostorm.diagnostics.position import Position
from gostorm.diagnostics.problem import Problem
from gostorm.spout import position_methods

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Iterator

    from gostorm.describe.declared_topology import DeclaredTopology
    from gostorm.runtime.handler import Handler
    from gostorm.spec import Spec


def component_problems(topology: DeclaredTopology) -> Iterator[Problem]:
    """Yields a problem for each missing method, and for each parameter of a handler that has no field. Also yields
    warnings about likely mistakes."""
    for component, spec in {spec.component_cls: spec for spec in topology.specs}.items():
        for warning in class_warnings(component):
            warning.at = warning.at or spec.at
            yield warning
    for step in topology.steps:
        yield from step_warnings(step)
    for spec in topology.specs:
        missing, handler = spec.missing_method(), spec.handler()
        states, positions = list(declared_states(spec.component_cls)), position_methods(spec.component_cls)
        if missing:
            yield Problem(f"{spec.component_cls.__name__} has no method {missing}", at=spec.at)
        elif handler:
            yield from _parameter_problems(spec, handler, topology)
        yield from _generator_problems(spec.component_cls)
        if states or getattr(spec.component_cls, "gostorm_has_timers", bool)():
            from gostorm.describe.state_check import state_mistake

            mistake = state_mistake(spec.component_cls, states)
            if mistake:
                yield Problem(mistake, at=spec.at)
        if len(positions) == 1:
            message = f"{spec.component_cls.__name__} has the method {positions[0]}: to resume at its offset, a spout needs " \
                      "both position and seek"
            yield Problem(message, at=spec.at, severity="warning")  # the method may have another purpose


def _generator_problems(component: type) -> Iterator[Problem]:
    """Yields a problem for each method with yield whose result nothing iterates over, so that its code never runs."""
    from gostorm.runtime.handler import Handler

    is_writer = any(base.__module__ == "gostorm.writer" for base in component.__mro__)
    for name in ("initialize", "cleanup", *(["write"] if is_writer else [])):
        method = getattr(component, name, None)
        if method is not None and Handler(method, is_method=True).is_generator:
            yield Problem(f"{component.__name__}.{name} has a yield, so its code never runs: remove it, or call self.emit",
                          severity="error" if name == "write" else "warning", at=Position.of_function(method))


def _parameter_problems(spec: Spec, handler: Handler, topology: DeclaredTopology) -> Iterator[Problem]:
    for source, fields in _inputs(spec, topology):
        for name in handler.missing(fields):
            from gostorm.diagnostics.spelling import suggestion

            message = f"{spec.component_cls.__name__} takes {name}, which tuples from {source} don't have" \
                      f"{suggestion(name, fields)} (they have: {', '.join(fields)})"
            yield Problem(message, at=Position(handler.file, handler.line) if handler.file else spec.at)


def _inputs(spec: Spec, topology: DeclaredTopology) -> Iterator[tuple[str, list[str]]]:
    """Yields the inputs whose fields are known here: source and fields."""
    for source in spec.inputs:
        component = topology.spec(source.component_id)
        if component is not None and component.knows_outputs() and source.stream in component.outputs:
            yield source.component_id, component.outputs[source.stream].fields
