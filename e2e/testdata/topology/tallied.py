import sqlite3
import sys

from gostorm import Bolt, State


class Tally(Bolt):
    """Emits the number of a key's tuples and the sum of their numbers, both so far."""
    outputs = ["key", "count", "sum"]
    count = State(int)
    sum = State(int)

    def process(self, tup):
        self.count += 1
        self.sum += int(tup.n)
        self.emit([self.key, self.count, self.sum])


class Save(Bolt):
    """Writes groups of tuples into a database. Of a group that it has written before, it writes nothing."""

    def initialize(self, conf, context):
        self.db = sqlite3.connect(sys.argv[1] + ".db", timeout=60, isolation_level=None)
        self.db.execute("PRAGMA synchronous = OFF")   # processes die here, but not the machine
        self.db.execute("CREATE TABLE IF NOT EXISTS commits (writer TEXT PRIMARY KEY, number INTEGER)")
        self.db.execute("CREATE TABLE IF NOT EXISTS tallies (key TEXT, count INTEGER)")

    def process(self, tup):
        writer, number, tuples = tup.values
        self.db.execute("BEGIN IMMEDIATE")
        self.db.execute("INSERT OR IGNORE INTO commits VALUES (?, 0)", [writer])
        if self.db.execute("UPDATE commits SET number = ? WHERE writer = ? AND number < ?", [number, writer, number]).rowcount:
            self.db.executemany("INSERT INTO tallies VALUES (?, ?)", [(t["key"], t["count"]) for t in tuples])
        self.db.execute("COMMIT")
