"""Random handlers have to send the same messages on the fast path (batch_output.py) and on the slow path."""
from __future__ import annotations

import json
import os
import re
import tempfile
from random import Random

import pytest
from gostorm import Bolt, Emit, ReliableSpout, Spout, Topology, stream
from gostorm.protocol.batch_frame import ROW
from gostorm.protocol.session import Session
from gostorm.runtime import spout_task
from gostorm.runtime.collector import Collector
from gostorm.runtime.spout_task import IDS
from support.host import context, emits


class Text(str):
    pass


class Plain:
    def to_json(self):
        return {"a": (1, "é")}


class Refusing:
    def to_json(self):
        raise TypeError("no")


VALUES = [
    lambda: "word", lambda: ["word"], lambda: ["a", "b"], lambda: ("word",), lambda: ("a", 1), list, lambda: [""], lambda: None,
    lambda: ['"quoted" \\ \n\t\b\x00\x1e\x7f'], lambda: ["Fluß"], lambda: ["😀", 2], lambda: ["😀"], lambda: ["\udce9"], lambda: ["\ud83d"],
    lambda: ["\ude00", "\ud83d"], lambda: [Text("sub")], lambda: [5], lambda: [True, None], lambda: [1.5, -0.0], lambda: [float("nan")],
    lambda: [1, float("inf")], lambda: [2 ** 70], lambda: [b"\xff"], lambda: [{"a": (1, 2)}], lambda: [{1: {2}}], lambda: [Plain()],
    lambda: [Refusing()], lambda: [object], lambda: {"a"}, lambda: {"a": 1}, lambda: {"y": 1, "x": 2},
    lambda: iter(["a"]), lambda: [["a"]], lambda: [[1], 2],
    lambda: Emit(["late"], stream="late"), lambda: Emit(["x"], anchors=[]), lambda: Emit(["x"], direct_task=4), lambda: Emit(["x"], stream="no"),
]


class RandomBolt(Bolt):
    """Its behaviour depends only on the value of the tuple."""

    outputs = ["x"]

    def process(self, tup):
        random = Random(tup[0])
        if random.random() < 0.3:
            return self.other(tup, random)
        return self.each(tup, random)

    def other(self, tup, random):
        for _ in range(random.randrange(3)):
            self.speak(tup, random)
            self.auto_anchor = random.random() < 0.8
        return random.choice(VALUES)()

    def each(self, tup, random):
        used = [[]]
        try:
            for _ in range(random.choice([0, 1, 5, 5, 3 * ROW])):
                chance = random.random()
                if chance < 0.05:
                    self.speak(tup, random)
                elif chance < 0.1:  # the same list each time
                    used[0][:] = [random.choice("abc")]
                    yield used[0]
                elif chance < 0.12:
                    yield used
                elif chance < 0.3:
                    yield random.choice(VALUES)()
                elif chance < 0.31:
                    raise ValueError(chance)
                elif chance < 0.32:
                    for number in range(random.randrange(2 * ROW)):
                        self.emit([str(number)])
                else:
                    yield [random.choice(["to", "be", "or"])]
        finally:
            self.emit(["finally"] * len(self.outputs))

    def speak(self, tup, random):
        values = random.choice(VALUES)()
        if isinstance(values, Emit):
            self.emit(values.values, values.stream, values.anchors, values.direct_task)
        elif random.random() < 0.5:
            self.emit(values)
        else:
            self.emit(values, **random.choice([{"anchors": [tup]}, {"stream": "default"}, {"stream": "late"}, {"need_task_ids": False}]))


class RandomPairs(RandomBolt):
    outputs = ["x", "y"]


class RandomSpout(Spout):
    """Emits and returns values, with ids and without."""

    outputs = ["x"]

    def initialize(self, conf, ctx):
        self.random = Random(conf["seed"])

    def next_tuple(self):
        random = self.random
        for _ in range(random.choice([0, 1, 1, 1, 2])):
            self.speak(random)
        if random.random() < 0.02:
            raise ValueError(random.random())
        return random.choice(VALUES)() if random.random() < 0.2 else None

    def speak(self, random):
        values = random.choice(VALUES)() if random.random() < 0.5 else [random.choice(["to", "be", "or"])]
        id = random.choice([None, (1, random.random()), random.randrange(10 ** 9)])
        if isinstance(values, Emit):
            self.emit(values.values, id, values.stream, values.direct_task)
        elif random.random() < 0.8:
            self.emit(values, tup_id=id)
        else:
            self.emit(values, id, random.choice(["default", "late"]))


class RandomReliable(RandomSpout, ReliableSpout):
    max_fails = 2

    def ack(self, tup_id):
        self.log(f"{tup_id} acked")

    def give_up(self, values):
        self.log(f"{values!r} given up")


class RandomLines(ReliableSpout):
    outputs = ["x", "y"]

    def initialize(self, conf, ctx):
        self.random = Random(conf["seed"])

    def each_tuple(self):
        while self.random.random() > 0.01:
            yield [self.random.choice("abc"), self.random.random()] if self.random.random() < 0.9 else self.random.choice(VALUES)()
        raise ValueError


class Seeds(Spout):
    outputs = ["seed"]


def some(seed):
    """Returns what functions of flat_map may return, and raises errors."""
    random = Random(seed)
    words = [random.choice(["to", "be", "or"]) for _ in range(random.choice([0, 1, 5, 5, 3 * ROW]))]
    if random.random() < 0.3:
        words += random.choice([["Fluß"], ['"\\\n'], [5, None], ["\udce9"], [Text("sub")], [["a"]], [Refusing()]])
    return random.choice([words, words, tuple(words), iter(words), (word for word in words), None, "text", 7, Refusing()])


def one(value):
    if value == 5:
        raise ValueError(value)
    return value


class Flows(Topology):
    seeds = stream(Seeds)
    seeds.flat_map(some, "x")
    seeds.flat_map(some, "y").filter(lambda y: y != "or").map(lambda y: one(y), "x")
    seeds.flat_map(some, "y").flat_map(lambda y: [y, one(y)], "x")
    seeds.map(lambda seed: next(iter(some(seed))), "x")
    seeds.map(some, "x")
    seeds.flat_map(some, "x").each(lambda x: one(x), "y")
    seeds.each(some, "y").project("y", "seed").peek(lambda y: one(len(y)))


def bolt_messages(seeds):
    """Yields batches with the seeds."""
    for first in range(0, len(seeds), 20):
        batch = [[seed] for seed in seeds[first:first + 20]]
        yield {"first": 1000 + first, "comp": "source", "stream": "default", "task": 1, "batch": batch}


def spout_messages(seed):
    """Yields commands that ask for tuples, with acks and fails of some earlier ones."""
    random, open = Random(seed), [os.getpid() * IDS + number for number in range(1, 2000)]
    for number in range(100):
        random.shuffle(ended := open[:8 * number])
        yield {"command": "next", "id": "", "n": 10, "acks": ended[:7], "fails": ended[7:10]}
        open = [id for id in open if id not in ended[:10]]


def said(component, messages, conf=None):
    """Returns what a task of the component sends: emits, other messages than batches, fails and acks, each in their order."""
    with tempfile.TemporaryFile() as output, open(os.devnull, "rb") as nothing:
        session = Session(nothing.fileno(), output.fileno())
        session.config = conf or {}
        session.context = context("b", {"source": ["seed"]}, {"default": component.outputs, "late": ["x"]}, None)
        session._accept({"v": 1, "features": ["batch", "error_at"]})
        session._open = True
        task = component.gostorm_task(session)
        task._open(component())
        for message in messages:
            task.handle(message)
        session.outbox.flush()
        output.seek(0)
        frames = re.sub("0x[0-9a-f]+", "0x", output.read().decode("ascii")).split("\nend\n")[:-1]
    taken = [json.loads(frame, parse_int=str, parse_float=str) for frame in frames]  # numbers as they were written
    return ([emit for message in taken for emit in emits(message)],
            [message for message in taken if message["command"] not in ("batch", "sync")],
            *([int(id) for message in taken for part in message.get(key, ())
               for id in (range(int(part[0]), int(part[1]) + 1) if isinstance(part, list) else [part])] for key in ("fails", "acks")))


def assert_same(monkeypatch, say):
    fast = say()
    monkeypatch.setattr(Collector, "fields", lambda _: None)
    slow = say()
    for one, other in zip(fast, slow):
        assert len(one) == len(other)
        for mine, its in zip(one, other):
            assert mine == its
    assert fast[0] and fast[1]


@pytest.mark.parametrize("bolt", [RandomBolt, RandomPairs])
@pytest.mark.parametrize("round", range(5))
def test_bolts(monkeypatch, bolt, round):
    assert_same(monkeypatch, lambda: said(bolt, bolt_messages(range(300 * round, 300 * round + 300))))


@pytest.mark.parametrize("spout", [RandomSpout, RandomReliable, RandomLines])
@pytest.mark.parametrize("round", range(5))
def test_spouts(monkeypatch, spout, round):
    monkeypatch.setattr(spout_task, "TURN_SECS", 60)
    assert_same(monkeypatch, lambda: said(spout, spout_messages(round), {"seed": round}))


@pytest.mark.parametrize("spec", [spec for spec in Flows.specs if spec.kind == "bolt"], ids=lambda spec: spec.name)
def test_flows(monkeypatch, spec):
    bolt = type("Flow", (spec.component_cls,), {"outputs": spec.outputs["default"].fields})
    assert_same(monkeypatch, lambda: said(bolt, bolt_messages(range(600))))
