"""Cancels calls of async handlers that take too long."""
from __future__ import annotations

import asyncio
from time import monotonic

from gostorm.errors import CallTimeoutError
from gostorm.protocol.session import TIMEOUT_CONFIG

TYPE_CHECKING = False
if TYPE_CHECKING:
    from types import TracebackType
    from typing import Any, Awaitable

    from gostorm.protocol.session import Session

CHECK_SECS = 1.0  # the longest time between two checks while calls are in flight


class CallLimit:
    """The time limit of calls. `with limit:` encloses one call in its asyncio task. If the limit passes, the task is cancelled,
    and the statement raises CallTimeoutError.

    The host restarts a process that reports a handler older than the same limit. Each check shows that the event loop runs, so it
    postpones that report. A blocked loop makes no checks, and a call that outlives its cancellation stops the postponing.

    advice: the end of the error's message.
    """

    def __init__(self, session: Session, loop: asyncio.AbstractEventLoop, advice: str) -> None:
        self._advice = advice
        self._session = session
        self._loop = loop
        self._secs = session.call_limit()
        self._started: dict[Any, float] = {}  # the start time by asyncio task, oldest first
        self._cancelled: dict[Any, float] = {}  # the time of the cancellation by asyncio task, oldest first
        self._is_check_due = False

    def __enter__(self) -> None:
        if self._secs is not None:
            self._started[asyncio.current_task(self._loop)] = monotonic()
            if not self._is_check_due:
                self._is_check_due = True
                self._loop.call_later(min(CHECK_SECS, self._secs / 4), self._check, self._secs)

    def __exit__(self, kind: object, error: BaseException | None, traceback: TracebackType | None) -> None:
        task = asyncio.current_task(self._loop)
        self._started.pop(task, None)
        if not self._cancelled or self._cancelled.pop(task, None) is None:
            return
        if error is None or isinstance(error, (Exception, asyncio.CancelledError)):
            message = f"the call took longer than {self._secs:g}s: if it needs more time, raise {TIMEOUT_CONFIG}{self._advice}"
            raise CallTimeoutError(message).with_traceback(traceback) from None  # the traceback has the line that waited

    async def part(self, awaitable: Awaitable[Any]) -> Any:
        """Returns the result of an awaitable of the one handler that is running, whose time counts from its start."""
        with self:
            if self._secs is not None and self._session.busy_since is not None:
                self._started[asyncio.current_task(self._loop)] = self._session.busy_since
            return await awaitable

    def stop_clock(self) -> None:
        """Exempts the rest of the current call, which only waits for its turn."""
        self._started.pop(asyncio.current_task(self._loop), None)

    def _check(self, secs: float) -> None:
        now = monotonic()
        self._session.responsive_until = next(iter(self._cancelled.values()), now) + secs
        wait = min(CHECK_SECS, secs / 4)
        for task, started in list(self._started.items()):
            if started + secs > now:
                wait = min(wait, started + secs - now)
                break
            del self._started[task]
            self._cancelled[task] = now
            task.cancel()
        self._is_check_due = bool(self._started or self._cancelled)
        if self._is_check_due:
            self._loop.call_later(wait, self._check, secs)
