"""The topologies are in the file of their tests."""
import asyncio
import os
import unittest
from datetime import datetime, timedelta, timezone

from gostorm import BatchingBolt, Bolt, Builtin, Grouping, ListState, Spout, State, TicklessBatchingBolt, Topology
from gostorm.errors import EmitError
from gostorm.testing import ComponentFailed, Failed, Harness


class Events(Spout):
    outputs = ["user", "n"]

    def next_tuple(self):
        raise RuntimeError("the spout must not run")


class Tally(Bolt):
    outputs = ["user", "total", "calls", "items"]
    total = State(int, ttl=100)
    items = ListState(ttl=100)
    calls = 0

    def process(self, n):
        if n == "die":
            os._exit(3)
        self.items.append(n)
        self.total += n
        self.calls += 1
        self.timer("quiet", after=60)
        return [self.key, self.total, self.calls, len(self.items)]

    def process_timer(self, name):
        self.emit([self.key, self.total, name, 0])


class Batch(BatchingBolt):
    outputs = ["size"]
    tick_secs = 10

    def process_batch(self, key, tups):
        return len(tups)


class Tickless(TicklessBatchingBolt):
    outputs = ["size"]
    secs_between_batches = 600

    def process_batch(self, key, tups):
        return len(tups)


class Slow(Bolt):
    outputs = ["value"]
    tick_secs = 5

    async def process(self, n):
        await asyncio.sleep(0.02)  # the work that the harness has to wait for
        return float(n)


class Broken(Bolt):
    def initialize(self, conf, ctx):
        raise OSError("no model")

    def process(self, tup):
        pass


class Tallies(Topology):
    events = Events.spec()
    tally = Tally.spec(inputs={events: Grouping.fields("user")})


class Batches(Topology):
    events = Events.spec()
    batch = Batch.spec(inputs=[events])
    tickless = Tickless.spec(inputs=[events])


class Kept(Batch):
    total = State(int)

    def process_batch(self, key, tups):
        self.total += len(tups)
        return self.total


class WindowedBatches(Topology):
    events = Events.spec()
    hours = Builtin.spec("window", inputs=[events], length=60, by="user", fields=[{"n": "count()"}])
    kept = Kept.spec(inputs={hours: Grouping.fields("user")})


class Values(Topology):
    events = Events.spec()
    slow = Slow.spec(inputs=[events])


class NeverReady(Topology):
    events = Events.spec()
    broken = Broken.spec(inputs=[events])


class HarnessTest(unittest.TestCase):
    def test_timers_and_ttls_follow_the_clock_in_order(self):
        start = datetime(2020, 1, 1, tzinfo=timezone.utc)
        with Harness(Tallies, start=start) as h:
            h.send("events", ["a", 1], ["a", 2])
            h.clear()
            h.advance_clock(59.999)
            self.assertEqual((h["tally"], h.timers("tally", "a")), ([], {"quiet": start + timedelta(minutes=1)}))
            h.advance_clock(timedelta(milliseconds=1))
            h.send("events", ["a", 4])
            h.advance_clock(1000)
            h.send("events", ["a", 5])
            self.assertEqual(h["tally"], [["a", 3, "quiet", 0], ["a", 7, 3, 3], ["a", 7, "quiet", 0], ["a", 5, 4, 1]])
            self.assertEqual(h.now, start + timedelta(seconds=1060))

    def test_a_restart_keeps_state_and_loses_memory(self):
        with Harness(Tallies) as h:
            h.send("events", ["a", 1])
            h.restart()
            h.send("events", {"n": 2, "user": "a"})
            self.assertEqual(h["tally"], [["a", 1, 1, 1], ["a", 3, 1, 2]])

    def test_a_tuple_that_keeps_raising_becomes_a_dead_letter(self):
        with Harness(Tallies, allow_errors=True, config={"gstorm.retry.max": 3}) as h:
            h.send("events", ["a", "x"], ["a", 1])
            h.advance_clock(1)
            self.assertEqual([letter[:3] for letter in h.dead_letters], [("tally", ["a", "x"], 3)])
            self.assertEqual([(e.file, e.line) for e in h.errors], [("test_harness.py", 29)] * 3)
            self.assertEqual(h.state("tally", "items", "a"), [1])

    def test_batches_wait_for_the_clock(self):
        with Harness(Batches) as h:
            h.send("events", ["a", 1], ["b", 1])
            self.assertEqual((h["batch"], h["tickless"]), ([], []))
            h.advance_clock(9)
            self.assertEqual((h["batch"], h["tickless"]), ([], [[2]]))
            h.advance_clock(1)
            self.assertEqual(h["batch"], [[2]])

    def test_a_batch_with_state_survives_a_restart_and_gets_the_last_windows(self):
        with Harness(WindowedBatches) as h:
            h.send("events", ["a", 1])
            h.advance_clock(55)
            h.restart()  # the ticks start again
            h.advance_clock(5)
            h.restart()
            self.assertEqual(h["kept"], [])
            h.advance_clock(10)
            h.send("events", ["a", 1])
            h.finish()
            self.assertEqual(h["kept"], [[1], [2]])

    def test_a_step_waits_for_coroutines_and_nan_is_an_error(self):
        with Harness(Values) as h:
            h.send("events", *[["a", 2]] * 40)
            self.assertEqual(h["slow"], [[2.0]] * 40)
            self.assertRaisesRegex(ComponentFailed, "(?i)nan", h.send, "events", ["a", "nan"])
            self.assertRaises(EmitError, h.send, "events", ["a", float("nan")])

    def test_a_process_that_dies_fails_the_test(self):
        self.assertRaisesRegex(ComponentFailed, "test_harness.py:65: OSError: no model", Harness, NeverReady)
        with Harness(Tallies) as h:
            self.assertRaisesRegex(ComponentFailed, "3", h.send, "events", ["a", "die"])

    def test_mistakes(self):
        class Local(Topology):
            events = Events.spec()

        self.assertRaisesRegex(Failed, "defined in a function", Harness, Local)
        with Harness(Tallies) as h:
            self.assertRaisesRegex(KeyError, '^the topology has no component "taly", did you mean "tally"', h.emitted, "taly")
            self.assertRaisesRegex(ValueError, "neither a list", h.send, "events", "a", 1)
            self.assertRaisesRegex(ValueError, "seconds can't be a string", h.advance_clock, "1h")
        self.assertRaisesRegex(Failed, "closed", h.restart)
