"""Writes rows in a way that the test chooses, and comes to an end in another."""
import asyncio
import os
import signal
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from gostorm import Bolt, ReliableSpout, Topology

folder, count, how, end, at = sys.argv[1], int(sys.argv[2]), sys.argv[3], sys.argv[4], int(sys.argv[5])


def write(n):
    time.sleep(0.003)
    with open(os.path.join(folder, "rows"), "a", encoding="utf-8") as rows:
        rows.write(f"{n}\n")


def end_once(n):
    """The first process that comes to the row ends; its successor goes on."""
    if n != at or end == "none":
        return
    try:
        os.close(os.open(os.path.join(folder, "ended"), os.O_CREAT | os.O_EXCL))
    except FileExistsError:
        return
    if end == "exit":
        sys.exit(0)
    if end == "abrupt":
        os._exit(0)
    os.kill(os.getpid(), signal.SIGKILL if end == "kill" else signal.SIGTERM)


class Rows(ReliableSpout):
    outputs = ["n"]

    def each_tuple(self):
        for n in range(count):
            yield [n]


class Save(Bolt):
    def initialize(self, conf, ctx):
        self.pool = ThreadPoolExecutor(3)

    def process(self, n):
        end_once(n)
        if how == "direct":
            write(n)
        elif how == "pool":
            self.pool.submit(write, n)
        elif how == "thread":
            threading.Thread(target=write, args=(n,)).start()
        else:
            subprocess.Popen(["/bin/sh", "-c", 'sleep 0.01; echo "$1" >> "$2"', "sh", str(n), os.path.join(folder, "rows")])


class SaveAsync(Bolt):
    async def process(self, n):
        end_once(n)
        await asyncio.get_running_loop().run_in_executor(None, write, n)


class Endings(Topology):
    rows = Rows.spec()
    save = (SaveAsync if how == "promise" else Save).spec(inputs=[rows])
