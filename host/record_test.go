package host_test

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/builtin"
	"github.com/gstorm/gstorm/host"
	"github.com/gstorm/gstorm/host/hosttest"
	"github.com/gstorm/gstorm/internal/load/savepoint"
	"github.com/gstorm/gstorm/internal/testkit/cases"
	"github.com/gstorm/gstorm/internal/value/badtuple"
	"github.com/gstorm/gstorm/state"
)

// recordedTarget is a database with a record. A batch whose tuples are all refused leaves none.
type recordedTarget struct {
	mu      sync.Mutex // guards all below
	name    string
	expires bool
	last    map[string]uint64
	rows    []int64
	refuses bool
	upAt    time.Time // it can't be reached before
	written func()    // is called after each batch; may be nil
}

func (r *recordedTarget) lastWritten(_ context.Context, writer string) (uint64, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if time.Now().Before(r.upAt) {
		return 0, errors.New("connection refused")
	}
	return r.last[writer], nil
}

func (r *recordedTarget) write(_ context.Context, c gstorm.Commit, tuples []*gstorm.Tuple) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.refuses {
		refused := gstorm.TupleErrors{}
		for i := range tuples {
			refused[i] = badtuple.Mark(errors.New("invalid"))
		}
		return refused
	}
	if r.last[c.Writer] < c.Number {
		r.last[c.Writer], r.rows = c.Number, append(r.rows, numbersOf(tuples)...)
	}
	if r.written != nil {
		r.written()
	}
	return nil
}

// recordedSink is the gstorm.RecordReader of a target.
type recordedSink struct {
	writeFunc
	target *recordedTarget
}

func (s recordedSink) ReadRecord(ctx context.Context, writer string) (gstorm.Record, error) {
	number, err := s.target.lastWritten(ctx, writer)
	return gstorm.Record{Number: number, Target: s.target.name, Expires: s.target.expires}, err
}

// recordedJob writes numbers to a target in several runs.
type recordedJob struct {
	*store
	t         *testing.T
	target    *recordedTarget
	tasks     int
	usersCode bool // the sink is behind the bolt outbox
}

// run writes the numbers below n.
func (j *recordedJob) run(n int) error {
	b := gstorm.NewBuilder("recorded")
	b.Spout("numbers", func() gstorm.Spout { return &span{to: n} }).Output("default", "at", "n")
	var sink *gstorm.Declarer
	if j.usersCode {
		sink = b.CheckedWriterFunc("save", j.target.lastWritten, j.target.write)
	} else {
		write := func(c gstorm.Commit, tuples []*gstorm.Tuple, _ *gstorm.Collector) error {
			return j.target.write(j.t.Context(), c, tuples)
		}
		sink = b.Bolt("save", func() gstorm.Bolt { return recordedSink{write, j.target} })
	}
	sink.Parallelism(j.tasks).Set(gstorm.RetryMax, 100).From("numbers", "", gstorm.Shuffle)
	topology := b.Topology()
	topology.SettleBuiltins(builtin.All().Outline)
	o := j.options(j.t, topology)
	o.DrainLimit, o.Builtin = time.Minute, builtin.All().New
	w, err := host.New(o)
	if err != nil {
		j.t.Fatal(err)
	}
	return w.Run(j.t.Context())
}

func (j *recordedJob) succeeds(n int) {
	j.t.Helper()
	if err := j.run(n); err != nil {
		j.t.Fatal(err)
	}
}

// stops checks that a run fails for good, and that the next one does too.
func (j *recordedJob) stops(n int, message string) {
	j.t.Helper()
	for range 2 {
		err := j.run(n)
		if failed, ok := errors.AsType[*host.FailedError](err); !ok || !failed.Final || !strings.Contains(err.Error(), message) {
			j.t.Fatalf("the run has ended with %v, want %q", err, message)
		}
	}
}

// has checks that the target has the numbers below n, in their order if there is one task.
func (j *recordedJob) has(n int) {
	j.t.Helper()
	rows := slices.Clone(j.target.rows)
	if len(j.target.last) > 2 {
		slices.Sort(rows)
	}
	for i, row := range rows {
		if row != int64(i) {
			j.t.Fatalf("row %d is %d", i, row)
		}
	}
	if len(rows) != n {
		j.t.Fatalf("there are %d rows, want %d", len(rows), n)
	}
}

// copyOf returns a store with some values.
func (j *recordedJob) copyOf(values savepoint.Values) *hosttest.Commits {
	var changes []state.Change
	err := values(func(c *state.Change) error {
		changes = append(changes, *c)
		changes[len(changes)-1].Value = slices.Clone(c.Value)
		return nil
	})
	copied := &hosttest.Commits{}
	if err := errors.Join(err, copied.Commit(1, changes)); err != nil {
		j.t.Fatal(err)
	}
	return copied
}

func (j *recordedJob) values(f func(*state.Change) error) error {
	_, err := j.Load(f)
	return err
}

func (j *recordedJob) startFromSavepoint() { j.Commits = j.copyOf(savepoint.Resumable(j.values)) }

// Each case begins after a run that has written 10 numbers.
func TestTheRecordOfASinkIsComparedWithTheCheckpoint(t *testing.T) {
	cases.Heavy(t)
	const ahead, behind, missing = "but the checkpoint knows none after", "has no batch of", "has no record of"
	for name, c := range map[string]struct {
		builtInOnly bool
		test        func(j *recordedJob)
	}{
		"an older state stops": {test: func(j *recordedJob) {
			older := j.copyOf(j.values)
			j.succeeds(20)
			j.Commits = older
			j.stops(10, ahead)
			j.stops(30, ahead)
			j.has(20)
			j.startFromSavepoint()
			j.target.rows = j.target.rows[:10] // they are written again
			j.succeeds(30)
			j.has(30)
		}},
		"also if it takes checkpoints while the target is down": {test: func(j *recordedJob) {
			older := j.copyOf(j.values)
			j.succeeds(20)
			j.Commits, j.target.upAt = older, time.Now().Add(20*time.Second)
			j.stops(30, ahead)
		}},
		"an older target stops": {test: func(j *recordedJob) {
			older := maps.Clone(j.target.last)
			j.succeeds(20)
			newest := j.target.last
			j.target.last = older
			j.stops(20, behind)
			j.target.last = newest
			j.succeeds(30)
			j.has(30)
		}},
		"a missing record stops": {test: func(j *recordedJob) {
			clear(j.target.last)
			j.stops(10, missing)
			j.startFromSavepoint()
			j.succeeds(20)
			j.has(20)
		}},
		"also that of a worker whose prefix was not the stored one": {test: func(j *recordedJob) {
			if err := j.Commit(j.Number()+1, []state.Change{{Key: state.FolderID, Value: []byte(`"other"`)}}); err != nil {
				j.t.Fatal(err)
			}
			complete := maps.Clone(j.target.last)
			clear(j.target.last)
			j.stops(20, missing)
			j.target.last = complete
			j.succeeds(20)
			j.has(20)
		}},
		"a failover between two batches stops": {test: func(j *recordedJob) {
			older := maps.Clone(j.target.last)
			j.target.written = func() { maps.Copy(j.target.last, older) }
			j.stops(25_000, behind)
		}},
		"a copy of the state that runs elsewhere stops, and its savepoint skips nothing": {builtInOnly: true, test: func(j *recordedJob) {
			j.target.written = func() {
				for writer := range j.target.last {
					j.target.last[writer]++
				}
			}
			j.stops(25_000, ahead)
			j.target.written = nil
			j.startFromSavepoint()
			j.succeeds(25_000)
			j.has(25_000)
		}},
		"a target that is down at the start continues": {test: func(j *recordedJob) {
			j.target.upAt = time.Now().Add(20 * time.Second)
			j.succeeds(20)
			j.has(20)
		}},
		"also if there is nothing to write": {builtInOnly: true, test: func(j *recordedJob) {
			j.target.upAt = time.Now().Add(time.Hour)
			j.succeeds(10)
		}},
		"a batch without a record continues": {builtInOnly: true, test: func(j *recordedJob) {
			j.target.refuses = true
			j.succeeds(20)
			j.target.refuses = false
			j.succeeds(30)
		}},
		"a batch that is not known as written continues": {test: func(j *recordedJob) {
			var before *hosttest.Commits
			j.target.written = func() { before = j.copyOf(j.values) }
			j.succeeds(20)
			j.Commits, j.target.written = before, nil
			j.succeeds(30)
			j.has(30)
		}},
		"other numbers of tasks continue": {test: func(j *recordedJob) {
			for i, tasks := range []int{3, 1, 2} {
				j.tasks = tasks
				j.succeeds(20 + 10*i)
			}
			j.has(40)
		}},
		"another target continues": {builtInOnly: true, test: func(j *recordedJob) {
			first := j.target
			j.target = &recordedTarget{name: "second", last: map[string]uint64{}}
			j.succeeds(20)
			j.target = first
			j.succeeds(30)
		}},
		"an older target at another address stops": {builtInOnly: true, test: func(j *recordedJob) {
			j.target.name = "moved"
			j.succeeds(20)
			older := maps.Clone(j.target.last)
			j.succeeds(30)
			j.target.name, j.target.last = "restored elsewhere", older
			j.stops(30, behind)
		}},
		"an expired record continues": {builtInOnly: true, test: func(j *recordedJob) {
			clear(j.target.last)
			j.target.expires = true
			j.succeeds(20)
			j.has(20)
		}},
		"the state of a released version continues, and adopts the record": {builtInOnly: true, test: func(j *recordedJob) {
			j.Commits = j.copyOf(func(f func(*state.Change) error) error {
				return j.values(func(c *state.Change) error {
					if c.State == state.Outbox {
						return f(&state.Change{Component: c.Component, State: c.State, Key: c.Key, Value: []byte(`{"next":3,"tuples":0,"groups":[]}`)})
					}
					return f(c)
				})
			})
			j.succeeds(10)
			clear(j.target.last)
			j.stops(10, missing)
		}},
	} {
		for kind, usersCode := range map[string]bool{"built-in": false, "user's code": true} {
			if usersCode && c.builtInOnly {
				continue
			}
			t.Run(kind+"/"+name, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					j := &recordedJob{store: newStore(t), t: t, target: &recordedTarget{name: "first", last: map[string]uint64{}}, tasks: 1, usersCode: usersCode}
					j.succeeds(10)
					c.test(j)
				})
			})
		}
	}
}

// A run that was replaced finds the batches of its successor. That is no reason to fail the topology.
func TestAReplacedRunDoesNotFailTheTopology(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j := &recordedJob{store: newStore(t), t: t, target: &recordedTarget{last: map[string]uint64{}}, tasks: 1}
		j.target.written = sync.OnceFunc(func() {
			for writer := range j.target.last {
				j.target.last[writer] += 10
			}
			if err := j.Commit(j.Number()+1, nil); err != nil {
				t.Error(err)
			}
		})
		if err := j.run(25_000); !errors.Is(err, host.ErrAnew) {
			t.Fatalf("the run has ended with %v", err)
		}
	})
}
