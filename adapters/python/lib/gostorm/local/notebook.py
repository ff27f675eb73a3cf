"""Support for IPython, which runs the cells of Jupyter."""
from __future__ import annotations

import sys

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any


def shell() -> Any:
    """Returns the IPython shell that runs this process's code; None if there is none."""
    module = sys.modules.get("IPython")
    return module.get_ipython() if hasattr(module, "get_ipython") and module else None


def separate_cells() -> None:
    """Keeps the flows of a cell, also of one that has failed, out of the topologies that later cells declare."""
    if shell() is not None:
        shell().events.register("pre_run_cell", _detach_steps)


def place(file: str, line: int | None) -> str:
    """Returns a position for messages: job.py:3, or In[2]:3 in a cell."""
    name_of = getattr(getattr(shell(), "compile", None), "format_code_name", None)
    cell = name_of and name_of(file)
    return f"{cell[1] if cell else file}:{line}"


def _detach_steps(*_: object) -> None:
    if "gostorm.flows.flow_steps" in sys.modules:  # if it isn't loaded, there are no flows
        from gostorm.local.job import detach_steps

        detach_steps()
