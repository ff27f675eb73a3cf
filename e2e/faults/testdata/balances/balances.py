"""Running balances by an async bolt, a batching bolt and a flow, which fail at random. The argument is the input."""
import asyncio
import random
import sys

from gostorm import BatchingBolt, Bolt, Builtin, ListState, State, Topology, stream


def booked(balance, amount):
    return balance + amount if balance + amount >= 0 else balance


async def call():
    await asyncio.sleep(random.random() / 200)
    if random.random() < 0.01:
        raise ValueError("on purpose")


class Account(Bolt):
    outputs = ["account", "balance"]
    concurrency = 8
    amounts = ListState()

    async def process(self, account, amount):
        before = sum(self.amounts)
        self.amounts.append(booked(before, amount) - before)
        self.emit([account, sum(self.amounts)])
        await call()


class Batches(BatchingBolt):
    outputs = ["account", "balance"]
    tick_secs = 0.1
    balance = State(int)

    async def process_batch(self, key, tups):
        for tup in tups:
            self.balance = booked(self.balance, tup.amount)
            self.emit([key, self.balance])
        await call()


async def book(balance, amount):
    await call()
    return booked(balance or 0, amount)


def sink(name):
    return Builtin.spec("file", path=f"{sys.argv[1]}.{name}")


class Balances(Topology):
    config = {"gstorm.state.cache": 5, "gstorm.commit.secs": 0.2}
    bookings = stream(Builtin.spec("json_lines", path=sys.argv[1], fields=["account", "amount"])).group_by("account")
    bookings.to(Account).to(sink("bolt"))
    bookings.to(Batches).to(sink("batches"))
    bookings.persistent_aggregate(book, "balance").concurrency(8).to(sink("flow"))
