package lease

import (
	"slices"
	"time"
)

// Drift is how much the speeds of two machines' clocks may differ: a second on one clock takes at most this many seconds on the
// other.
const Drift = 1.1

// Worker identifies a worker. The ids of topologies and of workers are never used again.
type Worker struct {
	Topology string // id
	ID       int
}

// Table is the leader's side: it knows which tasks may be running. Each new leader makes a new one.
type Table struct {
	length time.Duration
	sure   time.Duration // from this time on all holders of leases are known
	before func(topology string) bool
	held   map[string]map[int]*held
}

type held struct {
	shape uint64
	tasks []int
	until time.Duration
}

// NewTable returns the table of a leader that was elected at a time, for leases of a length. before reports whether a topology
// existed at that time: nobody can hold a lease of an earlier leader for a topology that is newer.
func NewTable(elected, length time.Duration, before func(topology string) bool) *Table {
	t := &Table{length: length, before: before, held: map[string]map[int]*held{}}
	t.sure = elected + t.safe()
	return t
}

// safe returns how long a lease may be in force after its question has arrived, by the leader's clock.
func (t *Table) safe() time.Duration { return time.Duration(float64(t.length) * Drift) }

// Sure reports whether all workers that hold a lease of a topology are known.
func (t *Table) Sure(now time.Duration, topology string) bool {
	return now >= t.sure || !t.before(topology)
}

// SureOfAll reports whether Sure holds for every topology.
func (t *Table) SureOfAll(now time.Duration) bool { return now >= t.sure }

// Renew notes that a running worker has asked for its next lease, which the leader is going to grant. arrived is when the
// question arrived, and shape is the topology's shape that the tasks belong to.
func (t *Table) Renew(arrived time.Duration, w Worker, shape uint64, tasks []int) {
	workers := t.held[w.Topology]
	if workers == nil {
		workers = map[int]*held{}
		t.held[w.Topology] = workers
	}
	h := workers[w.ID]
	if h == nil {
		h = &held{}
		workers[w.ID] = h
	}
	if !slices.Equal(h.tasks, tasks) {
		h.tasks = slices.Clone(tasks)
	}
	h.shape, h.until = shape, max(h.until, arrived+t.safe())
}

// Begin is Renew for a worker that does not run yet. It returns false if another worker may still run one of the tasks, or
// another shape of the topology. The worker must not get a lease then, and asks again later.
func (t *Table) Begin(arrived time.Duration, w Worker, shape uint64, tasks []int) bool {
	if !t.Free(arrived, w, shape, tasks) {
		return false
	}
	t.Renew(arrived, w, shape, tasks)
	return true
}

// Ended notes that a worker has stopped, because it has said so or because its agent has seen its process end.
func (t *Table) Ended(w Worker) {
	delete(t.held[w.Topology], w.ID)
	if len(t.held[w.Topology]) == 0 {
		delete(t.held, w.Topology)
	}
}

// Running reports whether a worker may be running.
func (t *Table) Running(now time.Duration, w Worker) bool {
	if !t.Sure(now, w.Topology) {
		return true
	}
	h := t.held[w.Topology][w.ID]
	return h != nil && now < h.until
}

// Free reports whether it is certain that no other worker runs one of the tasks or another shape of the topology.
func (t *Table) Free(now time.Duration, w Worker, shape uint64, tasks []int) bool {
	if !t.Sure(now, w.Topology) {
		return false
	}
	for id, h := range t.held[w.Topology] {
		if id == w.ID || now >= h.until {
			continue
		}
		if h.shape != shape {
			return false
		}
		for _, task := range tasks {
			if slices.Contains(h.tasks, task) {
				return false
			}
		}
	}
	return true
}

// Forget drops expired leases. It returns the earliest time at which another lease can expire.
func (t *Table) Forget(now time.Duration) (next time.Duration) {
	next = now + t.safe()
	if now < t.sure {
		next = min(next, t.sure)
	}
	for topology, workers := range t.held {
		for id, h := range workers {
			if now >= h.until {
				delete(workers, id)
			} else {
				next = min(next, h.until)
			}
		}
		if len(workers) == 0 {
			delete(t.held, topology)
		}
	}
	return next
}
