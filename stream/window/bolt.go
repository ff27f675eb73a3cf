package window

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/expression"
	"github.com/gstorm/gstorm/internal/model/keys"
	"github.com/gstorm/gstorm/internal/model/late"
	"github.com/gstorm/gstorm/internal/observe/probe"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/value/badtuple"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// LateStream is the stream of tuples that come after their windows have closed.
const LateStream = late.Stream

// windows are Sliding, Sessions or Counting.
type windows interface {
	Add(key string, at int64, values []any) (inTime bool, err error)
	Advance(to int64, emit func(*Closed))
	// advance is Advance, but may stop early if groups have spilled.
	advance(to int64, emit func(*Closed))
	// behind reports whether groups are left whose windows have closed. The next advance continues with them, and Add must not come before.
	behind() bool
	// judge decides about values whose time is before their watermark. It returns the error that Add would.
	judge(at, watermark int64, values []any) (verdict, error)
	// save saves what has changed since the last call, and from the first call on keeps a record of changes.
	save(out *saver) error
	// load takes a value that save has written, with its key and the numbers behind it, before the first call of Add.
	load(key string, numbers []int64, in *reader) error
	// resume says how far time was when the windows were saved.
	resume(to int64)
	// groupCount returns the number of groups in open windows. Windows that overlap may count as one.
	groupCount() int
	// describeOpen is quick with any number of groups.
	describeOpen() stats.OpenWindows
	// slot returns the time of the update for a value that Add has just taken. Values that are in the same windows share it.
	slot(key string, at int64) int64
	// eachOpen calls f with updates that cover all open windows.
	eachOpen(f func(update))
	// preview calls emit once for each open window with one of the updates, which it may reorder. It changes no window.
	preview(updates []update, emit func(*Closed))
	spillable
}

// bolt puts tuples into windows and emits the results of each window when it closes. It acks tuples at once.
type bolt struct {
	windows      windows
	counts       bool // windows close by themselves
	by           []string
	keyed        []string                 // by, in the order in which keys have the values: first those that decide which task gets a tuple (gstorm.Keeper)
	values       []*expression.Expression // of the aggregates; nil: none
	aggregates   []Aggregate              // one for each of values
	instants     []int                    // the aggregates that compare declared times as keys
	lengths      []int                    // the aggregates that add intervals
	outputs      []output                 // the option fields; nil: the tuples themselves
	fields       []string                 // of the results
	zoned        []int                    // see boundsToZone
	zone         *time.Location
	key          []byte // scratch memory of encode
	spellings    keys.Stored
	scratch      []any     // what valuesOf returns
	reached      time.Time // the latest time that Advance was told
	saved        string    // the stored savedTime, as JSON; "": there is none
	layout       string    // see savedTime
	first        bool      // this is the component's first task
	own          bool      // the task has its keys for itself
	late         late.Tuples
	policy       *late.Policy // nil: the host has none
	revised      *Sliding     // the windows, if they follow the policy
	lateSessions *Sessions    // likewise
	operation    any          // the last value of the next results; nil: they are no changes
	deferred     deferredTuples
	early        earlyResults
	showing      bool // ShowState closes the windows, so their results are not final
	grouped      bool // by has the times of earlier windows, which are those of the results then
	owned        bool // there are owners
	owner        string
	spilled      *spilled // nil: the windows stay in memory

	lastRead     *inPlace // of the last packed row; nil: there was none
	keyScratch   []any
	lateObserved bool                         // a component subscribes to the late tuples
	emitRow      func(at int64, values []any) // see EmitBy; nil: the collector gets the results

	probe probe.Probe
	about string
}

// Open implements gstorm.Opener.
func (b *bolt) Open(_ context.Context, task *gstorm.TaskContext) error {
	b.late.Open(task)
	b.lateObserved = len(task.Subscribers[LateStream]) > 0
	b.logTo(task.Logger)
	if err := b.useTypes(task.Sources); err != nil {
		return err
	}
	b.first = task.Index == 0
	b.keyed, b.own = task.KeyFields(b.by)
	if d := b.spilled; d != nil && !b.own { // SaveState saves nothing, so no group must wait for it
		d.checkpointed = false
		b.windows.spillTo(d)
	}
	if s, ok := b.windows.(*Sliding); ok && b.spilled != nil && s.length != s.slide {
		s.stops = !s.saving || task.Tasks == 1 && !b.early.on // a restart would emit early results after final ones
	}
	b.layout += fmt.Sprintf(", by [%s]", strings.Join(b.keyed, ", "))
	return nil
}

func (b *bolt) logTo(log *slog.Logger) {
	for _, e := range b.values {
		e.LogTo(log)
	}
	for _, o := range b.outputs {
		o.formula.LogTo(log)
	}
}

// Execute implements gstorm.Bolt.
func (b *bolt) Execute(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) (err error) {
	defer spill.Recover(&err)
	b.probe.In++
	key, values, err := b.read(t)
	if err != nil {
		return err
	}
	at := out.EventTime().UnixMilli()
	if b.owned {
		key = b.owner + key
	}
	inTime, err := b.add(key, at, values, t, out)
	if err != nil {
		return b.explain(err)
	}
	if !inTime {
		return b.late.Add(out, late.By(out, b.reached), func() ([]any, error) { return t.Decode() })
	}
	if b.counts {
		if err := b.emit(math.MinInt64, out); err != nil {
			out.Lost(err) // not returned: the tuple would fail, come again, and be counted twice
		}
	}
	if err := b.emitEarly(false, out); err != nil {
		out.Lost(err) // not returned, for the same reason
	}
	return nil
}

// add adds the values of a tuple to its windows, or defers them. It returns false if the tuple is late.
func (b *bolt) add(key string, at int64, values []any, t *gstorm.Tuple, out *gstorm.Collector) (inTime bool, err error) {
	watermark := late.Watermark(out)
	if b.policy.Keeps() {
		b.policy.Note(at, watermark)
	}
	if b.lateSessions != nil {
		return b.addToSessions(key, at, values, out)
	}
	if at < watermark && !b.policy.Corrects() {
		switch v, err := b.windows.judge(at, watermark, values); {
		case err != nil, v == tooLate:
			return false, err
		case v == addLater:
			tuple, err := t.Decode()
			if err == nil && t.Packed != nil { // the values may have been read in place
				values, err = b.valuesOf(t)
			}
			if err == nil {
				b.deferred.add(key, at, watermark, values, tuple)
			}
			return true, err
		}
	}
	return b.addNow(key, at, values, out)
}

func (b *bolt) addNow(key string, at int64, values []any, out *gstorm.Collector) (inTime bool, err error) {
	if inTime, err = b.windows.Add(key, at, values); inTime && err == nil {
		b.updated(key, at)
		b.warnOfSplit(at)
		b.warnOfSplitSession(key, at)
		if err := b.correct(key, out); err != nil {
			out.Lost(err) // not returned: the tuple would come again, and be counted twice
		}
	}
	return inTime, err
}

// explain adds the name of the output to an error about the value of an aggregate.
func (b *bolt) explain(err error) error {
	wrong := new(ValueError)
	if !errors.As(err, &wrong) {
		return err
	}
	return badtuple.Mark(fmt.Errorf("%s: %w", outputOf(b.outputs, wrong.Aggregate), wrong.Cause))
}

// encoded is the first byte of a key that is JSON.
const encoded = '\x00'

// keyOf returns the values by which a tuple is grouped, as one string. A single text is the key itself, without a copy. All other values
// are encoded as JSON, after the byte encoded.
func (b *bolt) keyOf(t *gstorm.Tuple) (string, error) {
	if len(b.by) == 0 {
		return "", nil
	}
	first, err := t.Value(b.keyed[0])
	if err != nil {
		return "", err
	}
	if text, isText := b.plain(packed.Portable(first)); isText {
		return text, nil
	}
	values := []any{first}
	for _, name := range b.keyed[1:] {
		v, err := t.Value(name)
		if err != nil {
			return "", err
		}
		values = append(values, v)
	}
	return b.encode(values)
}

// plain returns the key for a text if it is the key itself.
func (b *bolt) plain(first any) (string, bool) {
	text, isText := first.(string)
	if !isText || len(b.by) != 1 || text != "" && text[0] == encoded {
		return "", false
	}
	if !utf8.ValidString(text) {
		text = string([]rune(text)) // as in JSON, each invalid byte is U+FFFD
	}
	return text, true
}

// encode returns the key for values that are not the key themselves.
func (b *bolt) encode(values []any) (string, error) {
	key, err := keys.Append(append(b.key[:0], encoded), values)
	if err != nil {
		return "", badtuple.Mark(fmt.Errorf("the values of %s can't be a key: %w", strings.Join(b.by, ", "), err))
	}
	b.key = key
	return string(key), nil
}

// keyValues returns the values that a key stands for.
func (b *bolt) keyValues(key string) ([]any, error) { return b.appendKey(nil, key) }

// appendKey appends the values that a key stands for.
func (b *bolt) appendKey(dst []any, key string) ([]any, error) {
	switch {
	case len(b.by) == 0:
		return dst, nil
	case key == "" || key[0] != encoded:
		return append(dst, key), nil
	}
	values, err := (&gstorm.Tuple{Source: &gstorm.Source{Fields: b.keyed}, JSON: []byte(key[1:])}).Decode()
	if err != nil {
		return nil, err
	}
	for _, name := range b.by {
		dst = append(dst, keys.Output(values[slices.Index(b.keyed, name)]))
	}
	return dst, nil
}

// valuesOf returns the value of a tuple for each aggregate. The result is valid until the next call. Without aggregates a window has the
// fields of the tuples themselves.
func (b *bolt) valuesOf(t *gstorm.Tuple) ([]any, error) {
	if b.values == nil {
		values, err := t.Decode()
		fields := make(map[string]any, len(values))
		for i, name := range t.Source.Fields {
			if i < len(values) {
				fields[name] = values[i]
			}
		}
		return []any{fields}, err
	}
	return b.arguments(t, nil, nil)
}

// arguments is valuesOf for a window with aggregates. viewed has the values at these places, as in inPlace; nil: it has none.
func (b *bolt) arguments(t *gstorm.Tuple, places []int, viewed []any) ([]any, error) {
	values, row := b.scratch, expression.Row{Tuple: t}
	for i, e := range b.values {
		if e == nil {
			continue
		}
		if viewed != nil && places[i] >= 0 {
			values[i] = viewed[places[i]]
			continue
		}
		value, err := row.Value(e)
		if err != nil {
			return nil, err
		}
		values[i] = b.aggregates[i].argument(value)
		if s := b.aggregates[i].standard; s != nil && s.second != nil {
			second, err := row.Value(s.second)
			if err != nil {
				return nil, err
			}
			values[i] = []any{values[i], packed.Portable(second)}
		}
	}
	if err := b.toNanoseconds(values); err != nil {
		return nil, err
	}
	return values, b.toUTC(values)
}

// Advance implements gstorm.TimeBolt.
func (b *bolt) Advance(_ context.Context, to time.Time, out *gstorm.Collector) (err error) {
	defer spill.Recover(&err)
	b.spilled.begin()
	b.reach(to)
	var errs []error
	var tooLate []*deferredTuple
	for d := b.deferred.take(to.UnixMilli()); d != nil; d = b.deferred.take(to.UnixMilli()) {
		errs = append(errs, b.emit(d.watermark, out))
		inTime, err := b.addNow(d.key, d.at, d.values, out)
		if errs = append(errs, err); !inTime {
			tooLate = append(tooLate, d)
		}
	}
	if len(tooLate) > 0 || b.showing {
		errs = append(errs, b.emit(to.UnixMilli(), out))
	} else {
		errs = append(errs, b.emitAll(true, out, func(emit func(*Closed)) { b.windows.advance(to.UnixMilli(), emit) }))
	}
	if !b.Behind() { // early results advance the watermark downstream
		errs = append(errs, b.emitEarly(false, out))
	}
	owner := b.owner
	for _, d := range tooLate { // last, because they advance the watermark downstream
		b.split(d.key)
		errs = append(errs, b.late.Add(out, time.Duration(d.watermark-d.at)*time.Millisecond, func() ([]any, error) { return d.tuple, nil }))
	}
	b.owner = owner
	return errors.Join(errs...)
}

// Behind implements spill.Advancer.
func (b *bolt) Behind() bool { return b.windows.behind() }

// emit emits the windows that have closed.
func (b *bolt) emit(to int64, out *gstorm.Collector) error {
	return b.emitAll(!b.showing, out, func(emit func(*Closed)) { b.windows.Advance(to, emit) })
}

// emitAll emits the windows with which each calls its argument.
func (b *bolt) emitAll(final bool, out *gstorm.Collector, each func(emit func(*Closed))) (err error) {
	var of string        // the owner of err
	var start, end int64 // of the last window, whose groups share their texts
	var bounds []any
	var row []any // reused with emitRow
	each(func(c *Closed) {
		if b.emitRow == nil || row == nil {
			row = make([]any, 0, len(b.by)+3+len(c.Results))
		}
		values, wrong := b.appendKey(row, b.split(c.Key))
		if wrong != nil {
			err, of = wrong, b.owner
			return
		}
		results := c.Results
		if b.outputs != nil {
			results, wrong = resultsOf(b.outputs, results) // the other fields are emitted all the same
		}
		b.boundsToZone(values)
		if !b.grouped {
			if bounds == nil || c.Start != start || c.End != end {
				start, end = c.Start, c.End
				bounds = append(bounds[:0], b.text(time.UnixMilli(start)), b.text(time.UnixMilli(end)))
			}
			values = append(values, bounds...)
		}
		if b.early.on {
			values = append(values, final)
		}
		if values = append(values, results...); b.operation != nil {
			values = append(values, b.operation)
		}
		if wrong != nil && final { // a later result replaces an early one
			out.Lost(b.incomplete(values, wrong))
		}
		b.probe.Result(values)
		if b.emitRow != nil {
			b.emitRow(c.End-1, values)
		} else {
			out.EmitAt(time.UnixMilli(c.End-1), "", values...)
		}
	})
	if err != nil {
		b.owner = of
	}
	return err
}

// incomplete returns the dead letter for a result in which a field is null because of an error.
func (b *bolt) incomplete(values []any, cause error) error {
	var window []string
	for i, name := range b.fields {
		if i < len(b.by) || name == startField || name == endField {
			window = append(window, name+" "+described(values[i]))
		}
	}
	err := fmt.Errorf("the result for %s has null in place of %w", strings.Join(window, ", "), cause)
	return &badtuple.Derived{Fields: b.fields, Values: slices.Clone(values), Err: badtuple.Mark(err)}
}

// text returns a time as the window's tuples have it.
func (b *bolt) text(t time.Time) string {
	if t.UnixMilli()%1000 != 0 {
		return t.In(b.zone).Format("2006-01-02T15:04:05.000Z07:00") // always three digits, because some languages read no other number
	}
	return t.In(b.zone).Format(time.RFC3339)
}

// Tick emits the early results of the windows that have changed since the last tick. It implements gstorm.Ticker.
func (b *bolt) Tick(_ context.Context, out *gstorm.Collector) (err error) {
	defer spill.Recover(&err)
	return b.emitEarly(true, out)
}

// EmitEarly emits the results of open windows that are due at the end of a run that has caught up. The host calls it then.
func (b *bolt) EmitEarly(out *gstorm.Collector) (err error) {
	defer spill.Recover(&err)
	return errors.Join(b.emitEarly(true, out), b.refreshWritten(out))
}

// Keys returns how many groups the open windows have.
func (b *bolt) Keys() int { return b.windows.groupCount() }
