"""The multilang protocol, as a task speaks it."""
from __future__ import annotations

import json
import os
from time import monotonic, sleep

from gostorm.errors import Hangup
from gostorm.protocol.inbox import Inbox
from gostorm.protocol.outbox import Outbox
from gostorm.protocol.wire_values import load, value_of
from gostorm.runtime.background import Background

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, Sequence

    from gostorm.diagnostics.metric_log import MetricLog
    from gostorm.diagnostics.printed_lines import PrintedLines
    from gostorm.diagnostics.profile import Profile
    from gostorm.flows.step_meter import StepMeter
    from gostorm.runtime.task import Task
    from gostorm.runtime.termination import Termination
    from gostorm.tuple import Tuple

EXTENSION = "gstorm"
FEATURES = ("finished", "busy", "error_at", "batch", "level", "end", "profile", "steps", "started")
PARENT_GRACE_SECS = 2
FAST_HANDLERS, FAST_SECS = 8, 0.0002  # see Session.read_clock
END_SECS = 30  # used if the host sends no message timeout
SILENCE_SECS = 30  # after which Storm takes a component for hung, if its configuration says nothing
BATCH_SECS = 300  # replaces SILENCE_SECS in gstorm for a call that gets a batch
TIMEOUT_CONFIG = "topology.subprocess.timeout.secs"
LOG_LEVELS = {"trace": 0, "debug": 1, "info": 2, "warn": 3, "warning": 3, "error": 4, "critical": 4}


class Session:
    """The connection of a task to its host: handshake, input and output.

    If the host offers gstorm's extension, the session uses it, with batches and with the messages finished, busy and error_at.
    With any other host (Storm) it speaks the classic protocol. config and context are the component's, as the host sent them in
    the handshake.
    """

    def __init__(self, input: int, output: int) -> None:
        self.config: dict[str, Any] = {}
        self.context: dict[str, Any] = {}
        self.pid_dir: str | None = None
        self.busy_since: float | None = None  # when the running handler started, by the monotonic clock
        self.responsive_until = 0.0  # until then, the task itself fails handlers that take too long: see CallLimit
        self.gets_batches = False  # whether a call of the component gets a batch, which has a longer time limit
        self.is_fork = False
        self.clock_due = 0  # the number of the tuple before which read_clock is to be called
        self._clock_read = 0.0  # when read_clock was called for the current message, or 0
        self.background = Background(self)
        self.termination: Termination | None = None  # set before the component is created
        self.is_done = False  # whether the component has ended without an error
        self.keeps_tuples: Callable[[], bool] = _no  # whether the component holds tuples that it will ack or fail later
        # Keeps the component, and the files that it has open, until the process ends. If Python deleted a file together with
        # other objects in a reference cycle, the file's buffer would be lost.
        self.task: Task | None = None
        self.on_monitor: Callable[[], None] = _nothing  # called a few times a second, in the monitor thread
        self.steps: StepMeter | None = None  # set by the bolt of a flow, if the host wants its figures
        self.inbox = Inbox(input, self._answer_heartbeat, self._set_level)
        self.inbox.on_profile = self._sample
        self.outbox = Outbox(output)
        self.send_text = self.outbox.send  # sends a message, given as JSON text
        self.load: Callable[[str], Any] = load  # parses a message
        self.prints: PrintedLines | None = None  # set if the host doesn't read what the process prints
        self._metrics: MetricLog | None = None  # set at the first metric, if the host doesn't know gstorm's extension
        self._patience: float | None = None  # see note_initialized
        self._features: list[str] = []
        self._was_busy = False  # whether the host was told that background work is running
        self._lowest_level = 0  # of LOG_LEVELS: lower levels are not sent
        self._profile: Profile | None = None  # set when the host has asked for samples
        self._early: list[dict[str, Any]] = []
        self._open = False
        self._parent = os.getppid()

    def shake_hands(self, features: Sequence[str] = ()) -> None:
        """Reads the host's first message and answers it. features: those that only some components have, besides FEATURES. Raises
        Hangup if the input ends before."""
        message = self.take()
        if message is None:
            raise Hangup
        self.config = message.get("conf") or {}
        self.context = message.get("context") or {}
        self.pid_dir = message.get("pidDir")
        self._send(self._accept(message.get(EXTENSION), features))
        self._note_pid(message.get("pidDir"))
        self._open = True
        for early in self._early:
            self._send(early)
        if self.has("end"):
            self.outbox.preface = lambda: self._background_news(self.background.is_busy())
        self._start_monitor()

    def report_startup_error(self, error: BaseException | None) -> int:
        """Does the handshake only to report why the component can't start. Returns the exit status of the process."""
        try:
            self.shake_hands()
            if error is not None:
                self.error(error)
            self.outbox.flush()
        except Hangup:
            pass
        return 1

    def take(self, deadline: float | None = None) -> dict[str, Any] | None:
        """Returns the next message; None at the end of the input. Raises TimeoutError if there is none by the deadline."""
        self.busy_since = None
        inbox = self.inbox
        if not inbox.messages:
            self.outbox.flush()
        while True:
            text = inbox.take(deadline)
            self.outbox.busy = bool(inbox.messages)
            if text is None:
                return None
            try:
                message: dict[str, Any] = self.load(text)
            except ValueError as error:
                self.log("error", f"the host sent invalid JSON: {str(error)[:200]}")
                continue
            self.handling()
            inbox.has_taken = False
            return message

    def handling(self) -> None:
        """Notes that a handler starts. Called before each handler."""
        now = self.busy_since = monotonic()
        self.clock_due, self._clock_read = 0, 0.0
        self.outbox.flush_old(now)

    def read_clock(self, number: int) -> None:
        """Does the same as handling for the other handlers of a message. number: counts the handlers. Those below clock_due need
        no call: while handlers are fast, most are not timed, because reading the clock takes as long as a short handler. The
        monitor thread resets clock_due a few times a second, in case that a handler is slow."""
        now = monotonic()
        self.clock_due = number + (FAST_HANDLERS if now - self._clock_read < FAST_SECS else 1)
        self.busy_since = self._clock_read = now
        if now >= self.outbox.due:
            self.outbox.flush_old(now)

    def has(self, feature: str) -> bool:
        """Reports whether host and library both support a feature of the extension."""
        return feature in self._features

    def is_classic(self) -> bool:
        """Reports whether the host speaks Storm's protocol without gstorm's extension."""
        return not self._features

    def note_initialized(self) -> None:
        """Notes that the component is initialized. A host that isn't told how long a handler has been running takes a component
        for hung if it gets no answer. So from now on there is none while a handler has been running for more than half of the
        time that the host waits."""
        if self.is_classic():
            limit = self.config.get(TIMEOUT_CONFIG) or self.config.get("supervisor.worker.timeout.secs")
            self._patience = (limit or SILENCE_SECS) / 2
        if self.has("started"):
            self.send_text('{"command":"started"}')
            self.outbox.flush()

    def call_limit(self) -> float | None:
        """Returns how many seconds one call of a handler may take; None if there is no limit."""
        own, workers = self.config.get(TIMEOUT_CONFIG), self.config.get("supervisor.worker.timeout.secs")
        limit = next(float(limit) for limit in (own, workers, SILENCE_SECS) if limit is not None)
        if own is None and limit == SILENCE_SECS and self.gets_batches and not self.is_classic():
            return BATCH_SECS  # also if the worker's limit is given, because Storm's defaults contain it
        return limit if limit > 0 else None

    def ask_ids(self, text: str) -> list[int]:
        """Sends an emit, waits for the ids of the tasks that got the tuple, and returns them."""
        answers: list[list[list[int]]] = []
        self.outbox.send(text, before=lambda: answers.append(self.inbox.expect_ids()))
        self.outbox.flush()
        return self.inbox.ids(answers[0])

    def ask_values(self, keys: Sequence[str]) -> dict[str, Any]:
        """Returns the host's answer to a get of keys that are given as JSON texts. Raises Hangup if the input ends before."""
        self.send_text(f'{{"command":"get","keys":[{",".join(keys)}]}}')
        self.outbox.flush()
        text = self.inbox.values()
        if text is None:
            raise Hangup
        return value_of(text)  # type: ignore[no-any-return]

    def ack(self, wire_id: int | str) -> None:
        """Acks a tuple. wire_id: a number if the tuple came in a batch, else JSON text."""
        if isinstance(wire_id, int) and self.outbox.is_batching_thread():
            self.outbox.frame.acks.append(wire_id)
        else:
            self.send_text(f'{{"command":"ack","id":{wire_id}}}')

    def fail(self, wire_id: int | str) -> None:
        """Fails a tuple. wire_id: see ack."""
        if isinstance(wire_id, int) and self.outbox.is_batching_thread():
            self.outbox.frame.fails.append(wire_id)
        else:
            self.send_text(f'{{"command":"fail","id":{wire_id}}}')

    def answer(self) -> None:
        """Sends the end of the answer to a spout's command."""
        self.outbox.sync()

    def finished(self) -> None:
        """Reports that the spout has nothing more to emit, if the host knows this message."""
        if self.has("finished"):
            self.send_text('{"command":"finished"}')

    def metric(self, name: str, value: Any, kind: str) -> None:
        """Reports a metric. kind: "count" or "gauge"."""
        if not self.is_classic():
            return self._send({"command": "metrics", "name": str(name), "params": value, "type": kind})
        if self._metrics is None:
            from gostorm.diagnostics.metric_log import MetricLog

            self._metrics = MetricLog(self)
        return self._metrics.note(str(name), value, kind)

    def log(self, level: str, message: str) -> None:
        """Sends a log line. Before the handshake the line is kept and sent after it."""
        number = LOG_LEVELS.get(level, 2)
        if number >= self._lowest_level:
            self._send_or_keep({"command": "log", "msg": message, "level": number})

    def error(self, error: BaseException, tup: Tuple | None = None, lost: int = 0, batch: Sequence[Tuple] = ()) -> None:
        """Reports an error of the component with its position. tup: the tuple that the error is about, if any. lost: how many
        tuples, or pieces of background work for tuples, are lost because of it: nobody handled them, and they are not sent
        again. batch: the tuples that fail together."""
        from gostorm.describe.error_rules import RULES_CONFIG, classes_of
        from gostorm.diagnostics.error_report import error_report

        report = error_report(error, tup, at=self.has("error_at"), lost=lost)
        if self.has("error_at") and self.config.get(RULES_CONFIG):
            report["match"] = {"classes": classes_of(error)}
            if len(batch) > 1:
                report["match"]["ids"] = [failed.id for failed in batch]
        self._send_or_keep(report)

    def end_limit(self) -> float | None:
        """Returns how many seconds the process may wait for background work at its end. None if the input has ended: then the
        host limits the time. It can't do so when a component ends by itself."""
        return None if self.inbox.ended else float(self.config.get("topology.message.timeout.secs") or END_SECS)

    def report_waiting(self, names: str) -> None:
        """Reports that the component has ended but the process waits for background work. names: names of that work."""
        if names and self.inbox.ended and self.has("end"):
            self._send({"command": "end", "msg": names})

    def finish(self) -> None:
        """Writes the last messages. Called at the very end of the process. If the host doesn't get "end", it knows that the
        process has ended in another way, such as by a crash."""
        if self.is_fork:
            return
        from gostorm.runtime.unfinished import flush_files

        flush_files()
        self.background.report_processes()
        self.background.report()
        try:
            if self.prints is not None:
                self.prints.finish()
            if self._metrics is not None:
                self._metrics.write()
            if self.steps is not None:
                self.steps.report(is_last=True)
            self.outbox.preface = str
            news = self._background_news(False)  # the work has finished or was reported as lost
            if news:
                self.send_text(news)
            if self.is_done and self.has("end"):
                self.send_text('{"command":"end"}')
            self.outbox.flush()
        except Hangup:
            pass

    def detach(self) -> None:
        """Closes the pipes. Called in a process that user code has forked from the task's process."""
        self.is_fork = True
        self.inbox.close()
        self.outbox.close()

    def _accept(self, offer: Any, features: Sequence[str] = ()) -> dict[str, Any]:
        reply: dict[str, Any] = {"pid": os.getpid()}
        if isinstance(offer, dict) and isinstance(offer.get("v"), int) and offer["v"] >= 1:
            offered = offer.get("features") or []
            self._features = [feature for feature in (*FEATURES, *features) if feature in offered]
            reply[EXTENSION] = {"v": 1, "features": self._features}
            if self.has("batch"):
                self.outbox.start_batching()
        return reply

    def _note_pid(self, directory: str | None) -> None:
        """Writes the file by which Storm's supervisor finds processes that were left running."""
        if not directory or not os.path.isdir(directory):
            return
        try:
            with open(os.path.join(directory, str(os.getpid())), "w", encoding="utf-8"):
                pass
        except OSError as error:
            self.log("warn", f"can't write the pid file: {error}")

    def _start_monitor(self) -> None:
        from threading import Thread

        Thread(target=self.inbox.watch, args=(self._check_host,), name="gstorm monitor", daemon=True).start()

    def _send_or_keep(self, message: dict[str, Any]) -> None:
        if self._open:
            self._send(message)
        else:
            self._early.append(message)

    def _send(self, message: dict[str, Any]) -> None:
        self.send_text(json.dumps(message, separators=(",", ":")))

    def _answer_heartbeat(self) -> None:
        is_initializing = self.task is None or not self.task.is_working  # read first: busy_since is reset before it changes
        is_unfinished = is_initializing or bool(self.inbox.messages) or self.inbox.has_taken
        since = self.busy_since
        if since is None and is_unfinished and self.has("busy"):
            since = monotonic()  # any other answer says that everything before the heartbeat is done
        if self._patience is not None and since is not None and monotonic() - since > self._patience:
            return
        if since is None and self.has("end") and self._is_idle():
            self.send_text('{"command":"sync","idle":true}')
        elif since is None or not self.has("busy"):
            self.send_text('{"command":"sync"}')
        else:
            busy = self._busy_secs(since)
            self.send_text('{"command":"sync","busy":%.3f%s}' % (busy, ',"initializing":true' * is_initializing))

    def _busy_secs(self, since: float) -> float:
        """Returns the age of the oldest handler for the host. It stays below the limit while the task itself enforces that."""
        now, limit = monotonic(), self.call_limit()
        return min(now - since, 0.99 * limit) if limit is not None and now < self.responsive_until else now - since

    def _background_news(self, is_busy: bool) -> str:
        """Returns the message that background work is running, or runs no more; "" if the host knows it. If the process is killed
        while such work runs, the host counts it as lost."""
        if is_busy == self._was_busy:
            return ""
        self._was_busy = is_busy
        return '{"command":"background"}' if is_busy else '{"command":"background","idle":true}'

    def _is_idle(self) -> bool:
        """Reports whether the component has nothing to do: the handlers' thread waits for input, and all other threads are the
        library's. Only the handlers' thread can tell, because another thread may look when that one has just taken a tuple."""
        from threading import current_thread, enumerate, main_thread

        return (current_thread() is main_thread() and not self.inbox.messages and not self.keeps_tuples()
                and all(thread is main_thread() or thread.name.startswith("gstorm ") for thread in enumerate()))

    def _set_level(self, level: str) -> None:
        """Sets the lowest level that the component logs; "" restores the original levels."""
        import logging  # noqa: F401  before session_handler: this may be its first import, which import_watch has to see

        from gostorm.diagnostics.session_handler import override_level

        self._lowest_level = LOG_LEVELS.get(level, 0)
        override_level(level)

    def _sample(self, seconds: float) -> None:
        """Samples where the component's time goes, for so many seconds."""
        if self._profile is None:
            from gostorm.diagnostics.profile import Profile

            self._profile = Profile(self)
        self._profile.extend(seconds)

    def profile(self, stacks: Sequence[tuple[tuple[str, ...], int]]) -> None:
        """Sends samples: stacks, the outermost frame first, and how often each was seen."""
        self._send({"command": "profile", "params": stacks})
        self.outbox.flush()

    def _check_host(self) -> None:
        """Runs in the monitor thread. If the host was killed, it ends the process, because a handler might never return."""
        self.clock_due = 0
        self.outbox.try_flush()
        self.background.report()
        self.on_monitor()
        if self.steps is not None:
            self.steps.report()
        if self.inbox.ended and os.getppid() != self._parent:
            sleep(PARENT_GRACE_SECS)
            os._exit(1)


def _nothing() -> None:
    pass


def _no() -> bool:
    return False
