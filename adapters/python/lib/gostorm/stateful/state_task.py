"""Runs bolts with states."""
from __future__ import annotations

from itertools import count
from operator import attrgetter

from gostorm.bolt import Bolt
from gostorm.component import declared_states
from gostorm.errors import StateError
from gostorm.protocol.batch_frame import LIMIT
from gostorm.protocol.columns import formatted, placeholder
from gostorm.protocol.whole_frame import WholeFrame
from gostorm.protocol.wire_values import text_of
from gostorm.runtime.bolt_task import BoltTask, new_tuple, new_values
from gostorm.state import State
from gostorm.stateful.host_values import HostValues
from gostorm.stateful.kept_value import KEPT_AS_TEXT, checked_text
from gostorm.stateful.state_table import StateTable, changes_of, key_of, keys_of
from gostorm.stream import DEFAULT
from gostorm.tuple import Tuple

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, Sequence

    from gostorm.protocol.session import Session
    from gostorm.state import Key
    from gostorm.stateful.state_table import Entry

CACHE_CONFIG = "gstorm.state.cache"
CACHE_SIZE = 100_000
TIMER_STREAM = "__timer"

_MOST_BITS = 1000  # of an integer that is encoded later; Python may refuse to write a longer one

_put_of = attrgetter("put")


class StateFrame(WholeFrame):
    """Sends what a tuple has changed together with its emits and its ack. The results are the tuple's number, what it has
    changed, and the value as it is to be kept. A tuple with several changes has results for each; only the first have the number.
    """

    results = 3

    def __init__(self, full: Callable[[], None], is_mine: Callable[[], bool]) -> None:
        super().__init__(full, is_mine)
        self._timers: list[tuple[str, str | None]] = []  # what the handler has set, as changes
        self._has_timers = False

    def timer(self, name: str, key: str, number: int, after: float | None) -> None:
        """Sets or deletes a timer. key: as JSON text. number: the tuple from whose time after counts, in seconds."""
        self._has_timers = True
        self._timers.append((f"[{text_of(name, str)},{key}", None if after is None else f"{number},{round(after * 1000)}"))

    def drop(self) -> None:
        super().drop()
        self._timers = []

    def add(self, rows: Sequence[Any], number: int, entry: Entry, others: Sequence[int] = ()) -> None:
        """Adds what the handler of a tuple has emitted and changed. others: further tuples that it has handled. Raises
        StateError, and has added nothing then."""
        changes: list[tuple[Any, Any]] = [*changes_of(entry), *self._timers]
        self._timers = []
        results = [rows, number, *(changes[0] if changes else (None, None))]
        for change in changes[1:]:
            results += (), None, *change
        for other in others:
            results += (), other, None, None
        self.finished += results
        self.finished_size += sum([len(kept[0]) for _, kept in changes if type(kept) is tuple])

    def more(self, *results: list[Any]) -> tuple[list[int], str]:
        numbers, states, values = results
        last = dict(zip(states, values))  # is enough, because the host applies all of a message or nothing
        last.pop(None, None)
        timers = [held for held in last if type(held) is str] if self._has_timers else []
        set_timers = [f"{head}]" if at is None else f"{head},{at}]" for head, at in [(head, last.pop(head)) for head in timers]]
        puts = self.puts(list(last), list(last.values())) if last else []
        lists = [f',"{key}":[{",".join(changes)}]' for key, changes in (("puts", puts), ("timers", set_timers)) if changes]
        return [number for number in numbers if number is not None] if None in numbers else numbers, "".join(lists)

    def puts(self, changed: list[Any], values: list[Any]) -> list[str]:
        """Returns the texts of the changes. changed: the Held of each value."""
        return put_texts(list(map(_put_of, changed)), values)


def put_texts(puts: list[str], values: list[Any]) -> list[str]:
    """Returns the texts of changes, given their beginnings and their values as they are kept."""
    if placeholder(values) == "%d":
        return [formatted("%s,%d]", puts, values)]
    return [f"{put},{kept}]" if type(kept) is int else f"{put}]" if kept is None else
            f"{put},{kept[0] if type(kept) is tuple else text_of(kept, str)}]" for put, kept in zip(puts, values)]


class StateTask(BoltTask):
    """Handles one tuple after the other. What a handler emits and changes goes out with the ack of its tuple. If the handler
    raises, nothing of it goes out, and the host gives the tuple to the component again."""

    frame_type = StateFrame

    def __init__(self, session: Session) -> None:
        outbox = session.outbox
        self._frame = outbox.frame = self.frame_type(outbox.flush, outbox.is_batching_thread)  # before others keep the old one
        super().__init__(session)
        self._is_refused = False  # whether the handler has called fail
        self._result_arity = -1  # see _plain_arity
        self._blocked: dict[str, int] = {}  # keys whose tuples go back unhandled, each with the tuple that has failed
        self._keys: dict[Any, Callable[[Sequence[Any]], Sequence[Key]]] = {}

    def open(self) -> None:
        component, session = self.component, self.session
        states = declared_states(type(component))
        if not session.has("state"):
            raise StateError(f"{type(component).__name__} has states, which only gstorm keeps: start it with gstorm run")
        for name in states.keys() & vars(component).keys():
            raise StateError(f"__init__ sets the state {name}, which belongs to the key of a tuple: only process can use it")
        for index, (name, state) in enumerate(states.items()):
            setattr(type(component), name, state.in_task(index, session.outbox.is_batching_thread))
        has_timers = type(component).gostorm_has_timers()
        held = list(states.values()) or [State()]  # a bolt that only has timers has a key, too
        size = session.config.get(CACHE_CONFIG)  # a test harness sets 0
        self._cache_size = CACHE_SIZE if size is None else int(size)
        self._host_values = HostValues(session.ask_values)
        self._table = StateTable(held, self._cache_size, self._host_values, session.inbox)
        self._has_one = len(states) == 1 and not has_timers and held[0].ttl is None and not held[0].collection
        self._is_converted = held[0].conversion is not None
        super().open()
        self._decimals = self._decimal_writers()
        if self._output and self._frame.is_json and type(component).emit is Bolt.emit:
            component.emit = self._deferring(component.emit, len(self._output.fields))  # type: ignore[method-assign]

    def _deferring(self, emit: Callable[..., list[int] | None], arity: int) -> Callable[..., list[int] | None]:
        """Returns an emit that leaves the first tuple of a handler to be encoded together with others."""
        component, frame, decimals = self.component, self._frame, self._decimals
        is_batching_thread = self.session.outbox.is_batching_thread

        def emit_later(values: Sequence[Any], stream: str | None = None, anchors: Sequence[Any] | None = None,
                       direct_task: int | None = None, need_task_ids: bool = False) -> list[int] | None:
            has_defaults = stream is None and anchors is None and direct_task is None and not need_task_ids
            is_first = frame.is_running and not frame.rows and frame.first_emit is None and is_batching_thread()
            fits = component.auto_anchor and type(values) is list and len(values) == arity
            if has_defaults and is_first and fits and (row := _plain_row(values, decimals)):
                self._emitted, frame.first_emit = True, tuple(row)
                return None
            return emit(values, stream, anchors, direct_task, need_task_ids)

        emit_later.__qualname__ = "emit"  # for the TypeError of a wrong call
        return emit_later

    def _decimal_writers(self) -> dict[tuple[int, type], Callable[[Any], str]]:
        """Returns what gives decimals their wire form, by their place in the default stream and their class."""
        types = self.context.output_types(DEFAULT)
        fields = self._output.fields if self._output else ()
        places = [place for place, name in enumerate(fields) if str(types.get(name)).startswith("DECIMAL")]
        if not places:
            return {}
        from decimal import Decimal

        from gostorm.field_types.scalars import decimal_text

        return {(place, Decimal): decimal_text for place in places}

    def handle(self, message: dict[str, Any]) -> None:
        """See BoltTask.handle. After resume, the host itself holds back the tuples that follow failed ones."""
        if message.get("command") == "resume":
            self._blocked = {key: failed for key, failed in self._blocked.items() if failed > message["id"]}
        elif message.get("command") == "evict":
            self._table.evict()
        else:
            super().handle(message)

    def handle_batch(self, message: dict[str, Any]) -> None:
        """See BoltTask.handle_batch."""
        session, component, frame, source = self.session, self.component, self._frame, self.source(message)
        call, call_with_values, arity, tuple_type = source.call, source.call_with_values, source.arity, source.tuple_type
        answer, blocked, values_type = self._answer_call, self._blocked, source.used_values_type()
        is_async = self.handler.is_async and source.stream != TIMER_STREAM
        origin = component.process_timer if source.stream == TIMER_STREAM else component.process
        self._result_arity = self._plain_arity()
        batch: Sequence[Any] = message["batch"]
        if not batch:
            return
        entries = self._table.entries(self._keys_of(message)(batch))
        batch = source.typed(batch)
        is_text = type(batch[0]) is str
        if is_text and (arity != 1 or call_with_values is None):
            is_text, batch = False, [(text,) for text in batch]
        number, values = 0, batch[0]
        frame.is_running = True
        try:
            for number, values, entry in zip(count(message["first"]), batch, entries):
                if blocked and entry[0].key_text() in blocked:
                    frame.fails.append(number)
                    continue
                if number >= session.clock_due:
                    session.read_clock(number)
                self._anchor_ids = number
                self._emitted = False
                component._gostorm_entry = entry
                try:
                    if is_text and call_with_values is not None:
                        output = call_with_values(values)
                    elif len(values) != arity:
                        output = call(source.numbered(number, values))
                    elif call_with_values is None:
                        tup = new_tuple(tuple_type)  # from here as __init__, without the call
                        tup._gostorm_first, tup._gostorm_row = values[0] if values else None, values
                        tup._gostorm_settled = False
                        tup._gostorm_number = number
                        if values_type is not None:
                            tup.values = new_values(values_type, values)
                        output = call(tup)
                    else:
                        output = call_with_values(*values)
                    if is_async:
                        output = self.result_of(output)
                    answer(number, entry, output, origin)
                except Exception as error:
                    self._fail_call(error, source.numbered(number, values), number, entry)
        except BaseException:
            self._current = source.numbered(number, values)
            raise
        finally:
            frame.drop()
            frame.is_running = False
            component._gostorm_entry = None
            self._anchor_ids = None

    def _answer_call(self, number: int, entry: Entry, output: Any, origin: Any) -> None:
        """Adds the ack of a tuple whose handler, origin, has returned, with what that has emitted and changed."""
        frame = self._frame
        rows = () if output is None and not self._emitted else self._rows_of(number, output, origin)
        if self._is_refused:
            self._refuse(number, entry)
            return
        held = entry[0]
        value = held.value
        kind = type(value) if self._has_one else None  # the usual values take much less time without add
        is_object = self._is_converted and self._has_one and value is not None
        if kind is int and not is_object:
            held.is_used = held.is_set = False
            if value is held.kept:
                frame.finished += rows, number, None, None
            else:
                held.kept = value
                frame.finished += rows, number, held, value
        elif (is_object or kind in KEPT_AS_TEXT) and held.is_used:
            text = held.state.text(value, held.path) if is_object else checked_text(value, held.path)
            if held.is_set or held.kept != (text,):
                held.kept = text,
                frame.finished += rows, number, held, held.kept
                frame.finished_size += len(text)
            else:
                frame.finished += rows, number, None, None
            held.is_used = held.is_set = False
        else:
            frame.add(rows, number, entry)
        if frame.finished_size >= LIMIT:
            frame.full()

    def _rows_of(self, number: int, output: Any, origin: Any) -> Sequence[Any]:
        """Returns what a handler has emitted and returned, for WholeFrame.finished."""
        if output is not None:
            if self._emitted:
                self.warn_of_ignored_result(origin)
            elif type(output) is list and len(output) == self._result_arity and (row := _plain_row(output, self._decimals)):
                return tuple(row)
            else:
                self.emit_output(output)
        return self._frame.cut_all(number)

    def _fail_call(self, error: Exception, tup: Tuple, number: int, entry: Entry) -> None:
        """Reports the exception of a tuple's handler, and fails the tuple."""
        self.anchor([])
        self.session.error(error, tup)
        self._refuse(number, entry)
        self.exit_if_fatal(error)

    def _plain_arity(self) -> int:
        """Returns the number of values that a result needs to be encoded later, see WholeFrame.finished; -1: none can."""
        component = self.component
        emits_anchored = component._gostorm_emits_returned and component.auto_anchor
        return len(self._output.fields) if self._output and self._frame.is_json and emits_anchored else -1

    def source(self, message: dict[str, Any]) -> Any:
        """See BoltTask.source. The tuples that stand for timers have their names and keys."""
        source = super().source(message)
        if source.stream == TIMER_STREAM and source.arity != 2:
            source.arity, source.call_with_values = 2, None
            source.call = lambda tup: self.result_of(self.component.process_timer(tup.values[0]))
        return source

    def set_timer(self, name: str, after: float | None) -> None:
        """See Bolt.timer."""
        entry = self.component._gostorm_entry
        if entry is None or not isinstance(self._anchor_ids, int) or not self.session.outbox.is_batching_thread():
            raise StateError(f"the timer {name} belongs to the key of a tuple, so only process and process_timer can set it")
        self._frame.timer(name, entry[0].key_text(), self._anchor_ids, after)

    def ack(self, tup: Tuple | str) -> None:
        """Does nothing for tuples, because they are acked when their handler returns."""
        if isinstance(tup, Tuple) and tup.is_tick():
            super().ack(tup)

    def fail(self, tup: Tuple | str) -> None:
        """Has the tuple that is being handled fail when its handler returns."""
        if isinstance(tup, Tuple) and tup.is_tick():
            super().fail(tup)
        elif self._frame.is_running and self.session.outbox.is_batching_thread():
            self._is_refused = True

    def _refuse(self, number: int, entry: Entry) -> None:
        """Fails a tuple and forgets what its handler has done."""
        for held in entry:
            held.restore()
        self._fail_key(number, entry[0].key_text())

    def _fail_key(self, number: int, key: str) -> None:
        """Fails a tuple without its emits, and blocks its key, which is JSON text."""
        self._is_refused = False
        self._frame.drop()
        self._frame.fails.append(number)
        if self.session.has("order"):
            self._blocked[key] = number

    def _keys_of(self, message: dict[str, Any]) -> Callable[[Sequence[Any]], Sequence[Key]]:
        """Returns the function that returns the keys of the message's tuples."""
        place = message.get("comp") or "", message.get("stream") or DEFAULT
        if place[1] == TIMER_STREAM:
            return lambda rows: [key_of(key) for _, key in rows]
        if place not in self._keys:
            groupings = self.context.get("source->stream->grouping") or {}
            key_fields = ((groupings.get(place[0]) or {}).get(place[1]) or {}).get("fields") or ()
            self._keys[place] = keys_of(self.context.source_fields(*place) or (), key_fields)
        return self._keys[place]


def _plain_row(values: Sequence[Any], decimals: dict[tuple[int, type], Callable[[Any], str]]) -> list[Any] | None:
    """Returns a copy of values that JSON can write as it is, and that nobody can change; None if they need more than the
    functions in decimals."""
    row = [*values]
    for place, value in enumerate(row):
        kind = type(value)
        if kind is str:
            if not (value.isascii() or value.isprintable()):
                return None
        elif kind is int:
            if value.bit_length() > _MOST_BITS:
                return None
        elif kind is float:
            if value - value:  # not 0 for NaN and the infinities
                return None
        elif (place, kind) in decimals and value.is_finite():
            row[place] = decimals[place, kind](value)
        elif not (value is None or kind is bool):
            return None
    return row
