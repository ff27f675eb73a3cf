"""The program boot.py: its command line, and the copies of the library and of modules that it imports."""
from __future__ import annotations

import json
import os
import shutil
import subprocess

import pytest
from support.process import BOOT, PYTHON

LIB = os.path.join(os.path.dirname(__file__), "..", "lib")

TOPOLOGY = """
from gostorm import Spout, Topology
class S(Spout):
    outputs = ["a"]
    def next_tuple(self): pass
class T(Topology):
    s = S.spec()
"""


@pytest.fixture
def site(sources):
    """Returns a folder for packages, and an environment in which Python finds them."""
    folder = os.path.join(sources.folder, "site")
    os.makedirs(folder)
    return folder, {"PYTHONPATH": folder}


def install(site, version=None):
    folder = shutil.copytree(os.path.join(LIB, "gostorm"), os.path.join(site, "gostorm"))
    if version:
        with open(os.path.join(folder, "version.py"), "w", encoding="utf-8") as file:
            file.write(f'VERSION = "{version}"\n')


def test_an_installed_package_of_the_same_version_wins(sources, site):
    folder, env = site
    install(folder)
    described = sources.describe("import gostorm\nprint(gostorm.__file__)\n" + TOPOLOGY, env=env)
    assert described.topology["name"] == "t", described.problems
    described.status()
    assert described.stderr() == f"{folder}/gostorm/__init__.py\n"
    assert described.component("s")["at"] == {"file": "topology.py", "line": 9}


def test_an_installed_package_of_an_earlier_release_is_not_used(sources, site):
    folder, env = site
    install(folder, "0.1.0")
    shutil.rmtree(os.path.join(folder, "gostorm", "runtime"))
    assert sources.describe(TOPOLOGY, env=env).topology["name"] == "t"


def test_an_installed_package_of_another_version_is_an_error(sources, site):
    folder, env = site
    install(folder, "9.9.9")
    problem = sources.problem(TOPOLOGY, env=env)
    assert problem.startswith("error: the installed package gostorm 9.9.9 doesn't fit gstorm ")
    assert "pip uninstall gostorm" in problem
    host = sources.task(TOPOLOGY, "s", env=env)
    assert "9.9.9" in host.read()["msg"]
    assert host.status() == 1


def test_another_package_of_the_same_name_is_none_of_our_business(sources, site):
    sources.write("site/gostorm/__init__.py", "raise RuntimeError('the wrong one')")
    assert sources.describe(TOPOLOGY, env=site[1]).topology["name"] == "t"


def test_the_library_comes_before_files_of_the_same_name_and_hides_none(sources):
    sources.write("gostorm.py", "raise RuntimeError('the wrong one')")
    sources.write("boot.py", "MINE = 1")
    sources.write("compat.py", "MINE = 2")
    described = sources.describe("import boot, compat\nassert (boot.MINE, compat.MINE) == (1, 2)\n" + TOPOLOGY)
    assert described.topology["name"] == "t", described.problems


def test_the_stand_ins_come_last(sources, site):
    sources.write("site/streamparse/__init__.py", "from gostorm import Topology\nWHICH = 'installed'")
    described = sources.describe("import streamparse, pystorm\nprint(streamparse.WHICH, 'compat' in pystorm.__file__)\n" + TOPOLOGY,
                                 env=site[1])
    assert described.topology["name"] == "t", described.problems
    described.status()
    assert described.stderr() == "installed True\n"


def test_a_python_that_is_told_to_be_safe(sources):
    assert sources.describe(TOPOLOGY, env={"PYTHONSAFEPATH": "1", "PYTHONDONTWRITEBYTECODE": "1"}).topology["name"] == "t"


def test_only_the_library_is_cached_where_bytecode_is_turned_off(sources, site):
    cache = os.path.join(sources.folder, "cache")
    sources.write("site/mine.py", "")
    env = {**site[1], "PYTHONDONTWRITEBYTECODE": "1", "PYTHONPYCACHEPREFIX": cache}
    assert sources.describe("import mine, sys\nassert sys.dont_write_bytecode\n" + TOPOLOGY, env=env).topology["name"] == "t"
    cached = {name.partition(".")[0] for _, _, names in os.walk(cache) for name in names}
    assert "topology_file" in cached and "mine" not in cached


def test_little_is_loaded_for_a_task(sources):
    host = sources.task("import sys\nloaded = set(sys.modules)\n" + TOPOLOGY.replace("def next_tuple(self): pass", """
    def next_tuple(self): return [sorted(loaded | set(sys.modules))]"""), "s", outputs={"default": ["a"]})
    (values, _), = host.next()
    plain = subprocess.run([PYTHON, "-c", "import sys, json; print(*sys.modules)"], capture_output=True, text=True, check=True)
    expensive = {"asyncio", "logging", "inspect", "typing", "dataclasses", "traceback", "ast", "difflib", "socket"}
    assert (set(values[0]) - set(plain.stdout.split())) & expensive == set()


@pytest.mark.parametrize("arguments", [[], ["fly", "x.py"], ["describe"], ["task", "x.py"], ["describe", "x.py", "--colour", "red"],
                                       ["describe", "x.py", "--class"]])
def test_a_wrong_command_line(arguments):
    done = subprocess.run([PYTHON, BOOT, *arguments], capture_output=True, text=True, stdin=subprocess.DEVNULL)
    assert done.returncode == 2
    assert "usage" in done.stderr or "unknown option" in done.stderr


def test_a_description_may_go_to_a_file_and_errors_to_a_pipe(sources):
    source, file = sources.write("topology.py", "print('loaded')\n" + TOPOLOGY), sources.write("topology.json", "")
    with open(file, "w", encoding="utf-8") as output:
        done = subprocess.run([PYTHON, BOOT, "describe", source], stdin=subprocess.DEVNULL, stdout=output, stderr=subprocess.PIPE, text=True)
    assert (done.returncode, done.stderr) == (0, "loaded\n")
    assert json.loads(sources.read("topology.json"))["name"]
