"""The process of one task."""
from __future__ import annotations

import atexit
import os
import sys

from gostorm.describe.topology_file import TopologyFile
from gostorm.diagnostics.problem import ProblemsError
from gostorm.errors import Hangup
from gostorm.runtime.import_watch import when_loaded
from gostorm.runtime.termination import forget_signals, hold_signals, release_signals

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    from gostorm.protocol.session import Session
    from gostorm.spec import Spec


class TaskProcess:
    """Loads the same file as the describing process, finds the component by its id and runs it. Errors on the way are reported to
    the host like errors of the component.

    options: file, class_name, and components with one id. loaded: the result of the Preloader that the process was forked from.
    """

    def __init__(self, session: Session, options: Any, loaded: TopologyFile | BaseException | None = None) -> None:
        self._loaded = loaded
        self._session = session
        self._options = options

    def run(self) -> int:
        """Returns the exit status."""
        session = self._session
        atexit.register(session.finish)  # called last, because Python calls the handlers in reverse order
        when_loaded("logging", lambda _: self._attach_logging())
        session.background.watch()
        try:
            spec = self._spec()
        except (Exception, SystemExit) as error:
            # Reports the original exception of the user's file, not the problem that TopologyFile has made of it.
            is_translated = isinstance(error, ProblemsError) and error.__cause__ is not None
            return self._session.report_startup_error(error.__cause__ if is_translated else error)
        # Processes that user code forks must not write to the pipes or keep them open.
        os.register_at_fork(before=hold_signals, after_in_parent=release_signals, after_in_child=self._detach)
        try:
            status = spec.run(self._session)
            self._session.is_done = status == 0
            return status
        except Hangup:
            return 0
        except SystemExit:
            if not self._session.is_fork:
                self._session.outbox.flush()  # writes the messages that were sent before
            raise

    def _detach(self) -> None:
        self._session.detach()
        forget_signals()

    def _attach_logging(self) -> None:
        from gostorm.diagnostics.session_handler import attach_root

        attach_root(self._session)

    def _spec(self) -> Spec:
        options, plan = self._options, os.environ.pop("GSTORM_STEPS", None)
        file = self._loaded
        if isinstance(file, BaseException):
            raise file
        if file is None:
            file = TopologyFile(options.file, options.class_name, options.components)
            file.enter()
            file.load()
        spec = file.component(plan, options.components[0])
        if "gostorm.runtime.preloading" in sys.modules:  # without a preloader, so that the first tuple does not wait for it
            sys.modules["gostorm.runtime.preloading"].load([spec])
        return spec
