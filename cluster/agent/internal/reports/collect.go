package reports

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/gstorm/gstorm/cluster/agent/internal/member"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/statistics"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/monitor"
)

// WorkerNodes returns the ids of the nodes of some workers, each once.
func WorkerNodes(workers []fsm.Worker) []string {
	nodes := map[string]bool{}
	for _, w := range workers {
		nodes[w.Node] = true
	}
	return slices.Collect(maps.Keys(nodes))
}

// Sum adds up what the workers of a topology have counted. missing are the names of nodes that could not be asked.
func (rs *Reports) Sum(ctx context.Context, state *fsm.State, t *fsm.Topology) (sum stats.Snapshot, links []api.Link, missing []string) {
	parts, _, missing := rs.Counted(ctx, state, t.ID, t.Placement.Workers, WorkerNodes(t.Placement.Workers))
	sum = rs.Add(t, parts)
	for i := range parts {
		links = append(links, parts[i].Links...)
	}
	return sum, links, missing
}

// Add adds up the counts of some workers of a topology.
func (rs *Reports) Add(t *fsm.Topology, parts []api.WorkerStats) stats.Snapshot {
	sum, err := sumOf(parts)
	if err != nil {
		rs.member.Log.Error("the counts of workers are invalid", "error", err)
	}
	sum.Topology = t.Name
	return sum
}

func sumOf(list []api.WorkerStats) (stats.Snapshot, error) {
	var parts []statistics.Part
	for _, s := range list {
		parts = append(parts, s.Part)
	}
	return statistics.Sum(parts)
}

// Counted asks some nodes what the given workers of a topology, named by its id, have counted, and what each node has counted over all
// incarnations of its workers. missing are the names of nodes that could not be asked.
func (rs *Reports) Counted(ctx context.Context, state *fsm.State, topology string, workers []fsm.Worker, nodes []string) (
	parts []api.WorkerStats, sums []monitor.NodeSums, missing []string,
) {
	var mu sync.Mutex // guards the results
	var asking sync.WaitGroup
	slices.Sort(nodes)
	for _, id := range slices.Compact(nodes) {
		node := state.Nodes[id]
		if node == nil {
			continue
		}
		asking.Go(func() {
			counts, err := rs.countsOf(ctx, node, topology)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				missing = append(missing, node.Name)
				return
			}
			sums = append(sums, monitor.NodeSums{Node: id, Sums: counts.Sums})
			for _, s := range counts.Workers {
				// A node keeps the counts of workers that have been moved away for a while. They belong to other tasks by now.
				if slices.ContainsFunc(workers, func(w fsm.Worker) bool { return w.ID == s.Worker && w.Node == node.ID }) {
					s.Part.Worker, s.Part.Node = s.Worker, node.Name
					parts = append(parts, s)
				}
			}
		})
	}
	asking.Wait()
	slices.Sort(missing)
	slices.SortFunc(parts, func(a, b api.WorkerStats) int { return cmp.Compare(a.Worker, b.Worker) })
	return parts, sums, missing
}

func (rs *Reports) countsOf(ctx context.Context, node *fsm.Node, topology string) (api.NodeCounts, error) {
	if node.ID == rs.member.ID {
		return rs.nodeCounts(topology), nil
	}
	ctx, cancel := context.WithTimeout(ctx, member.AskNodes)
	defer cancel()
	return rs.member.At(node.Address).NodeCounts(ctx, topology)
}
