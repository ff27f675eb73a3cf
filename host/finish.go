package host

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/drain"
	"github.com/gstorm/gstorm/host/internal/ending"
	"github.com/gstorm/gstorm/host/internal/task"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// When all spouts have finished, windows close and timers fire. With checkpoints, a run is only finished when these results are handled too.
// Until then it takes its usual checkpoints, which carry a failing tuple and let sinks write the results of all other keys. The checkpoints
// of an ending run can't: they wait until nothing is in flight.

// resultsInterval is the time between two checks whether the last results are handled.
const resultsInterval = 2 * time.Millisecond

// awaitLastResults waits until the results of the last windows and timers, and the dead letters to be replayed, are handled, or make no progress for the drain limit.
// If tuples are stuck then, a worker without a share stops, and leaves them to the next run.
func (w *Worker) awaitLastResults(ctx context.Context) {
	checkpointed := w.env.Checkpoints != nil
	if checkpointed && (w.options.Clock != nil || w.env.Drain.State().Final()) {
		return
	}
	unhandled := func() bool { return checkpointed && !w.hasLastResults() || w.replays() }
	limit := w.env.StartLimit()
	defer limit.Stop()
	look := time.NewTicker(resultsInterval)
	defer look.Stop()
	for !w.env.Drain.State().Requested() && !w.env.Checkpoints.IsEnding() && unhandled() {
		select {
		case <-look.C:
		case <-limit.Expired:
			if stuck := w.stuck(); checkpointed && len(stuck) > 0 && w.share == nil {
				w.stopIncomplete(fmt.Errorf("the input has ended, but %w", stuckError(&stuck[0])), "a tuple keeps failing at the end of the input")
			}
			return
		case <-ctx.Done():
			return
		}
	}
}

// replays reports whether a bolt has dead letters to replay, or their tuples are in flight. One that failed while the bolts end would be lost.
func (w *Worker) replays() bool {
	return slices.ContainsFunc(w.env.Own, func(t *task.Task) bool {
		keepsLetters := w.env.Checkpoints != nil || t.Settings.Errors != nil && t.ReplaysInputs()
		mayReplay := keepsLetters && t.Queue != nil && !t.Over() && t.Letters != nil
		return mayReplay && (t.Letters.Waiting() || w.env.Trackers[t.ID].IsReplaying())
	})
}

// replaysBeforeEnd reports whether the last windows wait for replays, whose rows they would otherwise lack. Other workers may have endless spouts.
func (w *Worker) replaysBeforeEnd() bool {
	isAwaited := w.env.Checkpoints != nil && !w.env.Checkpoints.IsEnding() && !w.env.Drain.State().Requested()
	decidesAlone := w.share == nil && w.rebuild == nil && w.options.Clock == nil
	return isAwaited && decidesAlone && w.replays() && len(w.stuck()) == 0
}

func stuckError(s *stats.Stuck) error {
	return fmt.Errorf("bolt %s (%s): the next run gets it again. With %s it becomes a dead letter, unless retry_on names its error or their list is full", s, s.Reason, gstorm.RetryMax)
}

// stopIncomplete stops a run that has made no progress for the drain limit. err becomes the error of Run.
func (w *Worker) stopIncomplete(err error, reason string) {
	w.mu.Lock()
	w.status.stuck = err
	w.mu.Unlock()
	w.env.Drain.Apply(ending.CarryTuples)
	w.Drain(reason)
}

// reportFinished tells the other workers that this one's spouts have finished, except while it has stuck or unwritten tuples. No next run would
// take these, and a topology that has finished can't be upgraded. It returns when the run drains.
func (w *Worker) reportFinished(ctx context.Context) {
	look := time.NewTicker(2 * drain.PollInterval)
	defer look.Stop()
	for ctx.Err() == nil && !w.env.Drain.State().Requested() {
		w.share.setFinished(len(w.stuck()) == 0 && !w.replays() && w.env.Sinks.Unwritten() == nil)
		select {
		case <-look.C:
		case <-w.env.Drain.Requested:
		case <-ctx.Done():
		}
	}
}

// incomplete returns what a run that has ended in order has left undone; nil: nothing. It is the error of Run, and snapshots take
// it to a cluster's leader.
func (w *Worker) incomplete() error {
	w.mu.Lock()
	stuck := w.status.stuck
	w.mu.Unlock()
	aborted := w.aborted
	if w.env.Drain.State().Continues() { // the next run emits it
		aborted = nil
	}
	return errors.Join(stuck, aborted, w.rebuild.Err(), w.env.Checkpoints.Err())
}
