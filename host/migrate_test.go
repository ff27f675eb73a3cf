package host_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host"
	"github.com/gstorm/gstorm/host/hosttest"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/testkit/cases"
	"github.com/gstorm/gstorm/state"
)

// versionedSums is a job whose bolt "add" declares states, and adds the numbers below each to the totals of their keys.
func versionedSums(each, tasks int, states ...gstorm.AnyState) *gstorm.Topology {
	b := gstorm.NewBuilder("sums")
	b.Spout("numbers", func() gstorm.Spout { return &span{to: each} }).Output("default", "at", "n")
	b.BoltFunc("key", keyOf).Output("default", "key", "n").From("numbers", "", gstorm.Shuffle)
	b.BoltFunc("add", addTo).State(states...).Parallelism(tasks).From("key", "", gstorm.FieldsGrouping, "key")
	return b.Topology()
}

// storeOf returns a checkpoint with values of the bolt "add".
func storeOf(t *testing.T, values ...state.Change) *hosttest.Commits {
	t.Helper()
	for i := range values {
		values[i].Component = "add"
	}
	store := &hosttest.Commits{}
	if err := store.Commit(1, values); err != nil {
		t.Fatal(err)
	}
	return store
}

// totalsOf returns a checkpoint in which the keys k0, k1 and so on have their number as their total.
func totalsOf(t *testing.T, keys int) *hosttest.Commits {
	var values []state.Change
	for i := range keys {
		values = append(values, state.Change{State: total.Name, Key: fmt.Sprintf(`["k%d"]`, i), Value: strconv.AppendInt(nil, int64(i), 10)})
	}
	return storeOf(t, values...)
}

func times(factor int64) func(int64) (int64, error) {
	return func(old int64) (int64, error) { return factor * old, nil }
}

func TestEachValueIsMigratedOnceWhicheverWorkerDies(t *testing.T) {
	cases.Heavy(t)
	const keys, each = 500, 2000
	store, want := totalsOf(t, keys), map[string]string{}
	for i := range keys {
		key := fmt.Sprintf(`["k%d"]`, i)
		want[key] = fmt.Sprint(int64(30*i) + sumsOf(each)[key])
	}
	l := newLeague(t, 3, store, func() *gstorm.Topology {
		return versionedSums(each, 4, gstorm.Versioned(total, 3, gstorm.MigrateFrom(1, times(10)), gstorm.MigrateFrom(2, times(3))))
	})
	l.lead(6, 30*time.Millisecond, func() bool { return store.Values("numbers", "")["0"] == strconv.Itoa(each) })
	l.drain(0, 0)
	if diff := cmp.Diff(want, store.Values("add", total.Name)); diff != "" || store.Values("add", state.Version)[`["total"]`] != "3" {
		t.Errorf("the versions are %v; totals, -want +got:\n%s", store.Values("add", state.Version), diff)
	}
}

// A slow migration is stopped, then cut, and then runs to its end, each time with another number of tasks.
func TestAnInterruptedMigrationStoresNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := totalsOf(t, 20)
		before := store.String()
		slow := gstorm.Versioned(total, 2, gstorm.MigrateFrom(1, func(old int64) (int64, error) {
			after(time.Hour)
			return -old, nil
		}))
		var log strings.Builder
		b := func(tasks int) *host.Worker { return loggingWorker(t, store, versionedSums(0, tasks, slow), &log, nil) }
		w := b(2)
		if err := runFor(t.Context(), w, 150*time.Minute, func(func()) { w.Drain("asked to") }); err != nil || store.String() != before {
			t.Errorf("the stopped run ends with %v and\n%s", err, store)
		}
		if err := runFor(t.Context(), b(3), 150*time.Minute, crash); !errors.Is(err, host.ErrCut) || store.String() != before {
			t.Errorf("the cut run ends with %v and\n%s", err, store)
		}
		if err := b(1).Run(t.Context()); err != nil || store.Values("add", total.Name)[`["k19"]`] != "-19" {
			t.Errorf("the last run ends with %v and\n%s", err, store)
		}
		if !strings.Contains(log.String(), "migrating the state: 7 of 20 values") {
			t.Error("the log has no progress")
		}
	})
}

func loggingWorker(t *testing.T, store host.Commits, topology *gstorm.Topology, log *strings.Builder, share *host.Share) *host.Worker {
	t.Helper()
	p, err := plan.Build(topology, "", gstorm.Config{})
	if err != nil {
		t.Fatal(err)
	}
	w, err := host.New(host.Options{Plan: p, Logger: slog.New(slog.NewTextHandler(log, nil)), Commits: store, Share: share})
	if err != nil {
		t.Fatal(err)
	}
	return w
}

func TestStateThatCanNotBeMigratedIsRefused(t *testing.T) {
	fails := func(old int64) (int64, error) {
		if old == 20 {
			return 0, errors.New("no such luck")
		}
		return old, nil
	}
	for want, declared := range map[string]gstorm.AnyState{
		`"total" is stored with version 2, but declared with version 1`:                                     total,
		`"total" is stored with version 2 and declared with version 4, but has no migration from version 3`: gstorm.Versioned(total, 4, gstorm.MigrateFrom(2, fails)),
		`"total" from version 3 to 4 failed for the key ["b"], and the stored state is unchanged: no such luck`: gstorm.Versioned(total, 4,
			gstorm.MigrateFrom(2, times(10)), gstorm.MigrateFrom(3, fails)),
		`is no string`: gstorm.Versioned(total, 3, gstorm.MigrateFrom(2, func(string) (int64, error) { return 0, nil })),
		`the result does not fit the state: 1.5 is no int64`: gstorm.Versioned(total, 3, gstorm.MigrateFrom(2, func(int) (float64, error) { return 1.5, nil })),
	} {
		store := storeOf(t, state.VersionChange("total", 2, 0),
			state.Change{State: "total", Key: `["a"]`, Value: json.RawMessage("1")}, state.Change{State: "total", Key: `["b"]`, Value: json.RawMessage("2")})
		err := newCommittingWorker(t, store, versionedSums(10, 2, declared)).Run(t.Context())
		if !errors.As(err, new(*host.FailedError)) || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "migrate_test.go:") || store.Number() != 1 {
			t.Errorf("the run ends with %v and checkpoint %d, want %q", err, store.Number(), want)
		}
	}
}

// A cluster would restart a worker that fails, or end the topology and delete its state if the failure were final.
func TestAWorkerOfAClusterReportsARefusalAndWaits(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	share := &host.Share{Tasks: []int{1, 2, 3}, Topology: "t-1", Self: transfer.Peer{Worker: 1, Life: "1"}, Listener: listener, Dial: dial, Stranger: func() {}}
	w := loggingWorker(t, totalsOf(t, 1), versionedSums(10, 1, gstorm.Versioned(total, 2)), new(strings.Builder), share)
	_, changed := w.Progress()
	ended := make(chan error)
	go func() { ended <- w.Run(t.Context()) }()
	<-changed
	if p, _ := w.Progress(); p.Ready || !strings.Contains(p.Refusal, "has no migration from version 1") {
		t.Errorf("its progress is %+v", p)
	}
	w.Drain("rolled back")
	if failed, ok := errors.AsType[*host.FailedError](<-ended); !ok || failed.Final {
		t.Errorf("it ends with %+v", failed)
	}
}

func TestAStateWithoutValuesTakesAnyVersion(t *testing.T) {
	var store hosttest.Commits
	for _, run := range []struct {
		version, numbers int
		stored           string
	}{{7, 0, "7"}, {1, 0, ""}, {5, 5, "5"}, {5, 10, "5"}} {
		err := newCommittingWorker(t, &store, versionedSums(run.numbers, 2, gstorm.Versioned(total, run.version))).Run(t.Context())
		if err != nil || store.Values("add", state.Version)[`["total"]`] != run.stored {
			t.Fatalf("version %d ends with %v and\n%s", run.version, err, &store)
		}
	}
	checkTotals(t, &store, 10)
}

// Values keep their time of writing, so they expire as they would have. Those that have expired must not outlive their version.
func TestMigrationsChangeTheFormOfAState(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		recent, old := time.Now().Add(-time.Minute).UnixMilli(), time.Now().Add(-2*time.Hour).UnixMilli()
		store := storeOf(t, state.Change{State: "s", Key: `["a"]`, Value: json.RawMessage("3"), Written: recent},
			state.Change{State: "s", Key: `["expired"]`, Value: json.RawMessage("1"), Written: old})
		list, plain := gstorm.ListState[int]{Name: "s", TTL: time.Hour}, gstorm.State[string]{Name: "s", TTL: time.Hour}
		for _, step := range []struct {
			declared gstorm.AnyState
			want     string
		}{
			{gstorm.Versioned(list, 2, gstorm.MigrateFrom(1, func(n int) ([]int, error) { return []int{n, 2, 1}, nil })), `["a"]=[3,2,1]`},
			{gstorm.Versioned(list, 3, gstorm.MigrateFrom(2, func(all []int) ([]int, error) { return all[1:], nil })), `["a"]=[2,1]`},
			{gstorm.Versioned(plain, 4, gstorm.MigrateFrom(3, func(all []int) (string, error) { return fmt.Sprint(all), nil })), `["a"]="[2 1]"`},
			{gstorm.Versioned(gstorm.SetState[string]{Name: "s"}, 4), "can't be one"}, // a conversion without a new version stays strict
			{gstorm.Versioned(plain, 5, gstorm.MigrateFrom(4, func(string) (*string, error) { return nil, nil })), ""},
		} {
			if got := valuesAfterRun(t.Context(), store, versionedSums(0, 2, step.declared), recent); got != step.want && (step.want == "" || !strings.Contains(got, " "+step.want)) {
				t.Errorf("the state is %s, want %s", got, step.want)
			}
		}
	})
}

// valuesAfterRun returns the values of the state s after a run, or the error of the run. All must have one time of writing.
func valuesAfterRun(ctx context.Context, store *hosttest.Commits, topology *gstorm.Topology, written int64) (text string) {
	p, err := plan.Build(topology, "", gstorm.Config{})
	if err != nil {
		return err.Error()
	}
	w, err := host.New(host.Options{Plan: p, Logger: slog.New(slog.DiscardHandler), Commits: store})
	if err != nil {
		return err.Error()
	}
	var all state.Assembler
	add := func(c *state.Change) error {
		if c.State == "s" {
			text += fmt.Sprintf("%s=%s", c.Key, c.Value)
			if c.Written != written {
				return fmt.Errorf("%s was written at %d", text, c.Written)
			}
		}
		return nil
	}
	ran := w.Run(ctx)
	_, err = store.Load(func(c *state.Change) error {
		if all.Add(c) {
			return nil
		}
		return add(c)
	})
	if err := errors.Join(ran, err, all.Each(add)); err != nil {
		return err.Error()
	}
	return text
}
