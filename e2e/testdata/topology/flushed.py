"""Reads the lines of the file "input" in the directory that the first argument names. A bolt in Storm's style acks each line at once, appends
it to "seen", and keeps it in memory until a tick appends it to "flushed". Ticks are so rare that only the last ones of a stop arrive. The
line "hang" blocks its task while there is a file of that name."""
import sys
import time
from pathlib import Path

import streamparse
from gostorm import Bolt, Grouping, Spout, State, Topology


def append(name, lines):
    with Path(sys.argv[1], name).open("a") as file:
        file.write("".join(f"{line}\n" for line in lines))


class Lines(Spout):
    outputs = ["line"]
    at = 0

    def next_tuple(self):
        lines = Path(sys.argv[1], "input").read_text().split("\n")[:-1]
        if self.at < len(lines):
            self.at += 1
            self.emit([lines[self.at - 1]])

    def position(self):
        return self.at

    def seek(self, position):
        self.at = position


class Count(Bolt):
    outputs = ["line"]
    count = State(int)

    def process(self, tup):
        self.count += 1
        self.emit([tup.line])


class Flush(streamparse.Bolt):
    def initialize(self, conf, context):
        self.lines = []

    def process(self, tup):
        line = tup.values[0]
        append("seen", [line])
        while line == "hang" and Path(sys.argv[1], "hang").exists():
            time.sleep(0.05)
        self.lines.append(line)

    def process_tick(self, tup):
        append("flushed", self.lines)
        self.lines = []


class Flushed(Topology):
    lines = Lines.spec()
    count = Count.spec(inputs={lines: Grouping.fields("line")})
    flush = Flush.spec(inputs={count: Grouping.fields("line")}, par=3, config={"topology.tick.tuple.freq.secs": 3600})
