"""Lists, maps, sets and objects as state."""
from __future__ import annotations

import copy
import enum
import json
import os
import random
import time
from dataclasses import dataclass, field
from datetime import datetime
from decimal import Decimal
from types import SimpleNamespace
from typing import Optional

import pytest
from gostorm import Bolt, ListState, MapState, SetState, State, StateError
from gostorm.stateful.host_values import HostValues
from gostorm.stateful.state_table import StateTable, changes_of
from test_state import Keeper

SEED = int(os.environ.get("GSTORM_SEED", "1"))


class Key:
    """One key of a bolt with the state s, and what a host has of it."""

    def __init__(self, state, stored=None, **more):
        state.name = "s"
        self.state, self.stored, self.more, self.puts = state, stored, more, []
        self.bolt = type("B", (), {"s": state.in_task(0, lambda: True)})()
        self.restart()

    def restart(self):
        sent = list(self.stored.items()) if self.stored and self.state.collection == "map" else self.stored
        values = {} if sent is None else {"s": copy.deepcopy(sent), **self.more}
        host = HostValues(lambda _: {"values": [values]})
        [self.bolt._gostorm_entry] = StateTable([self.state], 1, host, SimpleNamespace(evictions=0)).entries(["k"])

    def fail(self):
        self.bolt._gostorm_entry[0].restore()

    def ack(self):
        for _, (text,) in changes_of(self.bolt._gostorm_entry):
            self.puts.append(json.loads(text))
            if self.state.collection:
                self.apply(json.loads(text))
            else:
                self.stored = json.loads(text)

    def apply(self, edits):
        kind = self.state.collection
        for edit in edits:
            if not edit:
                self.stored = {} if kind == "map" else []
            elif kind == "list":
                assert edit[0] + edit[1] <= len(self.stored)
                self.stored[edit[0]:edit[0] + edit[1]] = edit[2:]
            elif kind == "set":
                self.stored.append(edit[0]) if edit[1:] else self.stored.remove(edit[0])
            elif edit[1:]:
                self.stored[edit[0]] = edit[1]
            else:
                del self.stored[edit[0]]


# c is the collection, v a value, k a key, and i and j are indexes.
OPERATIONS = {
    "list": ["c.append(v)", "c.append(v)", "c.extend([1, v, None])", "c.insert(i, v)", "c[i] = v", "del c[i]", "r = c.pop()", "r = c.pop(i)",
             "r = c[i]", "r = c[i:j]", "c[i:j] = [v, 2]", "del c[i:j]", "del c[i::3]", "c[::-4] = [v]", "c += [v]", "c.remove(v)",
             "r = v in c, c.count(v), c + [1]", "r = c.index(v)", "c.reverse()", "c.sort(key=str)", "r = list(reversed(c))",
             "c[i].append(j)", "c.pop(i).append(object())", "c.clear() if i == 0 else None",
             "for x in c: isinstance(x, list) and x.append(1)", "for x in c: x == 1 and c.remove(x)"],
    "map": ["c[k] = v", "c[k] = v", "del c[k]", "r = c[k]", "r = c.get(k, 0)", "r = c.pop(k)", "r = c.pop(k, 1)", "r = c.popitem()",
            "c.setdefault(k, []).append(i)", "c[k].append(j)", "c.update({k: v}, z=1)", "c |= {k: 2}", "r = k in c, list(c.values())",
            "r = list(reversed(c))", "c[k] = c.pop(k)", "c.clear() if i == 0 else None", "for x in c: c[x] = [c[x] is None]"],
    "set": ["c.add(k)", "c.add(i)", "c.discard(k)", "c.remove(i)", "c |= {k, j}", "c -= {k, i}", "c ^= {i}", "c.update([i], [k])",
            "r = k in c, c & {i, j}, c | {9}, c <= {i}, c.issuperset([i]), c.difference([j])", "c.clear() if i == 0 else None",
            "c.intersection_update([*range(-5, 5), k])"],
}


def outcome(operation, collection, names):
    names = {**copy.deepcopy(names), "c": collection}
    try:
        exec(operation, names)
    except (LookupError, ValueError, AttributeError) as error:
        return type(error)
    return names.get("r")


@pytest.mark.parametrize("seed", range(10))
@pytest.mark.parametrize("state, plain", [(ListState, list), (MapState, dict), (SetState, set)])
def test_collections_behave_like_those_of_python(state, plain, seed):
    rand, key, kept = random.Random(SEED * 10 + seed), Key(state()), plain()
    for _ in range(300):
        model = copy.deepcopy(kept)
        for operation in rand.choices(OPERATIONS[key.state.collection], k=rand.randint(1, 5)):
            names = {"i": rand.randint(-6, 6), "j": rand.randint(-6, 9), "k": rand.choice('abcdé"'),
                     "v": rand.choice([1, 2.5, "é", None, [], [[3]], {"a": 1}])}
            assert outcome(operation, key.bolt.s, names) == outcome(operation, model, names), operation
        if rand.random() < 0.25:
            key.fail()
        else:
            key.ack()
            kept = model
        if rand.random() < 0.1:
            key.restart()
        assert plain(key.stored or ()) == kept == key.bolt.s
        assert list(key.stored or ()) == list(key.bolt.s) and (plain is set or list(kept) == list(key.bolt.s))
        key.fail()


def test_a_message_has_all_edits_in_their_order_and_none_of_a_failed_tuple(sources):
    keeper = Keeper(sources, """
        items = ListState()
        def process(self, tup):
            self.items.append(tup.item)
            self.emit([self.items])
            if tup.item == "bad": raise ValueError("no")
    """, head="from gostorm import ListState", values={("items", '["u1"]'): ["old"]})
    assert keeper.give(["u1", "a"], ["u1", "bad"], ["u1", "b"], ["u2", "c"]) == [2]
    assert keeper.emitted == [[["old", "a"]], [["old", "a", "b"]], [["c"]]]
    assert [put for message in keeper.host.messages for put in message.get("puts", ())] == [
        ["items", ["u1"], [[1, 0, "a"]]], ["items", ["u1"], [[2, 0, "b"]]], ["items", ["u2"], [[], [0, 0, "c"]]]]


def test_only_changed_entries_are_sent():
    key = Key(MapState(default=list), {"a": [1], "b": [2], "c": [3]})
    assert sum(map(len, key.bolt.s.values())) == 3
    key.ack()
    key.bolt.s["b"].append(4)
    key.bolt.s["d"].append(5)
    assert key.bolt.s.get("e") is None
    key.ack()
    assert key.puts == [[["b", [2, 4]], ["d", [5]]]]


def test_an_assignment_replaces_the_entries():
    key = Key(ListState(), [[1], [2], [3]])
    key.bolt.s = key.bolt.s[-2:]
    key.bolt.s += [4]
    key.ack()
    assert key.stored == [[2], [3], 4]
    del key.bolt.s
    key.ack()
    assert key.stored == []


@pytest.mark.parametrize("seconds, want", [(-1, ["new"]), (3600, ["old", "new"])])
def test_a_collection_expires_when_the_host_says(seconds, want):
    key = Key(ListState(ttl=3600), ["old"], **{"gstorm.expires.s": (time.time() + seconds) * 1000})
    key.bolt.s.append("new")
    key.ack()
    assert key.stored == want


def test_a_collection_is_of_no_use_after_its_handler():
    key = Key(ListState(), [1])
    items = key.bolt.s
    key.ack()
    with pytest.raises(StateError, match=r'the state s of the key \["k"\] is used after the handler'):
        items.append(2)


class Size(enum.Enum):
    SMALL = "s"


class Counter:
    def __init__(self, n=0):
        self.n = n

    def to_state(self):
        return self.n

    @classmethod
    def from_state(cls, n):
        return cls(n)


@dataclass(frozen=True)
class Item:
    size: Size
    price: Decimal


@dataclass
class Cart:
    items: list[Item] = field(default_factory=list)
    at: Optional[datetime] = None  # noqa: UP007, UP045
    tags: set[str] = field(default_factory=set)
    place: tuple[int, Size] = (0, Size.SMALL)
    by_id: dict[int, Item] = field(default_factory=dict)


def test_a_dataclass_comes_back_with_the_types_of_its_fields():
    item, key = Item(Size.SMALL, Decimal("1.10")), Key(State(Cart), {"tags": ["a"]})
    key.bolt.s.items.append(item)
    key.bolt.s.at, key.bolt.s.by_id[7] = datetime(2024, 1, 2), item
    key.ack()
    key.bolt.s.items.clear()
    key.fail()
    want = Cart([item], datetime(2024, 1, 2), {"a"}, by_id={7: item})
    assert key.bolt.s == want
    key.restart()
    assert key.bolt.s == want
    assert key.stored["items"] == [{"size": "s", "price": "1.10"}]


def test_a_class_can_declare_its_conversion():
    one, many = Key(State(of=Counter)), Key(MapState(default=Counter), {"a": 1})
    assert one.bolt.s is None
    one.bolt.s = Counter()
    for _ in range(2):
        one.ack()
        one.restart()
        one.bolt.s.n += 1
        many.bolt.s["a"].n += 1
        many.ack()
    assert (one.stored, many.stored) == (1, {"a": 3})


@pytest.mark.parametrize("state, stored, code, message", [
    (MapState(), None, "b.s[1] = 2", r"can't have the key 1: the keys of a map are strings"),
    (SetState(), None, "b.s.add(1.5)", r"can't have the member 1.5"),
    (ListState(), None, "b.s.append((1, 2))", r"an entry is \(1, 2\), of type tuple, which comes back as list"),
    (ListState(), None, "b.s.append(float('nan'))", r"an entry is nan"),
    (ListState(Item), None, "b.s.append(1)", r"an entry can't be stored: TypeError: 1 is of type int, and not Item"),
    (State(Cart), None, "b.s.at = 'today'", r"can't be stored: TypeError: 'today' is of type str, and not datetime"),
    (State(Cart), {"gone": 1}, "b.s", r"can't be read from .*Cart has no field gone"),
])
def test_what_does_not_fit_names_state_and_key(state, stored, code, message):
    key = Key(state, stored)
    with pytest.raises(StateError, match=r'the state s of the key \["k"\].*' + message):
        exec(code, {"b": key.bolt})
        key.ack()


def test_a_class_without_a_conversion_is_refused():
    with pytest.raises(TypeError, match="a state can't store object: use a dataclass"):
        ListState(object)


def test_without_gstorm_a_collection_is_an_attribute():
    class B(Bolt):
        items = ListState()

    bolt = B()
    bolt.items.append({"a": 1})
    bolt.items += [2]
    assert bolt.items == [{"a": 1}, 2]
    assert B().items == []
