"""A name that is only imported for type checkers costs no other annotation its type."""
import sys
import types

import pytest
from gostorm.describe.sql_functions import _array_parameters
from gostorm.field_types.declarations import declared_types, parameter_types, result_types

SOURCE = """
from dataclasses import dataclass
from decimal import Decimal
from typing import TYPE_CHECKING, NamedTuple, TypedDict

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence
    import numpy
    from shop import Client

def step(price: Decimal, client: Client | None) -> Iterator[Decimal]: ...

def vectorized(names, prices: numpy.ndarray): ...

@dataclass
class Data:
    price: Decimal
    fees: Sequence[Decimal]
    client: Client

class Named(NamedTuple):
    price: Decimal
    fees: Sequence[Decimal]
    client: Client

class Typed(TypedDict):
    price: Decimal
    fees: Sequence[Decimal]
    client: Client
"""


@pytest.fixture
def job(monkeypatch):
    module = types.ModuleType("job")
    monkeypatch.setitem(sys.modules, "job", module)
    exec(SOURCE if sys.version_info >= (3, 14) else "from __future__ import annotations" + SOURCE, vars(module))
    return module


def test_functions(job):
    assert parameter_types(job.step, ["price", "client"]) == {"price": "DECIMAL"}
    assert result_types(job.step, ["fee"], is_many=True) == {"fee": "DECIMAL"}
    assert _array_parameters(job.vectorized) == [1]


@pytest.mark.parametrize("name", ["Data", "Named", "Typed"])
def test_records(job, name):
    assert declared_types(getattr(job, name)) == {"price": "DECIMAL", "fees": {"array": "DECIMAL"}, "client": "ANY"}
