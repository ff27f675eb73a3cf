"""The rows of sources, and what a job takes from flows. e2e/notebook runs them with gstorm."""
import sqlite3
from collections import namedtuple
from dataclasses import dataclass

import pytest
from gostorm import DefinitionError, EmitError, Topology, collect, source, stream
from gostorm.describe.program import installed_program
from gostorm.flows import flow_steps
from gostorm.local.job import Job

Pair = namedtuple("Pair", "a b")


@dataclass
class Point:
    a: int
    b: int


@pytest.fixture(autouse=True)
def no_waiting_steps():
    yield
    flow_steps.waiting.clear()


@pytest.mark.parametrize("data, named, fields, rows", [
    (["x", "y"], "a", "a", [["x"], ["y"]]),
    ([[1, 2]], "a", "a", [[[1, 2]]]),
    ([(1, 2), [3, 4]], "ab", "ab", [[1, 2], [3, 4]]),
    ([{"a": 1}, {"b": 2}], "", "ab", [[1, None], [None, 2]]),
    ([{"a": 1, "b": 2, "c": 3}], "ba", "ba", [[2, 1]]),
    ([{"a": 1, "b": 2}], "b", "b", [[2]]),
    ([{"a": 1}], "e", "e", [[{"a": 1}]]),
    ([Pair(1, 2)], "", "ab", [[1, 2]]),
    ([Pair(1, 2)], "xy", "xy", [[1, 2]]),
    ([Point(1, 2)], "ba", "ba", [[2, 1]]),
    ({"k": 1}.items(), "ab", "ab", [["k", 1]]),
    (lambda: iter([7]), "a", "a", [[7]]),
    ([], "a", "a", []),
])
def test_rows_become_values(data, named, fields, rows):
    made = source(data, *named).rows
    assert (made.fields, list(made)) == (list(fields), rows)


def test_a_cursor_has_its_columns_as_fields():
    made = source(sqlite3.connect(":memory:").execute("SELECT 1 a, 2 b")).rows
    assert (made.fields, list(made)) == (["a", "b"], [[1, 2]])


@pytest.mark.parametrize("arguments, message", [
    (["a.csv"], "not a string"), ([{"a": [1]}], "not a dict"), ([3, "n"], "takes an iterable"), ([[1]], "name the fields"),
    ([iter([{"a": 1}])], "name the fields"), ([[1], ["a", "b"]], "are strings"),
])
def test_what_is_no_source(arguments, message):
    with pytest.raises(DefinitionError, match=message):
        source(*arguments)


@pytest.mark.parametrize("row, message", [
    ([1], "does not have one value for each"), ("xy", "does not have one value for each"), (None, "does not have one value"),
    ({"a": 1}, "has no key 'b'"),
])
def test_a_bad_row_is_named(row, message):
    with pytest.raises(EmitError, match=f"row 2 of the source {message}"):
        list(source([[1, 2], row], "a", "b").rows)


def test_an_iterator_is_not_read_twice():
    spec = source(iter([1]), "n")
    list(spec.rows)
    with pytest.raises(DefinitionError, match="an earlier run has read the source"):
        collect(stream(spec))


def test_a_job_has_the_steps_that_its_flow_depends_on():
    numbers = stream(source([1], "n"))
    numbers.peek(print)
    wanted = numbers.filter(bool).parallelism(2)
    assert [step.kind for step in Job(None, wanted).steps] == ["stream", "filter", "parallelism"]

    class Later(Topology):
        pass

    assert Later.gostorm_steps == []


def test_an_unknown_component_is_an_error():
    class Numbers(Topology):
        numbers = source([1], "n")
        stream(numbers).filter(bool).name("true")

    with pytest.raises(DefinitionError, match="there is no component or flow 'false': Numbers has numbers, true"):
        collect(Numbers, "false")


def test_the_program_of_a_wheel_is_found_by_its_record(sources):
    program = sources.write("bin/gstorm", "")
    sources.write("lib/site/gostorm-1.0.dist-info/RECORD", "gostorm/bolt.py,,\n../../bin/gstorm,,\n")
    assert installed_program(f"{sources.folder}/lib/site", "1.0") == program
    assert installed_program(f"{sources.folder}/lib/site", "2.0") is None
