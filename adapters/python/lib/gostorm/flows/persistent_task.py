"""Runs the steps of a flow that begin with one that has state."""
from __future__ import annotations

from gostorm.flows.flow_code import stateful_batch_of
from gostorm.protocol.batch_frame import LIMIT
from gostorm.protocol.columns import formatted, placeholder
from gostorm.stateful.state_table import kept_form, key_text, path_of, put_of
from gostorm.stateful.state_task import StateFrame, StateTask, put_texts
from gostorm.stateful.value_cache import ValueCache

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, Sequence

    from gostorm.flows.flow_bolt import FlowBolt
    from gostorm.state import Key

STATE = "value"  # the name of the only state of a FlowBolt


class KeyFrame(StateFrame):
    """While has_keys is set, a change has the key in place of a Held."""

    has_keys = False

    def puts(self, changed: list[Any], values: list[Any]) -> list[str]:
        if not self.has_keys:
            return super().puts(changed, values)
        if (key := placeholder(changed)) and placeholder(values) == "%d":
            return [formatted(put_of(STATE, f"[{key}],%d]"), changed, values)]
        return put_texts([put_of(STATE, key_text(key)) for key in changed], values)


class PersistentTask(StateTask):
    """Has one function do everything for the tuples of a batch, if each has at most one result and the state needs no conversion.
    This is possible because the functions of a flow get their state as an argument, and can't emit by themselves."""

    component: FlowBolt
    frame_type = KeyFrame
    _frame: KeyFrame

    def open(self) -> None:
        super().open()
        self._batch: Callable[[list[Any], Sequence[Key], dict[Key, Any], int, bool], None] | None = None
        self._source: Any = None  # that of the current batch
        has_flat_map = any(step.kind == "flat_map" for step in self.component.gostorm_steps)
        self._fits = self._has_one and not self._is_converted and not has_flat_map
        self._cache = ValueCache(STATE, self._cache_size, self._host_values, self.session.inbox)

    def handle(self, message: dict[str, Any]) -> None:
        """See BoltTask.handle."""
        if message.get("command") == "evict":
            self._cache.evict()
        super().handle(message)

    def handle_batch(self, message: dict[str, Any]) -> None:
        """See BoltTask.handle_batch."""
        source, tuples = self.source(message), message["batch"]
        self._result_arity = self._plain_arity()
        is_usual = self._fits and bool(tuples) and type(tuples[0]) is not str and set(map(len, tuples)) == {source.arity}
        is_usual = is_usual and self._result_arity > 0
        if is_usual != self._frame.has_keys:
            self._change_cache()
        if not is_usual:
            super().handle_batch(message)
            return
        keys = self._keys_of(message)(tuples)
        states = self._cache.values(keys)
        self._batch = self._batch or self._made()
        self._source = source
        self._frame.is_running = True
        try:
            self._batch(source.typed(tuples), keys, states, message["first"], bool(self._blocked))
        finally:
            self._frame.drop()
            self._frame.is_running = False

    def _change_cache(self) -> None:
        """Goes from ValueCache to StateTable, or back. Only one of them has values, and it gets them from the host."""
        self.session.outbox.flush()
        self._cache.clear()
        self._table.clear()
        self._frame.has_keys = not self._frame.has_keys

    def _made(self) -> Callable[..., None]:
        [fields, *_] = self.context.all_source_fields()
        return stateful_batch_of(self.component.gostorm_steps, fields, self.component, {
            "session": self.session, "finish": self._frame.finished.extend, "answer": self._answer_step, "fail": self._fail_step,
            "stop": self._stop, "returns": self._returns,
        })

    def _answer_step(self, number: int, key: Key, state: Any, result: tuple[Any, ...] | None) -> None:
        frame = self._frame
        self._anchor_ids, self._emitted = number, False
        try:
            rows = () if result is None else self._rows_of(number, list(result), None)
        finally:
            self._anchor_ids = None
        kept = kept_form(state, lambda: path_of(put_of(STATE, key_text(key))))
        frame.finished += rows, number, key, kept
        if type(kept) is tuple:
            frame.finished_size += len(kept[0])
        if frame.finished_size >= LIMIT:
            frame.full()

    def _fail_step(self, error: Exception, number: int, values: list[Any], key: Key) -> bool:
        """Reports whether later tuples of the key have to go back unhandled."""
        self.anchor([])
        self.session.error(error, self._source.numbered(number, values))
        self._fail_key(number, key_text(key))
        self.exit_if_fatal(error)
        self._cache.restore(key)
        return bool(self._blocked)

    def _returns(self, number: int, key: Key) -> bool:
        """Fails a tuple that follows a failed one of its key, and reports whether it has."""
        is_blocked = key_text(key) in self._blocked
        if is_blocked:
            self._frame.fails.append(number)
        return is_blocked

    def _stop(self, number: int, values: list[Any]) -> None:
        """Notes the tuple whose handling an exception or a signal has ended."""
        self._current = self._source.numbered(number, values)
