"""Async and batching bolts with states."""
from __future__ import annotations

import json

import pytest
from support.host import BATCHES, acks, emits, fails
from test_state import OFFER, Keeper
from test_timers import Timekeeper

ORDER = {"v": 1, "features": [*OFFER["features"], "order"]}

# A tuple whose item is "wait" or "bad" waits for one whose item is the name of its user.
CART = """
    items = State(list)
    def initialize(self, conf, ctx):
        self.gates = defaultdict(asyncio.Event)
    async def process(self, item):
        self.gates[item].set()
        self.items.append(item)
        await asyncio.to_thread(self.emit, [[self.key, list(self.items)]])
        if item in ("wait", "bad"): await self.gates[self.key].wait()
        if item == "bad": raise ValueError("no")
"""


def keeper_of(sources, body, kind=Keeper, **options):
    return kind(sources, body, head="import asyncio\nfrom collections import defaultdict", offer=ORDER, **options)


def test_a_waiting_call_holds_back_its_own_key_and_its_own_effects(sources):
    keeper = keeper_of(sources, CART, conf={"gstorm.state.cache": 1})
    keeper.host.batch(1, ["ann", "wait"], ["ann", "tea"], ["bob", "rum"], ["cy", "jam"])
    assert keeper.read([3, 4]) == []
    assert sorted(keeper.emitted) == [[["bob", ["rum"]]], [["cy", ["jam"]]]]
    assert ("items", '["ann"]') not in keeper.values
    keeper.host.batch(5, ["ann", "egg"], ["bob", "ann"])
    assert keeper.read([1, 2, 5, 6]) == []
    assert keeper.values["items", '["ann"]'] == ["wait", "tea", "egg"]
    assert sum(keys.count(["ann"]) for keys in keeper.asked) == 1  # although the cache had no room for it
    for message in keeper.host.messages:
        assert {anchor for anchor, *_ in emits(message)} == set(acks(message))


def test_a_failure_returns_the_later_tuples_of_its_key_until_its_own_resume(sources):
    keeper = keeper_of(sources, CART)
    keeper.host.batch(1, ["ann", "bad"], ["ann", "tea"], ["bob", "bad"], ["cy", "bob"])
    assert keeper.read([3, 4]) == [3]
    keeper.host.batch(5, ["cy", "ann"])
    assert keeper.read([1, 2, 5]) == [1, 2]
    keeper.host.write({"command": "resume", "id": 3})
    keeper.next = 6
    assert keeper.give(["ann", "jam"], ["bob", "rum"]) == [6]
    keeper.host.write({"command": "resume", "id": 1})
    assert keeper.give(["ann", "tea"]) == []
    assert [values for [[user, values]] in keeper.emitted if user != "cy"] == [["rum"], ["tea"]]
    assert len(keeper.errors) == 2


def test_no_more_calls_run_than_concurrency_says(sources):
    keeper = keeper_of(sources, """
        concurrency = 3
        n = State(int)
        running = 0
        async def process(self, user):
            self.running += 1
            yield [self.running]
            await asyncio.sleep(0)
            self.running -= 1
        """)
    keeper.give(*[[user, ""] for user in range(10)])
    assert max(keeper.emitted) == [3]


def test_a_task_with_too_many_waiting_tuples_reads_no_more_and_stays_alive(sources):
    keeper = keeper_of(sources, CART)
    keeper.host.batch(1, ["ann", "wait"], *[["ann", ""]] * 10_000)
    keeper.answer(keeper.host.read())
    assert keeper.host.read()["command"] == "sync"
    keeper.host.batch(10_002, ["bob", "ann"])
    assert [keeper.host.read()["command"] for _ in range(3)] == ["sync"] * 3


@pytest.mark.parametrize("statement, error", [
    ("self.fail(tup)", None),
    ("self.n = {1}", "the state n of the key"),
    ("raise asyncio.CancelledError", "CancelledError"),
])
def test_other_ways_to_fail_leave_nothing(sources, statement, error):
    keeper = keeper_of(sources, f"""
        n = State(int)
        async def process(self, tup):
            self.n += 1
            self.emit([1])
            {statement}
        """)
    assert keeper.give(["ann", ""], ["ann", ""]) == [1, 2]
    assert (keeper.values, keeper.emitted) == ({}, [])
    assert [error in message for message in keeper.errors] == [True] * bool(error)


def test_timers_and_ticks(sources):
    keeper = keeper_of(sources, """
        async def process(self, user):
            await asyncio.sleep(0)
            self.timer("x", after=1)
        async def process_timer(self, name): return [[name, self.key]]
        async def process_tick(self, tup): return "tick"
        """, Timekeeper)
    keeper.give(["ann", ""], ["bob", ""])
    assert keeper.timers == {("ann", "x"): [1, 1000], ("bob", "x"): [2, 1000]}
    keeper.call("x", ["bob"])
    keeper.host.tick()
    assert keeper.emitted == [[["x", "bob"]]]
    assert [emit[:2] for emit in emits(keeper.host.take_until("ack")[0])] == [(None, ["tick"])]


SUMS = """
    secs_between_batches = 0.01
    total = State(int)
    def process_batch(self, key, tups):
        self.total += sum(tup.item for tup in tups)
        return [[key, self.total]]
"""


def test_a_batch_has_the_state_of_its_key_and_fails_as_a_whole(sources):
    keeper = keeper_of(sources, SUMS, base="BatchingBolt", values={("total", '["ann"]'): 10})
    keeper.host.batch(1, ["ann", 1], ["bob", 1], ["ann", 2], ["bob", None])
    keeper.host.tick()
    assert keeper.read([1, 2, 3, 4]) == [2, 4]
    assert (keeper.values, keeper.emitted) == ({("total", '["ann"]'): 13}, [[["ann", 13]]])
    [message] = [message for message in keeper.host.messages if emits(message)]
    assert (emits(message)[0][0], acks(message), message["puts"]) == ([1, 3], [1, 3], [["total", ["ann"], 13]])
    keeper.host.batch(5, ["ann", 4])
    assert keeper.host.finish() == 0
    assert keeper.host.messages[-1]["puts"] == [["total", ["ann"], 17]]


def test_batches_without_ticks(sources):
    keeper = keeper_of(sources, SUMS, base="TicklessBatchingBolt")
    keeper.give(["ann", 1], ["ann", 2])
    assert keeper.emitted == [[["ann", 3]]]


@pytest.mark.parametrize("ordered, order", [(True, ["slow", "fast"]), (False, ["fast", "slow"])])
def test_concurrent_steps_of_a_flow(sources, ordered, order):
    source = """
import asyncio
from collections import defaultdict
from gostorm import Builtin, Topology, stream
gates = defaultdict(asyncio.Event)
async def look_up(word):
    if word == "slow": await gates["fast"].wait()
    gates[word].set()
    if word == "bad": raise ValueError("no")
    return word
class T(Topology):
    stream(Builtin.spec("generate")).map(look_up, "x").concurrency(3)
"""
    _, step, concurrency = sources.describe(source).topology["steps"]
    assert concurrency["options"] == {"n": 3, "ordered": True}
    plan = {"last": step["key"], "steps": [{"source": "source", "emits": ["x"]}]}
    host = sources.task(source, "generate.map_x", inputs={"source": ["word"]}, outputs={"default": ["x"]}, offer=BATCHES,
                        conf={"gstorm.concurrency": 3, "gstorm.concurrency.ordered": ordered}, env={"GSTORM_STEPS": json.dumps(plan)})
    host.batch(1, ["slow"], ["bad"], ["fast"])
    messages = host.settled(1, 2, 3)
    assert [word for message in messages for _, [word], *_ in emits(message)] == order
    assert [id for message in messages for id in fails(message)] == [2]
