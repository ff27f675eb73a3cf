"""Squares numbers by a preloaded table. The first argument is a folder for notes, the second says what goes wrong."""
import ctypes
import os
import signal
import sys
import threading

from gostorm import Bolt, Topology, bolt, preload, spout

folder, trouble = sys.argv[1], sys.argv[2]
journal = open(os.path.join(folder, "journal"), "a")  # before the fork, and never closed


def note(what):
    with open(os.path.join(folder, what), "a") as file:
        print(os.getpid(), file=file)


def first_time(what):
    try:
        os.mkdir(os.path.join(folder, what))
    except FileExistsError:
        return False
    return True


def compute_in_threads():
    ctypes.CDLL("libgomp.so.1").GOMP_parallel(ctypes.CDLL(None).getpid, None, 2, 0)


def load_table():
    note("loads")
    if trouble == "raises" or trouble == "raises once" and first_time("raised"):
        raise OSError("the model is missing")
    if trouble == "crashes":
        os.kill(os.getpid(), signal.SIGSEGV)
    if trouble == "hangs":
        threading.Event().wait()
    if trouble == "thread":
        threading.Thread(target=threading.Event().wait, name="refresher", daemon=True).start()
    if trouble == "openmp":
        compute_in_threads()
    return {n: n * n for n in range(100)}, os.environ.get("UNIT", "")


@spout(outputs=["n"], reliable=True)
def numbers():
    yield from ([n] for n in range(100))


@spout(outputs=["n"])
def nothing():
    return None


class Square(Bolt):
    outputs = ["n", "square"]
    table = preload(load_table)

    def initialize(self, conf, ctx):
        note("tasks")
        print(os.getpid(), file=journal)
        if trouble == "openmp":
            compute_in_threads()

    def process(self, n):
        if n == 50 and trouble == "task exits" and first_time("exited"):
            os._exit(7)
        if n == 50 and trouble in ("preloader killed", "stuck") and first_time("halted"):
            if trouble == "preloader killed":
                os.kill(os.getppid(), signal.SIGKILL)
            threading.Event().wait()
        squares, unit = self.table()
        return [n, f"{squares[n]}{unit}"]


@bolt()
def show(n, square):
    print(n, square)


class Squares(Topology):
    source = (nothing if trouble == "endless" else numbers).spec()
    square = Square.spec(inputs=[source], par=4, config={
        "off": {"gstorm.preload": False},
        "hangs": {"gstorm.start.timeout.secs": 1, "gstorm.restart": "never"},
        "raises": {"gstorm.restart": "never"},
        "crashes": {"gstorm.restart": "never"},
        "environment": {"topology.environment": {"UNIT": "m2"}},
    }.get(trouble, {}))
    shown = show.spec(inputs=[square])
