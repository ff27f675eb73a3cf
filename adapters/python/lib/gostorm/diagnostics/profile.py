"""Samples which lines of a component take its time, while the host asks for that."""
from __future__ import annotations

import os
import sys
from collections import Counter
from threading import Lock, Thread, main_thread
from time import monotonic, sleep

TYPE_CHECKING = False
if TYPE_CHECKING:
    from types import FrameType

    from gostorm.protocol.session import Session

EVERY_SECS = 0.01
SEND_SECS = 1
DEEPEST = 100  # frames of a sample
_HERE = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
_ABOVE = os.path.dirname(_HERE) + os.sep
LIBRARY = (_HERE + os.sep, _ABOVE + "gstorm_boot" + os.sep, _ABOVE + "boot.py", "<frozen")  # beginnings of its files


class Profile:
    """Samples the handlers' thread from a thread of its own. Without requests there is no such thread."""

    def __init__(self, session: Session) -> None:
        self._session = session
        self._lock = Lock()
        self._until = 0.0  # by the monotonic clock
        self._runs = False

    def extend(self, seconds: float) -> None:
        """Samples for so many seconds from now on."""
        with self._lock:
            self._until = monotonic() + seconds
            if self._runs:
                return
            self._runs = True
        Thread(target=self._run, name="gstorm profile", daemon=True).start()

    def _run(self) -> None:
        thread = main_thread().ident or 0
        stacks: Counter[tuple[str, ...]] = Counter()
        due = monotonic() + SEND_SECS
        while True:
            sleep(EVERY_SECS)
            now = monotonic()
            if self._session.busy_since is not None:
                stack = stack_of(sys._current_frames().get(thread))
                if stack:
                    stacks[stack] += 1
            with self._lock:
                over = now >= self._until
                if over:
                    self._runs = False
            if (over or now >= due) and stacks:
                self._session.profile(list(stacks.items()))
                stacks.clear()
            if now >= due:
                due = now + SEND_SECS
            if over:
                return


def stack_of(frame: FrameType | None) -> tuple[str, ...]:
    """Returns the frames of user code and of what it has called, the outermost first; () if there are none."""
    frames: list[str] = []
    users = 0  # how many frames there are up to the outermost one of user code
    while frame is not None:
        code = frame.f_code
        if not code.co_filename.startswith(LIBRARY):
            frames.append(f"{code.co_name} ({_short(code.co_filename)}:{frame.f_lineno})")
            users = len(frames)
        elif not frames or frames[-1] != "gstorm":
            frames.append("gstorm")
        frame = frame.f_back
    names = frames[:users][::-1]
    return tuple(names[:DEEPEST])


def _short(path: str) -> str:
    here = os.getcwd() + os.sep
    return path[len(here):] if path.startswith(here) else path
