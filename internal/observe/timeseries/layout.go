package timeseries

import (
	"slices"

	"github.com/gstorm/gstorm/internal/observe/stats"
)

// Layout says what the values of a record belong to: first all components, then streams, edges and tasks, and then the losses of
// tasks. Entries are only added, never removed, as long as the topology exists.
type Layout struct {
	Components []Component `json:"components"`
	Streams    []Stream    `json:"streams"`
	Edges      []Edge      `json:"edges"`
	Tasks      []Task      `json:"tasks,omitempty"`
	// Losses are the tasks that have lost something, with one value each. Most topologies have none, so their files are
	// compatible with versions that do not know this field.
	Losses []Task `json:"losses,omitempty"`
}

// Component is a component with counts.
type Component struct {
	ID   string `json:"id"`
	Kind string `json:"kind"`
}

// Stream is an output stream of a component.
type Stream struct {
	Component string `json:"component"`
	Stream    string `json:"stream"`
}

// Edge is an input of a component.
type Edge struct {
	Component string `json:"component"`
	Source    string `json:"source"`
	Stream    string `json:"stream"`
}

// Task is a task of a component. If tasks are renumbered, they count as new tasks.
type Task struct {
	Component string `json:"component"`
	ID        int    `json:"id"`
}

// The values of a component: counts, which never decrease, and gauges.
const (
	Emitted = iota
	Transferred
	Executed
	Acked
	Failed
	Restarts
	Errors
	Measured // number of measured latencies
	Took     // sum of these latencies in µs
	ComponentCounts

	P50      = 0 // µs, the highest value of the node's workers
	P99      = 1 // µs, the highest value of the node's workers
	Capacity = 2 // load of the busiest task over the last 10 to 20 s, in 1/10,000
	Queue    = 3
	InFlight = 4
	Gauges   = 5
)

// The number of values of a stream (Emitted, Transferred), of an edge (Executed, Acked, Failed) and of a task (up to Errors).
const (
	StreamCounts = 2
	EdgeCounts   = 3
	TaskCounts   = Errors + 1
)

// plain returns the layout without tasks.
func (l *Layout) plain() Layout {
	c := *l
	c.Tasks, c.Losses = nil, nil
	return c
}

// series returns the number of components, streams and edges, which are stored over time.
func (l *Layout) series() int { return len(l.Components) + len(l.Streams) + len(l.Edges) }

// Width returns the number of counts.
func (l *Layout) Width() int {
	return len(l.Components)*ComponentCounts + len(l.Streams)*StreamCounts + len(l.Edges)*EdgeCounts + len(l.Tasks)*TaskCounts + len(l.Losses)
}

// places has the index of the first count for each entry of a layout.
type places struct {
	components map[string]int
	streams    map[Stream]int
	edges      map[Edge]int
	tasks      map[Task]int
	losses     map[Task]int
}

func (l *Layout) places() places {
	p := places{map[string]int{}, map[Stream]int{}, map[Edge]int{}, map[Task]int{}, map[Task]int{}}
	at := 0
	for _, c := range l.Components {
		p.components[c.ID] = at
		at += ComponentCounts
	}
	for _, s := range l.Streams {
		p.streams[s] = at
		at += StreamCounts
	}
	for _, e := range l.Edges {
		p.edges[e] = at
		at += EdgeCounts
	}
	for _, t := range l.Tasks {
		p.tasks[t] = at
		at += TaskCounts
	}
	for i, t := range l.Losses {
		p.losses[t] = at + i
	}
	return p
}

// with returns the layout with all entries that a snapshot needs. grown reports whether any were added.
func (l *Layout) with(p *places, s *stats.Snapshot) (more Layout, grown bool) {
	more = Layout{slices.Clone(l.Components), slices.Clone(l.Streams), slices.Clone(l.Edges), slices.Clone(l.Tasks), slices.Clone(l.Losses)}
	for i := range s.Components {
		if c := &s.Components[i]; missing(p.components, c.ID) {
			more.Components, grown = append(more.Components, Component{c.ID, c.Kind}), true
		}
	}
	for i := range s.Streams {
		if k := (Stream{s.Streams[i].Component, s.Streams[i].Stream}); missing(p.streams, k) {
			more.Streams, grown = append(more.Streams, k), true
		}
	}
	for i := range s.Edges {
		if k := (Edge{s.Edges[i].Component, s.Edges[i].Source, s.Edges[i].Stream}); missing(p.edges, k) {
			more.Edges, grown = append(more.Edges, k), true
		}
	}
	for i := range s.Tasks {
		if k := (Task{s.Tasks[i].Component, s.Tasks[i].ID}); missing(p.tasks, k) {
			more.Tasks, grown = append(more.Tasks, k), true
		}
		if k := (Task{s.Tasks[i].Component, s.Tasks[i].ID}); s.Tasks[i].Lost > 0 && missing(p.losses, k) {
			more.Losses, grown = append(more.Losses, k), true
		}
	}
	return more, grown
}

func missing[K comparable](places map[K]int, key K) bool {
	_, known := places[key]
	return !known
}

// moved converts counts of this layout to another one, which must have all entries of this one.
func (l *Layout) moved(values []uint64, to *Layout) []uint64 {
	all, p, at := make([]uint64, to.Width()), to.places(), 0
	take := func(place, n int) {
		copy(all[place:place+n], values[at:at+n])
		at += n
	}
	for _, c := range l.Components {
		take(p.components[c.ID], ComponentCounts)
	}
	for _, s := range l.Streams {
		take(p.streams[s], StreamCounts)
	}
	for _, e := range l.Edges {
		take(p.edges[e], EdgeCounts)
	}
	for _, t := range l.Tasks {
		take(p.tasks[t], TaskCounts)
	}
	for _, t := range l.Losses {
		take(p.losses[t], 1)
	}
	return all
}

// counted returns the counts of a snapshot. The layout must have all entries that the snapshot needs.
func (l *Layout) counted(p *places, s *stats.Snapshot) []uint64 {
	all := make([]uint64, l.Width())
	for i := range s.Components {
		c := &s.Components[i]
		at := p.components[c.ID]
		copy(all[at:], []uint64{
			c.Emitted, c.Transferred, c.Executed, c.Acked, c.Failed, c.Restarts, c.Errors, c.Latency.Count, uint64(c.Latency.Mean * 1000 * float64(c.Latency.Count)),
		})
	}
	for i := range s.Streams {
		at := p.streams[Stream{s.Streams[i].Component, s.Streams[i].Stream}]
		all[at], all[at+1] = s.Streams[i].Emitted, s.Streams[i].Transferred
	}
	for i := range s.Edges {
		e := &s.Edges[i]
		at := p.edges[Edge{e.Component, e.Source, e.Stream}]
		all[at], all[at+1], all[at+2] = e.Executed, e.Acked, e.Failed
	}
	for i := range s.Tasks {
		t := &s.Tasks[i]
		at := p.tasks[Task{t.Component, t.ID}]
		copy(all[at:], []uint64{t.Emitted, t.Transferred, t.Executed, t.Acked, t.Failed, t.Restarts, t.Errors})
		if t.Lost > 0 {
			all[p.losses[Task{t.Component, t.ID}]] = t.Lost
		}
	}
	return all
}

// Sums are the total counts of a node's workers, over all their processes.
type Sums struct {
	Layout Layout   `json:"layout"`
	Values []uint64 `json:"values"`
}

// Valid reports whether the number of values matches the layout.
func (s *Sums) Valid() bool { return len(s.Values) == s.Layout.Width() }
