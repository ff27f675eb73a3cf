package host_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/builtin"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/host"
	"github.com/gstorm/gstorm/host/hosttest"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/spill/spilltest"
	"github.com/gstorm/gstorm/internal/testkit/cases"
	"github.com/gstorm/gstorm/state"
)

// reminder has two timers of the same time for each key, and no other state.
type reminder struct{}

func (reminder) Execute(_ context.Context, _ *gstorm.Tuple, out *gstorm.Collector) error {
	gstorm.Timer{Name: "b"}.Set(out, time.Hour)
	gstorm.Timer{Name: "a"}.Set(out, time.Hour)
	return nil
}

// ExecuteTimer implements gstorm.TimerBolt.
func (reminder) ExecuteTimer(_ context.Context, name string, key gstorm.Values, out *gstorm.Collector) error {
	out.Emit(key[0], name)
	return nil
}

// resultCommits call cut after each checkpoint that has results.
type resultCommits struct {
	hosttest.Commits
	cut func()
}

func (c *resultCommits) Commit(number uint64, changes []state.Change) error {
	err := c.Commits.Commit(number, changes)
	if slices.ContainsFunc(changes, func(change state.Change) bool { return change.State == "results" }) {
		c.cut()
	}
	return err
}

// keyedWorker returns a worker whose bolt "results" stores what another bolt emits for each key.
func keyedWorker(t *testing.T, bolt func() gstorm.Bolt, config gstorm.Config, tasks int, commits host.Commits, disk *spilltest.Store) *host.Worker {
	results := gstorm.State[string]{Name: "results"}
	b := gstorm.NewBuilder("spill").Set(gstorm.CommitEvery, 0.05).Set(gstorm.TopologyReceiveBuffer, 64)
	b.Spout("keys", func() gstorm.Spout { return &roundsSpout{} }).Output("default", "key", "round").EventTime("round", 0).Set(gstorm.TimeFormat, "seconds")
	tested := b.Bolt("tested", bolt).Parallelism(tasks).Output("default", "key", "result").From("keys", "", gstorm.FieldsGrouping, "key")
	if _, hasTimers := bolt().(gstorm.TimerBolt); hasTimers {
		tested.Timers()
	}
	for name, value := range config {
		tested.Set(name, value)
	}
	b.BoltFunc("results", func(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
		time.Sleep(time.Millisecond) // a slow consumer in virtual time, so that checkpoints are due between the results
		result, err := t.Value("result")
		results.Set(out, fmt.Sprint(results.Get(out), result, ";"))
		return err
	}).State(results).From("tested", "", gstorm.FieldsGrouping, "key")
	p, err := plan.Build(b.Topology(), "", nil)
	if err != nil {
		t.Fatal(err)
	}
	w, err := host.New(host.Options{Plan: p, Logger: slog.New(slog.DiscardHandler), Commits: commits, Spill: disk.Options(100_000)})
	if err != nil {
		t.Fatal(err)
	}
	return w
}

// All keys are due at once. Runs end by a broken disk or are aborted between the results, and resume with other numbers of tasks.
func TestSpilledKeysAreDueOverManyCheckpoints(t *testing.T) {
	cases.Heavy(t)
	type object = map[string]any
	for _, c := range []struct {
		name    string
		options object
		want    string
	}{
		{"timers", nil, `"a;b;"`},
		{"count", object{"by": "key", "every": 3600}, `"4;"`},
		{"once", object{"by": "key", "within": 1.5}, `"0;2;"`},
		{"match", object{"by": "key", "within": 60, "sides": []any{"keys"}, "fields": []any{object{"key": "a.key"}, object{"result": "a.round"}},
			"steps": []any{object{"name": "a"}, object{"not": true, "for": 60}}}, `"3;"`},
	} {
		synctest.Test(t, func(t *testing.T) {
			bolt, config := func() gstorm.Bolt { return reminder{} }, gstorm.Config{}
			if c.options != nil {
				all := builtin.All()
				definition := all[slices.IndexFunc(all, func(d catalog.Definition) bool { return d.Name == c.name })]
				made, err := definition.Build(c.options, []gstorm.Fields{{"key", "round"}})
				if err != nil {
					t.Fatal(err)
				}
				bolt, config = made.NewBolt, made.Config
			}
			commits, broken := &resultCommits{cut: func() {}}, new(spilltest.Store)
			broken.Break(syscall.EIO)
			err := keyedWorker(t, bolt, config, 2, commits, broken).Run(t.Context())
			if !errors.Is(err, syscall.EIO) {
				t.Fatalf("%s: the run with a broken disk has ended with %v", c.name, err)
			}
			runs := 0
			for err = host.ErrCut; errors.Is(err, host.ErrCut); runs++ {
				ctx, cancel := context.WithCancel(t.Context())
				commits.cut = func() {}
				if runs < 3 {
					commits.cut = cancel
				}
				err = keyedWorker(t, bolt, config, 1+runs%3, commits, new(spilltest.Store)).Run(ctx)
				cancel()
			}
			got := commits.Values("results", "results")
			if err != nil || runs < 4 || len(got) != spillKeys {
				t.Errorf("%s: %d keys have results after %d runs: %v", c.name, len(got), runs, err)
			}
			for key, value := range got {
				if value != c.want {
					t.Fatalf("%s: %s has the results %s, want %s", c.name, key, value, c.want)
				}
			}
		})
	}
}
