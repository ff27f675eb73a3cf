"""What a programmer who knows only Python writes: it works, or it fails at once with the reason."""
from __future__ import annotations

from collections import Counter, OrderedDict, defaultdict, deque
from dataclasses import dataclass, field
from enum import IntEnum
from functools import cached_property

import pytest
from gostorm import State, StateError
from support.bolts import bolt
from support.host import BATCHES, emits
from test_keyed import keeper_of

HEAD = """
    import pdb
    from collections import namedtuple
    from dataclasses import dataclass
    from types import MappingProxyType
    @dataclass
    class Row:
        b: int
        a: int
    async def later(): pass
"""


def outcome(sources, code, define="def"):
    """Has a bolt with the fields a and b handle two tuples. Returns its Host, its tuples, and its log lines and errors."""
    source = f"{HEAD}    class B(Bolt):\n        {define} process(self, tup):\n            {code}\n"
    host = bolt(sources, source, outputs={"default": ["a", "b"]}, offer=BATCHES)
    host.batch(1, ["w", 1], ["w", 2])
    messages = host.settled(1, 2)
    return host, [values for each in messages for _, values, *_ in emits(each)], [each["msg"] for each in messages if "msg" in each]


LINE = "topology.py:14: "  # of the code in outcome


@pytest.mark.parametrize("code", [
    "self.emit(Row(2, 1))", "return Row(2, 1)", "yield Row(2, 1)", "return MappingProxyType({'b': 2, 'a': 1})",
    "return self.emit([1, 2])",
])
def test_a_tuple_by_name(sources, code):
    assert outcome(sources, code)[1:] == ([[1, 2], [1, 2]], [])


@pytest.mark.parametrize(("code", "message"), [
    ("self.emit(a=1, b=2)", "to emit values by name, pass a dict"),
    ("self.emit(1, 2)", "emit([a, b]), not emit(a, b)"),
    ("self.emit([later(), 2])", "await it first"),
    ("import json; json.loads('')", "JSONDecodeError"),
])
def test_a_mistake_has_the_reason_and_the_line(sources, code, message):
    error = outcome(sources, code)[2][0]
    assert error.startswith(LINE) and message in error, error


@pytest.mark.parametrize("define", ["def", "async def"])
def test_a_call_that_emits_and_returns_gets_one_warning(sources, define):
    _, emitted, [warning] = outcome(sources, "self.emit([1, 2]); return [3, 4]", define)
    assert emitted == [[1, 2], [1, 2]]
    assert warning.startswith(LINE + "a call has both emitted and returned a value")


@pytest.mark.parametrize("define", ["def", "async def"])
def test_so_does_one_with_state(sources, define):
    keeper = keeper_of(sources, f"n = State(int)\n{define} process(self, user):\n    self.emit([user])\n    return self.n")
    keeper.give(["ann", 1], ["ann", 2])
    assert sum("both emitted and returned" in message.get("msg", "") for message in keeper.host.messages) == 1


def test_a_namedtuple_in_another_order_gets_one_warning(sources):
    _, emitted, [warning] = outcome(sources, "return namedtuple('Pair', 'b a')(2, 1)")
    assert emitted == [[2, 1], [2, 1]]
    assert "namedtuple of b, a by position" in warning


@pytest.mark.parametrize("code", ["breakpoint()", "pdb.set_trace()"])
def test_a_breakpoint_says_how_to_debug(sources, code):
    host, emitted, said = outcome(sources, f"{code}; return [1, 2]")
    assert (len(emitted), said) == (2, [])
    [line] = host.stderr().splitlines()
    assert line.startswith(LINE + "pdb can't stop here") and "--debug b" in line


Level = IntEnum("Level", "LOW")


@pytest.mark.parametrize("value", [
    defaultdict(int), Counter(), OrderedDict(), deque(maxlen=3), set(), (1, 2), {1: 2}, {1: 2, "1": 3}, Level.LOW,
], ids=repr)
def test_a_value_that_json_changes_is_refused_however_many_came_before(value):
    state = State()
    for n in range(150):
        state.text([n], str)
    for stored in (value, [{"nested": value}]):
        with pytest.raises(StateError, match="comes back as"):
            state.text(stored, str)


@dataclass
class Totals:
    by_hour: dict[int, int] = field(default_factory=dict)
    count = 0

    @cached_property
    def hours(self):
        return len(self.by_hour)


def test_what_a_dataclass_would_lose_is_refused():
    state, totals = State(Totals), Totals({1: 2})
    assert totals.hours == 1
    assert state.value(state.text(totals, str), str) == totals
    totals.count += 1
    with pytest.raises(StateError, match="count is no field of Totals"):
        state.text(totals, str)
    with pytest.raises(StateError, match="Counter, and not dict"):
        state.text(Totals(Counter()), str)


def test_in_with_the_name_of_a_field_gets_a_warning(sources):
    host, emitted, _ = outcome(sources, "return ['word' in tup, 'w' in tup]")
    assert emitted[0] == [False, True]
    assert "write 'word' in tup.fields" in host.stderr()


def test_awaiting_a_cancelled_task_fails_only_the_tuple(sources):
    host, _, errors = outcome(sources, "import asyncio; task = asyncio.Future(); task.cancel(); await task", "async def")
    assert len(errors) == 2 and host.finish() == 0


def test_a_window_may_be_async(sources):
    host = bolt(sources, """
        class B(WindowBolt):
            length = "call"
            async def process_window(self, window, tups): return len(tups)
        """, inputs={"source": ["tuples"]})
    assert host.emitted([{"a": 1}]) == [[1]]


def test_a_field_self_in_keywords(sources):
    host = bolt(sources, "class B(Bolt):\n    def process(self, **fields): pass", inputs={"source": ["self"]})
    assert "write (self, /, **fields)" in host.handle(1)[0]["msg"]


def test_a_generator_that_would_never_run(sources):
    problems = sources.describe("""
        from gostorm import Topology, Writer
        class B(Writer):
            def cleanup(self): yield
            def write(self, tups, commit): yield
        class T(Topology):
            b = B.spec(inputs=["source"])
        """).topology["problems"]
    assert [(problem["severity"], problem["at"]["line"]) for problem in problems] == [("warning", 4), ("error", 5)]
