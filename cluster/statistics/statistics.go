// Package statistics adds up what the workers of a topology have counted.
package statistics

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/HdrHistogram/hdrhistogram-go"

	"github.com/gstorm/gstorm/internal/observe/latency"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/value/eventtime"
)

// Part is what one worker has counted.
type Part struct {
	// Worker and Node are the worker's number and the name of its node. The worker does not send them; the agent that collects
	// the parts fills them in.
	Worker int            `json:"-"`
	Node   string         `json:"-"`
	Stats  stats.Snapshot `json:"stats"`
	// Latencies are the distributions of the components' latencies in microseconds, by component id, in HdrHistogram's compressed
	// form (version 2). Unlike percentiles they can be added up.
	Latencies map[string][]byte `json:"latencies,omitempty"`
	// Vitals are those of Stats, whose JSON does not have them. A Part only goes to agents and workers.
	Vitals []stats.Vitals `json:"vitals,omitempty"`
}

// Sum returns the counts of a whole topology. The error names a component whose latencies can't be read. They are left out.
func Sum(parts []Part) (sum stats.Snapshot, err error) {
	index := map[string]int{}
	var tasks []stats.Task
	latencies := map[string]*hdrhistogram.Histogram{}
	letters := map[string]int{} // by node: its workers have the same number
	for _, p := range parts {
		s := &p.Stats
		sum.Topology = s.Topology
		if sum.Started.IsZero() || s.Started.Before(sum.Started) {
			sum.Started = s.Started
		}
		sum.Seconds = max(sum.Seconds, s.Seconds)
		sum.State = slowest(sum.State, s.State)
		sum.Incomplete = cmp.Or(sum.Incomplete, s.Incomplete)
		addTrees(&sum.Trees, &s.Trees)
		addCheckpoints(&sum, s)
		for i := range s.Components {
			c := &s.Components[i]
			at, known := index[c.ID]
			if !known {
				at = len(sum.Components)
				index[c.ID] = at
				sum.Components = append(sum.Components, stats.Component{ID: c.ID, Kind: c.Kind})
			}
			addComponent(&sum.Components[at], c)
		}
		for _, t := range s.Tasks {
			t.Worker, t.Node = p.Worker, p.Node
			tasks = append(tasks, t)
		}
		sum.Streams = append(sum.Streams, s.Streams...)
		sum.Edges = append(sum.Edges, s.Edges...)
		for id, text := range p.Latencies {
			h, decodeErr := hdrhistogram.Decode(text)
			if decodeErr != nil {
				err = fmt.Errorf("the latencies of component %q can't be read: %w", id, decodeErr)
				continue
			}
			if latencies[id] == nil {
				latencies[id] = h
			} else {
				latencies[id].Merge(h)
			}
		}
		sum.Errors = append(sum.Errors, s.Errors...)
		sum.DeadLetters += s.DeadLetters - letters[p.Node]
		letters[p.Node] = s.DeadLetters
		sum.Metrics = append(sum.Metrics, s.Metrics...)
		sum.Vitals = append(sum.Vitals, p.Vitals...)
	}
	for _, id := range slices.Sorted(maps.Keys(latencies)) {
		if at, known := index[id]; known {
			sum.Components[at].Latency = latency.Of(latencies[id])
		}
	}
	sum.Tasks = sumTasks(tasks, index)
	sum.Streams = sumStreams(sum.Streams, index)
	sum.Edges = sumEdges(sum.Edges, index)
	slices.SortStableFunc(sum.Errors, func(a, b stats.ComponentError) int { return a.Latest().Compare(b.Latest()) })
	for i := range sum.Sinks {
		sum.Sinks[i].Explain(sum.Errors) // its process may be in another worker than its outbox
	}
	slices.SortStableFunc(sum.Metrics, func(a, b stats.Metric) int {
		return cmp.Or(cmp.Compare(a.Component, b.Component), cmp.Compare(a.Task, b.Task), cmp.Compare(a.Name, b.Name))
	})
	return sum, err
}

// addCheckpoints adds what a worker knows of checkpoints, and of what they carry.
func addCheckpoints(sum, s *stats.Snapshot) {
	sum.Commit = sum.Commit.Later(s.Commit)
	for _, c := range s.Checkpoints {
		sum.Checkpoints = stats.AddCheckpoint(sum.Checkpoints, c)
	}
	for _, state := range s.States {
		sum.States = stats.AddState(sum.States, state)
	}
	for _, sink := range s.Sinks {
		sum.Sinks = stats.AddSink(sum.Sinks, sink)
	}
	for _, stuck := range s.Stuck {
		sum.Stuck = stats.AddStuck(sum.Stuck, stuck)
	}
}

// states are the states of a run. The sum of several parts has the state that comes first here.
var states = []string{stats.Failed, stats.Starting, stats.Draining, stats.Running, stats.Stopped, stats.Finished}

func slowest(a, b string) string {
	if a == "" || slices.Index(states, b) < slices.Index(states, a) {
		return b
	}
	return a
}

func addTrees(sum, t *stats.Trees) {
	sum.Emitted += t.Emitted
	sum.Acked += t.Acked
	sum.Failed += t.Failed
	sum.TimedOut += t.TimedOut
	sum.Pending += t.Pending
	sum.Late += t.Late
}

func addComponent(sum, c *stats.Component) {
	sum.Tasks += c.Tasks
	sum.Emitted += c.Emitted
	sum.Transferred += c.Transferred
	sum.Executed += c.Executed
	sum.Acked += c.Acked
	sum.Failed += c.Failed
	sum.Restarts += c.Restarts
	sum.Errors += c.Errors
	sum.Lost += c.Lost
	sum.LostReason = eventtime.MainReason(sum.LostReason, c.LostReason)
	sum.Queue += c.Queue
	sum.InFlight += c.InFlight
	sum.Spent.Add(&c.Spent)
}

// Encode returns a histogram in the form that a Part has.
func Encode(h *hdrhistogram.Histogram) ([]byte, error) {
	return h.Encode(hdrhistogram.V2CompressedEncodingCookieBase)
}

// PartOf returns the Part of a worker with its counts, and its latencies by component.
func PartOf(s stats.Snapshot, latencies map[string]*hdrhistogram.Histogram) (Part, error) {
	part := Part{Stats: s, Vitals: s.Vitals, Latencies: map[string][]byte{}}
	for id, h := range latencies {
		text, err := Encode(h)
		if err != nil {
			return part, err
		}
		part.Latencies[id] = text
	}
	return part, nil
}
