package agent

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// countLimit is how long the leader's other work may wait for the counts of a topology that has ended.
const countLimit = time.Second

// finish adds the final counts of a topology to the command that removes it, and the limits of what is remembered.
func (a *Agent) finish(ctx context.Context, state *fsm.State, c *fsm.Remove) {
	limits := a.limits.Load()
	c.Keep = limits.MostEnded
	if limits.KeepEnded > 0 {
		c.Since = c.At.Add(-limits.KeepEnded)
	}
	t := state.Topologies[c.Name]
	if t == nil || t.ID != c.ID || len(t.Placement.Last) == 0 {
		return // it never had a worker, or an older agent has forgotten where they were
	}
	ctx, cancel := context.WithTimeout(ctx, countLimit)
	defer cancel()
	// Other nodes may have counts of earlier workers. Those that are lost would only delay the answer.
	nodes := workerNodes(t.Placement.Last)
	for id, n := range state.Nodes {
		if n.Lost.IsZero() {
			nodes = append(nodes, id)
		}
	}
	parts, sums, missing := a.counted(ctx, state, t.ID, t.Placement.Last, nodes)
	final := a.page.monitor.Final(t.ID, a.add(t, parts), sums)
	final.Seconds = c.At.Sub(t.Submitted).Seconds()
	c.Final = &final
	gone := slices.ContainsFunc(t.Placement.Last, func(w fsm.Worker) bool {
		return state.Nodes[w.Node] == nil || slices.Contains(missing, state.Nodes[w.Node].Name)
	})
	if !gone && len(parts) == len(t.Placement.Last) {
		trees := &final.Trees
		c.Trees = &fsm.Trees{Emitted: trees.Emitted, Acked: trees.Acked, Failed: trees.Failed, TimedOut: trees.TimedOut, Loss: final.Loss()}
	}
}

func workerNodes(workers []fsm.Worker) []string {
	nodes := map[string]bool{}
	for _, w := range workers {
		nodes[w.Node] = true
	}
	return slices.Collect(maps.Keys(nodes))
}

// ended returns the ended topologies that are remembered, the oldest first.
func (a *Agent) ended(state *fsm.State) []*fsm.Ended {
	limits := a.limits.Load()
	var since time.Time
	if limits.KeepEnded > 0 {
		since = time.Now().Add(-limits.KeepEnded)
	}
	return fsm.Remembered(state.Ended, limits.MostEnded, since)
}

// endedTopology describes a topology that has ended, in the form that is used for running ones.
func endedTopology(e *fsm.Ended) api.Topology {
	t := api.Topology{
		Name: e.Name, ID: e.ID, Status: api.Ended, State: e.State(), Version: e.Version, Submitted: e.Submitted, By: e.By,
		End: &api.End{At: e.At, Ending: e.Ending, Trees: e.Trees},
	}
	if e.Final != nil {
		t.Components = len(e.Final.Components)
		for i := range e.Final.Components {
			t.Tasks += e.Final.Components[i].Tasks
		}
	}
	return t
}

// endedStatus returns all details of a topology that has ended.
func endedStatus(state *fsm.State, e *fsm.Ended) api.TopologyStatus {
	s := api.TopologyStatus{Topology: endedTopology(e)}
	if e.Final != nil {
		s.Stats = *e.Final
		s.Stats.State, s.Stats.Reason = endState(e.Ending.How), e.Ending.Why
	}
	if v := versionOf(state, e); v != nil {
		s.File, s.Bundle = v.Source.File, v.Source.Bundle
	}
	return s
}

// endState returns the state of a run that has ended in the same way.
func endState(how fsm.How) string {
	switch how {
	case fsm.Finished:
		return stats.Finished
	case fsm.Failed:
		return stats.Failed
	}
	return stats.Stopped
}

// versionOf returns what an ended topology ran last, or nil if that is forgotten.
func versionOf(state *fsm.State, e *fsm.Ended) *fsm.Version {
	for _, v := range state.Versions[e.Name] {
		if v.ID == e.ID && v.Number == e.Version {
			return v
		}
	}
	return nil
}
