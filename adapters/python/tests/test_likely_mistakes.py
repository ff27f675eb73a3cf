"""Idioms work alike in bolts and flows, and code that runs but not as intended gets a warning."""
from __future__ import annotations

import functools
from collections import namedtuple
from types import SimpleNamespace

import pytest
from gostorm import BatchingBolt, Bolt, Spout, State
from gostorm.describe.likely_mistakes import class_warnings, step_warnings
from gostorm.diagnostics.spelling import near_miss
from gostorm.flows.flow_code import process_of
from gostorm.flows.flow_steps import Step, waiting
from gostorm.runtime.window_tuple import window_tuples
from gostorm.tuple import Tuple, values_type
from support.bolts import bolt
from support.host import BATCHES, acks, emits

FIELDS, ROW = ["user", "cents"], {"user": "ann", "cents": 5}


def step_of(function, *names, kind="map"):
    step = Step(kind, [], names or ["x"], function=function)
    waiting.remove(step)
    return step


def mapped(function, *names):
    """Returns the result of a map for the second of two tuples, and the warnings."""
    logged = []
    process = process_of([step_of(function, *names)], FIELDS, SimpleNamespace(log=lambda text, level: logged.append(text)))
    process("bob", 1)
    return process("ann", 5), logged


@pytest.mark.parametrize("read", [lambda t: t.to_dict(), lambda t: t._asdict(), lambda t: dict(t), lambda t: {**t},
                                  lambda t: {"user": t.get("user"), "cents": t.get("other", 5)}])
def test_every_tuple_converts_to_a_dict(read):
    assert mapped(read) == ([ROW], [])
    assert read(Tuple(1, "a", "default", 1, values_type(FIELDS)("ann", 5))) == ROW
    assert read(window_tuples([ROW])[0]) == ROW


def test_other_methods_of_a_dict_point_to_to_dict():
    with pytest.raises(AttributeError, match=r"write tup.to_dict\(\).items"):
        mapped(lambda t: t.items())


def test_in_with_the_name_of_a_field_warns_in_a_flow():
    with pytest.warns(UserWarning, match="'user' in tup.fields") as caught:
        assert mapped(lambda t: ("user" in t, "ann" in t, "user" in t.fields))[0] == [(False, True, True)]
    assert caught[0].filename == __file__


def test_a_namedtuple_in_another_order_gets_one_warning():
    _, [warning] = mapped(lambda user: namedtuple("Pair", "b a")(2, 1), "a", "b")
    assert "map emits a namedtuple of b, a by position" in warning
    assert mapped(lambda user: namedtuple("Pair", "a b")(1, 2), "a", "b") == ([1, 2], [])


def times(rate, cents):
    return rate * cents


def wrapped(function):
    return lambda *args, **options: function(*args, **options)


class Double:
    def __call__(self, cents):
        return 2 * cents

    @functools.lru_cache  # noqa: B019
    def cached(self, cents):
        return 2 * cents


@pytest.mark.parametrize("function", [
    functools.partial(times, 2), functools.partial(times, rate=2), Double(), Double().__call__, Double().cached,
    functools.partial(functools.wraps(times)(wrapped(times)), 2), lambda *, cents: 2 * cents,
    functools.partial(lambda rate, row: rate * row.cents, rate=2),
])
def test_any_callable_gets_its_fields(function):
    assert mapped(function) == ([10], [])


@pytest.mark.parametrize(("function", "message"), [
    (wrapped(lambda cents: 0), "Put @functools.wraps"),
    (lambda user, cnets=0: 0, "did you mean cents?"),
    (lambda user, cents=0: 0, "remove the default"),
])
def test_a_parameter_that_misses_its_field_in_a_flow(function, message):
    _, [warning] = mapped(function)
    assert message in warning


def test_a_parameter_that_misses_its_field_in_a_bolt(sources):
    host = bolt(sources, "class B(Bolt):\n    def process(self, n, wrod=0): pass")
    assert "topology.py:3: the parameter wrod always has its default" in host.take_until("log")[-1]["msg"]


def test_near_misses():
    assert all(near_miss(word, ["total"]) for word in ("totl", "totals", "toatl", "totel", "To_tal"))
    assert not any(near_miss(word, ["total", "n"]) for word in ("total", "total2", "subtotal", "m"))


def test_a_function_without_return():
    async def forgets(ids, t):
        ids.append(t.id)

    def generates(t):
        yield t

    [warning] = step_warnings(step_of(forgets, kind="persistent_aggregate"))
    assert "forgets returns no value, so persistent_aggregate stores None" in warning.message
    for function in (generates, lambda t: t or None, lambda t: t if t else None, len, Double, Double()):
        assert list(step_warnings(step_of(function))) == []


def test_misspelled_members():
    class Sum(Bolt):
        total, tick_sec = State(int), 1

        def initialize(self, conf, ctx):
            self.totals = []

        def process(self, tup):
            self.totl = self.totals = tup.totel = self.process_time()

        def process_time(self): ...
        def clean_up(self): ...

    class Lines(Spout):
        def initialise(self, conf, ctx): ...

    found = [warning.message.split()[-1] for component in (Sum, Lines) for warning in class_warnings(component)]
    assert found == ["tick_secs?", "cleanup?", "total?", "initialize?"]


def test_concurrency_of_a_batching_bolt_without_state():
    [warning] = class_warnings(type("Save", (BatchingBolt,), {"concurrency": 4, "__module__": __name__}))
    assert "one batch at a time" in warning.message


def test_the_description_has_the_warnings(sources):
    topology = sources.describe("""
        from gostorm import Bolt, Builtin, Topology, stream
        def check(t): print(t)
        class Save(Bolt):
            def process(self, tup): pass
            def clean_up(self): pass
        class T(Topology):
            stream(Builtin.spec("lines")).filter(check).to(Save)
        """).topology
    assert [(each["severity"], each["at"]["line"]) for each in topology["problems"]] == [("warning", 6), ("warning", 3)]


def test_each_concurrent_call_gets_a_thread(sources):
    host = bolt(sources, """
        import asyncio, threading
        everyone = threading.Barrier(40)
        class B(Bolt):
            concurrency = 40
            async def process(self, word): await asyncio.to_thread(everyone.wait, 5)
        """, offer=BATCHES)
    host.batch(1, *[["w", 1]] * 40)
    assert sum(len(acks(each)) for each in host.settled(*range(1, 41))) == 40


@pytest.mark.parametrize(("base", "conf", "limit"), [
    ("BatchingBolt", {}, 300), ("Writer", {"supervisor.worker.timeout.secs": 30}, 300), ("Bolt", {}, 30),
    ("Writer", {"supervisor.worker.timeout.secs": 40}, 40), ("BatchingBolt", {"topology.subprocess.timeout.secs": 30}, 30),
])
def test_the_default_limit_of_a_call(sources, base, conf, limit):
    host = bolt(sources, f"""
        class B({base}):
            def initialize(self, conf, ctx): self.emit([self._gostorm.session.call_limit()])
            def process(self, tup): pass
            process_batch = write = process
        """, conf=conf, offer=BATCHES)
    assert host.finish() == 0
    assert [row for each in host.messages for _, row, *_ in emits(each)] == [[limit]]
