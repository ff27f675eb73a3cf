"""Runs topologies in tests, with any test framework.

    from gostorm.testing import complete_topology
    from word_count import WordCount

    done = complete_topology(WordCount, mock={"lines": [["to be"], ["or not to be"]]})
    done["split"]       # [["to"], ["be"], ["or"], ...]
    done.acked          # 2

A Harness drives a topology step by step instead, and moves its time:

    with Harness(Alerts) as h:
        h.send("rides", [1, "start", 0])
        h.advance_watermark(7201)
        assert h["long_rides"] == [[1]]

The topology runs as with gstorm run, in processes of its own. The program gstorm has to be on the PATH, or named by the
environment variable GSTORM.
"""
from __future__ import annotations

import json
import os
import subprocess

from gostorm.describe.durations import seconds_of
from gostorm.describe.program import find_program
from gostorm.harness import ComponentError, ComponentFailed, DeadLetter, Failed, Harness, place_of
from gostorm.protocol.wire_values import text_of

__all__ = ["Completion", "ComponentError", "ComponentFailed", "DeadLetter", "Failed", "Harness", "complete_topology"]

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Sequence, Union

    from gostorm.describe.durations import Duration
    from gostorm.topology import Topology

    Mock = dict[str, Union[Sequence[Sequence[Any]], dict[str, Sequence[Sequence[Any]]]]]


def complete_topology(topology: type[Topology] | str | os.PathLike[str], mock: Mock | None = None, args: Sequence[Any] = (),
                      timeout: Duration | None = None) -> Completion:
    """Runs a topology and returns what it emitted. A spout in mock emits the given tuples instead of its own, each once; failed
    tuples are not emitted again. mock: {spout id: tuples} or {spout id: {stream: tuples}}. topology: its class, or the path of
    its file. args: sys.argv of the file, without the file's name. timeout: seconds after which the other spouts are stopped.
    Raises Failed."""
    gstorm = find_program()
    command = [gstorm, "complete", *place_of(topology), "--mock", "-"]
    if timeout is not None:
        command += ["--for", f"{seconds_of(timeout)}s"]
    command += ["--", *map(str, args)]
    tuples = text_of(mock or {}, lambda: "mock")
    try:
        done = subprocess.run(command, input=tuples, capture_output=True, encoding="utf-8", errors="replace")
    except FileNotFoundError:
        raise Failed(f"there is no program {gstorm}: install gstorm, or set GSTORM to its path") from None
    if not done.stdout:
        raise Failed(done.stderr.strip())
    return Completion(json.loads(done.stdout), done.stderr, done.returncode == 0)


class Completion:
    """The results of a topology.

    log: everything that gstorm wrote to stderr: output of the components, log lines and errors. success: whether the topology ran
    to its end. acked: the number of the spouts' tuples that were handled. failed: the number that failed or timed out. errors:
    the messages of the errors that components reported.
    """

    def __init__(self, result: dict[str, Any], log: str, success: bool) -> None:
        trees = result["trees"]
        self.log = log
        self.success = success
        self.acked: int = trees["acked"]
        self.failed: int = trees["failed"] + trees["timed_out"]
        self.errors: list[str] = [error["message"] for error in result["errors"]]
        self._emitted = result["emitted"]
        self._streams: dict[str, list[str]] | None = result.get("streams")  # an older gstorm doesn't list them

    def emitted(self, component: str, stream: str = "default") -> list[list[Any]]:
        """Returns the tuples that a component emitted on a stream, each as a list of its values, in the order of the emits. If
        the component has several tasks, the order of their tuples is random. Raises KeyError if the topology has no such
        component or stream."""
        if self._streams is not None:
            if component not in self._streams:
                raise KeyError(f'the topology has no component "{component}" (its components: {", ".join(self._streams)})')
            if stream not in self._streams[component]:
                streams = ", ".join(self._streams[component])
                raise KeyError(f'component "{component}" has no stream "{stream}" (its streams: {streams})')
        return self._emitted.get(component, {}).get(stream, [])  # type: ignore[no-any-return]

    def __getitem__(self, component: str) -> list[list[Any]]:
        """Returns the tuples that a component emitted on its default stream."""
        return self.emitted(component)
