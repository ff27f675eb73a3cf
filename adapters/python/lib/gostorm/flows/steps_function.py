"""Runs steps of a flow over a table as a function of SQL; see spec/flows.md."""
from __future__ import annotations

from datetime import date
from decimal import Decimal
from typing import TYPE_CHECKING, Any

from gostorm.bolt import CONCURRENCY_CONFIG
from gostorm.describe.sql_functions import FunctionBolt
from gostorm.flows.flow_bolt import steps_of
from gostorm.flows.flow_code import last_function, process_of
from gostorm.spec import Spec

if TYPE_CHECKING:
    from gostorm.flows.flow_steps import Step


class StepsFunction(FunctionBolt):
    """Answers each call with the rows that the steps make of its arguments."""

    steps: list[Step]
    plan: dict[str, Any]

    def initialize(self, conf: dict[str, Any], ctx: Any) -> None:
        is_async = conf.get(CONCURRENCY_CONFIG, 1) != 1
        process, places = process_of(self.steps, self.plan["arguments"], self, is_async), self.plan["results"]
        untyped = self.plan.get("untyped", {}).items()

        def result_of(row: list[Any]) -> list[Any]:
            result = [row[place] for place in places]
            for field, place in untyped:
                if isinstance(result[place], (Decimal, date)):
                    kind = type(result[place]).__name__
                    self.steps[-1].warn(self, f"field {field} is a {kind} but has no type, so its receivers get a string: "
                                              f'in the step that makes it, replace "{field}" by {field}={kind}')
            return result

        def call(*values: Any) -> list[list[Any]]:
            made = process(*values)
            return list(map(result_of, [made] if isinstance(made, list) else made or ()))

        async def call_async(*values: Any) -> list[list[Any]]:
            return [result_of(row) async for row in process(*values)]

        self.function = call_async if is_async else call
        super().initialize(conf, ctx)

    def gostorm_origin(self) -> Any:
        return last_function(self.steps)


def function_of(last: Step, plan: dict[str, Any], name: str) -> Spec:
    """Returns the bolt of the function that ends with a step. plan: what gstorm says about the call. name: the bolt's id."""
    steps = steps_of(last, plan["steps"])
    return Spec(type(steps[0].kind, (StepsFunction,), {"steps": steps, "plan": plan, "casts": {}}), "bolt", name)
