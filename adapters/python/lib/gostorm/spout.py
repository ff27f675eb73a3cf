"""Spouts."""
from __future__ import annotations

from gostorm.component import Component

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Sequence

    from gostorm.describe.durations import Duration
    from gostorm.emit import Values
    from gostorm.protocol.session import Session
    from gostorm.runtime.spout_task import SpoutTask
    from gostorm.runtime.task import Task
    from gostorm.spec import Spec

TIME_CONFIG = "gstorm.time.field"
LAG_CONFIG = "gstorm.time.lag.secs"
POSITIONS_CONFIG = "gstorm.positions"


def position_methods(component: type[Any]) -> list[str]:
    """Returns which of the methods position and seek a spout's class has. A spout of streamparse may have them for itself."""
    if not issubclass(component, Spout) or not component._gostorm_emits_returned:
        return []
    return [name for name in ("position", "seek") if callable(getattr(component, name, None))]


class Spout(Component):
    """A spout. next_tuple is called repeatedly, and emits or returns the next tuple.

        class Lines(Spout):
            outputs = ["line"]

            def initialize(self, conf, ctx):
                self.lines = open(conf["file"])

            def next_tuple(self):
                self.emit([next(self.lines)])          # StopIteration: the spout has finished

    Or each_tuple yields all tuples. The spout has finished when it returns:

            def each_tuple(self):
                for line in self.lines:
                    yield [line]

    With two more methods, the next process or run goes on where this one has ended, and each tuple is handled once:

            def position(self):                        # any JSON value: where the source is, behind the last emitted tuple
                return self.lines.tell()

            def seek(self, position):                  # called before activate, if there was a position
                self.lines.seek(position)
    """

    event_time: str | None = None  # the field that has the time of a tuple; None: the time of its emission
    event_lag: Duration = 0  # how many seconds older than the latest tuple before it a tuple may be

    _gostorm_kind = "spout"

    @classmethod
    def spec(cls, name: str | None = None, par: int | dict[str, int] | None = None, tasks: int | None = None,
             config: dict[str, Any] | None = None, args: Any = None) -> Spec:
        """Adds the spout to a topology. name: its id; default: the name of the topology's attribute. args: a list of positional
        or a dict of keyword arguments for __init__."""
        return cls._gostorm_spec(name=name, par=par, tasks=tasks, config=config, args=args)

    def next_tuple(self) -> Any:
        """Emits the next tuple, or nothing. Its result is emitted, unless it is None or emit was called: a list or tuple is the
        values of one tuple, anything else is its only value. It must not wait; gstorm waits between calls. It raises
        StopIteration when the spout has finished. The run ends when all tuples are handled."""
        return self._gostorm.next_of_each()  # type: ignore[attr-defined]

    def each_tuple(self) -> Any:
        """Yields tuples: their values, or an Emit for a tuple with an id. Used if next_tuple isn't defined."""
        raise NotImplementedError(f"{type(self).__name__} has neither next_tuple nor each_tuple")

    @classmethod
    def gostorm_config(cls) -> dict[str, Any]:
        times = {} if cls.event_time is None else {TIME_CONFIG: cls.event_time, LAG_CONFIG: cls.event_lag}
        positions = {POSITIONS_CONFIG: True} if cls.gostorm_features() else {}
        return {**times, **positions, **super().gostorm_config()}

    @classmethod
    def gostorm_features(cls) -> Sequence[str]:
        return ("position",) if len(position_methods(cls)) == 2 else ()

    def ack(self, tup_id: Any) -> Any:
        """Called when the tuple with this id, and all tuples that bolts made of it, were handled. tup_id: the object passed to
        emit."""

    def fail(self, tup_id: Any) -> Any:
        """Called when the tuple with this id, or a tuple that a bolt made of it, has failed or timed out."""

    def activate(self) -> Any:
        """Called before the first next_tuple, and when a deactivated topology is activated."""

    def deactivate(self) -> Any:
        """Called when the topology is deactivated."""

    def emit(self, values: Values, tup_id: Any = None, stream: str | None = None, direct_task: int | None = None,
             need_task_ids: bool = False) -> list[int] | None:
        """Emits a tuple. values: a list, or a dict with the names of the fields. tup_id: any object; with it the tuple is
        tracked, and ack or fail is called later. stream: default: the default stream. direct_task: the only task that gets the
        tuple. need_task_ids: whether to return the tasks that got it. May be called from any thread."""
        return self._gostorm.emit(  # type: ignore[attr-defined, no-any-return]
            values, tup_id, stream, direct_task, need_task_ids)

    def finish(self) -> None:
        """Reports that the spout has finished: the run can end when all tuples are handled. next_tuple is called again only after
        a tuple has failed. Raising StopIteration in next_tuple has the same effect."""
        self._task.finish()

    @classmethod
    def gostorm_missing_method(cls) -> str | None:
        has_one = cls.next_tuple is not Spout.next_tuple or cls.each_tuple is not Spout.each_tuple
        return None if has_one else "next_tuple"

    @classmethod
    def gostorm_task(cls, session: Session) -> Task:
        from gostorm.runtime.spout_task import SpoutTask

        return SpoutTask(session)

    @property
    def _task(self) -> SpoutTask:
        return self._gostorm  # type: ignore[return-value]
