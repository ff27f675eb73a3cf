"""Starts the library, after boot.py has secured the descriptors."""
from __future__ import annotations

import gc
import os
import sys

from gstorm_boot.library import Library, Mismatch
from gstorm_boot.options import Options, UsageError
from gstorm_boot.streams import Streams

TYPE_CHECKING = False
if TYPE_CHECKING:
    from gostorm.describe.topology_file import TopologyFile


class Main:
    """Imports the library and runs it."""

    def __init__(self, argv: list[str], streams: Streams, here: str) -> None:
        self._argv = argv
        self._streams = streams
        self._here = here

    def run(self, collects: bool) -> None:
        """Runs the library and ends the process with its exit status. collects: whether to enable the garbage collector."""
        try:
            options = Options.parse(self._argv)
        except UsageError as error:
            sys.exit(_usage(error))
        os.environ["GSTORM_ROLE"] = "describe" if options.mode == "describe" else "task"
        sys.argv = [options.file, *options.rest]
        mismatch = self._load()
        from gostorm.diagnostics.breakpoints import explain_breakpoints

        explain_breakpoints(options.components[0] if options.mode == "task" else "COMPONENT")
        gc.freeze()  # the modules so far stay to the end, and collections would visit them for a tenth of a short task's time
        if collects:
            gc.enable()
        if options.mode == "task":
            self._task(options, mismatch)
        elif options.mode == "preload":
            from gostorm.runtime.preloader import Preloader

            loaded = Preloader(options).run()
            self._streams = self._streams.after_fork()
            self._task(options, mismatch, loaded)
        else:
            self._describe(options, mismatch)

    def _load(self) -> Mismatch | None:
        """Imports the library. Its folders come last in sys.path, so that they hide no module of the user, and an installed
        streamparse or pystorm is used instead of the ones in compat. Returns the Mismatch if the installed library has the wrong
        version; the copy in gstorm is then used to report it."""
        sys.path.remove(self._here)
        mismatch = None
        try:
            directory = Library(self._here).directory(sys.path)
        except Mismatch as error:
            mismatch, directory = error, self._here
        sys.path.insert(0, directory)
        import gostorm  # noqa: F401

        sys.path.remove(directory)
        if directory == self._here:
            sys.path.append(directory)  # for processes that multiprocessing starts
        sys.path.append(os.path.join(self._here, "compat"))
        return mismatch

    def _describe(self, options: Options, mismatch: Mismatch | None) -> None:
        from gostorm.describe.control import Control
        from gostorm.describe.driver import Driver
        from gostorm.describe.plain_output import PlainOutput
        from gostorm.runtime.process_end import end_describing

        streams = self._streams
        control = PlainOutput(streams.output) if streams.plain else Control(streams.input, streams.output)
        driver = Driver(control, options, lasting=streams.input is not None)
        end_describing(lambda: driver.report_mismatch(mismatch) if mismatch else driver.run())

    def _task(self, options: Options, mismatch: Mismatch | None, loaded: TopologyFile | BaseException | None = None) -> None:
        from gostorm.protocol.session import Session
        from gostorm.runtime.process_end import end_task
        from gostorm.runtime.task_process import TaskProcess

        assert self._streams.input is not None
        session = Session(self._streams.input, self._streams.output)
        if self._streams.prints is not None:
            from gostorm.diagnostics.printed_lines import PrintedLines

            session.prints = PrintedLines(self._streams.prints, session)
            session.prints.start()
        process = TaskProcess(session, options, loaded)
        end_task(lambda: session.report_startup_error(mismatch) if mismatch else process.run(), session)


def _usage(error: UsageError) -> int:
    print(error, file=sys.stderr)
    return 2
