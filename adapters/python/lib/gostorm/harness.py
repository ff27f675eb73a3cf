"""Drives a topology step by step in a test. Import its names from gostorm.testing."""
from __future__ import annotations

import atexit
import json
import os
import subprocess
import sys
from collections import deque
from datetime import datetime, timezone
from typing import NamedTuple

from gostorm.describe.durations import config_in_seconds, seconds_of
from gostorm.describe.program import find_program
from gostorm.errors import Error
from gostorm.field_types.decoding import decoder
from gostorm.protocol.wire_values import text_of, value_of, without_tags

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Mapping, Sequence

    from gostorm.describe.durations import Duration
    from gostorm.topology import Topology


class Failed(Error):
    """gstorm could not run the topology. The message is gstorm's output."""


class ComponentFailed(Failed, AssertionError):
    """A component has reported an error. The message has its position and traceback."""


class UnknownName(KeyError):
    """The topology has no such component, stream or state."""

    def __str__(self) -> str:
        return str(self.args[0])  # KeyError would quote it


class ComponentError(NamedTuple):
    """An error that a component has reported. file is empty if the position is not known."""

    component: str
    message: str
    file: str
    line: int


class DeadLetter(NamedTuple):
    """A tuple that a component has given up, with the reason of its last failure."""

    component: str
    values: list[Any]
    failures: int
    reason: str


def place_of(topology: Any) -> list[str]:
    """Returns the arguments that name a topology: its file and its class."""
    if not isinstance(topology, type):
        return [os.fspath(topology)]
    file = getattr(sys.modules.get(topology.__module__), "__file__", None)
    if file is None:
        raise Failed(f"{topology.__name__} is not in a file")
    return [os.path.abspath(file), "--class", topology.__name__]


class Harness:
    """Runs the real bolts of a topology, with checkpoints. The test sends the tuples of the spouts and moves time. Built-in sinks
    and writers are captured, not run. Use it in a with statement, or call close.

    Each method returns when the topology is quiescent. It raises ComponentFailed for an error of a component, KeyError for an
    unknown name, and ValueError for another error.
    """

    def __init__(self, topology: type[Topology] | str | os.PathLike[str], *, args: Sequence[Any] = (),
                 config: Mapping[str, Any] | None = None, start: datetime | float | str | None = None, run: Sequence[str] = (),
                 capture: Sequence[str] = (), allow_errors: bool = False, timeout: Duration | None = None) -> None:
        """topology: its class, or the path of its file. args: sys.argv of the file, without the file's name. config: overrides
        its configuration. start: the processing time at the start; None: the next midnight in UTC. run: sinks that are not
        captured. capture: other bolts that are. allow_errors: errors of components are only recorded. timeout: the seconds that
        one wait may take; None: 30. Raises Failed."""
        if isinstance(topology, type) and "<locals>" in topology.__qualname__:
            raise Failed(f"{topology.__name__} is defined in a function, where its tasks can't find it: move it out")
        overrides = config_in_seconds(config or {})
        settings = [word for key, value in overrides.items() for word in ("--set", f"{key}={json.dumps(value)}")]
        connection = _Connection.take([*place_of(topology), *settings, "--", *map(str, args)])
        try:
            connection.call("start", time=start, run=run, capture=capture, allow_errors=allow_errors, seconds=seconds_of(timeout))
        except BaseException:
            connection.close()
            raise
        self._connection: _Connection | None = connection

    def send(self, spout: str, *tuples: Sequence[Any] | Mapping[str, Any], stream: str = "default") -> None:
        """Has a spout emit tuples. Each is a list of values or a dict of fields. The watermark follows their event times as in a
        real run."""
        __tracebackhide__ = True
        self._call("send", component=spout, stream=stream, tuples=tuples)

    def advance_watermark(self, to: datetime | float | str, spout: str | None = None) -> None:
        """Raises the watermark of a spout, or of all that have event time. to: a datetime, or a value as the time field has it.
        Windows close that end at or before it, and timers fire that are due before it."""
        __tracebackhide__ = True
        self._call("advance_watermark", time=to, component=spout)

    def advance_clock(self, seconds: Duration) -> None:
        """Moves the processing time forward, for timers, ticks, windows, TTLs, redeliveries and idle spouts. time.time() is not
        affected."""
        __tracebackhide__ = True
        self._call("advance_clock", seconds=seconds_of(seconds))

    def fail_next(self, bolt: str, times: int = 1) -> None:
        """Has the next tuple or timer of a bolt fail, without a call of the bolt. It is redelivered as the clock advances, or
        becomes a dead letter (gstorm.retry.max)."""
        self._call("fail_next", component=bolt, times=times)

    def restart(self) -> None:
        """Takes a checkpoint, kills all processes, and starts new ones from the checkpoint."""
        __tracebackhide__ = True
        self._call("restart")

    def finish(self, spout: str | None = None) -> None:
        """Ends the input of a spout, or of all. After the last one, all windows close, all timers fire, and cleanup is called."""
        __tracebackhide__ = True
        self._call("finish", component=spout)

    def clear(self) -> None:
        """Forgets the tuples that were emitted and received so far."""
        self._call("clear")

    def emitted(self, component: str, stream: str = "default", *, named: bool = False) -> list[Any]:
        """Returns the tuples that a component has emitted, in order within each task: lists of values, or with named set dicts of
        fields."""
        __tracebackhide__ = True
        return list(self._call("emitted", component=component, stream=stream, named=named))

    def __getitem__(self, component: str) -> list[Any]:
        """Returns the tuples that a component has emitted on its default stream."""
        __tracebackhide__ = True
        return self.emitted(component)

    def received(self, sink: str, *, named: bool = False) -> list[Any]:
        """Returns the tuples that a captured sink has got, in the form of emitted."""
        __tracebackhide__ = True
        return list(self._call("received", component=sink, named=named))

    def table(self, component: str) -> list[dict[str, Any]]:
        """Returns the current rows of a table: those that a sink holds, or those of a named step."""
        __tracebackhide__ = True
        return list(self._call("table", component=component))

    def state(self, bolt: str, name: str | None, *key: Any) -> Any:
        """Returns the stored value of a bolt's state, or None. key: the values of the fields by which the bolt is grouped."""
        value = self._call("state", component=bolt, name=name, key=key)
        return without_tags(value, text_of(value, str))

    def timers(self, bolt: str, *key: Any) -> dict[str, datetime]:
        """Returns when the timers of a key are due, by their names."""
        due = self._call("timers", component=bolt, key=key)
        return {name: datetime.fromtimestamp(at, timezone.utc) for name, at in due.items()}

    @property
    def now(self) -> datetime:
        """The processing time."""
        return datetime.fromtimestamp(self._call("now"), timezone.utc)

    @property
    def errors(self) -> list[ComponentError]:
        """All errors of components, the oldest first."""
        return [ComponentError(**error) for error in self._call("errors")]

    @property
    def dead_letters(self) -> list[DeadLetter]:
        """All dead letters, the oldest first."""
        return [DeadLetter(**letter) for letter in self._call("dead_letters")]

    @property
    def log(self) -> str:
        """What the components have printed, and gstorm's log."""
        return str(self._call("log"))

    def close(self) -> None:
        """Kills the topology. A second call does nothing."""
        connection, self._connection = self._connection, None
        if connection is not None:
            connection.release()

    def __enter__(self) -> Harness:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def _call(self, call: str, **arguments: Any) -> Any:
        __tracebackhide__ = True  # pytest then shows the line of the test
        if self._connection is None:
            raise Failed("the harness is closed")
        return self._connection.call(call, **arguments)


_ERRORS: dict[str, type[Exception]] = {"name": UnknownName, "usage": ValueError, "component": ComponentFailed}
_idle: deque[_Connection] = deque()


class _Connection:
    """A gstorm process that has loaded a topology, and answers the calls of one Harness at a time. The last one is kept for the
    next test, which then need not load the file again."""

    @classmethod
    def take(cls, arguments: list[str]) -> _Connection:
        """Returns a connection that nobody else uses. arguments: the file, and what follows it in the command."""
        command = [find_program(), "__harness", *arguments]
        env = _environment()
        identity = (command, env, os.getcwd(), os.path.exists(arguments[0]) and os.stat(arguments[0]).st_mtime_ns, os.getpid())
        while (idle := _take_idle()) is not None:
            if idle.identity == identity:
                return idle
            idle.close()
        return cls(command, env, identity)

    def __init__(self, command: list[str], env: dict[str, str], identity: object) -> None:
        self.identity = identity
        self._program, self._owner = command[0], os.getpid()
        try:
            self._process: Any = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=env)
        except FileNotFoundError:
            raise Failed(f"there is no program {command[0]}: install gstorm, or set GSTORM to its path") from None

    def call(self, call: str, **arguments: Any) -> Any:
        """Returns the value of a call, or raises its error. A value that can't be sent raises EmitError."""
        __tracebackhide__ = True
        members = [f'"{name}":{text_of(value, name.__str__)}' for name, value in {"call": call, **arguments}.items()]
        reply = value_of(self._exchange(f"{{{','.join(members)}}}\n"))
        if "error" in reply:
            raise _ERRORS.get(reply["kind"], Failed)(reply["error"])
        decode = decoder(reply["type"]) if "type" in reply else None
        return decode(reply["value"]) if decode else reply["value"]

    def _exchange(self, line: str) -> str:
        process, reply = self._process, b""
        if process.stdout.closed:
            raise Failed("the harness is closed")
        try:
            process.stdin.write(line.encode())
            process.stdin.flush()
            reply = process.stdout.readline()
        except BrokenPipeError:
            pass
        finally:
            if not reply:  # also after an interrupt, because the next reply would belong to this call
                self.close()
        if not reply:
            raise Failed(f"{self._program} has exited, and its error is on stderr; it must have the version of this library")
        return reply.decode()

    def release(self) -> None:
        """Kills the topology, and keeps the connection."""
        if not self._process.stdout.closed:
            self.call("stop")
            _idle.append(self)

    def close(self) -> None:
        if self._owner == os.getpid() and not self._process.stdout.closed:  # otherwise a fork has inherited it
            self._process.terminate()  # a fork may keep its input open
            self._process.communicate()


def _take_idle() -> _Connection | None:
    try:
        return _idle.pop()
    except IndexError:
        return None


@atexit.register
def _close_idle() -> None:
    while (idle := _take_idle()) is not None:
        idle.close()


def _environment() -> dict[str, str]:
    """Returns the environment in which the tasks run with this interpreter, and find the project's modules as the test does."""
    env = {"GSTORM_PYTHON": sys.executable, **os.environ}
    env.pop("PYTEST_CURRENT_TEST", None)
    here = os.getcwd() + os.sep
    own = [path for path in map(os.path.abspath, sys.path) if path.startswith(here) and not path.startswith(sys.prefix + os.sep)]
    env["PYTHONPATH"] = os.pathsep.join(filter(None, [*own, env.get("PYTHONPATH")]))
    return env
