"""No name of a field reaches the library's own logic, and no attribute hides a field in silence."""
from __future__ import annotations

import json
import runpy
import warnings

import pytest
from conftest import LIB
from gostorm.flows.flow_code import process_of
from gostorm.flows.flow_steps import Step, waiting
from gostorm.runtime.window_tuple import window_tuples
from support.bolts import bolt, values
from support.host import BATCHES, emits
from test_keyed import keeper_of

NAMES = ["id", "method", "class", "values", "fields", "key", "type", "self", "cls", "tup", "stream", "task", "component", "count",
         "index", "items", "keys", "get", "from", "to_dict", "is_tick", "dtype", "__class__", "__len__", "a b", "_a"]
ROW = ["__timer" if name == "stream" else f"the {name}" for name in NAMES]
READ = f"[[t[name] for name in {NAMES}]]"


@pytest.mark.parametrize("body", [
    f"(Bolt):\n    def process(self, t): return {READ}",
    f"(Bolt):\n    async def process(self, t): return {READ}",
    "(Bolt):\n    def process(self, /, **fields): return [list(fields.values())]",
    f"(BatchingBolt):\n    max_batch_size = 1\n    def process_batch(self, key, tups): yield from ({READ} for t in tups)",
])
def test_bolts(sources, body):
    host = bolt(sources, f"class B{body}", inputs={"source": NAMES}, offer=BATCHES)
    host.batch(1, ROW)
    [message] = host.settled(1)
    assert (emits(message), message["acks"]) == ([(1, [ROW], None, None)], [1])


@pytest.mark.parametrize("define", ["def", "async def"])
def test_bolts_with_state_and_timers(sources, define):
    body = f"n = State(int)\ndef process_timer(self, name): pass\n{define} process(self, t): return {READ}"
    keeper = keeper_of(sources, body, fields=NAMES, keys=["id"])
    assert (keeper.give(ROW), keeper.emitted) == ([], [[ROW]])


def test_a_window_by_a_field_with_the_name_of_a_parameter(sources):
    host = bolt(sources, f"""
        class B(WindowBolt):
            length = "call"
            def process_window(self, window, tups): yield from ({READ} for t in tups)
        """, inputs={"source": ["tup", "tuples"]})
    assert values(host.handle("a", [dict(zip(NAMES, ROW))])) == [[ROW]]


def test_a_step_of_a_flow():
    step = Step("map", [], ["x"], function=lambda t: [t[name] for name in NAMES])
    waiting.remove(step)
    assert process_of([step], NAMES, None)(*ROW) == [ROW]


@pytest.mark.parametrize("name", ["to_dict", "is_tick"])
def test_a_method_of_a_tuple_that_hides_a_field_gets_a_warning(sources, name):
    host = bolt(sources, f"class B(Bolt):\n    def process(self, t): t.{name}", inputs={"source": NAMES})
    assert f'Read the field as tup["{name}"]' in host.handle(*ROW)[0]["msg"]


def test_a_method_of_dict_that_hides_a_field_of_a_window_gets_a_warning():
    [order] = window_tuples([{"items": 3}])
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        assert (json.dumps(order), list(order.keys())) == ('{"items": 3}', ["items"])
    with pytest.warns(UserWarning, match="not the field items") as caught:
        assert callable(order.items)
    assert caught[0].filename == __file__


def test_a_tuple_of_pystorm():
    module = runpy.run_path(f"{LIB}/compat/pystorm/tuple.py")
    tup = module["Tuple"]("7", "source", "default", 1, module["values_type"]("source", "default", NAMES)(*ROW))
    assert [tup[name] for name in NAMES] == ROW
    assert (tup.count, tup.index, tup.id) == ("the count", "the index", "7")
    assert tup._replace(values=()).index("source") == 1
