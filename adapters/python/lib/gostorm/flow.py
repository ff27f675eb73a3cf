"""Flows: topologies as chains of steps."""
from __future__ import annotations

from gostorm.describe.durations import options_in_seconds
from gostorm.describe.error_rules import rules_of
from gostorm.errors import DefinitionError
from gostorm.flows.flow_steps import Step
from gostorm.grouping import Grouping
from gostorm.spec import Spec
from gostorm.stream import Stream

TYPE_CHECKING = False
if TYPE_CHECKING:
    from datetime import tzinfo
    from typing import Any, Callable, Sequence

    from gostorm.component import Component
    from gostorm.describe.durations import Duration
    from gostorm.state import Migrations
    from gostorm.stream import Typed


class Flow:
    """The tuples of a spout or of a step. Each method returns the flow behind one more step.

        class Trends(Topology):
            tweets = stream(Tweets)
            tweets.flat_map(tags, "tag").group_by("tag").sliding_window(600, 60).count("n").top(10, by="n").to(Report)

    Steps that follow each other without a grouping are one bolt, so that no tuple leaves the process between them. A function
    gets the values of the fields that its parameters name, or the tuple if it has one parameter of another name. A parameter
    with a scalar annotation, such as str, must name a field.
    """

    def __init__(self, step: Step) -> None:
        self._step = step  # the last one

    def map(self, function: Callable[..., Any], *fields: str | Typed, **types: Any) -> Flow:
        """Makes a tuple with these fields of each tuple. The function returns the value of the field. If there are several,
        it returns a list, or a dict with their names.

        Keywords are further fields, with types: map(parse, "user", price=Decimal). A dataclass, a NamedTuple or a pydantic model
        declares all fields, and the function can return its objects: map(parse, Order). The function's annotations declare
        types too, but only those of decimals and times."""
        return self._code("map", function, fields, types)

    def flat_map(self, function: Callable[..., Any], *fields: str | Typed, **types: Any) -> Flow:
        """Makes any number of tuples of each tuple. The function returns or yields what that of map returns."""
        return self._code("flat_map", function, fields, types)

    def each(self, function: Callable[..., Any], *fields: str | Typed, **types: Any) -> Flow:
        """Adds fields to each tuple. The function returns their values as that of map."""
        return self._code("each", function, fields, types)

    def filter(self, function: Callable[..., Any]) -> Flow:
        """Keeps the tuples for which the function returns something true."""
        return self._code("filter", function)

    def peek(self, function: Callable[..., Any]) -> Flow:
        """Calls a function with each tuple, and passes the tuple on."""
        return self._code("peek", function)

    def project(self, *fields: str) -> Flow:
        """Keeps only these fields."""
        return self._after("project", fields)

    def merge(self, *others: Flow) -> Flow:
        """Puts the tuples of several flows with the same fields together."""
        return self._after("merge", others=others) if others else self

    def group_by(self, *fields: str) -> Flow:
        """Gives tuples with equal values of these fields to the same task, where the next step handles them as a group."""
        return self._after("group_by", Grouping.fields(*fields).keys or ())

    def shuffle(self) -> Flow:
        """Divides the tuples evenly among the tasks of the next step."""
        return self._after("shuffle")

    def global_(self) -> Flow:
        """Gives all tuples to one task of the next step."""
        return self._after("global")

    def broadcast(self) -> Flow:
        """Gives each tuple to all tasks of the next step."""
        return self._after("broadcast")

    def parallelism(self, par: int | dict[str, int]) -> Flow:
        """Sets the number of tasks of the last step, and of those that are in the same bolt."""
        self._after("parallelism", n=par)
        return self

    def name(self, name: str) -> Flow:
        """Makes this the id of the last step's bolt, under which its state is stored. The id then stays the same when other
        steps change."""
        self._after("name", name=name)
        return self

    def concurrency(self, n: int, ordered: bool = True) -> Flow:
        """Lets each task of the last step, and of those in the same bolt, wait for async functions for up to n tuples at a time.
        ordered: whether results are emitted in the order in which the tuples arrived. A bolt with a persistent_aggregate keeps
        the order by key instead."""
        self._after("concurrency", n=n, ordered=bool(ordered))
        return self

    def retry_on(self, *classes: type[BaseException]) -> Flow:
        """Declares exceptions of the last step, and of those in the same bolt, that mean an outage. Their tuples are retried
        without a limit, and these failures do not count against gstorm.retry.max."""
        Step("errors", [self._step], options=rules_of("retry", classes))
        return self

    def dead_letter_on(self, *classes: type[BaseException]) -> Flow:
        """Declares exceptions of the last step, and of those in the same bolt, whose tuples become dead letters at once."""
        Step("errors", [self._step], options=rules_of("dead_letter", classes))
        return self

    def tumbling_window(self, length: Duration, *, zone: str | tzinfo | None = None, offset: Duration | None = None,
                        early: bool | Duration = False, lateness: Duration | None = None) -> Flow:
        """Has the next step aggregate the tuples of each so many seconds. zone: the time zone in which days begin, and of the
        times in the results. offset: how many seconds later windows start. early: also emit results of open windows, with True
        on every update, with a number every so many seconds. The results then have the field `final`. lateness: for how many
        seconds a closed window takes late rows, and emits its result again."""
        return self._window(length=length, zone=zone, offset=offset, early=early, lateness=lateness)

    def sliding_window(self, length: Duration, slide: Duration, *, zone: str | tzinfo | None = None,
                       offset: Duration | None = None, early: bool | Duration = False, lateness: Duration | None = None) -> Flow:
        """Has the next step aggregate the tuples of the last `length` seconds, every `slide` seconds. See tumbling_window."""
        return self._window(length=length, slide=slide, zone=zone, offset=offset, early=early, lateness=lateness)

    def calendar_window(self, unit: str, *, zone: str | tzinfo | None = None, offset: Duration | None = None,
                        early: bool | Duration = False, lateness: Duration | None = None) -> Flow:
        """Has the next step aggregate the tuples of each "week", "month", "quarter" or "year". See tumbling_window."""
        return self._window(calendar=unit, zone=zone, offset=offset, early=early, lateness=lateness)

    def session_window(self, gap: Duration, *, zone: str | tzinfo | None = None, early: bool | Duration = False,
                       lateness: Duration | None = None) -> Flow:
        """Has the next step aggregate each session of a group, which ends when the group has had no tuple for `gap` seconds. See
        tumbling_window."""
        return self._window(gap=gap, zone=zone, early=early, lateness=lateness)

    def count_window(self, n: int, slide: int | None = None, *, zone: str | tzinfo | None = None,
                     early: bool | Duration = False) -> Flow:
        """Has the next step aggregate the last n tuples of a group, after every `slide` tuples; default: n. See
        tumbling_window."""
        return self._window(tuples=n, slide=slide, zone=zone, early=early)

    def finals(self) -> Flow:
        """Drops early results. A step that aggregates the results of a window with `early` needs it."""
        return self._after("finals")

    def late(self) -> Flow:
        """Returns the flow of the tuples that came too late for the last step, which is the aggregate of a window, a join or a
        match. Those of a window have the fields of its input, the others `side` and `tuple`. Without it, they are lost."""
        return self._after("late")

    def dedupe(self, *fields: str, within: Duration | None = None) -> Flow:
        """Passes on the first tuple of a key, and drops the others for `within` seconds by the clock; default: 3600. The key is
        the group and these fields; without both, all fields."""
        return self._after("dedupe", fields, within=within)

    def once(self, *fields: str, within: Duration) -> Flow:
        """Is dedupe in event time. Without a group and fields, all tuples have the same key."""
        return self._after("once", fields, within=within)

    def match(self, steps: Sequence[dict[str, Any]], *, within: Duration, fields: dict[str, str]) -> Flow:
        """Makes a tuple of each sequence of a group's tuples that fits the steps and lasts at most `within` seconds. fields: an
        expression for each field of the result. docs/guides/patterns.md explains both."""
        if not isinstance(fields, dict):
            raise DefinitionError(f'match takes an expression for each field, as in fields={{"user": "a.user"}}, not {fields!r}')
        return self._after("match", list(fields), steps=steps, within=within, expressions=list(fields.values()))

    def count(self, name: str = "count") -> Flow:
        """Counts the tuples of each window and group. Without a window, emits each new count of a group."""
        return self._after("count", [name])

    def sum(self, field: str, name: str | None = None) -> Flow:
        """Adds up the values of a field in each window and group. name: that of the sum; default: the field's. Without
        a window, the result is a table."""
        return self._after("sum", [name or field], field=field)

    def aggregate(self, function: Callable[..., Any] | None = None, *fields: str | Typed, **aggregates: Any) -> Flow:
        """Aggregates each window and group: aggregate(ms="mean(ms)", urls="top(url, 3)") with the aggregates of the built-in
        window, or aggregate(function, "field") with a function that gets the list of the tuples and returns what that of map
        returns. With a function, fields have types as in map. Without a window, the aggregates are those of SQL, and the
        result is a table."""
        if function is None:
            return self._after("aggregate", list(aggregates), aggregates=list(aggregates.values()))
        return self._code("aggregate", function, fields, aggregates)

    def top(self, n: int, by: str | Sequence[str]) -> Flow:
        """Makes a tuple of each window, whose field `top` has the n tuples with the largest values of a field, as lists.
        Behind an aggregate, these are the groups of the same window. Without a window, the result is a table of these rows,
        with the field `rank`. With several fields, the later ones break ties."""
        return self._after("top", [by] if isinstance(by, str) else list(by), n=n)

    def persistent_aggregate(self, function: Callable[..., Any], name: str | Typed | None = None, *,
                             version: int | None = None, migrate: Migrations | None = None, **types: Any) -> Flow:
        """Keeps a value for each group, as a state of gstorm, and emits each new value. The function gets the value, None at
        first, and the tuple, and returns the new value. name: the value's field; total=Decimal names one with a type. If
        that is a dataclass or a pydantic model, the function gets and returns its objects. version, migrate: see State."""
        from gostorm.state import version_options

        flow = self._code("persistent_aggregate", function, [] if name is None else [name], types)
        if len(flow._step.names) != 1 or flow._step.record is not None:
            raise DefinitionError('persistent_aggregate makes one field: name it as in persistent_aggregate(add, "total") or '
                                  "persistent_aggregate(add, total=Decimal)")
        flow._step.options, flow._step.migrate = version_options(version, migrate), migrate
        [flow._step.state_class] = [*types.values(), *(name.values() if isinstance(name, dict) else ())] or [None]
        return flow

    def map_with_state(self, function: Callable[..., Any], *fields: str | Typed, of: type | None = None,
                       version: int | None = None, migrate: Migrations | None = None, **types: Any) -> Flow:
        """Keeps a state for each group, and makes at most one tuple with these fields of each tuple. The function gets the state,
        None at first, and the tuple. It returns the new state, and what the function of map returns or None for no tuple. of,
        version, migrate: see State."""
        from gostorm.state import version_options

        flow = self._code("map_with_state", function, fields, types)
        flow._step.options, flow._step.migrate, flow._step.state_class = version_options(version, migrate), migrate, of
        return flow

    def order_by_time(self) -> Flow:
        """Passes the tuples on in the order of their event times, once the watermark has passed them."""
        return self._after("order_by_time")

    def state_query(self, other: Flow, name: str) -> Flow:
        """Adds a field to each tuple: what the last step of another flow remembers of its group, None if there is nothing. That
        step is a persistent_aggregate, a count without a window, or a bolt with state. The tuples have to be grouped by the same
        values as there."""
        return self._after("state_query", [name], [other])

    def return_(self) -> Flow:
        """Adds the tuples to the answers of the calls that they come of. See drpc."""
        return self._after("return")

    def join(self, other: Flow, on: str | list[str] | dict[str, str], within: Duration | None = None, table: bool = False,
             left: bool = False, *, outer: bool = False, lateness: Duration | None = None) -> Flow:
        """Joins tuples with equal values of the fields `on`, which is a dict if the other flow has other names for them. within:
        by how many seconds their times may differ. table: instead, whether the other flow is a table, of which each tuple is
        joined with the latest row. Without both, the result is a table that follows the changes of both sides. left: whether
        tuples without a partner come too. outer: whether those of both sides do. lateness: for how many seconds a late tuple
        still finds its partners."""
        keys = [on] if isinstance(on, str) else list(on)
        more: dict[str, Any] = {"outer": True} if outer else {}
        if isinstance(on, dict):
            more["right"] = list(on.values())
        return self._after("join", keys, [other], within=within, table=bool(table), left=bool(left), lateness=lateness, **more)

    def changes(self, *, initial: bool = False) -> Flow:
        """Turns a table into events with the fields operation, old, new and initial. initial: whether those come that a
        database's snapshot causes."""
        return self._after("changes", initial=bool(initial))

    def to(self, component: type[Component] | Spec) -> Flow:
        """Sends the tuples to a bolt: its class, or what its spec() returns, also Builtin.spec(...). Returns the flow of what it
        emits."""
        spec = spec_of(component)
        spec.kind = "bolt"
        return Flow(Step("to", [self._step], spec=spec))

    def _after(self, kind: str, fields: Sequence[str] = (), others: Sequence[Flow] = (), **options: Any) -> Flow:
        return Flow(Step(kind, [flow._step for flow in (self, *others)], fields, options_in_seconds(options)))

    def _window(self, **options: Any) -> Flow:
        given = {name: value for name, value in options.items() if value is not None and value is not False}
        return self._after("window", **given)

    def _code(self, kind: str, function: Callable[..., Any], fields: Sequence[str | Typed] = (),
              types: dict[str, Any] | None = None) -> Flow:
        if not callable(function):
            raise DefinitionError(f"{kind} takes a function, and then the names of the fields, not {function!r}")
        declared = Stream()
        for field in [*fields, *([types] if types else [])]:
            declared.add(field if isinstance(field, (dict, type)) else str(field))
        step = Step(kind, [self._step], declared.fields, function=function)
        step.declare(declared)
        return Flow(step)


def begin(source: type[Component] | Spec) -> Flow:
    return Flow(Step("stream", [], spec=spec_of(source)))


def begin_table(source: type[Component] | Spec | Flow, key: str | list[str]) -> Flow:
    flow = source if isinstance(source, Flow) else begin(source)
    return flow._after("table", [key] if isinstance(key, str) else key, declares=flow is not source)


def begin_query(text: str, flows: dict[str, Flow], functions: list[Any]) -> Flow:
    step = Step("sql", [flow._step for flow in flows.values()], options={"text": text, "names": list(flows)})
    step.functions = functions
    return Flow(step)


def spec_of(component: Any) -> Spec:
    if isinstance(component, Spec):
        return component
    if isinstance(component, type) and hasattr(component, "spec"):
        return component.spec()  # type: ignore[no-any-return]
    raise DefinitionError(f"a flow takes the class of a component or what its spec() returns, not {component!r}")
