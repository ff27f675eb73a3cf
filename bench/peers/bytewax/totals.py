"""The running total of each user's payments on bytewax, with a snapshot each second. Its sink for Kafka is at-least-once.

The arguments are the address of the broker and a directory for state.
"""
import json
import sys
from datetime import timedelta
from pathlib import Path

import bytewax.operators as op
from bytewax.connectors.kafka import KafkaSink, KafkaSinkMessage, KafkaSource, KafkaSourceMessage
from bytewax.dataflow import Dataflow
from bytewax.recovery import RecoveryConfig, init_db_dir
from bytewax.testing import cluster_main

BROKERS, DIRECTORY = [sys.argv[1]], Path(sys.argv[2])
Account = tuple[int, int]


def add(account: Account | None, message: KafkaSourceMessage[bytes, bytes]) -> tuple[Account, KafkaSinkMessage[bytes, bytes]]:
    payment = json.loads(message.value)
    count, total = account or (0, 0)
    count, total = count + 1, total + payment["amount"]
    result = {"id": payment["id"], "user": payment["user"], "count": count, "total": total}
    return (count, total), KafkaSinkMessage(message.key, json.dumps(result).encode())


flow = Dataflow("totals")
# The sink waits for the broker after each batch.
# By default the client stops fetching for a second when its queue is full.
source = KafkaSource(BROKERS, ["payments"], batch_size=10_000, add_config={"fetch.queue.backoff.ms": "10"})
payments = op.input("payments", flow, source)
totals = op.stateful_map("add", op.key_on("user", payments, lambda message: message.key.decode()), add)
op.output("totals", op.key_rm("messages", totals), KafkaSink(BROKERS, "totals"))
init_db_dir(DIRECTORY, 1)
cluster_main(flow, [], 0, epoch_interval=timedelta(seconds=1), recovery_config=RecoveryConfig(DIRECTORY), worker_count_per_proc=1)
