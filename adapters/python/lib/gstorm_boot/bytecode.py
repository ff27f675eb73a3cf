"""Caches the bytecode of the library."""
from __future__ import annotations

import os
import sys
from importlib.machinery import FileFinder, SourceFileLoader

TYPE_CHECKING = False
if TYPE_CHECKING:
    from types import CodeType


class _CachingLoader(SourceFileLoader):
    def get_code(self, fullname: str) -> CodeType | None:
        sys.dont_write_bytecode = False
        try:
            return super().get_code(fullname)
        finally:
            sys.dont_write_bytecode = True


def cache_bytecode(directory: str) -> None:
    """Has the modules in the subfolders of gstorm's own directory cached in spite of PYTHONDONTWRITEBYTECODE, which many images
    set. Compiling them would take most of each start. The setting still holds for all other modules."""
    def finder(path: str) -> FileFinder:
        if not (sys.dont_write_bytecode and path.startswith(directory + os.sep)):
            raise ImportError
        return FileFinder(path, (_CachingLoader, [".py"]))

    if sys.dont_write_bytecode:
        sys.path_hooks.insert(0, finder)
        sys.path_importer_cache.pop(os.path.dirname(__file__), None)
