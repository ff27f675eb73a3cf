"""Bursts above what the bolt handles, a trickle, and pauses shorter and longer than the idle time, with skewed keys and some disorder."""
import random
import time

from gostorm import Bolt, Builtin, Grouping, Spout, State, Topology, Tuple

# seconds, and messages per second
PHASES = [(8, 600), (22, 20), (25, 0), (1, 4000), (30, 50), (45, 0), (10, 450), (19, 1)]


class Queue(Spout):
    outputs = ["user", "at"]
    event_time, event_lag = "at", 3
    began, offset = time.monotonic(), 0

    def arrived(self) -> int:
        left, n = time.monotonic() - self.began, 0.0
        while True:
            for seconds, rate in PHASES:
                n += min(left, seconds) * rate
                left -= seconds
                if left <= 0:
                    return int(n)

    def next_tuple(self) -> None:
        end = self.arrived()
        self.report_metric("lag", end - self.offset)
        if self.offset < end:
            self.offset += 1
            self.emit([f"user{int(random.paretovariate(0.5))}", time.time() - 2 * random.random()], tup_id=self.offset)


class Visits(Bolt):
    visits = State(int, ttl=60)

    def process(self, tup: Tuple) -> None:
        time.sleep(0.004)
        self.visits += 1


class Healthy(Topology):
    config = {"topology.max.spout.pending": 200}
    clicks = Queue.spec()
    visits = Visits.spec(inputs={clicks: Grouping.fields("user")}, par=2)
    minutes = Builtin.spec("window", length=60, by="user", fields=[{"n": "count()"}], inputs={clicks: Grouping.fields("user")})
