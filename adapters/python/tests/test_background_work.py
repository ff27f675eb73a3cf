"""Background work at the end of the process: it is finished or reported as lost."""
from __future__ import annotations

import gzip
import os
import re
import textwrap

import pytest
from support.tasks import ECHO, bolt, process

WRITE = """
import asyncio, atexit, gzip, multiprocessing, subprocess, sys, threading, time
from concurrent.futures import ProcessPoolExecutor, ThreadPoolExecutor

def write(word):
    time.sleep(0.01)
    with open("out", "a") as file:
        file.write(word + "\\n")

async def write_async(word):
    await asyncio.sleep(0.01)
    write(word)
"""

# Ways to start background work: the code of initialize and that of process.
WAYS = {
    "thread pool": ("self.pool = ThreadPoolExecutor(2)", "self.pool.submit(write, tup['word'])"),
    "process pool": ("self.pool = ProcessPoolExecutor(2)", "self.pool.submit(write, tup['word'])"),
    "multiprocessing pool": ("self.pool = multiprocessing.Pool(2)", "self.pool.apply_async(write, [tup['word']])"),
    "multiprocessing thread pool": ("from multiprocessing.pool import ThreadPool; self.pool = ThreadPool(2)",
                                    "self.pool.map_async(write, [tup['word']])"),
    "threads": ("", "threading.Thread(target=write, args=[tup['word']]).start()"),
    "processes": ("", "multiprocessing.Process(target=write, args=[tup['word']]).start()"),
    "commands": ("", "child = subprocess.Popen(['sh', '-c', 'sleep 0.01; echo x >> out']); "
                     "threading.Thread(target=child.wait).start()"),
    "atexit": ("self.words = []; atexit.register(lambda: [write(word) for word in self.words])", "self.words.append(tup['word'])"),
    "buffered file": ("self.file = open('out', 'a')", "self.file.write(tup['word'] + '\\n')"),
    "compressed file": ("self.file = gzip.open('out', 'at')", "self.file.write(tup['word'] + '\\n')"),
    "asyncio task": ("", "asyncio.create_task(write_async(tup['word']))"),
    "asyncio executor": ("", "asyncio.get_running_loop().run_in_executor(None, write, tup['word'])"),
}


def written(sources):
    path = os.path.join(sources.folder, "out")
    if not os.path.exists(path):
        return 0
    with open(path, "rb") as file:
        text = file.read()
    return len((gzip.decompress(text) if text[:2] == b"\x1f\x8b" else text).splitlines())


def handing_over(way, last=""):
    """Returns a bolt that handles its tuples in the background."""
    begin, hand_over = WAYS[way]
    kind = "async def" if way.startswith("asyncio") else "def"
    return (f"def initialize(self, conf, ctx):\n    pass; {begin}\n{kind} process(self, tup):\n"
            f"    if tup['word'] == 'last':\n        pass; {last}\n        return\n    {hand_over}\n")


def test_an_error_of_a_thread_that_is_awaited_is_not_lost(sources):
    host = bolt(sources, """
        async def process(self, tup):
            try:
                await asyncio.to_thread(int, tup["word"])
            except ValueError:
                pass
        """, head=WRITE)
    host.handle("no number")
    assert host.finish() == 0
    assert "ValueError" not in str(host.messages)


@pytest.mark.parametrize("way", WAYS)
def test_work_that_is_under_way_is_finished(sources, way):
    host = bolt(sources, handing_over(way), head=WRITE)
    for number in range(10):
        host.handle(str(number))
    assert host.finish() == 0, host.messages[-1]
    assert (written(sources), host.stderr()) == (10, "")


@pytest.mark.parametrize("way", ["thread pool", "processes", "asyncio task"])
@pytest.mark.parametrize("end, status", [("sys.exit(3)", 3), ("raise SystemExit", 0), ("raise KeyboardInterrupt", 1)])
def test_work_is_finished_when_a_component_ends_by_itself(sources, way, end, status):
    host = bolt(sources, handing_over(way, end), head=WRITE)
    for number in range(10):
        host.handle(str(number))
    host.tuple("last")
    assert host.status() == status
    assert written(sources) == 10


# Work that never ends, and its name in reports.
ENDLESS = {
    "thread": ("threading.Thread(target=stay, name='copier').start()", "thread copier", 1),
    "thread pool": ("self.pool = ThreadPoolExecutor(1); [self.pool.submit(stay) for _ in range(3)]",
                    "3 calls of stay in a pool", 3),
    "process": ("multiprocessing.Process(target=stay, name='copier').start()", "process copier", 1),
    "process pool": ("self.pool = ProcessPoolExecutor(1); [self.pool.submit(stay) for _ in range(3)]",
                     "3 calls of stay in a pool", 3),
    "multiprocessing pool": ("self.pool = multiprocessing.Pool(1); self.pool.apply_async(stay)",
                             "1 call in a pool of multiprocessing", 1),
    "cleanup": ("self.cleanup = stay", "cleanup", 1),
}
STAY = "def stay():\n    open('stays', 'w').close()\n    time.sleep(1000)\n"


@pytest.mark.parametrize("what", ENDLESS)
def test_what_the_limit_cuts_off_is_named_and_counted(sources, what):
    code, name, lost = ENDLESS[what]
    host = bolt(sources, process(f"{code}\nself.file = open('kept', 'w'); self.file.write('in memory')"), head=WRITE + STAY)
    host.handle("a")
    host.close_input()
    while not os.path.exists(os.path.join(sources.folder, "stays")):
        pass
    host.signal("TERM")
    assert host.status() == 143
    cut = [message for message in host.messages if message.get("class") == "CutOffError"]
    assert [message["lost"] for message in cut] == [lost], cut
    assert f"cut off at the end: {name}" in cut[0]["msg"]
    with open(os.path.join(sources.folder, "kept")) as file:
        assert file.read() == "in memory", host.stderr()


def test_the_host_hears_what_the_end_waits_for(sources):
    host = bolt(sources, process("threading.Thread(target=stay, name='copier').start()"), head=WRITE + STAY,
                offer={"v": 1, "features": ["end"]})
    host.handle("a")
    host.close_input()
    assert host.read() == {"command": "end", "msg": "thread copier"}


def test_an_asyncio_task_that_is_cut_off_is_named(sources):
    host = bolt(sources, "async def process(self, tup):\n    asyncio.create_task(self.stay())\n"
                         "async def stay(self):\n    self.log('stays')\n    await asyncio.sleep(1000)", head="import asyncio")
    host.handle("a")
    host.take_until("log")
    host.close_input()
    host.signal("TERM")
    assert host.status() == 143
    assert "cut off at the end: asyncio task B.stay" in host.messages[-1]["msg"]
    assert (host.messages[-1]["line"], host.messages[-1]["lost"]) == (7, 1)


@pytest.mark.parametrize("start", [
    "threading.Thread(target=time.sleep, args=[1000], daemon=True).start()",
    "self.pool = ThreadPoolExecutor(2); self.pool.submit(int).result()",
    "self.pool = multiprocessing.Pool(2)",
    "threading.Timer(1000, print).cancel()",
    "multiprocessing.Process(target=time.sleep, args=[1000], daemon=True).start()",
])
def test_nothing_waits_for_what_python_does_not_wait_for(sources, start):
    host = bolt(sources, f"def initialize(self, conf, ctx):\n    {start}\n{ECHO}", head=WRITE)
    host.handle("a")
    assert host.finish() == 0


def test_an_asyncio_task_of_initialize_is_cancelled(sources):
    host = bolt(sources, """
        async def initialize(self, conf, ctx):
            self.queue = asyncio.Queue()
            self.task = asyncio.create_task(self.consume())
        async def consume(self):
            try:
                while True: await self.queue.get()
            finally:
                print("cancelled")
        async def process(self, tup):
            await self.queue.put(tup)
        """, head="import asyncio")
    host.handle("a")
    assert (host.finish(), host.stdout(), host.stderr()) == (0, "cancelled\n", "")


FAILING = {
    "thread pool": ("self.pool = ThreadPoolExecutor(1); self.pool.submit(fail)", "ValueError"),
    "kept future": ("self.pool = ThreadPoolExecutor(1); self.kept = self.pool.submit(fail)", "ValueError"),
    "process pool": ("self.pool = ProcessPoolExecutor(1); self.pool.submit(fail)", "ValueError"),
    "multiprocessing pool": ("self.pool = multiprocessing.Pool(1); self.pool.apply_async(fail)", "ValueError"),
    "kept result": ("self.pool = multiprocessing.Pool(1); self.kept = self.pool.apply_async(fail)", "ValueError"),
    "thread": ("threading.Thread(target=fail).start()", "ValueError"),
    "process": ("multiprocessing.Process(target=sys.exit, args=[3]).start()", "Error"),
    "emit in a thread": ("threading.Thread(target=self.emit, args=[[float('nan')]]).start()", "EmitError"),
}


@pytest.mark.parametrize("what", FAILING)
def test_background_work_that_raises_is_an_error_and_lost(sources, what):
    code, name = FAILING[what]
    host = bolt(sources, process(code), head=textwrap.dedent(WRITE) + "def fail():\n    raise ValueError('no disk')\n")
    host.handle("a")
    host.finish()
    assert [(message["class"], message["lost"]) for message in host.messages if message.get("command") == "error"] == [(name, 1)]
    # Python 3.14 prints this at times, when it collects a buffer of multiprocessing together with its view.
    collected = r"Exception ignored while finalizing file <_io.BytesIO .*\nBufferError: Existing exports .*\n"
    assert re.sub(collected, "", host.stderr()) == ""


def test_a_failure_that_somebody_has_looked_at_is_no_news(sources):
    host = bolt(sources, process("""
        pool = ThreadPoolExecutor(1)
        assert isinstance(pool.submit(int, "x").exception(), ValueError)
        try:
            pool.submit(int, "x").result()
        except ValueError:
            pass
        list(pool.map(str, [1]))
        worker = multiprocessing.Process(target=sys.exit, args=[3])
        worker.start(); worker.join()
        assert worker.exitcode == 3
        """), head=WRITE)
    host.handle("a")
    assert host.finish() == 0
    assert [message["command"] for message in host.messages[1:]] == ["ack"]


def test_a_process_that_is_terminated_does_not_terminate_the_task(sources):
    host = bolt(sources, process("""
        worker = multiprocessing.get_context("fork").Process(target=time.sleep, args=[1000])
        worker.start(); worker.terminate(); worker.join()
        time.sleep(0.3)  # in which another thread looks for signals
        return worker.exitcode
        """), head=WRITE)
    assert host.emitted("a") == [[-15]]
    assert host.finish() == 0
