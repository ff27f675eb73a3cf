"""Describes topologies for gstorm."""
from __future__ import annotations

from gostorm.describe.durations import config_in_seconds
from gostorm.diagnostics.position import relative
from gostorm.protocol.wire_values import convert

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    from gostorm.describe.declared_topology import DeclaredTopology
    from gostorm.describe.topology_file import TopologyFile

VERSION = 1


def description(topology: DeclaredTopology, file: TopologyFile, env: str, name: str | None = None) -> dict[str, Any]:
    """Returns the description of a topology, which has the same form for every language. env: the environment that it will run
    in. name: replaces the topology's name. Raises ProblemsError."""
    from gostorm.describe.component_check import component_problems

    environment = file.project.environment(env) if file.project else env
    described = {
        "gstorm": VERSION, "name": name or topology.name, "language": "python", "file": relative(file.path),
        "class": topology.class_name, "classes": [declared.class_name for declared in file.declared if declared.specs],
        "status": "active" if env == "local" else topology.status, "driver": topology.on_submit is not None,
        "config": convert(config_in_seconds(topology.configured(file.project, env)), "config"),
        "components": [spec.to_dict(environment) for spec in topology.specs],
        "queries": [query for query in topology.queries or () if "functions" not in query] or None,
        "sql": [script for script in topology.queries or () if "functions" in script] or None,
        "problems": [problem.to_dict() for problem in component_problems(topology)],
    }
    if topology.steps:
        from gostorm.flows.flow_steps import described as described_steps

        described["steps"] = described_steps(topology.steps, environment)
    return {key: value for key, value in described.items() if value is not None}
