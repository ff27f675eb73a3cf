"""The running total of each user's payments, from Kafka to Kafka. The argument is the address of the broker."""
import sys

from gostorm import Bolt, Builtin, Grouping, State, Topology

BROKERS = sys.argv[1]


class Add(Bolt):
    outputs = ["id", "user", "count", "total"]
    account = State(lambda: [0, 0])

    def process(self, id: int, user: str, amount: int) -> None:
        count, total = self.account
        count, total = count + 1, total + amount
        self.account = [count, total]
        self.emit([id, user, count, total])


class Totals(Topology):
    payments = Builtin.spec("kafka", brokers=BROKERS, topics="payments", format="json", fields=["id", "user", "amount"])
    add = Add.spec(inputs={payments: Grouping.fields("user")})
    totals = Builtin.spec("kafka", inputs=[add], brokers=BROKERS, topic="totals", key="user")
