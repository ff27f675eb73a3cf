# Adds up each user's paid orders per hour:
#
#   gstorm run my_topology.py
#   gstorm run my_topology.py --state checkpoints     the next run resumes where this run has ended
from datetime import datetime
from decimal import Decimal
from pathlib import Path

from gostorm import Builtin, Topology, stream

ORDER = {"at": datetime, "user": str, "amount": Decimal, "status": str}
PATH = str(Path(__file__).with_name("orders.jsonl"))


def is_paid(status: str) -> bool:
    return status == "paid"


class MyTopology(Topology):
    name = "my_topology"

    # When your code fails, an outage is waited out, and a bad row becomes a dead letter.
    retry_on = (TimeoutError, ConnectionError)
    dead_letter_on = KeyError

    # `gstorm builtins` lists other sources and sinks, such as kafka and postgres.
    orders = stream(Builtin.spec("json_lines", path=PATH, fields=list(ORDER), types=ORDER, event_time="at", event_lag=60))
    hourly = orders.filter(is_paid).group_by("user").tumbling_window(3600).sum("amount").name("hourly")
    hourly.to(Builtin.spec("file", name="output", path="-", format="json"))
