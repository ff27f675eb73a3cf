import os

from gostorm import Bolt, Grouping, Spout, State, Topology


class Numbers(Spout):
    outputs, event_time = ["key", "n", "at"], "at"

    def initialize(self, conf, ctx):
        self.next = 0

    def position(self):
        return self.next

    def seek(self, position):
        self.next = position

    def next_tuple(self):
        if self.next == 1000:
            raise StopIteration
        self.next += 1
        n = self.next - 1
        return [f"k{n % 7}", n, 1_000_000_000 + n]


def fault(name, exits=False):
    """Fails once for each name."""
    name = f"{__file__}.{name}"
    if not os.path.exists(name):
        open(name, "w").close()
        if exits:
            os._exit(1)
        raise TimeoutError(name)


class Purses(Bolt):
    outputs = ["key", "sum"]
    sum = State(int)

    def process(self, n):
        if not self.sum:
            self.timer("payday", after=100)
        self.sum = (self.sum * 31 + n) % 1_000_003 + 1
        self.emit([self.key, self.sum])
        if n % 97 == 0:
            fault(f"tuple-{n}", exits=n == 485)

    def process_timer(self, name):
        self.emit([self.key, -self.sum])
        if self.sum % 5 == 0:
            fault(f"timer-{self.sum}")
        self.sum = None


class Timers(Topology):
    numbers = Numbers.spec()
    purses = Purses.spec(inputs={numbers: Grouping.fields("key")}, par=2)
