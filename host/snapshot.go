package host

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"github.com/gstorm/gstorm/host/internal/task"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/observe/latency"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// status is the state of the run as a whole.
type status struct {
	state  string
	reason string
	ended  time.Time // zero: it has not ended

	stuck      error  // why the run has stopped at the end of its input; nil: it has not
	incomplete string // see stats.Snapshot.Incomplete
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

// setEnded sets the state after an orderly end. incomplete may be nil.
func (w *Worker) setEnded(incomplete error) {
	pending := w.pending()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.status.ended = time.Now()
	w.status.state = stats.Stopped
	if incomplete != nil {
		w.status.incomplete = strings.ReplaceAll(incomplete.Error(), "\n", "; ")
	}
	if w.status.reason == "" {
		w.status.state, w.status.reason = stats.Finished, "every spout has finished"
	}
	if text := w.env.Unanswered.String(); text != "" {
		w.status.reason += "; " + text
	}
	if c := w.env.Checkpoints.Stats(); w.env.Drain.State().Carried() && c.Carried > 0 {
		w.status.reason += "; the last checkpoint has " + stats.Quantity(int(c.Carried), "tuple") + " for the next run"
	}
	if w.env.Drain.State().Overdue() && pending > 0 {
		w.status.reason += "; " + formatPending(pending)
	}
}

// Snapshot returns the current state and counts of the run.
func (w *Worker) Snapshot() stats.Snapshot {
	w.mu.Lock()
	status := w.status
	w.mu.Unlock()
	if status.state == stats.Starting {
		status.reason = fmt.Sprintf("%d of %d tasks are ready", w.env.TasksUp(), len(w.env.Own))
		if n := w.env.Migrated.Load(); n > 0 {
			status.reason += fmt.Sprintf(", %s of state migrated", stats.Quantity(int(n), "value"))
		}
	}
	now := status.ended
	if now.IsZero() {
		now = time.Now()
	}
	s := stats.Snapshot{
		Topology: w.env.Plan.Topology, State: status.state, Reason: status.reason, Incomplete: status.incomplete,
		Started: w.env.Started, Seconds: now.Sub(w.env.Started).Seconds(), Commit: w.env.Checkpoints.Stats(), Metrics: w.env.Reports.Metrics.List(),
		Tasks: []stats.Task{}, Streams: []stats.Stream{}, Edges: []stats.Edge{},
		Checkpoints: w.env.Checkpoints.Recent(), Sinks: w.env.Sinks.Stats(), Stuck: w.stuck(), Vitals: []stats.Vitals{w.vitals()},
	}
	order := make([]*plan.Component, 0, len(w.env.Plan.Components))
	for i := range w.env.Plan.Components {
		order = append(order, &w.env.Plan.Components[i])
	}
	slices.SortStableFunc(order, func(a, b *plan.Component) int { return cmp.Compare(a.Stage, b.Stage) })
	took := latency.New()
	for _, c := range order {
		took.Reset()
		w.addComponent(&s, c, took)
		w.addState(&s, c)
		s.Errors = append(s.Errors, w.env.Reports.Errors(c.ID)...)
	}
	if w.env.Watermarks != nil {
		w.env.Watermarks.AddTo(s.Tasks)
		for _, shown := range s.Tasks {
			if t := w.env.Tasks[shown.ID]; t.InFlight != nil {
				shown.Time.Unanswered = t.InFlight.Oldest()
			} else if called := t.Called.Load(); called != 0 {
				shown.Time.Asked = w.env.Started.Add(time.Duration(called))
			}
		}
	}
	slices.SortStableFunc(s.Errors, func(a, b stats.ComponentError) int { return a.Latest().Compare(b.Latest()) })
	if w.options.Letters != nil {
		s.DeadLetters = w.options.Letters.Count()
	}
	w.hide(&s)
	return s
}

// pending returns how many trees are open.
func (w *Worker) pending() (n uint64) {
	for _, l := range w.env.Loops {
		n += uint64(l.Tracker.Pending())
	}
	return n
}

// Latencies returns the histograms behind the snapshot's latencies, by component, in microseconds.
func (w *Worker) Latencies() map[string]*hdrhistogram.Histogram {
	all := map[string]*hdrhistogram.Histogram{}
	for _, t := range w.env.Own {
		if t.Component.Hidden != nil {
			continue
		}
		if all[t.Component.ID] == nil {
			all[t.Component.ID] = latency.New()
		}
		t.Count.MergeLatency(all[t.Component.ID])
	}
	return all
}

// Failures returns the stuck tuples of this worker's bolt tasks and the failed messages of its spout tasks, at most the given number.
func (w *Worker) Failures(most int) stats.Failures {
	all := stats.Failures{Failures: []stats.Failure{}}
	for _, l := range w.env.Loops {
		l.Messages.AddFailures(&all, most)
	}
	for _, t := range w.env.Own {
		list, sum := t.StuckTuples()
		all.Failures, all.Stuck = append(all.Failures, list...), all.Stuck+max(sum.Tuples, len(list))
	}
	all.Trim(most)
	return all
}

// Profile returns where the time of a component's tasks on this worker has gone since the first of the recent calls, and has samples taken for ten
// more seconds.
func (w *Worker) Profile(component string) stats.Profile {
	all := stats.Profile{Component: component}
	now := time.Now()
	for _, t := range w.env.Own {
		if t.Component.ID != component {
			continue
		}
		one := t.Profile.Ask(now)
		one.Component = component
		switch s := w.children[t.ID].Inspect(); {
		case task.InProcess(t.Component):
			one.Problems = []string{fmt.Sprintf("task %d runs within gstorm and not in a process of its own, so it can't be sampled", t.ID)}
		case !s.Started: // it starts
		case !s.Profiles:
			one.Problems = []string{fmt.Sprintf("the library of task %d can't take samples: gstorm's own libraries can, from this version on", t.ID)}
		default:
			t.WakeUp()
		}
		all.Add(&one)
	}
	return all
}

// TakeTraces returns the events of traced trees since the last call; nothing without Options.Traces.
func (w *Worker) TakeTraces() []stats.TraceEvent { return w.env.Traces.Take(time.Now()) }
