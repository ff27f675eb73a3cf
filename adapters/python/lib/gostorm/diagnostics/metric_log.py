"""Writes metrics to the log, for hosts without gstorm's extension."""
from __future__ import annotations

from threading import Lock
from time import monotonic

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    from gostorm.protocol.session import Session

EVERY_SECS = 60  # the minimum time between two lines


class MetricLog:
    """Storm ends its whole worker at a metric that no Java code has registered. So the log has the values there."""

    def __init__(self, session: Session) -> None:
        self._session = session
        self._lock = Lock()
        self._values: dict[str, Any] = {}
        self._is_changed = False
        self._due = 0.0

    def note(self, name: str, value: Any, kind: str) -> None:
        """Notes a value. Any thread may call it. kind: "count" to add it to those before."""
        with self._lock:
            self._values[name] = self._values.get(name, 0) + value if kind == "count" else value
            self._is_changed = True
        if monotonic() >= self._due:
            self.write()

    def write(self) -> None:
        """Writes all values, if one has changed since the last line."""
        with self._lock:
            if not self._is_changed:
                return
            self._is_changed = False
            self._due = monotonic() + EVERY_SECS
            line = ", ".join(f"{name} {value}" for name, value in self._values.items())
        self._session.log("info", f"metrics: {line}")
