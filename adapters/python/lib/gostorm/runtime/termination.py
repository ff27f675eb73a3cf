"""Ends the process after SIGTERM."""
from __future__ import annotations

import os
import select
import signal
import sys
from functools import partial
from threading import Thread, main_thread
from time import monotonic, sleep

from gostorm.errors import Terminated

# Not imported by the daemon threads that use it. Python frees its import lock when it exits, and a thread that still waits for
# the lock then crashes the process.
from gostorm.runtime.unfinished import flush_files, report_unfinished, terminate_children, unfinished_names

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable

    from gostorm.protocol.session import Session

# How long cleanup may take after SIGTERM. gstorm sends SIGKILL after 5 seconds.
CLEANUP_SECS = 4

LOOK_SECS = 0.05
TELL_SECS = 1  # the time after which the host is told what the process waits for

# The exit status after SIGTERM. It isn't 0, because that would mean that a spout has finished.
TERMINATED = 128 + signal.SIGTERM


class Termination:
    """Raises Terminated in the handlers' thread, which has to be the main thread, when SIGTERM arrives. Ends the process if it
    doesn't end in time after that. Ignores SIGINT, because gstorm handles Ctrl-C and then ends its tasks in order.

    Python calls a signal's handler when the main thread executes bytecode. If the signal arrives just before that thread waits
    for input, it isn't called. So the monitor thread looks for such signals and sends them again, which interrupts the wait. In
    __del__ and in callbacks of weak references (asyncio uses them for its tasks) Python prints exceptions instead of raising
    them. So Terminated is raised again after that.
    """

    def __init__(self, session: Session) -> None:
        self.came = False
        self._session = session
        self._begun = False
        self._limited = False
        self._report = sys.unraisablehook
        sys.unraisablehook = self._note_unraisable
        self._signals, noted = os.pipe()
        for descriptor in (self._signals, noted):
            os.set_blocking(descriptor, False)
        signal.set_wakeup_fd(noted, warn_on_full_buffer=False)
        signal.signal(signal.SIGINT, _ignore)  # a function, because programs that user code starts would inherit SIG_IGN
        signal.signal(signal.SIGTERM, self._handle)

    def check(self) -> None:
        """Sends SIGTERM again if its handler wasn't called. Called regularly by the monitor thread."""
        self._read()
        ident = main_thread().ident
        if self.came and not self._begun and ident is not None:
            signal.pthread_kill(ident, signal.SIGTERM)

    def limit_end(self, limit: float | None, leave: Callable[[list[Any]], None]) -> None:
        """Starts the end of the process: from now on the main thread only waits for background work, and nothing can be raised in
        it. SIGTERM cuts that work off, and so does the limit, in seconds. leave: ends the process if only threads without work
        are left. Its argument is the list of services among them."""
        self._begun = True
        self._session.on_monitor = _ignore
        # Started now, because Python refuses new threads later in its shutdown.
        Thread(target=self._wait_for_end, args=(limit, leave), name="gstorm end", daemon=True).start()

    def _read(self) -> None:
        try:
            self.came = self.came or signal.SIGTERM in os.read(self._signals, 4096)
        except OSError:
            pass

    def _handle(self, *_: object) -> None:
        self.came = True
        if self._begun:
            return
        self._begun = True
        if not self._limited:
            self._limited = True
            Thread(target=self._limit_cleanup, name="gstorm deadline", daemon=True).start()
        self._session.outbox.interrupt(Terminated(TERMINATED))

    def _note_unraisable(self, unraisable: Any) -> None:
        if isinstance(unraisable.exc_value, Terminated):
            self._begun, self.came = False, True
        else:
            self._report(unraisable)

    def _limit_cleanup(self) -> None:
        sleep(CLEANUP_SECS)
        self._exit_unfinished(1)

    def _wait_for_end(self, limit: float | None, leave: Callable[[list[Any]], None]) -> None:
        began = monotonic()
        is_told = False
        self._read()
        while not self.came and (limit is None or monotonic() < began + limit):
            select.select([self._signals], [], [], LOOK_SECS)
            self._read()
            left = self._session.background.idle_services()
            if left is not None:
                leave(left)
            if not is_told and monotonic() > began + TELL_SECS:
                try:
                    self._session.report_waiting(unfinished_names(self._session))
                    is_told = True
                except RuntimeError:  # user code has changed a collection during the iteration
                    pass
        self._exit_unfinished(TERMINATED)

    def _exit_unfinished(self, status: int) -> None:
        for step in (partial(report_unfinished, self._session), flush_files, terminate_children):
            try:
                step()
            except Exception as error:  # user code still runs, and may change anything that is read here
                sys.excepthook(type(error), error, error.__traceback__)
        os._exit(status)


def hold_signals() -> None:
    """Blocks SIGTERM. Called before a fork, because a SIGTERM for the new process would count as one for this process until the
    new one has called forget_signals."""
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])


def release_signals() -> None:
    """Unblocks SIGTERM. Called after a fork."""
    signal.pthread_sigmask(signal.SIG_UNBLOCK, [signal.SIGTERM])


def forget_signals() -> None:
    """Restores the default effect of SIGTERM. Called in a process that was forked from the task's process."""
    signal.set_wakeup_fd(-1)
    signal.signal(signal.SIGTERM, signal.SIG_DFL)
    release_signals()


def _ignore(*_: object) -> None:
    pass
