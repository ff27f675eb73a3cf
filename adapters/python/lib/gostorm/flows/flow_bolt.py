"""Runs the steps of a flow that are one bolt."""
from __future__ import annotations

from gostorm.bolt import CONCURRENCY_CONFIG, Bolt
from gostorm.flows.flow_code import last_function, process_of
from gostorm.flows.step_meter import Point, StepMeter
from gostorm.protocol.wire_values import load_tagged
from gostorm.runtime.handler import Handler, ValuesHandler
from gostorm.spec import Spec
from gostorm.state import State

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Sequence

    from gostorm.flows.flow_steps import Step
    from gostorm.protocol.session import Session
    from gostorm.runtime.task import Task

ORDERED_CONFIG = "gstorm.concurrency.ordered"


class FlowBolt(Bolt):
    """The steps of a flow, which become one function."""

    gostorm_steps: list[Step] = []
    gostorm_points: Sequence[Point] = ()  # none if the host wants no figures

    _gostorm_gets_tags = False  # whether its input has tags
    _gostorm_type_advice = 'in the step that makes it, replace "{field}" by {field}={cls}'

    def initialize(self, conf: dict[str, Any], ctx: Any) -> None:
        if self._gostorm_gets_tags:
            self._task.session.load = load_tagged
        [fields, *_] = ctx.all_source_fields()  # all sources have the same
        session = self._task.session
        if session.has("steps"):
            session.steps = StepMeter(self.gostorm_steps, fields, session.send_text)
            self.gostorm_points = session.steps.points
        process = process_of(self.gostorm_steps, fields, self, _is_concurrent(conf))
        if _is_concurrent(conf) and conf.get(ORDERED_CONFIG):
            from gostorm.flows.arrival_order import in_arrival_order

            process = in_arrival_order(process, self._task.event_loop().limit)
        self.process = process  # type: ignore[method-assign]

    def process(self, *values: Any) -> Any:
        """initialize replaces it."""

    def gostorm_origin(self) -> Any:
        return last_function(self.gostorm_steps)

    @classmethod
    def gostorm_features(cls) -> Sequence[str]:
        return super().gostorm_features() or ("block",)

    @classmethod
    def gostorm_handler(cls) -> Handler:
        return ValuesHandler(FlowBolt.process, is_method=True)

    @classmethod
    def gostorm_task(cls, session: Session) -> Task:
        if _is_concurrent(session.config):
            from gostorm.runtime.async_bolt_task import AsyncBoltTask
            from gostorm.stateful.keyed_task import KeyedTask

            return KeyedTask(session) if "state" in cls.gostorm_features() else AsyncBoltTask(session)
        if "state" in cls.gostorm_features():
            from gostorm.flows.persistent_task import PersistentTask

            return PersistentTask(session)
        from gostorm.flows.flow_task import FlowTask

        return FlowTask(session)


class PersistentBolt(FlowBolt):
    """The steps of a flow that begin with one that has state."""

    value: State[Any] = State()


def _is_concurrent(config: dict[str, Any]) -> bool:
    return bool(config.get(CONCURRENCY_CONFIG, 1) != 1)


def steps_of(last: Step, planned: list[dict[str, Any]]) -> list[Step]:
    """Returns the steps of the bolt that ends with one. planned: what gstorm says about each."""
    steps = [last]
    while len(steps) < len(planned):
        steps.insert(0, steps[0].inputs[0])
    for step, plan in zip(steps, planned):
        step.fields = plan["emits"]
        step.planned_types = plan.get("types") or {}
    return steps


def bolt_of(last: Step, planned: list[dict[str, Any]], name: str) -> Spec:
    """Returns the bolt that ends with a step. planned: what gstorm says about each of its steps. name: its id."""
    steps = steps_of(last, planned)
    base = PersistentBolt if steps[0].has_state() else FlowBolt
    attributes: dict[str, Any] = {"gostorm_steps": steps, "outputs": last.fields,
                                  "_gostorm_tags": bool(planned[-1].get("tags")),
                                  "_gostorm_gets_tags": bool(planned[0].get("tagged"))}
    if base is PersistentBolt:
        of = steps[0].state_class if steps[0].kind == "map_with_state" else None  # for the other, see accumulators
        attributes["value"] = State(of=of, version=steps[0].options.get("version"), migrate=steps[0].migrate)  # type: ignore[arg-type]
    return Spec(type(steps[0].kind, (base,), attributes), "bolt", name)
