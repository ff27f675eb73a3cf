"""The running total of each user's payments on Quix Streams, exactly-once.

The arguments are the address of the broker and a directory for state.
"""
import sys
from typing import Any

from quixstreams import Application, State

BROKERS, DIRECTORY = sys.argv[1:]


def add(payment: dict[str, Any], state: State) -> dict[str, Any]:
    count, total = state.get("account", (0, 0))
    count, total = count + 1, total + payment["amount"]
    state.set("account", [count, total])
    return {"id": payment["id"], "user": payment["user"], "count": count, "total": total}


app = Application(
    BROKERS, consumer_group="totals", auto_offset_reset="earliest", state_dir=DIRECTORY,
    processing_guarantee="exactly-once", commit_interval=1,
    # By default the client stops fetching for a second when its queue is full.
    consumer_extra_config={"fetch.queue.backoff.ms": 10},
)
app.dataframe(app.topic("payments")).apply(add, stateful=True).to_topic(app.topic("totals"))
app.run()
