"""What the description says about the types that a file declares."""
from __future__ import annotations

import pytest

HEAD = """
from dataclasses import dataclass
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from typing import Annotated, Iterator, NamedTuple, Optional
from gostorm import Bolt, Builtin, Stream, Topology, bolt, stream

class Item(NamedTuple):
    name: str
    price: Decimal

@dataclass
class Order:
    user: str
    amount: Annotated[Decimal, "DECIMAL(10, 2)"]
    at: Optional[datetime]
    items: list[Item]
    days: dict[str, date]
    other: object
    parent: Optional["Order"]
"""
LINE = HEAD.count("\n") + 1
ORDER = {"fields": ["user", "amount", "at", "items", "days", "other", "parent"], "types": {
    "user": "STRING", "amount": "DECIMAL(10, 2)", "at": "TIMESTAMP", "items": "ARRAY<ROW<name STRING, price DECIMAL>>",
    "days": "MAP<STRING, DATE>"}}


def bolt_source(outputs, parameters="tup", head=HEAD):
    return f"{head}@bolt(outputs={outputs})\ndef f({parameters}): pass\nclass T(Topology):\n    b = f.spec(inputs=['a'])\n"


def flow_source(call, function="def f(line): return 1"):
    return f"{HEAD}{function}\nclass T(Topology):\n    stream(Builtin.spec('lines')).{call}\n"


@pytest.mark.parametrize("first", ["", "from __future__ import annotations"])
def test_a_dataclass_declares_fields_and_types(sources, first):
    outputs = sources.describe(first + bolt_source("Order")).component("b")["outputs"]
    assert outputs["default"]["types"].pop("parent").startswith("ROW<user STRING, ")
    assert outputs == {"default": ORDER}


def test_annotations_that_only_type_checkers_can_evaluate(sources):
    head = """from __future__ import annotations
from dataclasses import dataclass
from gostorm import Topology, bolt
@dataclass
class Sale:
    amount: decimal.Decimal | None
    at: list[datetime | None]
    shop: Shop[int]
"""
    assert sources.describe(bolt_source("Sale", head=head)).component("b")["outputs"]["default"]["types"] == {
        "amount": "DECIMAL", "at": "ARRAY<TIMESTAMP>"}


def test_dicts_give_types_to_all_or_some_fields(sources):
    outputs = "['a', {'b': 'numeric(5,1)', 'c': timedelta}, Stream({'n': int, 'x': None}, name='one'), Stream(['w'], name='two')]"
    assert sources.describe(bolt_source(outputs)).component("b")["outputs"] == {
        "default": {"fields": ["a", "b", "c"], "types": {"b": "numeric(5,1)", "c": "INTERVAL"}},
        "one": {"fields": ["n", "x"], "types": {"n": "BIGINT"}}, "two": {"fields": ["w"]}}


def test_a_handler_asks_only_for_decimals_and_times(sources):
    parameters = "user: str, n: int, xs: list[float], price: Annotated[Decimal, 'in euros'], at: Optional[time] = None"
    assert sources.describe(bolt_source(None, parameters)).component("b")["reads"] == {"price": "DECIMAL", "at": "TIME"}
    assert "reads" not in sources.describe(bolt_source(None, "user: str")).component("b")


@pytest.mark.parametrize("call, function, fields, types", [
    ("map(f, 'a', name=Decimal)", "", ["a", "name"], {"name": "DECIMAL"}),
    ("each(f, Item)", "", ["name", "price"], {"name": "STRING", "price": "DECIMAL"}),
    ("aggregate(f, total='DECIMAL(9, 2)')", "", ["total"], {"total": "DECIMAL(9, 2)"}),
    ("persistent_aggregate(f, total=Decimal, version=1)", "", ["total"], {"total": "DECIMAL"}),
    ("persistent_aggregate(f, name='total')", "-> int", ["total"], None),
    ("map(f, 'a')", "-> Optional[Decimal]", ["a"], {"a": "DECIMAL"}),
    ("map(f, a=float)", "-> Decimal", ["a"], {"a": "DOUBLE"}),
    ("map(f, 'a', 'b')", "-> tuple[str, date]", ["a", "b"], {"b": "DATE"}),
    ("map(f, 'at', 'user')", "-> Order", ["at", "user"], {"at": "TIMESTAMP"}),
    ("map(f, 'a')", "-> Item", ["a"], {"a": "ROW<name ANY, price DECIMAL>"}),
    ("flat_map(f, 'a')", "-> Iterator[datetime]", ["a"], {"a": "TIMESTAMP"}),
    ("flat_map(f, 'a', 'b')", "-> list[Item]", ["a", "b"], {"b": "DECIMAL"}),
    ("flat_map(f, 'a')", "-> list[str]", ["a"], None),
])
def test_the_types_of_a_step(sources, call, function, fields, types):
    step = sources.describe(flow_source(call, f"def f(line) {function}: return 1")).topology["steps"][-1]
    assert (step["fields"], step.get("types")) == (fields, types)


@pytest.mark.parametrize("given, types", [
    ("{'a': Decimal, 'b': 'DATE'}", {"a": "DECIMAL", "b": "DATE"}), ("Item", {"name": "STRING", "price": "DECIMAL"}), ("True", True),
])
def test_the_types_of_a_built_in_component(sources, given, types):
    described = sources.describe(f"{HEAD}class T(Topology):\n    rows = Builtin.spec('csv', types={given})\n")
    assert described.component("rows")["run"]["options"] == {"types": types}


def test_the_value_of_a_persistent_aggregate_is_no_input(sources):
    source = flow_source("persistent_aggregate(f, 'total')", "def f(total: Decimal, at: date): return 1")
    assert sources.describe(source).topology["steps"][-1]["reads"] == {"at": "DATE"}


@pytest.mark.parametrize("call, message", [
    ("map(f, price=5)", "the type of the field price is a class such as Decimal"),
    ("map(f, Decimal)", "Decimal declares no fields"),
    ("persistent_aggregate(f, 'a', b=int)", "persistent_aggregate makes one field"),
    ("to(bolt({'price': Decimal(1)})(f))", "the type of the field price is a class such as Decimal"),
])
def test_a_wrong_declaration_has_its_line(sources, call, message):
    assert sources.problem(flow_source(call)).startswith(f"topology.py:{LINE + 2}: error: {message}")
