"""Orders of four users, and a stateful bolt that fails two of them until the file named by the first argument exists."""
import os
import sys

from gostorm import Bolt, Grouping, Spout, State, Topology


class Orders(Spout):
    outputs = ["user", "n", "note"]

    def initialize(self, conf, ctx):
        self.todo = list(range(40))
        self.note = "signed with " + conf["api.token"]

    def next_tuple(self):
        if self.todo:
            n = self.todo.pop(0)
            self.emit([f"user-{n % 4}", n, self.note], tup_id=n)


class Total(Bolt):
    orders = State(int)

    def process(self, tup):
        if tup["n"] in (1, 2) and not os.path.exists(sys.argv[1]):
            raise ValueError(f"order {tup['n']}, {tup['note']}, is invalid")
        self.orders += 1


class Stuck(Topology):
    orders = Orders.spec()
    total = Total.spec(inputs={orders: Grouping.fields("user")}, par=2)
    config = {"topology.workers": 2, "api.token": "not-for-operators"}
