"""Connects pystorm's components to gstorm's session.

In a component that gstorm has started, a Link replaces the serializer. The component reads and sends single messages of the
classic protocol. The link splits batches from the host into these messages, and combines the component's messages into batches.
It also gets the exceptions of error messages, so that gstorm can show their positions.
"""
from __future__ import annotations

import json
import os
from collections import deque
from json.encoder import encode_basestring_ascii
from time import monotonic

from gostorm.protocol.batch_output import BatchOutput, fast_emit
from gostorm.runtime.bolt_task import copy_flags
from gostorm.errors import EmitError, Hangup
from gostorm.protocol.session import LOG_LEVELS, Session
from gostorm.runtime.spout_task import TURN_SECS, SpoutTask
from gostorm.runtime.task import Task
from gostorm.runtime.task_process import TaskProcess
from gostorm.protocol.wire_values import dump

from pystorm.exceptions import StormWentAwayError
from pystorm.tuple import Tuple

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, Iterator, NoReturn, Sequence

    from pystorm.component import Component

STARTED = "GSTORM_STDOUT_FD"  # gstorm sets this variable for the programs that it starts
_EMIT = [[emit, "Component.send_message"] for emit in ("Bolt.emit", "BatchingBolt.emit", "Spout.emit")]
_RUN_SPOUT = ["Spout._run", "Spout._next", "Component.read_command", "Component.read_message", "Component.send_message",
              "Component._settle", "Component._report", "Component._handle_run_exception", "Component.raise_exception"]
_RUN = ["Bolt._run", "Bolt.read_tuple", "Component.read_command", "Component.read_message", "Component.send_message", "Bolt.ack",
        "Bolt.is_tick", "Component.is_heartbeat", "Component._settle"]  # the methods that Bolt._run calls, and itself
_LEVELS = {number: name for name, number in reversed(LOG_LEVELS.items())}


class ErrorMessage(dict):  # type: ignore[type-arg]
    """An error message of pystorm with its exception. tuples: a Tuple, a list of them, or None."""

    def __init__(self, text: str, exception: BaseException, tuples: Any) -> None:
        super().__init__(command="error", msg=text)
        self.exception = exception
        self.tuples = tuples


class Link(Task):
    """The task of a component, which is also its serializer."""

    def open(self) -> None:
        super().open()
        self._reported: BaseException | None = None  # the last reported error
        self._answers: deque[Any] = deque([self._handshake()])  # messages that are read before those of the host
        self._messages: Iterator[dict[str, Any]] = iter(())

    def work(self) -> None:
        self.component.run()

    def exit(self, status: int) -> NoReturn:
        """Does the work of pystorm's _exit. Status 2 means the end of the input, which is no error here."""
        if status == 2:
            raise Hangup
        raise SystemExit(status)

    def read_message(self) -> Any:
        """Returns the next message of the host, or the answer to an emit. Raises StormWentAwayError at the end of the input."""
        if self._answers:
            return self._answers.popleft()
        message = next(self._messages, None)
        if message is not None:
            self.session.handling()
        while message is None:
            taken = self.take()
            if taken is None:
                raise StormWentAwayError
            self._messages = self.messages(taken)
            message = next(self._messages, None)
        return message

    def send_message(self, message: dict[str, Any]) -> None:
        """Sends a message of the component."""
        command = message.get("command")
        if command == "emit":
            self.send_emit(message)
        elif command == "log":
            self.session.log(_LEVELS.get(message.get("level", 2), "info"), str(message.get("msg")))
        elif command == "metrics":
            self.session.metric(message["name"], message.get("params"), "gauge")
        elif isinstance(message, ErrorMessage):
            self.report(message.exception, message.tuples)
        elif command != "sync" and "pid" not in message:  # gostorm's session sends these itself
            self.session.send_text(json.dumps(message))

    def report(self, error: BaseException, tuples: Any = None) -> None:
        """Reports an error, unless it is the one that was reported last."""
        if error is not self._reported:
            self._reported = error
            lost = isinstance(error, EmitError) and not self.is_sent_again()
            self.session.error(error, tuples if hasattr(tuples, "id") else None, lost=int(lost))

    def is_sent_again(self) -> bool:
        """Reports whether the tuple that is being handled will be replayed, so that a failed emit isn't lost."""
        return False

    def take(self) -> dict[str, Any] | None:
        """Waits for the host's next message; None at the end of the input."""
        self.session.busy_since = None  # first, because the time of initialize is not that of a handler
        self.is_working = True
        return self.session.take()

    def messages(self, taken: dict[str, Any]) -> Iterator[dict[str, Any]]:
        """Yields the messages of the classic protocol that a message of the host contains."""
        raise NotImplementedError

    def send_emit(self, message: dict[str, Any]) -> None:
        raise NotImplementedError

    def _open(self, component: Component) -> None:  # type: ignore[override]
        if "_reader_lock" not in vars(component):  # its __init__ doesn't call that of its base class
            base = next(each for each in type(component).__mro__ if each.__module__.split(".")[0] in ("pystorm", "streamparse"))
            base.__init__(component)  # type: ignore[misc]
        self.component = component
        component._gostorm = self
        component.serializer = self
        self.session.busy_since = monotonic()
        self.open()

    def _handshake(self) -> dict[str, Any]:
        return {"pidDir": self.session.pid_dir, "conf": self.session.config, "context": self.context}


class BoltLink(Link):
    """The link of a bolt."""

    ids_key = "anchors"

    def open(self) -> None:
        super().open()
        self._has_numbers = self.session.has("batch")
        self._open_ids: set[str] = set()  # the ids of tuples that were neither acked nor failed
        self._batch: Iterator[tuple[int, Any]] = iter(())  # the numbers and values of tuples that _run_batch has to handle
        self._source: tuple[Any, ...] = None, "", None, None  # of these tuples: component, stream, task, and the type of the values
        self._tups: list[Tuple] | None = None  # the tuple that _run_batch is handling; user code may set other _current_tups
        self._anchor_ids: int | None = None  # its number
        self._run_one = self.component._run
        if has_plain_emit(self.component):
            self.component.emit = self._fast_emit()
        if self._has_numbers and is_plain(self.component, _RUN):
            self.component._run = self._run_batch
        self.session.keeps_tuples = lambda: any(getattr(self.component, "_batches", {}).values())
        self._every: float | None = self.component.batch_interval(self.session.config)
        self._due = monotonic() + (self._every or 0)

    def work(self) -> None:
        copy_flags(self.component)
        super().work()

    def _run_batch(self) -> None:
        """Does the work of Bolt._run for all tuples of a batch, without pystorm's internal calls. After an exception, the next call
        handles the rest of the batch."""
        self._handle_batch()
        taken = self.take()
        if taken is None:
            raise StormWentAwayError
        if "batch" in taken:
            source, stream, task = taken["comp"], taken["stream"], taken["task"]
            self._source = source, stream, task, self.component._source_tuple_types[source].get(stream)
            self._batch = enumerate(taken["batch"], taken["first"])
            self._handle_batch()
        else:
            self._answers.extend(self.messages(taken))
            if self._answers:
                self._run_one()

    def _handle_batch(self) -> None:
        component, session, open_ids, acks = self.component, self.session, self._open_ids, self.session.outbox.frame.acks
        source, stream, task, values_type = self._source
        new, arity = tuple.__new__, len(values_type._fields) if values_type else None
        for number, values in self._batch:
            if number >= session.clock_due:
                session.read_clock(number)
            id = str(number)
            open_ids.add(id)
            if type(values) is str:  # see wire_values.load
                values = (values,)
            values = new(values_type, values) if len(values) == arity else tuple(values)
            tup = new(Tuple, (id, source, stream, task, values))
            component._current_tups = self._tups = [tup]
            self._anchor_ids = number
            result = component.process(tup)
            if result is not None:
                component._settle(result)
            if component.auto_ack and id in open_ids:
                open_ids.remove(id)
                acks.append(number)
            component._current_tups = []  # but not after an exception, see Bolt._run

    def messages(self, taken: dict[str, Any]) -> Iterator[dict[str, Any]]:
        if "batch" in taken:
            source, stream, task = taken["comp"], taken["stream"], taken["task"]
            for number, values in enumerate(taken["batch"], taken["first"]):
                id = str(number)
                self._open_ids.add(id)
                values = [values] if type(values) is str else values  # see wire_values.load
                yield {"id": id, "comp": source, "stream": stream, "task": task, "tuple": values}
        elif "tuple" in taken:
            self._open_ids.add(taken["id"])
            yield taken

    def take(self) -> dict[str, Any] | None:
        """Returns the next message. A batching bolt also processes its batches when the host waits for them."""
        while (taken := self._take()) and taken.get("command") == "flush":
            self.component.process_batches()
        return taken

    def _take(self) -> dict[str, Any] | None:
        """Returns the next message. A bolt with batch_interval processes its batches while it waits."""
        while self._every is not None:
            if monotonic() >= self._due:
                try:
                    self.component.process_batches()
                finally:  # the interval lies between two runs, or a slow one would leave no time to read tuples
                    self._due = monotonic() + self._every
            try:
                self.session.busy_since = None
                self.is_working = True
                return self.session.take(self._due)
            except TimeoutError:
                self.session.handling()
        return super().take()

    def finish_work(self) -> None:
        self.component.finish_batches()

    def is_sent_again(self) -> bool:
        return any(not self.component.is_tick(tup) for tup in self.component._current_tups)

    def send_message(self, message: dict[str, Any]) -> None:
        command = message.get("command")
        if command != "ack" and command != "fail":
            return super().send_message(message)
        id = message["id"]
        if id in self._open_ids:
            self._open_ids.remove(id)
        elif isinstance(id, str):
            return  # the tuple was acked or failed before, and only the first answer counts
        (self.session.ack if command == "ack" else self.session.fail)(self._wire_id(id))

    def send_emit(self, message: dict[str, Any]) -> None:
        task, want_ids = message.get("task"), message.get("need_task_ids", True)
        anchors = message.get("anchors") or []
        if self.session.is_classic():  # Storm ends its worker if a tuple is anchored to one that was answered before
            anchors = [id for id in anchors if id in self._open_ids]
        task_ids = self.collector.write(self._wire_ids(anchors), message["tuple"], message.get("stream"), task, want_ids)
        if want_ids and task is None:
            self._answers.append(task_ids)

    def _fast_emit(self) -> Callable[..., list[int] | None]:
        """Returns a replacement for the component's emit without pystorm's internal calls. These take more time than everything
        else, and have no effect if they are not overridden."""
        component, emit, write = self.component, self.component.emit, self.collector.write
        output, is_batching_thread = BatchOutput.of(self), self.session.outbox.is_batching_thread
        current: list[Tuple] = []  # the tuples that ids belongs to
        size = 0  # the length of current when ids was made, because user code may add tuples
        ids: int | str | None = None

        def fast(tup: Sequence[Any], stream: str | None = None, anchors: Sequence[Any] | None = None,
                 direct_task: int | None = None, need_task_ids: bool = False) -> list[int] | None:
            nonlocal current, size, ids
            if (anchors is not None or need_task_ids or not component.auto_anchor or not is_batching_thread()
                    or not isinstance(tup, (list, tuple))):
                return emit(tup, stream=stream, anchors=anchors, direct_task=direct_task,  # type: ignore[no-any-return]
                            need_task_ids=need_task_ids)
            if current is not component._current_tups or len(current) != size:
                current, size = component._current_tups, len(component._current_tups)
                ids = self._wire_ids([anchor.id for anchor in current])
            return write(ids, tup, stream, direct_task)

        if output is None:
            return fast
        faster = fast_emit(self, output, fast)
        return lambda tup, stream=None, anchors=None, direct_task=None, need_task_ids=False: (
            faster if component._current_tups is self._tups else fast)(tup, stream, anchors, direct_task, need_task_ids)

    def _wire_ids(self, ids: list[Any]) -> int | str | None:
        """Returns anchors as they are in messages. Hosts that send numbers accept a single one without an array."""
        if not ids:
            return None
        wire = [self._wire_id(id) for id in ids]
        return wire[0] if len(wire) == 1 and isinstance(wire[0], int) else f"[{','.join(map(str, wire))}]"

    def _wire_id(self, id: Any) -> int | str:
        """Returns an id as it is in messages: a number if the host sends batches, else JSON text."""
        if isinstance(id, str):
            return int(id) if self._has_numbers and id.isdigit() else encode_basestring_ascii(id)
        return dump([id], ["id"])


class SpoutLink(Link, SpoutTask):
    """The link of a spout."""

    def open(self) -> None:
        super().open()
        self._asked = False
        if has_plain_emit(self.component):  # type: ignore[arg-type]
            self.component.emit = self._fast_emit()  # type: ignore[method-assign]
        if is_plain(self.component, _RUN_SPOUT):  # type: ignore[arg-type]
            self.component._run = self._run_command  # type: ignore[attr-defined]

    def _run_command(self) -> None:
        """Does the work of Spout._run for all tuples that a command asks for, without pystorm's internal calls."""
        taken = super().take()
        if taken is None:
            raise StormWentAwayError
        self.handle(taken)

    def take(self) -> dict[str, Any] | None:
        """Returns the next command. First answers the previous one, however many sync messages the component has sent."""
        if self._asked:
            if self._finished:
                self._finished = False
                self.session.finished()
            self.session.answer()
        self._asked = True
        taken = super().take()
        self.is_working = taken is None or taken.get("command") != "activate"  # because activate prepares the component
        return taken

    def messages(self, taken: dict[str, Any]) -> Iterator[dict[str, Any]]:
        if "n" not in taken:
            yield from self._settled(taken["command"], taken.get("id"))
            return
        limit, deadline = self._count + taken["n"], monotonic() + TURN_SECS
        for id in taken.get("acks") or ():
            yield from self._settled("ack", id)
        for id in taken.get("fails") or ():
            self._finished = False  # the spout may have more to emit after a fail
            yield from self._settled("fail", id)
        while self._count < limit and not self._finished:
            before = self._count
            yield {"command": "next", "id": ""}
            if self._count == before or monotonic() > deadline:
                return

    def send_emit(self, message: dict[str, Any]) -> None:
        task, want_ids = message.get("task"), message.get("need_task_ids", True)
        task_ids = self.emit(message["tuple"], message.get("id"), message.get("stream"), task, want_ids)
        if want_ids and task is None:
            self._answers.append(task_ids)

    def _fast_emit(self) -> Callable[..., list[int] | None]:  # type: ignore[override]
        """See BoltLink."""
        emit, emit_now = self.component.emit, self.emit

        def fast(tup: Sequence[Any], tup_id: Any = None, stream: str | None = None, direct_task: int | None = None,
                  need_task_ids: bool = False) -> list[int] | None:
            if need_task_ids or not isinstance(tup, (list, tuple)):
                return emit(tup, tup_id, stream, direct_task, need_task_ids)
            return emit_now(tup, tup_id, stream, direct_task, False)

        return fast

    def _settled(self, command: str, id: Any) -> Iterator[dict[str, Any]]:
        """Yields the command with the object that was emitted as the id. Yields nothing for ids of earlier processes."""
        if command not in ("ack", "fail"):
            yield {"command": command, "id": id}
        elif id in self._ids:
            yield {"command": command, "id": self._ids.pop(id)}


class _Script(TaskProcess):
    """Runs a component whose script gstorm has started as a command."""

    def __init__(self, session: Session, component: Component) -> None:
        super().__init__(session, None)
        self._component = component

    def _spec(self) -> Any:
        return self._Spec(self._component)

    class _Spec:
        def __init__(self, component: Component) -> None:
            self._component = component

        def run(self, session: Session) -> int:
            session.shake_hands((*self._component.gostorm_features(), *self._component.gostorm_declarations()))
            return type(self._component).gostorm_task(session).run(lambda: self._component)


def is_plain(component: Component, methods: Sequence[str]) -> bool:
    """Reports whether none of these methods of pystorm is overridden, so that user code can't see whether they are called. methods:
    their qualified names."""
    found = [getattr(component, name.split(".")[1]) for name in methods]
    return all(method.__module__.startswith("pystorm.") for method in found) and [method.__qualname__ for method in found] == methods


def has_plain_emit(component: Component) -> bool:
    """Reports whether user code can't see how an emit is sent."""
    return any(is_plain(component, methods) for methods in _EMIT)


def link_of(component: Component) -> Link | None:
    """Returns the link of a component that gstorm has started; None for others."""
    return component._gostorm  # type: ignore[return-value]


def run_started_script(component: Component) -> None:
    """Runs a component whose script has created it and called run(), and ends the process, if gstorm has started the script. With
    another host, or if the component has streams of its own, returns, and pystorm's code continues."""
    if component._gostorm is not None or STARTED not in os.environ or not component.has_standard_streams:
        return
    from gostorm.runtime.process_end import end_task
    from gstorm_boot.streams import Streams

    streams = Streams.take("task")
    assert streams.input is not None
    session = Session(streams.input, streams.output)
    end_task(_Script(session, component).run, session)
