import os
import time

from gostorm import Bolt, Grouping, Spout, Topology, WindowBolt


class Events(Spout):
    """Emits its events again until they are acked. The file says which were, also to the next process."""

    outputs, event_time, event_lag = ["id", "at"], "at", 1

    def initialize(self, conf, ctx):
        self.acked = open(os.path.join(os.path.dirname(__file__), "acked"), "a+", buffering=1)
        self.acked.seek(0)
        acked = {int(line) for line in self.acked}
        self.todo = [id for id in range(1000) if id not in acked]
        self.open = len(self.todo)

    def next_tuple(self):
        if not self.open:
            raise StopIteration
        if self.todo:
            time.sleep(0.001)
            id = self.todo.pop(0)
            self.emit([id, 1_000_000_000 + id // 10 - id % 2], tup_id=id)

    def ack(self, id):
        self.acked.write(f"{id}\n")
        self.open -= 1

    def fail(self, id):
        self.todo.insert(0, id)


class Before(Bolt):
    outputs = ["id"]

    def process(self, tup):
        self.emit([tup["id"]])


class Together(WindowBolt):
    outputs, length = ["start", "ids"], 10

    def process_window(self, window, tups):
        return [int(window.start.timestamp()), [t["id"] for t in tups]]


class Behind(Bolt):
    outputs = ["start", "ids"]

    def process(self, start, ids):
        self.emit([start, ids])


class Killed(Topology):
    events = Events.spec()
    before = Before.spec(inputs=[events])
    together = Together.spec(inputs={before: Grouping.GLOBAL})
    behind = Behind.spec(inputs={together: Grouping.GLOBAL})
