package leading

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm/cluster/agent/internal/reports"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// countLimit is how long the leader's other work may wait for the counts of a topology that has ended.
const countLimit = time.Second

// finish adds the final counts of a topology to the command that removes it, and the limits of what is remembered.
func (l *Loop) finish(ctx context.Context, state *fsm.State, c *fsm.Remove) {
	limits := l.member.Limits()
	c.Keep = limits.MostEnded
	if limits.KeepEnded > 0 {
		c.Since = c.At.Add(-limits.KeepEnded)
	}
	// Older agents that do not keep the log are no obstacle: they ask the leader which directories they may remove.
	if state.HasCheckpoint(c.ID) && l.member.Consensus.Understood(&fsm.Remove{Save: true}) == nil {
		c.Save, c.Expires = true, l.member.SavepointExpiry()
	}
	t := state.Topologies[c.Name]
	if t == nil || t.ID != c.ID || len(t.Placement.Last) == 0 {
		return // it never had a worker, or an older agent has forgotten where they were
	}
	ctx, cancel := context.WithTimeout(ctx, countLimit)
	defer cancel()
	// Other nodes may have counts of earlier workers. Those that are lost would only delay the answer.
	nodes := reports.WorkerNodes(t.Placement.Last)
	for id, n := range state.Nodes {
		if n.Lost.IsZero() {
			nodes = append(nodes, id)
		}
	}
	parts, sums, missing := l.reports.Counted(ctx, state, t.ID, t.Placement.Last, nodes)
	last := l.reports.Add(t, parts)
	final := l.monitor.Final(t.ID, last, sums)
	final.Seconds = c.At.Sub(t.Submitted).Seconds()
	c.Final = &final
	gone := slices.ContainsFunc(t.Placement.Last, func(w fsm.Worker) bool {
		return state.Nodes[w.Node] == nil || slices.Contains(missing, state.Nodes[w.Node].Name)
	})
	if !gone && len(parts) == len(t.Placement.Last) {
		trees := &final.Trees
		last.Components = final.Components // with the losses of earlier workers
		c.Trees = &fsm.Trees{Emitted: trees.Emitted, Acked: trees.Acked, Failed: trees.Failed, TimedOut: trees.TimedOut, Loss: lossOf(t, &last)}
	}
}

// lossOf returns fsm.Trees.Loss, given the last snapshot of a topology.
func lossOf(t *fsm.Topology, last *stats.Snapshot) string {
	killed := t.Ending != nil && t.Ending.How == fsm.ByKill && !t.Ending.Suspend
	if !killed || last.Commit == nil || last.Commit.Carried == 0 {
		return last.Failure()
	}
	left := fmt.Sprintf("its savepoint has %s. Their sources may have got acks for them, so only gstorm submit FILE --from-savepoint %s finishes them",
		stats.Quantity(int(last.Commit.Carried), "unhandled tuple"), t.ID)
	return strings.TrimSuffix(left+"; "+last.Failure(), "; ")
}
