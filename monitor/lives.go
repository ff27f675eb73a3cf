package monitor

import (
	"maps"
	"time"

	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/observe/timeseries"
)

// NodeSums are what the workers of a node have counted for a topology, over all their lives.
type NodeSums struct {
	Node string // id
	Sums timeseries.Sums
}

type taskKey struct {
	component string
	id        int
}

// sums has counts over all lives of workers.
type sums struct {
	components map[string]counts
	streams    map[streamKey]counts
	edges      map[edgeKey]counts
	tasks      map[taskKey]counts
}

// heard is what one node has reported about a topology.
type heard struct {
	at   time.Time // of the last report
	last sums      // that report
	sum  sums      // the counts of the node; they never go down, even if the node has lost its files

	// unknown has the first and the last frame of a time for which the past of the node was not read yet: it is only known how much the
	// node has counted in all of it. If that time began with the topology, there is only the last frame.
	unknown []frame
	read    bool // the past of that time was read
}

func newSums() sums {
	return sums{map[string]counts{}, map[streamKey]counts{}, map[edgeKey]counts{}, map[taskKey]counts{}}
}

// sumsOf returns the sums that a node has reported.
func sumsOf(s *timeseries.Sums) sums {
	all := newSums()
	values := s.Values
	take := func(n int) (v []uint64) {
		v, values = values[:n], values[n:]
		return v
	}
	for _, c := range s.Layout.Components {
		all.components[c.ID] = componentCounts(take(timeseries.ComponentCounts))
	}
	for _, k := range s.Layout.Streams {
		v := take(timeseries.StreamCounts)
		all.streams[streamKey{k.Component, k.Stream}] = counts{emitted: v[0], transferred: v[1]}
	}
	for _, k := range s.Layout.Edges {
		v := take(timeseries.EdgeCounts)
		all.edges[edgeKey{k.Component, k.Source, k.Stream}] = counts{executed: v[0], acked: v[1], failed: v[2]}
	}
	for _, k := range s.Layout.Tasks {
		v := take(timeseries.TaskCounts)
		all.tasks[taskKey{k.Component, k.ID}] = counts{
			emitted: v[timeseries.Emitted], transferred: v[timeseries.Transferred], executed: v[timeseries.Executed], acked: v[timeseries.Acked], failed: v[timeseries.Failed],
			restarts: v[timeseries.Restarts], errors: v[timeseries.Errors],
		}
	}
	for _, k := range s.Layout.Losses {
		lost := counts{lost: take(1)[0]}
		key := taskKey{k.Component, k.ID}
		all.tasks[key] = all.tasks[key].plus(lost)
		all.components[k.Component] = all.components[k.Component].plus(lost)
	}
	return all
}

// componentCounts returns the counts of a component from its numbers in a time series.
func componentCounts(v []uint64) counts {
	return counts{
		emitted: v[timeseries.Emitted], transferred: v[timeseries.Transferred], executed: v[timeseries.Executed], acked: v[timeseries.Acked], failed: v[timeseries.Failed],
		restarts: v[timeseries.Restarts], errors: v[timeseries.Errors], measured: v[timeseries.Measured], took: float64(v[timeseries.Took]) / 1000,
	}
}

// gain adds to s what was counted between from and to.
func (s *sums) gain(from, to *sums) {
	gain(s.components, from.components, to.components)
	gain(s.streams, from.streams, to.streams)
	gain(s.edges, from.edges, to.edges)
	gain(s.tasks, from.tasks, to.tasks)
}

func gain[K comparable](sum, from, to map[K]counts) {
	for key, now := range to {
		sum[key] = sum[key].plus(now.since(from[key]))
	}
}

// worthAsking is how long a node must have been silent before it is asked for its past again.
const worthAsking = 30 * time.Second

// hear adds the reports of nodes. Counts from before the first report of a node are not new, and those from a time in which the node was
// silent while others reported are not of this moment. Both are spread over the time before.
func (r *record) hear(at time.Time, nodes []NodeSums) {
	r.history.told = r.history.told || len(nodes) > 0
	for i := range nodes {
		n := &nodes[i]
		if !n.Sums.Valid() {
			continue
		}
		for _, c := range n.Sums.Layout.Components {
			r.kinds[c.ID] = c.Kind
		}
		now := sumsOf(&n.Sums)
		h := r.nodes[n.Node]
		if h == nil {
			r.nodes[n.Node] = &heard{at: at, last: now, sum: sumsOf(&n.Sums), unknown: []frame{r.frameAt(at, &now)}}
			r.spread(time.Time{}, at, &now)
			continue
		}
		before, gained := h.sum.copy(), newSums()
		gained.gain(&h.last, &now)
		h.sum.gain(&sums{}, &gained)
		if r.knownAfter(h.at) {
			r.spread(h.at, at, &gained)
			from, to, told := r.frameAt(h.at, &before), r.frameAt(at, &h.sum), r.frameAt(at, &now)
			kept := to.topology.emitted == told.topology.emitted && to.topology.executed == told.topology.executed // else the node has begun anew, and its past does not fit
			if h.read && kept && at.Sub(h.at) >= worthAsking {
				h.read, h.unknown = false, []frame{from, to}
			}
		}
		h.at, h.last = at, now
	}
}

func (s *sums) copy() sums {
	return sums{maps.Clone(s.components), maps.Clone(s.streams), maps.Clone(s.edges), maps.Clone(s.tasks)}
}

// knownAfter reports whether there are counts of a later time.
func (r *record) knownAfter(at time.Time) bool {
	n := len(r.recent)
	return n > 0 && r.recent[n-1].at.After(at)
}

// spread adds counts to the frames between two times, as if they had been counted at a constant rate. If from is zero, all were counted
// before the first frame.
func (r *record) spread(from, to time.Time, gained *sums) {
	share := func(at time.Time) float64 {
		if from.IsZero() {
			return 1
		}
		return min(max(at.Sub(from).Seconds()/to.Sub(from).Seconds(), 0), 1)
	}
	for i := range r.recent {
		if part := share(r.recent[i].at); part > 0 {
			r.recent[i].add(gained, part, r.kinds)
		}
	}
	f := r.frameAt(to, gained)
	for _, tier := range r.history.tiers {
		for i := range tier {
			if part := share(tier[i].at); part > 0 {
				var nothing frame
				some := nothing.towards(&f, part)
				tier[i] = tier[i].plus(&some)
			}
		}
	}
}

// add adds a part of sums to t. t owns its maps; they are nil at the beginning.
func (t *totals) add(by *sums, part float64, kinds map[string]string) {
	if t.components == nil {
		t.components, t.tasks, t.streams, t.edges = map[string]counts{}, map[int]counts{}, map[streamKey]counts{}, map[edgeKey]counts{}
	}
	for id, c := range by.components {
		t.components[id] = t.components[id].plus(c.part(part))
	}
	for key, c := range by.streams {
		t.streams[key] = t.streams[key].plus(c.part(part))
	}
	for key, c := range by.edges {
		t.edges[key] = t.edges[key].plus(c.part(part))
	}
	for key, c := range by.tasks {
		t.tasks[key.id] = t.tasks[key.id].plus(c.part(part))
	}
	t.topology = ofTopology(t.components, kinds)
}

// part returns a share of the counts that a node reports.
func (c counts) part(share float64) counts {
	of := func(n uint64) uint64 { return between(0, n, share) }
	return counts{
		emitted: of(c.emitted), transferred: of(c.transferred), executed: of(c.executed), acked: of(c.acked), failed: of(c.failed),
		measured: of(c.measured), took: c.took * share, restarts: of(c.restarts), errors: of(c.errors), lost: of(c.lost),
	}
}

// ofTopology returns the counts of a topology: those of trees are of its spouts, and the others are sums of all components.
func ofTopology(components map[string]counts, kinds map[string]string) (all counts) {
	for id, c := range components {
		all.emitted += c.emitted
		all.transferred += c.transferred
		all.executed += c.executed
		if kinds[id] == spout {
			all.acked += c.acked
			all.failed += c.failed
			all.measured += c.measured
			all.took += c.took
		}
	}
	return all
}

// overLives replaces the counts in t by those over all lives of workers, if nodes report them.
func (r *record) overLives(t *totals, s *stats.Snapshot) {
	if len(r.nodes) == 0 {
		return
	}
	all := newSums()
	for _, h := range r.nodes {
		all.gain(&sums{}, &h.sum)
	}
	for id, c := range all.components {
		n := t.components[id]
		c.busy, c.held, c.cpu, c.limited = n.busy, n.held, n.cpu, n.limited
		t.components[id] = c
	}
	for i := range s.Tasks {
		task := &s.Tasks[i]
		c, n := all.tasks[taskKey{task.Component, task.ID}], t.tasks[task.ID]
		n.emitted, n.transferred, n.executed, n.acked, n.failed = c.emitted, c.transferred, c.executed, c.acked, c.failed
		n.restarts, n.errors, n.lost = c.restarts, c.errors, c.lost
		t.tasks[task.ID] = n
	}
	for key, c := range all.streams {
		t.streams[key] = c
	}
	for key, c := range all.edges {
		t.edges[key] = c
	}
	t.topology = ofTopology(t.components, r.kinds)
}
