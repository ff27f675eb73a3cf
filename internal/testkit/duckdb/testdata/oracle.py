"""Answers each line of JSON, a list of statements, with the rows of the last one as DuckDB computes them, or with its error."""
import datetime
import decimal
import json
import math
import sys

import duckdb


def plain(value):
    if isinstance(value, (list, tuple)):
        return [plain(each) for each in value]
    if isinstance(value, float):
        if not math.isfinite(value):
            raise ValueError("no finite number")
        return {"number": f"{value:.17e}"}
    if isinstance(value, decimal.Decimal):
        return {"number": format(value, "f")}
    if isinstance(value, (datetime.date, datetime.time)):
        return {"time": str(value)}
    return value


database = duckdb.connect(config={"threads": 1, "autoinstall_known_extensions": False})
database.execute("SET integer_division = true")
database.execute("SET enable_progress_bar = false")  # a slow query would print it among the answers
for line in sys.stdin:
    try:
        for statement in json.loads(line):
            result = database.execute(statement)
        answer = json.dumps({"rows": plain(result.fetchall())})
    except (duckdb.Error, ValueError, OverflowError) as error:
        answer = json.dumps({"error": str(error)})
    print(answer, flush=True)
