#!/usr/bin/env python3
"""Runs SQLite's sqllogictest files with `gstorm sql`, and counts the results that are equal, refused and different."""
import argparse
import collections
import decimal
import hashlib
import json
import os
import pathlib
import re
import sqlite3
import subprocess
import tempfile
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

OUTCOMES = ("equal", "refused", "different", "failed", "slow")
# The header of a query, the declarations of its tables, its SQL, and the expected lines.
Case = tuple[list[str], str, str, list[str]]


def records(path: pathlib.Path) -> Iterator[tuple[list[str], str, list[str]]]:
    """Yields the header, the SQL and the expected lines of each record that applies to PostgreSQL."""
    for record in path.read_text().split("\n\n"):
        lines = [line for line in record.splitlines() if line and not line.startswith("#")]
        applies = True
        while lines and lines[0].startswith(("skipif", "onlyif")):
            condition, engine = lines.pop(0).split()[:2]
            applies = applies and (condition == "onlyif") == (engine == "postgresql")
        if lines and applies:
            end = lines.index("----") if "----" in lines else len(lines)
            yield lines[0].split(), "\n".join(lines[1:end]), lines[end + 1:]


def export(database: sqlite3.Connection, directory: str) -> dict[str, str]:
    """Writes each table to a file, and returns their declarations by name."""
    declarations = {}
    for (table,) in database.execute("SELECT name FROM sqlite_master WHERE type = 'table'").fetchall():
        types = {column[1]: column[2] for column in database.execute(f"PRAGMA table_info({table})")}
        path = pathlib.Path(directory, table + ".json")
        path.write_text("".join(json.dumps(dict(zip(types, row))) + "\n" for row in database.execute(f"SELECT * FROM {table}")))
        columns = ", ".join(f"{name} {kind}" for name, kind in types.items())
        declarations[table] = f"CREATE TABLE {table} ({columns}) WITH ('connector' = 'filesystem', 'path' = '{path}');\n"
    return declarations


def cases(path: pathlib.Path, count: int, directory: str) -> Iterator[Case]:
    """Yields evenly spaced queries of a file, each with the declarations of its tables. SQLite executes the statements."""
    every = list(records(path))
    queries = [i for i, record in enumerate(every) if record[0][0] == "query"]
    chosen = {queries[n * len(queries) // count] for n in range(count) if queries}
    database = sqlite3.connect(":memory:")
    declarations: dict[str, str] = {}
    for i, (header, sql, expected) in enumerate(every):
        if header == ["statement", "ok"]:
            database.execute(sql)
            declarations = {}
        elif i in chosen:
            declarations = declarations or export(database, tempfile.mkdtemp(dir=directory))
            words = set(re.findall(r"\w+", sql))
            yield header, "".join(text for table, text in declarations.items() if table in words), sql, expected


def shown(value: "str | int | decimal.Decimal | None", kind: str) -> str:
    if value is None:
        return "NULL"
    if kind == "T":
        return str(value) or "(empty)"
    return str(int(decimal.Decimal(value))) if kind == "I" else f"{float(value):.3f}"


def run(options: argparse.Namespace, header: list[str], declarations: str, sql: str, expected: list[str]) -> tuple[str, str]:
    """Returns the outcome of a query, and its details."""
    command = [options.gstorm, "sql", declarations + sql]
    try:
        done = subprocess.run(command, capture_output=True, text=True, timeout=options.timeout, check=False)
    except subprocess.TimeoutExpired:
        return "slow", ""
    if done.returncode != 0:
        refusal = re.search(r"error: column \d+, at (?:the end|`.*?`): (.*)", done.stderr)
        return ("refused", refusal[1]) if refusal else ("failed", " ".join(done.stderr.split())[:200])
    results = [json.loads(line, parse_float=decimal.Decimal) for line in done.stdout.splitlines()]
    rows = [list(map(shown, result.values(), header[1])) for result in results]
    values = [value for row in (sorted(rows) if "rowsort" in header else rows) for value in row]
    if "valuesort" in header:
        values.sort()
    digest = hashlib.md5("".join(value + "\n" for value in values).encode()).hexdigest()
    if expected in (values, [f"{len(values)} values hashing to {digest}"]):
        return "equal", ""
    return "different", f"got {values[:9]}, want {expected[:9]}"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("directory", type=pathlib.Path, help="all *.test below it are run")
    parser.add_argument("gstorm", help="the program")
    parser.add_argument("--queries", type=int, default=100, help="how many of each file (default: 100)")
    parser.add_argument("--timeout", type=float, default=5, help="the seconds after which a query counts as slow (default: 5)")
    parser.add_argument("--verbose", action="store_true", help="print each query that is not equal")
    options = parser.parse_args()
    totals: collections.Counter[str] = collections.Counter()
    with tempfile.TemporaryDirectory() as directory, ThreadPoolExecutor(os.cpu_count()) as pool:
        os.environ["XDG_STATE_HOME"] = directory
        for path in sorted(options.directory.rglob("*.test")):
            counts: collections.Counter[str] = collections.Counter()
            chosen = list(cases(path, options.queries, directory))
            for case, (outcome, details) in zip(chosen, pool.map(lambda case: run(options, *case), chosen)):
                counts[outcome] += 1
                if options.verbose and outcome != "equal":
                    print(outcome, details, " ".join(case[2].split()), sep="\t")
            print(f"{path.relative_to(options.directory)}:", ", ".join(f"{counts[name]} {name}" for name in OUTCOMES), flush=True)
            totals += counts
    print("all:", ", ".join(f"{totals[name]} {name}" for name in OUTCOMES))


if __name__ == "__main__":
    main()
