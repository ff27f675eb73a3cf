"""Runs one task of a component."""
from __future__ import annotations

import os
from time import monotonic

from gostorm.context import TYPES_CONFIG, Context
from gostorm.diagnostics.position import Position
from gostorm.errors import CutOffError, EmitError, Hangup, Terminated
from gostorm.protocol.wire_values import converters
from gostorm.runtime.collector import Collector
from gostorm.runtime.termination import TERMINATED, Termination

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable

    from gostorm.component import Component
    from gostorm.protocol.session import Session
    from gostorm.runtime.event_loop import EventLoop
    from gostorm.tuple import Tuple


class Task:
    """Runs a component from the handshake to the end of the input. BoltTask and SpoutTask handle the messages."""

    ids_key = ""  # the name of the ids in an emit message

    def __init__(self, session: Session) -> None:
        self.session = session
        self.context = Context(session.context, session.config)
        self.collector = Collector(session, self.context, self.ids_key)
        self.component: Any = None
        self._current: Tuple | None = None  # the tuple that is being handled, for error reports
        self._event_loop: EventLoop | None = None
        self._has_ignored_result = False
        self.is_working = False  # whether the component has been initialized

    def run(self, make: Callable[[], Component]) -> int:
        """Runs until the host closes the input, and returns the exit status. make: creates the component."""
        self.session.task = self
        self.session.termination = Termination(self.session)
        self.session.on_monitor = self.session.termination.check
        try:
            return self._close(self._run_component(make))
        except SystemExit:
            raise  # user code has called sys.exit
        except BaseException as error:  # of any type, because the host has to know why the process ends
            self.session.error(error, self._current)
            self.session.outbox.flush()
            return 1
        finally:
            if self._event_loop is not None and not self.session.is_fork:
                self._event_loop.finish()

    def work(self) -> None:
        """Handles messages until the input ends."""
        take, handle = self.session.take, self.handle
        while True:
            message = take()
            if message is None:
                return
            handle(message)

    def handle(self, message: dict[str, Any]) -> None:
        raise NotImplementedError

    def open(self) -> None:
        """Called after the component was created, before its initialize."""

    def finish_work(self) -> None:
        """Called at the end of the input, before the component's cleanup."""

    def call(self, hook: Callable[..., Any], *args: Any) -> Any:
        """Calls a method of the component. If it is async, runs it to its end."""
        result = hook(*args)
        if hasattr(result, "__await__"):
            return self.event_loop().run(result)
        return result

    def event_loop(self) -> EventLoop:
        """Returns the event loop of the task. It is created for the first async method."""
        if self._event_loop is None:
            from gostorm.runtime.event_loop import EventLoop

            self._event_loop = EventLoop(self.session, lambda: self.is_working, self.concurrency(),
                                         self.component._gostorm_timeout_advice)
        return self._event_loop

    def concurrency(self) -> int:
        """Returns how many calls of an async handler may be in flight."""
        return 1

    def warn_of_ignored_result(self, handler: Any) -> None:
        """Logs, once, that a handler has both called emit and returned a value, which is then not emitted."""
        if self._has_ignored_result:
            return
        self._has_ignored_result = True
        if self.component._gostorm_emits_returned and (self.context.outputs() or {}).get("default"):
            at = Position.of_origin(handler)
            self.session.log("warn", f"{f'{at}: ' if at else ''}a call has both emitted and returned a value. The value is "
                                     "ignored, but a call that does not emit has its value emitted. Use either emit or return")

    def continues_after(self, error: BaseException) -> bool:
        """Reports whether the process continues after an exception of a handler. It always does after an EmitError, and never
        after a MemoryError, which would fail all further tuples if the process leaks."""
        if isinstance(error, MemoryError):
            return False
        return isinstance(error, EmitError) or isinstance(error, Exception) and not self.component.exit_on_exception

    def exit_if_fatal(self, error: BaseException) -> None:
        """Ends the process unless it continues_after the error. The error itself was reported before."""
        if not self.continues_after(error):
            raise SystemExit(1) from None

    def _run_component(self, make: Callable[[], Component]) -> int:
        """Runs the component until the input ends or SIGTERM arrives. Returns the exit status."""
        try:
            self._open(make())
            self.work()
        except Hangup:
            pass
        except Terminated:
            return TERMINATED
        return 0

    def _open(self, component: Component) -> None:
        self.component = self.collector.component = component
        if TYPES_CONFIG in self.session.config:
            from gostorm.field_types.scalars import TEXTS

            converters.update(TEXTS)  # so that a value that is passed on keeps its text
        self.session.gets_batches = component._gostorm_gets_batches
        component._gostorm = self
        component.storm_conf = self.session.config
        component.context = self.context
        component.task_id = self.context.task_id
        component.component_name = self.context.component_id
        component.topology_name = self.context.topology_name
        component.pid = os.getpid()
        component.debug = bool(self.session.config.get("topology.debug"))
        self.session.busy_since = monotonic()
        self.open()
        self.call(component.initialize, self.session.config, self.context)
        self.session.busy_since = monotonic()  # the time of initialize is not that of a handler
        self.is_working = True
        self.session.note_initialized()

    def _close(self, status: int) -> int:
        """Calls the component's cleanup. Returns the given exit status, or another one if cleanup fails."""
        if self.session.is_fork:
            return status
        try:
            self.session.outbox.is_ending = True
            if self.component is not None:
                self.finish_work()
                self.call(self.component.cleanup)
            self.session.outbox.flush()
        except Hangup:
            pass
        except Terminated as error:
            at = Position.of_error(error)
            if at is not None:  # otherwise cleanup had not begun, or had ended
                cut = CutOffError("cut off at the end: cleanup")
                cut.at = at
                self.session.error(cut, lost=1)
            return TERMINATED
        except Exception as error:
            self.session.error(error, lost=int(isinstance(error, EmitError)))
            return 1
        return status
