package host

import (
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/intake"
	"github.com/gstorm/gstorm/internal/load/plan"
	"github.com/gstorm/gstorm/internal/observe/latency"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// addComponent adds a component with its tasks, streams and edges. It reads every count once, so that the sums are always
// consistent. took is an empty histogram that the caller reuses for all components, because it is large.
func (w *Worker) addComponent(s *stats.Snapshot, c *plan.Component, took *hdrhistogram.Histogram) {
	sum := stats.Component{ID: c.ID, Kind: string(c.Kind)}
	streams := streamsOf(c)
	var edges []stats.Edge
	if c.Kind == gstorm.BoltKind {
		edges = intake.InputsOf(c)
	}
	for _, id := range c.TaskIDs {
		t := w.tasks[id]
		if t == nil {
			continue
		}
		task := t.stats(streams, edges)
		if c.Kind == gstorm.SpoutKind {
			w.addTrees(&s.Trees, &task)
		}
		t.count.mergeLatency(took)
		s.Tasks = append(s.Tasks, task)
		sum.Add(&task)
	}
	sum.Latency = latency.Of(took)
	sum.LostReason = w.errors.lossReason(c.ID)
	s.Components = append(s.Components, sum)
	for _, stream := range streams {
		if len(c.Outputs) > 0 || stream.Emitted > 0 {
			s.Streams = append(s.Streams, stream)
		}
	}
	for i, e := range edges {
		if ticks := i == len(edges)-1; !ticks || e.Executed+e.Acked+e.Failed > 0 {
			s.Edges = append(s.Edges, e)
		}
	}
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

// addTrees adds the counts of a spout task's ledger to the trees and to the task.
func (w *Worker) addTrees(trees *stats.Trees, task *stats.Task) {
	c, pending := w.trackers[task.ID].counts()
	task.Acked, task.Failed, task.InFlight = c.Acked, c.Failed+c.TimedOut, uint64(pending)
	trees.Emitted += c.Opened
	trees.Acked += c.Acked
	trees.Failed += c.Failed
	trees.TimedOut += c.TimedOut
	trees.Late += c.Late
	trees.Pending += uint64(pending)
}

// leastStuck is from which time on a call is reported as stuck. A process is asked about it once a second.
const leastStuck = 5 * time.Second

// stats returns the task's counts without those of a spout's trees, and adds its emits and answers to the component's streams and
// edges.
func (t *task) stats(streams []stats.Stream, edges []stats.Edge) stats.Task {
	s := stats.Task{
		ID: t.id, Component: t.component.ID, Kind: string(t.component.Kind), State: taskState(t.state.Load()).String(),
		Restarts: t.count.restarts.Load(), Errors: t.count.errors.Load(), Lost: t.count.lost.Load(),
		Busy: t.busy.Sum().Seconds(), Held: t.held.Sum().Seconds(), Limited: t.limited.Sum().Seconds(),
	}
	s.Latency, s.Spent = t.count.measured()
	if session := t.session.Load(); session != nil {
		if stuck := time.Duration(session.stuck.Load()); stuck >= leastStuck {
			s.Stuck = stuck.Seconds()
		}
	}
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
