"""matrix.py SOURCE FROM OUT POSTGRES MARIADB: sends the values of a source to all targets.

Each row has an id, and a value in at most one other field. The bolts Show write a line "ID FIELD TEXT" for each field that is not null.
"""
import json
import os
import sys
from datetime import date, datetime, time
from decimal import Decimal

from gostorm import Bolt, Builtin, External, Grouping, ReliableSpout, State, Topology, sql

with open("types.json") as file:
    TYPES = json.load(file)
NATIVE = {"d": Decimal, "n": int, "f": float, "s": str, "b": bytes.fromhex, "t": datetime.fromisoformat, "day": date.fromisoformat,
          "clock": time.fromisoformat, "ok": lambda text: text == "true", "list": lambda text: [Decimal(n) for n in json.loads(text)]}
TEXTS = {Decimal: "{:f}".format, int: str, float: repr, str: lambda s: s.encode().hex(), bytes: bytes.hex, datetime: datetime.isoformat,
         date: date.isoformat, time: time.isoformat, bool: json.dumps, list: lambda items: ",".join(f"{n:f}" for n in items)}
CLASSES = dict(zip(TYPES, [int, Decimal, int, float, str, bytes, datetime, date, time, bool, list]))


def show(name, values):
    with open(f"{os.environ['OUT']}/{name}.txt", "a") as out:
        for field, value in zip(TYPES, values):
            if value is not None:
                text = TEXTS[type(value)](value) if type(value) is CLASSES[field] else f"a-{type(value).__name__}"
                out.write(f"{values[0]} {field} {text}\n")


class Values(ReliableSpout):
    outputs = TYPES

    def each_tuple(self):
        with open("values.json") as file:
            for id, field, text in json.load(file):
                yield [id, *(NATIVE[name](text) if name == field else None for name in list(TYPES)[1:])]


class Show(Bolt):
    def process(self, tup):
        show("SQL" if tup.component == "query" else "Python", tup.values)


class Keep(Bolt):
    kept = State()

    def process(self, tup):
        if self.kept is None:
            self.kept = list(tup.values)
        else:
            show("Python", self.kept)


def source_of(name, origin):
    files = {"JSON": "json_lines", "CSV": "csv", "Parquet": "parquet"}
    tables = {"PostgreSQL": "postgres_changes", "MariaDB": "mysql_changes"}
    if name in files:
        return Builtin.spec(files[name], path=origin, fields=list(TYPES), types=TYPES)
    if name in tables:
        return Builtin.spec(tables[name], url=origin, tables="copy", start="first", fields=list(TYPES), types=TYPES)
    return Values.spec() if name == "Python" else External.spec({"Ruby": "parts.rb:Values", "JavaScript": "parts.js:values", "Go": "parts.go:values"}[name])


class Restart(Topology):
    values = source_of("JSON", "again-*.json")
    ruby = External.spec("parts.rb:Keep", inputs={values: Grouping.fields("id")})
    python = Keep.spec(inputs={values: Grouping.fields("id")})
    javascript = External.spec("parts.js:keep", inputs={values: Grouping.fields("id")})


if len(sys.argv) > 1:
    source, origin, out, postgres, mariadb = sys.argv[1:]
    columns = ", ".join(f"{name} {text}" for name, text in TYPES.items())

    class Matrix(Topology):
        values = source_of(source, origin)
        Ruby = External.spec("parts.rb:Show", inputs=[values])
        Python = Show.spec(inputs=[values])
        JavaScript = External.spec("parts.js:show", inputs=[values])
        Go = External.spec("parts.go:show", inputs=[values])
        sql("INSERT INTO query SELECT * FROM `values`")
        SQL = Show.spec(inputs=["query"])
        JSON = Builtin.spec("file", inputs=[values], path=f"{out}/copy.json")
        CSV = Builtin.spec("file", inputs=[values], path=f"{out}/copy.csv")
        Parquet = Builtin.spec("parquet", inputs=[values], path=f"{out}/parquet", columns=columns)
        SQLite = Builtin.spec("sqlite", inputs=[values], path=f"{out}/copy.db", table="copy")
        PostgreSQL = Builtin.spec("postgres", inputs=[values], url=postgres, table="copy")
        MariaDB = Builtin.spec("mysql", inputs=[values], url=mariadb, table="copy")
