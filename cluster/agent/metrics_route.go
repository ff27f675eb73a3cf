package agent

import (
	"context"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/gstorm/gstorm/cluster/process"
	"github.com/gstorm/gstorm/cluster/statistics"
	"github.com/gstorm/gstorm/internal/observe/exposition"
	"github.com/gstorm/gstorm/internal/sys/diskspace"
)

// metrics answers with what the workers of this node have counted. A scraper that asks all agents gets each count once.
func (a *Agent) metrics() route {
	handler := exposition.Handler(a.options.Version, func(context.Context) ([]exposition.Topology, error) {
		a.expireCounts()
		return a.counts.exposed(a.options.Cluster, a.options.Name, a.awaitsCounts, a.log), nil
	}, exposition.Node{
		Cluster: a.options.Cluster, Name: a.options.Name, LostLines: a.counts.allLost,
		Free: func() uint64 { return diskspace.Of(a.options.Data).Free }, Size: func() uint64 { return diskspace.Of(a.options.Data).Size },
	}.Collectors()...)
	return route{role: Read, handle: func(w http.ResponseWriter, r *http.Request) error {
		handler.ServeHTTP(w, r)
		return nil
	}}
}

// expireCounts retires the counts of workers that have ended.
func (a *Agent) expireCounts() {
	state, _ := a.consensus.State()
	running := map[workerKey]bool{}
	states, _ := a.processes.States()
	for _, s := range states {
		running[workerKey{s.Topology, s.Worker}] = s.Running
	}
	a.counts.expire(time.Now(), func(key workerKey) bool { return running[key] }, func(topology string) bool {
		if _, err := state.ByID(topology); err == nil {
			return false
		}
		_, err := state.Past(topology)
		return err == nil || time.Since(a.began) > keepCounts // otherwise the agent may not have the state yet
	})
}

// firstCounts is how long after its start an agent waits for the counts of all running workers.
const firstCounts = 10 * time.Second

// awaitsCounts reports whether workers of a topology that an earlier agent process has started have not reported their counts
// yet. Without them the topology's counters would be too low, and would then jump.
func (a *Agent) awaitsCounts(topology string) bool {
	if time.Since(a.began) > firstCounts {
		return false
	}
	states, _ := a.processes.States()
	return slices.ContainsFunc(states, func(s process.State) bool {
		return s.Topology == topology && s.Running && s.Started.Before(a.began) && !a.counts.has(workerKey{s.Topology, s.Worker})
	})
}

func (c *workerCounts) has(key workerKey) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	_, ok := c.given[key]
	return ok
}

// exposed returns the counts of the node's workers by topology, including those of ended workers. Topologies for which awaits
// returns true are left out.
func (c *workerCounts) exposed(cluster, node string, awaits func(topology string) bool, log *slog.Logger) (list []exposition.Topology) {
	c.mu.Lock()
	parts, ended := map[string][]statistics.Part{}, maps.Clone(c.ended.sums)
	for topology := range ended {
		parts[topology] = nil // all its workers may have ended
	}
	for key, g := range c.given {
		part := g.stats.Part
		part.Worker, part.Node = key.worker, node
		parts[key.topology] = append(parts[key.topology], part)
	}
	c.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(parts)) {
		if awaits(id) {
			continue
		}
		sum, err := statistics.Sum(parts[id])
		if err != nil {
			log.Error("the counts of workers are invalid", "error", err)
		}
		if before := ended[id]; before != nil {
			statistics.AddEnded(&sum, before)
		}
		list = append(list, exposition.Topology{Cluster: cluster, Node: node, Stats: sum})
	}
	return list
}
