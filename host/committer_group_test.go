package host_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host"
	"github.com/gstorm/gstorm/host/hosttest"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/testkit/cases"
	"github.com/gstorm/gstorm/internal/testkit/seed"
	windows "github.com/gstorm/gstorm/stream/window"
)

// league is the workers of a topology with state. Each is started again when it has ended, as in a cluster.
type league struct {
	*testing.T
	topology func() *gstorm.Topology
	store    *hosttest.Commits
	shares   [][]int

	mu      sync.Mutex // guards all below
	members []*member  // by worker; nil: it does not run
	lives   int
	ending  bool   // drain was called
	ended   bool   // a worker has ended in order, so that no other is started again
	killed  bool   // so was lead, with kills
	began   uint64 // the commit with which the current workers have begun
	group   sync.WaitGroup
}

func newLeague(t *testing.T, workers int, store *hosttest.Commits, topology func() *gstorm.Topology) *league {
	t.Helper()
	l := &league{T: t, topology: topology, store: store, members: make([]*member, workers), shares: make([][]int, workers)}
	for task := range l.plan().Tasks {
		worker := task % workers
		l.shares[worker] = append(l.shares[worker], task+1)
	}
	t.Cleanup(l.group.Wait)
	for worker := range workers {
		l.group.Go(func() {
			for l.live(worker) {
			}
		})
	}
	return l
}

func oftenFull() *hosttest.Commits {
	return &hosttest.Commits{Full: func() bool { return seed.Shared.IntN(20) == 0 }}
}

func (l *league) plan() *plan.Plan {
	p, err := plan.Build(l.topology(), "", gstorm.Config{gstorm.CommitEvery: 0.01})
	if err != nil {
		l.Error(err)
	}
	return p
}

// live runs one process of a worker. It returns false if no other has to follow.
func (l *league) live(worker int) bool {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		l.Error(err)
		return false
	}
	ctx, cut := context.WithCancel(l.Context())
	defer cut()
	l.mu.Lock()
	l.lives++
	self := transfer.Peer{Worker: worker, Life: fmt.Sprint(l.lives), Address: listener.Addr().String(), Tasks: l.shares[worker]}
	l.mu.Unlock()
	w, err := host.New(host.Options{
		Plan: l.plan(), Logger: slog.New(slog.NewTextHandler(io.Discard, nil)), DrainLimit: 30 * time.Second, Commits: l.store,
		Share: &host.Share{Tasks: self.Tasks, Topology: "t-1", Shape: 1, Self: self, Listener: listener, Dial: dial, Stranger: func() {}},
	})
	if err != nil {
		l.Error(err)
		return false
	}
	l.enter(worker, &member{self: self, worker: w, cut: cut})
	l.mu.Lock()
	if l.ending {
		l.end(w)
	}
	l.mu.Unlock()
	err = w.Run(ctx)
	l.enter(worker, nil)
	switch {
	case l.Context().Err() != nil:
		return false // the test has failed
	case errors.Is(err, host.ErrAnew), errors.Is(err, host.ErrCut):
		l.mu.Lock()
		defer l.mu.Unlock()
		return !l.ended
	case err != nil && !l.killed:
		l.Errorf("worker %d: %v", worker, err)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.ended = true
	return false // the last kill may have been so late that there is no last commit
}

// enter notes who runs a worker, and tells all.
func (l *league) enter(worker int, m *member) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.members[worker] = m
	var peers []transfer.Peer
	for _, m := range l.members {
		if m != nil {
			peers = append(peers, m.self)
		}
	}
	for _, m := range l.members {
		if m != nil {
			m.worker.AllowCarrying(true)
			m.worker.SetPeers(peers)
		}
	}
}

// lead begins the topology when all workers are ready, and kills some at random until it is told to stop.
func (l *league) lead(kills int, most time.Duration, until func() bool) {
	l.Helper()
	l.killed = kills > 0
	var dying *member
	next, limit := time.Now(), time.Now().Add(2*time.Minute)
	for !comesTrue(func() bool {
		l.mu.Lock()
		defer l.mu.Unlock()
		for _, m := range l.members {
			if m == nil || m == dying {
				l.began = l.store.Number()
				return false
			}
			if p, _ := m.worker.Progress(); !p.Ready {
				return false
			}
		}
		for _, m := range l.members {
			m.worker.Begin()
		}
		if kills > 0 && time.Now().After(next) {
			kills--
			dying = l.members[seed.Shared.IntN(len(l.members))]
			dying.cut()
			next = time.Now().Add(time.Duration(seed.Shared.Int64N(int64(most))))
			return false
		}
		return kills == 0 && until()
	}) {
		if time.Now().After(limit) {
			l.Fatalf("it does not come to its end; stored is\n%s", l.store)
		}
	}
}

// end tells a worker to end, because the topology ends for good.
func (l *league) end(w *host.Worker) {
	w.Forget(false)
	w.Drain("the test is over")
}

// drain ends all workers in order, as the leader of a cluster does, and kills some at random while they end.
func (l *league) drain(kills int, most time.Duration) {
	l.Helper()
	l.mu.Lock()
	l.ending = true
	for _, m := range l.members {
		if m != nil {
			l.end(m.worker)
		}
	}
	l.mu.Unlock()
	next, limit := time.Now().Add(time.Duration(seed.Shared.Int64N(int64(most+1)))), time.Now().Add(2*time.Minute)
	for !comesTrue(func() bool {
		l.mu.Lock()
		defer l.mu.Unlock()
		running, ready := 0, true
		for _, m := range l.members {
			if m == nil {
				ready = false
				continue
			}
			p, _ := m.worker.Progress()
			running++
			ready = ready && p.Ready
		}
		for _, m := range l.members {
			if ready {
				m.worker.Begin()
			} else if m != nil && l.ended { // nothing is left for one that has begun again
				m.cut()
			}
		}
		if kills > 0 && running > 0 && !l.ended && time.Now().After(next) {
			kills--
			if m := l.members[seed.Shared.IntN(len(l.members))]; m != nil {
				m.cut()
			}
			next = time.Now().Add(time.Duration(seed.Shared.Int64N(int64(most))))
		}
		return running == 0 && l.ended
	}) {
		if time.Now().After(limit) {
			l.Fatalf("the workers do not end; stored is\n%s", l.store)
		}
	}
	l.group.Wait()
}

// Each number counts once, whichever worker dies, and the final commit has everything.
func TestWorkersThatDieGoOnAtTheLastCommit(t *testing.T) {
	cases.Heavy(t)
	const tasks, each = 2, 5_000
	for workers := 1; workers <= 4; workers++ {
		t.Run(fmt.Sprint(workers), func(t *testing.T) {
			t.Parallel()
			l := newLeague(t, workers, oftenFull(), func() *gstorm.Topology { return sumsTopology(tasks, each, keyOf) })
			l.lead(8, 200*time.Millisecond, func() bool {
				want := fmt.Sprint(sumsOf(tasks * each))
				return fmt.Sprint(l.store.Values("sums", "")) == want && fmt.Sprint(l.store.Values("states", total.Name)) == want
			})
			l.drain(0, 0)
			checkSums(t, l.store, tasks*each)
			t.Logf("%d lives, %d commits", l.lives, l.store.Number())
		})
	}
}

// TestWorkersEndTogether: what they know when they are told to end is in the last commit.
func TestWorkersEndTogether(t *testing.T) {
	t.Parallel()
	const tasks, each = 2, 1 << 32
	l := newLeague(t, 3, &hosttest.Commits{}, func() *gstorm.Topology { return sumsTopology(tasks, each, keyOf) })
	l.lead(0, 0, func() bool { return l.store.Number() > 2 })
	l.drain(0, 0)
	counted := 0
	for task, at := range l.store.Values("numbers", "") {
		first, err := strconv.Atoi(task)
		end, err2 := strconv.Atoi(at)
		if err != nil || err2 != nil {
			t.Fatalf("the position of task %s is %s", task, at)
		}
		for n := first * each; n < end; n++ {
			counted += n
		}
	}
	for _, sum := range l.store.Values("sums", "") {
		n, _ := strconv.Atoi(sum)
		counted -= n
	}
	if counted != 0 {
		t.Errorf("positions and sums differ by %d:\n%s", counted, l.store)
	}
}

// Windows whose tasks are in several workers close once, with all of their tuples.
func TestWindowsOfWorkersThatDie(t *testing.T) {
	const tasks, each, length = 2, 5_000, 50
	definition := windows.Definition()
	made, err := definition.Build(map[string]any{"by": "key", "length": length, "fields": []any{map[string]any{"n": "count()"}}}, []gstorm.Fields{{"key", "n"}})
	if err != nil {
		t.Fatal(err)
	}
	t.Parallel()
	l := newLeague(t, 3, oftenFull(), func() *gstorm.Topology { return windowsTopology(tasks, each, 4, made.NewBolt) })
	want := windowsOf(tasks*each, length)
	l.lead(8, 400*time.Millisecond, func() bool { return fmt.Sprint(l.store.Values("sums", "")) == fmt.Sprint(want) })
	l.drain(0, 0)
	if got := l.store.Values("sums", ""); fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("%d windows are\n%v\nwant %d:\n%v", len(got), got, len(want), want)
	}
}

// Writers have written each tuple once, whichever worker dies, and everything that was emitted when the topology ends.
func TestWritersOfWorkersThatDie(t *testing.T) {
	cases.Heavy(t)
	const tasks, each = 2, 20_000
	for workers := 1; workers <= 3; workers++ {
		t.Run(fmt.Sprint(workers), func(t *testing.T) {
			t.Parallel()
			saved := newTable()
			l := newLeague(t, workers, oftenFull(), func() *gstorm.Topology { return writersTopology(tasks, each, 3, saved) })
			l.lead(6, 300*time.Millisecond, func() bool {
				return saved.count() > each && l.store.Number() > l.began || saved.count() == tasks*each
			})
			l.drain(0, 0)
			emitted := l.checkWritten(saved, each)
			t.Logf("%d lives, %d groups, %d numbers", l.lives, len(saved.groups), emitted)
		})
	}
}

// checkWritten checks that all numbers were written up to the positions of their spouts, and returns how many these are.
func (l *league) checkWritten(saved *table, each int) (emitted int) {
	l.Helper()
	for task, at := range l.store.Values("numbers", "") {
		first, err := strconv.Atoi(task)
		end, err2 := strconv.Atoi(at)
		if err != nil || err2 != nil {
			l.Fatalf("the position of task %s is %s", task, at)
		}
		saved.check(l.T, first*each, end)
		emitted += end - first*each
	}
	if saved.count() != emitted {
		l.Errorf("%d numbers were written, and %d emitted", saved.count(), emitted)
	}
	return emitted
}

// finalTuple emits the index of its task when it ends.
type finalTuple struct{ index int }

func (b *finalTuple) Open(_ context.Context, t *gstorm.TaskContext) error {
	b.index = t.Index
	return nil
}

func (b *finalTuple) Execute(context.Context, *gstorm.Tuple, *gstorm.Collector) error { return nil }

func (b *finalTuple) Close(_ context.Context, out *gstorm.Collector) error {
	out.Emit(b.index)
	return nil
}

// If workers die while the topology ends, all the same is written once: what the last commit has for writers, and what bolts emit at their end.
func TestWritersOfWorkersThatDieAtTheEnd(t *testing.T) {
	cases.Heavy(t)
	const tasks, each, words = 2, 100_000, 4
	for workers := 1; workers <= 3; workers++ {
		t.Run(fmt.Sprint(workers), func(t *testing.T) {
			t.Parallel()
			saved, last := newTable(), newTable()
			l := newLeague(t, workers, oftenFull(), func() *gstorm.Topology {
				b := gstorm.NewBuilder("writers")
				b.Spout("numbers", func() gstorm.Spout { return &span{to: each} }).Parallelism(tasks).Output("default", "at", "n")
				b.BoltFunc("key", keyOf).Parallelism(2).Output("default", "key", "n").From("numbers", "", gstorm.Shuffle)
				b.Bolt("save", func() gstorm.Bolt { return tableWriter{saved} }).Parallelism(3).From("key", "", gstorm.Shuffle)
				b.Bolt("words", func() gstorm.Bolt { return &finalTuple{} }).Parallelism(words).Output("default", "n").From("key", "", gstorm.Shuffle)
				b.BoltFunc("pass", func(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
					n, err := t.Int("n")
					out.Emit(n)
					return err
				}).Parallelism(3).Output("default", "n").From("words", "", gstorm.Shuffle)
				b.Bolt("last", func() gstorm.Bolt { return tableWriter{last} }).Parallelism(2).From("pass", "", gstorm.Shuffle)
				return b.Topology()
			})
			l.lead(0, 0, func() bool { return l.store.Number() > 2 })
			l.drain(3, 150*time.Millisecond)
			emitted := l.checkWritten(saved, each)
			if last.check(t, 0, words); last.count() != words {
				t.Errorf("%d last words were written", last.count())
			}
			t.Logf("%d lives, %d commits, %d numbers", l.lives, l.store.Number(), emitted)
		})
	}
}
