"""Topologies with streamparse's rules."""
from __future__ import annotations

import os

from gostorm.spec import Spec
from gostorm.topology import Topology as _Topology

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

__all__ = ["Topology"]


class Topology(_Topology):
    """gostorm.Topology with streamparse's rules: its name is that of its file, mistakes raise exceptions when the class is
    defined, and gstorm runs the first topology of a file."""

    gostorm_first_wins = True

    def __init_subclass__(cls, **options: Any) -> None:
        super().__init_subclass__(**options)
        specs: dict[str | None, Spec] = {}
        for spec in cls.specs:
            if spec.name in specs:
                raise ValueError(f"Duplicate component name: {spec.name}")
            specs[spec.name] = spec
        for spec in cls.specs:
            _check(spec, specs, any(step.spec is spec for step in cls.gostorm_steps))
        if not any(spec.kind == "spout" for spec in cls.specs):
            raise ValueError("A Topology requires at least one Spout")

    @classmethod
    def gostorm_name(cls, file: str) -> str:
        return cls.gostorm_own_name() or os.path.splitext(os.path.basename(file))[0]


def _check(spec: Spec, specs: dict[str | None, Spec], is_in_flow: bool) -> None:
    name = spec.component_cls.__name__
    if spec.kind == "bolt" and not spec.inputs and not is_in_flow:
        raise ValueError(f'{name} "{spec.name}" requires at least one input, because it is a Bolt.')
    if spec.kind == "spout" and not spec.outputs and spec.knows_outputs():
        raise ValueError(f'{name} "{spec.name}" requires at least one output, because it is a Spout')
    for source, grouping in spec.inputs.items():
        component = specs[source.component_id]
        if not isinstance(component, Spec) or not component.knows_outputs():
            continue
        fields = component.outputs[source.stream].fields
        for key in grouping.keys or ():
            if key not in fields:
                raise ValueError(f"Field {key!r} specified in grouping is not a valid output field for the "
                                 f"{component.name!r} {source.stream!r} stream.")
