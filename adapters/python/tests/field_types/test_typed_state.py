"""State gives back decimals, times and the objects of other packages."""
from __future__ import annotations

from dataclasses import dataclass, field
from datetime import date, datetime, time, timedelta, timezone, tzinfo
from decimal import Decimal
from typing import Optional
from zoneinfo import ZoneInfo

import pytest
from gostorm import ListState, MapState, State, StateError
from test_state_collections import Key

BERLIN = ZoneInfo("Europe/Berlin")
EARLY, LATE = (datetime(2026, 10, 25, 2, 30, fold=fold, tzinfo=BERLIN) for fold in (0, 1))
VALUES = [Decimal("-0.00"), Decimal("1E+3"), EARLY, LATE, datetime(2026, 3, 29, 2, 30, tzinfo=BERLIN), datetime.min, date.max,
          datetime(1, 1, 2, tzinfo=BERLIN), datetime.max.replace(tzinfo=timezone.utc), time(1, 2, 3, 4), timedelta.max, timedelta(microseconds=-1)]


def reopened(state, value):
    key = Key(state)
    key.bolt.s = value
    key.ack()
    key.restart()
    return key.bolt.s


@pytest.mark.parametrize("value", VALUES, ids=repr)
def test_a_value_comes_back_as_it_was(value):
    assert repr(reopened(State(), value)) == repr(value)
    assert repr(reopened(State(), {"a": [value]})) == repr({"a": [value]})
    assert repr(reopened(ListState(), [value])) == repr([value])
    assert repr(reopened(MapState(), {"a": value})) == repr({"a": value})


def test_a_big_integer():
    assert reopened(State(), [2 ** 70, Decimal(1)]) == [2 ** 70, Decimal(1)]


def test_defaults_and_failed_tuples():
    one, many = Key(State(Decimal)), Key(MapState(default=Decimal))
    for end in (Key.ack, Key.fail, Key.ack):
        one.bolt.s += Decimal("0.10")
        many.bolt.s["a"] += Decimal("0.10")
        end(one)
        end(many)
    assert (one.stored, many.stored) == ({"__decimal": "0.20"}, {"a": {"__decimal": "0.20"}})


@dataclass
class Plan:
    since: Optional[datetime] = None  # noqa: UP007, UP045
    every: timedelta = timedelta(days=1)
    paid: dict[datetime, Decimal] = field(default_factory=dict)


def test_a_dataclass_keeps_the_zone():
    plan = reopened(State(Plan), Plan(LATE, paid={EARLY: Decimal(1)}))
    assert (repr(plan.since), plan.every, len(plan.paid)) == (repr(LATE), timedelta(days=1), 1)


def test_a_time_without_a_zone_keeps_its_stored_form():
    key = Key(State(Plan), {"since": "2026-01-01T09:00:00+01:00"})
    key.bolt.s.since += timedelta(days=1)
    key.ack()
    assert key.stored["since"] == "2026-01-02T09:00:00+01:00"


def test_the_tags_of_other_languages():
    stored = [{"__bigint": "5"}, {"__timestamp": "2026-01-01T09:00:00.123456789Z"}, {"__decimal": "mine"}]
    assert Key(State(), stored).bolt.s == [5, datetime(2026, 1, 1, 9, 0, 0, 123456, timezone.utc), {"__decimal": "mine"}]


class Summer(tzinfo):
    def utcoffset(self, at):
        return at and timedelta(hours=at.month // 6)


@pytest.mark.parametrize("value, message", [
    (Decimal("NaN"), "can't be sent|no number"), (datetime(2026, 1, 1, tzinfo=Summer()), "whose time zone can't be stored"),
    ({"__decimal": "1"}, "comes back as decimal.Decimal"),
])
def test_what_would_change_is_refused(value, message):
    with pytest.raises(StateError, match=message):
        reopened(State(), value)


def test_a_migration_gets_and_returns_decimals(sources):
    source = "from gostorm import Bolt, State\nclass B(Bolt):\n    s = State(version=2, migrate={1: lambda old: old * 2})\n"
    host = sources.task(source, "B", offer={"v": 1, "features": ["state", "migrate"]})
    host.write({"command": "migrate", "state": "s", "from": 1, "old": [{"__decimal": "1.5"}]})
    assert host.take_until("migrated")[-1]["new"] == [{"__decimal": "3.0"}]


def test_scalars_of_numpy():
    np = pytest.importorskip("numpy")
    values = [np.int64(2 ** 62), np.float32(0.5), np.float64(0.1), np.bool_(True), np.str_("a"), np.datetime64("2026-01-01T00:00:01", "ns"),
              np.timedelta64(5, "s")]
    assert reopened(State(), values) == [2 ** 62, 0.5, 0.1, True, "a", datetime(2026, 1, 1, 0, 0, 1), timedelta(seconds=5)]
    for value in (np.datetime64(1, "ns"), np.array([1, 2])):
        with pytest.raises(StateError, match="comes back as"):
            reopened(State(), value)


def test_a_pydantic_model():
    pydantic = pytest.importorskip("pydantic")
    model = pydantic.create_model("Account", total=(Decimal, pydantic.Field(Decimal(0), alias="sum")), since=(datetime, EARLY),
                                  tags=(set[str], set()), by_day=(dict[date, int], {}), url=(pydantic.HttpUrl, ...))
    value = model(sum=Decimal("1.50"), url="https://example.com", by_day={date.min: 1})
    value.since, value.tags = LATE, {"a"}
    assert repr(reopened(State(of=model), value)) == repr(value)
