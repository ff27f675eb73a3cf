package monitor

import (
	"time"

	"github.com/gstorm/gstorm/internal/observe/stats"
)

// counts are cumulative. The difference of two is what was counted between them.
type counts struct {
	emitted, transferred, executed, acked, failed uint64
	measured                                      uint64  // how many latencies
	took                                          float64 // their sum, in ms
	busy, held, cpu                               float64 // seconds
	restarts, errors, lost                        uint64
	queued, answered                              uint64  // tuples
	queue, pipe, child                            float64 // where their time went, in seconds: see stats.Spent
	limited                                       float64 // seconds
}

func (c counts) plus(o counts) counts {
	return counts{
		c.emitted + o.emitted, c.transferred + o.transferred, c.executed + o.executed, c.acked + o.acked, c.failed + o.failed,
		c.measured + o.measured, c.took + o.took, c.busy + o.busy, c.held + o.held, c.cpu + o.cpu, c.restarts + o.restarts, c.errors + o.errors, c.lost + o.lost,
		c.queued + o.queued, c.answered + o.answered, c.queue + o.queue, c.pipe + o.pipe, c.child + o.child, c.limited + o.limited,
	}
}

// since returns what was counted after o. Nothing in it is below 0.
func (c counts) since(o counts) counts {
	return counts{
		less(c.emitted, o.emitted), less(c.transferred, o.transferred), less(c.executed, o.executed), less(c.acked, o.acked), less(c.failed, o.failed),
		less(c.measured, o.measured), max(c.took-o.took, 0), max(c.busy-o.busy, 0), max(c.held-o.held, 0), max(c.cpu-o.cpu, 0),
		less(c.restarts, o.restarts), less(c.errors, o.errors), less(c.lost, o.lost),
		less(c.queued, o.queued), less(c.answered, o.answered), max(c.queue-o.queue, 0), max(c.pipe-o.pipe, 0), max(c.child-o.child, 0), max(c.limited-o.limited, 0),
	}
}

func less(a, b uint64) uint64 {
	if a < b {
		return 0
	}
	return a - b
}

// mean returns the mean latency in ms, or 0 if none was measured.
func (c counts) mean() float64 {
	if c.measured == 0 {
		return 0
	}
	return c.took / float64(c.measured)
}

func countsOfTask(t *stats.Task) counts {
	return counts{
		t.Emitted, t.Transferred, t.Executed, t.Acked, t.Failed, t.Latency.Count, t.Latency.Mean * float64(t.Latency.Count), t.Busy, t.Held, t.CPU, t.Restarts, t.Errors, t.Lost,
		t.Spent.Queued, t.Spent.Answered, t.Spent.Queue, t.Spent.Pipe, t.Spent.Child, t.Limited,
	}
}

func countsOfComponent(c *stats.Component) counts {
	return counts{
		emitted: c.Emitted, transferred: c.Transferred, executed: c.Executed, acked: c.Acked, failed: c.Failed,
		measured: c.Latency.Count, took: c.Latency.Mean * float64(c.Latency.Count), restarts: c.Restarts, errors: c.Errors, lost: c.Lost,
		queued: c.Spent.Queued, answered: c.Spent.Answered, queue: c.Spent.Queue, pipe: c.Spent.Pipe, child: c.Spent.Child,
	}
}

// began reports whether counting has begun anew after before, because another process counts.
func (c counts) began(before counts) bool {
	return c.emitted < before.emitted || c.transferred < before.transferred || c.executed < before.executed || c.acked < before.acked || c.failed < before.failed
}

// totals has all counts of a topology at one moment. They never go down, also when a worker is started anew or does not answer.
type totals struct {
	at         time.Time
	topology   counts // acked, failed and latencies are those of trees; the rest is the sum of all components
	components map[string]counts
	tasks      map[int]counts
	streams    map[streamKey]counts
	edges      map[edgeKey]counts
}

type streamKey struct{ component, stream string }

type edgeKey struct{ component, source, stream string }

// meter makes totals of successive snapshots.
type meter struct {
	tasks      map[int]counts // as in the last snapshot that had them
	components map[string]counts
	streams    map[streamKey]counts
	edges      map[edgeKey]counts
	sum        totals
}

func newMeter() *meter {
	return &meter{
		tasks: map[int]counts{}, components: map[string]counts{}, streams: map[streamKey]counts{}, edges: map[edgeKey]counts{},
	}
}

// read returns the totals after a snapshot. The first snapshot counts as a whole.
//
// If the counts of a task went down, a new worker has counted them from 0 on, and they are added. A task that is missing adds nothing.
// Streams, edges and components without tasks have only sums over all workers. If such a sum went down, nobody knows what was added to it
// meanwhile, so it adds nothing.
func (m *meter) read(at time.Time, s *stats.Snapshot) totals {
	t := totals{
		at: at, components: make(map[string]counts, len(s.Components)), tasks: make(map[int]counts, len(s.Tasks)),
		streams: make(map[streamKey]counts, len(s.Streams)), edges: make(map[edgeKey]counts, len(s.Edges)),
	}
	gained := map[string]counts{}
	for i := range s.Tasks {
		task := &s.Tasks[i]
		now := countsOfTask(task)
		before := m.tasks[task.ID]
		gain := now.since(before)
		if now.began(before) {
			gain = now
		}
		m.tasks[task.ID] = now
		t.tasks[task.ID] = m.sum.tasks[task.ID].plus(gain)
		gained[task.Component] = gained[task.Component].plus(gain)
	}
	for id, before := range m.sum.tasks {
		if _, there := t.tasks[id]; !there {
			t.tasks[id] = before
		}
	}
	for i := range s.Components {
		c := &s.Components[i]
		now := countsOfComponent(c)
		gain, told := gained[c.ID]
		if !told {
			gain = now.since(m.components[c.ID])
			if now.began(m.components[c.ID]) {
				gain = counts{}
			}
		}
		m.components[c.ID] = now
		t.components[c.ID] = m.sum.components[c.ID].plus(gain)
	}
	for id, before := range m.sum.components {
		if _, there := t.components[id]; !there {
			t.components[id] = before
		}
	}
	m.flows(&t, s)
	for i := range s.Components {
		c := t.components[s.Components[i].ID]
		t.topology.emitted += c.emitted
		t.topology.transferred += c.transferred
		t.topology.executed += c.executed
		if s.Components[i].Kind == spout {
			t.topology.acked += c.acked
			t.topology.failed += c.failed
			t.topology.measured += c.measured
			t.topology.took += c.took
		}
	}
	if len(s.Components) == 0 { // no worker has answered
		t.topology = m.sum.topology
	}
	m.sum = t
	return t
}

func (m *meter) flows(t *totals, s *stats.Snapshot) {
	for i := range s.Streams {
		key := streamKey{s.Streams[i].Component, s.Streams[i].Stream}
		now := counts{emitted: s.Streams[i].Emitted, transferred: s.Streams[i].Transferred}
		t.streams[key] = flowed(m.streams, m.sum.streams, key, now)
	}
	for i := range s.Edges {
		e := &s.Edges[i]
		key := edgeKey{e.Component, e.Source, e.Stream}
		t.edges[key] = flowed(m.edges, m.sum.edges, key, counts{executed: e.Executed, acked: e.Acked, failed: e.Failed})
	}
	for key, before := range m.sum.streams {
		if _, there := t.streams[key]; !there {
			t.streams[key] = before
		}
	}
	for key, before := range m.sum.edges {
		if _, there := t.edges[key]; !there {
			t.edges[key] = before
		}
	}
}

func flowed[K comparable](last, sum map[K]counts, key K, now counts) counts {
	gain := now.since(last[key])
	if now.began(last[key]) {
		gain = counts{}
	}
	last[key] = now
	return sum[key].plus(gain)
}

// The kinds of a component, as snapshots have them.
const (
	spout = "spout"
	bolt  = "bolt"
)
