"""Digests of functions, by which gstorm notices an edit of a step over a table."""
from __future__ import annotations

from dis import findlinestarts
from linecache import getline
from numbers import Number
from typing import Any
from zlib import crc32

MOST_ITEMS = 1000
MOST_LEVELS = 4


def digest(function: Any) -> str | None:
    """Returns a digest of a function's source text without whitespace and lines of comments, and of the plain values that it
    names. A lambda has all of its lines from the first lambda on. None: the text is not known."""
    code = getattr(function, "__code__", None)
    if code is None:
        return None
    last = max((line or 0 for _, line in findlinestarts(code)), default=0)
    lines = [getline(code.co_filename, number) for number in range(code.co_firstlineno, max(last, code.co_firstlineno) + 1)]
    text = "".join("".join(line.split()) for line in lines if not line.lstrip().startswith("#"))
    if not text:
        return None
    text = text[text.find("lambda") if code.co_name == "<lambda>" else 0:]
    values = "".join(_text(value) for value in _outer_values(function))
    return f"{crc32((text + values).encode(errors='replace')):x}"


def _outer_values(function: Any) -> list[Any]:
    """Returns the values of a function's globals, defaults and closure."""
    values = [function.__globals__.get(name) for name in function.__code__.co_names]
    values.extend(function.__defaults__ or ())
    for cell in function.__closure__ or ():
        try:
            values.append(cell.cell_contents)
        except ValueError:  # the variable is assigned later
            continue
    return values


def _text(value: Any, depth: int = 0) -> str:
    """Returns a text of a small value that each process finds; it is empty for others."""
    if isinstance(value, (Number, str)):
        try:
            return repr(value)
        except ValueError:  # a number with more digits than Python prints
            return str(hash(value))
    if type(value) not in (list, tuple, set, frozenset, dict) or depth >= MOST_LEVELS or len(value) > MOST_ITEMS:
        return ""
    items = [_text(item, depth + 1) for item in (value.items() if isinstance(value, dict) else value)]
    return ",".join(sorted(items) if isinstance(value, (set, frozenset)) else items)
