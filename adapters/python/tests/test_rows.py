"""Dicts as tuples, and the size, wait and results of batches."""
from __future__ import annotations

import json

import pytest
from support.host import BATCHES, acks, emits, fails
from test_keyed import keeper_of


def task(sources, base, body, fields=("word", "n"), **options):
    inputs = '["source"]' if "Bolt" in base else ""
    source = f"""
from collections import defaultdict
from gostorm import BatchingBolt, Bolt, Emit, ReliableSpout, TicklessBatchingBolt, Topology
class C({base}):
{chr(10).join("    " + line for line in body.splitlines())}
class T(Topology):
    c = C.spec({inputs and "inputs=" + inputs})
"""
    return sources.task(source, "c", inputs={"source": ["word"]} if inputs else {},
                        outputs={"default": list(fields), "other": ["a", "b"]}, **{"offer": BATCHES, **options})


def rows(messages):
    return [each[1] for message in messages for each in emits(message)]


def said(host, command):
    return [message["msg"] for message in host.messages if message.get("command") == command]


@pytest.mark.parametrize("process", [
    "def process(self, word): return {'n': 1, 'word': word}",
    "def process(self, word): yield {'n': 1, 'word': word}",
    "def process(self, word): self.emit({'n': 1, 'word': word})",
    "def process(self, word): return Emit({'b': 1, 'a': word}, stream='other')",
    "async def process(self, word): return {'n': 1, 'word': word}",
])
def test_a_dict_with_the_names_of_the_fields_is_a_tuple(sources, process):
    host = task(sources, "Bolt", process)
    host.batch(1, ["a"])
    assert rows(host.settled(1)) == [["a", 1]]


@pytest.mark.parametrize("row, mistake", [
    ("{'wrod': 'a', 'n': 1}", "lacks word and has the unknown key 'wrod', did you mean word?"),
    ("{'word': 'a', 'n': 1, 3: 4}", "has the unknown key 3"),
    ("defaultdict(int, word='a')", "lacks n"),
])
def test_other_keys_fail_the_tuple(sources, row, mistake):
    host = task(sources, "Bolt", f"def process(self, word): return {row}")
    host.batch(1, ["a"])
    messages = host.settled(1)
    assert (rows(messages), [id for message in messages for id in fails(message)]) == ([], [1])
    assert f"a dict needs exactly the keys word, n, and this one {mistake}" in said(host, "error")[0]


def test_a_dict_stays_the_value_of_an_only_field(sources):
    host = task(sources, "Bolt", "def process(self, word):\n    yield from [{'a': 1}, {'x': 2}, {'x': 3}, [{'x': 4}], Emit({'x': 5})]", ["x"])
    host.batch(1, ["a"])
    assert rows(host.settled(1)) == [[{"a": 1}], [{"x": 2}], [{"x": 3}], [{"x": 4}], [5]]
    assert sum("is the value of that field" in text for text in said(host, "log")) == 1


def test_a_spout_replays_a_dict_as_it_was(sources):
    body = "def each_tuple(self):\n    row = {}\n    for n in range(2):\n        row.update(n=n, word='a')\n        yield row"
    host = task(sources, "ReliableSpout", body, offer=None)
    [(first, id)], [(second, _)] = host.next(), host.next()
    host.command("fail", id)
    assert [first, second, host.next()[0][0]] == [["a", 0], ["a", 1], ["a", 0]]


def test_a_step_of_a_flow_may_return_a_dict(sources):
    source = """
from gostorm import Builtin, Topology, stream
class T(Topology):
    stream(Builtin.spec("generate")).map(lambda word: {"n": 1, word: word}, "word", "n")
"""
    _, step = sources.describe(source).topology["steps"]
    plan = {"last": step["key"], "steps": [{"source": "source", "emits": ["word", "n"]}]}
    host = sources.task(source, "generate.map_word_n", inputs={"source": ["word"]}, outputs={"default": ["word", "n"]}, offer=BATCHES,
                        env={"GSTORM_STEPS": json.dumps(plan)})
    host.batch(1, ["word"], ["zzz"])
    assert rows(host.settled(1, 2)) == [["word", 1]]
    assert "map: a dict needs exactly the keys word, n, and this one lacks word and has the unknown key 'zzz'" in said(host, "error")[0]


SIZES = "def group_key(self, tup): return tup.word\ndef process_batch(self, key, tups): return [key, len(tups)]\n"


def test_a_full_batch_does_not_wait_and_ticks_do_not_cut_the_wait_short(sources):
    host = task(sources, "BatchingBolt", SIZES + "max_batch_size, max_wait_secs = 2, 3600")
    host.batch(1, ["a"], ["b"], ["a"], ["a"], ["a"], ["a"])
    assert rows(host.settled(1, 3, 4, 5)) == [["a", 2], ["a", 2]]
    host.tick()
    host.batch(9, ["b"])
    assert rows(host.settled(2, 9)) == [["b", 2]]
    assert host.finish() == 0
    assert (rows(host.messages[-1:]), acks(host.messages[-1])) == ([["a", 1]], [6])


@pytest.mark.parametrize("base", ["BatchingBolt", "TicklessBatchingBolt"])
def test_a_batch_is_processed_after_its_longest_wait(sources, base):
    host = task(sources, base, SIZES + "max_batch_size, max_wait_secs, secs_between_batches = 9, 0.01, 3600")
    host.batch(1, ["a"], ["b"])
    assert rows(host.settled(1, 2)) == [["a", 1], ["b", 1]]


def test_size_and_wait_with_state(sources):
    keeper = keeper_of(sources, """
    total = State(int)
    max_batch_size, max_wait_secs = 2, 0.01
    def process_batch(self, key, tups):
        from gostorm import Emit
        self.total += len(tups)
        return [Emit([self.total])]
""", base="BatchingBolt")
    keeper.give(*[["ann", 1]] * 5)
    assert keeper.emitted == [[2], [4], [5]]


@pytest.mark.parametrize("setting, message", [
    ("max_batch_size = 0", "max_batch_size of C has to be an integer of at least 1, it is 0"),
    ("max_wait_secs = '1s'", "max_wait_secs of C has to be a number of seconds above 0, it is '1s'"),
])
def test_limits_are_checked(sources, setting, message):
    described = sources.describe(f"""
from gostorm import BatchingBolt, Topology
class C(BatchingBolt):
    {setting}
    def process_batch(self, key, tups): pass
class T(Topology):
    c = C.spec(inputs=["source"])
""")
    assert [problem["message"] for problem in described.problems] == [message]


@pytest.mark.parametrize("result, size, expected, command, text", [
    ("[{'word': t.word, 'n': 1} for t in tups]", 2, [["a", 1]] * 2, None, ""),
    ("[{'word': t.word, 'n': 1} for t in tups]", 3, [["a", 1]] * 3, None, ""),
    ("[]", 1, [], None, ""),
    ("[[t.word for t in tups], len(tups)]", 2, [[["a", "a"], 2]], None, ""),
    ("[[t.word, 1] for t in tups]", 3, [], "error", "has returned a list of 3 rows, but a list is one tuple"),
    ("[[t.word, 1] for t in tups]", 2, [[["a", 1], ["a", 1]]], "log", "looks like a list of rows"),
])
def test_a_list_of_rows_is_never_one_tuple_in_silence(sources, result, size, expected, command, text):
    host = task(sources, "BatchingBolt", f"max_batch_size = {size}\ndef process_batch(self, key, tups): return {result}")
    host.batch(1, *[["a"]] * size)
    assert rows(host.settled(*range(1, size + 1))) == expected
    reports = [(message["command"], text in message["msg"]) for message in host.messages if "msg" in message]
    assert reports == ([(command, True)] if command else [])
