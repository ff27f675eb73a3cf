"""Counts numbers by their last digit, and appends the time of each count to the file that the first argument names."""
import sys
import time

from gostorm import Bolt, Grouping, Spout, State, Topology


class Numbers(Spout):
    outputs = ["digit"]
    at = 0

    def next_tuple(self):
        time.sleep(0.005)
        self.at += 1
        self.emit([self.at % 10])

    def position(self):
        return self.at

    def seek(self, position):
        self.at = position


class Count(Bolt):
    count = State(int)

    def process(self, tup):
        self.count += 1
        with open(sys.argv[1], "a") as times:
            times.write(f"{time.time_ns()}\n")


class Timed(Topology):
    numbers = Numbers.spec()
    count = Count.spec(inputs={numbers: Grouping.fields("digit")}, par=2)
