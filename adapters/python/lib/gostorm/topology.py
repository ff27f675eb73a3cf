"""Topologies."""
from __future__ import annotations

import re
import sys

from gostorm.describe.durations import seconds_of
from gostorm.diagnostics.mistakes import advice, attribute_lines
from gostorm.diagnostics.position import Position
from gostorm.spec import Spec

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Mapping

    from gostorm.describe.durations import Duration
    from gostorm.describe.error_rules import Errors
    from gostorm.flows.flow_steps import Step


class Topology:
    """A topology: a class whose attributes are components. The name of an attribute is the component's id.

        class WordCount(Topology):
            lines = Lines.spec(args=["posts.ndjson"])
            words = Split.spec(inputs=[lines], par=2)
            count = Count.spec(inputs={words: Grouping.fields("word")}, par={"local": 1, "prod": 8})
            config = {"topology.max.spout.pending": 1000}

    A subclass of a topology also has its components. If the class has a method on_submit(cls, env, cluster), gstorm calls it as a
    class method once the topology runs.
    """

    name: str | None = None  # default: the name of the class in snake case
    config: dict[str, Any] = {}
    retry_on: Errors = ()  # exceptions that mean an outage: their tuples are retried, whatever gstorm.retry.max is
    dead_letter_on: Errors = ()  # exceptions whose tuples become dead letters at once
    status = "active"  # or "inactive": in a cluster the spouts wait until the topology is activated

    gostorm_queries: list[dict[str, Any]] = []
    gostorm_steps: list[Step] = []  # of its flows; gstorm makes components of them
    specs: list[Spec] = []  # the declared components, in their order
    gostorm_at: Position | None = None
    gostorm_first_wins = False  # whether gstorm runs the first or the last topology of a file

    def __init_subclass__(cls, **options: Any) -> None:
        super().__init_subclass__(**options)
        cls.gostorm_at = Position.of_caller()
        flows = sys.modules.get("gostorm.flows.flow_steps")  # if it isn't loaded, there are no flows
        if flows:
            flows.complete(cls)
        queries = sys.modules.get("gostorm.queries")  # if it isn't loaded, there are none
        if queries:
            cls.gostorm_queries = cls.gostorm_queries + queries.take()
        cls.specs = cls._gostorm_specs()
        hook = cls.__dict__.get("on_submit")
        if callable(hook) and not isinstance(hook, (classmethod, staticmethod)):
            setattr(cls, "on_submit", classmethod(hook))  # noqa: B010  # no type checker knows it
        if not isinstance(cls.config, dict):
            raise TypeError(f"Topology config must be a dictionary. Given: {cls.config!r}")

    @classmethod
    def _gostorm_specs(cls) -> list[Spec]:
        declared: dict[str, Any] = {}
        for base in reversed(cls.__mro__):
            if base not in (object, Topology):
                declared.update(vars(base))
        named: dict[Spec, str] = {}  # the components and their attributes
        for attribute, value in declared.items():
            if not isinstance(value, Spec):
                continue
            if value in named:
                message = f"{named[value]} and {attribute} are the same component.  Call spec() for each"
                raise cls._gostorm_mistake(attribute, message)
            value.name = value.name or attribute
            named[value] = attribute
        for attribute, value in declared.items():
            if _is_forgotten(attribute, value, named):
                message = "Topology classes should have ComponentSpec attributes.  Did you forget to call the spec class " \
                          f"method for your component?  Given: {value!r}{advice(value)}"
                raise cls._gostorm_mistake(attribute, message)
        return list(named)

    @classmethod
    def _gostorm_mistake(cls, attribute: str, message: str) -> TypeError:
        """Returns an error about an attribute, with its line."""
        error = TypeError(message)
        file = getattr(sys.modules.get(cls.__module__), "__file__", None) or ""
        line = attribute_lines(file, cls.__name__).get(attribute)
        if line is not None:
            error.at = Position(file, line)  # type: ignore[attr-defined]
        return error

    @classmethod
    def gostorm_name(cls, file: str) -> str:
        """Returns the name of the topology. file: the file that declares it."""
        return cls.gostorm_own_name() or snake_case(cls.__name__)

    @classmethod
    def gostorm_own_name(cls) -> str | None:
        """Returns the attribute name, unless that is a component."""
        return cls.name if isinstance(cls.name, str) else None

    @classmethod
    def run(cls, seconds: Duration | None = None) -> None:
        """Runs this file with gstorm, for some seconds or until it has finished. For `if __name__ == "__main__"`. Returns when
        the run has ended, and raises SystemExit with gstorm's status if it has failed. Does nothing if gstorm has loaded the
        file. A class in no file is sent to the tasks as by collect. For it, and in a notebook, a failure raises RunError."""
        from gostorm.describe.runner import run

        run(cls, seconds_of(seconds))

    run_local = run


def _is_forgotten(attribute: str, value: Any, named: Mapping[Spec, str]) -> bool:
    """Reports whether an attribute is a component without spec(). Component classes may be defined inside of a topology, and
    lists of components that are attributes too are allowed."""
    from gostorm.component import Component

    if isinstance(value, type):
        return issubclass(value, Component) and value.__name__ != attribute
    if isinstance(value, (list, tuple)):
        return any(isinstance(part, Spec) and part not in named for part in value)
    return isinstance(value, Component) or isinstance(getattr(value, "__self__", None), type) and value.__name__ == "spec"


def snake_case(name: str) -> str:
    """Converts the name of a class to an id: WordCount becomes word_count. The rule is the same in every language."""
    return re.sub("(.)([A-Z])", r"\1_\2", name).lower()
