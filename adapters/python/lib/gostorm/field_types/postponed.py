"""Evaluates annotations that are text, as all are after `from __future__ import annotations`.

typing.get_type_hints would fail for a whole class or function if one name is only imported for type checkers, and before Python
3.10 for `A | B`.
"""
from __future__ import annotations

import ast
import builtins
import datetime
import decimal
import typing
from typing import Any

from gostorm.runtime.newer_values import resolved


def evaluated(text: str, module: dict[str, Any]) -> Any:
    """Returns the annotation that a text stands for in a module; Any if it has no meaning there."""
    try:
        value = _value(ast.parse(text.strip(), mode="eval").body, module)
        return evaluated(value, module) if isinstance(value, str) and value != text else value
    except Exception:  # of any class, because subscripts run code of other packages
        return Any


def _value(node: ast.expr, module: dict[str, Any]) -> Any:
    if isinstance(node, ast.Constant):
        return node.value
    if isinstance(node, ast.Tuple):
        return tuple(_value(element, module) for element in node.elts)
    if isinstance(node, ast.BinOp):
        union: Any = typing.Union
        return union[_value(node.left, module), _value(node.right, module)]
    if isinstance(node, ast.Subscript):
        generic = _value(node.value, module)
        return Any if generic is Any else generic[_value(node.slice, module)]
    if isinstance(node, ast.Attribute):
        return getattr(_value(node.value, module), node.attr, None) or _standard(node.attr)
    if isinstance(node, ast.Name):
        return resolved(module[node.id]) if node.id in module else _standard(node.id)
    return Any


def _standard(name: str) -> Any:
    """Returns what the standard library has under a name that the module lacks."""
    return next((vars(module)[name] for module in (builtins, typing, datetime, decimal) if name in vars(module)), Any)
