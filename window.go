package gstorm

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"
)

// WindowSuffix follows the ID of a component in the ID of the built-in bolt that makes its windows.
const WindowSuffix = ".window"

// Window says which tuples a bolt gets together. One of Length, Gap, Tuples and Call is set. docs/concepts/windows.md explains them.
type Window struct {
	Length      time.Duration // of each window
	Slide       time.Duration // from the start of one window to the start of the next; 0: they follow each other
	Gap         time.Duration // sessions: a window ends when there was no tuple for this time
	Tuples      int           // windows of this number of tuples
	SlideTuples int           // with Tuples: how many tuples after one window the next one closes; 0: they follow each other
	Call        bool          // a window for each call of a function, with all tuples that came of it
	By          []string      // tuples with equal values of these fields have windows of their own
	Zone        string        // time zone in which days begin, for windows of whole days; "": UTC
}

// options returns the options of the built-in bolt window.
func (w *Window) options() map[string]any {
	options := map[string]any{}
	for name, d := range map[string]time.Duration{"length": w.Length, "slide": w.Slide, "gap": w.Gap} {
		if d != 0 {
			options[name] = d.Seconds()
		}
	}
	if w.Tuples != 0 {
		options["tuples"] = w.Tuples
	}
	if w.SlideTuples != 0 {
		options["slide"] = w.SlideTuples
	}
	if w.Call {
		options["call"] = true
	}
	if len(w.By) > 0 {
		options["by"] = w.By
	}
	if w.Zone != "" {
		options["zone"] = w.Zone
	}
	return options
}

// WindowTuples are the tuples of a window that has closed.
type WindowTuples struct {
	Start, End time.Time // the first moment of the window, and the first one after it; zero for a window by call
	Tuples     []*Tuple  // by their times
}

// WindowFunc is a bolt that gets all tuples of a window at once; see Builder.WindowFunc. All tasks of the component share it, so its
// state needs a lock.
type WindowFunc func(ctx context.Context, w *WindowTuples, out *Collector) error

// WindowFunc declares a bolt that is called with all tuples of each window when it has closed. What it emits is anchored to the
// window: if the function returns an error, it gets the same window again.
func (b *Builder) WindowFunc(id string, w Window, f WindowFunc) *Declarer {
	var make func() Bolt
	if f != nil {
		make = func() Bolt { return f }
	}
	d := b.declare(nativeBolt(id, make)).Set(Windows, w.options())
	if w.Slide != 0 && w.Tuples != 0 || w.SlideTuples != 0 && w.Tuples == 0 {
		b.topology.Problems = append(b.topology.Problems, Problem{
			Severity: Error, Message: fmt.Sprintf("bolt %q: Slide is for windows with a Length, SlideTuples for those with Tuples", id), At: d.component().At,
		})
	}
	return d
}

// Execute implements Bolt.
func (f WindowFunc) Execute(ctx context.Context, t *Tuple, out *Collector) error {
	w, err := readWindow(t)
	if err != nil {
		return err
	}
	return f(ctx, w, out)
}

// readWindow returns the window that a tuple of the built-in bolt window has.
func readWindow(t *Tuple) (*WindowTuples, error) {
	w := &WindowTuples{}
	for field, to := range map[string]*time.Time{"window_start": &w.Start, "window_end": &w.End} {
		if !t.Source.Fields.Contains(field) {
			continue // a window by call has no times
		}
		value, err := t.Value(field)
		if err != nil {
			return nil, err
		}
		at, err := ReadTime(value)
		if err != nil {
			return nil, fmt.Errorf("field %q: %w", field, err)
		}
		*to = time.UnixMilli(at)
	}
	var err error
	w.Tuples, err = readTuples(t)
	return w, err
}

// readTuples returns the tuples in the field "tuples" of another tuple, which has their fields.
func readTuples(t *Tuple) (tuples []*Tuple, err error) {
	value, err := t.Value("tuples")
	if err != nil {
		return nil, err
	}
	rows, isList := value.([]any)
	if !isList {
		return nil, fmt.Errorf("field \"tuples\" is a %T, not a list", value)
	}
	var source *Source
	for _, row := range rows {
		fields, isMap := row.(map[string]any)
		if !isMap {
			return nil, fmt.Errorf("field \"tuples\" has a %T, not a tuple's fields", row)
		}
		if names := slices.Sorted(maps.Keys(fields)); source == nil || !slices.Equal(source.Fields, names) {
			source = &Source{Component: t.Source.Component, Stream: t.Source.Stream, Task: t.Source.Task, Fields: names}
		}
		values := make(Values, len(source.Fields))
		for i, name := range source.Fields {
			values[i] = fields[name]
		}
		tuples = append(tuples, &Tuple{Source: source, Values: values})
	}
	return tuples, nil
}

// settleWindows puts a built-in bolt window before each bolt that has the setting Windows. The bolt gets its windows.
func (t *Topology) settleWindows() {
	for i := range t.Components {
		c := &t.Components[i]
		options, ok := c.Config[Windows].(map[string]any)
		if ok && c.Kind == BoltKind { // Validate reports what is wrong with others
			t.precede(i, WindowSuffix, Windows, Implementation{Type: BuiltinImplementation, Name: "window", Options: options})
		}
	}
}

// precede puts a built-in bolt before the i-th component, because of a setting, which it removes. The new bolt takes over the inputs.
func (t *Topology) precede(i int, suffix, setting string, impl Implementation) {
	c := &t.Components[i]
	id := c.ID + suffix
	config := maps.Clone(c.Config)
	delete(config, setting)
	c.Config = config
	own := Config{} // what fails in the bolt is what the new one has emitted
	for _, key := range []string{RetryMax, RetryDeadLetters} {
		if value, set := config[key]; set {
			own[key] = value
		}
	}
	before := Component{
		ID: id, Kind: BoltKind, Implementation: impl,
		Parallelism: c.Parallelism, Tasks: c.Tasks, Inputs: c.Inputs, Config: own, At: c.At,
	}
	c.Inputs = []Input{{From: id, Grouping: LocalOrShuffle, At: c.At}}
	t.Components = append(t.Components, before) // c is no longer valid
}
