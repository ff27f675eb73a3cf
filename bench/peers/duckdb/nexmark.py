"""Runs Nexmark's queries on DuckDB, and compares the outputs of other engines with its own.

Each line of stdin is a request as JSON, and gets one line in reply: see bench/nexmark/duckdb.go.
"""

import json
import re
import sys
import time
from pathlib import Path
from typing import Any

import duckdb

# Flink's functions that DuckDB has under other names.
MACROS = """
CREATE MACRO date_format(t, f) AS strftime(t, CASE f WHEN 'yyyy-MM-dd' THEN '%Y-%m-%d' WHEN 'HH:mm' THEN '%H:%M' END);
CREATE MACRO split_index(s, separator, i) AS split_part(s, separator, i + 1);
SET integer_division = true;
"""


def types(columns: str) -> dict[str, str]:
    """Returns the types by name. TIMESTAMP(3) would cut off digits that are wrong."""
    return {name: kind.replace("TIMESTAMP(3)", "TIMESTAMP") for name, kind in re.findall(r"(\w+) (\w+(?:\(.*?\))?)", columns)}


def read(files: list[str], columns: dict[str, str]) -> str:
    return f"read_json({files!r}, format = 'newline_delimited', columns = {columns!r})"


def run(request: dict[str, Any]) -> dict[str, Any]:
    with duckdb.connect(config={"threads": 1}) as db:
        db.execute(MACROS)
        for name, table in request["tables"].items():
            db.execute(f"CREATE VIEW {name} AS FROM {read([table['file']], types(table['columns']))}")
        names = ", ".join(types(request["columns"]))
        status = Path("/proc/self/status")
        if status.exists():
            Path("/proc/self/clear_refs").write_text("5")  # resets the peak
        cpu, wall = time.process_time(), time.monotonic()
        db.execute(f"COPY (FROM ({request['sql']}) AS answer({names})) TO {request['expected']!r} (FORMAT json)")
        cpu, wall = time.process_time() - cpu, time.monotonic() - wall
        peak = int(status.read_text().split("VmHWM:")[1].split()[0]) / 1024 if status.exists() else 0
        return {"cpu_s": cpu, "wall_s": wall, "peak_mb": peak}


def compare(request: dict[str, Any]) -> dict[str, Any]:
    columns = types(request["columns"])
    names = ", ".join(columns)
    expected = f"FROM {read([request['expected']], columns)}"
    if not request["files"]:
        actual = f"{expected} LIMIT 0"
    elif request["key"]:
        changes = f"{read(request['files'], columns | {'operation': 'STRING'})} WITH ORDINALITY"
        last = f"SELECT max(ordinality) FROM changes GROUP BY {request['key']}"
        final = f"ordinality IN ({last}) AND operation IS DISTINCT FROM 'delete'"
        actual = f"WITH changes AS (FROM {changes}) SELECT {names} FROM changes WHERE {final}"
    else:
        actual = f"FROM {read(request['files'], columns)}"
    with duckdb.connect() as db:
        both = f"SELECT *, 1 AS surplus FROM ({actual}) UNION ALL SELECT *, -1 FROM ({expected})"
        counts = f"SELECT sum(surplus) AS n, to_json(struct_pack({names})) FROM ({both}) GROUP BY {names} HAVING n <> 0"
        wrong = db.execute(counts).fetchall()
    problems = []
    for what, sign in ("missing", -1), ("unexpected", 1):
        if rows := [(n * sign, row) for n, row in wrong if n * sign > 0]:
            problems.append(f"{what} rows: {sum(n for n, _ in rows)}, such as {min(row for _, row in rows)}")
    return {"error": "; ".join(problems)}


for line in sys.stdin:
    asked = json.loads(line)
    try:
        reply = run(asked) if "sql" in asked else compare(asked)
    except duckdb.Error as error:
        reply = {"error": str(error)}
    print(json.dumps(reply), flush=True)
