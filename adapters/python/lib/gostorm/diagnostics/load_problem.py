"""Converts exceptions from a user's file to problems."""
from __future__ import annotations

import sys

from gostorm.diagnostics.position import Position
from gostorm.diagnostics.problem import Problem
from gostorm.errors import Error


def load_problem(error: BaseException, file: str) -> Problem:
    """Returns an exception as a problem with its position. file: the topology's file, for errors without a position."""
    if isinstance(error, SyntaxError):
        return _syntax_error(error, file)
    if isinstance(error, ModuleNotFoundError) or isinstance(error, ImportError) and error.name == "gstorm":
        from gostorm.diagnostics.missing_module import MissingModule

        return MissingModule(error, file).problem()
    at = getattr(error, "at", None) or Position.of_error(error) or Position(file, 1)
    if isinstance(error, SystemExit):
        return Problem(f"the file ended the process with exit({error.code})", at=at)
    if isinstance(error, Error):
        return Problem(str(error), at=at)
    message = str(error).strip()
    name = type(error).__name__
    return Problem(f"{name}: {message}" if message else name, at=at, hint=_hint(error))


def _hint(error: BaseException) -> str | None:
    """Returns a hint for a component that is used in the body of a class before it is defined."""
    frames = error.__traceback__
    while frames is not None and frames.tb_next is not None:
        frames = frames.tb_next
    if "streamparse" in sys.modules:  # it accepts no ids as inputs
        return None
    if not isinstance(error, NameError) or frames is None or "__qualname__" not in frames.tb_frame.f_locals:
        return None
    name = str(error).split("'")[1::2][:1]
    return f'to use a component before its definition, name its id: inputs=["{name[0]}"]' if name else None


def _syntax_error(error: SyntaxError, file: str) -> Problem:
    kind = {"IndentationError": "indentation error", "TabError": "tab error"}.get(type(error).__name__, "syntax error")
    return Problem(f"{kind}: {error.msg}", at=Position(error.filename or file, error.lineno or 1))
