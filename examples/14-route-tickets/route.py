# Routes support tickets to the team whose description is closest in meaning, by a small language model.
#
#   pip install sentence-transformers
#   gstorm run examples/14-route-tickets/route.py -- examples/14-route-tickets/tickets.txt 4
#
# The model (90 MB) comes from Hugging Face at the first run. Try other numbers of tasks: they share one copy of it.
from __future__ import annotations

import os
import sys
from collections.abc import Iterator
from typing import Any

from gostorm import BatchingBolt, Builtin, Topology, Tuple, bolt, preload

TICKETS = sys.argv[1] if len(sys.argv) > 1 else os.path.join(os.path.dirname(os.path.abspath(__file__)), "tickets.txt")
TASKS = int(sys.argv[2]) if len(sys.argv) > 2 else 2
TEAMS = {
    "billing": "a payment, invoice, charge or refund",
    "shipping": "the delivery of a parcel that is late, lost or damaged",
    "accounts": "signing in, a password or the security of an account",
}


def load_model() -> tuple[Any, Any]:
    # Imported here, so that processes without the model do not pay for PyTorch.
    import torch  # type: ignore[import-not-found]
    from sentence_transformers import SentenceTransformer  # type: ignore[import-not-found]

    torch.set_num_threads(1)  # the tasks are the parallelism
    model = SentenceTransformer("sentence-transformers/all-MiniLM-L6-v2", device="cpu")
    return model, model.encode(list(TEAMS.values()), normalize_embeddings=True)


class Route(BatchingBolt):
    outputs = ["team", "ticket"]
    max_batch_size, max_wait_secs = 32, 0.05
    model = preload(load_model)

    def process_batch(self, key: Any, tups: list[Tuple]) -> Iterator[list[str]]:
        model, teams = self.model()
        tickets = [tup["line"] for tup in tups]
        closest = (model.encode(tickets, normalize_embeddings=True) @ teams.T).argmax(axis=1)
        for ticket, team in zip(tickets, closest):
            yield [list(TEAMS)[team], ticket]


@bolt()
def show(team: str, ticket: str) -> None:
    print(f"{team}\t{ticket}")


class Tickets(Topology):
    tickets = Builtin.spec("lines", path=TICKETS)
    route = Route.spec(inputs=[tickets], par=TASKS)
    shown = show.spec(inputs=[route])
