"""on_submit, and topologies that are started as programs."""
from __future__ import annotations

import os
import signal
import subprocess

import pytest
from support.process import PYTHON

LIB = os.path.join(os.path.dirname(__file__), "..", "lib")

HEAD = """
from gostorm import Spout, Topology
class S(Spout):
    outputs = ["a"]
    def next_tuple(self): pass
class T(Topology):
    s = S.spec()
"""


def driver(sources, body):
    described = sources.describe(HEAD + body)
    assert described.topology is not None, described.problems
    assert described.topology["driver"]
    described.submitted()
    return described


def test_on_submit_runs_after_the_submission(sources):
    described = driver(sources, """
    def on_submit(cls, env, cluster):
        print("running", cls.__name__, env)
        cluster.kill_topology("t", wait_secs=3)
        cluster.shutdown()
""")
    assert described.read() == {"call": "kill", "id": 1, "name": "t", "wait": 3}
    described.write({"reply": 1, "error": None})
    assert described.read() == {"call": "shutdown", "id": 2}
    described.write({"reply": 2, "error": None})
    assert described.read() == {"event": "done"}
    assert described.status() == 0
    assert described.stderr() == "running T local\n"


def test_what_gstorm_refuses_is_an_error_there(sources):
    described = driver(sources, """
    @staticmethod
    def on_submit(env, cluster):
        cluster.activate("t")
""")
    described.read()
    described.write({"reply": 1, "error": "there is no topology t"})
    problem = described.read()["problems"][0]
    assert (problem["message"], problem["at"]["line"]) == ("there is no topology t", 11)
    assert described.status() == 1


def test_without_gstorm_there_is_nothing_left_to_do(sources):
    described = driver(sources, "\n    def on_submit(cls, env, cluster):\n        import time; time.sleep(60)\n")
    described.hang_up()
    assert described.status() == 0


def test_a_program_hands_over_to_gstorm(sources):
    sources.write("word_count.py", HEAD + "if __name__ == '__main__':\n    T.run(seconds=2.5)\n")
    sources.write("bin/gstorm", "#!/bin/sh\nprintf '[%s]' \"$GSTORM_PYTHON\" \"$@\"\n")
    os.chmod(os.path.join(sources.folder, "bin", "gstorm"), 0o755)
    env = {**os.environ, "PYTHONPATH": LIB, "PATH": f"{sources.folder}/bin:{os.environ['PATH']}"}
    done = subprocess.run([PYTHON, "word_count.py", "x y"], cwd=sources.folder, env=env, capture_output=True, text=True)
    assert done.stdout == f"[{PYTHON}][run][--for][2.5s][--class][T][word_count.py][--][x y]", done.stderr


def calling_program(sources, gstorm):
    """Starts a program that calls run. gstorm: the Python code that replaces gstorm."""
    sources.write("word_count.py", HEAD + "print('before')\ntry:\n    T.run()\nfinally:\n    print('finally')\nprint('after')\n")
    os.chmod(sources.write("bin/gstorm", f"#!{PYTHON}\n{gstorm}\n"), 0o755)
    env = {**os.environ, "PYTHONPATH": LIB, "PATH": f"{sources.folder}/bin:{os.environ['PATH']}"}
    return subprocess.Popen([PYTHON, "word_count.py"], cwd=sources.folder, env=env, stdout=subprocess.PIPE, text=True,
                            start_new_session=True)


@pytest.mark.parametrize("status, printed", [(0, "before run finally after"), (3, "before run finally")])
def test_run_returns_to_its_caller(sources, status, printed):
    with calling_program(sources, f"print('run'); raise SystemExit({status})") as program:
        assert (program.stdout.read().split(), program.wait()) == (printed.split(), status)


def test_run_passes_a_signal_on_and_waits_for_the_drain(sources):
    gstorm = "import signal as s; s.pthread_sigmask(s.SIG_BLOCK, [15]); print('run', flush=True); s.sigwait([15]); print('drained')"
    with calling_program(sources, gstorm) as program:
        assert [program.stdout.readline(), program.stdout.readline()] == ["before\n", "run\n"]
        program.send_signal(signal.SIGTERM)
        assert (program.stdout.read().split(), program.wait()) == (["drained", "finally", "after"], 0)


def test_run_without_a_file_needs_cloudpickle():
    done = subprocess.run([PYTHON, "-S", "-c", HEAD + "T.run()\n"], env={"PYTHONPATH": LIB}, capture_output=True, text=True)
    assert "needs the package cloudpickle, which sends functions to processes: pip install cloudpickle" in done.stderr


def test_a_program_without_gstorm_says_so(sources):
    sources.write("word_count.py", HEAD + "T.run_local(10)\n")
    env = {"PYTHONPATH": LIB, "PATH": "/nowhere"}
    done = subprocess.run([PYTHON, "word_count.py"], cwd=sources.folder, env=env, capture_output=True, text=True)
    assert done.returncode == 1
    assert done.stderr == "T needs the program gstorm, which is not on the PATH. With it, run: gstorm run word_count.py\n"


def test_under_gstorm_run_does_nothing(sources):
    assert sources.describe(HEAD + "T.run(seconds=10)\n").topology["name"] == "t"
