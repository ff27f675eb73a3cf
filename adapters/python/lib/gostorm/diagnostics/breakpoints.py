"""Answers breakpoint() and pdb.set_trace() in a process that has no terminal."""
from __future__ import annotations

import os
import sys

from gostorm.runtime.import_watch import when_loaded


def explain_breakpoints(component: str) -> None:
    """Has both functions print how to debug, once for each line, and return. pdb would read the end of its input, and fail the
    tuple with BdbQuit. A debugger that has its own hook for breakpoint() keeps it. component: its id, for the command."""
    explained: set[str] = set()

    def explain(*_: object, **__: object) -> None:
        from gostorm.diagnostics.position import Position

        at = str(Position.of_caller())
        if at not in explained:
            explained.add(at)
            print(f"{at}: pdb can't stop here, because gstorm's processes have no terminal. Run gstorm run FILE --debug "
                  f"{component} and attach an editor, or call the function in a unit test", file=sys.stderr)

    if "debugpy" not in sys.modules and "PYTHONBREAKPOINT" not in os.environ:
        sys.breakpointhook = explain
    when_loaded("pdb", lambda pdb: setattr(pdb, "set_trace", explain))
