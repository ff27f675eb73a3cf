package statistics

import (
	"cmp"
	"slices"

	"github.com/gstorm/gstorm/internal/observe/stats"
)

// Retire adds the counts of a worker that has ended to the sum of such counts. Queues and pending trees are left out, because
// only a running worker has them.
func Retire(ended, s *stats.Snapshot) { add(ended, s, true) }

// AddEnded adds the counts of workers that have ended to the sum of those that run, so that no counter decreases when a worker
// ends. Tasks that are not in sum are left out, because they run on another node now.
func AddEnded(sum, ended *stats.Snapshot) { add(sum, ended, false) }

func add(to, s *stats.Snapshot, tasks bool) {
	to.Topology, to.State = cmp.Or(to.Topology, s.Topology), cmp.Or(to.State, s.State)
	if to.Started.IsZero() || s.Started.Before(to.Started) {
		to.Started = s.Started
	}
	trees := s.Trees
	trees.Pending = 0
	addTrees(&to.Trees, &trees)
	for _, c := range s.Components {
		at := slices.IndexFunc(to.Components, func(o stats.Component) bool { return o.ID == c.ID })
		if at < 0 {
			at = len(to.Components)
			to.Components = append(to.Components, stats.Component{ID: c.ID, Kind: c.Kind})
		}
		c.Tasks, c.Queue, c.InFlight = 0, 0, 0
		addComponent(&to.Components[at], &c)
		addLatency(&to.Components[at].Latency, c.Latency)
	}
	for _, t := range s.Tasks {
		at := slices.IndexFunc(to.Tasks, func(o stats.Task) bool { return o.Component == t.Component && o.ID == t.ID })
		if at < 0 && !tasks {
			continue
		}
		if at < 0 {
			at = len(to.Tasks)
			to.Tasks = append(to.Tasks, stats.Task{ID: t.ID, Component: t.Component, Kind: t.Kind})
		}
		t.Queue, t.InFlight = 0, 0
		addTask(&to.Tasks[at], &t)
		addLatency(&to.Tasks[at].Latency, t.Latency)
	}
	index := map[string]int{}
	for i := range to.Components {
		index[to.Components[i].ID] = i
	}
	to.Streams = sumStreams(slices.Concat(to.Streams, s.Streams), index)
	to.Edges = sumEdges(slices.Concat(to.Edges, s.Edges), index)
}

// addLatency combines counts, means and maxima. The quantiles stay those of to, unless it has none.
func addLatency(to *stats.Latency, l stats.Latency) {
	if to.Count == 0 {
		*to = l
		return
	}
	sum := to.Mean*float64(to.Count) + l.Mean*float64(l.Count)
	to.Count += l.Count
	to.Mean, to.Max = sum/float64(to.Count), max(to.Max, l.Max)
}
