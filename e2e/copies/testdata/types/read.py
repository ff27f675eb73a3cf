"""read.py OUT: writes the lines of the bolts Show for the targets that are files, as their usual clients read them."""
import base64
import csv
import json
import sqlite3
import sys
from decimal import Decimal

import duckdb

out = sys.argv[1]


def text_of(field, value):
    if field in ("b", "list") and isinstance(value, str):
        value = json.loads(value, parse_float=Decimal)
    if field == "b":
        return (value if isinstance(value, bytes) else base64.b64decode(value["__b64"])).hex()
    if field == "list":
        return ",".join(map(str, value))
    return value.encode().hex() if field == "s" else str(value).lower() if field == "ok" else str(value)


def show(name, rows):
    with open(f"{out}/{name}.txt", "w") as file:
        for row in rows:
            file.writelines(f"{row['id']} {field} {text_of(field, value)}\n" for field, value in row.items() if value is not None)


def rows_of(cursor):
    return [dict(zip((column[0] for column in cursor.description), row)) for row in cursor.fetchall()]


with open(f"{out}/copy.json") as file:
    show("JSON", [json.loads(line, parse_float=Decimal) for line in file])
with open(f"{out}/copy.csv", newline="") as file:
    show("CSV", [{field: cell or None for field, cell in row.items()} for row in csv.DictReader(file)])
show("SQLite", rows_of(sqlite3.connect(f"{out}/copy.db").execute("SELECT * FROM copy")))
show("Parquet", rows_of(duckdb.execute(f"SELECT * REPLACE (CAST(timezone('UTC', t) AS VARCHAR) AS t) FROM '{out}/parquet/*.parquet'")))
