package gstormtest

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/testkit/seed"
)

var (
	noon  = time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	sum   = gstorm.State[int]{Name: "sum", TTL: 100 * time.Second}
	quiet = gstorm.Timer{Name: "quiet"}
)

// tally sums by user, and reports a user who has been quiet for a minute.
type tally struct{ calls int }

func (b *tally) Execute(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
	n, err := t.Int("n")
	b.calls++
	sum.Set(out, sum.Get(out)+int(n))
	quiet.Set(out, time.Minute)
	out.Emit(sum.Get(out), b.calls)
	if n < 0 {
		panic("a negative number")
	}
	return err
}

func (b *tally) ExecuteTimer(_ context.Context, name string, _ gstorm.Values, out *gstorm.Collector) error {
	out.Emit(sum.Get(out), name)
	return nil
}

func source(b *gstorm.Builder, id string) *gstorm.Declarer {
	return b.SpoutFunc(id, func(context.Context, *gstorm.SpoutCollector) error { return errors.New("the spout must not run") }).Output("default", "user", "n", "at")
}

func tallies() *gstorm.Topology {
	b := gstorm.NewBuilder("t")
	source(b, "events")
	b.Bolt("tally", func() gstorm.Bolt { return &tally{} }).From("events", "", gstorm.FieldsGrouping, "user").State(sum).Timers().Output("default", "sum", "calls").Parallelism(2)
	b.WriterFunc("save", func(context.Context, gstorm.Commit, []*gstorm.Tuple) error {
		return errors.New("the sink must not run")
	}).From("tally", "", gstorm.Shuffle)
	return b.Topology()
}

// windows sums the tuples of spouts by user and minute.
func windows(eventTime bool, spouts ...string) *gstorm.Topology {
	b := gstorm.NewBuilder("t")
	if eventTime {
		b.Set(gstorm.TimeField, "at").Set(gstorm.TimeLag, 10)
	}
	sums := b.BuiltinBolt("sums", "window", map[string]any{"length": 60, "by": "user", "fields": []any{map[string]any{"n": "sum(n)"}}}).Parallelism(2)
	for _, id := range spouts {
		source(b, id)
		sums.From(id, "", gstorm.FieldsGrouping, "user")
	}
	b.BuiltinBolt("all", "window", map[string]any{"length": 60, "fields": []any{map[string]any{"n": "sum(n)"}}}).From("sums", "", gstorm.Global)
	b.BuiltinBolt("late", "log", nil).From("sums", "late", gstorm.Shuffle)
	return b.Topology()
}

func expect(t *testing.T, got any, want string) {
	t.Helper()
	if text := fmt.Sprint(got); text != want {
		t.Errorf("got %s, want %s", text, want)
	}
}

func totals(h *Harness) (list []any) {
	for _, values := range h.Emitted("all") {
		list = append(list, values[len(values)-1])
	}
	return list
}

func TestTimersAndTTLsFollowTheClockInOrder(t *testing.T) {
	h := Start(t, tallies(), Options{Start: noon})
	h.Send("events", gstorm.Values{"a", 2, 0})
	h.AdvanceClock(time.Minute - time.Millisecond)
	expect(t, h.Timers("tally", "a"), "map[quiet:2026-01-01 12:01:00 +0000 UTC]")
	h.AdvanceClock(time.Millisecond)
	expect(t, h.Received("save"), "[[2 1] [2 quiet]]")
	h.Clear()
	h.Send("events", gstorm.Values{"a", 1, 0})
	h.AdvanceClock(30 * 24 * time.Hour)
	expect(t, h.Emitted("tally"), "[[3 2] [3 quiet]]")
	expect(t, h.State(new(int), "tally", "sum", "a"), "false")
}

func TestARestartKeepsStateAndLosesMemory(t *testing.T) {
	h := Start(t, tallies(), Options{})
	h.Send("events", gstorm.Values{"a", 2, 0})
	h.Restart()
	h.Send("events", gstorm.Values{"a", 3, 0})
	h.Finish()
	var stored int
	h.State(&stored, "tally", "sum", "a")
	expect(t, []any{h.Emitted("tally"), stored}, "[[[2 1] [5 1] [5 quiet]] 5]")
}

func TestAFailedTupleBlocksItsKeyUntilItIsRedeliveredOrDead(t *testing.T) {
	h := Start(t, tallies(), Options{Config: gstorm.Config{gstorm.RetryMax: 3}, AllowErrors: true})
	h.FailNext("tally", 2)
	h.Send("events", gstorm.Values{"a", 1, 0}, gstorm.Values{"a", -5, 0}, gstorm.Values{"a", 2, 0})
	h.AdvanceClock(299 * time.Millisecond)
	expect(t, h.Emitted("tally"), "[]")
	h.AdvanceClock(time.Second)
	expect(t, h.Emitted("tally"), "[[1 1] [3 5]]")
	letters, failures := h.DeadLetters(), h.Errors()
	if len(letters) != 1 || len(failures) != 3 || !strings.HasSuffix(failures[0].File, "harness_test.go") {
		t.Fatalf("dead letters %v, errors %v", letters, failures)
	}
	expect(t, []any{letters[0].Values, letters[0].Failures}, "[[a -5 0] 3]")
}

func TestWindowsInProcessingTimeAndDedupe(t *testing.T) {
	topology := windows(false, "events")
	topology.Components = append(topology.Components, gstorm.Component{
		ID: "first", Kind: gstorm.BoltKind, Parallelism: 1, Inputs: []gstorm.Input{{From: "events", Grouping: gstorm.Shuffle}},
		Implementation: gstorm.Implementation{Type: gstorm.BuiltinImplementation, Name: "dedupe", Options: map[string]any{"by": "user", "within": 60}},
	})
	h := Start(t, topology, Options{})
	h.Send("events", gstorm.Values{"a", 1, 0})
	h.AdvanceClock(time.Minute - time.Millisecond)
	h.Send("events", gstorm.Values{"a", 2, 0})
	expect(t, totals(h), "[]")
	h.AdvanceClock(time.Millisecond)
	h.Send("events", gstorm.Values{"a", 4, 0})
	expect(t, []any{totals(h), h.Emitted("first")}, "[[3] [[a 1 0] [a 4 0]]]")
}

func TestTheWatermarkWaitsForEachSpoutUntilItIsIdleOrFinished(t *testing.T) {
	at := noon.Unix()
	for name, release := range map[string]func(*Harness){
		"advanced": func(h *Harness) { h.AdvanceWatermark(noon.Add(time.Minute), "b") },
		"finished": func(h *Harness) { h.Finish("b") },
		"idle":     func(h *Harness) { h.AdvanceClock(30 * time.Second) },
	} {
		t.Run(name, func(t *testing.T) {
			h := Start(t, windows(true, "a", "b"), Options{})
			h.Send("a", gstorm.Values{"x", 1, at}, gstorm.Values{"y", 2, at + 59}, gstorm.Values{"x", 4, at + 70})
			h.AdvanceClock(0)
			expect(t, totals(h), "[]")
			release(h)
			expect(t, totals(h), "[3]")
			h.Restart()
			h.Send("a", gstorm.Values{"x", 8, at + 1})
			expect(t, len(h.Received("late")), "1")
			h.Finish()
			expect(t, totals(h), "[3 4]")
		})
	}
}

// ticking counts ticks, and says when each came.
type ticking struct{ task *gstorm.TaskContext }

func (b *ticking) Open(_ context.Context, task *gstorm.TaskContext) error {
	b.task = task
	return nil
}

func (b *ticking) Execute(context.Context, *gstorm.Tuple, *gstorm.Collector) error { return nil }

func (b *ticking) Tick(_ context.Context, out *gstorm.Collector) error {
	out.Emit(b.task.Now().Sub(noon))
	return nil
}

func TestTicksComeAtTheirTimesAndSinksCanRun(t *testing.T) {
	b, written := gstorm.NewBuilder("t"), 0
	source(b, "events")
	b.Bolt("clock", func() gstorm.Bolt { return &ticking{} }).From("events", "", gstorm.Shuffle).Set(gstorm.TopologyTickFreq, 20).Output("default", "at")
	b.WriterFunc("save", func(_ context.Context, _ gstorm.Commit, tuples []*gstorm.Tuple) error {
		written += len(tuples)
		return nil
	}).From("events", "", gstorm.Shuffle)
	h := Start(t, b.Topology(), Options{Start: noon, Run: []string{"save"}})
	h.AdvanceClock(79 * time.Second)
	h.Send("events", slices.Repeat([]gstorm.Values{{"a", 1, 0}}, 5000)...)
	expect(t, []any{h.Emitted("clock"), written}, "[[[20s] [40s] [1m0s]] 5000]")
}

func TestStepsAndRestartsGiveTheResultsOfAWholeRun(t *testing.T) {
	random := seed.Rand(2)
	var tuples []gstorm.Values
	for i := range 3000 { // some are late; all are before 2000, where the clock of Complete begins
		tuples = append(tuples, gstorm.Values{fmt.Sprint(random.IntN(9)), random.IntN(100), 900_000_000 + i - random.IntN(25)})
	}
	h := Start(t, windows(true, "events"), Options{})
	for step := range slices.Chunk(tuples, 170) {
		if h.Send("events", step...); random.IntN(3) == 0 {
			h.Restart()
		}
	}
	h.Finish()
	whole := Complete(t, windows(true, "events"), map[string][]gstorm.Values{"events": tuples})
	sorted := func(all []gstorm.Values) (lines []string) {
		for _, values := range all {
			lines = append(lines, fmt.Sprint(values))
		}
		return slices.Sorted(slices.Values(lines))
	}
	for _, of := range [][2]string{{"sums", "default"}, {"sums", "late"}, {"all", "default"}} {
		if got, want := sorted(h.EmittedOn(of[0], of[1])), sorted(whole.On(of[0], of[1])); len(want) == 0 || !slices.Equal(got, want) {
			t.Errorf("%v: got %v, want %v", of, got, want)
		}
	}
}

// fatal is a test that notes why it has ended.
type fatal struct {
	testing.TB
	why string
}

func (f *fatal) Fatal(args ...any) {
	f.why = fmt.Sprint(args...)
	runtime.Goexit()
}

func TestMistakesEndTheTest(t *testing.T) {
	for want, do := range map[string]func(*Harness){
		`no component "taly", did you mean "tally"?`:   func(h *Harness) { h.Emitted("taly") },
		`no stream "other" (its streams: default)`:     func(h *Harness) { h.EmittedOn("tally", "other") },
		`no state "sums", did you mean "sum"?`:         func(h *Harness) { h.State(new(int), "tally", "sums", "a") },
		`no spout "tally" (its spouts: events)`:        func(h *Harness) { h.Send("tally") },
		`the key has 0 values`:                         func(h *Harness) { h.State(new(int), "tally", "sum") },
		`tuple 1 for spout "events" has 1 value`:       func(h *Harness) { h.Send("events", gstorm.Values{1}) },
		`"save" is captured, so it emits nothing`:      func(h *Harness) { h.Emitted("save") },
		`"tally" runs, so its input is not recorded`:   func(h *Harness) { h.Received("tally") },
		`no spout has an event time`:                   func(h *Harness) { h.AdvanceWatermark(noon) },
		`the clock can't go back`:                      func(h *Harness) { h.AdvanceClock(-time.Second) },
		`only bolts can fail tuples`:                   func(h *Harness) { h.FailNext("events", 1) },
		`the topology has ended`:                       func(h *Harness) { h.Finish(); h.Restart() },
		`harness_test.go:33: panic: a negative number`: func(h *Harness) { h.Send("events", gstorm.Values{"a", -1, 0}) },
	} {
		f, ended := &fatal{TB: t}, make(chan struct{})
		h := Start(f, tallies(), Options{})
		go func() {
			defer close(ended)
			do(h)
		}()
		if <-ended; !strings.Contains(f.why, want) {
			t.Errorf("got %q, want %q", f.why, want)
		}
	}
}

func TestAStepEndsWithTheDeferredResultsOfAQuery(t *testing.T) {
	b := gstorm.NewBuilder("t")
	source(b, "events")
	b.SQL("INSERT INTO sizes SELECT min(size) / 1 AS size FROM (SELECT count(*) OVER () AS size FROM events)")
	h := Start(t, b.Topology(), Options{})
	for _, want := range []string{"[300 update]", "[600 update]"} {
		h.Send("events", slices.Repeat([]gstorm.Values{{"a", 2, 0}}, 300)...)
		sizes := h.Emitted("sizes")
		expect(t, sizes[len(sizes)-1], want)
		h.AdvanceClock(365 * 24 * time.Hour)
	}
}
