"""Built-in components."""
from __future__ import annotations

from gostorm.component import Component
from gostorm.describe.durations import options_in_seconds
from gostorm.field_types.type_text import ANY, type_texts
from gostorm.protocol.wire_values import convert
from gostorm.spec import Spec
from gostorm.spout import LAG_CONFIG, TIME_CONFIG

TYPE_CHECKING = False
if TYPE_CHECKING:
    from datetime import timedelta
    from typing import Any

    from gostorm.spec import Inputs


class BuiltinSpec(Spec):
    """A built-in component. gstorm knows its streams."""

    def __init__(self, builtin: str, options: dict[str, Any], kind: str, **declared: Any) -> None:
        super().__init__(Component, kind, **declared)
        self.builtin = builtin
        if isinstance(options.get("types"), (dict, type)):
            from gostorm.field_types.declarations import declared_types

            declared_fields = declared_types(options["types"])
            untyped = {} if "fields" in options else dict.fromkeys(declared_fields, ANY)  # the types then name the fields
            options = {**options, "types": {**untyped, **(type_texts(declared_fields) or {})}}
        self.options = convert(options_in_seconds(options), f"the options of {builtin}")

    def knows_outputs(self) -> bool:
        return False

    def implementation(self) -> dict[str, Any]:
        described = {"type": "builtin", "name": self.builtin}
        return {**described, "options": self.options} if self.options else described

    def _class_name(self) -> str | None:
        return None


class Builtin:
    """Builtin.spec("lines", path="posts.txt"), Builtin.spec("filter", inputs=[lines], when="len(line) > 3"): a built-in component
    with its options. `gstorm builtins` lists all of them."""

    @classmethod
    def spec(cls, builtin: str, *, name: str | None = None, inputs: Inputs = None, par: int | dict[str, int] | None = None,
             tasks: int | None = None, config: dict[str, Any] | None = None, outputs: Any = None,
             event_time: str | None = None, event_lag: float | timedelta | None = None, **options: Any) -> Spec:
        """Adds the component to a topology; without inputs it is a spout. outputs renames its fields. The option types
        takes classes as Component.outputs does: types={"amount": Decimal}. event_time, event_lag: see Spout."""
        times = {key: value for key, value in ((TIME_CONFIG, event_time), (LAG_CONFIG, event_lag)) if value is not None}
        if times:
            config = {**times, **(config or {})}
        kind = "bolt" if inputs is not None else "spout"
        return BuiltinSpec(builtin, options, kind, name=name, inputs=inputs, par=par, tasks=tasks, config=config,
                           outputs=outputs)
