"""Values as JSON, including those of numpy, pandas and similar packages."""
from __future__ import annotations

import datetime
import decimal
import glob
import json
import os
import sys

import pytest
from gostorm.errors import EmitError
from gostorm.protocol.wire_values import dump, load
from support import streamparse


def sent(value):
    return dump([value], ["x"])


def refused(value):
    with pytest.raises(EmitError) as caught:
        sent(value)
    return str(caught.value)


class Tensor:
    """Like a tensor of torch, which is no numpy type but has the same method."""

    dtype = "torch.float32"

    def __init__(self, *values):
        self.values = values

    def tolist(self):
        return list(self.values)


@pytest.mark.parametrize("value, text", [
    (Tensor(1.5, 2), "[1.5,2]"),
    ({"a": [Tensor(1)]}, '{"a":[[1]]}'),
    (datetime.timedelta(days=1, seconds=62.5), '"P1DT0H1M2.5S"'),
    ({datetime.date(2020, 1, 2): 1, decimal.Decimal("1.50"): 2}, '{"2020-01-02":1,"1.50":2}'),
])
def test_what_is_sent(value, text):
    assert sent(value) == text


@pytest.mark.parametrize("values", [(1, 2.5, "a"), (True, None), ("é", 10 ** 30, False), (1, 2, 3, 4), (-0.0,), ([1], {"a": None}), ({1}, "b", 1e300)])
def test_several_values(values):
    assert json.loads(f"[{dump(values, 'abcd')}]") == [list(value) if isinstance(value, set) else value for value in values]


@pytest.mark.parametrize("index", range(3))
@pytest.mark.parametrize("value", [float("nan"), float("inf"), -float("inf")])
def test_numbers_that_json_has_not(value, index):
    values = [1, "a", 2.5]
    values[index] = value
    with pytest.raises(EmitError, match=f"field {'xyz'[index]} is"):
        dump(values, "xyz")


@pytest.mark.parametrize("batch", [
    [["a"], ["b c"], [""]], [["a"]], [["a", "b"], ["c"]], [["a"], ["b", "c"]], [["a"], [1], ["b"]], [["a"], [], ["b"]], [["a"], [["b"]]],
    [["a"], [{"b": "c"}]], [['"'], ["b"]], [['"],["'], ["b"]], [["],["], ["],["]], [["a"], ["é\\"]], [[1], ["a"]], [], [["a"], [{"__b64": "YQ=="}]],
])
def test_batches_are_read_as_they_were_written(batch):
    head = {"first": 7, "comp": 'a,"batch":[["', "stream": "default", "task": 3}
    message = load(json.dumps({**head, "batch": batch}, separators=(",", ":")))
    values = [[value] if isinstance(value, str) else value for value in message.pop("batch")]
    assert (message, values) == (head, [[b"a" if value == {"__b64": "YQ=="} else value for value in each] for each in batch])


def test_what_is_refused_is_named():
    class Odd:
        def to_json(self):
            raise KeyError("no such thing")

    assert refused(Tensor(1, float("nan"))) == "field x[1] is nan, which JSON has no number for"
    assert refused({"a": [decimal.Context()]}).startswith("field x['a'][0] is of type decimal.Context, which can't be sent")
    assert refused(Odd()).endswith("Odd, which can't be sent: KeyError: 'no such thing'")
    assert refused(int) == "field x is the class int, which can't be sent"
    assert refused({(1, 2): 3}) == "field x has the key (1, 2); keys have to be strings"


@pytest.fixture
def data():
    """Imports numpy and pandas as np and pd, from the folder of scripts/setup-libraries."""
    sys.path += glob.glob(os.path.join(streamparse.LIBRARIES, "python-tools", "lib", "*", "site-packages"))
    return {"np": pytest.importorskip("numpy"), "pd": pytest.importorskip("pandas")}


DATA = {
    "np.float32(0.5)": "0.5",
    "np.int64(7)": "7",
    "np.bool_(True)": "true",
    "np.longdouble(2.5)": "2.5",
    "np.array([[1, 2]])": "[[1,2]]",
    "np.array(['2020-01-02', 'NaT'], 'datetime64[ns]')": '["2020-01-02T00:00:00.000000000",null]',
    "np.timedelta64(1500, 'ns')": '"P0DT0H0M0.0000015S"',
    "pd.Timestamp('2020-01-02', tz='UTC')": '"2020-01-02T00:00:00+00:00"',
    "[pd.NaT, pd.NA, pd.Timedelta('2s')]": '[null,null,"P0DT0H0M2S"]',
    "pd.Series([1, 2])": "[1,2]",
    "pd.DataFrame({'a': [1, 2]})": '[{"a":1},{"a":2}]',
    "{np.int64(1): {'a': np.bool_(False)}}": '{"1":{"a":false}}',
    "np.complex64(1)": "field x is of type numpy.complex64, which can't be sent: emit its parts",
    "np.array([1, np.nan])": "field x[1] is nan, which JSON has no number for",
}


@pytest.mark.parametrize("code", DATA)
def test_values_of_data_libraries(data, code):
    value = eval(code, data)
    assert (refused(value) if DATA[code].startswith("field") else sent(value)) == DATA[code]
