"""Runs a task as boot.py does, and measures the CPU time of the handlers' thread per message: timed_task.py LIB NUMBERS task ...

At its end it writes the times to the file NUMBERS, in nanoseconds, one on each line."""
from __future__ import annotations

import atexit
import sys
from time import thread_time_ns

lib, numbers = sys.argv[1:3]
sys.argv[1:3] = []
sys.path[0] = lib

import boot  # noqa: E402
import gstorm_boot  # noqa: E402, F401  before gostorm, which looks where it is
from gostorm.protocol.session import Session  # noqa: E402
from gostorm.runtime import spout_task  # noqa: E402

take, times = Session.take, []


def timed_take(session, *args):
    message = take(session, *args)
    times.append(thread_time_ns())
    return message


def write():
    with open(numbers, "w", encoding="ascii") as file:
        file.writelines(f"{end - begin}\n" for begin, end in zip(times, times[1:]))


Session.take = timed_take
spout_task.TURN_SECS = 60  # so that a spout emits as many tuples as it is asked for, also on a busy machine
atexit.register(write)
boot.main()
