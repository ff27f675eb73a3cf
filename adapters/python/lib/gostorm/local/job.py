"""What the caller sends to the processes of a run: a topology without a file."""
from __future__ import annotations

import os
import sys

from gostorm.errors import DefinitionError
from gostorm.external import ExternalSpec
from gostorm.flow import Flow
from gostorm.flows import flow_steps
from gostorm.flows.flow_steps import Step
from gostorm.local.endpoints import COLLECT_ID, Collect, SourceSpec
from gostorm.spec import Spec
from gostorm.stream import StreamId
from gostorm.topology import Topology, snake_case

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Iterable, Union

    Output = Union[Flow, Spec, StreamId]

# The attribute of a Step with the detached steps that set its options.
_OPTIONS = "gostorm_option_steps"

# The steps that set an option of the step before them. Later steps do not have them as inputs.
_OPTION_KINDS = ("parallelism", "concurrency", "name")


class Job:
    """The parts of a topology. output: what the caller collects, or None. Raises DefinitionError.

    The caller's objects are not changed, so a flow can be run again, or extended. Each process builds a class of its own copies.
    """

    def __init__(self, topology: type[Topology] | None, output: Output | None) -> None:
        detach_steps()
        ends = [output._step] if isinstance(output, Flow) else []
        topology = topology or _owner(ends)
        self.name = "flow" if topology is Topology else topology.gostorm_name("")
        self.config = topology.config
        self.queries = topology.gostorm_queries
        self.on_submit = getattr(topology, "on_submit", None)
        self.steps = _with_inputs([*topology.gostorm_steps, *ends])
        self.specs = _with_sources([*topology.specs, *(step.spec for step in self.steps if step.spec)])
        self.output = output
        self.sources = [spec for spec in self.specs if isinstance(spec, SourceSpec)]
        for source in self.sources:
            source.rows.check_unread()

    def topology(self, module: str, sources: list[str], results: str, defaults: dict[str, Any]) -> type[Topology]:
        """Returns the topology as a class of a module. Only a process that has unpickled the job calls it. sources, results: the
        addresses of the caller's sockets. defaults: configuration that the topology's own overrides."""
        for source, address in zip(self.sources, sources):
            source.address = address
        for spec in self.specs:
            if isinstance(spec, ExternalSpec) and spec.at:  # gstorm would look next to the generated file
                beside = os.path.join(os.path.dirname(spec.at.file), spec.file)
                spec.file = beside if os.path.exists(beside) else spec.file
        attributes = self._components()
        flow_steps.waiting[:] = [step for step in self.steps if step.owner is None]
        if self.output is not None:
            if isinstance(self.output, Flow):
                attributes[COLLECT_ID] = Collect.spec(args=[results], tasks=1)
                self.steps.append(self.output.to(attributes[COLLECT_ID])._step)
            else:
                attributes[COLLECT_ID] = Collect.spec(args=[results], inputs=[self.output])
        if callable(self.on_submit):
            attributes["on_submit"] = staticmethod(self.on_submit)
        attributes.update(__module__=module, config={**defaults, **self.config})
        # The keys of steps contain the class's name. No class statement has this one.
        made: Any = type(f"<{self.name}>", (Topology,), attributes)
        made.gostorm_steps, made.gostorm_queries = self.steps, self.queries
        return made  # type: ignore[no-any-return]

    def _components(self) -> dict[str, Any]:
        """Returns the components by attribute. Gives an id to those that have none."""
        ids = {spec.name for spec in self.specs if spec.name}
        attributes: dict[str, Any] = {}
        for spec in self.specs:
            if not spec.name:
                spec.name = _free(getattr(spec, "builtin", None) or snake_case(spec.component_cls.__name__), ids)
                ids.add(spec.name)
            attributes[_free(spec.name, {*attributes, *vars(Topology), "on_submit"})] = spec
        return attributes


def output_of(topology: type[Topology], of: Any) -> Output:
    """Returns the flow, component or stream of a topology that an argument of results names. Raises DefinitionError."""
    if isinstance(of, (Flow, Spec, StreamId)):
        return of
    named: dict[Any, Output] = {spec.name: spec for spec in topology.specs}
    named.update({step.options["name"]: Flow(step.inputs[0]) for step in topology.gostorm_steps if step.kind == "name"})
    for base in reversed(topology.__mro__):
        named.update({name: value for name, value in vars(base).items() if isinstance(value, Flow)})
    if isinstance(of, str) and of in named:
        return named[of]
    problem = "name the component or flow whose tuples you want" if of is None else f"there is no component or flow {of!r}"
    raise DefinitionError(f"{problem}: {topology.__name__} has {', '.join(named) or 'none'}")


def detach_steps(*_: object) -> None:
    """Keeps the steps that were declared outside of a topology from becoming a part of the next one. Their flows can still be run
    and extended."""
    for step in flow_steps.waiting:
        if step.kind in _OPTION_KINDS:
            vars(step.inputs[0]).setdefault(_OPTIONS, {})[step.kind] = step
    flow_steps.waiting.clear()


def portable_state(step: Step) -> dict[str, Any]:
    """Returns the attributes of a step to pickle. Its topology is replaced by a number, because unpickling that class would
    declare or import other copies of the steps."""
    state = {name: value for name, value in vars(step).items() if name != _OPTIONS}
    return {**state, "owner": step.owner and id(step.owner)}


def load(path: str, module: str) -> type[Topology]:
    """Returns the topology of a file that Run has written. The topology's file calls it. Raises DefinitionError."""
    import pickle

    with open(path, "rb") as file:
        search_path, arguments = pickle.load(file)
        sys.path[:] = dict.fromkeys([*search_path, *sys.path])
        try:
            job: Job = pickle.load(file)
        except (ImportError, AttributeError) as error:
            raise DefinitionError(f"a process can't load the topology: {error}. Functions and classes of modules are imported by "
                                  "name. Save the module on sys.path, or define them in the script or notebook") from None
    return job.topology(module, **arguments)


def _owner(ends: list[Step]) -> type[Topology]:
    """Returns the most derived topology that declares one of some steps or of their inputs; Topology itself if none does."""
    owners: list[Any] = [Topology, *(step.owner for step in _with_inputs(ends) if step.owner)]
    return max(owners, key=lambda owner: len(owner.__mro__))  # type: ignore[no-any-return]


def _with_inputs(ends: Iterable[Step]) -> list[Step]:
    """Returns steps and all that they depend on, each after its inputs."""
    found: dict[Step, None] = {}

    def add(step: Step) -> None:
        if step not in found:
            for before in step.inputs:
                add(before)
            found[step] = None
            found.update(dict.fromkeys(vars(step).get(_OPTIONS, {}).values()))

    for end in ends:
        add(end)
    return list(found)


def _with_sources(specs: list[Spec]) -> list[Spec]:
    """Returns components and all that they subscribe to."""
    found = list(dict.fromkeys(specs))
    for spec in found:
        for stream in spec.inputs:
            if isinstance(stream.component, Spec) and stream.component not in found:
                found.append(stream.component)
    return found


def _free(name: str, taken: Any) -> str:
    """Returns name, or else the first of name_2, name_3 and so on that is not taken."""
    free, number = name, 2
    while free in taken:
        free, number = f"{name}_{number}", number + 1
    return free
