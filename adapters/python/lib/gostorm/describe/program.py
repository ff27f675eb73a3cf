"""Finds the program gstorm."""
from __future__ import annotations

import os

from gostorm.version import VERSION

# The directory into which this package is installed.
SITE = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))


def find_program() -> str:
    """Returns the command that starts gstorm: the environment variable GSTORM, else the program that was installed with this
    package, else "gstorm", which the PATH resolves."""
    return os.environ.get("GSTORM") or installed_program(SITE, VERSION) or "gstorm"


def installed_program(site: str, version: str) -> str | None:
    """Returns the program of the wheel that is installed in a directory; None if it has none. The installer chooses the directory
    of programs, and lists the file in RECORD."""
    import csv

    try:
        with open(os.path.join(site, f"gostorm-{version}.dist-info", "RECORD"), encoding="utf-8", newline="") as record:
            listed = [row[0] for row in csv.reader(record) if row and os.path.basename(row[0]) == "gstorm"]
    except OSError:
        return None
    for name in listed:
        for path in (os.path.join(site, "bin", "gstorm"), os.path.join(site, name)):  # pip install --target moves it to the first
            if os.path.isfile(path):
                return os.path.normpath(path)
    return None
