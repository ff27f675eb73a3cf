package window

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/expression"
	"github.com/gstorm/gstorm/internal/model/late"
	"github.com/gstorm/gstorm/internal/value/rowkind"
	"github.com/gstorm/gstorm/internal/value/trait"
)

// Fields that each tuple of a window has.
const (
	startField  = "window_start"
	endField    = "window_end"
	finalField  = "final" // only with the option early
	tuplesField = "tuples"
)

// Definition returns the built-in bolt window.
func Definition() catalog.Definition {
	return catalog.Definition{
		Name: "window", Kind: gstorm.BoltKind, Doc: "groups tuples into windows and emits the aggregates of each window when it closes",
		Traits: trait.Set{trait.Scales},
		Details: "[Windows](docs/concepts/windows.md) use event time. Aggregates are `count()`, `sum(e)`, `min(e)`, `max(e)`, `mean(e)`, `first(e)`, `last(e)`, " +
			"`list(e)`, `distinct(e)` (the number of distinct values) and `top(e, n)` (the `n` most frequent values, each with its number), where `e` is an expression " +
			"as in `filter`. So are [those of standard SQL](docs/concepts/windows.md#aggregates): `" + strings.Join(standardNames(), "`, `") + "`. They can be parts of a larger expression, such as `round(100 * sum(failed) / count())`, which is null if one of them is, unless `??` or a condition [handles that](docs/concepts/windows.md#nulls-and-errors). Sums are [exact](docs/concepts/windows.md#decimals). With several tasks, subscribe with the fields grouping on the fields of `by`.",
		Options: []catalog.Option{
			{Name: "length", Type: catalog.Seconds, Doc: "length of each window"},
			{Name: "slide", Type: catalog.Seconds, Doc: "time from the start of one window to the start of the next; without it, windows are tumbling. With `tuples` it is a number of tuples"},
			{Name: "calendar", Type: catalog.Text, Choices: []string{"week", "month", "quarter", "year"}, Doc: "instead of `length`: windows by the calendar. Weeks start on Monday"},
			{Name: "offset", Type: catalog.Seconds, Doc: "how much later windows with `length` or `calendar` start, such as 21600 for days that start at 06:00"},
			{Name: "gap", Type: catalog.Seconds, Doc: "instead of `length`: sessions, which end when there was no tuple for this time"},
			{Name: "tuples", Type: catalog.Integer, Doc: "instead of `length`: windows of this number of tuples, in the order of their arrival"},
			{Name: "call", Type: catalog.Truth, Doc: "instead of `length`: a window for each call of a [function](docs/guides/functions.md), with all tuples that derive from it"},
			{Name: "by", Type: catalog.Texts, Doc: "tuples with equal values of these fields have windows of their own. With `[window_start, window_end]` it merges what another `window` emitted for the same window"},
			{Name: "zone", Type: catalog.Text, Doc: "time zone in which days begin, such as `Europe/Berlin`, for windows of whole days or by the calendar; also of the times in the output"},
			{Name: "early", Type: catalog.Interval, Least: 0.001, Doc: "also emit [early results](docs/concepts/windows.md#early-results) of open windows: `true` on every update, or a number for every so many seconds"},
			{Name: "lateness", Type: catalog.Seconds, Doc: "[allowed lateness](docs/concepts/late-rows.md): a row that comes within it has the result emitted again. Windows into tables have a default, unless they are sessions"},
			{Name: "fields", Type: catalog.Named, Doc: "the aggregates, such as `[{n: count()}, {pages: \"top(url, 3)\"}]`; without it, the tuples themselves"},
			expression.SQLOption(),
		},
		Streams: []catalog.Stream{
			{Name: "default", Fields: "those of `by`, `window_start`, `window_end` (not with `call`), `final` (only with `early`), then the names in `fields`, or `tuples`: a list with the fields of each tuple; last `operation` (only for sessions with `lateness`)",
				Doc: "one tuple for each window, and for each group if there is `by`"},
			{Name: LateStream, Fields: "those of the input", Doc: "late tuples; only if all inputs have the same fields"},
		},
		Promise: "Tuples are acked when they are in their windows, which are [state](docs/concepts/state.md). The result of a window is retried until it is acked. " +
			"The crash of a component loses nothing. If a worker crashes, its open windows are lost, unless checkpoints are on (`gstorm run --state`, or any cluster): then it resumes from the last one.",
		Example: "{length: 60, by: word, fields: [{n: count()}]}",
		Make:    makeWindow,
	}
}

func makeWindow(v catalog.Values, inputs []gstorm.Fields) (catalog.Made, error) {
	b := bolt{by: v.Texts("by"), zone: time.UTC, late: late.Tuples{After: "its window had closed"}}
	b.about = about(v)
	var errs []error
	aggregates := []Aggregate{{Kind: List}}
	names := []string{tuplesField}
	if v.Has("fields") {
		var err error
		aggregates, b.values, b.outputs, err = readOutputs(v.Named("fields"), expression.SQLOf(v), inputs)
		b.aggregates = aggregates
		errs = append(errs, err)
		names = nil
		for _, o := range b.outputs {
			names = append(names, o.name)
		}
	}
	if v.Bool("call") {
		made, err := makeCallWindow(v, b, aggregates, names)
		made.Types = typesOf(v, inputs)
		return made, errors.Join(append(errs, err, catalog.CheckFields("by", b.by, inputs))...)
	}
	bounds := Bounds{Length: v.Duration("length"), Slide: v.Duration("slide"), Calendar: v.Text("calendar"), Offset: v.Duration("offset")}
	if name := v.Text("zone"); name != "" {
		zone, err := time.LoadLocation(name)
		if err != nil {
			errs = append(errs, fmt.Errorf("option zone: there is no time zone %q; they have names such as Europe/Berlin", name))
		} else {
			b.zone = zone
		}
		if bounds.Length%day == 0 && bounds.Slide%day == 0 {
			bounds.Zone = zone
		}
	}
	if errors.Join(errs...) == nil {
		_, err := open(v, bounds, aggregates)
		errs = append(errs, err)
	}
	errs = append(errs, catalog.CheckFields("by", b.by, inputs))
	b.grouped = slices.Contains(b.by, startField) && slices.Contains(b.by, endField)
	if b.early = (earlyResults{on: v.Has("early"), every: v.Duration("early")}); b.early.on {
		names = slices.Concat([]string{finalField}, names)
	}
	if v.Has("gap") && v.Duration("lateness") > 0 {
		b.operation, names = insert, append(names, rowkind.Operation)
	}
	fields := slices.Concat(b.by, []string{startField, endField}, names)
	if b.grouped {
		fields = slices.Concat(b.by, names)
	}
	for i, name := range fields {
		if slices.Contains(fields[:i], name) {
			errs = append(errs, fmt.Errorf("option fields: there is a field %q already", name))
		}
	}
	outline := catalog.OnDefault(fields...)
	if len(inputs) > 0 && inputs[0] != nil && !slices.ContainsFunc(inputs, func(f gstorm.Fields) bool { return !slices.Equal(f, inputs[0]) }) {
		outline.Outputs[LateStream] = gstorm.Stream{Fields: inputs[0]}
	}
	outline.Config = gstorm.Config{gstorm.ToldTime: true}
	if b.early.every > 0 {
		outline.Config[gstorm.TopologyTickFreq] = b.early.every.Seconds()
	}
	outline.Types = typesOf(v, inputs)
	outline.Keeps = append(gstorm.Fields{}, b.by...)
	b.declareRows(v, &outline)
	b.fields = fields
	b.layout = layout(v, aggregates)
	return catalog.Made{Outline: outline, NewBolt: func() gstorm.Bolt {
		task := b
		task.probe.SetFields(fields)
		task.windows, _ = open(v, bounds, aggregates) // was opened above without an error
		task.counts = v.Has("tuples")
		task.scratch = make([]any, len(b.values))
		return &task
	}}, errors.Join(errs...)
}

// layout returns the options that windows which were saved must have in common with those that go on.
func layout(v catalog.Values, aggregates []Aggregate) string {
	var options []string
	for _, name := range []string{"length", "slide", "gap", "offset"} {
		if v.Has(name) {
			options = append(options, fmt.Sprintf("%s: %g", name, v.Duration(name).Seconds()))
		}
	}
	if v.Has("tuples") {
		options = append(options, fmt.Sprintf("tuples: %d", v.Int("tuples")))
	}
	if v.Has("calendar") {
		options = append(options, "calendar: "+v.Text("calendar"))
	}
	if v.Has("zone") {
		options = append(options, "zone: "+v.Text("zone"))
	}
	kinds := make([]string, len(aggregates))
	for i, a := range aggregates {
		if kinds[i] = string(a.Kind); a.Kind == sumOrNull {
			kinds[i] = string(Sum) // they are stored alike
		}
	}
	return fmt.Sprintf("{%s} with the aggregates [%s]", strings.Join(options, ", "), strings.Join(kinds, ", "))
}

// open returns the windows that the options describe.
func open(v catalog.Values, bounds Bounds, aggregates []Aggregate) (windows, error) {
	given := 0
	for _, name := range []string{"length", "calendar", "gap", "tuples"} {
		if v.Has(name) {
			given++
		}
	}
	switch {
	case given != 1:
		return nil, errors.New("it needs one of the options length (such as 60 seconds), calendar (such as month), gap (for sessions), tuples (for a number of them) and call (for functions)")
	case v.Has("offset") && (v.Has("gap") || v.Has("tuples")):
		return nil, errors.New("option offset is only for windows with the option length or calendar")
	case v.Has("lateness") && v.Has("tuples"):
		return nil, errors.New("option lateness is not for windows with the option tuples, which do not depend on time")
	case v.Duration("lateness") > 0 && v.Has("gap") && v.Has("early"):
		return nil, errors.New("sessions take only one of the options lateness and early")
	case v.Has("calendar") && v.Has("slide"):
		return nil, errors.New("option slide is not for windows by the calendar")
	case v.Has("gap") && v.Has("slide"):
		return nil, errors.New("option slide is not for sessions")
	case v.Has("tuples") && v.Duration("slide")%time.Second != 0:
		return nil, errors.New("option slide: with the option tuples it is a number of tuples, without a fraction")
	case v.Has("gap"):
		w, err := NewSessions(v.Duration("gap"), aggregates)
		return named(w, "gap", err)
	case v.Has("tuples"):
		w, err := NewCounting(v.Int("tuples"), int(v.Duration("slide")/time.Second), aggregates)
		return named(w, "tuples", err)
	}
	w, err := NewSliding(bounds, aggregates)
	return named(w, "length", err)
}

// named returns an error with the name of its option.
func named(w windows, option string, err error) (windows, error) {
	if err != nil {
		return nil, fmt.Errorf("option %s: %w", option, err)
	}
	return w, nil
}
