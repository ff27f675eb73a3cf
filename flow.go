package gstorm

import (
	"fmt"
	"strings"
	"time"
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
	edges   []flowEdge
	window  *Window // that the next step aggregates
}

// Flow begins a flow with the tuples of the component's default stream.
func (d *Declarer) Flow() *Flow {
	return d.builder.flow(&flowNode{declared: d, at: d.component().At})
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
	return f.step("map", fields, call != nil, func(t *Tuple, _ *Collector, next func(Values) error) error {
		values, err := call(t)
		if err != nil {
			return err
		}
		return next(values)
	})
}

// FlatMap makes any number of tuples with these fields of each tuple: one with each call of emit.
func (f *Flow) FlatMap(call func(t *Tuple, emit func(values ...any)) error, fields ...string) *Flow {
	return f.step("flat_map", fields, call != nil, func(t *Tuple, _ *Collector, next func(Values) error) error {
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
	return f.step("each", fields, call != nil, func(t *Tuple, _ *Collector, next func(Values) error) error {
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
	return f.step("filter", nil, call != nil, func(t *Tuple, _ *Collector, next func(Values) error) error {
		keep, err := call(t)
		if err != nil || !keep {
			return err
		}
		return passOn(t, next)
	})
}

// Peek hands each tuple to call, and passes it on.
func (f *Flow) Peek(call func(t *Tuple) error) *Flow {
	return f.step("peek", nil, call != nil, func(t *Tuple, _ *Collector, next func(Values) error) error {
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
	return f.step("project", fields, true, func(t *Tuple, _ *Collector, next func(Values) error) error {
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
func (f *Flow) Merge(others ...*Flow) *Flow {
	f.noWindow("Merge")
	merged := &Flow{builder: f.builder, edges: f.edges[:len(f.edges):len(f.edges)]}
	for _, other := range others {
		merged.edges = append(merged.edges, other.edges...)
	}
	return merged
}

// GroupBy gives tuples with equal values of these fields to the same task, where the next step handles them as a group.
func (f *Flow) GroupBy(fields ...string) *Flow { return f.grouped(FieldsGrouping, fields...) }

// Shuffle divides the tuples evenly among the tasks of the next step.
func (f *Flow) Shuffle() *Flow { return f.grouped(Shuffle) }

// Global gives all tuples to one task of the next step.
func (f *Flow) Global() *Flow { return f.grouped(Global) }

// Broadcast gives each tuple to all tasks of the next step.
func (f *Flow) Broadcast() *Flow { return f.grouped(All) }

// Parallelism sets the number of tasks of the last step, and of those that are in the same bolt.
func (f *Flow) Parallelism(n int) *Flow {
	for _, e := range f.edges {
		if e.grouping != "" || f.window != nil {
			f.builder.mistake(caller(2), "Parallelism is about the step before it: write it behind the next step")
			break
		}
		e.node.parallelism = n
	}
	return f
}

// TumblingWindow has the next step aggregate the tuples of each length of time.
func (f *Flow) TumblingWindow(length time.Duration) *Flow { return f.SlidingWindow(length, 0) }

// SlidingWindow has the next step aggregate the tuples of the last length of time, each time that slide has passed.
func (f *Flow) SlidingWindow(length, slide time.Duration) *Flow {
	return &Flow{builder: f.builder, edges: f.edges, window: &Window{Length: length, Slide: slide}}
}

// Count counts the tuples of each window and group. Without a window, it emits each new count of a group.
func (f *Flow) Count(name string) *Flow {
	if f.window != nil {
		return f.aggregated("count_"+name, name, "count()")
	}
	by := f.by()
	return f.after(&flowNode{label: "count_" + name, inputs: f.keyed(), builtin: "count", options: map[string]any{"by": by, "count_as": name},
		outputs: append(append(Fields{}, by...), name), at: caller(2)})
}

// Sum adds up the values of a field in each window and group. name is that of the sum.
func (f *Flow) Sum(field, name string) *Flow {
	return f.aggregated("sum_"+name, name, "sum("+field+")")
}

// Aggregate aggregates each window and group with the aggregates of the built-in bolt window. They follow their names:
// Aggregate("ms", "mean(ms)", "urls", "top(url, 3)").
func (f *Flow) Aggregate(namesAndAggregates ...string) *Flow {
	label := "aggregate"
	for i := 0; i < len(namesAndAggregates); i += 2 {
		label += "_" + namesAndAggregates[i]
	}
	return f.aggregated(label, namesAndAggregates...)
}

// AggregateFunc aggregates each window and group with a function that gets its tuples and returns the values of these fields.
func (f *Flow) AggregateFunc(call func(w *WindowTuples) (Values, error), fields ...string) *Flow {
	by := f.by()
	window := Window{}
	if f.window == nil {
		f.builder.mistake(caller(2), "AggregateFunc needs a window: TumblingWindow(time.Minute)")
	} else {
		window = *f.window
	}
	window.By = by
	return f.after(&flowNode{label: labelOf("aggregate", fields), inputs: f.keyed(), kind: "aggregate", names: fields, by: by, window: &window, lacks: call == nil,
		at: caller(2), run: func(t *Tuple, _ *Collector, next func(Values) error) error {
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
		}})
}

// Top makes a tuple of each window, whose field top has the n tuples with the largest values of a field, as lists. Behind an aggregate, these
// are the groups of the same window.
func (f *Flow) Top(n int, field string) *Flow {
	window, keys := f.window, f.by()
	if earlier := f.edges[0].node.window; window == nil && earlier != nil { // the groups of the windows before it, which emit every so much time
		window = &Window{Length: earlier.Length}
		if earlier.Slide != 0 {
			window.Length = earlier.Slide
		}
		keys = append(Fields{"window_start", "window_end"}, keys...)
	}
	if window == nil {
		f.builder.mistake(caller(2), "Top needs a window: TumblingWindow(time.Minute).Top(10, ...), or an aggregate of a window before it")
		window = &Window{}
	}
	options := window.options()
	options["by"] = keys
	return f.after(&flowNode{label: "top_" + field, inputs: f.keyed(), builtin: "window", options: options, outputs: aggregateFields(keys, "top"),
		window: window, most: n, largest: field, at: caller(2)})
}

// PersistentAggregate keeps a value for each group of a flow, as a state of gstorm, and emits each new value. call gets the value, the zero
// value of T at first, and the tuple, and returns the new value.
func PersistentAggregate[T any](f *Flow, name string, call func(value T, t *Tuple) (T, error)) *Flow {
	f.noWindow("PersistentAggregate")
	by, kept := f.by(), State[T]{Name: "value"}
	return f.after(&flowNode{label: "persistent_aggregate_" + name, inputs: f.keyed(), kind: "persistent_aggregate", names: Fields{name}, by: by, state: kept,
		lacks: call == nil, at: caller(2), run: func(t *Tuple, out *Collector, next func(Values) error) error {
			values := make(Values, len(by), len(by)+1)
			for i, field := range by {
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
		}})
}

// StateQuery adds a field to each tuple: what the last step of another flow remembers of its group, which is nil if there is nothing. That step is a
// PersistentAggregate, a Count without a window, or a bolt with state. The tuples have to be grouped by the same values as there.
func (f *Flow) StateQuery(of *Flow, name string) *Flow {
	f.noWindow("StateQuery")
	return f.after(&flowNode{label: "state_query_" + name, inputs: f.keyed(), builtin: "state_query", options: map[string]any{"field": name}, asks: of.edges[0].node,
		names: Fields{name}, at: caller(2)})
}

// Return adds the tuples to the answers of the calls that they come of; see Builder.DRPC.
func (f *Flow) Return() *Flow {
	f.noWindow("Return")
	return f.after(&flowNode{label: "return", inputs: f.edges, builtin: "return", outputs: Fields{}, at: caller(2)})
}

// Joining says which tuples of two flows belong together.
type Joining struct {
	On     []string      // fields that have equal values
	Within time.Duration // by how much the times may differ
	Table  bool          // instead of Within: the other flow is a table, of which each tuple is joined with the latest row
	Left   bool          // tuples without a partner come too
}

// Join joins the tuples with those of another flow.
func (f *Flow) Join(other *Flow, how Joining) *Flow {
	options := map[string]any{"on": how.On}
	if how.Within != 0 {
		options["within"] = how.Within.Seconds()
	}
	if how.Left {
		options["kind"] = "left"
	}
	if len(f.edges) != 1 || len(other.edges) != 1 {
		f.builder.mistake(caller(2), "a merged flow can't be joined: put a step between Merge and Join")
	}
	inputs := []flowEdge{{f.edges[0].node, FieldsGrouping, how.On}, {other.edges[0].node, FieldsGrouping, how.On}}
	return f.after(&flowNode{label: labelOf("join", how.On), inputs: inputs, builtin: "join", options: options, joins: &how, at: caller(2)})
}

// To sends the tuples to a bolt, and returns the flow of what it emits.
func (f *Flow) To(bolt *Declarer) *Flow {
	f.noWindow("To")
	return f.after(&flowNode{declared: bolt, inputs: f.edges, at: caller(2)})
}

func (f *Flow) after(n *flowNode) *Flow { return f.builder.flow(n) }

// step adds a step that runs code. given reports whether it has its function.
func (f *Flow) step(kind string, fields Fields, given bool, run flowCall) *Flow {
	if f.window != nil {
		f.builder.mistake(caller(3), fmt.Sprintf("%s can't follow a window: aggregate it first, for example with Count", kind))
	}
	return f.after(&flowNode{label: labelOf(kind, fields), inputs: f.edges, kind: kind, names: fields, lacks: !given, run: run, at: caller(3)})
}

func labelOf(kind string, fields []string) string {
	return strings.Join(append([]string{kind}, fields...), "_")
}

func (f *Flow) grouped(g Grouping, fields ...string) *Flow {
	flow := &Flow{builder: f.builder, window: f.window}
	for _, e := range f.edges {
		flow.edges = append(flow.edges, flowEdge{e.node, g, fields})
	}
	return flow
}

// by returns the fields of GroupBy.
func (f *Flow) by() Fields {
	if f.edges[0].grouping == FieldsGrouping {
		return f.edges[0].fields
	}
	return nil
}

// keyed returns the edges for a step that handles groups. Without GroupBy all tuples are one group.
func (f *Flow) keyed() []flowEdge {
	if len(f.by()) > 0 {
		return f.edges
	}
	return f.grouped(Global).edges
}

func (f *Flow) aggregated(label string, namesAndAggregates ...string) *Flow {
	at, window := caller(3), f.window
	if window == nil {
		f.builder.mistake(at, "it needs a window: TumblingWindow(time.Minute), or PersistentAggregate without one")
		window = &Window{}
	}
	if len(namesAndAggregates)%2 != 0 {
		f.builder.mistake(at, "Aggregate takes pairs: a name, and its aggregate")
		namesAndAggregates = append(namesAndAggregates, "")
	}
	by, options := f.by(), window.options()
	var names []string
	var fields []any
	for i := 0; i < len(namesAndAggregates); i += 2 {
		names = append(names, namesAndAggregates[i])
		fields = append(fields, map[string]any{namesAndAggregates[i]: namesAndAggregates[i+1]})
	}
	options["by"], options["fields"] = by, fields
	return f.after(&flowNode{label: label, inputs: f.keyed(), builtin: "window", options: options, outputs: aggregateFields(by, names...), window: window, at: at})
}

func (f *Flow) noWindow(what string) {
	if f.window != nil {
		f.builder.mistake(caller(3), what+" can't follow a window: aggregate it first, for example with Count")
	}
}
