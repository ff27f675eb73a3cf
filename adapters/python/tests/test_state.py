"""Bolts with states, under a host that keeps them."""
from __future__ import annotations

import json
import textwrap

import pytest
from support.host import BATCHES, acks, emits, fails
from support.tasks import WAIT

OFFER = {"v": 1, "features": [*BATCHES["features"], "state"]}


class Keeper:
    """A task, and the values of its states by name and key. It gives failed tuples to the task again."""

    reports_empty = False

    def __init__(self, sources, body, head="", fields=("user", "item"), keys=("user",), values=None, base="Bolt", **options):
        source = (f"{textwrap.dedent(head)}\nfrom gostorm import {base}, State, Topology\nclass B({base}):\n    outputs = ['x']\n"
                  f"{textwrap.indent(textwrap.dedent(body), '    ')}\nclass T(Topology):\n    b = B.spec(inputs=['source'])\n")
        self.host = sources.task(source, "b", **{"inputs": {"source": list(fields)}, "outputs": {"default": ["x"]}, "keys": keys,
                                                 "offer": OFFER, **options})
        self.values = values or {}
        self.asked = []
        self.emitted = []
        self.errors = []
        self.next = 1

    def give(self, *tuples, tries=1):
        """Sends tuples as one frame and reads until they are acked, or have failed so many times. Returns the ids that failed."""
        first, self.next = self.next, self.next + len(tuples)
        self.host.batch(first, *tuples)
        return self.read(range(first, self.next))

    def read(self, ids):
        """Reads until all tuples with these ids are answered, and returns those that failed."""
        open, failed = set(ids), []
        while open:
            message = self.host.read()
            if message["command"] == "get":
                self.answer(message)
            elif message["command"] == "error":
                self.errors.append(message["msg"])
            elif message["command"] == "batch":
                self.apply(message)
                open -= {*acks(message), *fails(message)}
                failed += fails(message)
        return failed

    def answer(self, message):
        self.asked.append(message["keys"])
        self.host.write({"command": "values", "empty": self.reports_empty and not self.values, "values": [
            {name: value for (name, key), value in self.values.items() if key == json.dumps(asked)} for asked in message["keys"]]})

    def apply(self, message):
        self.emitted += [values for _, values, *_ in emits(message)]
        for name, key, *value in message.get("puts", ()):
            if value:
                self.values[name, json.dumps(key)] = value[0]
            else:
                self.values.pop((name, json.dumps(key)), None)


CART = """
    items = State(list)
    def process(self, tup):
        self.items.append(tup.item)
        self.emit([f"{self.key} {len(self.items)}"])
        if tup.item == "bad": raise ValueError("no")
"""

COUNT = """
    n = State(int)
    def process(self, user):
        self.n += 1
        return str(self.n)
"""


def test_a_value_belongs_to_its_key(sources):
    keeper = Keeper(sources, CART)
    keeper.give(["u1", "tea"], ["u2", "milk"], ["u1", "salt"])
    assert keeper.errors == []
    assert keeper.emitted == [["u1 1"], ["u2 1"], ["u1 2"]]
    assert keeper.values == {("items", '["u1"]'): ["tea", "salt"], ("items", '["u2"]'): ["milk"]}


def test_only_keys_that_it_lacks_are_asked_for_and_once_for_a_frame(sources):
    keeper = Keeper(sources, CART, values={("items", '["u1"]'): ["old"]})
    keeper.give(["u1", "a"], ["u2", "b"], ["u1", "c"])
    keeper.give(["u1", "d"], ["u3", "e"])
    assert keeper.asked == [[["u1"], ["u2"]], [["u3"]]]
    assert keeper.values["items", '["u1"]'] == ["old", "a", "c", "d"]


def test_what_comes_of_a_tuple_is_in_the_message_with_its_ack(sources):
    keeper = Keeper(sources, CART)
    keeper.give(["u1", "a"])
    assert keeper.host.messages[-1] == {"command": "batch", "emits": [{"tuples": [[1, ["u1 1"]]]}],
                                        "puts": [["items", ["u1"], ["a"]]], "acks": [1]}


def test_a_handler_that_raises_leaves_nothing(sources):
    keeper = Keeper(sources, CART)
    assert keeper.give(["u1", "a"], ["u1", "bad"], ["u1", "c"], ["u2", "bad"]) == [2, 4]
    assert keeper.emitted == [["u1 1"], ["u1 2"]]
    assert keeper.values == {("items", '["u1"]'): ["a", "c"]}
    assert ["ValueError: no" in error for error in keeper.errors] == [True, True]


def test_a_message_has_the_last_value_of_each_state_and_none_of_a_failed_tuple(sources):
    keeper = Keeper(sources, """
        n = State(int)
        last = State()
        def process(self, item):
            self.n += 1
            self.last = item
            if item == "bad": raise ValueError("no")
        """)
    assert keeper.give(["u1", 0.5], ["u1", "Fluß"], ["u1", "bad"]) == [3]
    assert keeper.values == {("n", '["u1"]'): 2, ("last", '["u1"]'): "Fluß"}
    assert all(len(message.get("puts", ())) <= 2 for message in keeper.host.messages)


def test_emits_of_several_fields_keep_their_order_and_values(sources):
    keeper = Keeper(sources, """
        n = State(int)
        def process(self, tup):
            self.n += 1
            row = [tup.values.item, self.n]
            if tup.item == "list": self.emit([[1], 0])
            self.emit(row)
            row[1] = -1
            if tup.item == "twice": self.emit(row, anchors=[])
            if tup.item == "nan": self.emit([float("nan"), 0])
            if tup.item == "bad": raise ValueError("no")
        """, outputs={"default": ["item", "n"]})
    assert keeper.give(*[["u1", item] for item in ("a", "twice", "bad", "list", "nan", "Fluß")]) == [3, 5]
    assert keeper.give(["u1", 0.5], ["u1", None]) == []
    assert [(anchor, values) for message in keeper.host.messages[1:] for anchor, values, *_ in emits(message)] == [
        (1, ["a", 1]), (2, ["twice", 2]), (None, ["twice", -1]), (4, [[1], 0]), (4, ["list", 3]), (6, ["Fluß", 4]),
        (7, [0.5, 5]), (8, [None, 6])]


def test_emits_without_anchors_wait_for_the_end_of_the_handler_too(sources):
    keeper = Keeper(sources, """
        n = State(int)
        def process(self, item):
            self.emit([item], anchors=[])
            self.emit([self.n])
            if item == "bad": raise ValueError("no")
        """)
    assert keeper.give(["u1", "a"], ["u1", "bad"], ["u1", "c"]) == [2]
    assert keeper.emitted == [["a"], [0], ["c"], [0]]


def test_a_tuple_that_the_handler_fails_leaves_nothing(sources):
    keeper = Keeper(sources, """
        n = State(int)
        def process(self, tup):
            self.n += 1
            self.emit([self.n])
            if tup.item == "bad": self.fail(tup)
        """)
    assert keeper.give(["u1", "a"], ["u1", "bad"], ["u1", "c"]) == [2]
    assert (keeper.emitted, keeper.values, keeper.errors) == ([[1], [2]], {("n", '["u1"]'): 2}, [])


def test_while_a_handler_runs_only_the_tuples_before_it_go_out(sources, gate):
    keeper = Keeper(sources, f"""
        n = State(int)
        def process(self, item):
            self.n += 1
            yield ["in"]
            self.log("begun")
            if item == "wait": {WAIT}
        """)
    keeper.host.batch(1, ["u1", "a"], ["u2", "wait"])
    assert keeper.read([1]) == []
    assert (keeper.emitted, keeper.values) == ([["in"]], {("n", '["u1"]'): 1})
    gate()
    keeper.read([2])
    assert (keeper.emitted, keeper.values["n", '["u2"]']) == ([["in"], ["in"]], 1)


def test_large_emits_wait_for_the_end_of_the_handler(sources):
    keeper = Keeper(sources, """
        n = State(int)
        def process(self, item):
            self.n += 1
            for _ in range(10): yield ["x" * 10_000]
            if item == "bad": raise ValueError("no")
        """)
    assert keeper.give(["u1", "a"], ["u1", "bad"], ["u1", "c"]) == [2]
    assert len(keeper.emitted) == 20


def test_none_and_del_delete(sources):
    keeper = Keeper(sources, """
        items = State(list)
        last = State()
        def process(self, item):
            if item == "none": self.items = None
            elif item == "del": del self.items
            else: self.items.append(item)
            self.last, last = item, self.last
            return str(last)
        """)
    keeper.give(["u1", "a"], ["u1", "none"])
    assert keeper.values == {("last", '["u1"]'): "none"}
    keeper.give(["u1", "b"], ["u1", "del"], ["u1", "c"])
    assert keeper.values == {("last", '["u1"]'): "c", ("items", '["u1"]'): ["c"]}
    assert keeper.emitted == [["None"], ["a"], ["none"], ["b"], ["del"]]


def test_only_changes_are_sent(sources):
    keeper = Keeper(sources, """
        items = State(list)
        def process(self, item):
            if item: self.items.append(item)
            return len(self.items)
        """)
    keeper.give(["u1", "a"])
    keeper.give(["u1", None])
    assert "puts" not in keeper.host.messages[-1]


@pytest.mark.parametrize("value, message", [
    ("(1, 2)", "the state it of the key [\"u1\"] is (1, 2), of type tuple, which comes back as list"),
    ("[{1: 'a'}]", "the state it of the key [\"u1\"][0] has the key 1, which comes back as text"),
    ("{'at': {1}}", "the state it of the key [\"u1\"]['at'] is {1}, of type set, which comes back as list"),
    ("collections.Counter('a')", "which comes back as dict"),
    ("{'n': float('inf')}", "the state it of the key [\"u1\"]['n'] is inf, which JSON has no number for"),
    ("{1: 1}", "the state it of the key [\"u1\"] has the key 1, which comes back as text"),
    ("float('nan')", "the state it of the key [\"u1\"] is nan, which JSON has no number for"),
    ("[object()]", "the state it of the key [\"u1\"][0] is of type object, which can't be sent"),
])
def test_a_value_that_json_cannot_keep_fails_its_tuple(sources, value, message):
    keeper = Keeper(sources, f"""
        it = State()
        def process(self, item):
            self.it = {value} if item == "bad" else item
        """, head="import collections")
    assert keeper.give(["u1", "bad"], ["u1", "good"]) == [1]
    assert message in keeper.errors[0]
    assert keeper.values == {("it", '["u1"]'): "good"}


def test_dicts_of_numbers_come_back_as_they_were(sources):
    keeper = Keeper(sources, """
        it = State()
        def process(self, item):
            self.it = item
        """)
    records = [{"n": 1, "sum": -0.0}, {"sum": 1e22, "n": 2 ** 70}, {"n": True, "sum": 1}, {"%d": 1, 'a"b': 2, "é": 3}, {},
               *[{f"k{n}": n} for n in range(300)]]
    assert keeper.give(*[[user, record] for user, record in enumerate(records)]) == []
    assert repr([keeper.values["it", f"[{user}]"] for user in range(len(records))]) == repr(records)


def test_values_that_json_can_keep(sources):
    keeper = Keeper(sources, """
        it = State()
        def process(self, item):
            self.it = [1, 2.5, True, None, "Fluß 😀", {"a": b"x", "b": 2 ** 70}]
        """)
    keeper.give(["u1", ""])
    assert keeper.values["it", '["u1"]'] == [1, 2.5, True, None, "Fluß 😀", {"a": {"__b64": "eA=="}, "b": 2 ** 70}]


@pytest.mark.parametrize("method", ["initialize(self, conf, ctx)", "process_tick(self, tup)", "cleanup(self)"])
def test_outside_of_process_there_is_no_state(sources, method):
    keeper = Keeper(sources, f"""
        n = State(int)
        def process(self, item): self.n += 1
        def {method}:
            for use in (lambda: self.n, lambda: setattr(self, "n", 1), lambda: self.key):
                try: use()
                except Exception as error: self.log(f"{{type(error).__name__}} {{error}}")
        """)
    keeper.host.tick()
    keeper.host.finish()
    messages = [message["msg"] for message in keeper.host.messages if message.get("command") == "log"]
    assert messages == [*["StateError the state n belongs to the key of a tuple, so only process can use it"] * 2,
                        "AttributeError B has a key only in process, and only if it has states"]


def test_threads_have_no_state(sources):
    keeper = Keeper(sources, """
        n = State(int)
        def process(self, item):
            def use():
                try: self.n += 1
                except Exception as error: self.log(str(error))
            thread = threading.Thread(target=use)
            thread.start(); thread.join()
        """, head="import threading")
    keeper.give(["u1", ""])
    assert keeper.host.messages[-2]["msg"] == "the state n belongs to the key of a tuple, so only process can use it"
    assert keeper.values == {}


def test_emits_outside_of_tuples_arrive(sources):
    keeper = Keeper(sources, COUNT + """
    def initialize(self, conf, ctx): self.emit(["first"])
    def process_tick(self, tup): self.emit(["tick"])
    def cleanup(self): self.emit(["last"])
    """)
    keeper.give(["u1", ""])
    keeper.host.tick()
    keeper.host.finish()
    assert [values for message in keeper.host.messages for _, values, *_ in emits(message)] == [["first"], ["1"], ["tick"], ["last"]]


@pytest.mark.parametrize("keys, given, expected", [
    ([], [["a", 1], ["b", 2]], {"[]": 2}),
    (["user"], [[1, ""], [1.0, ""], [True, ""], ["1", ""], [None, ""], [1.5, ""]], {"[1]": 2, "[true]": 1, '["1"]': 1, "[null]": 1, "[1.5]": 1}),
    (["item", "user"], [["a", 1], ["a", 1.0], ["b", 1], [["a", 2.0], 1]], {'[1, "a"]': 2, '[1, "b"]': 1, '[1, ["a", 2]]': 1}),
    (["user"], [[{"a": 1, "b": 2.0}, ""], [{"b": 2, "a": 1}, ""]], {'[{"a": 1, "b": 2}]': 2}),
])
def test_keys(sources, keys, given, expected):
    keeper = Keeper(sources, COUNT.replace("user", "tup"), keys=keys)
    keeper.give(*given)
    assert keeper.values == {("n", key): n for key, n in expected.items()}


def test_the_key_in_process(sources):
    keeper = Keeper(sources, "n = State(int)\ndef process(self, tup): return repr(self.key)", keys=["item", "user"])
    keeper.give(["a", 1.0])
    one = Keeper(sources, "n = State(int)\ndef process(self, tup): return repr(self.key)")
    one.give(["a", 1], [b"x", 1] and [{"__b64": "eA=="}, 1])
    none = Keeper(sources, "n = State(int)\ndef process(self, tup): return repr(self.key)", keys=[])
    none.give(["a", 1])
    assert (keeper.emitted, one.emitted, none.emitted) == ([["[1, 'a']"]], [["'a'"], ["b'x'"]], [["[]"]])


def test_the_cache_has_a_limit(sources):
    keeper = Keeper(sources, COUNT, conf={"gstorm.state.cache": 4})
    for _ in range(3):
        for user in range(8):
            keeper.give([f"u{user}", ""])
            keeper.give(["often", ""])
    assert len(keeper.asked) == 25
    assert keeper.values == {("n", '["often"]'): 24, **{("n", f'["u{user}"]'): 3 for user in range(8)}}


def test_an_empty_host_is_asked_again_only_after_a_key_was_dropped(sources):
    keeper = Keeper(sources, COUNT, conf={"gstorm.state.cache": 2})
    keeper.reports_empty = True
    for user in "abca":
        keeper.give([user, ""])
    assert keeper.asked == [[["a"]], [["a"]]]
    assert keeper.values == {("n", '["a"]'): 2, ("n", '["b"]'): 1, ("n", '["c"]'): 1}


def test_keys_that_were_not_used_between_two_evictions_are_asked_for_again(sources):
    keeper = Keeper(sources, COUNT)
    keeper.give(["rare", ""], ["often", ""])
    for _ in range(2):
        keeper.host.write({"command": "evict"})
        keeper.give(["often", ""])
    keeper.give(["rare", ""])
    assert keeper.asked == [[["rare"], ["often"]], [["rare"]]]
    assert keeper.values == {("n", '["often"]'): 3, ("n", '["rare"]'): 2}


def test_a_state_with_a_time_to_live_ends_in_the_process_too(sources):
    keeper = Keeper(sources, """
        n = State(int, ttl=0.2)
        def process(self, item):
            if item == "add": self.n += 1
            return self.n
        """, values={("n", '["u1"]'): 5})
    keeper.give(["u1", "add"])
    keeper.values.clear()
    while keeper.emitted[-1] != [0]:
        keeper.give(["u1", "look"])
    assert keeper.emitted[0] == [6]
    assert len(keeper.asked) == 2


def test_frames_that_come_before_the_values_are_handled_after_them(sources):
    keeper = Keeper(sources, CART)
    keeper.host.batch(1, ["u1", "a"])
    asked = keeper.host.read()
    keeper.host.batch(2, ["u1", "b"])
    keeper.host.heartbeat()
    assert keeper.host.read()["command"] == "sync"
    keeper.answer(asked)
    keeper.read([1, 2])
    assert keeper.values["items", '["u1"]'] == ["a", "b"]


def test_an_async_handler_works_on_one_tuple_after_the_other(sources):
    keeper = Keeper(sources, """
        concurrency = 1
        n = State(int)
        async def process(self, item):
            n = self.n
            await asyncio.sleep(0)
            self.n = n + 1
            if item == "bad": raise ValueError("no")
            return self.n
        """, head="import asyncio")
    assert keeper.give(["u1", ""], ["u1", "bad"], ["u1", ""]) == [2]
    assert keeper.emitted == [[1], [2]]


def test_an_exception_that_ends_the_process_keeps_the_tuples_before_it(sources):
    keeper = Keeper(sources, "exit_on_exception = True\n" + textwrap.dedent(CART))
    keeper.host.batch(1, ["u1", "a"], ["u1", "bad"], ["u1", "c"])
    assert keeper.read([1, 2]) == [2]
    assert keeper.host.status() == 1
    assert (keeper.values, keeper.emitted) == ({("items", '["u1"]'): ["a"]}, [["u1 1"]])


def test_sigterm_in_a_handler_leaves_nothing_of_it(sources, gate):
    keeper = Keeper(sources, f"""
        n = State(int)
        def process(self, item):
            self.n += 1
            self.emit([item])
            if item == "wait": {WAIT}
        """)
    keeper.host.batch(1, ["u1", "a"], ["u1", "wait"])
    keeper.read([1])
    keeper.host.signal("TERM")
    assert keeper.host.status() == 143
    for message in keeper.host.messages[-2:]:
        assert "puts" not in message or message["acks"] == [1]
    assert ["wait"] not in [values for message in keeper.host.messages for _, values, *_ in emits(message)]


def test_a_function_with_a_state(sources):
    host = sources.task("""
        from gostorm import State, Topology, bolt
        @bolt(outputs=["n"], n=State(int))
        def count(self, user):
            self.n += 1
            return self.n
        class T(Topology):
            b = count.spec(inputs=["source"])
        """, "b", inputs={"source": ["user"]}, outputs={"default": ["n"]}, keys=["user"], offer=OFFER)
    host.batch(1, ["u1"], ["u1"])
    assert host.read() == {"command": "get", "keys": [["u1"]]}
    host.write({"command": "values", "values": [{"n": 5}]})
    assert host.settled(1, 2)[0]["puts"][-1] == ["n", ["u1"], 7]


def test_another_host_than_gstorm_is_refused(sources):
    keeper = Keeper(sources, COUNT, offer=BATCHES)
    assert keeper.host.status() == 1
    assert "B has states, which only gstorm keeps" in keeper.host.messages[-1]["msg"]


def test_in_a_unit_test_a_state_is_an_attribute():
    from gostorm import Bolt, State

    class Cart(Bolt):
        items = State(list)

        def process(self, tup):
            self.items.append(tup["item"])
            return [self.key, len(self.items)]

    cart = Cart()
    cart.key = "u1"
    cart.process({"item": "tea"})
    assert cart.process({"item": "milk"}) == ["u1", 2]
    assert cart.items == ["tea", "milk"]
    del cart.items
    assert cart.items == []


def test_the_declaration(sources):
    described = sources.describe("""
        from gostorm import Bolt, Grouping, State, Topology
        class Base(Bolt):
            seen = State()
        class Cart(Base):
            items = State(list, ttl=7200)
            def process(self, tup): pass
        class T(Topology):
            cart = Cart.spec(inputs={"lines": Grouping.fields("user")}, config={"x": 1})
        """)
    assert described.component("cart")["config"] == {"gstorm.state": {"seen": {}, "items": {"ttl": 7200}}, "x": 1}
    assert described.topology["problems"] == []


@pytest.mark.parametrize("body, message", [
    ("class B(Spout):\n    n = State()\n    def next_tuple(self): pass", "B has the state n, but only bolts have states"),
    ("class B(BatchingBolt):\n    n = State()\n    def process_batch(self, key, tups): pass\n    def group_key(self, tup): pass", "B has the state n, so each batch has the tuples of one key of its grouping: remove group_key"),
    ("class B(WindowBolt):\n    n = State()\n    length = 1\n    def process_window(self, window, tups): pass", "B has the state n, but handles many tuples at once"),
    ("class B(Writer):\n    n = State()\n    def write(self, tups, commit): pass", "B has the state n, but handles many tuples at once"),
    ("class B(Bolt):\n    n = State()\n    auto_ack = False\n    def process(self, tup): pass", "remove auto_ack = False"),
    ("class B(Bolt):\n    log = State()\n    def process(self, tup): pass", "B has the state log, but log has a meaning in all bolts: give it another name"),
])
def test_mistakes_are_named_when_the_file_is_loaded(sources, body, message):
    described = sources.describe(f"from gostorm import *\n{body}\nclass T(Topology):\n    b = B.spec()\n")
    problem, = described.topology["problems"]
    assert message in problem["message"] and problem["at"]["line"] and problem["severity"] == "error"
