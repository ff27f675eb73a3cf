"""Keeps the results of concurrent steps in order."""
from __future__ import annotations

import asyncio

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, AsyncIterator, Awaitable, Callable, Iterator

    from gostorm.runtime.call_limit import CallLimit


def in_arrival_order(process: Callable[..., AsyncIterator[Any]], limit: CallLimit) -> Callable[..., Awaitable[Iterator[Any]]]:
    """Returns an async function that runs process at once, but returns its tuples only after all earlier calls have ended. The
    caller has to emit them before it awaits anything else. limit: does not count the wait for earlier calls."""
    last: asyncio.Event | None = None

    async def ordered(*values: Any) -> Iterator[Any]:
        nonlocal last
        earlier, ended = last, asyncio.Event()
        last = ended
        try:
            return iter([row async for row in process(*values)])
        finally:  # also after an exception, because the next call only waits for this one
            limit.stop_clock()
            if earlier is not None:
                await earlier.wait()
            ended.set()

    return ordered
