"""Bolts."""
from __future__ import annotations

from gostorm.component import Component, declared_states
from gostorm.describe.durations import seconds_of
from gostorm.describe.error_rules import config_of
from gostorm.errors import StateError
from gostorm.runtime.handler import Handler

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Sequence

    from gostorm.describe.durations import Duration
    from gostorm.describe.error_rules import Errors
    from gostorm.emit import Values
    from gostorm.protocol.session import Session
    from gostorm.runtime.bolt_task import BoltTask
    from gostorm.runtime.task import Task
    from gostorm.spec import Inputs, Spec
    from gostorm.stateful.state_table import Entry
    from gostorm.tuple import Tuple

TICK_CONFIG = "topology.tick.tuple.freq.secs"
STATE_CONFIG = "gstorm.state"
TIMERS_CONFIG = "gstorm.timers"
CONCURRENCY_CONFIG = "gstorm.concurrency"
UNANCHORED_CONFIG = {"gstorm.guarantee": "at least once"}


class _Key:
    """The default of Bolt.key. It is no property, so that bolts can have an attribute of this name."""

    def __get__(self, bolt: Any, _: type) -> Any:
        if bolt is None:
            return self
        if bolt._gostorm_entry is None:
            raise AttributeError(f"{type(bolt).__name__} has a key only in process, and only if it has states")
        return bolt._gostorm_entry[0].key


class Bolt(Component):
    """A bolt. process gets a tuple. What it emits, returns or yields is anchored to that tuple. The tuple is acked when process
    returns and failed when it raises.

        class Count(Bolt):
            outputs = ["word", "n"]

            def initialize(self, conf, ctx):
                self.n = Counter()

            def process(self, tup):
                self.n[tup["word"]] += 1
                self.emit([tup["word"], self.n[tup["word"]]])

    Parameters of process that have the name of a field get its value: def process(self, word). An async process runs for up to
    `concurrency` tuples at a time; in a bolt with states, for one tuple of a key at a time, in the order of arrival.
    """

    auto_anchor = True
    auto_ack = True
    auto_fail = True
    retry_on: Errors = ()  # exceptions that mean an outage: their tuples are retried, whatever gstorm.retry.max is
    dead_letter_on: Errors = ()  # exceptions whose tuples become dead letters at once
    tick_secs: Duration | None = None  # the interval between calls of process_tick
    concurrency = 16  # the largest number of tuples that an async process handles at a time
    key: Any = _Key()  # in process, with states: the value of the field by which the bolt is grouped; a list if there are several

    _gostorm_kind = "bolt"
    _gostorm_entry: Entry | None = None  # the states of the tuple that is being handled

    @classmethod
    def spec(cls, name: str | None = None, inputs: Inputs = None, par: int | dict[str, int] | None = None,
             tasks: int | None = None, config: dict[str, Any] | None = None, args: Any = None) -> Spec:
        """Adds the bolt to a topology. name: its id; default: the name of the topology's attribute. inputs: a spec, a list of
        specs (with shuffle grouping), or a dict from specs to groupings; spec["late"] is a stream other than the default. args: a
        list of positional or a dict of keyword arguments for __init__."""
        return cls._gostorm_spec(name=name, inputs=inputs, par=par, tasks=tasks, config=config, args=args)

    def process(self, *values: Any, **fields: Any) -> Any:  # with any parameters, so that type checkers accept all overrides
        """Called for each tuple, as process(self, tup) or with the values of the fields that its parameters name. Its result is
        emitted, unless it is None or emit was called. A list or tuple holds the values of one tuple, and so does a dict with
        the names of the fields, if there are several. A generator yields several tuples. Any other result is the only value of a
        tuple."""
        raise NotImplementedError(f"{type(self).__name__} has no method process")

    def process_tick(self, tup: Tuple) -> Any:
        """Called every tick_secs, between tuples. What it emits has no anchors."""

    def process_timer(self, name: str) -> Any:
        """Called when the time of a timer has come. self.key and the states are those for which it was set. The result is emitted
        as that of process. If it raises, it is called again."""

    def timer(self, name: str, after: Duration | None) -> None:
        """Has process_timer called later, for the same key. after: seconds from the time of the tuple on; None deletes the timer.
        A timer that was set before is set anew. Only process and process_timer can use it. On an object that no gstorm runs, as
        in a unit test, the attribute timers has what was set: {"abandoned": 1800}."""
        if not self.gostorm_has_timers():
            raise StateError(f"{type(self).__name__} sets the timer {name}, and has no method process_timer")
        secs = seconds_of(after)
        if secs is not None and not secs >= 0:
            raise ValueError(f"after takes seconds, or None to delete the timer, and not {after}")
        if self._gostorm is not None:
            self._gostorm.set_timer(name, secs)  # type: ignore[attr-defined]
            return
        timers = vars(self).setdefault("timers", {})
        timers.pop(name, None)
        if secs is not None:
            timers[name] = secs

    def emit(self, values: Values, stream: str | None = None, anchors: Sequence[Any] | None = None,
             direct_task: int | None = None, need_task_ids: bool = False) -> list[int] | None:
        """Emits a tuple. values: a list, or a dict with the names of the fields. stream: default: the default stream. anchors:
        tuples or their ids, [] for none; default: the tuple that is being handled. direct_task: the only task that gets the
        tuple. need_task_ids: whether to return the tasks that got it.
        May be called from any thread; outside of the handlers' thread the default is no anchors."""
        return self._gostorm.emit(  # type: ignore[attr-defined, no-any-return]
            values, stream, anchors, direct_task, need_task_ids)

    def ack(self, tup: Tuple | str) -> None:
        """Acks a tuple. Only needed with auto_ack = False, or to ack before process returns. Only the first ack or fail of a
        tuple counts."""
        self._task.ack(tup)

    def fail(self, tup: Tuple | str) -> None:
        """Fails a tuple, so that its spout can emit it again."""
        self._task.fail(tup)

    def gostorm_origin(self) -> Any:
        """Returns the method of the user whose result is emitted, for error messages."""
        return self.process

    def gostorm_concurrency(self, session: Session) -> int:
        """Returns how many calls of an async handler may be in flight."""
        return max(1, session.config.get(CONCURRENCY_CONFIG) or self.concurrency)

    @staticmethod
    def is_tick(tup: Tuple) -> bool:
        return tup.is_tick()

    @classmethod
    def gostorm_config(cls) -> dict[str, Any]:
        ticks = {} if cls.tick_secs is None else {TICK_CONFIG: cls.tick_secs}
        states = {name: state.options() for name, state in declared_states(cls).items()}
        timers = {TIMERS_CONFIG: True} if cls.gostorm_has_timers() else {}
        unanchored = {} if cls.auto_anchor else UNANCHORED_CONFIG
        stateful = {STATE_CONFIG: states} if states or timers else {}
        return {**ticks, **stateful, **timers, **unanchored, **config_of(cls), **super().gostorm_config()}

    @classmethod
    def gostorm_has_timers(cls) -> bool:
        """Reports whether the class uses timers. Classes of streamparse can have a method of this name for something else."""
        return cls.process_timer is not Bolt.process_timer and cls._gostorm_emits_returned

    @classmethod
    def gostorm_features(cls) -> Sequence[str]:
        return ("state", "order", "evict") if declared_states(cls) or cls.gostorm_has_timers() else ()

    @classmethod
    def gostorm_missing_method(cls) -> str | None:
        return "process" if cls.process is Bolt.process else None

    @classmethod
    def gostorm_handler(cls) -> Handler:
        """Returns the handler for the class's process."""
        process = next(vars(base)["process"] for base in cls.__mro__ if "process" in vars(base))
        return Handler(process, is_method=not isinstance(process, staticmethod))

    @classmethod
    def gostorm_task(cls, session: Session) -> Task:
        is_async = cls.gostorm_handler().is_async
        if cls.gostorm_features() and is_async and (session.config.get(CONCURRENCY_CONFIG) or cls.concurrency) != 1:
            from gostorm.stateful.keyed_task import KeyedTask

            return KeyedTask(session)
        if cls.gostorm_features():
            from gostorm.stateful.state_task import StateTask

            return StateTask(session)
        if is_async:
            from gostorm.runtime.async_bolt_task import AsyncBoltTask

            return AsyncBoltTask(session)
        from gostorm.runtime.bolt_task import BoltTask

        return BoltTask(session)

    @property
    def _task(self) -> BoltTask:
        return self._gostorm  # type: ignore[return-value]
