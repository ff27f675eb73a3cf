"""Digests of functions, by which gstorm notices an edit of a step over a table."""
from __future__ import annotations

import re
import sys
from datetime import date, datetime, time, timedelta
from dis import findlinestarts
from linecache import getline
from numbers import Number
from os import environ
from os.path import dirname
from types import FunctionType, ModuleType
from typing import Any
from zlib import crc32

from gostorm.runtime.newer_values import DICTS, resolved

MOST_ITEMS = 1000
MOST_LEVELS = 4
CLOCK = re.compile(r"\.(now|utcnow|today)\(|\btime\.time\(")


def described_code(function: Any) -> dict[str, Any]:
    """Returns the keys code and reads_clock of a step; none if the text is not known. The digest is of the source text without
    whitespace and lines of comments, and of the plain values and the functions from its directory that it names."""
    if not isinstance(function, FunctionType) or not _source(function):
        return {}
    directory = dirname(function.__code__.co_filename)
    functions, values = [function], []
    for each in functions:
        for value in _outer_values(each, directory):
            if not isinstance(value, FunctionType):
                values.append(_text(value))
            elif value not in functions and dirname(value.__code__.co_filename) == directory:
                functions.append(value)
    text = "".join(map(_source, functions))
    digest = crc32((text + "".join(values)).encode(errors="replace"))
    return {"code": f"{digest:x}", "reads_clock": bool(CLOCK.search(text)) or None}


def described_functions(functions: list[Any]) -> dict[str, Any]:
    """Returns the key code of a step with several functions."""
    return {"code": "".join(described_code(function).get("code", "") for function in functions) or None}


def _source(function: FunctionType) -> str:
    """Returns a function's text. A lambda has all of its lines from the first lambda on."""
    code = function.__code__
    last = max((line or 0 for _, line in findlinestarts(code)), default=0)
    lines = [getline(code.co_filename, number) for number in range(code.co_firstlineno, max(last, code.co_firstlineno) + 1)]
    text = "".join("".join(line.split()) for line in lines if not line.lstrip().startswith("#"))
    return text[text.find("lambda") if code.co_name == "<lambda>" else 0:]


def _outer_values(function: FunctionType, directory: str) -> list[Any]:
    """Returns the values of a function's globals, defaults and closure, and what it names of the environment and a directory."""
    names = function.__code__.co_names
    values = [resolved(function.__globals__.get(name)) for name in names]
    for module in [value for value in values if isinstance(value, ModuleType)]:
        if _is_from(module, directory):
            values.extend(resolved(vars(module).get(name)) for name in names)
    if "environ" in names or "getenv" in names:
        values.extend(environ.get(name) for name in function.__code__.co_consts if isinstance(name, str) and name.isidentifier())
    values.extend(function.__defaults__ or ())
    for cell in function.__closure__ or ():
        try:
            values.append(cell.cell_contents)
        except ValueError:  # the variable is assigned later
            continue
    for value in list(values):
        kind = value if isinstance(value, type) else type(value)
        if _is_from(sys.modules.get(kind.__module__), directory):
            values.extend(getattr(member, "__func__", member) for name, member in vars(kind).items() if name[:2] != "__")
            values.extend(() if kind is value else _constructor_arguments(value))
    return values


def _constructor_arguments(value: Any) -> list[Any]:
    """Returns the attributes of an object that are named as parameters of its class. Others may differ at each start."""
    code = getattr(type(value).__init__, "__code__", None)
    parameters = code.co_varnames[:code.co_argcount + code.co_kwonlyargcount] if code else ()
    return [attribute for name, attribute in getattr(value, "__dict__", {}).items() if name.lstrip("_") in parameters]


def _is_from(module: ModuleType | None, directory: str) -> bool:
    return module is not None and dirname(vars(module).get("__file__") or "/") == directory


def _text(value: Any, depth: int = 0) -> str:
    """Returns a text of a small value that each process finds; it is empty for others."""
    if type(value) in (datetime, time, timedelta):
        return str(value)  # the repr of a zone may have its address
    if isinstance(value, (Number, str)) or type(value) is date:
        try:
            return repr(value)
        except ValueError:  # a number with more digits than Python prints
            return str(hash(value))
    if type(value) not in (list, tuple, set, frozenset, *DICTS) or depth >= MOST_LEVELS or len(value) > MOST_ITEMS:
        return ""
    items = [_text(item, depth + 1) for item in (value.items() if isinstance(value, DICTS) else value)]
    return ",".join(sorted(items) if isinstance(value, (set, frozenset)) else items)
