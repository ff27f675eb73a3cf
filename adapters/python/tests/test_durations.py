"""timedelta and relativedelta where a duration is taken."""
from __future__ import annotations

from datetime import timedelta
from types import SimpleNamespace

import pytest
from gostorm import Bolt, DefinitionError
from gostorm.describe.durations import seconds_of
from support.bolts import bolt, values

HEAD = """
from datetime import timedelta
from gostorm import *
MINUTE = timedelta(minutes=1)
class Posts(Spout):
    outputs, event_time, event_lag = ["at"], "at", timedelta(milliseconds=500)
    def next_tuple(self): pass
"""


def test_a_description_has_seconds(sources):
    topology = sources.describe(HEAD + """
class Keep(Bolt):
    tick_secs, seen, items = MINUTE, State(int, ttl=MINUTE), ListState(ttl=MINUTE)
    def process(self, tup): pass
class Windows(WindowBolt):
    length = MINUTE
    def process_window(self, window, tups): pass
class T(Topology):
    config = {"topology.message.timeout.secs": MINUTE, "topology.a.millis": MINUTE, "my.secs": MINUTE}
    posts = Posts.spec()
    keep = Keep.spec(inputs=[posts])
    windows = Windows.spec(inputs=[posts])
    first = Builtin.spec("dedupe", inputs=[posts], within=MINUTE)
    stream(posts).sliding_window(2 * MINUTE, MINUTE).count()
""").topology
    posts, keep, windows, first = topology["components"]
    assert topology["config"] == {"topology.message.timeout.secs": 60, "topology.a.millis": 60000, "my.secs": "P0DT0H1M0S"}
    assert posts["config"]["gstorm.time.lag.secs"] == 0.5
    assert keep["config"]["topology.tick.tuple.freq.secs"] == 60
    assert [state["ttl"] for state in keep["config"]["gstorm.state"].values()] == [60, 60]
    assert windows["config"]["gstorm.window"] == {"length": 60}
    assert first["run"]["options"] == {"within": 60}
    assert topology["steps"][1]["options"] == {"length": 120, "slide": 60}


def test_a_timer():
    class Cart(Bolt):
        def process_timer(self, name):
            pass

    cart = Cart()
    cart.timer("abandoned", after=timedelta(minutes=30))
    assert cart.timers == {"abandoned": 1800}


def test_the_wait_of_a_batch(sources):
    host = bolt(sources, """
        from datetime import timedelta
        class B(BatchingBolt):
            max_wait_secs = timedelta(milliseconds=1)
            def process_batch(self, key, tups): return len(tups)
        """)
    assert values(host.handle("a", 1)) == [[1]]


def relativedelta(**parts):
    return SimpleNamespace(**{**dict.fromkeys(["years", "months", "days", "hours", "minutes", "seconds", "microseconds"], 0), **parts})


def test_a_relativedelta_needs_a_fixed_length():
    assert seconds_of(relativedelta(days=1, minutes=1)) == 86460
    for parts, message in [({"months": 1}, "no fixed length"), ({"years": 1}, "no fixed length"), ({"day": 1}, "no duration")]:
        with pytest.raises(DefinitionError, match=message):
            seconds_of(relativedelta(**parts))


def test_months_in_a_class_are_refused_with_a_line(sources):
    problem = sources.problem(HEAD + """
from types import SimpleNamespace
class Windows(WindowBolt):
    length = SimpleNamespace(months=1, microseconds=0)
    def process_window(self, window, tups): pass
class T(Topology):
    windows = Windows.spec(inputs=["posts"])
""")
    assert problem.startswith("topology.py:14: error: namespace(months=1, microseconds=0) has no fixed length"), problem
