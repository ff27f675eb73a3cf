package host_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/builtin"
	"github.com/gstorm/gstorm/host"
	"github.com/gstorm/gstorm/host/hosttest"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/testkit/cases"
)

const drainLimit = 30 * time.Second

// windowPerNumber returns a worker in which each number of a spout has a window of its own, and a function consumes the results.
func windowPerNumber(t *testing.T, store host.Commits, spout gstorm.Spout, consume gstorm.BoltFunc) *host.Worker {
	t.Helper()
	b := gstorm.NewBuilder("windows").Set(gstorm.TopologyReceiveBuffer, 256)
	b.Spout("numbers", func() gstorm.Spout { return spout }).Output("default", "at", "n").EventTime("at", 0)
	b.BuiltinBolt("windows", "window", map[string]any{"length": 86400, "by": "n", "fields": []any{map[string]any{"count": "count()"}}}).
		From("numbers", "", gstorm.FieldsGrouping, "n")
	b.BoltFunc("consumer", consume).From("windows", "", gstorm.Global)
	topology := b.Topology()
	topology.SettleBuiltins(builtin.All().Outline)
	p, err := plan.Build(topology, "", nil)
	if err != nil {
		t.Fatal(err)
	}
	w, err := host.New(host.Options{Plan: p, Logger: slog.New(slog.DiscardHandler), Builtin: builtin.All().New, Commits: store, DrainLimit: drainLimit})
	if err != nil {
		t.Fatal(err)
	}
	return w
}

// takes waits on the virtual clock, as a slow call does.
func takes(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func lostIn(w *host.Worker) int {
	s := w.Snapshot()
	return int(s.Lost())
}

// The results take four times as long as the drain limit and the message timeout. Each comes once.
func TestTheEndOfTheInputWaitsForASlowConsumer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const n = 600
		results := 0
		w := windowPerNumber(t, nil, &span{to: n}, func(ctx context.Context, _ *gstorm.Tuple, _ *gstorm.Collector) error {
			results++
			return takes(ctx, time.Second/5)
		})
		if err := w.Run(t.Context()); err != nil || results != n || lostIn(w) != 0 {
			t.Errorf("%d of %d results, %d lost: %v", results, n, lostIn(w), err)
		}
	})
}

// Whether the consumer hangs or a signal comes, the run ends soon after the limit, and what it aborts is counted.
func TestAbortedResultsAreCounted(t *testing.T) {
	for _, cause := range []string{"hang", "signal"} {
		t.Run(cause, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				const n = 3000
				var w *host.Worker
				var stopped time.Time
				handled := 0
				w = windowPerNumber(t, nil, &span{to: n}, func(ctx context.Context, _ *gstorm.Tuple, _ *gstorm.Collector) error {
					took := time.Second / 5
					if handled == 500 {
						if stopped = time.Now(); cause == "hang" {
							took = 24 * time.Hour
						} else {
							w.Drain("told to terminate")
						}
					}
					err := takes(ctx, took)
					if err == nil {
						handled++
					}
					return err
				})
				err := w.Run(t.Context())
				// The acks of the batch at work are not sent any more, so its handled tuples may count as lost too.
				if lost := lostIn(w); err == nil && cause == "hang" || handled == n || lost < n-handled || lost > n-handled+128 {
					t.Errorf("%d of %d results were handled, and %d lost: %v", handled, n, lost, err)
				}
				if took := time.Since(stopped); took > drainLimit*3/2 {
					t.Errorf("the run ended %v later", took)
				}
			})
		})
	}
}

// closing is a span that can't tell its offsets after Close, like a followed file. It never finishes.
type closing struct {
	span
	closed atomic.Bool
	atEnd  func()
}

func (s *closing) Next(ctx context.Context, out *gstorm.SpoutCollector) error {
	if errors.Is(s.span.Next(ctx, out), gstorm.ErrFinished) {
		s.atEnd()
	}
	return nil
}

func (s *closing) Positions() (map[string]json.RawMessage, error) {
	if s.closed.Load() {
		return nil, errors.New("file already closed")
	}
	return s.span.Positions()
}

func (s *closing) Close(context.Context, *gstorm.Collector) error {
	s.closed.Store(true)
	return nil
}

func ignore(context.Context, *gstorm.Tuple, *gstorm.Collector) error { return nil }

func TestTheLastCheckpointHasTheOffsetsOfAClosedSpout(t *testing.T) {
	store, spout := &hosttest.Commits{}, &closing{span: span{to: 100}}
	w := windowPerNumber(t, store, spout, ignore)
	spout.atEnd = func() { w.Drain("told to terminate") }
	if err := w.Run(t.Context()); err != nil || store.Values("numbers", "")["0"] != "100" {
		t.Errorf("%v, with the checkpoint\n%s", err, store)
	}
}

func TestACheckpointThatLacksSomethingIsNotWritten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // so that no checkpoint comes early, and carries the tuples
		ratio := gstorm.State[float64]{Name: "ratio"}
		b := gstorm.NewBuilder("ratios")
		b.Spout("numbers", func() gstorm.Spout { return &span{to: 100} }).Output("default", "at", "n")
		b.BoltFunc("ratios", func(_ context.Context, _ *gstorm.Tuple, out *gstorm.Collector) error {
			ratio.Set(out, math.NaN())
			return nil
		}).State(ratio).From("numbers", "", gstorm.FieldsGrouping, "n")
		withoutOffsets, stores := &closing{span: span{to: 100}, atEnd: func() {}}, [2]hosttest.Commits{}
		withoutOffsets.closed.Store(true)
		for i, test := range []struct {
			worker *host.Worker
			want   string
		}{
			{newCommittingWorker(t, &stores[0], b.Topology()), `bolt "ratios"`},
			{windowPerNumber(t, &stores[1], withoutOffsets, ignore), `spout "numbers"`},
		} {
			err := test.worker.Run(t.Context())
			if !strings.Contains(fmt.Sprint(err), test.want) || !strings.Contains(fmt.Sprint(err), "a checkpoint can't be taken") {
				t.Errorf("%v, want %s", err, test.want)
			}
			if offset := stores[i].Values("numbers", "")["0"]; offset != "" && offset != "0" {
				t.Errorf("the offset %s was stored without its state", offset)
			}
		}
	})
}

// interrupted is a span whose source is unreachable for an hour, after 50 numbers.
type interrupted struct {
	span
	since time.Time
}

func (s *interrupted) Reachable() bool { return s.since.IsZero() || time.Since(s.since) > time.Hour }

func (s *interrupted) Next(_ context.Context, out *gstorm.SpoutCollector) error {
	if s.next == 50 && s.since.IsZero() {
		s.since = time.Now()
	}
	switch {
	case s.next == s.to:
		return gstorm.ErrFinished
	case s.Reachable():
		out.Emit(86400-100+s.next, s.next) // shortly before the end of a window
		s.next++
	}
	return nil
}

func TestAnOutageMakesNoTupleLate(t *testing.T) {
	cases.Heavy(t)
	synctest.Test(t, func(t *testing.T) {
		results := 0
		w := windowPerNumber(t, nil, &interrupted{span: span{to: 100}}, func(context.Context, *gstorm.Tuple, *gstorm.Collector) error {
			results++
			return nil
		})
		if err := w.Run(t.Context()); err != nil || results != 100 || lostIn(w) != 0 {
			t.Errorf("%d results, %d lost: %v", results, lostIn(w), err)
		}
	})
}
