"""What on_submit can do with the cluster."""
from __future__ import annotations

from gostorm.describe.durations import seconds_of
from gostorm.errors import NotAvailableError

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, NoReturn

    from gostorm.describe.control import Control
    from gostorm.describe.durations import Duration


class Cluster:
    """Passed to on_submit. Each method returns when gstorm has done what it says, and raises an Error if gstorm can't."""

    def __init__(self, control: Control) -> None:
        self._control = control

    def shutdown(self) -> None:
        """Ends the run."""
        self._control.call("shutdown")

    def kill_topology(self, name: str, wait_secs: Duration | None = None) -> None:
        """Ends a topology. wait_secs: how long to wait for pending tuples."""
        wait: dict[str, Any] = {} if wait_secs is None else {"wait": seconds_of(wait_secs)}
        self._control.call("kill", name=name, **wait)

    def activate(self, name: str) -> None:
        """Activates a topology's spouts."""
        self._control.call("activate", name=name)

    def deactivate(self, name: str) -> None:
        """Deactivates a topology's spouts, so that they emit nothing."""
        self._control.call("deactivate", name=name)

    def rebalance(self, *_: Any, **__: Any) -> NoReturn:
        raise NotAvailableError("rebalance is not available from a topology's file yet")
