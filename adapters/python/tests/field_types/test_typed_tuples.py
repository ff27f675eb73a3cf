"""The values that components get for typed fields, and what they emit."""
from __future__ import annotations

import json
import textwrap

import pytest
from support.host import BATCHES, emits
from test_keyed import ORDER
from test_state import Keeper

HEAD = """
from dataclasses import dataclass
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from zoneinfo import ZoneInfo
from gostorm import BatchingBolt, Bolt, Builtin, Topology, WindowBolt, Writer, stream

@dataclass
class Price:
    x: Decimal
"""


def types(inputs=None, outputs=None):
    return {"gstorm.types": {"inputs": {"source": {"default": inputs or {}}}, "outputs": {"default": outputs or {}}}}


def task(sources, body, fields, conf, base="Bolt", outputs=("x",), **options):
    body = textwrap.indent(textwrap.dedent(body), "    ")
    source = f"{HEAD}class B({base}):\n{body}\nclass T(Topology):\n    b = B.spec(inputs=['source'])\n"
    return sources.task(source, "b", inputs={"source": list(fields)}, outputs={"default": list(outputs)}, conf=conf,
                        **{"offer": BATCHES, **options})


def results(host, *tuples):
    host.batch(1, *tuples)
    return [values for message in host.settled(*range(1, len(tuples) + 1)) for _, values, *_ in emits(message)]


def logged(host, command="log"):
    return [message["msg"] for message in host.messages if message.get("command") == command]


TEXTS = {
    "DECIMAL(38, 10)": ("Decimal", ["9.50", "-0.00", "0.0000000000", "0.00000001", "1234567890123456789012345678.0123456789"]),
    "TIMESTAMP": ("datetime", ["2026-01-01T09:00:10Z", "2026-01-01T09:00:00.5-03:30", "0001-01-01T00:00:00.00012Z", "9999-12-31T23:59:59.999999+01:00"]),
    "DATE": ("date", ["0001-01-01", "2026-03-02"]),
    "TIME": ("time", ["10:00:00", "10:00:00.5", "23:59:59.999999"]),
    "INTERVAL": ("(timedelta if 'M' not in str(v) else str)", ["PT5400S", "PT-0.5S", "PT0S", "PT86400.000001S", "P3MT1.5S"]),
}


@pytest.mark.parametrize("is_declared", [True, False])
@pytest.mark.parametrize("declared", TEXTS)
def test_a_value_has_its_class_and_is_passed_on_as_the_same_text(sources, declared, is_declared):
    cls, texts = TEXTS[declared]
    host = task(sources, f"def process(self, v): return [v, isinstance(v, {cls})]", ["v"],
                types({"v": declared}, {"x": declared} if is_declared else {}), outputs=["x", "fits"])
    assert results(host, *([text] for text in texts)) == [[text, True] for text in texts]
    assert results(host, [None]) == [[None, False]]


@pytest.mark.parametrize("base, body", [
    ("Bolt", "def process(self, tup): return str(tup.v * 2)"),
    ("Bolt", "async def process(self, v): return str(v * 2)"),
    ("BatchingBolt", "max_batch_size = 1\ndef process_batch(self, key, tups): return str(tups[0].v * 2)"),
])
def test_every_kind_of_bolt_gets_typed_values(sources, base, body):
    host = task(sources, body, ["v"], types({"v": "DECIMAL"}), base)
    assert results(host, ["1.5"]) == [["3.0"]]


def test_a_tuple_without_a_batch(sources):
    host = task(sources, "def process(self, v): return str(v * 2)", ["v"], types({"v": "DECIMAL"}), offer=None)
    assert host.emitted("1.5") == [["3.0"]]


ROWS = {"array": {"row": [["v", "DECIMAL"], ["by", {"map": "DATE"}]]}}


def test_the_tuples_of_a_window(sources):
    host = task(sources, "length = 1\ndef process_window(self, w, tups): return [[w.start.year, str(tups[0].v * 2), tups[0].by['a'].day, tups[1]]]",
                ["window_start", "window_end", "tuples"], types({"window_start": "TIMESTAMP", "tuples": ROWS}), "WindowBolt")
    rows = [{"v": "1.5", "by": {"a": "2026-03-02"}}, {"v": None, "more": "1.5"}]
    assert results(host, ["2026-01-01T00:00:00Z", "2026-01-01T00:00:01Z", rows]) == [[[2026, "3.0", 2, rows[1]]]]


def test_the_tuples_of_a_writer_and_rows_by_position(sources):
    host = task(sources, "def write(self, tups, commit): self.log(repr([tups[0].v, tups[0].top]))", ["writer", "number", "tuples"],
                types({"tuples": {"array": {"row": [["v", "DECIMAL"], ["top", ROWS]]}}}), "Writer")
    results(host, ["w", 1, [{"v": "1", "top": [["2", None]]}]])
    assert logged(host) == ["[Decimal('1'), [[Decimal('2'), None]]]"]


@pytest.mark.parametrize("kind", ["", "async "])
def test_a_typed_key_keeps_its_stored_form(sources, kind):
    keeper = Keeper(sources, f"sum = State(int)\n{kind}def process(self, user): self.sum += user", fields=["user"],
                    conf=types({"user": "DECIMAL"}), offer=ORDER, values={("sum", '["1.50"]'): 1})
    keeper.give(["1.50"], ["1.5"])
    assert keeper.values == {("sum", '["1.50"]'): {"__decimal": "2.50"}, ("sum", '["1.5"]'): {"__decimal": "1.5"}}


def test_an_object_of_the_declaring_class_is_the_tuple_even_with_one_field(sources):
    host = task(sources, "outputs = Price\ndef process(self, v): return Price(Decimal(v))", ["v"], types(outputs={"x": "DECIMAL"}))
    assert results(host, ["1.5"]) == [["1.5"]]
    assert logged(host) == []


@pytest.mark.parametrize("width", [2, 6])
def test_a_value_without_a_type_warns_once_for_its_field(sources, width):
    fields = ["x", "y", *"abcd"][:width]
    host = task(sources, f"def process(self, v): return [Decimal(1), v and date.min, *[1] * {width - 2}]", ["v"], {}, outputs=fields)
    assert results(host, [None], [1], [1])[-1][:2] == ["1", "0001-01-01"]
    assert logged(host) == [
        f'b emits a {cls} as the field {field}, which has no type, so receivers get a string. Declare it: in outputs, replace '
        f'"{field}" by {{"{field}": {cls}}}' for field, cls in [("x", "Decimal"), ("y", "date")]]


def test_no_warning_without_a_subscriber(sources):
    host = task(sources, "def process(self, v): return [Decimal(1)]", ["v"], {}, consumed=[])
    results(host, [1])
    assert logged(host) == []


def flow(sources, calls, plan, conf=None, functions=""):
    source = f"{HEAD}{functions}\nclass T(Topology):\n    stream(Builtin.spec('lines')).{calls}\n"
    steps = {"last": sources.describe(source).topology["steps"][-1]["key"], "steps": plan}
    return sources.task(source, "lines.steps", inputs={"source": ["v"]}, outputs={"default": plan[-1]["emits"]}, conf=conf,
                        offer=BATCHES, env={"GSTORM_STEPS": json.dumps(steps)})


def converted(sources, declared, value):
    host = flow(sources, f"map(lambda v: {value}, 'x').map(lambda x: repr(x), 'y')",
                [{"emits": ["x"], "types": {"x": declared}}, {"emits": ["y"]}])
    return [text for text, in results(host, [1])] + logged(host, "error")


@pytest.mark.parametrize("declared, value, result", [
    ("DECIMAL", "0.1", "Decimal('0.1')"),
    ("DECIMAL", "'1e3'", "Decimal('1000')"),
    ("DECIMAL(38, 2)", "Decimal('-123456789012345678901234567890.125')", "Decimal('-123456789012345678901234567890.13')"),
    ("DOUBLE", "3", "3.0"),
    ("BIGINT", "3.0", "3"),
    ("TIMESTAMP", "datetime(2026, 1, 1)", "datetime.datetime(2026, 1, 1, 0, 0, tzinfo=datetime.timezone.utc)"),
    ("TIMESTAMP", "datetime(2026, 10, 25, 2, 30, fold=1, tzinfo=ZoneInfo('Europe/Berlin'))",
     "datetime.datetime(2026, 10, 25, 2, 30, tzinfo=datetime.timezone(datetime.timedelta(seconds=3600)))"),
    ("INTERVAL", "'P1DT0H0M2.5S'", "datetime.timedelta(days=1, seconds=2, microseconds=500000)"),
    ("INTERVAL", "'-1200.5 seconds'", "datetime.timedelta(days=-1, seconds=85199, microseconds=500000)"),
    ({"array": {"row": [["x", "DECIMAL"]]}}, "(Price('1.5'), None)", "[{'x': Decimal('1.5')}, None]"),
])
def test_the_next_step_gets_what_another_process_would(sources, declared, value, result):
    assert converted(sources, declared, value) == [result]


@pytest.mark.parametrize("declared, value", [
    ("DECIMAL", "'abc'"), ("DECIMAL", "True"), ("DECIMAL", "Decimal('NaN')"), ("DECIMAL(3, 1)", "99.95"), ("INT", "2147483648"),
    ("BIGINT", "1.5"), ("DATE", "'tomorrow'"), ("TIMESTAMP", "5"), ("INTERVAL", "5"),
])
def test_a_value_that_does_not_fit_fails_its_tuple(sources, declared, value):
    [error] = converted(sources, declared, value)
    assert f"field x is {value}, which does not fit its type {declared}" in error


def test_a_flow_gets_typed_input_and_a_later_step_what_it_asks_for(sources):
    host = flow(sources, "map(lambda v: str(v * 2), 'x').each(triple, 'y')", [{"emits": ["x"]}, {"emits": ["x", "y"]}],
                types({"v": "DECIMAL"}), "def triple(x: Decimal): return str(x * 3)")
    assert results(host, ["1.5"]) == [["3.0", "9.0"]]


def test_annotations_leave_objects_to_the_next_step(sources):
    host = flow(sources, "map(make, 'p').map(read, 'y')", [{"emits": ["p"], "types": {"p": {"row": [["x", "DECIMAL"]]}}}, {"emits": ["y"]}],
                functions="def make(v) -> Price: return Price(Decimal(v))\ndef read(p: Price): return str(p.x)")
    assert results(host, [1]) == [["1"]]


@pytest.mark.parametrize("call", ["map(lambda v: Price(v), Price)", "flat_map(lambda v: [Price(v)], Price)", "flat_map(lambda v: [v], x=Decimal)"])
def test_the_last_step_is_converted_too(sources, call):
    assert results(flow(sources, call, [{"emits": ["x"], "types": {"x": "DECIMAL(3, 1)"}}]), ["1.25"]) == [["1.3"]]


def test_naming_steps_changes_no_decimal(sources):
    value = "[Decimal('1.50'), {'tax': Decimal('0.19')}, 'a']"
    first = flow(sources, f"map(lambda v: ({value}, Decimal(1), Decimal(2)), 'v', 'w', x=Decimal)",
                 [{"emits": ["v", "w", "x"], "types": {"x": "DECIMAL"}, "tags": True}], types(outputs={"x": "DECIMAL"}))
    [[sent, *others]] = results(first, [1])
    assert (others, logged(first)) == ([{"__decimal": "1"}, "2"], [])
    second = flow(sources, f"map(lambda v: repr(v) == repr({value}), 'same')", [{"emits": ["same"], "tagged": True}])
    assert results(second, [sent]) == [[True]]
