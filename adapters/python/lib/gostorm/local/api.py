"""Runs topologies and returns their results."""
from __future__ import annotations

import weakref
from typing import Any, Iterator

from gostorm.describe.durations import seconds_of
from gostorm.errors import DefinitionError
from gostorm.flow import Flow
from gostorm.local.job import Job, output_of
from gostorm.local.run import Run
from gostorm.topology import Topology

TYPE_CHECKING = False
if TYPE_CHECKING:
    from gostorm.describe.durations import Duration
    from gostorm.spec import Spec
    from gostorm.stream import StreamId


def results(target: Flow | type[Topology], of: str | Flow | Spec | StreamId | None = None, *,
            seconds: Duration | None = None, config: dict[str, Any] | None = None) -> Results:
    """Starts a flow or a topology, and returns an iterator over its tuples, each as a dict.

        for row in results(stream(source(events, "user")).group_by("user").count()):
            print(row["user"], row["count"])

    of: for a topology, the id or attribute whose tuples are returned, or a stream such as Job.parse["rejected"]. seconds: the
    time after which the spouts stop; default: when they have finished. config: overrides the topology's configuration.

    Functions and classes may be defined anywhere, also in a notebook. They run in other processes, with copies of the variables
    that they use. Raises DefinitionError if one can't be sent there, and RunError if gstorm can't be started.
    """
    if isinstance(target, Flow) and of is None:
        job = Job(None, target)
    elif isinstance(target, type) and issubclass(target, Topology):
        job = Job(target, output_of(target, of))
    else:
        raise DefinitionError(f'expected a flow, or a topology and a component, such as (WordCount, "count"), not {target!r}')
    job.config = {**job.config, **(config or {})}
    return Results(Run(job, seconds_of(seconds)))


def collect(target: Flow | type[Topology], of: str | Flow | Spec | StreamId | None = None, *,
            seconds: Duration | None = None, config: dict[str, Any] | None = None) -> list[dict[str, Any]]:
    """Runs a flow or a topology to its end, and returns its tuples as a list of dicts. See results for the arguments, and Results
    for the exceptions."""
    with results(target, of, seconds=seconds, config=config) as rows:
        return list(rows)


class Results(Iterator[dict[str, Any]]):
    """The tuples of a run. The run pauses while they are not taken.

    The first error of a component raises RunError, and an exception of a source's iterable is raised as it is. Any exception,
    also KeyboardInterrupt, aborts the run. So do close, the end of a with statement, and dropping the iterator.
    """

    def __init__(self, run: Run) -> None:
        self._run = run
        self._ready: list[dict[str, Any]] = []  # the next one last
        self._close = weakref.finalize(self, run.close)  # also called when Python exits

    def __next__(self) -> dict[str, Any]:
        if not self._ready and self._close.alive:
            try:
                self._ready = self._run.take()[::-1]
            finally:
                if not self._ready:
                    self.close()
        if not self._ready:
            raise StopIteration
        return self._ready.pop()

    def close(self) -> None:
        """Aborts the run unless it has ended. Returns when its processes have ended."""
        self._ready = []
        self._close()

    def __enter__(self) -> Results:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


def run_without_file(topology: type[Topology], seconds: float | None) -> None:
    """Runs a topology as `gstorm run` does: errors are logged, and failed tuples are replayed. The first interrupt drains the
    run, and the second aborts it. Raises RunError if the run fails."""
    run = Run(Job(topology, None), seconds)
    try:
        run.take()
    except KeyboardInterrupt:
        run.drain()
        run.take()
    finally:
        run.close()
