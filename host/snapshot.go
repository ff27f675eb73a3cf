package host

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"github.com/gstorm/gstorm/host/route"
	"github.com/gstorm/gstorm/host/session"
	"github.com/gstorm/gstorm/internal/load/plan"
	"github.com/gstorm/gstorm/internal/observe/latency"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// status is the state of the run as a whole.
type status struct {
	state  string
	reason string
	ended  time.Time // zero: it has not ended
}

// setStatus changes the state. It ignores Running after a drain has begun, because bolts may become ready late. An empty reason
// keeps the previous one.
func (w *Worker) setStatus(state, reason string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if state == stats.Running && w.status.state != stats.Starting {
		return
	}
	w.status.state = state
	if reason != "" {
		w.status.reason = reason
	}
	if state == stats.Failed || state == stats.Stopped {
		w.status.ended = time.Now()
	}
}

// setEnded sets the state after an orderly end.
func (w *Worker) setEnded() {
	pending := w.pending()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.status.ended = time.Now()
	w.status.state = stats.Stopped
	if w.status.reason == "" {
		w.status.state, w.status.reason = stats.Finished, "every spout has finished"
	}
	if text := w.unanswered.String(); text != "" {
		w.status.reason += "; " + text
	}
	if w.overdue.Load() && pending > 0 {
		w.status.reason += "; " + formatPending(pending)
	}
}

// Snapshot returns the current state and counts of the run.
func (w *Worker) Snapshot() stats.Snapshot {
	w.mu.Lock()
	status := w.status
	w.mu.Unlock()
	if status.state == stats.Starting {
		status.reason = fmt.Sprintf("%d of %d tasks are ready", w.tasksUp(), len(w.own))
	}
	now := status.ended
	if now.IsZero() {
		now = time.Now()
	}
	s := stats.Snapshot{
		Topology: w.plan.Topology, State: status.state, Reason: status.reason,
		Started: w.started, Seconds: now.Sub(w.started).Seconds(), Commit: w.commits.lastCommit(), Metrics: w.metrics.list(),
		Tasks: []stats.Task{}, Streams: []stats.Stream{}, Edges: []stats.Edge{},
	}
	order := make([]*plan.Component, 0, len(w.plan.Components))
	for i := range w.plan.Components {
		order = append(order, &w.plan.Components[i])
	}
	slices.SortStableFunc(order, func(a, b *plan.Component) int { return cmp.Compare(a.Stage, b.Stage) })
	took := latency.New()
	for _, c := range order {
		took.Reset()
		w.addComponent(&s, c, took)
		s.Errors = append(s.Errors, w.errors.errors(c.ID)...)
	}
	if w.time != nil {
		w.time.addTo(s.Tasks)
	}
	slices.SortStableFunc(s.Errors, func(a, b stats.ComponentError) int { return a.Latest().Compare(b.Latest()) })
	if w.options.Letters != nil {
		s.DeadLetters = w.options.Letters.Count()
	}
	return s
}

// pending returns how many trees are open.
func (w *Worker) pending() (n uint64) {
	for _, l := range w.loops {
		n += uint64(l.tracker.pending())
	}
	return n
}

// Latencies returns the histograms behind the snapshot's latencies, by component, in microseconds.
func (w *Worker) Latencies() map[string]*hdrhistogram.Histogram {
	all := map[string]*hdrhistogram.Histogram{}
	for _, t := range w.own {
		if all[t.component.ID] == nil {
			all[t.component.ID] = latency.New()
		}
		t.count.mergeLatency(all[t.component.ID])
	}
	return all
}

// taskIDs returns the task IDs of the targets.
func taskIDs(targets []route.Target) []int32 {
	return session.AppendIDs(make([]int32, 0, len(targets)), targets)
}

func formatID(id uint64) string { return strconv.FormatUint(id, 10) }
