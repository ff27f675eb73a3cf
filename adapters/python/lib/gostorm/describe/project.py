"""streamparse projects."""
from __future__ import annotations

import json
import os

from gostorm.diagnostics.position import Position
from gostorm.diagnostics.problem import Problem, ProblemsError

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

# The log settings of an environment in config.json, which become configuration keys.
_LOG_OPTIONS = ("path", "file", "max_bytes", "backup_count", "level")


class Project:
    """A streamparse project: a folder with config.json, topologies/, src/ and virtualenvs/."""

    def __init__(self, root: str, config: dict[str, Any]) -> None:
        self.root = root
        self._envs: dict[str, Any] = config["envs"]

    @classmethod
    def of_file(cls, file: str) -> Project | None:
        """Returns the project of a topology's file, which is in the folder topologies/ or in the project's own. Raises
        ProblemsError if config.json can't be read."""
        folder = os.path.dirname(os.path.abspath(file))
        for root in (os.path.dirname(folder), folder):
            path = os.path.join(root, "config.json")
            if os.path.isfile(path) and os.path.isdir(os.path.join(root, "src")):
                config = _read(path)
                if isinstance(config, dict) and isinstance(config.get("envs"), dict):
                    return cls(root, config)
        return None

    @property
    def src(self) -> str:
        return os.path.join(self.root, "src")

    def paths(self) -> list[str]:
        """Returns the folders that have modules of the project."""
        return [self.src, os.path.join(self.root, "topologies"), self.root]

    def environment(self, env: str) -> str:
        """Returns the environment for a name. If the project has only one, every name means that one, as in streamparse."""
        return next(iter(self._envs)) if env not in self._envs and len(self._envs) == 1 else env

    def options(self, env: str) -> dict[str, Any]:
        """Returns the configuration of an environment."""
        settings = self._envs.get(self.environment(env)) or {}
        options = dict(settings.get("options") or {})
        log = settings.get("log") or {}
        for name in _LOG_OPTIONS:
            value = log.get(name) or settings.get(f"log_{name}")
            if value:
                options[f"pystorm.log.{name}"] = value.lower() if name == "level" and isinstance(value, str) else value
        return options


def _read(path: str) -> Any:
    try:
        with open(path, "rb") as file:
            return json.loads(file.read())  # json detects UTF-8 and UTF-16 in bytes
    except ValueError as error:
        line = getattr(error, "lineno", 1)
        raise ProblemsError(Problem(f"config.json can't be read: {error}", at=Position(path, line))) from error
    except OSError:
        return None
