import time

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
        time.sleep(0.001)
        self.next += 1
        n = self.next - 1
        return [f"k{n % 7}", n, 1_000_000_000 + n]


class Purses(Bolt):
    outputs = ["key", "sum"]
    sum = State(int)

    def process(self, n):
        if not self.sum:
            self.timer("payday", after=100)
        self.sum += n

    def process_timer(self, name):
        self.emit([self.key, self.sum])
        self.sum = None


class Timers(Topology):
    numbers = Numbers.spec()
    purses = Purses.spec(inputs={numbers: Grouping.fields("key")}, par=2)
