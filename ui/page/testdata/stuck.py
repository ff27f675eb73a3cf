"""A stateful bolt that always fails one order, and a sink that can't write."""
from gostorm import Bolt, Builtin, Grouping, State, Topology, Writer


class Total(Bolt):
    orders = State(int)

    def process(self, tup):
        if tup["n"] == 5:
            raise ValueError("<b>invalid</b> order")
        self.orders += 1


class Save(Writer):
    def write(self, tuples, commit):
        raise OSError("failed to connect:\n<i>connection refused</i>")


class Shop(Topology):
    orders = Builtin.spec("generate", fields=[{"n": "sequence"}, {"user": "<ann>"}], rate=20)
    total = Total.spec(inputs={orders: Grouping.fields("user")})
    save = Save.spec(inputs=[orders])
