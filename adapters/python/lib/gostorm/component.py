"""The base of spouts and bolts."""
from __future__ import annotations

import sys

from gostorm.spec import Spec
from gostorm.tuple import Tuple

TYPE_CHECKING = False
if TYPE_CHECKING:
    from logging import Logger
    from typing import Any, Sequence

    from gostorm.context import Context
    from gostorm.protocol.session import Session
    from gostorm.runtime.task import Task
    from gostorm.state import State
    from gostorm.stream import Outputs


class _LazyLogger:
    """Creates a component's logger at first use, so that tasks without a logger don't import logging."""

    def __get__(self, component: Component | None, _: type) -> Any:
        from gostorm.diagnostics.log import component_logger

        return self if component is None else component_logger(component)


def declared_states(component: type) -> dict[str, State[Any]]:
    """Returns the states of a component's class by their names."""
    module = sys.modules.get("gostorm.state")  # if it isn't loaded, nobody has made a state
    return module.states_of(component) if module else {}


class Component:
    """The base of spouts and bolts. Class attributes configure a component, and spec() adds it to a topology.

    outputs   the fields of the default stream, or Streams: ["word", "n"], [Stream(["word"]), Stream(["word"], name="late")].
              A dict or a class gives fields types: ["user", {"amount": Decimal}], or a dataclass, NamedTuple or pydantic model
    par       the number of tasks, or one by environment: {"local": 1, "prod": 8}
    config    configuration of the component, by Storm's keys; it overrides the topology's

    An exception in a handler is reported with its file and line, and the process continues, unless exit_on_exception is set.

    Names that begin with gostorm_ or _gostorm are internal.
    """

    outputs: Outputs | None = None
    par: int | dict[str, int] = 1
    config: dict[str, Any] | None = None
    exit_on_exception = False

    # Set before initialize is called.
    storm_conf: dict[str, Any] = {}
    context: Context = None  # type: ignore[assignment]
    task_id = 0
    component_name = ""
    topology_name = ""
    debug = False
    pid = 0
    logger: Logger = _LazyLogger()  # type: ignore[assignment]  # writes to gstorm's log, with the component's name

    _gostorm: Task = None  # type: ignore[assignment]  # the task that runs this component
    _gostorm_kind = ""
    _gostorm_spec_class = Spec
    _gostorm_emits_returned = True
    _gostorm_gets_batches = False  # see Session.gets_batches
    _gostorm_timeout_advice = ""  # ends the message of a CallTimeoutError
    _gostorm_tags = False  # whether its tuples have tags for decimals and times without a type
    # Ends the warning about a decimal or a time without a type; None: there is no warning.
    _gostorm_type_advice: str | None = 'in outputs, replace "{field}" by {{"{field}": {cls}}}'
    _gostorm_log_level: str | None = None  # the lowest level that the logger logs; None: all

    def initialize(self, conf: dict[str, Any], ctx: Context) -> Any:
        """Called once, before anything else. conf: the topology's configuration, overridden by the component's."""

    def cleanup(self) -> Any:
        """Called once, after the input has ended. Tuples that it emits still arrive."""

    def log(self, message: Any, level: str | None = None) -> None:
        """Writes a line to gstorm's log. level: trace, debug, info (the default), warn or error."""
        self._gostorm.session.log(level or "info", str(message))

    def report_metric(self, name: str, value: Any) -> None:
        """Reports the current value of a metric."""
        self._gostorm.session.metric(name, value, "gauge")

    def counter(self, name: str, by: int = 1) -> None:
        """Increases a counter."""
        self._gostorm.session.metric(name, by, "count")

    def gauge(self, name: str, value: Any) -> None:
        """Reports the current value of a metric."""
        self._gostorm.session.metric(name, value, "gauge")

    def raise_exception(self, exception: BaseException, tup: Any = None) -> None:
        """Reports an error, about a tuple or in general. It has no other effect."""
        self._gostorm.session.error(exception, tup if isinstance(tup, Tuple) else None)

    @classmethod
    def gostorm_config(cls) -> dict[str, Any]:
        """Returns the configuration of the class."""
        return dict(cls.config or {})

    @classmethod
    def gostorm_missing_method(cls) -> str | None:
        """Returns the name of the required method that the class doesn't define; None if it is complete."""
        return None

    @classmethod
    def gostorm_features(cls) -> Sequence[str]:
        """Returns the features of the extension that this component uses, and not all components."""
        return ()

    @classmethod
    def gostorm_declarations(cls) -> Sequence[str]:
        """Returns the features of the extension that only tell the host how this component behaves."""
        return ()

    @classmethod
    def gostorm_task(cls, session: Session) -> Task:
        """Returns the task that runs a component of this class."""
        raise NotImplementedError

    @classmethod
    def _gostorm_spec(cls, **declared: Any) -> Spec:
        return cls._gostorm_spec_class(cls, cls._gostorm_kind, **declared)
