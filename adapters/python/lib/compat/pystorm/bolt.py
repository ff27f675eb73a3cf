"""pystorm's bolts."""
from __future__ import annotations

import os
import signal
import sys
import threading
import time
from collections import defaultdict

import gostorm
from gostorm.bolt import TICK_CONFIG

from pystorm.component import Component, Tuple
from pystorm.gstorm_link import BoltLink, link_of
from pystorm.tuple import values_type

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Hashable, Sequence

__all__ = ["BatchingBolt", "Bolt", "TicklessBatchingBolt", "Tuple"]

# Attributes of old versions, with their current names.
_OLD_NAMES = {
    "AUTO_ANCHOR": "auto_anchor", "AUTO_ACK": "auto_ack", "AUTO_FAIL": "auto_fail",
    "SECS_BETWEEN_BATCHES": "secs_between_batches",
}


class Bolt(Component, gostorm.Bolt):
    """A bolt. process gets each tuple. The tuple is acked when process returns and failed when it raises."""

    auto_anchor = True
    auto_ack = True
    auto_fail = True

    _current_tups: list[Tuple] = []  # the anchors of emits

    def __init_subclass__(cls, **options: Any) -> None:
        super().__init_subclass__(**options)
        for old, new in _OLD_NAMES.items():
            if old in vars(cls):
                setattr(cls, new, vars(cls)[old])

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self._source_tuple_types: dict[str, dict[str, Any]] = defaultdict(dict)

    @staticmethod
    def is_tick(tup: Tuple) -> bool:  # type: ignore[override]
        return bool(tup.component == "__system" and tup.stream == "__tick")

    def process(self, tup: Tuple) -> Any:
        raise NotImplementedError

    def process_tick(self, tup: Tuple) -> Any:  # type: ignore[override]
        """Called for ticks, if the configuration asks for them."""

    def read_tuple(self) -> Tuple:
        """Returns the next tuple, tick or heartbeat."""
        command = self.read_command()
        source, stream, values = command["comp"], command["stream"], command["tuple"]
        made = self._source_tuple_types[source].get(stream)
        named = made(*values) if made is not None and len(made._fields) == len(values) else tuple(values)
        return Tuple(command["id"], source, stream, command["task"], named)

    def emit(self, tup: Sequence[Any], stream: str | None = None, anchors: Sequence[Any] | None = None,  # type: ignore[override]
             direct_task: int | None = None, need_task_ids: bool = False) -> list[int] | None:
        """Emits a tuple. anchors: tuples or their ids; default: the tuple that is being handled. Returns the tasks that got it if
        need_task_ids is set."""
        if anchors is None:
            anchors = self._current_tups if self.auto_anchor else []
        ids = [anchor.id if isinstance(anchor, Tuple) else anchor for anchor in anchors]
        return super().emit(tup, stream=stream, anchors=ids, direct_task=direct_task, need_task_ids=need_task_ids)

    def emit_many(self, tuples: Sequence[Sequence[Any]], stream: str | None = None, anchors: Sequence[Any] | None = None,
                  direct_task: int | None = None, need_task_ids: bool = False) -> list[list[int] | None]:
        """Emits several tuples. streamparse had this method until version 2."""
        return [self.emit(tup, stream=stream, anchors=anchors, direct_task=direct_task, need_task_ids=need_task_ids)
                for tup in tuples]

    def ack(self, tup: Tuple | str) -> None:  # type: ignore[override]
        """Acks a tuple, which may be given by its id."""
        self.send_message({"command": "ack", "id": tup.id if isinstance(tup, Tuple) else tup})

    def fail(self, tup: Tuple | str) -> None:  # type: ignore[override]
        """Fails a tuple, which may be given by its id."""
        self.send_message({"command": "fail", "id": tup.id if isinstance(tup, Tuple) else tup})

    def batch_interval(self, conf: dict[str, Any]) -> float | None:
        """Returns how often batches are processed without ticks; None if they need ticks."""
        return None

    def finish_batches(self) -> None:
        """Called at the end of the input. Only under gstorm."""

    def _setup_component(self, storm_conf: dict[str, Any], context: dict[str, Any]) -> None:
        super()._setup_component(storm_conf, context)
        for source, streams in (context.get("source->stream->fields") or {}).items():
            for stream, fields in streams.items():
                self._source_tuple_types[source][stream] = values_type(source, stream, fields)

    def _run(self) -> None:
        tup = self.read_tuple()
        self._current_tups = [tup]
        if self.is_heartbeat(tup):
            self.send_message({"command": "sync"})
        else:
            self._settle((self.process_tick if self.is_tick(tup) else self.process)(tup))
            if self.auto_ack:
                self.ack(tup)
        self._current_tups = []  # but not after an exception, because _handle_run_exception needs them

    def _handle_run_exception(self, exc: Exception) -> None:
        if len(self._current_tups) == 1:
            tup = self._current_tups[0]
            self.raise_exception(exc, tup)
            if self.auto_fail:
                self.fail(tup)

    @classmethod
    def gostorm_declarations(cls) -> Sequence[str]:
        if cls.auto_ack:
            return ("storm", "serial", "auto_ack")
        from gostorm.describe.likely_mistakes import used_names

        return ("storm", "serial", "manual_ack") if "ack" in used_names(cls) else ("storm", "serial")

    @classmethod
    def gostorm_missing_method(cls) -> str | None:
        return "process" if cls.process is Bolt.process else None

    @classmethod
    def gostorm_handler(cls) -> Any:
        handler = super().gostorm_handler()
        handler.bind_tuple()
        return handler

    @classmethod
    def gostorm_task(cls, session: Any) -> Any:
        return BoltLink(session)


class BatchingBolt(Bolt):
    """A bolt that collects tuples by group_key. process_batch handles them after more than ticks_between_batches ticks.

    If a class sets secs_between_batches, batches are processed at this interval, as in streamparse 1. If the configuration asks
    for no ticks, one tick counts as one second.
    """

    ticks_between_batches = 1
    secs_between_batches: float | None = None

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self._batches: dict[Hashable, list[Tuple]] = defaultdict(list)
        self._tick_counter = 0
        self._current_key: Any = None

    def group_key(self, tup: Tuple) -> Hashable:
        """Returns the key of a tuple's group."""
        return None

    def process_batch(self, key: Any, tups: list[Tuple]) -> Any:
        raise NotImplementedError

    def emit(self, tup: Sequence[Any], **kwargs: Any) -> None:  # type: ignore[override]
        """Emits a tuple as Bolt does, but never returns task ids."""
        kwargs["need_task_ids"] = False
        super().emit(tup, **kwargs)

    def process_tick(self, tick_tup: Tuple) -> None:  # type: ignore[override]
        self._tick_counter += 1
        self.ack(tick_tup)
        if self._tick_counter > self.ticks_between_batches and self._batches:
            self.process_batches()
            self._tick_counter = 0

    def process_batches(self) -> None:
        """Processes and acks every batch. An exception in one ends this method. That batch is kept, unless its tuples are
        failed."""
        for key, batch in self._batches.items():
            self._current_tups = batch
            self._current_key = key
            self._settle(self.process_batch(key, batch))
            if self.auto_ack:
                for tup in batch:
                    self.ack(tup)
            self._current_key = None
            self._batches[key] = []  # so that a later exception doesn't fail its tuples
        self._batches = defaultdict(list)

    def process(self, tup: Tuple) -> None:
        self._batches[self.group_key(tup)].append(tup)

    def batch_interval(self, conf: dict[str, Any]) -> float | None:
        if self.secs_between_batches is not None:
            return self.secs_between_batches
        return None if conf.get(TICK_CONFIG) else max(1, self.ticks_between_batches)

    def finish_batches(self) -> None:
        """Processes the remaining batches at the end of the input, each once."""
        for _ in range(len(self._batches)):
            try:
                return self.process_batches()
            except Exception as error:
                self._report(error)
                if self.exit_on_exception:
                    raise SystemExit(1) from None

    def _run(self) -> None:
        self._current_tups = [self.read_tuple()]
        self._handle(self._current_tups[0])

    def _handle(self, tup: Tuple) -> None:
        if self.is_heartbeat(tup):
            self.send_message({"command": "sync"})
        elif self.is_tick(tup):
            self.process_tick(tup)
        else:
            self.process(tup)
        self._current_tups = []

    def _handle_run_exception(self, exc: Exception) -> None:
        self.raise_exception(exc, self._current_tups)
        if not self.auto_fail:
            return
        failed = set()
        for key, batch in self._batches.items():
            if self.exit_on_exception or key == self._current_key:
                for tup in batch:
                    self.fail(tup)
                    failed.add(tup.id)
        for tup in self._current_tups:
            if tup.id not in failed:
                self.fail(tup)
        self._batches[self._current_key] = []
        self._current_key = None

    @classmethod
    def gostorm_features(cls) -> Sequence[str]:
        return ("flush",)

    @classmethod
    def gostorm_missing_method(cls) -> str | None:
        return "process_batch" if cls.process_batch is BatchingBolt.process_batch else None


class TicklessBatchingBolt(BatchingBolt):
    """A batching bolt without ticks. Under gstorm it processes batches between tuples, with other hosts in a thread."""

    secs_between_batches: float = 2

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self.exc_info: Any = None
        self._batch_lock = threading.RLock()

    def process_tick(self, tick_tup: Tuple) -> None:  # type: ignore[override]
        self.ack(tick_tup)

    def _setup_component(self, storm_conf: dict[str, Any], context: dict[str, Any]) -> None:
        super()._setup_component(storm_conf, context)
        if link_of(self) is None:
            signal.signal(signal.SIGUSR1, self._handle_worker_exception)
            self._batcher = threading.Thread(target=self._batch_entry, name=f"{type(self).__name__}:_batcher-thread", daemon=True)
            self._batcher.start()

    def _batch_entry(self) -> None:
        try:
            while True:
                self._batch_entry_run()
        except BaseException:
            self.exc_info = sys.exc_info()
            os.kill(self.pid, signal.SIGUSR1)  # wakes the main thread, which waits for input

    def _batch_entry_run(self) -> None:
        time.sleep(self.secs_between_batches)
        with self._batch_lock:
            self.process_batches()

    def _handle_worker_exception(self, signum: int, frame: Any) -> None:
        """Raises the exception of the batching thread in the main thread."""
        with self._batch_lock:
            raise self.exc_info[1].with_traceback(self.exc_info[2])

    def _run(self) -> None:
        tup = self.read_tuple()  # without the lock, because it may wait for a long time
        with self._batch_lock:
            self._current_tups = [tup]
            self._handle(tup)
