"""Every tenth reading is 40 s old, and comes after the timer that reports a silent sensor."""
import time

from gostorm import Bolt, Grouping, Spout, State, Topology, Tuple


class Readings(Spout):
    outputs = ["sensor", "at"]
    event_time = "at"
    n = 0

    def next_tuple(self) -> None:
        time.sleep(0.1)
        self.n += 1
        self.emit([self.n % 7, 1700000000 + self.n - (41 if self.n % 10 == 0 else 0)], tup_id=self.n)


class Silence(Bolt):
    seen = State(int)

    def process(self, tup: Tuple) -> None:
        self.seen += 1
        self.timer("silent", after=30)

    def process_timer(self, name: str) -> None:
        self.seen = 0


class Timers(Topology):
    readings = Readings.spec()
    silence = Silence.spec(inputs={readings: Grouping.fields("sensor")})
