"""Cells in a real Jupyter kernel."""
import os
import re
import textwrap

import nbformat
import pytest
from jupyter_client.manager import start_new_kernel
from nbclient import NotebookClient

NOTEBOOK = os.path.join(os.path.dirname(__file__), "../../../examples/notebook/orders.ipynb")


def test_the_example_agrees_with_pandas():
    notebook = NotebookClient(nbformat.read(NOTEBOOK, as_version=4), timeout=300).execute()
    printed = "".join(output.get("text", "") for cell in notebook.cells for output in cell.get("outputs", []))
    assert re.fullmatch(r"96 windows are equal\n\d{4} records are equal\n", printed)


@pytest.fixture
def cell():
    """Runs a cell, and returns its output and its traceback. interrupt: the output at which the kernel is interrupted."""
    manager, client = start_new_kernel()

    def run(code, interrupt=None):
        texts = []

        def note(message):
            nonlocal interrupt
            content = message["content"]
            texts.append(content.get("text", "") + "\n".join(content.get("traceback", [])))
            if interrupt and interrupt in "".join(texts):
                interrupt = None
                manager.interrupt_kernel()

        client.execute_interactive(textwrap.dedent(code), output_hook=note, timeout=120, stop_on_error=False)
        return re.sub(r"(\x1b|\^\[)\[[\d;]*m", "", "".join(texts))  # Pygments 3 spells out some of IPython's colours

    run("import itertools, threading\nfrom gostorm import *")
    yield run
    client.stop_channels()
    manager.shutdown_kernel(now=True)


def test_an_imported_topology_runs_from_its_file(cell, tmp_path):
    (tmp_path / "job.py").write_text("import sys\nfrom gostorm import *\nclass Job(Topology):\n"
                                     "    stream(source([0], 'n')).peek(lambda n: open('a', 'w').write(str(sys.argv[1:])) / n)\n")
    assert "RunError: the run of Job has failed" in cell(f"%cd {tmp_path}\nfrom job import Job\nJob.run()")
    assert (tmp_path / "a").read_text() == "[]", "the kernel's arguments are not passed on"


def test_the_kernel_outlives_errors_and_interrupts(cell, runs):
    cell("def invert(n):\n    return 1 / n")
    failed = cell('collect(stream(source([1, 0], "n")).map(lambda n: invert(n), "x"))')
    assert "RunError: source.map_x: In[2]:2: ZeroDivisionError: division by zero" in failed
    assert re.search(r"-> 2 +return 1 / n", failed), "the traceback shows the line of the cell"

    refused = cell('lock = threading.Lock()\ncollect(stream(source([1], "n")).filter(lambda n: lock.locked()))')
    assert "the function <lambda> of the step filter (In[4]:2) can't be sent to a process: it uses lock, of type" in refused

    cell('endless = stream(source(itertools.count, "n")).filter(lambda n: n == 7).peek(lambda n: print("running"))')
    assert "KeyboardInterrupt" in cell("collect(endless)", interrupt="running")
    assert runs.processes() == []

    # The flows of earlier cells, even those that never ran, are no part of these topologies.
    cell('stream(source(itertools.count, "n")).peek(print)')
    assert cell("""
        class Once(Topology):
            stream(source([5], "n")).peek(lambda n: print(n))
        Once.run()
        print("returned")""") == "5\nreturned\n"
    assert cell("""
        class Last(Bolt):
            def process(self, n): pass
            def cleanup(self): print("drained")
        class Endless(Topology):
            config = {"topology.max.spout.pending": 100}
            endless.to(Last)
        Endless.run()
        print("returned")""", interrupt="running") == "running\ndrained\nreturned\n"
    assert "RunError: 1 tuple was lost" in cell("""
        class Failing(Topology):
            stream(source([0], "n")).map(invert, "x")
        Failing.run()""")
