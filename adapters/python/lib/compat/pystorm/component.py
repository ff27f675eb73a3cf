"""The base of pystorm's spouts and bolts."""
from __future__ import annotations

import logging
import os
import signal
import sys
import threading
from collections import deque
from os.path import join
from traceback import format_exc

from gostorm.component import Component as _Component
from gostorm.errors import EmitError

from pystorm.exceptions import NoTupleError, StormWentAwayError
from pystorm.gstorm_link import ErrorMessage, link_of, run_started_script
from pystorm.logs import STORM_LEVELS, LogStream, StormHandler, set_up_logging
from pystorm.serializers.json_serializer import JSONSerializer
from pystorm.serializers.msgpack_serializer import MsgpackSerializer
from pystorm.tuple import Tuple

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Sequence

__all__ = ["Component", "LogStream", "StormHandler", "Tuple", "remote_pdb_handler"]

SERIALIZERS = {"json": JSONSerializer, "msgpack": MsgpackSerializer}

log = logging.getLogger(__name__)


def remote_pdb_handler(signum: int, frame: Any) -> None:
    """Opens a debugger on a port of this machine, if the package remote_pdb is installed."""
    try:
        from remote_pdb import RemotePdb  # type: ignore[import-not-found]

        RemotePdb(host="127.0.0.1", port=0).set_trace(frame=frame)
    except ImportError:
        log.warning("remote_pdb unavailable.  Please install remote_pdb to allow remote debugging.")
    signal.signal(signum, remote_pdb_handler)


class Component(_Component):
    """The base of spouts and bolts. run() does the handshake, calls initialize, and then _run repeatedly.

    An exception ends the process, unless exit_on_exception is false. An EmitError never ends it, a MemoryError always.
    """

    exit_on_exception = True
    has_standard_streams = True  # whether messages use stdin and stdout, which gstorm connects to itself
    _gostorm_log_level = "info"
    _gostorm_emits_returned = False
    _gostorm_type_advice = None

    def __init__(self, input_stream: Any = sys.stdin, output_stream: Any = sys.stdout, rdb_signal: Any = "SIGUSR1",
                 serializer: str = "json") -> None:
        self.pid = os.getpid()
        self._pending_commands: deque[dict[str, Any]] = deque()
        self._pending_task_ids: deque[list[int]] = deque()
        self._reader_lock = threading.RLock()
        self._writer_lock = threading.RLock()
        if serializer not in SERIALIZERS:
            raise ValueError(f"Unknown serializer: {serializer}")
        self.serializer: Any = SERIALIZERS[serializer](input_stream, output_stream, self._reader_lock, self._writer_lock)
        self._writes_to_stdout = output_stream is sys.stdout
        self.has_standard_streams = serializer == "json" and input_stream is sys.stdin and self._writes_to_stdout
        if isinstance(rdb_signal, str):
            rdb_signal = getattr(signal, rdb_signal, None)
        if rdb_signal is not None:
            signal.signal(rdb_signal, remote_pdb_handler)

    @staticmethod
    def is_heartbeat(tup: Tuple) -> bool:
        return bool(tup.task == -1 and tup.stream == "__heartbeat")

    def initialize(self, storm_conf: dict[str, Any], context: Any) -> Any:
        """Called once, before anything else."""

    def run(self) -> None:
        """Runs the component until the input ends, and ends the process."""
        run_started_script(self)
        storm_conf, context = self.read_handshake()
        self._setup_component(storm_conf, context)
        self._settle(self.initialize(storm_conf, context))
        while True:
            try:
                self._run()
            except StormWentAwayError:
                self._leave()
            except Exception as error:
                self._report(error)
                if isinstance(error, MemoryError) or self.exit_on_exception and not isinstance(error, EmitError):
                    self._exit(1)

    def _report(self, error: Exception) -> None:
        """Has _handle_run_exception report an exception. If that raises another one, it is only logged."""
        message, info = f"Exception in {type(self).__name__}.run()", sys.exc_info()
        link = link_of(self)
        try:
            if link is None:
                self.logger.error(message, exc_info=True)
            self._handle_run_exception(error)
            if link is not None:
                link.report(error)
        except StormWentAwayError:
            log.error(message, exc_info=info)
            self._leave()
        except Exception:
            log.error(message, exc_info=info)
            log.error("While trying to handle previous exception...", exc_info=True)

    def _leave(self) -> None:
        log.info("Exiting because parent Storm process went away.")
        self._exit(2)

    def _run(self) -> None:
        """Handles the next message."""
        raise NotImplementedError

    def _exit(self, status_code: int) -> None:
        """Ends the process without waiting for other threads."""
        link = link_of(self)
        if link is not None:
            link.exit(status_code)
        if threading.active_count() > 1:
            os._exit(status_code)  # sys.exit would wait for the other threads, and in one of them end only that thread
        sys.exit(status_code)

    def _handle_run_exception(self, exc: Exception) -> None:
        """Called with the exception of a handler."""
        self.raise_exception(exc)

    def _setup_component(self, storm_conf: dict[str, Any], context: dict[str, Any]) -> None:
        """Called between the handshake and initialize."""
        self.topology_name = storm_conf.get("topology.name", "")
        self.task_id = context.get("taskid", "")
        self.component_name = context.get("componentid") or context.get("task->component", {}).get(str(self.task_id), "")
        self.debug = storm_conf.get("topology.debug", False)
        self.storm_conf = storm_conf
        self.context = context  # type: ignore[assignment]
        if link_of(self) is None:
            self.logger = set_up_logging(self, __name__)
            if self._writes_to_stdout:
                sys.stdout = LogStream(logging.getLogger("pystorm.stdout"))

    def read_handshake(self) -> tuple[dict[str, Any], dict[str, Any]]:
        """Reads the first message, answers it, and returns the configuration and the context."""
        message = self.read_message()
        if link_of(self) is None:  # otherwise the session has written the file
            with open(join(message["pidDir"], str(self.pid)), "w"):
                pass
        self.send_message({"pid": self.pid})
        return message["conf"], message["context"]

    def read_message(self) -> Any:
        return self.serializer.read_message()

    def read_task_ids(self) -> list[int]:
        """Returns the answer to an emit. Commands that arrive before it are kept."""
        if self._pending_task_ids:
            return self._pending_task_ids.popleft()
        message = self.read_message()
        while not isinstance(message, list):
            self._pending_commands.append(message)
            message = self.read_message()
        return message

    def read_command(self) -> dict[str, Any]:
        """Returns the next command or tuple. Task ids that arrive before it are kept."""
        if self._pending_commands:
            return self._pending_commands.popleft()
        message = self.read_message()
        while isinstance(message, list):
            self._pending_task_ids.append(message)
            message = self.read_message()
        return message  # type: ignore[no-any-return]

    def send_message(self, message: dict[str, Any]) -> None:
        """Sends a message. All other methods send with this one."""
        if isinstance(message, dict):
            self.serializer.send_message(message)
        else:
            (self.logger or log).error("%s.%d attempted to send a non dict message to Storm: %r", self.component_name, self.pid,
                                       message)

    def raise_exception(self, exception: BaseException, tup: Any = None) -> None:
        """Reports an error about a tuple, a list of tuples, or in general."""
        about = f" while processing Tuple {tup!r}" if tup else ""
        text = f"Python {type(exception).__name__} raised{about}\n{format_exc()}"
        self.send_message(ErrorMessage(text, exception, tup))
        self.send_message({"command": "sync"})

    def report_metric(self, name: str, value: Any) -> None:
        self.send_message({"command": "metrics", "name": name, "params": value})

    def log(self, message: Any, level: str | None = None) -> None:
        """Writes a line to the host's log. level: trace, debug, info (the default), warn or error."""
        self.send_message({"command": "log", "msg": str(message), "level": STORM_LEVELS.get(level or "info", STORM_LEVELS["info"])})

    def emit(self, tup: Sequence[Any], tup_id: Any = None, stream: str | None = None, anchors: list[Any] | None = None,
             direct_task: int | None = None, need_task_ids: bool = False) -> list[int] | None:
        """Emits a tuple. See emit of Spout and Bolt."""
        if not isinstance(tup, (list, tuple)):
            raise NoTupleError(f"All Tuples must be either lists or tuples, received {type(tup)!r} instead.")
        message: dict[str, Any] = {"command": "emit", "tuple": tup}
        if anchors is not None:
            message["anchors"] = anchors
        if tup_id is not None:
            message["id"] = tup_id
        if stream is not None:
            message["stream"] = stream
        if direct_task is not None:
            message["task"] = direct_task
        if not need_task_ids:
            message["need_task_ids"] = False
        if not need_task_ids or direct_task is not None:
            self.send_message(message)
            return [direct_task] if need_task_ids and direct_task is not None else None
        with self._reader_lock, self._writer_lock:  # so that no other thread gets the ids of this emit
            self.send_message(message)
            return self.read_task_ids()

    def _settle(self, result: Any) -> None:
        """Runs the result of an async handler to its end. Only under gstorm."""
        link = link_of(self)
        if link is not None and hasattr(result, "__await__"):
            link.event_loop().run(result)
