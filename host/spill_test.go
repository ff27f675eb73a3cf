package host_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host"
	"github.com/gstorm/gstorm/host/hosttest"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/spill/spilltest"
	"github.com/gstorm/gstorm/internal/testkit/cases"
	"github.com/gstorm/gstorm/state"
	windows "github.com/gstorm/gstorm/stream/window"
)

const spillKeys, spillRounds = 2000, 4

// roundsSpout emits all keys in each round, and can go back.
type roundsSpout struct{ next int }

func (s *roundsSpout) Next(_ context.Context, out *gstorm.SpoutCollector) error {
	if s.next == spillKeys*spillRounds {
		return gstorm.ErrFinished
	}
	if s.next%100 == 0 {
		time.Sleep(10 * time.Millisecond) // of the virtual clock, so that checkpoints are taken
	}
	out.Emit(s.next%spillKeys, s.next/spillKeys)
	s.next++
	return nil
}

func (s *roundsSpout) Positions() (map[string]json.RawMessage, error) {
	return map[string]json.RawMessage{"next": strconv.AppendInt(nil, int64(s.next), 10)}, nil
}

func (s *roundsSpout) Seek(at map[string]json.RawMessage) error {
	return json.Unmarshal(at["next"], &s.next)
}

// spillRun is a topology whose bolt appends to a string of each key, with a budget for a few keys.
type spillRun struct {
	*testing.T
	commits     host.Commits
	concurrency int
	store       *spilltest.Store
	handled     atomic.Int64

	mu  sync.Mutex // guards log
	log strings.Builder
}

func (r *spillRun) Write(p []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.log.Write(p)
}

// start runs the topology with an empty store.
func (r *spillRun) start(ctx context.Context, budget int64) <-chan error {
	seen := gstorm.State[string]{Name: "seen"}
	b := gstorm.NewBuilder("spill").Set(gstorm.CommitEvery, 0.05)
	b.Spout("keys", func() gstorm.Spout { return &roundsSpout{} }).Output("default", "key", "round")
	b.BoltFunc("append", func(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
		round, err := t.Int("round")
		before := seen.Get(out)
		if len(before) != 1000*int(round) {
			r.Errorf("round %d finds %d bytes", round, len(before))
		}
		seen.Set(out, before+strings.Repeat("x", 1000))
		r.handled.Add(1)
		return err
	}).Parallelism(3).Concurrency(max(r.concurrency, 1)).State(seen).From("keys", "", gstorm.FieldsGrouping, "key")
	p, err := plan.Build(b.Topology(), "", nil)
	if err != nil {
		r.Fatal(err)
	}
	r.store = &spilltest.Store{}
	w, err := host.New(host.Options{Plan: p, Logger: slog.New(slog.NewTextHandler(r, nil)), Commits: r.commits, Spill: r.store.Options(budget)})
	if err != nil {
		r.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- w.Run(ctx) }()
	return ended
}

// awaitSpilled waits until the disk has a value.
func (r *spillRun) awaitSpilled() {
	for keys := 0; keys == 0; keys, _, _ = r.store.Counts() {
		time.Sleep(time.Millisecond)
	}
}

// finishes checks the end of a run, and the checkpoint.
func (r *spillRun) finishes(ended <-chan error) {
	r.Helper()
	if err := <-ended; err != nil {
		r.Fatal(err)
	}
	commits, ok := r.commits.(*hosttest.Commits)
	if !ok {
		return
	}
	values := commits.Values("append", "seen")
	for key, value := range values {
		if len(value) != 1000*spillRounds+2 {
			r.Fatalf("%s has %d bytes", key, len(value))
		}
	}
	if len(values) != spillKeys {
		r.Errorf("the checkpoint has %d keys", len(values))
	}
}

func TestSpilledStateIsExactAcrossRestarts(t *testing.T) {
	cases.Heavy(t)
	for _, concurrency := range []int{1, 4} {
		synctest.Test(t, func(t *testing.T) {
			r := &spillRun{T: t, commits: &hosttest.Commits{}, concurrency: concurrency}
			for range 3 {
				ctx, cancel := context.WithTimeout(t.Context(), 220*time.Millisecond)
				<-r.start(ctx, 100_000)
				cancel()
			}
			r.finishes(r.start(t.Context(), 100_000))
			if _, reads, _ := r.store.Counts(); reads == 0 {
				t.Error("no value was read from disk")
			}
		})
	}
}

func TestStateSpillsWithoutCheckpoints(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &spillRun{T: t}
		r.finishes(r.start(t.Context(), 100_000))
		if keys, _, _ := r.store.Counts(); keys < spillKeys*9/10 || r.handled.Load() != spillKeys*spillRounds {
			t.Errorf("%d keys have spilled, and %d tuples were handled", keys, r.handled.Load())
		}
	})
}

func TestStateThatFitsDoesNotOpenTheStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &spillRun{T: t, commits: &hosttest.Commits{}}
		r.finishes(r.start(t.Context(), 100<<20))
		if _, _, writes := r.store.Counts(); writes > 0 || strings.Contains(r.log.String(), "spill to disk") {
			t.Errorf("%d writes, and the log:\n%s", writes, &r.log)
		}
	})
}

func TestAFullSpillDiskIsBackpressure(t *testing.T) {
	cases.Heavy(t)
	synctest.Test(t, func(t *testing.T) {
		r := &spillRun{T: t, commits: &hosttest.Commits{}}
		ended := r.start(t.Context(), 100_000)
		r.awaitSpilled()
		r.store.Fill(syscall.ENOSPC)
		time.Sleep(time.Second)
		before := r.handled.Load()
		if time.Sleep(time.Minute); r.handled.Load() != before || before == spillKeys*spillRounds {
			t.Errorf("%d tuples were handled, and then %d", before, r.handled.Load())
		}
		r.store.Fill(nil)
		r.finishes(ended)
		if n := strings.Count(r.log.String(), "no space left on device"); n != 1 {
			t.Errorf("the log names the full disk %d times:\n%s", n, &r.log)
		}
	})
}

func TestChangesThatCannotBeCheckpointedAreBackpressure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var full atomic.Bool
		full.Store(true)
		r := &spillRun{T: t, commits: &hosttest.Commits{Full: full.Load}}
		ended := r.start(t.Context(), 100_000)
		if time.Sleep(time.Minute); r.handled.Load() > 2*spillKeys {
			t.Errorf("%d tuples were handled", r.handled.Load())
		}
		full.Store(false)
		r.finishes(ended)
	})
}

func TestAnUnreadableSpillDiskEndsTheRunAndLosesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &spillRun{T: t, commits: &hosttest.Commits{}}
		ended := r.start(t.Context(), 100_000)
		r.awaitSpilled()
		r.store.Break(syscall.EIO)
		if err := <-ended; !errors.Is(err, syscall.EIO) {
			t.Errorf("the run has ended with %v", err)
		}
		r.finishes(r.start(t.Context(), 100_000))
	})
}

// deletingCommits note how many groups of windows a checkpoint has deleted at most, and call cut after each one that deletes any.
type deletingCommits struct {
	hosttest.Commits
	most int
	cut  func()
}

func (c *deletingCommits) Commit(number uint64, changes []state.Change) error {
	deleted := 0
	for _, change := range changes {
		if change.Component == "windows" && change.State == "" && change.Value == nil {
			deleted++
		}
	}
	err := c.Commits.Commit(number, changes)
	if c.most = max(c.most, deleted); deleted > 0 {
		c.cut()
	}
	return err
}

// Runs are aborted while a window closes, at a watermark or at the end of the input. Each key still gets one result for each window.
func TestASpilledWindowClosesOverManyCheckpoints(t *testing.T) {
	cases.Heavy(t)
	for _, options := range []map[string]any{{"length": 3600}, {"gap": 3600}, {"length": spillRounds - 1}, {"length": 3600, "slide": 1800}, {"length": 3600, "slide": 1200}} {
		synctest.Test(t, func(t *testing.T) {
			options["by"], options["fields"] = "key", []any{map[string]any{"n": "count()"}}
			definition := windows.Definition()
			made, err := definition.Build(options, []gstorm.Fields{{"key", "round"}})
			if err != nil {
				t.Fatal(err)
			}
			commits, counts := &deletingCommits{}, gstorm.State[string]{Name: "counts"}
			runs, scales := 0, options["slide"] == 1200 // its last run has several tasks, which emit the rest at once
			for err = host.ErrCut; errors.Is(err, host.ErrCut); runs++ {
				tasks := 1 + runs%3
				if options["slide"] != nil && (runs < 4 || !scales) { // only a single task stops within these
					tasks = 1
				}
				b := gstorm.NewBuilder("spill").Set(gstorm.CommitEvery, 0.05).Set(gstorm.TopologyReceiveBuffer, 64)
				b.Spout("keys", func() gstorm.Spout { return &roundsSpout{} }).Output("default", "key", "round").EventTime("round", 0).Set(gstorm.TimeFormat, "seconds")
				b.Bolt("windows", made.NewBolt).Parallelism(tasks).Output("default", "key", "window_start", "window_end", "n").
					Set(gstorm.ToldTime, true).From("keys", "", gstorm.FieldsGrouping, "key")
				b.BoltFunc("results", func(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
					time.Sleep(time.Millisecond) // a slow consumer in virtual time, so that checkpoints are due while the window closes
					counts.Set(out, fmt.Sprint(counts.Get(out), t.Values[3], ";"))
					return nil
				}).State(counts).From("windows", "", gstorm.FieldsGrouping, "key")
				p, wrong := plan.Build(b.Topology(), "", nil)
				if wrong != nil {
					t.Fatal(wrong)
				}
				w, wrong := host.New(host.Options{Plan: p, Logger: slog.New(slog.DiscardHandler), Commits: commits, Spill: new(spilltest.Store).Options(100_000)})
				if wrong != nil {
					t.Fatal(wrong)
				}
				ctx, cancel := context.WithCancel(t.Context())
				if commits.cut = cancel; runs >= 4 {
					commits.cut = func() {}
				}
				err = w.Run(ctx)
				cancel()
			}
			if err != nil || runs < 5 || commits.most > spillKeys/2 && !scales {
				t.Errorf("%v: %d runs, and a checkpoint has deleted %d groups: %v", options, runs, commits.most, err)
			}
			want := `"4;"`
			if options["length"] == spillRounds-1 {
				want = `"3;1;"`
			} else if slide, ok := options["slide"].(int); ok {
				want = `"` + strings.Repeat("4;", 3600/slide) + `"`
			}
			got := commits.Values("results", "counts")
			for key, value := range got {
				if value != want {
					t.Fatalf("%v: %s has the results %s, want %s", options, key, value, want)
				}
			}
			if len(got) != spillKeys {
				t.Errorf("%v: %d keys have results", options, len(got))
			}
		})
	}
}
