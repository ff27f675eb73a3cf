package gstorm

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/gstorm/gstorm/internal/observe/stepmeter"
	"github.com/gstorm/gstorm/internal/value/errorclass"
)

// Flow is the tuples of a component or of a step. Each method returns the flow behind one more step:
//
//	tweets := b.Spout("tweets", newTweets).Output("default", "user", "text").Flow()
//	tweets.FlatMap(tags, "tag").GroupBy("tag").SlidingWindow(10*time.Minute, time.Minute).Count("n").Top(10, "n").To(b.Bolt("report", newReport))
//
// Steps that follow each other without a grouping are one bolt. docs/guides/flows.md explains flows. Builder.Topology makes components of the steps, and
// reports mistakes.
type Flow struct {
	builder *Builder
	index   int      // of its last step
	state   AnyState // of that step; nil: it is no PersistentAggregate or MapWithState
}

// flowCall runs a step for a tuple. s is the step as it was planned. next takes the values of each resulting tuple.
type flowCall func(s *Step, t *Tuple, out *Collector, next func(Values) error) error

// Flow begins a flow with the tuples of the component's default stream.
func (d *Declarer) Flow() *Flow {
	return d.builder.record(d.step("stream", d.component().At), nil)
}

func (d *Declarer) step(op string, at Position) Step {
	return Step{Op: op, Component: d.component().ID, Options: map[string]any{"fixed_tasks": true}, At: at}
}

// DRPC begins a flow with the calls of a function, whose arguments are the fields; without fields there is one, args. docs/guides/functions.md explains
// functions, and the built-in spout drpc has more options: BuiltinSpout(...).Flow().
func (b *Builder) DRPC(function string, fields ...string) *Flow {
	if len(fields) == 0 {
		fields = []string{"args"}
	}
	d := b.declare(Component{ID: function, Kind: SpoutKind, Implementation: Implementation{
		Type: BuiltinImplementation, Name: "drpc", Options: map[string]any{"function": function, "fields": fields},
	}})
	return d.Output(DefaultStream, fields...).Flow()
}

// Map makes a tuple with these fields of each tuple. call returns their values.
func (f *Flow) Map(call func(t *Tuple) (Values, error), fields ...string) *Flow {
	return f.step("map", fields, call != nil, func(_ *Step, t *Tuple, _ *Collector, next func(Values) error) error {
		values, err := call(t)
		if err != nil {
			return err
		}
		return next(values)
	})
}

// FlatMap makes any number of tuples with these fields of each tuple: one with each call of emit.
func (f *Flow) FlatMap(call func(t *Tuple, emit func(values ...any)) error, fields ...string) *Flow {
	return f.step("flat_map", fields, call != nil, func(_ *Step, t *Tuple, _ *Collector, next func(Values) error) error {
		var failed error
		err := call(t, func(values ...any) {
			if failed == nil {
				failed = next(append(Values(nil), values...))
			}
		})
		if err == nil {
			err = failed
		}
		return err
	})
}

// Each adds fields to each tuple. call returns their values.
func (f *Flow) Each(call func(t *Tuple) (Values, error), fields ...string) *Flow {
	return f.step("each", fields, call != nil, func(_ *Step, t *Tuple, _ *Collector, next func(Values) error) error {
		before, err := t.Decode()
		if err != nil {
			return err
		}
		values, err := call(t)
		if err != nil {
			return err
		}
		return next(append(before[:len(before):len(before)], values...))
	})
}

// Filter keeps the tuples for which call returns true.
func (f *Flow) Filter(call func(t *Tuple) (bool, error)) *Flow {
	return f.step("filter", nil, call != nil, func(_ *Step, t *Tuple, _ *Collector, next func(Values) error) error {
		keep, err := call(t)
		if err != nil || !keep {
			return err
		}
		return passOn(t, next)
	})
}

// Peek hands each tuple to call, and passes it on.
func (f *Flow) Peek(call func(t *Tuple) error) *Flow {
	return f.step("peek", nil, call != nil, func(_ *Step, t *Tuple, _ *Collector, next func(Values) error) error {
		if err := call(t); err != nil {
			return err
		}
		return passOn(t, next)
	})
}

func passOn(t *Tuple, next func(Values) error) error {
	values, err := t.Decode()
	if err != nil {
		return err
	}
	return next(values)
}

// Project keeps only these fields.
func (f *Flow) Project(fields ...string) *Flow {
	return f.step("project", fields, true, func(_ *Step, t *Tuple, _ *Collector, next func(Values) error) error {
		values := make(Values, len(fields))
		for i, name := range fields {
			var err error
			if values[i], err = t.Value(name); err != nil {
				return err
			}
		}
		return next(values)
	})
}

// Merge puts the tuples of several flows with the same fields together.
func (f *Flow) Merge(others ...*Flow) *Flow { return f.then(Step{Op: "merge"}, others...) }

// GroupBy gives tuples with equal values of these fields to the same task, where the next step handles them as a group.
func (f *Flow) GroupBy(fields ...string) *Flow { return f.then(Step{Op: "group_by", Fields: fields}) }

// Shuffle divides the tuples evenly among the tasks of the next step.
func (f *Flow) Shuffle() *Flow { return f.then(Step{Op: "shuffle"}) }

// Global gives all tuples to one task of the next step.
func (f *Flow) Global() *Flow { return f.then(Step{Op: "global"}) }

// Broadcast gives each tuple to all tasks of the next step.
func (f *Flow) Broadcast() *Flow { return f.then(Step{Op: "broadcast"}) }

// Parallelism sets the number of tasks of the last step, and of those that are in the same bolt.
func (f *Flow) Parallelism(n int) *Flow {
	f.then(Step{Op: "parallelism", Options: map[string]any{"n": n}})
	return f
}

// Name makes name the ID of the last step's bolt, under which its state is stored. The ID then stays the same when other steps change.
func (f *Flow) Name(name string) *Flow {
	f.then(Step{Op: "name", Options: map[string]any{"name": name}})
	return f
}

// Types declares the types of the fields that the function of the last step makes. The next step begins another bolt.
func (f *Flow) Types(types Types) *Flow {
	f.then(Step{Op: "types", Types: types})
	return f
}

// Concurrency lets each task of the last step, and of those that are in the same bolt, call their functions for up to n tuples at once,
// from as many goroutines. With ordered set, results are emitted in the order in which the tuples arrived. A bolt with a PersistentAggregate
// keeps the order by key instead.
func (f *Flow) Concurrency(n int, ordered bool) *Flow {
	f.then(Step{Op: "concurrency", Options: map[string]any{"n": n, "ordered": ordered}})
	return f
}

// RetryOn is Builder.RetryOn for the last step, and for those that are in the same bolt.
func (f *Flow) RetryOn(errs ...error) *Flow {
	f.then(Step{Op: "errors", Options: f.builder.withRule(nil, errorclass.Retry, errs)})
	return f
}

// DeadLetterOn is Builder.DeadLetterOn for the last step, and for those that are in the same bolt.
func (f *Flow) DeadLetterOn(errs ...error) *Flow {
	f.then(Step{Op: "errors", Options: f.builder.withRule(nil, errorclass.DeadLetter, errs)})
	return f
}

// TumblingWindow has the next step aggregate the tuples of each length of time.
func (f *Flow) TumblingWindow(length time.Duration) *Flow {
	return f.then(Step{Op: "window", Options: (&Window{Length: length}).options()})
}

// SlidingWindow has the next step aggregate the tuples of the last length of time, each time that slide has passed.
func (f *Flow) SlidingWindow(length, slide time.Duration) *Flow {
	return f.then(Step{Op: "window", Options: (&Window{Length: length, Slide: slide}).options()})
}

// SessionWindow has the next step aggregate each session of a group, which ends when the group has had no tuple for the gap.
func (f *Flow) SessionWindow(gap time.Duration) *Flow {
	return f.then(Step{Op: "window", Options: map[string]any{"gap": gap.Seconds()}})
}

// CountWindow has the next step aggregate the last n tuples of a group, after every slide tuples; slide 0: after every n.
func (f *Flow) CountWindow(n, slide int) *Flow {
	options := map[string]any{"tuples": n}
	if slide != 0 {
		options["slide"] = slide
	}
	return f.then(Step{Op: "window", Options: options})
}

// CalendarWindow has the next step aggregate the tuples of each "week", "month", "quarter" or "year".
func (f *Flow) CalendarWindow(unit string) *Flow {
	return f.then(Step{Op: "window", Options: map[string]any{"calendar": unit}})
}

// InZone sets the time zone of the window before it, such as "Europe/Berlin". Windows of whole days and by the calendar begin at its
// midnight, and the times in the results of all windows have its offset.
func (f *Flow) InZone(name string) *Flow { return f.windowWith("InZone", "zone", name) }

// Offset has the tumbling, sliding or calendar window before it start later, such as 6 hours for days that start at 06:00.
func (f *Flow) Offset(d time.Duration) *Flow { return f.windowWith("Offset", "offset", d.Seconds()) }

// Lateness has the window before it emit its result again for each row that comes up to so long after it has closed. With 0, a window
// whose results go to a table does not do that by default. The results of sessions then have the field operation: insert or delete.
func (f *Flow) Lateness(allowed time.Duration) *Flow {
	return f.windowWith("Lateness", "lateness", allowed.Seconds())
}

// Early has the window before it also emit results while it is open: at this interval if it has changed, or with 0 on every update. Its
// results then have the field final, which is false in the early ones.
func (f *Flow) Early(every time.Duration) *Flow {
	if every == 0 {
		return f.windowWith("Early", "early", true)
	}
	return f.windowWith("Early", "early", every.Seconds())
}

// windowWith records the last step, which is a window, again with one more option.
func (f *Flow) windowWith(method, option string, value any) *Flow {
	s := f.builder.topology.Steps[f.index]
	if s.Op != "window" {
		f.builder.mistake(caller(3), method+" is about the window before it: write it right after a step such as TumblingWindow")
		return f
	}
	s.Options = merged(s.Options, map[string]any{option: value})
	return f.builder.record(s, nil)
}

// Finals drops early results; see Early. A step that aggregates the results of such a window needs it.
func (f *Flow) Finals() *Flow { return f.then(Step{Op: "finals"}) }

// Late returns the flow of the tuples that came too late for the last step, which is the aggregate of a window, a Join or a Match. Those of
// a window have the fields of its input, the others side and tuple. Without it, late tuples are lost.
func (f *Flow) Late() *Flow { return f.then(Step{Op: "late"}) }

// Dedupe passes on the first tuple of a key, and drops the others for the time within, by the clock. The key is the group and these
// fields; without both, all fields.
func (f *Flow) Dedupe(within time.Duration, fields ...string) *Flow {
	return f.then(Step{Op: "dedupe", Fields: fields, Options: map[string]any{"within": within.Seconds()}})
}

// Once is Dedupe in event time. Without a group and fields, all tuples have the same key.
func (f *Flow) Once(within time.Duration, fields ...string) *Flow {
	return f.then(Step{Op: "once", Fields: fields, Options: map[string]any{"within": within.Seconds()}})
}

// Match emits a tuple for each sequence of a group's tuples that fits the steps and lasts at most within. A step has the options that
// docs/guides/patterns.md explains; after Merge, its option from is the Name of a flow's last step, or else the ID of the flow's spout. The
// names of the fields are followed by their expressions: Match(time.Minute, steps, "user", "login.user").
func (f *Flow) Match(within time.Duration, steps []map[string]any, namesAndExpressions ...string) *Flow {
	if len(namesAndExpressions)%2 != 0 {
		f.builder.mistake(caller(2), "Match takes pairs: the name of a field, and its expression")
	}
	names, expressions := unzip(namesAndExpressions)
	list := make([]any, len(steps))
	for i, step := range steps {
		list[i] = step
	}
	return f.then(Step{Op: "match", Fields: names, Options: map[string]any{"within": within.Seconds(), "steps": list, "expressions": expressions}})
}

// unzip returns the first and the second strings of pairs.
func unzip(pairs []string) (names Fields, values []any) {
	for pair := range slices.Chunk(pairs, 2) {
		names, values = append(names, pair[0]), append(values, pair[len(pair)-1])
	}
	return names, values
}

// Count counts the tuples of each window and group. Without a window, it emits each new count of a group; that of a table is a table.
func (f *Flow) Count(name string) *Flow { return f.then(Step{Op: "count", Fields: Fields{name}}) }

// Sum adds up the values of a field in each window and group. name is that of the sum. Without a window, the result is a table.
func (f *Flow) Sum(field, name string) *Flow {
	return f.then(Step{Op: "sum", Fields: Fields{name}, Options: map[string]any{"field": field}})
}

// Aggregate aggregates each window and group with the aggregates of the built-in bolt window. They follow their names:
// Aggregate("ms", "mean(ms)", "urls", "top(url, 3)"). Without a window, they are those of SQL, and the result is a table.
func (f *Flow) Aggregate(namesAndAggregates ...string) *Flow {
	if len(namesAndAggregates)%2 != 0 {
		f.builder.mistake(caller(2), "Aggregate takes pairs: a name, and its aggregate")
	}
	names, aggregates := unzip(namesAndAggregates)
	return f.then(Step{Op: "aggregate", Fields: names, Options: map[string]any{"aggregates": aggregates}})
}

// AggregateFunc aggregates each window and group with a function that gets its tuples and returns the values of these fields.
func (f *Flow) AggregateFunc(call func(w *WindowTuples) (Values, error), fields ...string) *Flow {
	return f.step("aggregate", fields, call != nil, func(_ *Step, t *Tuple, _ *Collector, next func(Values) error) error {
		w, err := readWindow(t)
		if err != nil {
			return err
		}
		before, err := t.Decode()
		if err != nil {
			return err
		}
		values, err := call(w)
		if err != nil {
			return err
		}
		return next(append(before[:len(before)-1:len(before)-1], values...)) // the last value is the tuples
	})
}

// Top makes a tuple of each window, whose field top has the n tuples with the largest values of a field, as lists. Behind an aggregate, these
// are the groups of the same window. Without a window, the result is a table of these rows of each group, with the field rank.
func (f *Flow) Top(n int, field string) *Flow {
	return f.then(Step{Op: "top", Fields: Fields{field}, Options: map[string]any{"n": n}})
}

// PersistentAggregate keeps a value for each group of a flow, as a state of gstorm, and emits each new value. call gets the value, the zero
// value of T at first, and the tuple, and returns the new value.
func PersistentAggregate[T any](f *Flow, name string, call func(value T, t *Tuple) (T, error)) *Flow {
	if err := storable[T](); err != nil {
		f.builder.mistake(caller(2), fmt.Sprintf("the value of %s can't be stored: %v", name, err))
	}
	kept := State[T]{Name: flowStateName}
	after := f.step("persistent_aggregate", Fields{name}, call != nil, func(s *Step, t *Tuple, out *Collector, next func(Values) error) error {
		values := make(Values, len(s.By), len(s.By)+1)
		for i, field := range s.By {
			var err error
			if values[i], err = t.Value(field); err != nil {
				return err
			}
		}
		value, err := call(kept.Get(out), t)
		if err != nil {
			return err
		}
		kept.Set(out, value)
		return next(append(values, value))
	})
	after.state = kept
	return after
}

// MapWithState keeps a state for each group of a flow, and makes at most one tuple with these fields of each tuple. call gets the state, the
// zero value of T at first, and the tuple. It returns the new state, and the values of the fields or nil for no tuple.
func MapWithState[T any](f *Flow, call func(state T, t *Tuple) (T, Values, error), fields ...string) *Flow {
	if err := storable[T](); err != nil {
		f.builder.mistake(caller(2), fmt.Sprintf("the state of map_with_state can't be stored: %v", err))
	}
	kept := State[T]{Name: flowStateName}
	after := f.step("map_with_state", fields, call != nil, func(_ *Step, t *Tuple, out *Collector, next func(Values) error) error {
		state, values, err := call(kept.Get(out), t)
		if err != nil {
			return err
		}
		if kept.Set(out, state); values == nil {
			return nil
		}
		return next(values)
	})
	after.state = kept
	return after
}

// OrderByTime passes the tuples on in the order of their event times, once the watermark has passed them. Merged flows can have
// different fields; a tuple has null for those that it lacks.
func (f *Flow) OrderByTime() *Flow { return f.then(Step{Op: "order_by_time"}) }

// StateQuery adds a field to each tuple: what the last step of another flow remembers of its group, which is nil if there is nothing. That step is a
// PersistentAggregate, a Count without a window, or a bolt with state. The tuples have to be grouped by the same values as there.
func (f *Flow) StateQuery(of *Flow, name string) *Flow {
	return f.then(Step{Op: "state_query", Fields: Fields{name}}, of)
}

// Return adds the tuples to the answers of the calls that they come of; see Builder.DRPC.
func (f *Flow) Return() *Flow { return f.then(Step{Op: "return"}) }

// Joining says which tuples of two flows belong together.
type Joining struct {
	On     []string      // fields that have equal values
	Within time.Duration // by how much the times may differ
	Table  bool          // instead of Within: the other flow is a table, of which each tuple is joined with the latest row
	Left   bool          // tuples without a partner come too
	// Lateness is for how long a late tuple still finds its partners; only with Within.
	Lateness time.Duration
	// Right has the names that the other flow has for the fields of On; nil: the same.
	Right []string
	// Outer says that rows of both sides come without a partner too; not with Within or Table.
	Outer bool
}

// Join joins the tuples with those of another flow. Without Within and Table, the result is a table that follows the changes of both sides.
func (f *Flow) Join(other *Flow, how Joining) *Flow {
	options := map[string]any{"table": how.Table, "left": how.Left, "outer": how.Outer}
	if how.Right != nil {
		options["right"] = anyOf(how.Right)
	}
	if how.Within != 0 {
		options["within"] = how.Within.Seconds()
	}
	if how.Lateness != 0 {
		options["lateness"] = how.Lateness.Seconds()
	}
	return f.then(Step{Op: "join", Fields: how.On, Options: options}, other)
}

// Table takes the tuples as changes of a table: each replaces the row with its key, or deletes that row if its field operation is
// "delete". docs/guides/tables.md explains tables.
func (f *Flow) Table(key ...string) *Flow { return f.then(Step{Op: "table", Fields: key}) }

// Table is Flow.Table for the component's default stream. SQL reads the component as that table too.
func (d *Declarer) Table(key ...string) *Flow {
	return d.Flow().then(Step{Op: "table", Fields: key, Options: map[string]any{"declares": true}})
}

// Changes turns a table into events with the fields operation, old, new and initial. Those that a database's snapshot causes only
// come if initial is set.
func (f *Flow) Changes(initial bool) *Flow {
	return f.then(Step{Op: "changes", Options: map[string]any{"initial": initial}})
}

// SQLFlow is SQL that can read flows by their names in the map. If it ends with a SELECT, steps can follow the result.
func (b *Builder) SQLFlow(text string, flows map[string]*Flow) *Flow {
	names := slices.Sorted(maps.Keys(flows))
	s := Step{Op: "sql", Options: map[string]any{"text": text, "names": anyOf(names)}, At: caller(2)}
	for _, name := range names {
		if s.From = append(s.From, flows[name].index); flows[name].builder != b {
			s.From[len(s.From)-1] = -1 // the planner reports it
		}
	}
	b.SQL(text)
	b.topology.Scripts[len(b.topology.Scripts)-1].At = s.At
	return b.record(s, nil)
}

// To sends the tuples to a bolt, and returns the flow of what it emits.
func (f *Flow) To(bolt *Declarer) *Flow { return f.then(bolt.step("to", Position{})) }

// then records a step without a function. others are the flows in its arguments.
func (f *Flow) then(s Step, others ...*Flow) *Flow {
	s.From, s.At = []int{f.index}, caller(3)
	for _, other := range others {
		if other.builder != f.builder {
			other = &Flow{index: -1} // the planner reports it
		}
		s.From = append(s.From, other.index)
	}
	return f.builder.record(s, nil)
}

// step records a step that runs code. given reports whether it has its function.
func (f *Flow) step(op string, fields Fields, given bool, run flowCall) *Flow {
	if !given {
		f.builder.mistake(caller(3), op+" needs a function")
	}
	return f.builder.record(Step{Op: op, From: []int{f.index}, Fields: fields, At: caller(3)}, run)
}

// record adds a step, and returns the flow of its tuples.
func (b *Builder) record(s Step, run flowCall) *Flow {
	index := len(b.topology.Steps)
	if run != nil {
		if b.calls == nil {
			b.calls = map[string]flowCall{}
		}
		s.Key = strconv.Itoa(index)
		b.calls[s.Key] = run
	}
	b.topology.Steps = append(b.topology.Steps, s)
	return &Flow{builder: b, index: index}
}

func (b *Builder) mistake(at Position, message string) {
	b.topology.Problems = append(b.topology.Problems, Problem{Severity: Error, Message: message, At: at})
}

// addFlows replaces the steps of t, a copy of the builder's topology, by components.
func (b *Builder) addFlows(t *Topology) {
	t.Components, t.Problems = slices.Clone(t.Components), slices.Clone(t.Problems)
	if t.planFlows(); t.Tables != nil {
		t.StepCalls = maps.Clone(b.calls)
	}
	for i := len(b.topology.Components); i < len(t.Components); i++ {
		c := &t.Components[i]
		c.Tasks = 0 // as for all components of a Builder
		if c.Implementation.Type != FileImplementation {
			continue
		}
		steps := slices.Concat(c.Steps, c.Fused)
		var calls []flowCall
		for _, s := range steps {
			calls = append(calls, b.calls[s.Key])
		}
		c.Implementation = Implementation{Type: NativeImplementation, NewBolt: func() Bolt { return &flowBolt{steps: steps, calls: calls} }}
		if migrations := b.migrations[steps[0].Key]; migrations != nil {
			c.Implementation.Migrations = map[string]map[int]Migration{flowStateName: migrations}
		}
	}
}

// flowBolt runs the steps of a flow that are one bolt.
type flowBolt struct {
	steps   []Step
	calls   []flowCall
	sources []*Source       // of the tuples that each step makes
	prepare sync.Once       // of sources, because calls may be concurrent
	meter   stepmeter.Meter // nil: the host wants no figures
}

// Execute implements Bolt.
func (b *flowBolt) Execute(_ context.Context, t *Tuple, out *Collector) error {
	b.prepare.Do(func() { // a program does not know the fields of built-in components before their first tuple
		fields := Fields{}
		if t.Source != nil {
			fields = append(fields, t.Source.Fields...)
		}
		for _, s := range b.steps {
			if fields = s.emits(fields); s.Emits != nil {
				fields = s.Emits
			}
			b.sources = append(b.sources, &Source{Component: s.label(), Stream: DefaultStream, Fields: fields})
		}
	})
	return b.run(0, t, out)
}

// MeasureSteps implements stepmeter.Measured.
func (b *flowBolt) MeasureSteps() stepmeter.Meter {
	b.meter = make(stepmeter.Meter, len(b.steps)+1)
	return b.meter
}

func (b *flowBolt) run(i int, t *Tuple, out *Collector) error {
	if b.meter != nil && b.meter[i].Count() {
		return b.runSampled(i, t, out)
	}
	return b.calls[i](&b.steps[i], t, out, func(values Values) error { return b.pass(i, values, out) })
}

// runSampled also measures the time of the step, without that of the later ones.
func (b *flowBolt) runSampled(i int, t *Tuple, out *Collector) error {
	row, _ := new(*t).Decode() // the step gets the tuple as it has come, and reports the error
	skipped := b.meter[i].Sample(row)
	var later time.Duration
	start := time.Now()
	err := b.calls[i](&b.steps[i], t, out, func(values Values) error {
		before := time.Since(start)
		err := b.pass(i, values, out)
		later += time.Since(start) - before
		return err
	})
	b.meter[i].Spend(time.Since(start)-later, skipped)
	return err
}

// pass hands a result of a step to the next one, or emits it.
func (b *flowBolt) pass(i int, values Values, out *Collector) error {
	source := b.sources[i]
	if len(values) != len(source.Fields) {
		return fmt.Errorf("%s made a tuple with %d values, its fields are %s", source.Component, len(values), source.Fields)
	}
	if b.meter != nil {
		b.meter[i+1].Check(values)
	}
	if i < len(b.steps)-1 {
		return b.run(i+1, &Tuple{Source: source, Values: values}, out)
	}
	if b.meter != nil && b.meter[i+1].Count() {
		b.meter[i+1].Sample(values)
	}
	out.Emit(values...)
	return nil
}

// stepsBolt answers the calls of a function of SQL with the setting CallSteps. calls has the code of steps by their keys.
type stepsBolt struct {
	calls map[string]flowCall
	functionBolt
}

// Open implements Opener.
func (b *stepsBolt) Open(_ context.Context, task *TaskContext) error {
	var plan struct {
		Steps []struct {
			Key, Source string
			Emits       Fields
		}
		Arguments Fields
		Results   []int
	}
	if err := json.Unmarshal([]byte(fmt.Sprint(task.Config[CallSteps])), &plan); err != nil {
		return fmt.Errorf("read %s: %w", CallSteps, err)
	}
	sources := []*Source{{Stream: DefaultStream, Fields: plan.Arguments}}
	for i, s := range plan.Steps {
		sources[i].Component = s.Source
		sources = append(sources, &Source{Stream: DefaultStream, Fields: s.Emits})
	}
	var run func(at int, values Values, rows *[]any) error
	run = func(at int, values Values, rows *[]any) error {
		if fields := sources[at].Fields; len(values) != len(fields) {
			return fmt.Errorf("a step made a tuple with %d values, its fields are %s", len(values), fields)
		}
		if at < len(plan.Steps) {
			next := func(made Values) error { return run(at+1, made, rows) }
			return b.calls[plan.Steps[at].Key](nil, &Tuple{Source: sources[at], Values: values}, nil, next)
		}
		row := make([]any, len(plan.Results))
		for i, place := range plan.Results {
			row[i] = values[place]
		}
		*rows = append(*rows, row)
		return nil
	}
	b.functionBolt = func(arguments ...any) (any, error) {
		rows := []any{}
		err := run(0, arguments, &rows)
		return rows, err
	}
	return nil
}
