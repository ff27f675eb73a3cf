"""Frequent mistakes in topologies, with corrections."""
from __future__ import annotations

from gostorm.spec import Spec

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

MIXED_LIBRARIES = ("The installed streamparse can't be mixed with gostorm's components and states: "
                   "run pip uninstall streamparse pystorm, because gstorm includes replacements that can")


def is_of_installed_streamparse(cls: type[Any]) -> bool:
    """Reports whether a class is or extends one of the real streamparse or pystorm, and not of their replacements."""
    packages = {base.__module__.partition(".")[0] for base in cls.__mro__}
    return "gostorm" not in packages and not packages.isdisjoint(("streamparse", "pystorm"))


def advice(value: Any) -> str:
    """Returns a correction for a value that was used instead of a component of the topology; "" if there is none."""
    from gostorm.component import Component

    if isinstance(value, type) and issubclass(value, Component) or isinstance(value, Component):
        name = value.__name__ if isinstance(value, type) else type(value).__name__
        return f"  A component is put into a topology by spec(): {name}.spec(...)"
    if getattr(value, "__name__", "") == "spec":
        return "  spec has to be called: spec(...)"
    if type(value).__module__ == "gostorm.external":
        return '  A component of another file is put into a topology by spec(), too: External["split.rb:Split"].spec(...)'
    if isinstance(value, (list, tuple)) and any(isinstance(part, Spec) for part in value):
        return "  A component has to be an attribute of its own.  Is there a comma after spec(...)?"
    return ""


def attribute_lines(file: str, topology: str) -> dict[str, int]:
    """Returns the line of each attribute of a class; the line of the class itself has the key ""."""
    import ast

    try:
        with open(file, "rb") as source:
            tree = ast.parse(source.read())
    except (OSError, SyntaxError, ValueError):
        return {}
    lines: dict[str, int] = {}
    for node in ast.walk(tree):
        if isinstance(node, ast.ClassDef) and node.name == topology:
            lines[""] = node.lineno
            for statement in node.body:
                if isinstance(statement, ast.Assign):
                    lines.update((target.id, statement.lineno) for target in statement.targets if isinstance(target, ast.Name))
    return lines
