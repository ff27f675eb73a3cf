"""The exceptions of this library."""
from __future__ import annotations

TYPE_CHECKING = False
if TYPE_CHECKING:
    from gostorm.diagnostics.position import Position


class Error(Exception):
    """The base of this library's exceptions. at: the position in user code that the error is about, if the traceback doesn't
    contain it."""

    at: Position | None = None


class DefinitionError(Error):
    """A topology is declared in a way that can't be described."""


class NotAvailableError(Error):
    """A feature of Storm or streamparse that gstorm doesn't have."""


class EmitError(Error):
    """A tuple can't be sent: an unknown stream, a wrong number of values, or a value that JSON can't represent. The error is
    reported and fails the tuple that was being handled. The process continues."""


class StateError(Error):
    """A state or a position has a value that JSON can't represent, or is used where that isn't possible."""


class CallTimeoutError(Error):
    """A call of an async handler was cancelled, because it took longer than topology.subprocess.timeout.secs. Its tuple fails."""


class RunError(Error):
    """A topology that was started from Python is invalid or has failed. component: the id of the component that has reported the
    error, if one has. The traceback ends with the frames of that component."""

    component: str | None = None


class CutOffError(Error):
    """Background work was not finished when the process had to end."""


class Hangup(BaseException):
    """The host has closed the pipe. It is no Exception, so that handlers don't catch it by accident."""


class Terminated(SystemExit):
    """SIGTERM has arrived. Raised in the handlers' thread. It is a SystemExit, because asyncio passes on no other exceptions."""
