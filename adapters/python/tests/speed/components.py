"""Components that measure.py runs besides those of bench/components/word_count.py."""
from __future__ import annotations

from collections import Counter
from datetime import datetime
from decimal import Decimal

from gostorm import BatchingBolt, Bolt, ReliableSpout, State, Topology, bolt, stream


class Emits(Bolt):
    """Splits lines, as a class that gets the tuple and calls emit."""

    outputs = ["word"]

    def process(self, tup):
        for word in tup["sentence"].split():
            self.emit([word])


class Running(Bolt):
    """Emits the count after each word."""

    outputs = ["word", "count"]

    def initialize(self, conf, ctx):
        self.counts = Counter()

    def process(self, tup):
        self.counts[tup.word] += 1
        self.emit([tup.word, self.counts[tup.word]])


class Kept(Bolt):
    """Counts words in a state, as Count of word_count.py does in a dict."""

    outputs = ["word", "count"]
    n = State(int)

    def process(self, word):
        self.n += 1


class KeptRunning(Kept):
    """Does the same as Running, with a state."""

    def process(self, tup):
        self.n += 1
        self.emit([tup.word, self.n])


class KeptTotals(Bolt):
    """Has a state that is no counter, as the job from Kafka to Kafka has."""

    outputs = ["n", "name", "count", "total"]
    account = State(lambda: [0, 0])

    def process(self, name, n, share):
        count, total = self.account
        count, total = count + 1, total + n
        self.account = [count, total]
        self.emit([n, name, count, total])


@bolt(outputs=["name", "n", "share"])
def Three(name, n, share):
    return name, n + 1, share / 2


@bolt(outputs=["word"])
def Foreign(sentence):
    """Words that are not all ASCII, and a quote."""
    for word in sentence.split():
        yield [word]


class Orders(Bolt):
    outputs = ["user", "n", "amount", "at"]

    def process(self, user, n, amount, at):
        return [user, n, amount, at]


class ParsedOrders(Orders):
    def process(self, user, n, amount, at):
        return [user, n, Decimal(amount), datetime.fromisoformat(at)]


class TypedOrders(Orders):
    outputs = ["user", "n", {"amount": Decimal, "at": datetime}]


class Gather(BatchingBolt):
    """Collects words and counts them at its end."""

    outputs = ["count"]

    def process_batch(self, key, tups):
        return [len(tups)]


@bolt(outputs=["word"])
async def Later(word):
    return [word]


class Lines(ReliableSpout):
    """Yields lines for ever."""

    outputs = ["line"]

    def each_tuple(self):
        while True:
            yield ["the quick brown fox jumps over the lazy dog"]


class Steps(Topology):
    """Flows whose steps are one bolt."""

    capitals = stream(Lines)
    capitals.flat_map(lambda line: line.split(), "word").filter(lambda word: len(word) > 1).map(lambda word: word.upper(), "word")
    capitals.map(lambda line: [line, len(line)], "sentence", "size")
    capitals.group_by("line").persistent_aggregate(lambda n, _: (n or 0) + 1, "n")
