"""Bookings from Kafka to running balances, and to totals by second, in PostgreSQL.

The arguments are the addresses of both. The variable FAULT breaks it in one of several ways.
"""
import os
import sys
import time

from gostorm import Bolt, Builtin, Grouping, State, Topology

VERSION = 1
DATABASE = f"postgres://app:$secret:PASSWORD@{sys.argv[2]}/postgres"
FAULT = os.environ.get("FAULT")
BURN = float(os.environ.get("BURN", "0"))  # seconds of CPU time for each booking
SCALED = {"gstorm.autoscale.max.tasks": 4}
if FAULT == "import":
    import not_installed  # noqa: F401


class Book(Bolt):
    outputs = ["id", "account", "amount", "at", "balance", "version", "handled"]
    balance = State(int)

    def initialize(self, conf, context):
        import six  # noqa: F401 (only the image has it)

        if FAULT == "crash":
            os._exit(3)  # the fault "crash": the trial must notice a process that dies without an exception

    def process(self, id, account, amount, at):
        if FAULT == "raise":
            raise ValueError("a mistake in each call")
        busy_until = time.process_time() + BURN
        while time.process_time() < busy_until:
            pass
        self.balance += amount
        self.emit([id, account, amount, at, self.balance, VERSION, time.time()])


class Ballast(Bolt):
    text = State(str)

    def process(self, key, size):
        self.text = os.urandom(size // 2).hex()


class Ledger(Topology):
    config = {"gstorm.autoscale.grow.secs": 8, "gstorm.autoscale.shrink.secs": 10} if BURN else {}
    bookings = Builtin.spec(
        "kafka", brokers=sys.argv[1], topics="bookings", format="json", fields=["id", "account", "amount", "at"],
        config={"gstorm.time.field": "at", "gstorm.time.lag.secs": 0},
    )
    book = Book.spec(inputs={bookings: Grouping.fields("account")}, par=2, config=SCALED if BURN else {})
    balances = Builtin.spec("postgres", inputs=[book], url=DATABASE, table="balances")
    seconds = Builtin.spec("window", inputs={book: Grouping.fields("account")}, length=2 if FAULT == "window" else 1, by="account", fields=[{"total": "sum(amount)"}])
    totals = Builtin.spec("postgres", inputs=[seconds], url=DATABASE, table="totals")
    sizes = Builtin.spec("kafka", brokers=sys.argv[1], topics="ballast", format="json", fields=["key", "size"])
    ballast = Ballast.spec(inputs={sizes: Grouping.fields("key")})
