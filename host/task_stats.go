package host

import (
	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/load/plan"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// stats returns the task's counts without those of a spout's trees, and adds its emits and answers to the component's streams and
// edges.
func (t *task) stats(streams []stats.Stream, edges []stats.Edge) stats.Task {
	s := stats.Task{
		ID: t.id, Component: t.component.ID, Kind: string(t.component.Kind), State: t.status().String(),
		Restarts: t.count.restarts.Load(), Errors: t.count.errors.Load(), Lost: t.count.lost.Load(),
		Busy: t.busy.Sum().Seconds(), Held: t.held.Sum().Seconds(), Limited: t.limited.Sum().Seconds(),
	}
	s.Latency, s.Spent = t.count.measured()
	if t.broken.Load() {
		s.State = stats.Failed
	}
	pid, since, usage := t.process.current()
	s.PID, s.Since, s.CPU, s.Memory = pid, since, usage.CPU.Seconds(), usage.Memory
	for i := range streams {
		emitted, transferred := t.out.Stream(streams[i].Stream).Counts()
		streams[i].Emitted += emitted
		streams[i].Transferred += transferred
		s.Emitted += emitted
		s.Transferred += transferred
	}
	for i := range edges {
		executed, acked, failed := t.inputs.All[i].Counts()
		edges[i].Executed += executed
		edges[i].Acked += acked
		edges[i].Failed += failed
		s.Executed += executed
		s.Acked += acked
		s.Failed += failed
	}
	if t.queue != nil {
		s.Queue, s.QueueLimit = uint64(t.queue.Len()), uint64(t.settings.queueTuples)
		s.InFlight = uint64(t.inFlight.Len())
	}
	return s
}

// streamsOf returns the streams that a component's emits are counted by, without counts: the declared ones, or the default stream
// if there are none.
func streamsOf(c *plan.Component) (list []stats.Stream) {
	for _, id := range c.StreamIDs() {
		list = append(list, stats.Stream{Component: c.ID, Stream: id})
	}
	if len(list) == 0 {
		list = append(list, stats.Stream{Component: c.ID, Stream: gstorm.DefaultStream})
	}
	return list
}
