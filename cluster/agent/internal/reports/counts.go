package reports

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/gstorm/gstorm/cluster/api"
)

// FunctionServer returns where a worker of this node takes calls; nil: it is unknown.
func (c *workerCounts) FunctionServer(key WorkerKey) *api.FunctionServer {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.given[key].stats.Functions
}

// Refused notes that a worker takes no calls. It gets none until its next report, because it may be about to end.
func (c *workerCounts) Refused(key WorkerKey) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if g, known := c.given[key]; known {
		g.stats.Functions = nil
		c.given[key] = g
	}
}

// KeepCounts is how long the counts of a worker are kept after its last report.
const KeepCounts = time.Minute

// workerCounts are the latest counts that the workers of this node have reported.
type workerCounts struct {
	mu    sync.Mutex // guards all below
	given map[WorkerKey]given
	ended endedCounts
	lost  uint64 // lines that could not be written to log files since the agent's start
}

// WorkerKey identifies a worker by the id of its topology and its number.
type WorkerKey struct {
	Topology string
	Worker   int
}

type given struct {
	stats  api.WorkerStats
	at     time.Time
	lostAt time.Time // when the worker last reported new lost lines of its log
}

func (c *workerCounts) add(s api.WorkerStats) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.given == nil {
		c.given = map[WorkerKey]given{}
	}
	key := WorkerKey{s.Topology, s.Worker}
	is, lost := given{stats: s, at: time.Now()}, s.LostLines
	if before, known := c.given[key]; known {
		switch s.Stats.Started.Compare(before.stats.Stats.Started) {
		case -1:
			return // a late report of the worker's previous process
		case 0:
			is.lostAt = before.lostAt
			lost -= min(before.stats.LostLines, lost)
		case 1:
			c.ended.retire(s.Topology, &before.stats.Stats)
		}
	}
	if lost > 0 {
		c.lost += lost
		is.lostAt = is.at
	}
	c.given[key] = is
}

// lostLately is how long lost lines of a log are reported after the last of them.
const lostLately = 10 * time.Minute

// LostLines returns how many lines of a worker's log could not be written, or 0 if none was lost lately.
func (c *workerCounts) LostLines(key WorkerKey) uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	if g := c.given[key]; time.Since(g.lostAt) < lostLately {
		return g.stats.LostLines
	}
	return 0
}

// allLost returns how many lines of logs could not be written since the agent's start.
func (c *workerCounts) allLost() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lost
}

func (c *workerCounts) of(topology string) []api.WorkerStats {
	c.mu.Lock()
	defer c.mu.Unlock()
	list := []api.WorkerStats{}
	for key, g := range c.given {
		if key.Topology == topology && time.Since(g.at) <= KeepCounts {
			list = append(list, g.stats)
		}
	}
	slices.SortFunc(list, func(a, b api.WorkerStats) int { return cmp.Compare(a.Worker, b.Worker) })
	return list
}

func (c *workerCounts) has(key WorkerKey) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	_, ok := c.given[key]
	return ok
}

// activeWorkers returns the workers of a topology that have reported their counts within activeWithin.
func (c *workerCounts) activeWorkers(topology string) (workers []int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for key, g := range c.given {
		if key.Topology == topology && time.Since(g.at) < activeWithin {
			workers = append(workers, key.Worker)
		}
	}
	return workers
}
