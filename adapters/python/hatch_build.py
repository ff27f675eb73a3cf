"""Adds the program gstorm to the wheel. The pyproject.toml at the root of the repository names this hook.

GSTORM_PROGRAM names a built program, and GSTORM_PLATFORM its platform if that is not this machine's. GSTORM_NOTICES names
the file with the licences of what it contains.
"""
from __future__ import annotations

import os
import platform
import subprocess
import sys
import tempfile
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface

# The program is static, so it runs with glibc and with musl. Go 1.27 needs macOS 13.
TAGS = {
    "linux/amd64": "manylinux2014_x86_64.musllinux_1_1_x86_64",
    "linux/arm64": "manylinux2014_aarch64.musllinux_1_1_aarch64",
    "darwin/amd64": "macosx_13_0_x86_64",
    "darwin/arm64": "macosx_13_0_arm64",
}


class ProgramHook(BuildHookInterface):
    """Has installers put gstorm next to the environment's python, so that it starts without an interpreter."""

    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        if os.name != "posix":  # the scripts below can't run
            sys.exit(f"gstorm: {platform.system()} is not supported: use Linux or macOS; on Windows, use WSL 2")
        target = self._script("platform", os.environ.get("GSTORM_PLATFORM", ""))
        self._directory = tempfile.TemporaryDirectory()
        program = os.path.join(self._directory.name, "gstorm")
        self._script("build-program", program)
        build_data["shared_scripts"][program] = "gstorm"
        if notices := os.environ.get("GSTORM_NOTICES"):
            build_data["extra_metadata"][notices] = os.path.basename(notices)
        build_data.update(tag=f"py3-none-{TAGS[target]}", pure_python=False)

    def finalize(self, version: str, build_data: dict[str, Any], artifact_path: str) -> None:
        self._directory.cleanup()

    def _script(self, name: str, argument: str) -> str:
        """Returns the output of a script. If it fails, it has printed the reason, and the build ends without a traceback."""
        done = subprocess.run([os.path.join(self.root, "scripts", name), argument], stdout=subprocess.PIPE, text=True)
        if done.returncode != 0:
            sys.exit(done.returncode)
        return done.stdout.strip()
