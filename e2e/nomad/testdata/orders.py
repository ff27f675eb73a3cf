"""Orders from a file to running balances in another. The test replaces the values of the first three constants."""
import os
import sys
import time

from gostorm import Bolt, Builtin, Grouping, State, Topology

DIRECTORY = "DIRECTORY"
VERSION = 1
FAULT = ""
ALLOCATION = os.environ.get("NOMAD_ALLOC_ID")
if FAULT == "import" and ALLOCATION:
    import not_installed  # noqa: F401


class Book(Bolt):
    outputs = ["id", "account", "balance", "version", "handled", "allocation", "texts"]
    balance = State(int)

    def initialize(self, conf, context):
        if FAULT == "crash":
            os._exit(3)  # the trial must notice a process that dies without an exception

    def process(self, id, account, amount):
        self.balance += amount
        self.emit([id, account, self.balance, VERSION, time.time(), ALLOCATION, [os.environ.get("NOTE", ""), *sys.argv[1:]]])


class Orders(Topology):
    config = {"topology.workers": 3}
    orders = Builtin.spec("json_lines", path=f"{DIRECTORY}/orders", follow=True, poll=0.02, fields=["id", "account", "amount"])
    book = Book.spec(inputs={orders: Grouping.fields("account")}, par=4)
    balances = Builtin.spec("file", inputs=[book], path=f"{DIRECTORY}/balances", format="json")
