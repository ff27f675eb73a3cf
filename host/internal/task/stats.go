package task

import (
	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/load/plan"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// Stats returns the task's counts without those of a spout's trees, and adds its emits and answers to the component's streams and
// edges.
func (t *Task) Stats(streams []stats.Stream, edges []stats.Edge) stats.Task {
	s := stats.Task{
		ID: t.ID, Component: t.Component.ID, Kind: string(t.Component.Kind), State: t.Status().String(),
		Restarts: t.Count.Restarts.Load(), Errors: t.Count.Errors.Load(), Lost: t.Count.Lost.Load(),
		Busy: t.Busy.Sum().Seconds(), Held: t.held.Sum().Seconds(), Limited: t.limited.Sum().Seconds(),
	}
	s.Latency, s.Spent = t.Count.Measured()
	if t.Broken.Load() {
		s.State = stats.Failed
	}
	pid, since, usage := t.Process.Current()
	s.PID, s.Since, s.CPU, s.Memory = pid, since, usage.CPU.Seconds(), usage.Memory
	for i := range streams {
		emitted, transferred := t.Out.Stream(streams[i].Stream).Counts()
		streams[i].Emitted += emitted
		streams[i].Transferred += transferred
		s.Emitted += emitted
		s.Transferred += transferred
	}
	for i := range edges {
		executed, acked, failed := t.Inputs.All[i].Counts()
		edges[i].Executed += executed
		edges[i].Acked += acked
		edges[i].Failed += failed
		s.Executed += executed
		s.Acked += acked
		s.Failed += failed
	}
	if t.Queue != nil {
		s.Queue, s.QueueLimit = uint64(t.Queue.Len()), uint64(t.Settings.queueTuples)
		s.InFlight = uint64(t.InFlight.Len())
	}
	return s
}

// Carried returns how many of the task's tuples the last checkpoint has.
func (t *Task) Carried() uint64 { return uint64(t.carried.Load()) }

// StreamsOf returns the streams that a component's emits are counted by, without counts: the declared ones, or the default stream
// if there are none.
func StreamsOf(c *plan.Component) (list []stats.Stream) {
	for _, id := range c.StreamIDs() {
		list = append(list, stats.Stream{Component: c.ID, Stream: id})
	}
	if len(list) == 0 {
		list = append(list, stats.Stream{Component: c.ID, Stream: gstorm.DefaultStream})
	}
	return list
}
