"""The forms that adapters/python/README.md shows, with types. Type checkers have to accept them; nobody runs this."""
from __future__ import annotations

import asyncio
from dataclasses import dataclass
from decimal import Decimal
from typing import Any, AsyncIterator, Iterator

from gostorm import (
    BatchingBolt,
    Bolt,
    Builtin,
    Emit,
    External,
    Grouping,
    ListState,
    MapState,
    ReliableSpout,
    SetState,
    ShellBolt,
    ShellSpout,
    Spout,
    State,
    Stream,
    TicklessBatchingBolt,
    Topology,
    Tuple,
    bolt,
    drpc,
    spout,
    stream,
)


class A(Spout):
    outputs = ["a", "b", Stream(["c"], name="late")]
    par = {"local": 1, "prod": 8}

    async def initialize(self, conf: dict[str, Any], ctx: Any) -> None:
        await asyncio.sleep(0)

    def next_tuple(self) -> list[int] | None:
        self.emit([1], tup_id=("a", 1), need_task_ids=True)
        return [1, 2]

    def ack(self, tup_id: int) -> None: ...
    async def fail(self, tup_id: int) -> None: ...


class B(ReliableSpout):
    outputs = ["a"]
    max_fails = 3

    async def each_tuple(self) -> AsyncIterator[Emit | list[int]]:
        yield Emit([1], stream="late", tup_id=3)

    def give_up(self, values: Any) -> None: ...


class C(Bolt):
    outputs = ("x",)
    tick_secs = 5
    auto_ack = False
    concurrency = 3
    config = {"a": 1}

    async def process(self, word: str, n: int = 0) -> list[Any]:
        return [word, n]

    def process_tick(self, tup: Tuple) -> None:
        self.counter("x")
        self.gauge("y", 3)
        self.logger.info("a")


class D(BatchingBolt):
    tick_secs = 1

    def group_key(self, tup: Tuple) -> str:
        return f"{tup['word']} {tup.word} {tup[0]} {tup.values.word}"

    def process_batch(self, key: str, tups: list[Tuple]) -> list[int]:
        return [len(tups)]

    async def cleanup(self) -> None: ...


class D2(TicklessBatchingBolt):
    secs_between_batches = 0.5

    async def process_batch(self, key: str, tups: list[Tuple]) -> None: ...


class D3(Bolt):
    def process(self, word: str, *, n: int) -> Iterator[list[str]]:
        yield [word]


class D4(D3):
    def process(self, tup: Tuple) -> None:  # type: ignore[override]
        ...


class D5(Bolt):
    @staticmethod
    def process(word: str) -> str:
        return word


@dataclass
class Total:
    n: int = 0


class D6(Bolt):
    outputs = ["user", "items"]
    items = State(list, ttl=7200)
    counts = State(dict)
    n: State[int] = State(int)
    last = State()
    names = State[list[str]](list)
    pair = State(lambda: [0, 0])
    total = State(Total)
    best: State[Total | None] = State(of=Total)
    history = ListState(ttl=60)
    totals = MapState(Total, default=Total)
    seen = SetState()
    versioned = State(Total, version=2, migrate={1: lambda old: Total()})
    tags = SetState(version=2, migrate={1: str.split})

    def process(self, tup: Tuple) -> None:
        self.items.append(tup.item)
        self.counts["a"] = self.counts.get("a", 0) + 1
        self.n += 1
        self.last = tup.item
        self.names.append("a")
        self.pair[0] += 1
        self.total.n += self.totals["a"].n + (self.best.n if self.best else 0)
        self.history.append(tup.item)
        self.history = self.history[-10:]
        self.seen.add(1)
        self.emit([self.key, len(self.items)])
        del self.items
        self.n = None


class A2(Spout):
    outputs = ["line"]

    def initialize(self, conf: dict[str, Any], ctx: Any) -> None:
        self.file = open(conf["file"])

    def position(self) -> int:
        return self.file.tell()

    def seek(self, position: int) -> None:
        self.file.seek(position)

    def next_tuple(self) -> str:
        return self.file.readline()


@bolt(outputs=["word"], tick_secs=3)
async def up(self: Bolt, word: str) -> list[str]:
    return [word.upper()]


@spout(outputs=["line"], reliable=True)
def lines() -> Iterator[list[str]]:
    yield ["a"]


@spout(outputs=["line"])
def one() -> list[str]:
    return ["a"]


class T(Topology):
    name = "t"
    config = {"topology.max.spout.pending": 1000}
    status = "inactive"
    a = A.spec(par=2, args=["x"])
    b = B.spec(par={"local": 1}, config={"a": 1}, args={"k": 1})
    c = C.spec(inputs=[a, a["late"], "later", ("later", "rejected")], tasks=3)
    d = D.spec(inputs={a: Grouping.fields("a"), b: Grouping.SHUFFLE, ("later", "rejected"): Grouping.ALL, a["late"]: Grouping.partial_key("c")})
    e = ShellBolt.spec(command=["ruby", "split.rb"], outputs=["a"], inputs=[a])
    e2 = ShellSpout.spec(command=["ruby", "split.rb"], outputs=["a"])
    f = External["split.rb:Split"].spec(inputs=[a])
    g = Builtin.spec("lines", path="a.log")
    later = Builtin.spec("filter", inputs=[g], when="len(line) > 3")
    h = up.spec(inputs=a)
    i = lines.spec()
    j = one.spec()

    def on_submit(cls, env: str, cluster: Any) -> None:
        cluster.shutdown()


if __name__ == "__main__":
    T.run()


def size(text: str) -> int:
    return len(text)


class Flows(Topology):
    posts = stream(A)
    posts.flat_map(size, "a").filter(lambda t: t.a > 1).group_by("a").sliding_window(600, 60).count("n").top(10, by="n").to(C)
    posts.merge(posts).global_().persistent_aggregate(lambda n, t: (n or 0) + 1, "n").parallelism({"local": 1}).to(Builtin.spec("log"))
    seen = posts.group_by("a").count("n")
    drpc("seen", "a").group_by("a").state_query(seen, "n").return_()
    posts.join(posts, on=["a"], within=60, left=True).tumbling_window(60).aggregate(n="count()", most="max(a)")


@dataclass
class Sale:
    user: str
    amount: Decimal


class Sales(Bolt):
    outputs = Sale

    def process(self, user: str, amount: Decimal) -> None:
        self.emit(Sale(user, amount))


class Amounts(Bolt):
    outputs = ["user", {"amount": Decimal}, Stream({"amount": "DECIMAL(10, 2)"}, name="late"), Stream(Sale, name="all")]


class TypedFlows(Topology):
    sales = stream(A).map(size, Sale).each(size, "a", price=Decimal)
    sales.global_().persistent_aggregate(lambda total, price: (total or 0) + price, total=Decimal)
