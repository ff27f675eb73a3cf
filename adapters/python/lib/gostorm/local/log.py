"""Reads the log of `gstorm run --log-format json`."""
from __future__ import annotations

import ast
import json
import os
import re
import sys
from types import TracebackType

from gostorm.errors import RunError
from gostorm.local.endpoints import COLLECT_ID
from gostorm.local.notebook import place

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

# A frame in the message of a Python component's error. The innermost one is first.
_FRAME = re.compile(r"^\tat (.+):(\d+): in (.+)$", re.MULTILINE)
_POSITION = re.compile(r"([^\s(]+\.py|<ipython-[\w-]+>):(\d+)")

_PLAIN_KEYS = ("time", "level", "msg", "topology", "component", "task", "pid", "stream", "file", "line", "tuple", "lost")


class Log:
    """Shows what components print and log, and gstorm's warnings, on sys.stdout and sys.stderr.

    is_strict: whether an error ends the run. Otherwise it is shown, and the run continues as under `gstorm run`. error: the first
    error if is_strict, else the last one.
    """

    def __init__(self, is_strict: bool) -> None:
        self.error: RunError | None = None
        self._is_strict = is_strict
        self._other: list[str] = []  # the lines that are no records, such as those of a crash

    def add(self, line: str) -> None:
        """Handles a line of gstorm's output."""
        try:
            record = json.loads(line)
            level, message, stream = record["level"], record["msg"], record.get("stream")
        except (ValueError, KeyError, TypeError):
            self._other.append(line)
            return
        if self._is_strict and self.error:
            return  # what follows are consequences
        if stream in ("stdout", "stderr"):
            print(message, file=getattr(sys, stream))
            return
        if level == "ERROR" and stream is None:
            self.error = _error(record)
            if self._is_strict or "component" not in record:  # the latter is the reason for the exit status
                return
        if self._is_strict and (record.get("component") == COLLECT_ID or message.startswith("the end waits for")):
            return  # components are slow when the caller is, which needs no warning
        if level != "INFO" or stream is not None:
            print(level, _text(record), file=sys.stderr)

    def failure(self, status: int) -> RunError:
        """Returns the error of a run that has ended with a status other than 0."""
        ending = f"gstorm has ended with {f'the status {status}' if status > 0 else f'the signal {-status}'}"
        return self.error or RunError("\n".join([ending, *self._other[:50]]))


def _text(record: dict[str, Any]) -> str:
    message = _POSITION.sub(lambda found: place(found[1], int(found[2])), record["msg"])
    details = "".join(f" {key}={value}" for key, value in record.items() if key not in _PLAIN_KEYS)
    return f"{record['component']}: {message}{details}" if "component" in record else message + details


def _error(record: dict[str, Any]) -> RunError:
    """Returns the exception for a record. Its traceback has the frames of the component."""
    error = RunError(_text(record))
    error.component = record.get("component")
    traceback = None
    for file, line, function in _FRAME.findall(record["msg"].partition("\ncaused by ")[0]):
        traceback = _frame(file, int(line), function, traceback)
    return error.with_traceback(traceback)


def _frame(file: str, line: int, function: str, inner: TracebackType | None) -> TracebackType:
    """Returns a traceback entry for a line that another process has executed, so that Python and Jupyter show its source."""
    if os.path.basename(file).startswith("<"):  # such as <stdin>, to which the process has added its working directory
        file = os.path.basename(file)
    tree = ast.parse("__import__('sys')._getframe()", mode="eval")
    for node in ast.walk(tree.body):  # without columns, because the real ones are not known
        vars(node).update(lineno=line, end_lineno=line, col_offset=-1, end_col_offset=-1)
    frame = eval(compile(tree, file, "eval").replace(co_name=function), {})
    return TracebackType(inner, frame, frame.f_lasti, line)
