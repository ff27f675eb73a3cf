package randomjobs

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/adapters"
	"github.com/gstorm/gstorm/connectors/builtin"
	"github.com/gstorm/gstorm/host"
	"github.com/gstorm/gstorm/host/hosttest"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/load/evolve"
	"github.com/gstorm/gstorm/internal/load/launch"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/secrets"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/spill/spilltest"
	"github.com/gstorm/gstorm/internal/testkit/cases"
	"github.com/gstorm/gstorm/internal/testkit/seed"
)

var jobs = flag.Int("jobs", 200, "number of random jobs")

// conditions are what must make no difference to the results of a job.
type conditions struct {
	Workers       int // 1: a local run
	MostTasks     int
	Queue         int // tuples in a queue, and pending trees; 0: the defaults
	SlowSink      bool
	Checkpoints   bool
	Carrying      bool     // otherwise several workers take checkpoints as with agents of an earlier version
	Spills        bool     // the memory budget is that of a few values
	Interruptions []string // "stop" or "kill". The parallelism changes with each
	feed
}

func newConditions(r *rand.Rand) *conditions {
	c := &conditions{Workers: pick(r, 1, 1, 2, 3), MostTasks: pick(r, 1, 3), Queue: pick(r, 0, 0, 2, 16), SlowSink: r.IntN(4) == 0}
	c.SlowOneIn, c.OutageAt, c.reached = pick(r, 0, 0, 2, 20), pick(r, 0, 0, 1+r.IntN(50)), make(chan struct{}, 1)
	if c.Checkpoints = c.Workers > 1 || r.IntN(2) == 0; c.Checkpoints {
		for range r.IntN(4) {
			c.Interruptions = append(c.Interruptions, pick(r, "stop", "kill"))
		}
	}
	return c
}

func (c *conditions) config() gstorm.Config {
	config := gstorm.Config{gstorm.TimeIdle: idle.Seconds(), gstorm.CommitEvery: 0.2}
	if c.Spills {
		config[gstorm.StateMemory] = 0.002
	}
	if c.Queue > 0 {
		config[gstorm.TopologyReceiveBuffer], config[gstorm.TopologyMaxSpoutPending] = c.Queue, c.Queue
	}
	return config
}

// sink is an idempotent writer.
type sink struct {
	slow    bool
	columns []string // nil: it gets late rows, and keeps their ids

	mu      sync.Mutex
	written map[gstorm.Commit]bool
	rows    []string
}

func (s *sink) write(_ context.Context, c gstorm.Commit, tuples []*gstorm.Tuple) error {
	if s.slow {
		time.Sleep(300 * time.Millisecond) // of the virtual clock
	}
	var rows []string
	for _, t := range tuples {
		var values []any
		for _, name := range s.columns {
			v, err := t.Value(name)
			if err != nil {
				return err
			}
			values = append(values, v)
		}
		if s.columns != nil {
			rows = append(rows, text(values))
		} else if id, err := t.Value("id"); err == nil {
			rows = append(rows, text(id))
		} else {
			row, _ := t.Value("tuple")
			rows = append(rows, text(row.(map[string]any)["id"]))
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.written[c] {
		s.written[c], s.rows = true, append(s.rows, rows...)
	}
	return nil
}

// stopsBetweenWatermarks is the seed of a job that is stopped just when its watermark advances. In one run of three, some tasks of
// its window have ended by then and others have not.
const stopsBetweenWatermarks = 337

// retriesADueTimer is a job in which a retried tuple sets a timer that the watermark has passed.
const retriesADueTimer = 100945874649185

// onceOutOfOrder is a job in which once releases a row after a later one, before a slow bolt and a window.
const onceOutOfOrder = 1700039033356373

// TestResultsEqualTheModel: each row is in the results, late or a dead letter exactly as the model says, whatever the conditions are.
func TestResultsEqualTheModel(t *testing.T) {
	failed := append(slices.Repeat([]int{stopsBetweenWatermarks}, 10), retriesADueTimer, onceOutOfOrder)
	for seed := range seed.Range(cases.Of(*jobs), failed...) {
		t.Run(strconv.Itoa(seed), func(t *testing.T) {
			t.Parallel()
			folder := t.TempDir()
			synctest.Test(t, func(t *testing.T) { check(t, seed, folder) })
		})
	}
}

func check(t *testing.T, seed int, folder string) {
	r := rand.New(rand.NewPCG(uint64(seed), 0))
	c := newConditions(r)
	c.Carrying = seed%4 != stopsBetweenWatermarks%4
	c.Spills = seed%3 == 0
	j := newJob(r, c.Checkpoints, c.Checkpoints && seed%2 == 0)
	if j.Delay == "" && seed%6 == 5 {
		j.Delay = "backlog"
	}
	t.Logf("job %s\nconditions %s", text(j), text(c))
	results, late := &sink{slow: c.SlowSink, written: map[gstorm.Commit]bool{}}, &sink{written: map[gstorm.Commit]bool{}}
	run := &runner{T: t, conditions: c, random: r, folder: folder, store: &hosttest.Commits{}}
	run.slowStops = j.Delay == "backlog" && c.Workers > 1 && !c.Carrying
	var lost int
	for _, interruption := range append(slices.Clone(c.Interruptions), "") {
		lost = run.life(j.topology(c, r, results, late), interruption)
	}

	same(t, "results", j.want.texts(), results.rows)
	missing := len(j.bad)
	if j.hasLate {
		same(t, "late rows", texts(j.want.late), late.rows)
	} else {
		missing += len(j.want.late)
	}
	if len(c.Interruptions) == 0 && lost != missing {
		t.Errorf("%d rows are counted as lost, and %d are missing", lost, missing)
	}
	lateLetters := slices.Repeat([]string{deadletters.LateStream}, missing-len(j.bad))
	same(t, "dead letters", append(texts(j.bad), lateLetters...), run.deadLetters())
}

func (o outcome) texts() (rows []string) {
	for _, result := range o.results {
		rows = append(rows, text(result.values))
	}
	return rows
}

func texts(ids []int) (list []string) {
	for _, id := range ids {
		list = append(list, strconv.Itoa(id))
	}
	return list
}

func same(t *testing.T, what string, want, got []string) {
	t.Helper()
	if diff := cmp.Diff(slices.Sorted(slices.Values(want)), slices.Sorted(slices.Values(got)), cmpopts.EquateEmpty()); diff != "" {
		t.Errorf("%s (-model +run):\n%.2000s", what, diff)
	}
}

// runner runs the lives of a topology, as gstorm run or the leader of a cluster does.
type runner struct {
	*testing.T
	*conditions
	random *rand.Rand
	folder string
	store  *hosttest.Commits

	edited  bool                 // the topology may have changed
	refused *evolve.RefusedError // why the last life has not started

	wholeQueries bool // see launch.Selection

	children         *oldJob // starts the processes of the job, and reads its log; nil: it has none
	interruptsWithin int     // rows of a life; 0: 10 or 150

	catchesUp bool // the next life does, with one worker
	pauses    bool // a life whose sources are endless lasts until they have long been idle

	slowStops bool        // a stop has to handle a backlog, because no checkpoint carries it, and can reach the drain limit
	stopped   atomic.Bool // the current life was told to stop
}

// deadLetters returns the ids of the rows that are dead letters, and deadletters.LateStream for each late one.
func (r *runner) deadLetters() (ids []string) {
	var letters []deadletters.Letter
	for worker := range r.Workers {
		list := r.lettersOf(worker)
		own, _, err := list.All()
		r.must(errors.Join(err, list.Close()))
		letters = append(letters, own...)
	}
	seen := map[string]bool{}
	for _, l := range letters {
		id, _, _ := strings.Cut(string(l.Values[1:]), ",")
		if l.Stream == deadletters.LateStream {
			id = l.Stream
		} else if r.Workers == 1 && len(r.Interruptions) == 0 && l.Message != `"rows, line `+id+`"` {
			r.Errorf("the dead letter of row %s has the position %s", id, l.Message)
		}
		if !seen[l.ID] { // no agent removes the copy of a task that has moved
			ids, seen[l.ID] = append(ids, id), true
		}
	}
	return ids
}

// lettersOf returns a worker's own list. With a common one, a worker could wait for the file's lock while the virtual clock stands still.
func (r *runner) lettersOf(worker int) *deadletters.List {
	return deadletters.At(filepath.Join(r.folder, strconv.Itoa(worker)))
}

func (r *runner) must(err error) {
	if r.Helper(); err != nil {
		r.Fatal(err)
	}
}

// workers makes the workers of a topology, which know each other. It returns none if the stored state does not fit, and sets refused.
func (r *runner) workers(topology *gstorm.Topology) (workers []*launch.Worker) {
	log := slog.New(slog.NewTextHandler(r.Output(), &slog.HandlerOptions{Level: slog.LevelError}))
	topology.Config = r.config().Merge(topology.Config)
	loaded, err := launch.Loader{Builtins: builtin.All()}.Take(r.Context(), topology, launch.Selection{Request: adapters.Request{Logger: log}, WholeQueries: r.wholeQueries})
	r.must(err)
	r.must(loaded.Invalid())
	p, err := plan.Build(loaded.Topology, "", nil)
	r.must(err)
	peers, ports := make([]transfer.Peer, r.Workers), network{}
	for i := range peers {
		peers[i] = transfer.Peer{Worker: i, Life: "1", Address: strconv.Itoa(i)}
		ports[peers[i].Address] = &listener{conns: make(chan net.Conn), closed: make(chan struct{})}
	}
	for i, task := range r.random.Perm(len(p.Tasks)) {
		peers[i%len(peers)].Tasks = append(peers[i%len(peers)].Tasks, task+1)
	}
	for _, self := range peers {
		slices.Sort(self.Tasks)
		o := launch.Options{Logger: log, Secrets: secrets.Given(func(string) string { return "" }, ""), MissingSecret: secrets.HowToGive}
		o.Letters = func(string) (*deadletters.List, error) { return r.lettersOf(self.Worker), nil }
		o.CatchUp = r.catchesUp
		if r.children != nil {
			o.Starter, o.Logger = r.children.starter(), slog.New(slog.NewTextHandler(r.children, nil))
		}
		if r.Checkpoints {
			o.State = func(string) (host.Commits, error) { return r.store, nil }
		}
		o.Spill = func(string, int64) (spill.Store, error) { return &spilltest.Store{}, nil }
		if r.Workers > 1 {
			o.Share = &host.Share{Tasks: self.Tasks, Topology: "job-1", Shape: 1, Self: self, Listener: ports[self.Address], Dial: ports.dial, Stranger: func() {}}
		}
		w, err := launch.New(r.Context(), loaded, p, o)
		if r.refused = nil; r.edited && errors.As(err, &r.refused) {
			return nil
		}
		r.must(err)
		workers = append(workers, w)
	}
	for _, w := range workers {
		if r.Workers > 1 {
			w.AllowCarrying(r.Carrying)
			w.SetPeers(peers)
		}
	}
	return workers
}

// life runs a topology until it has finished or is interrupted, and returns how many tuples are counted as lost.
func (r *runner) life(topology *gstorm.Topology, interruption string) (lost int) {
	r.interrupt.Store(0)
	r.stopped.Store(false)
	if interruption != "" {
		within := pick[int64](r.random, 10, 150)
		if r.interruptsWithin > 0 {
			within = int64(r.interruptsWithin)
		}
		r.interrupt.Store(r.emitted.Load() + 1 + r.random.Int64N(within))
	}
	delay := time.Duration(pick(r.random, 0, r.random.IntN(300))) * time.Millisecond
	ctx, kill := context.WithCancel(r.Context())
	defer kill()
	workers := r.workers(topology)
	if workers == nil {
		return 0
	}
	var running sync.WaitGroup
	for _, w := range workers {
		running.Go(func() {
			err := w.Run(ctx)
			if err == nil || ctx.Err() != nil {
				return
			}
			if cutShort := interruption == "stop" && r.slowStops && strings.Contains(err.Error(), "before every tuple was handled"); !cutShort {
				r.Errorf("a worker has failed: %v", err)
			}
			kill()
		})
	}
	ended := make(chan struct{})
	go func() {
		running.Wait()
		close(ended)
	}()
	var due <-chan time.Time
	if r.pauses {
		due = time.After(4 * idle)
	} else if r.endless.Load() && !r.catchesUp {
		due = time.After(idle / 2) // before a source without rows counts as idle
	}
	look, limit, ending := time.NewTicker(20*time.Millisecond), time.After(time.Hour), false
	for runs := true; runs; {
		select {
		case <-ended:
			runs = false
		case <-limit:
			r.Error("the run does not end")
			kill()
		case <-r.reached:
			due = time.After(delay)
		case <-due:
			if interruption == "kill" {
				kill()
			} else if !ending {
				ending = true
				r.stopped.Store(true)
				for _, w := range workers {
					w.Drain("it is stopped")
				}
			}
		case <-look.C:
			if r.Workers > 1 {
				ending = lead(workers, ending)
			}
		}
	}
	look.Stop()
	if len(r.reached) > 0 {
		<-r.reached
	}
	for _, w := range workers {
		snapshot := w.Snapshot()
		lost += int(snapshot.Lost())
	}
	return lost
}

// lead does the next steps of a cluster's leader, and reports whether the workers are ending.
func lead(workers []*launch.Worker, ending bool) bool {
	all := host.Progress{Ready: true, Finished: true, Ended: 1 << 30}
	for _, w := range workers {
		p, _ := w.Progress()
		all.Ready, all.Finished, all.Ended = all.Ready && p.Ready, all.Finished && p.Finished, min(all.Ended, p.Ended)
	}
	for _, w := range workers {
		if all.Ready {
			w.Begin()
		}
		if all.Finished && !ending {
			w.Forget(true)
			w.Drain("the spouts have finished")
		}
		w.EndStage(all.Ended)
	}
	return ending || all.Finished
}

// network connects workers in memory, because the virtual clock stands still while a goroutine waits for a socket.
type network map[string]*listener

func (n network) dial(ctx context.Context, address string) (net.Conn, error) {
	near, far := net.Pipe()
	select {
	case n[address].conns <- far:
		return near, nil
	case <-n[address].closed:
		return nil, fmt.Errorf("worker %s has ended", address)
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

type listener struct {
	conns  chan net.Conn
	closed chan struct{}
	once   sync.Once
}

func (l *listener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.conns:
		return conn, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *listener) Close() error {
	l.once.Do(func() { close(l.closed) })
	return nil
}

func (l *listener) Addr() net.Addr { return &net.UnixAddr{} }
