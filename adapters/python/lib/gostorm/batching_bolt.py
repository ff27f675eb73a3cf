"""Bolts that handle many tuples at once."""
from __future__ import annotations

from gostorm.bolt import Bolt
from gostorm.describe.durations import seconds_of
from gostorm.errors import DefinitionError

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Hashable, Sequence

    from gostorm.describe.durations import Duration
    from gostorm.protocol.session import Session
    from gostorm.runtime.batch_task import BatchTask
    from gostorm.runtime.handler import Handler
    from gostorm.runtime.task import Task
    from gostorm.tuple import Tuple


class BatchingBolt(Bolt):
    """A bolt that collects tuples between ticks. process_batch gets the tuples that have the same group key. What it emits is
    anchored to all of them. They are acked when it returns and failed when it raises; other groups are not affected. Tuples that
    are left when the input ends are processed then.

        class Insert(BatchingBolt):
            tick_secs = 1

            def group_key(self, tup):
                return tup["table"]

            def process_batch(self, key, tups):
                self.db.insert(key, [tup["row"] for tup in tups])

    For a model, set max_batch_size and max_wait_secs: a group is processed as soon as it is full, or has waited that long.

    With states, a group is the tuples of one key of the bolt's grouping, and process_batch has the states of that key.
    """

    tick_secs: Duration | None = 1
    ticks_between_batches = 1  # batches are processed each time that this many ticks have come
    max_batch_size: int | None = None  # a group is processed as soon as it has this many tuples
    max_wait_secs: Duration | None = None  # a group is processed at most this long after its first tuple, instead of at ticks

    _gostorm_extra_ticks = 0
    _gostorm_gets_batches = True
    _gostorm_timeout_advice = ", or limit the batch with max_batch_size"

    def group_key(self, tup: Tuple) -> Hashable:
        """Returns the key of a tuple's group."""
        return None

    def process_batch(self, key: Any, tups: list[Tuple]) -> Any:
        """Called with the tuples of each group, in their order. What it returns is emitted as in Bolt.process, so a list
        holds the values of one tuple. For several tuples, yield each one, or return a list of dicts with the names of the
        fields."""
        raise NotImplementedError(f"{type(self).__name__} has no method process_batch")

    def process_batches(self) -> None:
        """Processes all collected tuples now."""
        self._batch_task.process_batches()

    @classmethod
    def gostorm_config(cls) -> dict[str, Any]:
        size, wait = cls.max_batch_size, seconds_of(cls.max_wait_secs)
        if size is not None and not (type(size) is int and size > 0):
            raise DefinitionError(f"max_batch_size of {cls.__name__} has to be an integer of at least 1, it is {size!r}")
        if wait is not None and not (isinstance(wait, (int, float)) and 0 < wait < float("inf")):
            raise DefinitionError(f"max_wait_secs of {cls.__name__} has to be a number of seconds above 0, it is {wait!r}")
        return super().gostorm_config()

    @classmethod
    def gostorm_features(cls) -> Sequence[str]:
        return super().gostorm_features() or ("flush",)

    @classmethod
    def gostorm_declarations(cls) -> Sequence[str]:
        return ("batching",)

    @classmethod
    def gostorm_missing_method(cls) -> str | None:
        return "process_batch" if cls.process_batch is BatchingBolt.process_batch else None

    @classmethod
    def gostorm_handler(cls) -> Handler:
        from gostorm.runtime.handler import Handler

        return Handler(Bolt.process, is_method=True)

    @classmethod
    def gostorm_task(cls, session: Session) -> Task:
        if "state" in cls.gostorm_features():
            from gostorm.stateful.keyed_batch_task import KeyedBatchTask

            return KeyedBatchTask(session)
        from gostorm.runtime.batch_task import BatchTask

        return BatchTask(session)

    @property
    def _batch_task(self) -> BatchTask:
        return self._gostorm  # type: ignore[return-value]


class TicklessBatchingBolt(BatchingBolt):
    """A BatchingBolt without ticks. It processes batches every secs_between_batches."""

    tick_secs = None
    secs_between_batches: Duration = 2

    @classmethod
    def gostorm_task(cls, session: Session) -> Task:
        if "state" in cls.gostorm_features():
            return super().gostorm_task(session)
        from gostorm.runtime.batch_task import TimedBatchTask

        return TimedBatchTask(session)
