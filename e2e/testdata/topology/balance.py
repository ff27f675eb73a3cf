"""Adds up the amounts in the file DIR/in, and writes each balance to DIR/out. Arguments: DIR, and what this version does.

    works    nothing special
    fails    can't book the amount 13
    doubles  books twice the amount
    crashes  exits when it starts
    dies     exits at the amount 7
"""
import os
import sys

from gostorm import Bolt, Builtin, Grouping, Spout, State, Topology

DIRECTORY, MODE = sys.argv[1:3]


class Amounts(Spout):
    outputs = ["account", "amount"]

    def initialize(self, conf, context):
        self.file = open(DIRECTORY + "/in", "rb")

    def next_tuple(self):
        if line := self.file.readline():
            self.emit(["a", int(line)])

    def position(self):
        return self.file.tell()

    def seek(self, position):
        self.file.seek(position)


class Book(Bolt):
    outputs = ["balance"]
    balance = State(int)

    def initialize(self, conf, context):
        if MODE == "crashes":
            os._exit(1)

    def process(self, account, amount):
        if MODE == "fails" and amount == 13:
            raise ValueError("unlucky")
        if MODE == "dies" and amount == 7:
            os._exit(1)
        self.balance += amount * (2 if MODE == "doubles" else 1)
        return [self.balance]


class Balance(Topology):
    config = {"gstorm.commit.secs": 0.1, "gstorm.restart.max": 0}
    amounts = Amounts.spec()
    book = Book.spec(inputs={amounts: Grouping.fields("account")})
    out = Builtin.spec("file", inputs=[book], path=DIRECTORY + "/out", format="text")
