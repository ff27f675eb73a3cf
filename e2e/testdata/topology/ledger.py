"""Running balances from Kafka to PostgreSQL. The arguments are the brokers, the database's URL, and "faults" or "plain"."""
import asyncio
import random
import sys

from gostorm import Bolt, Builtin, Grouping, State, Topology

FAULTS = sys.argv[3] == "faults"


class Book(Bolt):
    outputs = ["id", "account", "amount", "balance"]
    balance = State(int)
    concurrency = 16 if FAULTS else 1

    async def process(self, id, account, amount):
        self.balance += amount
        self.emit([id, account, amount, self.balance])
        await asyncio.sleep(3 if FAULTS and id % 500 == 7 else 0.004)
        if FAULTS and random.random() < 0.01:
            raise ValueError("on purpose")


class Check(Bolt):
    outputs = ["id", "account", "amount", "balance"]

    def process(self, tup):
        self.emit(tup.values)
        if FAULTS and random.random() < 0.01:
            raise ValueError("after the emit")


class Ledger(Topology):
    config = {"gstorm.commit.secs": 0.3, "topology.workers": 3}
    bookings = Builtin.spec("kafka", brokers=sys.argv[1], topics="bookings", format="json", fields=["id", "account", "amount"])
    book = Book.spec(inputs={bookings: Grouping.fields("account")}, par=2)
    check = Check.spec(inputs=[book])
    table = Builtin.spec("postgres", inputs=[check], url=sys.argv[2], table="balances")
