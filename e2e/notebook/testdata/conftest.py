import glob
import os
import tempfile
import time

import pytest


class Runs:
    """The runs of one test, which have their files in a directory of its own."""

    def __init__(self, directory):
        self.directory = directory

    def files(self):
        return glob.glob(os.path.join(self.directory, "gstorm-*"))

    def processes(self):
        """Returns the command lines that name the directory: those of gstorm, its tasks and the watchdog."""
        found = []
        for path in glob.glob("/proc/[0-9]*/cmdline"):
            try:
                with open(path, errors="replace") as file:
                    found.append(file.read())
            except OSError:  # it has ended
                pass
        return [line for line in found if os.path.join(self.directory, "gstorm-") in line]

    def wait_until_gone(self):
        deadline = time.monotonic() + 60
        while self.processes() or self.files():
            assert time.monotonic() < deadline, (self.processes(), self.files())
            os.sched_yield()


@pytest.fixture(autouse=True)
def runs(monkeypatch):
    """Checks after each test that its runs have left no process and no file."""
    with tempfile.TemporaryDirectory(dir="/tmp") as directory:  # short enough for sockets
        monkeypatch.setenv("TMPDIR", directory)
        monkeypatch.setattr(tempfile, "tempdir", directory)
        made = Runs(directory)
        yield made
        assert (made.processes(), made.files()) == ([], [])
