"""Writes and reads Parquet with pyarrow and DuckDB.

oracle.py write DIRECTORY    files with all types, by both
oracle.py read FILE...       a line of JSON for each file, with its rows as pyarrow reads them and gstorm should have them; null: it can't
oracle.py query SQL          the rows of a query of DuckDB, as strings
"""
import base64
import datetime
import decimal
import json
import math
import struct
import sys
import uuid

import duckdb
import pyarrow as pa
import pyarrow.parquet as pq

PER_SECOND = {"s": 1, "ms": 10**3, "us": 10**6, "ns": 10**9}


def instant(count, unit):
    seconds, rest = divmod(count, PER_SECOND[unit])
    whole = datetime.datetime(1970, 1, 1) + datetime.timedelta(seconds=seconds)
    return whole.isoformat() + f".{rest * 10**9 // PER_SECOND[unit]:09d}".rstrip("0").rstrip(".")


def number(value, single):
    if not math.isfinite(value):
        return json.dumps(value)
    if single:
        shortest = (float(f"{value:.{digits}g}") for digits in range(1, 10))
        return next(f for f in shortest if abs(f) < 3.4028235e38 and struct.pack("f", f) == struct.pack("f", value))
    return value


def plain(scalar, int96=False):
    kind, types = scalar.type, pa.types
    if not scalar.is_valid:
        return None
    if types.is_map(kind):
        pairs = [(plain(key), plain(member)) for key, member in zip(scalar.values.field(0), scalar.values.field(1))]
        return {key if isinstance(key, str) else json.dumps(key): member for key, member in pairs}
    if types.is_list(kind) or types.is_large_list(kind):
        return [plain(each) for each in scalar.values]
    if types.is_struct(kind):
        return {name: plain(scalar[name]) for name in scalar}
    if types.is_timestamp(kind):
        return instant(scalar.value, kind.unit) + ("Z" if kind.tz or int96 else "")
    if types.is_time(kind):
        return instant(scalar.value, kind.unit).split("T")[1]
    value = scalar.as_py()
    if types.is_floating(kind):
        return number(float(value), types.is_float32(kind))
    if str(kind) == "extension<arrow.json>":
        return json.loads(value)
    if isinstance(value, bytes):
        return base64.b64encode(value).decode()
    if isinstance(value, decimal.Decimal):
        return {"decimal": format(value, "f")}
    return str(value) if isinstance(value, (datetime.date, uuid.UUID)) else value


def read(path):
    try:
        file = pq.ParquetFile(path, arrow_extensions_enabled=True, page_checksum_verification=True)
        table = file.read()
        int96 = {column.path for column in file.schema if column.physical_type == "INT96"}
        columns = {name: [plain(each, name in int96) for each in table[name]] for name in table.column_names}
    except (pa.ArrowException, OSError, OverflowError):
        return None
    return [{name: values[row] for name, values in columns.items()} for row in range(table.num_rows)]


def write(directory):
    amounts = [decimal.Decimal(text) for text in ("0.01", "-12345.60", "0.00")] + [None]
    table = pa.table({
        "small": pa.array([-128, 127, 0, None], pa.int8()),
        "unsigned": pa.array([2**64 - 1, 0, 2**63, None], pa.uint64()),
        "unsigned32": pa.array([2**32 - 1, 0, 1, None], pa.uint32()),
        "single": pa.array([0.1, math.inf, math.nan, None], pa.float32()),
        "double": [0.1, -math.inf, 1e300, None],
        "text": ["", "Zoë\n\"=1", "\0", None],
        "binary": [b"", b"\xff\0", b"a", None],
        "flag": [True, False, None, None],
        "amount": pa.array(amounts, pa.decimal128(9, 2)),
        "large": pa.array(amounts[:2] + [decimal.Decimal("-" + "9" * 28 + "." + "9" * 10), None], pa.decimal128(38, 10)),
        "day": [datetime.date(1969, 12, 31), datetime.date(2026, 3, 2), datetime.date(1, 1, 1), None],
        "clock": pa.array([0, 86399999, 1500, None], pa.time32("ms")),
        "at": pa.array([-1, 1772409600123456789, 0, None], pa.timestamp("ns", "Europe/Berlin")),
        "local": pa.array([-1500, 1772409600123, 0, None], pa.timestamp("ms")),
        "lists": [[[1, None], [], None], [], [[2]], None],
        "items": [[{"sku": "a", "tags": ["x", None]}, None, {"sku": None, "tags": []}], [{"sku": "b", "tags": None}], [], None],
        "counts": pa.array([[(1, [1]), (2, None)], [], [(3, [])], None], pa.map_(pa.int32(), pa.list_(pa.int64()))),
    })
    many = pa.concat_tables([table] * 150)
    pq.write_table(many, f"{directory}/arrow.parquet", row_group_size=250, data_page_size=100, write_batch_size=30)
    pq.write_table(many, f"{directory}/arrow-v2.parquet", data_page_version="2.0", compression="zstd", use_dictionary=False, store_decimal_as_integer=True)
    pq.write_table(table.slice(0, 0), f"{directory}/empty.parquet")
    duckdb.sql(f"""COPY (SELECT *, '5ba9c1c0-7f1e-4c55-8f00-0123456789ab'::UUID AS id, '{{"a": [1]}}'::JSON AS document FROM '{directory}/arrow.parquet')
                   TO '{directory}/duckdb.parquet'""")


command, *arguments = sys.argv[1:]
if command == "write":
    write(arguments[0])
elif command == "read":
    for argument in arguments:
        print(json.dumps(read(argument)))
else:
    duckdb.sql("SET TimeZone = 'UTC'")
    for found in duckdb.sql(f"SELECT COLUMNS(*)::VARCHAR FROM ({arguments[0]})").fetchall():
        print(" | ".join("NULL" if cell is None else cell for cell in found))
