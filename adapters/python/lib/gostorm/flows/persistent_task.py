"""Runs the steps of a flow that begin with one that has state."""
from __future__ import annotations

from gostorm.flows.flow_code import stateful_batch_of
from gostorm.stateful.state_task import StateTask

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable

    from gostorm.flows.flow_bolt import FlowBolt
    from gostorm.stateful.state_table import Entry


class PersistentTask(StateTask):
    """Has one function do everything for the tuples of a batch, if each has at most one result and the state needs no conversion.
    This is possible because the functions of a flow get their state as an argument, and can't emit by themselves."""

    component: FlowBolt

    def open(self) -> None:
        super().open()
        self._batch: Callable[[list[Any], list[Entry], int], None] | None = None
        self._source: Any = None  # that of the current batch
        self._fits = self._has_one and not any(step.kind == "flat_map" for step in self.component.gostorm_steps)

    def handle_batch(self, message: dict[str, Any]) -> None:
        """See BoltTask.handle_batch."""
        source, tuples = self.source(message), message["batch"]
        self._result_arity = self._plain_arity()
        is_usual = self._fits and not self._blocked and self._result_arity > 0
        if not is_usual or not tuples or type(tuples[0]) is str or set(map(len, tuples)) != {source.arity}:
            super().handle_batch(message)
            return
        entries = self._table.entries(self._keys_of(message)(tuples))
        self._batch = self._batch or self._made()
        self._source = source
        self._frame.is_running = True
        try:
            self._batch(source.typed(tuples), entries, message["first"])
        finally:
            self._frame.drop()
            self._frame.is_running = False

    def _made(self) -> Callable[[list[Any], list[Entry], int], None]:
        [fields, *_] = self.context.all_source_fields()
        return stateful_batch_of(self.component.gostorm_steps, fields, self.component, {
            "session": self.session, "finish": self._frame.finished.extend, "answer": self._answer_step, "fail": self._fail_step,
            "stop": self._stop, "returns": self._returns,
        })

    def _answer_step(self, number: int, entry: Entry, state: Any, result: tuple[Any, ...] | None) -> None:
        held = entry[0]
        held.value = state
        held.is_used = held.is_set = True
        self._anchor_ids, self._emitted = number, False
        try:
            self._answer_call(number, entry, result and list(result), None)
        finally:
            self._anchor_ids = None

    def _fail_step(self, error: Exception, number: int, values: list[Any], entry: Entry) -> bool:
        """Reports whether later tuples of the key have to go back unhandled."""
        self._fail_call(error, self._source.numbered(number, values), number, entry)
        return bool(self._blocked)

    def _returns(self, number: int, entry: Entry) -> bool:
        """Fails a tuple that follows a failed one of its key, and reports whether it has."""
        is_blocked = entry[0].key_text() in self._blocked
        if is_blocked:
            self._frame.fails.append(number)
        return is_blocked

    def _stop(self, number: int, values: list[Any]) -> None:
        """Notes the tuple whose handling an exception or a signal has ended."""
        self._current = self._source.numbered(number, values)
