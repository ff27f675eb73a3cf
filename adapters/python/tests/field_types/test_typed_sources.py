"""The types that a source finds in its data."""
from __future__ import annotations

from datetime import datetime, timedelta
from decimal import Decimal

import pytest
from gostorm import DefinitionError, source

ROWS = [{"price": None, "at": datetime(2026, 1, 1), "n": 1, "mixed": Decimal(1)},
        {"price": Decimal("1.5"), "at": None, "n": 2, "mixed": "a"}]


def types_of(data, *fields, **options):
    return source(data, *fields, **options).outputs["default"].to_dict().get("types")


@pytest.mark.parametrize("types, found", [
    (None, {"price": "DECIMAL"}), (True, {"price": "DECIMAL", "at": "TIMESTAMP"}), (False, None),
    ({"n": "INT"}, {"price": "DECIMAL", "n": "INT"}), ({"price": None}, None),
])
def test_decimals_have_their_type_and_times_on_request(types, found):
    assert types_of(ROWS, types=types) == found


def test_an_iterator_is_not_read_for_its_types():
    rows = iter(ROWS)
    assert types_of(rows, "price", "at") is None
    with pytest.raises(DefinitionError, match="types are only known for a data frame or a list"):
        source(rows, "price", types=True)
    assert list(rows) == ROWS


def test_a_type_for_an_unknown_field():
    with pytest.raises(DefinitionError, match="types has cost, which is no field"):
        source(ROWS, types={"cost": Decimal})


@pytest.mark.parametrize("package", ["pandas", "polars"])
def test_data_frames(package):
    frame = pytest.importorskip(package).DataFrame(
        {"price": [None, Decimal("1.5")], "at": [None, datetime(2026, 1, 1)], "wait": [timedelta(1), None], "x": [1.5, None]})
    assert types_of(frame, types=True) == {"price": "DECIMAL", "at": "TIMESTAMP", "wait": "INTERVAL"}
