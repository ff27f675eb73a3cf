"""Gets the values of keys that a cache does not have."""
from __future__ import annotations

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable

    Values = dict[str, Any]  # of one key, by the name of their state


class HostValues:
    """Asks the host, unless that had no values at all, and every key since then is still cached."""

    def __init__(self, ask: Callable[[list[str]], dict[str, Any]]) -> None:
        """ask: see Session.ask_values."""
        self._ask = ask
        self._was_empty = False
        self.has_dropped = False  # a cache sets it when it removes a key, or needs the stored value of one again

    @property
    def has_none(self) -> bool:
        """Whether keys that are not cached have no values."""
        return self._was_empty and not self.has_dropped

    def of(self, keys: list[str]) -> list[Values]:
        """Returns the values of keys that are given as JSON texts."""
        if self.has_none:
            return [{} for _ in keys]
        answer = self._ask(keys)
        self._was_empty = bool(answer.get("empty"))
        values: list[Values] = answer["values"]
        return values
