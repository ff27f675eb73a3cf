package host_test

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host"
	"github.com/gstorm/gstorm/host/child"
	"github.com/gstorm/gstorm/host/hosttest"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/spill"
)

// withChildren returns a worker whose processes are in memory.
func withChildren(t *testing.T, b *gstorm.Builder, starter host.Starter) *host.Worker {
	t.Helper()
	p, err := plan.Build(b.Topology(), "", nil)
	if err != nil {
		t.Fatal(err)
	}
	w, err := host.New(host.Options{
		Plan: p, Starter: starter, Logger: slog.New(slog.DiscardHandler),
		Launch: func(c *plan.Component) (host.Launch, error) { return host.Launch{Command: []string{c.ID}}, nil },
	})
	if err != nil {
		t.Fatal(err)
	}
	return w
}

// keeping runs a bolt, task 1, that gets a tuple every 100 ms of the virtual clock and answers none.
func keeping(t *testing.T, b *gstorm.Builder, starter *hosttest.Starter, tuples int) *host.Worker {
	t.Helper()
	b.ShellSpout("spout", "spout").Output("default", "n")
	b.ShellBolt("bolt", "bolt").Output("default", "n").From("spout", "", gstorm.Shuffle)
	w, ended := withChildren(t, b, starter), make(chan struct{})
	go func() {
		defer close(ended)
		_ = w.Run(t.Context()) // the end of the test cancels it
	}()
	t.Cleanup(func() { <-ended })
	for n := range tuples {
		time.Sleep(100 * time.Millisecond) // on the virtual clock
		starter.Process(2).Say(fmt.Sprintf(`{"command":"emit","id":%d,"tuple":[1],"need_task_ids":false}`, n))
	}
	return w
}

func TestABoltIsBusyOnlyInItsHandlers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		starter := &hosttest.Starter{Classic: true}
		w := keeping(t, gstorm.NewBuilder("busy"), starter, 200)
		if busy := taskOf(w, "bolt").Busy; busy > 1.5 {
			t.Errorf("it only keeps its tuples, and was busy for %.1f of 20 s", busy)
		}
		starter.Process(1).Mute()
		starter.Process(2).Say(`{"command":"emit","tuple":[1],"need_task_ids":false}`)
		time.Sleep(5 * time.Second) // on the virtual clock
		if busy := taskOf(w, "bolt").Busy; busy < 5 {
			t.Errorf("a handler has run for 5 s, and it was busy for %.1f", busy)
		}
	})
}

func TestASetTimeoutAppliesAlsoIfItIsTheDefault(t *testing.T) {
	for _, set := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			b := gstorm.NewBuilder("batches")
			if set {
				b.Set(gstorm.TopologyMessageTimeout, 30)
			}
			w := keeping(t, b, &hosttest.Starter{Batches: true}, 1)
			time.Sleep(40 * time.Second) // on the virtual clock
			if trees := w.Snapshot().Trees; (trees.TimedOut > 0) != set {
				t.Errorf("set: %t, trees: %+v", set, trees)
			}
		})
	}
}

const lastComputation = 5 * time.Minute

// slowEngine stands for a built-in bolt with much to compute at its end.
type slowEngine struct {
	gstorm.BoltFunc
	spill.Keeper
}

func (slowEngine) Close(ctx context.Context, out *gstorm.Collector) error {
	err := takes(ctx, lastComputation)
	if err == nil {
		out.Emit(1)
	}
	return err
}

// slowClosers starts processes that emit long after the end of their input, and use a core meanwhile or not.
type slowClosers struct {
	hosttest.Starter
	computes bool
}

type slowCloser struct {
	*hosttest.Process
	computes bool
	began    time.Time
}

func (s *slowClosers) Start(ctx context.Context, spec child.Spec) (host.Process, error) {
	p, err := s.Starter.Start(ctx, spec)
	return slowCloser{p.(*hosttest.Process), s.computes, time.Now()}, err
}

func (p slowCloser) CPUTime() (child.CPUTime, bool) {
	return child.CPUTime{Used: time.Since(p.began) / 10, Queued: time.Since(p.began) * 9 / 10}, p.computes
}

func (p slowCloser) CloseInput() error {
	p.Mute()
	time.AfterFunc(lastComputation, func() {
		p.Say(`{"command":"emit","tuple":[1],"need_task_ids":false}`)
		p.Die(child.Death{})
	})
	return p.Process.CloseInput()
}

func TestOnlyTheEndOfTheInputWaitsForALastComputation(t *testing.T) {
	for name, test := range map[string]struct {
		process, computes, signal bool
		results                   int
	}{
		"built-in":           {results: 1},
		"built-in, signal":   {signal: true},
		"process":            {process: true, computes: true, results: 1},
		"process, signal":    {process: true, computes: true, signal: true},
		"process that waits": {process: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			b, results := gstorm.NewBuilder("last"), 0
			b.Spout("numbers", func() gstorm.Spout { return &span{} }).Output("default", "at", "n")
			if test.process {
				b.ShellBolt("slow", "slow").Output("default", "n").From("numbers", "", gstorm.Global)
			} else {
				b.Bolt("slow", func() gstorm.Bolt { return slowEngine{BoltFunc: ignore} }).Output("default", "n").From("numbers", "", gstorm.Global)
			}
			b.BoltFunc("results", func(context.Context, *gstorm.Tuple, *gstorm.Collector) error {
				results++
				return nil
			}).From("slow", "", gstorm.Global)
			w := withChildren(t, b, &slowClosers{computes: test.computes})
			if test.signal {
				time.AfterFunc(time.Minute, func() { w.Drain("told to terminate") })
			}
			if err := w.Run(t.Context()); results != test.results || results == 1 && err != nil {
				t.Errorf("%s: %d results: %v", name, results, err)
			}
		})
	}
}

func taskOf(w *host.Worker, component string) stats.Task {
	tasks := w.Snapshot().Tasks
	return tasks[slices.IndexFunc(tasks, func(t stats.Task) bool { return t.Component == component })]
}

// ackOfSecond acks a bolt's second tuple, which follows a heartbeat.
const ackOfSecond = `{"command":"ack","id":"3"}`

func TestASkippedTupleTimesOutBesideState(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, starter := gstorm.NewBuilder("skips"), &hosttest.Starter{Classic: true}
		b.BoltFunc("total", ignore).State(gstorm.State[int]{Name: "n"}).From("bolt", "", gstorm.Global)
		w := keeping(t, b, starter, 3)
		synctest.Wait()
		starter.Process(1).Say(ackOfSecond)
		time.Sleep(40 * time.Second)                                                // on the virtual clock
		if trees := w.Snapshot().Trees; trees.TimedOut != 1 || trees.Pending != 1 { // the last one may be in a batch
			t.Errorf("%+v", trees)
		}
	})
}

func TestASkippedTupleIsRedeliveredUnlessItsBoltAcksLate(t *testing.T) {
	for late, want := range map[bool]uint64{false: 4, true: 3} {
		synctest.Test(t, func(t *testing.T) {
			b, starter := gstorm.NewBuilder("skips"), &hosttest.Starter{Classic: true}
			b.BoltFunc("total", ignore).State(gstorm.State[int]{Name: "n"}).From("spout", "", gstorm.Global)
			w := keeping(t, b, starter, 1)
			time.Sleep(100 * time.Millisecond) // on the virtual clock
			if !late {
				starter.Process(1).Answer("", []string{ackOfSecond})
			}
			starter.Process(2).Say(`{"command":"emit","id":1,"tuple":[1],"need_task_ids":false}`)
			synctest.Wait()
			starter.Process(1).Answer("", nil)
			starter.Process(2).Say(`{"command":"emit","id":2,"tuple":[1],"need_task_ids":false}`)
			if late {
				time.Sleep(5 * time.Second) // on the virtual clock
				starter.Process(1).Say(ackOfSecond)
			}
			time.Sleep(40 * time.Second) // on the virtual clock
			if got := taskOf(w, "bolt").Executed; got != want {
				t.Errorf("late: %t, executed: %d", late, got)
			}
		})
	}
}

func TestAllOfALargeFlushIsRedelivered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const flushed = 20_000
		b, starter := gstorm.NewBuilder("flush"), &hosttest.Starter{Classic: true}
		b.ShellBolt("store", "store").From("bolt", "", gstorm.Global)
		b.BoltFunc("total", ignore).State(gstorm.State[int]{Name: "n"}).From("spout", "", gstorm.Global)
		w := keeping(t, b, starter, 1)
		for range flushed {
			starter.Process(1).Say(`{"command":"emit","tuple":[1],"need_task_ids":false}`)
		}
		time.Sleep(10 * time.Second) // on the virtual clock
		starter.Process(3).Die(child.Death{Signal: "SIGKILL"})
		time.Sleep(10 * time.Second) // on the virtual clock
		if got := taskOf(w, "store").Executed; got != 2*flushed {
			t.Errorf("the bolt has got %d tuples in both processes", got)
		}
	})
}
