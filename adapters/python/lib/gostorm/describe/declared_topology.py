"""A topology that a file declares."""
from __future__ import annotations

from gostorm.describe.error_rules import config_of

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable

    from gostorm.cluster import Cluster
    from gostorm.describe.project import Project
    from gostorm.diagnostics.position import Position
    from gostorm.flows.flow_steps import Step
    from gostorm.spec import Spec
    from gostorm.topology import Topology


class DeclaredTopology:
    """A topology as it is described and run, independent of the kind of class that declares it."""

    def __init__(self, name: str, class_name: str | None, specs: list[Spec], config: dict[str, Any] | None = None,
                 status: str = "active", at: Position | None = None,
                 on_submit: Callable[[str, Cluster], Any] | None = None, first_wins: bool = False,
                 queries: list[dict[str, Any]] | None = None, steps: list[Step] | None = None) -> None:
        self.name = name
        self.class_name = class_name
        self.specs = specs
        self.config = config or {}
        self.status = status
        self.at = at
        self.on_submit = on_submit  # called once the topology runs
        self.first_wins = first_wins  # whether gstorm runs the first or the last topology of a file
        self.queries = queries  # in the form of the topology description
        self.steps = steps or []  # of its flows

    @classmethod
    def of_class(cls, topology: type[Topology], file: str) -> DeclaredTopology:
        """Returns the topology that a subclass of gostorm.Topology declares. file: the file that was loaded."""
        status = topology.status if isinstance(topology.status, str) else "active"  # a component may have the name status
        on_submit = getattr(topology, "on_submit", None)
        config = {**config_of(topology), **topology.config}
        return cls(topology.gostorm_name(file), topology.__name__, topology.specs, config, status,
                   topology.gostorm_at, on_submit if callable(on_submit) else None, topology.gostorm_first_wins,
                   topology.gostorm_queries, topology.gostorm_steps)

    def spec(self, name: str) -> Spec | None:
        """Returns the component with an id."""
        return next((spec for spec in self.specs if spec.name == name), None)

    def answers_to(self, name: str) -> bool:
        """Reports whether a name that the user gave means this topology."""
        return name in (self.class_name, self.name)

    def configured(self, project: Project | None, env: str) -> dict[str, Any]:
        """Returns the topology's configuration. It overrides that of its project for the environment."""
        return {**(project.options(env) if project else {}), **self.config}
