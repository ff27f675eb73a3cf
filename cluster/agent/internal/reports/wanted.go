package reports

import (
	"github.com/gstorm/gstorm/internal/observe/exposition"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// Want sets what the metrics of this agent say about autoscaling, by the names of topologies. The leader calls it.
func (rs *Reports) Want(wanted map[string]*stats.Wanted) {
	var list []exposition.Topology
	for name, w := range wanted {
		list = append(list, exposition.Topology{Cluster: rs.member.Cluster, Node: rs.member.Name, Stats: stats.Snapshot{Topology: name, Wanted: w}})
	}
	rs.wanted.Store(list)
}

// wants implements exposition.Wants.
func (rs *Reports) wants() []exposition.Topology {
	list, _ := rs.wanted.Load().([]exposition.Topology)
	return list
}
