"""Builds the flow of plan.json; see tables_test.go."""
import json
import sys
from pathlib import Path

from gostorm import Builtin, Topology, sql, table

FOLDER = Path(sys.argv[1])
PLAN = json.loads((FOLDER / "plan.json").read_text())


def source(name):
    return table(Builtin.spec("json_lines", path=str(FOLDER / f"{name}.json"), envelope="debezium", types={"id": int, "g": int, "v": int}), key="id")


def joined(rows, b, step):
    other = b.map(lambda t: [t.id, t.g, t.v], "key", "group", "value")
    both = rows.join(other, on={"g": "key"}, left=step == "left", outer=step == "outer")
    return both.map(lambda t: [t.id, t.group, (t.v or 0) + (t.value or 0)], "id", "g", "v")


STEPS = {
    "filter": lambda rows, b: rows.filter(lambda v: v is not None and v % 3 != 0),
    "map": lambda rows, b: rows.each(lambda v: None if v is None else 2 * v + 1, "w").map(lambda t: [t.id, t.g, t.w], "id", "g", "v"),
    "flat_map": lambda rows, b: rows.flat_map(lambda t: [[t.id, t.g, t.v + i] for i in range((t.v or 0) % 3)], "id", "g", "v"),
    "peek": lambda rows, b: rows.peek(lambda t: print("called")),
    "merge": lambda rows, b: rows.merge(b),
    "aggregate": lambda rows, b: rows.group_by("g").aggregate(id="min(id)", v="sum(v)").parallelism(PLAN["tasks"]),
    "top": lambda rows, b: rows.group_by("g").top(2, by="id").project("id", "g", "v"),
    "sql": lambda rows, b: sql("SELECT id, g, v + 1 AS v FROM r", r=rows),
}


def build(rows, b):
    for step in PLAN["steps"]:
        rows = STEPS[step](rows, b) if step in STEPS else joined(rows, b, step)
    last = rows.changes(initial=True) if PLAN["changes"] else rows.group_by("g").aggregate(id="count(*)", v="sum(v)")
    if PLAN["name"]:
        last.name(PLAN["name"])
    last.to(Builtin.spec("file", path=str(FOLDER / "out.json"), **({} if PLAN["changes"] else {"replace": True})))


class Job(Topology):
    a = source("a")
    b = source("b")
    build(a, b)
