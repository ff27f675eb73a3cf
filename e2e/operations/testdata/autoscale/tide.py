"""Messages arrive by the file "rates" in the directory TIDE: lines with a Unix time and the rate from then on. The rate 0 ends them."""
import os
import time

from gostorm import Bolt, Grouping, Spout, State, Topology

DIR = os.environ.get("TIDE", "")


def arrived():
    with open(os.path.join(DIR, "rates")) as f:
        steps = [[float(x) for x in line.split()] for line in f]
    ends = [at for at, _ in steps[1:]] + [time.time()]
    return int(sum((end - at) * rate for (at, rate), end in zip(steps, ends))), steps[-1][1] == 0


class Source(Spout):
    outputs = ["key"]
    at = 0

    def next_tuple(self):
        available, over = arrived()
        while self.at < available:
            self.emit([self.at % 997])
            self.at += 1
        if over:
            with open(os.path.join(DIR, "total"), "w") as f:
                f.write(str(self.at))
            raise StopIteration

    def position(self):
        return self.at

    def seek(self, position):
        self.at = position


class Work(Bolt):
    count = State(int)

    def process(self, tup):
        time.sleep(0.05)
        self.count += 1
        with open(os.path.join(DIR, "counts"), "a") as f:
            f.write(f"{tup.key} {self.count}\n")


class Tide(Topology):
    source = Source.spec()
    work = Work.spec(inputs={source: Grouping.fields("key")})
