"""Lazy imports and frozendict mean the same as imports and dict."""
import builtins
import json
import runpy
import sys
from datetime import date
from decimal import Decimal

import pytest
from gostorm.field_types.annotations import Hint
from gostorm.field_types.tags import tagged_decimals
from gostorm.flows.code_digest import described_code
from gostorm.protocol.wire_values import dump

pytestmark = pytest.mark.skipif(sys.version_info < (3, 15), reason="they exist since Python 3.15")


def test_an_annotation_has_the_type_of_a_lazy_import(tmp_path, monkeypatch):
    (tmp_path / "lazy_money.py").write_text("from decimal import Decimal as Money")  # a module that is loaded is not imported lazily
    monkeypatch.syspath_prepend(tmp_path)
    module = {}
    exec("lazy from lazy_money import Money", module)
    assert Hint("Money", module).field_type(False) == "DECIMAL"


@pytest.mark.parametrize("imports, use, helper", [
    ("lazy from rates import rate", "rate()", "def rate(): return {}"),
    ("lazy import rates", "rates.RATE", "RATE = {}"),
    ("from rates import RATES", "RATES['eur']", "RATES = frozendict(eur={})"),
])
def test_an_edit_of_what_a_step_names_changes_its_digest(tmp_path, monkeypatch, imports, use, helper):
    def digest(folder, rate):
        folder.mkdir()
        (folder / "rates.py").write_text(helper.format(rate))
        (folder / "job.py").write_text(f"{imports}\nlazy import not_installed\ndef step(n): return n * {use} or not_installed\n")
        monkeypatch.syspath_prepend(folder)
        try:
            return described_code(runpy.run_path(str(folder / "job.py"))["step"])["code"]
        finally:
            sys.modules.pop("rates", None)

    assert digest(tmp_path / "a", 2) == digest(tmp_path / "b", 2) != digest(tmp_path / "c", 3)


def test_a_frozendict_is_sent_as_a_dict():
    assert tagged_decimals(builtins.frozendict(price=Decimal("9.50"))) == {"price": {"__decimal": "9.50"}}
    assert json.loads(dump([builtins.frozendict({date(2027, 1, 2): 1})], ["days"])) == {"2027-01-02": 1}
