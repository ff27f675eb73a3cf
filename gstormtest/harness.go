package gstormtest

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"testing"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/adapters"
	"github.com/gstorm/gstorm/connectors/builtin"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/load/harness"
	"github.com/gstorm/gstorm/internal/load/launch"
)

// Options configure a Harness. The zero value is valid.
type Options struct {
	// Config overrides the topology's configuration.
	Config gstorm.Config
	// Connectors are further built-in components, as in local.Options. A test needs no server for them.
	Connectors []catalog.Definition
	// Start is the processing time at the start. Zero: the next midnight in UTC.
	Start time.Time
	// Run names sinks that run instead of being captured. Capture names other bolts that are captured.
	Run, Capture []string
	// AllowErrors keeps errors of components from failing the test; Harness.Errors returns them.
	AllowErrors bool
	// Timeout limits each wait for quiescence, by the system's clock; 0: 30 s.
	Timeout time.Duration
}

// Harness drives the real bolts of a topology step by step, with checkpoints. The test sends the tuples of the spouts and moves time.
// Built-in sinks and transactional sinks are captured, not run. Each method returns when the topology is quiescent. It ends the test
// with Fatal at an error of a component, an unknown name or an invalid argument, so only the test's goroutine may call it.
type Harness struct {
	test    testing.TB
	harness *harness.Harness
}

// Start starts a topology, which is killed when the test ends. Its components may be of any language. It must not be called inside
// synctest.Test.
func Start(t testing.TB, topology *gstorm.Topology, o Options) *Harness {
	t.Helper()
	own := *topology
	own.Components, own.Config = slices.Clone(topology.Components), topology.Config.Merge(o.Config)
	output := t.Output()
	log, print := slog.New(slog.NewTextHandler(output, nil)), func(line string) { _, _ = fmt.Fprintln(output, line) }
	h := &Harness{test: t}
	loaded, err := launch.Loader{Adapters: launch.Adapters(), Builtins: builtin.All().With(o.Connectors...)}.Take(t.Context(), &own, launch.Selection{Request: adapters.Request{Logger: log, Print: print}, WholeQueries: true})
	h.check(err)
	t.Cleanup(func() { h.check(loaded.Close()) })
	h.harness, err = harness.Start(t.Context(), loaded, harness.Options{
		Start: o.Start, Run: o.Run, Capture: o.Capture, AllowErrors: o.AllowErrors, Timeout: o.Timeout, Logger: log, Print: print,
	})
	h.check(err)
	t.Cleanup(func() { h.check(h.harness.Close()) })
	return h
}

func (h *Harness) check(err error) {
	h.test.Helper()
	if err != nil {
		h.test.Fatal(err)
	}
}

// Send has a spout emit tuples on its default stream. The watermark follows their event times as in a real run.
func (h *Harness) Send(spout string, tuples ...gstorm.Values) {
	h.test.Helper()
	h.SendOn(spout, gstorm.DefaultStream, tuples...)
}

// SendOn is Send for a named stream.
func (h *Harness) SendOn(spout, stream string, tuples ...gstorm.Values) {
	h.test.Helper()
	rows := make([]any, len(tuples))
	for i, values := range tuples {
		rows[i] = values
	}
	h.check(h.harness.Send(h.test.Context(), spout, stream, rows))
}

// AdvanceWatermark raises the watermark of the named spouts, or of all that have event time. Windows close that end at or before it,
// and timers fire that are due before it.
func (h *Harness) AdvanceWatermark(to time.Time, spouts ...string) {
	h.test.Helper()
	for _, spout := range orAll(spouts) {
		h.check(h.harness.AdvanceWatermark(h.test.Context(), spout, to))
	}
}

func orAll(spouts []string) []string {
	if len(spouts) == 0 {
		return []string{""}
	}
	return spouts
}

// AdvanceClock moves the processing time forward, for timers, ticks, windows, TTLs, redeliveries and idle spouts. Components read it
// with gstorm.TaskContext.Now; time.Now is not affected.
func (h *Harness) AdvanceClock(by time.Duration) {
	h.test.Helper()
	h.check(h.harness.AdvanceClock(h.test.Context(), by))
}

// Now returns the processing time.
func (h *Harness) Now() time.Time { return h.harness.Now() }

// FailNext has the next tuple or timer of a bolt fail so many times, without a call of the bolt. It is redelivered as the clock
// advances, or becomes a dead letter (gstorm.RetryMax).
func (h *Harness) FailNext(bolt string, times int) {
	h.test.Helper()
	h.check(h.harness.FailNext(bolt, times))
}

// Restart takes a checkpoint, kills all tasks, and starts new ones from the checkpoint.
func (h *Harness) Restart() {
	h.test.Helper()
	h.check(h.harness.Restart(h.test.Context()))
}

// Finish ends the input of the named spouts, or of all. After the last one, all windows close, all timers fire, and the components
// are closed. The results can still be read.
func (h *Harness) Finish(spouts ...string) {
	h.test.Helper()
	for _, spout := range orAll(spouts) {
		h.check(h.harness.Finish(h.test.Context(), spout))
	}
}

// Emitted returns what a component has emitted on its default stream since the start or Clear, in order within each task.
func (h *Harness) Emitted(component string) []gstorm.Values {
	h.test.Helper()
	return h.EmittedOn(component, gstorm.DefaultStream)
}

// EmittedOn is Emitted for a named stream.
func (h *Harness) EmittedOn(component, stream string) []gstorm.Values {
	h.test.Helper()
	return h.values(h.harness.Emitted(component, stream))
}

// Received returns what a captured bolt has got since the start or Clear.
func (h *Harness) Received(bolt string) []gstorm.Values {
	h.test.Helper()
	return h.values(h.harness.Received(bolt))
}

// Table returns the current rows of a table: those that a sink holds, or those of a named step.
func (h *Harness) Table(component string) []gstorm.Values {
	h.test.Helper()
	return h.values(h.harness.Table(component))
}

func (h *Harness) values(tuples []gstorm.Tuple, err error) (all []gstorm.Values) {
	h.test.Helper()
	h.check(err)
	for i := range tuples {
		values, err := tuples[i].Decode()
		h.check(err)
		all = append(all, values)
	}
	return all
}

// Clear forgets the tuples that were emitted and received so far.
func (h *Harness) Clear() { h.harness.Clear() }

// State decodes a state of a bolt into what into points to, as json.Unmarshal does. It returns false if the key has no value. The key
// has the values of the fields by which the bolt is grouped.
func (h *Harness) State(into any, bolt, state string, key ...any) bool {
	h.test.Helper()
	text, err := h.harness.State(bolt, state, h.key(key))
	h.check(err)
	if text != nil {
		h.check(json.Unmarshal(text, into))
	}
	return text != nil
}

// Timers returns when the timers of a bolt's key are due, by their names.
func (h *Harness) Timers(bolt string, key ...any) map[string]time.Time {
	h.test.Helper()
	timers, err := h.harness.Timers(bolt, h.key(key))
	h.check(err)
	return timers
}

func (h *Harness) key(values []any) (key []json.RawMessage) {
	h.test.Helper()
	for _, value := range values {
		text, err := json.Marshal(value)
		h.check(err)
		key = append(key, text)
	}
	return key
}

// ComponentError is an error that a component has reported.
type ComponentError struct {
	Component string
	Message   string
	File      string // "": the position is not known
	Line      int
}

// Errors returns all errors of components, the oldest first.
func (h *Harness) Errors() (all []ComponentError) {
	for _, e := range h.harness.Errors() {
		all = append(all, ComponentError{e.Component, e.Reason, e.File, e.Line})
	}
	return all
}

// DeadLetter is a tuple that a component has given up.
type DeadLetter struct {
	Component string
	Values    gstorm.Values // as decoded from JSON
	Failures  int
	Reason    string // of the last failure
}

// DeadLetters returns all dead letters, the oldest first.
func (h *Harness) DeadLetters() (all []DeadLetter) {
	h.test.Helper()
	letters := h.harness.DeadLetters()
	for i := range letters {
		l := &letters[i]
		values, err := (&gstorm.Tuple{Source: &gstorm.Source{}, JSON: l.Values}).Decode()
		h.check(err)
		all = append(all, DeadLetter{l.Component, values, int(l.Failures), l.Cause.Reason})
	}
	return all
}
