"""The recorded calls of flows. gstorm makes components of them; spec/flows.md has the protocol."""
from __future__ import annotations

from gostorm.diagnostics.position import Position
from gostorm.field_types.type_text import type_texts
from gostorm.protocol.wire_values import convert
from gostorm.runtime.handler import Handler
from gostorm.spec import par_in

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, Sequence

    from gostorm.spec import Spec
    from gostorm.state import Migrations
    from gostorm.stream import Stream
    from gostorm.topology import Topology

# The steps that no topology has yet. The next one that is declared gets them.
waiting: list[Step] = []


class Step:
    """One call. inputs: the steps of the flow that was called and of those in the arguments. names: the fields in its arguments.
    spec: the component of stream and to."""

    def __init__(self, kind: str, inputs: Sequence[Step], names: Sequence[str] = (), options: dict[str, Any] | None = None,
                 function: Callable[..., Any] | None = None, spec: Spec | None = None) -> None:
        self.kind = kind
        self.inputs = inputs
        self.names = list(names)
        self.options = options or {}
        self.function = function
        self.spec = spec
        self.migrate: Migrations | None = None  # of its state
        self.state_class: Any = None  # the declared type of its state
        self.at = Position.of_caller()
        self.path = ""  # the calls that lead to it
        self.key = ""  # it does not depend on the order of unrelated calls
        self.owner: type | None = None  # the topology that declares it
        self.fields: list[str] = []  # of its results; gstorm tells them to the task that runs it
        self.types: dict[str, Any] = {}  # of the fields that its arguments declare
        self.record: type | None = None  # the class that declares all its fields
        self.annotated_types: dict[str, Any] = {}  # of the other fields, by its function's return annotation
        self.reads: dict[str, Any] = {}  # the types that its function's parameters ask for
        self.planned_types: dict[str, Any] = {}  # types and annotated_types, as gstorm tells them to the task
        self.functions: list[Any] = []  # those that sql was given
        self._warnings: set[str] = set()  # those that were logged
        waiting.append(self)

    def origin(self) -> Step:
        """Returns the step that makes the tuples, before any grouping or window."""
        keeps_rows = self.kind in ("group_by", "shuffle", "global", "broadcast", "window") or self.options.get("declares")
        return self.inputs[0].origin() if keeps_rows else self

    def handler(self) -> Handler:
        """Returns the handler for the function."""
        assert self.function is not None
        return Handler(self.function, is_method=False)

    def declare(self, fields: Stream) -> None:
        """Takes the types of its fields, and reads the annotations of its function."""
        from gostorm.field_types.declarations import result_types

        self.types = fields.types
        self.record = fields.record
        returns_pair = self.kind == "map_with_state"
        annotated = {} if returns_pair else result_types(self.function, self.names, is_many=self.kind == "flat_map")
        self.annotated_types = {name: declared for name, declared in annotated.items() if name not in self.types}
        self.reads = {} if self.kind == "aggregate" else self.handler().types(self.parameters())

    def warn(self, bolt: Any, message: str, has_position: bool = False) -> None:
        """Logs a warning once, with the position of the step unless the message has one. bolt: the one that runs the step."""
        if message not in self._warnings:
            self._warnings.add(message)
            bolt.log(f"{self.at}: {message}" if self.at and not has_position else message, "warn")

    def has_state(self) -> bool:
        """Reports whether the function gets a state before the tuple."""
        return self.kind in ("persistent_aggregate", "map_with_state")

    def parameters(self) -> list[str]:
        """Returns the parameters of the function that get fields or the tuple."""
        return self.handler().names[int(self.has_state()):]

    def takes(self) -> dict[str, Any] | None:
        """Returns the fields that the parameters of its function or bolt need, in the form of the topology description."""
        if self.function is not None and self.kind != "aggregate":
            names = self.parameters()  # a single parameter gets the tuple if it is no scalar and no field has its name
            fields = names if len(names) > 1 else self.handler().scalars(names)
            of, at = "the function", Position.of_function(self.function)
        elif self.kind == "to" and self.spec and not self.spec.missing_method() and (handler := self.spec.handler()):
            of, fields = self.spec.component_cls.__name__, handler.missing([])
            at = Position(handler.file, handler.line) if handler.file else None
            if not fields:
                return None
        else:
            return None
        return {"of": of, "fields": fields, **({"at": at.to_dict()} if at else {})}


def described(steps: list[Step], env: str) -> list[dict[str, Any]]:
    """Returns steps in the form of the topology description. env selects a parallelism. Raises ProblemsError."""
    from gostorm.flows.code_digest import described_code, described_functions

    places = {step: place for place, step in enumerate(steps)}
    layers = list(dict.fromkeys(step.owner for step in steps))
    found = []
    for step in steps:
        spec, options = step.spec, step.options
        if step.kind == "parallelism" and isinstance(options["n"], dict):
            options = {"n": par_in(options["n"], env, "the step", step.at)}
        elif spec and spec.tasks is not None:
            options = {"fixed_tasks": True}
        written = {
            "op": step.kind, "from": [places.get(other, -1) for other in step.inputs],
            "fields": list(map(str, step.names)), "options": convert(options, f"the options of {step.kind}"),
            "component": spec and spec.name, "key": step.key, "layer": layers.index(step.owner),
            "types": type_texts({**step.annotated_types, **step.types}), "reads": type_texts(step.reads),
            **(described_code(step.function) or described_functions(step.functions)),
            "takes": step.takes(), "at": step.at and step.at.to_dict(),
        }
        found.append({key: value for key, value in written.items() if value is not None})
    return found


def complete(topology: type[Topology]) -> None:
    """Gives a topology the steps that wait for one, after those of its base classes."""
    bases = reversed(topology.__mro__[1:])
    steps = [step for base in bases for step in vars(base).get("gostorm_steps", ()) if step.owner is base] + waiting
    waiting.clear()
    paths: dict[str, int] = {}
    for step in steps:
        if step.owner is None:
            step.owner = topology
            calls = [*(before.path for before in step.inputs[:1]), step.kind, *step.names]
            step.path = _name(topology, step) if step.spec else " ".join(map(str, calls))
            paths[step.path] = paths.get(step.path, 0) + 1
            step.key = f"{step.path} {paths[step.path]} in {topology.__name__} {len(topology.__mro__)}"
    topology.gostorm_steps = steps


def _name(topology: type[Topology], step: Step) -> str:
    """Returns the id of a step's component. One that is no attribute of the topology gets the name of its flow's attribute, or of
    its class: the second Save is save_2."""
    from gostorm.flow import Flow
    from gostorm.topology import snake_case

    spec = step.spec
    assert spec is not None
    name = next((name for name, value in vars(topology).items()
                 if value is spec or isinstance(value, Flow) and step.kind == "stream" and value._step.origin() is step), None)
    if name is None:
        first = spec.name or getattr(spec, "builtin", None) or snake_case(spec.component_cls.__name__)
        name, number = first, 2
        while name in vars(topology):
            name, number = f"{first}_{number}", number + 1
    setattr(topology, name, spec)
    return spec.name or name
