"""gstorm's Python library: spouts, bolts and topologies as plain classes and functions.

    from gostorm import Bolt, Grouping, Spout, Topology, bolt, spout
"""
from __future__ import annotations

import sys

from gostorm.bolt import Bolt
from gostorm.emit import Emit
from gostorm.errors import DefinitionError, EmitError, Error, NotAvailableError, RunError, StateError
from gostorm.grouping import Grouping
from gostorm.spout import Spout
from gostorm.stream import Stream
from gostorm.topology import Topology
from gostorm.version import VERSION as __version__

from gostorm.decorators import bolt, spout  # isort: skip  # after the modules of these names
from gostorm.flow_start import drpc, stream, table  # isort: skip

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    from gostorm.batching_bolt import BatchingBolt, TicklessBatchingBolt
    from gostorm.builtin import Builtin
    from gostorm.external import External
    from gostorm.java import JavaBolt, JavaSpout
    from gostorm.local.api import Results, collect, results
    from gostorm.local.endpoints import source
    from gostorm.queries import query, sql
    from gostorm.reliable_spout import ReliableSpout
    from gostorm.runtime.preloading import preload
    from gostorm.shell import ShellBolt, ShellSpout
    from gostorm.state import State
    from gostorm.state_collections import ListState, MapState, SetState
    from gostorm.tuple import Tuple
    from gostorm.window_bolt import CALL, WindowBolt
    from gostorm.writer import Writer

__all__ = [
    "CALL", "BatchingBolt", "Bolt", "Builtin", "DefinitionError", "Emit", "EmitError", "Error", "External", "Grouping",
    "JavaBolt", "JavaSpout", "NotAvailableError", "ReliableSpout", "ShellBolt", "ShellSpout", "Spout", "State", "StateError",
    "Stream", "TicklessBatchingBolt", "Topology", "Tuple", "WindowBolt", "Writer", "bolt", "drpc", "query", "spout",
    "stream", "ListState", "MapState", "SetState", "Results", "RunError", "collect", "preload", "results", "source",
    "sql", "table", "__version__",
]

# Names that few topologies need. Their modules are loaded at first use.
_LAZY = {
    "BatchingBolt": "batching_bolt", "TicklessBatchingBolt": "batching_bolt", "Builtin": "builtin", "External": "external",
    "JavaBolt": "java", "JavaSpout": "java", "ReliableSpout": "reliable_spout", "ShellBolt": "shell", "ShellSpout": "shell",
    "State": "state", "Tuple": "tuple", "WindowBolt": "window_bolt", "CALL": "window_bolt", "Writer": "writer",
    "query": "queries", "ListState": "state_collections", "MapState": "state_collections", "SetState": "state_collections",
    "Results": "local.api", "collect": "local.api", "results": "local.api", "source": "local.endpoints",
    "preload": "runtime.preloading", "sql": "queries",
}

if "IPython" in sys.modules:
    from gostorm.local.notebook import separate_cells

    separate_cells()


def __getattr__(name: str) -> Any:
    module = _LAZY.get(name)
    if module is None:
        raise AttributeError(f"module gostorm has no attribute {name}")
    from importlib import import_module

    value = getattr(import_module(f"gostorm.{module}"), name)
    globals()[name] = value
    return value
