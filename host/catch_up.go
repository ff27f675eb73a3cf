package host

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/ending"
	"github.com/gstorm/gstorm/host/internal/task"
	"github.com/gstorm/gstorm/internal/model/plan"
)

// With Options.CatchUp, each spout counts as finished when it has emitted what its source had at the start. Once all that is handled, the
// run stops as it would at a signal, so windows stay open and the next run resumes.

// CaughtUp begins the reason in the last snapshot of a run that has caught up.
const CaughtUp = "every spout has caught up"

// CheckCatchUp returns why a plan can't run with Options.CatchUp; nil: it can.
func CheckCatchUp(p *plan.Plan) error {
	if !p.Active {
		return errors.New("the topology starts inactive, so it would never catch up")
	}
	for i := range p.Components {
		c := &p.Components[i]
		isBuiltin := c.Kind == gstorm.SpoutKind && c.Implementation.Type == gstorm.BuiltinImplementation
		hasOffsets := c.Config[gstorm.Positions] == true || c.Implementation.Name == gstorm.HistorySpout
		if isBuiltin && !hasOffsets && c.Implementation.Name != "empty" {
			return fmt.Errorf("spout %q has no offsets, so nothing tells when it has caught up: end the run with --for instead", c.ID)
		}
	}
	return nil
}

// endsTime reports whether the watermark no longer waits for a task that has ended.
func (w *Worker) endsTime(t *task.Task) bool {
	resumesLater := t.CatchesUp() && !t.Settings.Time.Static
	return !resumesLater && !w.env.Drain.State().Continues()
}

// hasLastResults reports whether the bolts have emitted all that follows from the input of finished spouts, and that is handled.
func (w *Worker) hasLastResults() bool {
	if !w.env.CatchUp {
		return w.env.Watermarks.Ended()
	}
	return w.env.Watermarks.Settled() && !slices.ContainsFunc(w.env.Own, (*task.Task).OwesResults) && w.env.Watermarks.Settled()
}

// stopCaughtUp stops a run that catches up, unless it is stopping already.
func (w *Worker) stopCaughtUp(ctx context.Context) {
	if !w.env.CatchUp {
		return
	}
	if w.awaitLastResults(ctx); !w.env.Drain.State().Requested() {
		w.env.Drain.Apply(ending.AwaitTuples)
		w.Drain(CaughtUp)
	}
}

// watchCatchUp stops the run if a failure has prevented any progress for the drain limit. It returns when the run drains.
func (w *Worker) watchCatchUp(ctx context.Context) {
	limit := w.env.StartLimit()
	defer func() { limit.Stop() }()
	for {
		select {
		case <-ctx.Done():
			return
		case <-w.env.Drain.Requested:
			return
		case <-limit.Expired:
			if err := w.catchUpObstacle(); err != nil {
				w.stopIncomplete(fmt.Errorf("the run has not caught up, because %w", err), "it makes no progress")
				return
			}
			limit = w.env.StartLimit()
		}
	}
}

// catchUpObstacle returns the failure that keeps the run from catching up; nil: there is none.
func (w *Worker) catchUpObstacle() error {
	if stuck := w.stuck(); len(stuck) > 0 {
		return stuckError(&stuck[0])
	}
	for _, l := range w.env.Loops {
		if done, unreachable := l.Time.CatchUpStatus(); unreachable && !done {
			return fmt.Errorf("spout %q can't reach its source", l.Component.ID)
		}
	}
	for _, s := range w.env.Sinks.Stats() {
		if s.Error != "" {
			return fmt.Errorf("sink %q can't write", s.Component)
		}
	}
	return nil
}
