"""Converts exceptions to error messages of the protocol."""
from __future__ import annotations

import re

from gostorm.diagnostics.position import Position, frames, is_library, is_own, relative
from gostorm.errors import Error

TYPE_CHECKING = False
if TYPE_CHECKING:
    from types import TracebackType
    from typing import Any

    from gostorm.tuple import Tuple


def error_report(error: BaseException, tup: Tuple | None, at: bool, lost: int = 0) -> dict[str, Any]:
    """Returns the message. tup: the tuple that the error is about. at: whether the host supports the feature error_at. lost: see
    Session.error."""
    report: dict[str, Any] = {"command": "error", "msg": error_text(error)}
    if not at:
        return report
    report["class"] = type(error).__name__
    position = _position(error)
    if position:
        report.update(position.to_dict())
    if tup is not None:
        report["id"] = tup.id
    if lost:
        report["lost"] = lost
    return report


def error_text(error: BaseException) -> str:
    """Returns an exception with its causes, and with the parts of their tracebacks that are in user code."""
    texts: list[str] = []
    seen: list[BaseException] = []
    cause: BaseException | None = error
    while cause is not None and cause not in seen:
        texts.append(_one(cause))
        seen.append(cause)
        cause = cause.__cause__ or (None if cause.__suppress_context__ else cause.__context__)
    return "\ncaused by ".join(texts).encode("utf-8", "backslashreplace").decode()


def _one(error: BaseException) -> str:
    places = _user_frames(error.__traceback__, all_if_none=not isinstance(error, Error))
    if isinstance(error, SyntaxError) and error.filename:
        places.append((error.filename, error.lineno or 0, "<module>"))
    message = str(error) + _advice(error)
    if isinstance(error, Error) and not places:
        return f"{error.at}: {message}" if error.at else message
    lines = [f"{file}:{line}: in {function}" for file, line, function in reversed(places)]
    name = type(error).__name__
    head = f"{name}: {message}" if message else name
    if not places:
        return head
    file, line, _ = next((place for place in reversed(places) if is_own(place[0])), places[-1])  # not that of a package
    return f"{file}:{line}: {head}" + "".join(f"\n\tat {line}" for line in lines)


def _advice(error: BaseException) -> str:
    """Returns a hint for an emit with keywords, and for text in another encoding than UTF-8, which mostly comes from a file."""
    if isinstance(error, TypeError) and re.search(r"\bemit(_fast)?\(\) got an unexpected keyword", str(error)):
        return '; to emit values by name, pass a dict: emit({"word": word})'
    if not isinstance(error, UnicodeDecodeError):
        return ""
    data = bytes(error.object)
    if data[:2] in (b"\xff\xfe", b"\xfe\xff"):
        encoding = "utf-16"
    else:
        encoding = "windows-1252" if any(0x80 <= byte < 0xa0 for byte in data) else "latin-1"
    return f'; if it is from a file, say the file\'s encoding: open(path, encoding="{encoding}")'


def _user_frames(traceback: TracebackType | None, all_if_none: bool) -> list[tuple[str, int, str]]:
    """Returns the frames outside of this library; all frames if there are no others."""
    found = frames(traceback)
    own = [frame for frame in found if not is_library(frame[0])]
    if not own and all_if_none:
        own = found
    return [(relative(file), line, function) for file, line, function in own]


def _position(error: BaseException) -> Position | None:
    if isinstance(error, SyntaxError) and error.filename:
        return Position(error.filename, error.lineno)
    return Position.of_error(error) or (error.at if isinstance(error, Error) else None)
