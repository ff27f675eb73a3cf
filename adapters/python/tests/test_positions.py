"""Spouts that say where their source is."""
from __future__ import annotations

import textwrap

import pytest
from support.host import BATCHES
from test_spout_batches import ask, values
from test_spout_batches import spout as batching_spout

OFFER = {"v": 1, "features": [*BATCHES["features"], "position"]}


def spout(sources, body, offer=OFFER, **options):
    text = f"class S(Spout):\n    outputs = ['x']\n{textwrap.indent(textwrap.dedent(body), '    ')}"
    return batching_spout(sources, text, offer=offer, **options)


COUNT = """
    at = 0
    def position(self): return self.at
    def seek(self, position): self.at = position
    def next_tuple(self):
        self.at += 1
        return self.at
"""


def seek(host, position):
    host.write({"command": "seek", "id": "", "position": position})
    return host.read()


def test_the_position_behind_the_last_tuple_comes_with_it(sources):
    host = spout(sources, COUNT)
    assert host.accepted["features"] == OFFER["features"]
    messages = ask(host, 2)
    assert (values(messages), messages[0]["position"]) == ([[1], [2]], 2)
    assert ask(host, 0) == [{"command": "sync"}]


def test_it_goes_on_where_the_host_says(sources):
    host = spout(sources, COUNT)
    assert seek(host, 7) == {"command": "sync"}
    host.command("activate")
    assert values(ask(host, 1)) == [[8]]


def test_a_spout_that_cannot_go_back_does_not_begin_elsewhere(sources):
    host = spout(sources, COUNT.replace("self.at = position", "raise ValueError('gone')"))
    host.write({"command": "seek", "id": "", "position": 7})
    assert host.status() == 1
    assert "gone" in host.messages[-1]["msg"]


def test_each_tuple_that_waits_for_its_source_holds_nothing_back(sources, gate):
    host = spout(sources, """
        at = 0
        def position(self): return {"at": self.at}
        def seek(self, position): self.at = position["at"]
        def each_tuple(self):
            for self.at in range(1, 4):
                if self.at == 3: open("go").read()
                yield [self.at]
        """)
    host.write({"command": "next", "id": "", "n": 10})
    batches = [host.read()]
    if batches[0]["position"] != {"at": 2}:  # the background thread has written between the two
        batches.append(host.read())
    assert (values(batches), batches[-1]["position"]) == ([[1], [2]], {"at": 2})
    gate()
    assert host.read() == {"command": "batch", "emits": [{"tuples": [[None, [3]]]}], "position": {"at": 3}}


def test_positions_that_cannot_be_kept(sources):
    for position, message in [("None", "S.position has returned None"), ("{0: 1}", "the position has the key 0, which comes back as text")]:
        host = spout(sources, COUNT.replace("return self.at\n    def seek", f"return {position}\n    def seek"))
        error, sync = ask(host, 1)
        assert message in error["msg"] and sync == {"command": "sync"}


def test_without_the_offer_it_is_a_spout_like_any_other(sources):
    host = spout(sources, COUNT, offer=BATCHES)
    assert ask(host, 1) == [{"command": "batch", "emits": [{"tuples": [[None, [1]]]}], "sync": True}]


@pytest.mark.parametrize("method, severity", [("position(self)", "warning"), ("seek(self, position)", "warning")])
def test_one_of_the_two_methods_alone(sources, method, severity):
    described = sources.describe(f"""
        from gostorm import Spout, Topology
        class S(Spout):
            def {method}: pass
            def next_tuple(self): pass
        class T(Topology):
            s = S.spec()
        """)
    problem, = described.topology["problems"]
    assert problem["severity"] == severity and "a spout needs both position and seek" in problem["message"]
