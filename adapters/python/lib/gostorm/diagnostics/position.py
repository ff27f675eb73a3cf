"""Positions in files."""
from __future__ import annotations

import os
import sys

TYPE_CHECKING = False
if TYPE_CHECKING:
    from types import FrameType, TracebackType
    from typing import Any, Iterable


def _library() -> tuple[str, ...]:
    folders = [os.path.dirname(os.path.dirname(os.path.abspath(__file__)))]
    boot = sys.modules.get("gstorm_boot")
    if boot is not None:
        folders.append(os.path.dirname(boot.__path__[0]))
    return tuple(folder + os.sep for folder in folders)


# The folders of this library and of boot.py. Errors don't show positions in them.
LIBRARY = _library()

# The folder in which gstorm was started. A task of a streamparse project changes the working directory.
START = os.getcwd() + os.sep

_PACKAGES = (f"{os.sep}site-packages{os.sep}", f"{os.sep}dist-packages{os.sep}")


class Position:
    """A line in a user's file. The path is relative to the working directory if the file is below it."""

    def __init__(self, file: str, line: int | None) -> None:
        self.file = relative(file)
        self.line = line

    @classmethod
    def of_caller(cls) -> Position | None:
        """Returns the position in user code that called this library."""
        frame: FrameType | None = sys._getframe(1)
        places = []
        while frame is not None:
            places.append((frame.f_code.co_filename, frame.f_lineno))
            frame = frame.f_back
        return cls._of_places(places)

    @classmethod
    def of_error(cls, error: BaseException) -> Position | None:
        """Returns the position in user code where an exception was raised."""
        return cls._of_places(reversed([(file, line) for file, line, _ in frames(error.__traceback__)]))

    @classmethod
    def of_function(cls, function: Any) -> Position | None:
        """Returns the position where a function or coroutine is defined."""
        code = _code(function)
        return cls(code.co_filename, code.co_firstlineno) if code else None

    @classmethod
    def of_origin(cls, origin: Any) -> Position | None:
        """Returns the position that produced a value: the current yield of a generator, or the return of a function."""
        frame = code = None
        while origin is not None:  # follows yield from
            frame = next(filter(None, (getattr(origin, name, None) for name in ("gi_frame", "ag_frame"))), frame)
            code, origin = _code(origin), getattr(origin, "gi_yieldfrom", None)
        if frame is not None:  # that of a generator, which is the library's own in a flow
            return None if is_library(frame.f_code.co_filename) else cls(frame.f_code.co_filename, frame.f_lineno)
        return cls(code.co_filename, _return_line(code)) if code else None

    @classmethod
    def _of_places(cls, places: Iterable[tuple[str, int]]) -> Position | None:
        """Returns the innermost position in the user's project; if there is none, in a package or the standard library."""
        foreign = [place for place in places if not is_library(place[0])]
        own = [place for place in foreign if is_own(place[0])]
        best = own or foreign
        return cls(*best[0]) if best else None

    def to_dict(self) -> dict[str, Any]:
        """Returns the position in the form of descriptions and problems."""
        return {"file": self.file} if self.line is None else {"file": self.file, "line": self.line}

    def __str__(self) -> str:
        return self.file if self.line is None else f"{self.file}:{self.line}"


def _code(function: Any) -> Any:
    """Returns the code of a coroutine or function, also inside of decorators and functools.partial."""
    from gostorm.runtime.handler import called_function

    function = called_function(function)[0]
    return getattr(function, "__code__", None) or getattr(function, "cr_code", None)


def _return_line(code: Any) -> int:
    """Returns the line of a function's return statement; if it has several, its first line."""
    lines = value_returns(code)
    return lines.pop() if len(lines) == 1 else int(code.co_firstlineno)


def value_returns(code: Any) -> set[int]:
    """Returns the lines in which a function returns anything but the constant None."""
    import dis

    lines, line, before = set(), code.co_firstlineno, None
    for step in dis.get_instructions(code):
        line = getattr(step, "line_number", None) or (step.starts_line if type(step.starts_line) is int else None) or line
        is_nothing = step.argval is None if step.opname == "RETURN_CONST" else before is not None and before.argval is None
        if step.opname == "RETURN_VALUE" and step.is_jump_target:  # another branch has loaded the value, as in `x or None`
            is_nothing = False
        if step.opname.startswith("RETURN_") and step.opname != "RETURN_GENERATOR" and not is_nothing:
            lines.add(line)
        before = step if step.opname in ("LOAD_CONST", "LOAD_COMMON_CONSTANT") else None
    return lines


def relative(file: str) -> str:
    """Returns a path as messages show it: relative to the working directory if the file is below it."""
    path = os.path.join(START, file)
    return path[len(START):] if path.startswith(START) else path


def is_library(file: str) -> bool:
    """Reports whether a file belongs to this library or to Python's frozen modules."""
    return file.startswith((*LIBRARY, "<frozen"))


def is_own(file: str) -> bool:
    """Reports whether a file belongs to the user's project."""
    return os.path.join(START, file).startswith(START) and not any(part in file for part in _PACKAGES) and file[:1] != "<"


def is_installed(file: str) -> bool:
    """Reports whether a file belongs to a package or to the standard library."""
    return file.startswith(os.path.dirname(os.__file__) + os.sep) or any(part in file for part in _PACKAGES)


def frames(traceback: TracebackType | None) -> list[tuple[str, int, str]]:
    """Returns file, line and function of each frame of a traceback, outermost first."""
    found = []
    while traceback is not None:
        code = traceback.tb_frame.f_code
        found.append((code.co_filename, traceback.tb_lineno, code.co_name))
        traceback = traceback.tb_next
    return found
