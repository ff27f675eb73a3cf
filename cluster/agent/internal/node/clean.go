package node

import (
	"math"
	"time"

	"github.com/gstorm/gstorm/cluster/agent/internal/bundles"
	"github.com/gstorm/gstorm/cluster/blob"
	"github.com/gstorm/gstorm/cluster/logs"
)

// collectEvery is how often bundles are removed that nothing on this node needs, and keepUnused how long those are kept.
const (
	collectEvery = 10 * time.Minute
	keepUnused   = time.Hour
)

// collect removes bundles that nothing on this node needs.
func (n *Node) collect() {
	used := map[blob.Hash]bool{}
	state, _ := n.member.Consensus.State()
	for _, t := range state.Topologies {
		for _, hash := range t.Bundles() {
			used[blob.Hash(hash)] = true
		}
	}
	n.mu.Lock()
	for _, p := range n.ready {
		if p.topology != nil {
			used[blob.Hash(p.topology.Source.Bundle)] = true
		}
	}
	n.mu.Unlock()
	kept := bundles.KeptVersions(state, used, n.bundles.Size, bundles.MaxVersionBytes)
	if err := n.bundles.Collect(func(h blob.Hash) bool { return used[h] }, func(h blob.Hash) bool { return kept[h] }, time.Now().Add(-keepUnused)); err != nil {
		n.member.Log.Warn("bundles that are not used could not be removed", "error", err)
	}
}

// cleanLogs removes the logs that exceed the configured age or size.
func (n *Node) cleanLogs() {
	l := n.member.Limits()
	clean := logs.CleanOptions{Folder: n.logsFolder(), Size: math.MaxInt64, Busy: map[logs.Busy]bool{}}
	if l.KeepLogs > 0 {
		clean.Before = time.Now().Add(-l.KeepLogs)
	}
	if l.KeepLogsMB > 0 {
		clean.Size = int64(l.KeepLogsMB) << 20
	}
	states, _ := n.processes.States()
	for _, s := range states {
		clean.Busy[logs.Busy{Topology: s.Topology, Worker: s.Worker}] = true
	}
	n.mu.Lock()
	for _, w := range n.orders.Workers {
		clean.Busy[logs.Busy{Topology: w.Topology, Worker: w.Worker}] = true
	}
	n.mu.Unlock()
	if err := logs.Clean(clean); err != nil {
		n.member.Log.Warn("old logs could not be removed", "error", err)
	}
}
