"""Prints what the job that the argument names has to write, computed without gstorm. The orders are 7 minutes apart."""
import json
import sys
from decimal import Decimal
from itertools import groupby

orders = [json.loads(line) for line in open("orders.json")]
users = {user: [o for o in orders if o["user"] == user] for user in "abc"}


def total(rows):
    return sum(Decimal(o["amount"]) for o in rows)


def hours(rows):
    return [list(group) for _, group in groupby(rows, lambda o: o["at"][:13])]


def minutes(earlier, later):
    return 7 * (later["id"] - earlier["id"])


def typed():
    for user, rows in users.items():
        for n in range(len(rows)):
            yield {"user": user, "total": total(rows[:n + 1]), "since": rows[0]["at"]}


def once():
    for user, rows in users.items():
        passed = None
        for o in rows:
            if passed is None or minutes(passed, o) >= 60:
                passed = o
                yield {"id": o["id"], "at": o["at"], "user": user}


def queries():
    for user, rows in [*users.items(), (None, orders)]:
        yield from ({"user": user, "total": total(hour)} for hour in hours(rows))
    for rows in users.values():
        starts = [n for n, o in enumerate(rows) if n == 0 or minutes(rows[n - 1], o) > 30]
        yield from ({"first": rows[start]["id"], "n": end - start} for start, end in zip(starts, [*starts[1:], len(rows)]))
        yield from ({"x": x["id"], "y": y["id"]} for x in rows for y in rows if 0 <= minutes(x, y) <= 20)
        yield from ({"id": o["id"], "twice": 2 * n} for n, o in enumerate(rows, 1))


def rebuild():
    yield from ({"id": o["id"]} for o in orders)
    yield from ({"total": total(hour)} for hour in hours(orders))


for row in globals()[sys.argv[1]]():
    print("{" + ",".join(f'"{name}":{v if isinstance(v, Decimal) else json.dumps(v)}' for name, v in row.items()) + "}")
