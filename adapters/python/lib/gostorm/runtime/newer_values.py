"""Values that exist since Python 3.15."""
from __future__ import annotations

import builtins
import types

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

# dict and frozendict, which is no subclass of it.
DICTS: tuple[type[dict[Any, Any]], ...] = (dict, getattr(builtins, "frozendict", dict))

_LAZY_IMPORT = getattr(types, "LazyImportType", None)


def resolved(variable: Any) -> Any:
    """Returns the value of a variable from a module's dictionary, which may be a lazy import; None if that import fails."""
    if type(variable) is not _LAZY_IMPORT:
        return variable
    try:
        return variable.resolve()
    except Exception:  # the user's code gets the error if it ever reads the variable
        return None
