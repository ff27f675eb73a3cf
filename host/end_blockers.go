package host

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/task"
)

const (
	// logBlockerAfter is how long a task may delay the end of the run before it is logged.
	logBlockerAfter = time.Second
	// logUsualBlockerAfter is that time for endBlocker.isUsual.
	logUsualBlockerAfter = 10 * time.Second
	// blockerInterval is the interval between checks.
	blockerInterval = 250 * time.Millisecond
)

// endBlocker describes what a task does that keeps the run from ending.
type endBlocker struct {
	what     string        // "": the task delays nothing
	since    time.Duration // by the worker's clock; 0: since it was first seen
	progress uint64        // a changed number means that the task is making progress
	isUsual  bool          // a healthy task does it for a while, as a built-in bolt that emits its last results
}

// patience returns how long the activity may last before it is logged.
func (b endBlocker) patience() time.Duration {
	if b.isUsual {
		return logUsualBlockerAfter
	}
	return logBlockerAfter
}

// logEndBlockers logs which tasks the end of the run waits for and what they do: once for each activity that lasts longer than
// logBlockerAfter.
func (w *Worker) logEndBlockers(ctx context.Context) {
	look := time.NewTicker(blockerInterval)
	defer look.Stop()
	seen := map[int]endBlocker{}
	told := map[int]string{}
	for {
		select {
		case <-look.C:
		case <-ctx.Done():
			return
		}
		if w.env.Drain.State().Carried() || w.env.Checkpoints.MayCarry() && w.env.Drain.State().CarriesSoon(w.env.Drain.Elapsed()) {
			continue
		}
		now := w.env.Clock()
		for _, t := range w.env.Own {
			h, before := w.endBlocker(t, now), seen[t.ID]
			switch {
			case h.since != 0:
			case before.what == h.what && before.progress == h.progress:
				h.since = before.since
			default:
				h.since = now
			}
			seen[t.ID] = h
			left, limited := w.env.Drain.Remaining() // after the deadline, what is aborted is logged elsewhere
			if h.what != "" && h.what != told[t.ID] && now-h.since >= h.patience() && (!limited || left > 0) {
				told[t.ID] = h.what
				w.logEndBlocker(t, h.what, now-h.since)
			}
		}
	}
}

func (w *Worker) logEndBlocker(t *task.Task, what string, took time.Duration) {
	text := fmt.Sprintf("the end waits for this component: %s for %s", what, took.Round(100*time.Millisecond))
	if left, limited := w.env.Drain.Remaining(); limited {
		text += fmt.Sprintf(", and is waited for up to %s more", left.Round(time.Second))
	}
	if w.options.HowToCut != "" {
		text += "; " + w.options.HowToCut
	}
	var attrs []slog.Attr
	if pid, _, _ := t.Process.Current(); pid != 0 {
		attrs = append(attrs, slog.Int("pid", pid))
	}
	t.Log.LogAttrs(context.Background(), slog.LevelWarn, text, attrs...)
}

// endBlocker returns how the task keeps the run from ending. now is the time of Env.Clock.
func (w *Worker) endBlocker(t *task.Task, now time.Duration) endBlocker {
	state, s := t.Status(), w.children[t.ID].Inspect()
	isBuiltin := t.Component.Implementation.Type == gstorm.BuiltinImplementation
	switch {
	case state == task.Stopped, state != task.Draining && !t.Ending() && !w.env.Drain.State().Requested():
		return endBlocker{}
	case state == task.Starting:
		return endBlocker{what: "it has been starting"}
	case s.Closing != "":
		return endBlocker{what: s.Closing}
	case t.Component.Kind == gstorm.SpoutKind && state != task.Draining:
		if began := t.Called.Load(); began != 0 {
			return endBlocker{what: "it has been in next_tuple", since: time.Duration(began)}
		}
		return endBlocker{} // it waits for bolts
	case state == task.Draining && task.InProcess(t.Component) && !t.Busy.Running():
		if names := t.Background.Names(); names != "" {
			return endBlocker{what: "it has waited for " + names}
		}
		return endBlocker{what: "it has been closing", progress: t.SlowCalls.Load(), isUsual: isBuiltin}
	case s.Busy > 0:
		return endBlocker{what: "it has been in a handler", since: now - s.Busy}
	case t.InFlight != nil && (t.Busy.Running() || t.InFlight.Len() > 0):
		return endBlocker{what: "it has answered none of its tuples", progress: t.Inputs.Progress() + t.SlowCalls.Load(), isUsual: isBuiltin}
	}
	return endBlocker{}
}
