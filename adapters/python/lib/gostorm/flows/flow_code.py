"""Makes one function of the steps of a flow.

It has a variable for each value, and is made of source code: a generator for each step would take twice the time. These are
flat_map(split, "word"), filter(is_long) and map(upper, "word") for the field line:

    def process(v0):
        for v1 in elements(f0(v0)):
            if f1(v1):
                v2 = f2(v1)
                yield [v2]

If the host wants figures, lines between the steps count the rows: see Point.
"""
from __future__ import annotations

import itertools
import re
from collections.abc import Mapping
from time import perf_counter
from types import AsyncGeneratorType, CoroutineType

from gostorm.diagnostics.position import Position
from gostorm.diagnostics.spelling import suggestion
from gostorm.emit import as_mapping, by_names, order_mistake
from gostorm.errors import EmitError
from gostorm.flows.step_meter import OMITTED
from gostorm.protocol.batch_frame import ROW
from gostorm.protocol.block_results import SCALARS
from gostorm.runtime.window_tuple import window_tuples
from gostorm.tuple import DICT_METHODS, dict_advice, dict_method, has_value

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, Iterable, Sequence

    from gostorm.flows.flow_steps import Step

_MOST_TYPES = 16  # a function may make a new type of namedtuple in each call
_WATCHED_RESULTS = 16  # of an each: nesting shows in the first ones, and the others should cost nothing

_BATCH = """
def batch(tuples, first):
    number, values = first, None
    try:
        for number, values in enumerate(tuples, first):
            if number >= session.clock_due:
                session.read_clock(number)
            try:
{steps}
                ack(number)
            except Exception as error:
                fail(error, number, values)
    except BaseException:
        stop(number, values)
        raise
"""

# The state is in a local variable. An integer with plain results is finished here, as StateTask would do it.
_STATEFUL_BATCH = """
def {name}(tuples, keys, states, first, has_failed{more}):
    {prologue}
    number, values = first, tuples[0]
    try:
        for number, values, key in zip(numbers(first), tuples, keys):
            if has_failed and returns(number, key):
                continue
            if number >= session.clock_due:
                session.read_clock(number)
            try:
                state, result = states[key], None
{steps}
                if type(state) is int and (result is None or {is_plain}):
                    finish((result, number, key, state))
                else:
                    answer(number, key, state, result)
                states[key] = state
            except Exception as error:
                has_failed = fail(error, number, values, key)
    except BaseException:
        stop(number, values)
        raise
    {epilogue}
"""

_BLOCK = """
def block(rows):
    for [{arguments}] in rows:
        try:
{steps}
        except Exception as error:
            fail(error)
"""

# While no point wants to see a row, the rows are counted in local variables, which takes a fraction of the time.
_COUNTING_BLOCK = """
def counting(rows, measuring=block):
    if {is_due}:
        return measuring(rows)
    {counters} = 0
    for [{arguments}] in rows:
        try:
{steps}
        except Exception as error:
            fail(error)
    {totals}
"""


class FlowTuple:
    """A tuple as the functions of flows get it: t.word, t["word"], t[0]. It also has fields, to_dict, get and keys, as the
    tuple of a bolt does. A field takes precedence over them, so fields can have any names."""

    __slots__ = ("_gostorm_row",)

    _gostorm_row: Sequence[Any]
    _gostorm_fields: list[str] = []
    _gostorm_places: dict[str, int] = {}  # the index of each field

    def __getitem__(self, key: str | int | slice) -> Any:
        if not isinstance(key, str):
            return self._gostorm_row[key]
        if key in self._gostorm_places:
            return self._gostorm_row[self._gostorm_places[key]]
        raise AttributeError(_unknown(key, self._gostorm_fields))

    def __getattr__(self, name: str) -> Any:
        if name in self._gostorm_places:
            return self._gostorm_row[self._gostorm_places[name]]
        fields = self._gostorm_fields
        if name == "fields":
            return tuple(fields)
        if name in DICT_METHODS:
            return dict_method(name, dict(zip(fields, self._gostorm_row)))
        raise AttributeError(_unknown(name, fields) + dict_advice(name))

    def __contains__(self, value: object) -> bool:
        return has_value(self._gostorm_row, self._gostorm_fields, value)

    def __len__(self) -> int:
        return len(self._gostorm_row)

    def __repr__(self) -> str:
        return f"<Tuple {', '.join(f'{name}={value!r}' for name, value in zip(self._gostorm_fields, self._gostorm_row))}>"


def _unknown(name: str, fields: Sequence[str]) -> str:
    return f"the tuple has no field {name}{suggestion(name, fields)} (it has: {', '.join(fields)})"


def _tuple_type(fields: list[str], step: Step, bolt: Any) -> type[FlowTuple]:
    """Returns the type of the tuples with these fields that a step gets."""
    parameters = step.parameters()

    def equals(tup: FlowTuple, other: object) -> Any:
        if parameters and isinstance(other, (str, bytes, int, float)):
            step.warn(bolt, f"{step.kind} compares the whole tuple with a single value, which it never equals: "
                            f"{_unknown(parameters[0], fields)}")
        return NotImplemented

    readers = {name: _reader(place) for place, name in enumerate(fields) if name.isidentifier() and not name.startswith("_")}
    places = {name: place for place, name in enumerate(fields)}
    made: Any = type("Tuple", (FlowTuple,), {**readers, "__slots__": (), "_gostorm_fields": fields, "_gostorm_places": places,
                                             "__eq__": equals, "__hash__": object.__hash__})
    return made  # type: ignore[no-any-return]


def _reader(place: int) -> property:
    return property(lambda tup: tup._gostorm_row[place])


def process_of(steps: Sequence[Step], fields: Sequence[str], bolt: Any, is_async: bool = False) -> Callable[..., Any]:
    """Returns a function that gets the values of these fields. It returns the tuple behind the last step, or yields several. With
    is_async it is an async generator."""
    code = _Code(fields, bolt, depth=1)
    code.is_async = is_async
    for step in steps:
        code.add(step)
    if is_async and not any(step.function and step.handler().is_async for step in steps):
        code.watch_awaits(steps[-1])
    code.line(f"{'yield' if code.loops or is_async else 'return'} [{', '.join(code.values)}]")
    return code.function("process", f"{'async ' * is_async}def process({', '.join(code.arguments)}):", *code.lines)


def batch_of(steps: Sequence[Step], fields: Sequence[str], bolt: Any, names: dict[str, Any]) -> Callable[..., Any]:
    """Returns a function that gets the tuples of a batch and the number of the first one, and does everything for them. Tuples of
    one field are given as their values. names: what it uses, see FlowTask."""
    code = _Code(fields, bolt, depth=4)
    code.names.update(names)
    code.line(f"{', '.join(code.arguments)} = values")
    *before, last = steps
    for step in before:
        code.add(step)
    has_one_field = len(last.names) == 1 and not last.record
    may_be_text = all(declared == "STRING" for declared in last.planned_types.values())
    if last.kind == "flat_map" and has_one_field and may_be_text and not code.loops:
        code.add_texts(last)
    else:
        code.add(last)
        code.emit()
    return code.function("batch", _BATCH.format(steps="\n".join(code.lines)))


def stateful_batch_of(steps: Sequence[Step], fields: Sequence[str], bolt: Any, names: dict[str, Any]) -> Callable[..., Any]:
    """Returns a function that does everything for a batch. It gets the tuples, their keys, a dict with their states,
    the number of the first tuple, and whether a key is blocked. The steps have no flat_map. names: what the function uses, see
    PersistentTask."""
    code = _Code(fields, bolt, depth=4)
    code.names.update(names, numbers=itertools.count)
    code.state = "state"
    code.line(f"[{', '.join(code.arguments)}] = values")
    for step in steps:
        code.add(step)
    code.line(f"result = ({', '.join(code.values)},)")
    is_plain = " and ".join(f"(type({value}) is str and {value}.isascii() or type({value}) is int and -HUGE < {value} < HUGE)"
                            for value in code.values).replace("HUGE", "0x3fffffffffffffff")
    measuring = code.function("measuring", _STATEFUL_BATCH.format(
        name="measuring", more="", prologue="", epilogue="", steps="\n".join(code.lines), is_plain=is_plain))
    if not code.points:
        return measuring
    is_due, counters, totals = code.counting_parts()
    return code.function("counting", _STATEFUL_BATCH.format(
        name="counting", more=", measuring=measuring", epilogue=totals, steps="\n".join(code.only_counting(code.lines)),
        prologue=f"if {is_due}: return measuring(tuples, keys, states, first, has_failed)\n    {counters} = 0",
        is_plain=is_plain))


class BlockCode:
    """The functions that get rows of a block, and add their results as BlockResults takes them. names: see FlowTask.

    whole gets all fields. projected gets those at the places reads, and leaves out the values that outputs has places for. It is
    None if that would save nothing.
    """

    def __init__(self, steps: Sequence[Step], fields: Sequence[str], bolt: Any, names: dict[str, Any]) -> None:
        code = self._code = _Code(fields, bolt, depth=3)
        code.names.update(names, scalars=SCALARS)
        self._is_one = not any(step.kind in ("filter", "flat_map") for step in steps)
        if not self._is_one:
            code.line("made = []")
        for step in steps:
            code.add(step)
        used = set(re.findall(r"\w+", " ".join(code.only_counting(code.lines))))
        code.names.update(dict.fromkeys(code.arguments, OMITTED))  # what samples have for the fields that projected lacks
        self.reads = [place for place, name in enumerate(code.arguments) if name in used]
        self.outputs = [-1 if value in used else code.arguments.index(value) for value in code.values]
        self.whole = self._function(code.arguments, code.values)
        self.projected = None
        if 0 < len(self.reads) < len(fields) and -1 in self.outputs:
            self.projected = self._function(*([name for name in both if name in used] for both in (code.arguments, code.values)))

    def _function(self, arguments: list[str], values: list[str]) -> Callable[..., Any]:
        code, result = self._code, f"({', '.join(values)},)"
        # A later call can change an object that an earlier one has returned, or in a loop one of the input.
        checks = [f"type({value}) in scalars" for value in values if code.loops or value not in arguments]
        if checks:
            result = f"{result} if {' and '.join(checks)} else dump({result})"
        code.line(f"{'results' if self._is_one else 'made'}.append({result})")
        lines = code.lines + ["    " * 3 + "results.append(made)"] * (not self._is_one)
        code.lines.pop()
        block = code.function("block", _BLOCK.format(arguments=", ".join(arguments), steps="\n".join(lines)))
        if not code.points:
            return block
        is_due, counters, totals = code.counting_parts()
        return code.function("counting", _COUNTING_BLOCK.format(
            arguments=", ".join(arguments), steps="\n".join(code.only_counting(lines)),
            is_due=is_due, counters=counters, totals=totals))


def last_function(steps: Sequence[Step]) -> Any:
    """Returns the function that made the tuples behind the last step."""
    return next((step.function for step in reversed(steps) if step.function is not None), None)


class _Code:
    """The source code of steps. values: the variables with the values of the current tuple, in the order of its fields. names:
    what the code uses."""

    def __init__(self, fields: Sequence[str], bolt: Any, depth: int) -> None:
        self.fields = list(fields)
        self.arguments = self.values = [f"v{place}" for place in range(len(fields))]
        self.names: dict[str, Any] = {"bolt": bolt, "elements": _elements, "window_tuples": window_tuples,
                                      "asynchronous": {CoroutineType, AsyncGeneratorType}, "awaited": _awaited,
                                      "resolved": _resolved, "new": object.__new__}
        self.lines: list[str] = []
        self.is_async = False  # whether the code is that of an async function
        self.state = "bolt.value"  # what has the state of the current key
        self.loops = False  # whether there can be several tuples
        self._depth = depth
        self._variables = len(fields)
        self._steps = 0
        self._counting: dict[int, str] = {}  # see only_counting; by the index of a line
        self.points = getattr(bolt, "gostorm_points", ())
        self.names.update({f"p{place}": point for place, point in enumerate(self.points)}, clock=perf_counter)

    def function(self, name: str, *lines: str) -> Callable[..., Any]:
        """Returns the function of this name, which the lines define."""
        exec(compile("\n".join(lines), __file__, "exec"), self.names)
        return self.names[name]  # type: ignore[no-any-return]

    def line(self, text: str) -> None:
        self.lines.append("    " * self._depth + text)

    def add(self, step: Step) -> None:
        """Adds a step."""
        function = self._named(step)
        if step.kind == "project":
            self.values = [self.values[self.fields.index(name)] for name in step.names]
        elif step.kind == "aggregate":
            call = self._result(step, f"{function}(window_tuples({self.values[-1]}))")
            self.values = [*self.values[:-1], *self._assigned(step, call)]
        elif step.kind == "persistent_aggregate":
            self._add_persistent_aggregate(step, function)
        elif step.kind == "map_with_state":
            result, self.names["pair"] = self._variable(), _pair_check(step)
            self.line(f"{self.state}, {result} = pair({self._call(step, function, self.state)})")
            self._block(f"if {result} is not None:")
            self.values = self._assigned(step, result)
        elif step.kind == "flat_map":
            self._loop(step, self._call(step, function))
        elif step.kind == "filter":
            self._block(f"if {self._call(step, function)}:")
        elif step.kind == "peek":
            self._call(step, function)
        else:
            made = self._assigned(step, self._call(step, function))
            self.values = [*self.values, *made] if step.kind == "each" else made
            if step.kind == "each" and len(step.names) == 1:
                self._watch(step, self.values[-1])
        self.fields = step.fields
        self._count()

    def _add_persistent_aggregate(self, step: Step, function: str) -> None:
        value, stored, dumped = self._variable(), self.state, "{}"
        if isinstance(step.state_class, type) and step.state_class.__module__ not in ("builtins", "decimal", "datetime"):
            from gostorm.flows.accumulators import accumulator_conversion

            if conversion := accumulator_conversion(step.state_class):
                self.names["accumulator"], stored, dumped = conversion, f"accumulator.load({stored})", "accumulator.dump({})"
        self.line(f"{value} = {self._call(step, function, stored)}")
        self.line(f"{self.state} = {dumped.format(value)}")
        self.values = [*(self.values[self.fields.index(name)] for name in step.fields[:-1]), *self._typed(step, [value])]

    def only_counting(self, lines: list[str]) -> list[str]:
        """Returns the lines with local counters in place of the points."""
        return [self._counting.get(at, line) for at, line in enumerate(lines)]

    def counting_parts(self) -> tuple[str, str, str]:
        """Returns what a function with the lines of only_counting needs: the condition under which it must not run, the targets
        for the zero of its counters, and the statements that add these to the points."""
        points = range(len(self.points))
        return (" or ".join(f"p{at}.rows >= p{at}.due" for at in points), " = ".join(f"n{at}" for at in points),
                "; ".join(f"p{at}.rows += n{at}" for at in points))

    def _measure(self, text: str, counting: str = "") -> None:
        """Adds a line that uses a point. counting: replaces it in only_counting."""
        self._counting[len(self.lines)] = "    " * self._depth + counting
        self.line(text)

    def _count(self) -> None:
        """Counts the current tuple, as the result of the steps so far."""
        if self.points:
            point, row = f"p{self._steps}", "".join(f"{value}, " for value in self.values)
            self._measure(f"{point}.rows = count = {point}.rows + 1", counting=f"n{self._steps} += 1")
            self._measure(f"start = {point}.see(({row})) if count >= {point}.due else None")

    def add_texts(self, step: Step) -> None:
        """Adds the last step, which is a flat_map with one field, and emits the tuples. A list of texts is emitted as a whole."""
        made = self._call(step, self._named(step))
        self._block(f"if type({made}) is list and emit_texts(number, {made}):")
        if self.points:
            point = f"p{self._steps}"
            self.line(f"{point}.rows = count = {point}.rows + len({made})")
            self.line(f"if count >= {point}.due and {made}: {point}.see({made}[-1:])")
        else:
            self.line("pass")
        self._depth -= 1
        self._block("else:")
        self._loop(step, made)
        self._count()
        self.emit()

    def emit(self) -> None:
        """Emits the current tuple."""
        [value, *others] = self.values
        if others:
            return self.line(f"emit(number, [{', '.join(self.values)}])")
        self._block(f"if type({value}) is str and (is_ascii({value}) or is_unicode({value})):")
        if self.loops:
            self.line(f"row.append({value})")
            self.line(f"if len(row) >= {ROW}: row = begin_next(number)")
        else:
            self.line(f"emit_text(number, {value})")
        self._depth -= 1
        self._block("else:")
        return self.line(f"emit(number, [{value}])")

    def watch_awaits(self, last: Step) -> None:
        """Adds a warning for the case that the first result needed no await. Only a call shows that, because a plain function
        can return a coroutine."""
        names = self.names

        def first_await(result: Any) -> Any:
            names.update(watching_awaits=False, resolved=_resolved)
            return _resolved(result)

        def warn() -> None:
            names["watching_awaits"] = False
            last.warn(names["bolt"], "concurrency has no effect, because only async functions overlap. Use async def, and call "
                                     "blocking code with asyncio.to_thread, or use parallelism")

        names.update(watching_awaits=True, resolved=first_await, warn_of_no_await=warn)
        self.line("if watching_awaits: warn_of_no_await()")

    def _watch(self, step: Step, result: str) -> None:
        """Adds a check of the first results of an each with one field, which warns of a dict that has the field as a key."""
        [field] = step.names
        names = self.names
        flag = f"watching{self._steps}"
        left = _WATCHED_RESULTS

        def watch(value: object) -> None:
            nonlocal left
            left -= 1
            if left <= 0:
                names[flag] = False
            if isinstance(value, Mapping) and field in value:
                step.warn(names["bolt"], f"the function of each returns a dict with the key {field}, and the whole dict becomes "
                                         "the field's value. Return only the value, or use map to make several fields")

        names[flag] = True
        names[f"watch{self._steps}"] = watch
        self.line(f"if {flag}: watch{self._steps}({result})")

    def _loop(self, step: Step, result: str) -> None:
        """Begins a loop over what the function of a flat_map has returned."""
        if not self.loops and "begin" in self.names:
            self.line("row = begin(number)")
        self.loops = True
        each = self._variable()
        if step.record:
            self.names[f"record{self._steps}"] = step.record
            result = f"[{result}] if type({result}) is record{self._steps} else {result}"  # it may be iterable itself
        self._block(f"for {each} in elements({result}):")
        self.values = self._typed(step, [each]) if len(step.names) == 1 and not step.record else self._assigned(step, each)

    def _named(self, step: Step) -> str:
        """Begins a step, and returns the name that its function has in the code."""
        if self._steps == 0:
            self._count()
        name = f"f{self._steps}"
        self._steps += 1
        self.names[name] = step.function
        return name

    def _block(self, head: str) -> None:
        self.line(head)
        self._depth += 1

    def _variable(self) -> str:
        self._variables += 1
        return f"v{self._variables - 1}"

    def _assigned(self, step: Step, result: str) -> list[str]:
        """Adds an assignment of what the function of a step returns to a variable for each of its fields."""
        made = [self._variable() for _ in step.names]
        if len(made) > 1 or step.record:
            check = f"several{self._steps}"
            self.names[check] = _several(step, self.names["bolt"])
            result = f"{check}({result})"
            self.line(f"[{', '.join(made)}] = {result}")
        else:
            self.line(f"{', '.join(made)} = {result}")
        return self._typed(step, made)

    def _typed(self, step: Step, values: list[str]) -> list[str]:
        """Adds the conversion of the values that a step has made to the types of its fields. Returns their variables."""
        return [self._cast(step, name, step.planned_types[name], value, name in step.annotated_types)
                if name in step.planned_types else value for name, value in zip(step.names, values)]

    def _cast(self, step: Step, field: str, declared: Any, value: str, is_annotated: bool) -> str:
        """Adds the conversion of a value to a type, and returns the variable with the result."""
        from gostorm.field_types.casting import field_cast, kept_condition

        result = self._variable()
        self.names[f"cast_{result}"] = field_cast(field, declared, step.function, keeps_objects=is_annotated)
        self.line(f"{result} = {value} if {kept_condition(declared, value)} else cast_{result}({value})")
        return result

    def _call(self, step: Step, function: str, *before: str) -> str:
        """Adds a call of a step's function, with its fields or with a tuple. Returns the variable with the result."""
        names, handler = step.parameters(), step.handler()
        if self._steps > 1:  # gstorm converts the input of the first step
            self.values = [self._cast(step, name, step.reads[name], value, True) if name in step.reads else value
                           for name, value in zip(self.fields, self.values)]
        gets_tuple = len(names) == 1 and names[0] not in self.fields
        for doubt in handler.doubts(self.fields):
            step.warn(self.names["bolt"], doubt, has_position=True)
        for name in handler.optional:
            if name in self.fields and not gets_tuple:  # it keeps its default, because `lambda t, user=user` relies on that
                step.warn(self.names["bolt"], f"{step.kind} passes no field to the parameter {name}, because it has a "
                                              "default. To get the field, remove the default")
        if handler.everything and not gets_tuple and len(names) < len(self.fields):
            step.warn(self.names["bolt"], f"{step.kind} passes no fields to a **parameter. Name each field that the function "
                                          "reads, or take the tuple as its only parameter")
        if names and not gets_tuple:
            values = [self.values[self.fields.index(name)] for name in names]
        else:
            tuple_type = f"Tuple{self._steps}"
            self.names[tuple_type] = _tuple_type(self.fields, step, self.names["bolt"])
            values = [self._variable()]
            # This is faster than a call of __init__.
            self.line(f"{values[0]} = new({tuple_type}); {values[0]}._gostorm_row = [{', '.join(self.values)}]")
        if names:
            values = [f"{name}={value}" if handler.needs_keyword(name) else value for name, value in zip(names, values)]
        return self._result(step, f"{function}({', '.join([*before, *values])})")

    def _result(self, step: Step, call: str) -> str:
        """Adds a call, and returns the variable with its result. The result decides whether it is awaited, because a lambda can
        return a coroutine too."""
        result = self._variable()
        self.line(f"{result} = {call}")
        awaited = f"await resolved({result})" if self.is_async else f"awaited(bolt, {result})"
        self.line(f"if type({result}) in asynchronous: {result} = {awaited}")
        if self.points and step.kind == "flat_map":
            self._measure(f"if start: {result} = p{self._steps - 1}.spend_lazily(clock() - start, {result})")
        elif self.points:
            self._measure(f"if start: p{self._steps - 1}.spend(clock() - start)")
        return result


def _awaited(bolt: Any, result: Any) -> Any:
    """Returns the result of a coroutine, or an iterator over an async generator."""
    return bolt._gostorm.result_of(result)


async def _resolved(result: Any) -> Any:
    """Returns the result of a coroutine, or the elements of an async generator."""
    return await result if type(result) is CoroutineType else [each async for each in result]


def _several(step: Step, bolt: Any) -> Callable[[Any], Any]:
    """Returns a function that checks what the function of a step with several fields has returned."""
    arity = len(step.names)
    checked: set[type] = {list, tuple}  # the types of sequences that need no warning, or have had it

    def several(result: Any) -> Any:
        if type(result) in checked and len(result) == arity:
            return result
        if isinstance(result, (list, tuple)) and len(result) == arity:
            if len(checked) < _MOST_TYPES:
                checked.add(type(result))
            if wrong := order_mistake(getattr(result, "_fields", ()), step.names):
                step.warn(bolt, f"{step.kind} {wrong}")
            return result
        if (row := as_mapping(result)) is not None:
            try:
                return by_names(row, step.names)
            except EmitError as mistake:
                error = EmitError(f"{step.kind}: {mistake}")
        else:
            error = EmitError(f"{step.kind} needs a list with the values of {', '.join(step.names)}, not {result!r}")
        error.at = Position.of_function(step.function)
        raise error

    return several


def _pair_check(step: Step) -> Callable[[Any], Any]:
    """Returns a function that checks what the function of map_with_state has returned."""
    def pair(result: Any) -> Any:
        if isinstance(result, (list, tuple)) and len(result) == 2:
            return result
        error = EmitError(f"map_with_state needs (state, result), with None as the result for no tuple, not {result!r:.100}")
        error.at = Position.of_function(step.function)
        raise error

    return pair


def _elements(result: Any) -> Iterable[Any]:
    """Returns what flat_map makes tuples of. A text is one value, and so is a mapping."""
    if type(result) is list:
        return result
    if result is None:
        return ()
    return (result,) if isinstance(result, (str, bytes, Mapping)) or not hasattr(result, "__iter__") else result
