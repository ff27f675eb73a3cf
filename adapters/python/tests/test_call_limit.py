"""Calls of async handlers that exceed topology.subprocess.timeout.secs."""
from __future__ import annotations

import json

import pytest
from support.bolts import bolt, values
from support.host import BATCHES
from test_keyed import keeper_of

LIMIT = {"topology.subprocess.timeout.secs": 0.2}
MESSAGE = "CallTimeoutError: the call took longer than 0.2s: if it needs more time, raise topology.subprocess.timeout.secs"

STUCK = """
    import asyncio
    class B(Bolt):
        async def process(self, word):
            if word == "slow": await asyncio.Event().wait()
            return word
"""


@pytest.mark.parametrize("conf", [LIMIT, {"supervisor.worker.timeout.secs": 0.2}])
def test_a_slow_call_fails_alone_at_the_line_that_waits(sources, conf):
    host = bolt(sources, STUCK, conf=conf)
    slow = host.tuple("slow", 1)
    error, failure = [each for each in host.take_until("fail") if each["command"] != "sync"]
    assert error["msg"].startswith(f"topology.py:6: {MESSAGE}")
    assert (error["class"], failure["id"]) == ("CallTimeoutError", slow)
    assert host.emitted("quick", 2) == [["quick"]]
    assert host.finish() == 0


def test_zero_is_no_limit(sources):
    host = bolt(sources, STUCK, conf={"topology.subprocess.timeout.secs": 0, "supervisor.worker.timeout.secs": 0.001})
    host.tuple("slow", 1)
    assert busy_above(host, 0.05) == []


def busy_above(host, secs):
    """Sends heartbeats until the task reports a handler of this age. Returns the other messages."""
    others = []
    while True:
        host.heartbeat()
        *before, sync = host.take_until("sync")
        others += before
        if sync.get("busy", 0) > secs:
            return others


@pytest.mark.parametrize("wait", ["threading.Event().wait()", "while True: await ignoring()"])
def test_a_blocked_loop_and_a_call_that_ignores_its_cancellation_are_reported_as_hung(sources, wait):
    host = bolt(sources, f"""
        import asyncio, contextlib, threading
        async def ignoring():
            with contextlib.suppress(asyncio.CancelledError): await asyncio.Event().wait()
        class B(Bolt):
            async def process(self, word):
                {wait}
        """, conf=LIMIT)
    host.tuple("slow", 1)
    assert busy_above(host, 0.2) == []


def test_a_call_that_is_being_cancelled_is_not_reported_as_hung(sources):
    host = bolt(sources, """
        import asyncio
        class B(Bolt):
            async def process(self, word):
                try: await asyncio.Event().wait()
                finally:
                    self.log("cancelled")
                    await asyncio.Event().wait()
        """, conf={"topology.subprocess.timeout.secs": 1})
    host.tuple("slow", 1)
    host.take_until("log")
    host.heartbeat()
    assert host.read()["busy"] < 1


@pytest.mark.parametrize("concurrency", [1, 8])
def test_a_slow_call_with_state_leaves_nothing(sources, concurrency):
    keeper = keeper_of(sources, f"""
        concurrency = {concurrency}
        items = State(list)
        async def process(self, item):
            self.items.append(item)
            self.emit([item])
            if item == "slow": await asyncio.Event().wait()
        """, conf=LIMIT)
    assert keeper.give(["ann", "slow"], ["bob", "tea"]) == [1]
    assert (keeper.emitted, keeper.values) == ([["tea"]], {("items", '["bob"]'): ["tea"]})
    assert MESSAGE in keeper.errors[0]


def test_a_slow_batch_fails_alone(sources):
    host = bolt(sources, """
        import asyncio
        class B(BatchingBolt):
            def group_key(self, tup): return tup.word
            async def process_batch(self, key, tups):
                await (asyncio.Event().wait() if key == "slow" else asyncio.sleep(0))
                return key
        """, conf=LIMIT)
    host.tuple("slow", 1)
    host.tuple("quick", 2)
    assert host.finish() == 0
    assert f"{MESSAGE}, or limit the batch with max_batch_size" in host.messages[1]["msg"]
    assert values(host.messages) == [["quick"]]


@pytest.mark.parametrize("conf", [{}, {"gstorm.concurrency": 8, "gstorm.concurrency.ordered": True}])
def test_the_wait_behind_a_slow_step_does_not_count(sources, conf):
    source = """
        import asyncio
        from gostorm import Builtin, Topology, stream
        async def look_up(word):
            await (asyncio.Event().wait() if word == "slow" else asyncio.sleep(0))
            return word
        class T(Topology):
            stream(Builtin.spec("lines")).map(look_up, "x")
        """
    plan = {"last": sources.describe(source).topology["steps"][-1]["key"], "steps": [{"emits": ["x"]}]}
    host = sources.task(source, "b", inputs={"source": ["word"]}, outputs={"default": ["x"]}, conf={**LIMIT, **conf},
                        env={"GSTORM_STEPS": json.dumps(plan)}, offer=BATCHES)
    host.batch(1, ["slow"], ["quick"])
    error, *answers = host.settled(1, 2)
    assert MESSAGE in error["msg"]
    assert [(answer["fails"], answer["acks"]) for answer in answers] == [([1], [2])]
