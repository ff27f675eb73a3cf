"""The context of a component: its task and its streams."""
from __future__ import annotations

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

TYPES_CONFIG = "gstorm.types"


class Context(dict):  # type: ignore[type-arg]
    """The component's task, id and streams. As a dict it is the context of the host's handshake, with Storm's keys:
    context["taskid"], context["task->component"]."""

    def __init__(self, raw: dict[str, Any], config: dict[str, Any]) -> None:
        super().__init__(raw)
        self._config = config

    @property
    def task_id(self) -> int:
        return int(self.get("taskid", 0))

    @property
    def component_id(self) -> str:
        return str(self.get("componentid") or self._tasks().get(str(self.task_id), ""))

    @property
    def topology_name(self) -> str:
        return str(self._config.get("topology.name", ""))

    @property
    def task_index(self) -> int:
        """The position of this task among the tasks of its component, from 0."""
        return self.component_tasks(self.component_id).index(self.task_id)

    def component_tasks(self, component: str) -> list[int]:
        """Returns the ids of a component's tasks, in order."""
        return sorted(int(task) for task, name in self._tasks().items() if name == component)

    def source_fields(self, component: str, stream: str) -> list[str] | None:
        """Returns the fields of an input stream; None if the host doesn't name them."""
        return ((self.get("source->stream->fields") or {}).get(component) or {}).get(stream)

    def all_source_fields(self) -> list[list[str]]:
        """Returns the fields of every input stream."""
        sources = self.get("source->stream->fields") or {}
        return [fields for streams in sources.values() for fields in streams.values()]

    def outputs(self) -> dict[str, list[str]] | None:
        """Returns the fields of the component's output streams; None if the host doesn't name them."""
        return self.get("stream->outputfields")

    def source_types(self, component: str, stream: str) -> dict[str, Any]:
        """Returns the types of an input stream's fields that have one."""
        return (self._types("inputs").get(component) or {}).get(stream) or {}

    def output_types(self, stream: str) -> dict[str, Any]:
        """Returns the types of an output stream's fields that have one."""
        return self._types("outputs").get(stream) or {}

    def is_consumed(self, stream: str) -> bool:
        """Reports whether a bolt subscribes to an output stream of the component; true if the host doesn't say."""
        targets = self.get("stream->target->grouping")
        return targets is None or bool(targets.get(stream))

    def _types(self, side: str) -> dict[str, Any]:
        return (self._config.get(TYPES_CONFIG) or {}).get(side) or {}

    def _tasks(self) -> dict[str, str]:
        return self.get("task->component") or {}
