package host

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/child"
	"github.com/gstorm/gstorm/host/internal/drain"
	"github.com/gstorm/gstorm/host/internal/ending"
	"github.com/gstorm/gstorm/host/internal/redelivery"
	"github.com/gstorm/gstorm/host/internal/task"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/sys/backoff"
	"github.com/gstorm/gstorm/internal/sys/pace"
)

// idleLooks defines when a cycle is idle: when nothing has moved for that many checks. There is no other sign that the tuples of a
// cycle have stopped going round.
const idleLooks = 5

// errDone ends the context of a run that has ended in order.
var errDone = errors.New("the run has ended")

// Run runs the topology until all spouts have finished or Drain is called, and everything is handled. Then it returns nil. If the
// topology cannot continue it returns a *FailedError. If ctx ends first, everything is cut at once and it returns ErrCut. No
// goroutine and no process is left when Run returns, except taps, which end soon after.
func (w *Worker) Run(ctx context.Context) (err error) {
	defer close(w.over)
	defer func() {
		if closeErr := w.env.Spiller.Close(); closeErr != nil {
			err = errors.Join(err, closeErr)
		}
	}()
	if err := w.openStarter(); err != nil {
		return errors.Join(err, w.share.abandon())
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	w.env.Fail = cancel
	var owned sync.WaitGroup
	if w.share != nil {
		owned.Go(func() { w.env.Network.Run(ctx) })
	}
	if err := w.migrate(ctx); err != nil {
		cancel(err)
		owned.Wait()
		return w.abandon(err)
	}
	var replaying []*redelivery.DeadLetters
	for _, t := range w.env.Own {
		if t.Letters.Replaying() {
			replaying = append(replaying, t.Letters)
		}
	}
	w.env.OpenJournal()
	w.rebuild.MarkLetters()
	redelivery.FindReplays(w.env.Plan, w.env.Letters, replaying, w.env.Log) // before the first task can have ended
	for _, t := range w.env.Own {
		life := w.env.LifeOf(t, w.runs[t.ID])
		owned.Go(func() {
			defer close(t.Done)
			if err := life(ctx); err != nil && ctx.Err() == nil {
				t.Break(err)
				cancel(err) // one task that cannot continue ends the topology
			}
			if tr := w.env.Trackers[t.ID]; tr != nil && w.endsTime(t) {
				tr.FinishTime()
			}
			t.Busy.Stop() // still running if the task was cut with tuples in flight
			if t.Queue != nil {
				t.Queue.Close()
			}
			if t.Afterwards != nil {
				owned.Go(func() { t.Afterwards(ctx) })
			}
		})
	}
	spouts := make(chan struct{}) // closed when all spouts have ended
	owned.Go(func() {
		defer close(spouts)
		for _, l := range w.env.Loops {
			select {
			case <-l.Done:
			case <-l.Watch.Loaded():
			}
		}
		if w.share == nil {
			w.endTableWatches()
		} else { // the spouts of other workers may continue
			defer w.awaitLoops()
		}
		w.rebuild.Await()
		w.env.AwaitRestored(ctx)
		w.awaitLastResults(ctx)
		if ctx.Err() == nil && !w.env.Drain.State().Requested() && w.share != nil { // otherwise they were cut or told to end, or one of them failed
			w.env.Checkpoints.Await(ctx) // or workers that begin again would not know that the spouts have finished
			w.env.Checkpoints.Await(ctx) // meanwhile the other workers report sinks that can't write the last results
			owned.Go(func() { w.reportFinished(ctx) })
		}
	})
	if w.options.Clock == nil {
		owned.Go(func() { w.expire(ctx) })
		owned.Go(func() { w.logStalls(ctx) })
	}
	owned.Go(func() { redelivery.WatchReplays(ctx, w.env.Plan, w.env.Letters, replaying, w.env.Log) })
	owned.Go(func() { w.env.Watermarks.Run(ctx) })
	owned.Go(func() { w.rebuild.Run(ctx) })
	owned.Go(func() { w.env.Checkpoints.Run(ctx, cancel) })
	owned.Go(func() { w.env.Spiller.Run(ctx, cancel) })
	owned.Go(func() { w.watchMemory(ctx, cancel) })
	if w.env.Plan.Config[pace.PauseAfter] != nil {
		owned.Go(func() { w.logPause(ctx) })
	}
	owned.Go(func() { w.logProgress(ctx) })
	if w.env.CatchUp {
		owned.Go(func() { w.watchCatchUp(ctx) })
	}
	if w.options.Threads {
		owned.Go(func() { w.adaptThreads(ctx) })
	}
	if w.options.Levels != nil {
		owned.Go(func() { w.watchLevels(ctx) })
	}
	if w.supervise(ctx, spouts) {
		w.share.finish(ctx)
		cancel(errDone)
	}
	<-ctx.Done()
	for _, t := range w.env.Own {
		if t.Queue != nil {
			t.Queue.Close() // nobody may wait for room in the queue of a task that has ended
		}
	}
	closeErr := w.env.Starter.Close()
	owned.Wait()
	w.env.CountLost()
	if !errors.As(context.Cause(ctx), new(*BugError)) {
		w.env.Reports.LogBugs(time.Now())
	}
	return w.conclude(w.explainMemory(context.Cause(ctx)), closeErr)
}

// endTableWatches ends the tasks of the spouts that only watch their tables, and waits for them.
func (w *Worker) endTableWatches() {
	for _, l := range w.env.Loops {
		l.Watch.End()
	}
	w.awaitLoops()
}

func (w *Worker) awaitLoops() {
	for _, l := range w.env.Loops {
		<-l.Done
	}
}

func (w *Worker) openStarter() error {
	if w.env.Starter != nil {
		return nil
	}
	if w.options.Hold == nil && w.options.Secrets.Folder() == "" && !slices.ContainsFunc(w.env.Plan.Components, func(c plan.Component) bool { return !task.InProcess(&c) }) {
		w.env.Starter = noChildren{}
		return nil
	}
	l, err := child.NewLauncher(child.LauncherOptions{Logger: w.env.Log, Print: w.options.Print, Guard: w.options.Guard, Hold: w.options.Hold, Libraries: w.options.Libraries,
		Remove: w.options.Secrets.Folder()})
	if err != nil {
		return err
	}
	w.env.Starter = launcher{l}
	return nil
}

// supervise leads the run to an orderly end: first the spouts, then the bolts in the order of the flow. It returns false if ctx
// has ended before.
func (w *Worker) supervise(ctx context.Context, spouts <-chan struct{}) bool {
	finished := spouts
	if w.share != nil {
		finished = nil // the other workers' spouts may continue, and their tuples come here
	}
	stalled := make(chan struct{})
	watching, stop := context.WithCancel(ctx)
	var watch sync.WaitGroup
	defer watch.Wait()
	defer stop()
	watch.Go(func() { w.logEndBlockers(watching) })
	if w.share == nil { // with a share it is unknown here what other workers work on
		watch.Go(func() { w.watchStalled(watching, stalled) })
	}
	select {
	case <-finished:
	case <-stalled:
		w.endSpouts()
	case <-w.env.Drain.Requested:
		w.endSpouts()
		wait, carries := w.env.Drain.State().TreeLimit(), w.env.Checkpoints.MayCarry()
		if w.env.Drain.SetDeadline(wait); carries {
			wait = min(wait, w.env.Drain.UntilCarrying())
		}
		limit := time.NewTimer(wait)
		defer limit.Stop()
		if w.env.Drain.State().Leaving() {
			limited, cancel := context.WithTimeout(ctx, ending.LeaveWithin)
			w.functions.Moves.AwaitCalls(limited)
			cancel()
		}
		select {
		case <-spouts:
		case <-stalled:
		case <-limit.C:
			if !carries {
				w.env.Drain.Apply(ending.Expire)
			}
			for carries && w.env.AwaitsPoll() {
				if backoff.Sleep(ctx, drain.PollInterval) != nil {
					return false
				}
			}
		case <-ctx.Done():
			return false
		}
	case <-ctx.Done():
		return false
	}
	if ctx.Err() != nil {
		return false // the last spout has ended because the topology failed
	}
	w.stopCaughtUp(ctx)
	w.setStatus(stats.Draining, "")
	w.env.Sinks.Hurry()
	ended := w.endBolts(ctx)
	w.awaitSpouts(ctx, spouts)
	w.env.Checkpoints.EndStage(ctx, 0, true)
	if w.env.Checkpoints != nil && w.env.Drain.State().AtEndOfInput() {
		w.awaitSpouts(ctx, spouts) // the last checkpoint has released what the bolts answered at their end
	}
	end := w.env.Drain.State()
	successorWrites := end.HandsOver() && (end.Carried() || w.env.Sinks.Behind())
	if ended && !successorWrites && ctx.Err() == nil { // a run that begins again, or was cut, has not stored and written the rest
		w.share.ended(len(w.env.Plan.Stages())) // the cluster may forget the topology
	}
	return ctx.Err() == nil
}

// AwaitTuples has a run with checkpoints finish its tuples when it is drained, up to the drain limit, because the next run may not take
// them. It is called before Drain.
func (w *Worker) AwaitTuples() { w.env.Drain.Apply(ending.AwaitTuples) }

// Forget says that no other run goes on with the state, because the topology ends for good. It is called before Drain. finished says that it
// does so because all its spouts have finished.
func (w *Worker) Forget(finished bool) {
	if finished {
		w.env.Drain.Apply(ending.Finish)
	} else {
		w.env.Drain.Apply(ending.Kill)
	}
}

// endSpouts tells the spouts to emit nothing more and to end when their trees have ended.
func (w *Worker) endSpouts() {
	for _, l := range w.env.Loops {
		close(l.End)
	}
}

// awaitSpouts waits until the spouts that were waiting for trees have been told of their ends and have ended themselves. Trees
// that no bolt has answered fail now.
func (w *Worker) awaitSpouts(ctx context.Context, spouts <-chan struct{}) {
	wait := ending.StopGrace
	if w.env.Drain.State().Overdue() {
		wait = time.Second // they have already had the whole drain limit
	} else if w.share == nil && !w.env.Drain.State().Carried() {
		for _, l := range w.env.Loops {
			l.Tracker.FailAll(&acker.Cause{Reason: "every bolt has ended, and the tuple was not handled"})
		}
	}
	limit := time.NewTimer(wait)
	defer limit.Stop()
	select {
	case <-spouts:
	case <-limit.C:
		w.awaitLastAcks(ctx)
	case <-ctx.Done():
	}
}

// awaitLastAcks gives spouts the rest of the drain limit for the acks that the last checkpoint of a stop has released all at once.
func (w *Worker) awaitLastAcks(ctx context.Context) {
	for _, l := range w.env.Loops {
		for end := w.env.Drain.State(); end.Resumes() && l.TakesAcks(); {
			if w.env.Drain.Elapsed() >= end.TreeLimit() {
				l.Log.Warn("the run stops before this spout has handled its last acks, so its source may repeat these messages: a longer drain limit avoids that")
				break
			}
			if backoff.Sleep(ctx, drain.PollInterval) != nil {
				return
			}
		}
	}
}

// endBolts ends the bolts stage by stage. Each handles what it has, may emit a last time, and ends before the bolts that it feeds
// are told to. It returns false if it gives up before.
func (w *Worker) endBolts(ctx context.Context) bool {
	stages := w.env.Plan.Stages()
	for number, stage := range stages {
		var tasks []*task.Task
		feedback := false
		for _, c := range stage {
			feedback = feedback || c.FeedsBack()
			if c.Kind == gstorm.BoltKind {
				for _, id := range c.TaskIDs {
					if t := w.env.Tasks[id]; t != nil {
						tasks = append(tasks, t)
					}
				}
			}
		}
		// What spouts have emitted is stored first if others go on with it. Writers write while the bolts behind them can still get what they emit.
		store := number == 0 && (w.share != nil || w.env.Drain.State().Resumes()) || slices.ContainsFunc(tasks, func(t *task.Task) bool { return t.Memory.Outbox != nil })
		proceeds := w.env.Checkpoints.EndStage(ctx, number+1, store)
		if proceeds && !feedback {
			proceeds = w.closeSpilled(ctx, number+1, tasks)
		}
		if w.env.Drain.State().Carried() {
			return w.endCarried(ctx)
		}
		if !proceeds && !w.share.await(ctx, number) {
			return false
		}
		if feedback {
			w.waitIdle(ctx, tasks)
		}
		for _, t := range tasks {
			close(t.End)
		}
		if !w.waitEnded(ctx, tasks) {
			return false
		}
		if w.share.flush(ctx); number+1 < len(stages) {
			w.share.ended(number + 1)
		}
	}
	return true
}

// closeSpilled has the tasks of a stage close their spilled windows at the end of the input, in turns with checkpoints. Otherwise one checkpoint would
// hold all results in memory. Several workers can't do that, because they would have to agree on the number of turns. It returns what
// checkpoint.Coordinator.EndStage does.
func (w *Worker) closeSpilled(ctx context.Context, stage int, tasks []*task.Task) bool {
	if !w.env.Spiller.Spilled() || !w.env.Checkpoints.Alone() {
		return true
	}
	open := slices.DeleteFunc(slices.Clone(tasks), func(t *task.Task) bool { return t.CloseSome == nil })
	for len(open) > 0 && w.env.Drain.State().AtEndOfInput() {
		if !w.env.Checkpoints.EndStage(ctx, stage, true) { // no tuple is in flight afterwards
			return false
		}
		open = slices.DeleteFunc(open, func(t *task.Task) bool { return !t.CloseSomeWindows(ctx) })
	}
	return true
}

// endCarried ends all bolts at once, because the last checkpoint has their tuples. Go code that does not return in time is abandoned.
func (w *Worker) endCarried(ctx context.Context) bool {
	limited, cancel := context.WithTimeout(ctx, ending.StopGrace+time.Second)
	defer cancel()
	for _, t := range w.env.Own {
		if t.Queue == nil {
			continue
		}
		select {
		case <-t.End: // its stage has ended before the stop began to carry tuples
		default:
			close(t.End)
		}
	}
	for _, t := range w.env.Own {
		select {
		case <-t.Done:
		case <-limited.Done():
		}
	}
	return ctx.Err() == nil
}

// waitEnded waits until tasks that were told to end have ended. Their own goroutines stop child processes within the limit. Go
// code that does not return is abandoned, and its tuples are cut.
func (w *Worker) waitEnded(ctx context.Context, tasks []*task.Task) bool {
	wait := w.env.Drain.State().EndLimit()
	w.env.Drain.SetDeadline(wait)
	if slices.ContainsFunc(tasks, func(t *task.Task) bool { return !task.InProcess(t.Component) }) {
		wait += 3 * ending.StopGrace // for the steps of Process.Stop
	}
	// The tasks' own limits expire first, so that they can report what they abort.
	limit := w.env.NewEndLimit(wait+wait/drain.ProgressChecks+time.Second, tasks...)
	defer limit.Stop()
	for _, t := range tasks {
		select {
		case <-t.Done:
		case <-ctx.Done():
			return false
		case <-limit.Expired:
			t.Log.Warn("component does not end, it is aborted")
			if w.env.Drain.State().AtEndOfInput() { // nobody has asked for this end
				w.aborted = fmt.Errorf("%s did not end within the drain limit of %s and was %w: what it and the bolts after it emit at their end may be missing",
					w.env.Reports.Describe(t.Component.ID), w.env.Drain.State().EndLimit(), ErrAborted)
			}
			w.env.Drain.Apply(ending.Expire)
			return false
		}
	}
	return true
}

// waitIdle waits until nothing moves among the tasks any more, or until their Limit expires.
func (w *Worker) waitIdle(ctx context.Context, tasks []*task.Task) {
	look := time.NewTicker(drain.PollInterval)
	defer look.Stop()
	limit := w.env.NewEndLimit(w.env.Drain.State().EndLimit(), tasks...)
	defer limit.Stop()
	var before uint64
	for still := 0; still < idleLooks; {
		select {
		case <-ctx.Done():
			return
		case <-limit.Expired:
			return
		case <-look.C:
		}
		moved, waiting := uint64(0), 0
		for _, t := range tasks {
			moved += t.Inputs.Progress() + t.Out.Emitted()
			waiting += t.Queue.Len()
		}
		if moved != before || waiting > 0 {
			before, still = moved, 0
		} else {
			still++
		}
	}
}

// conclude sets the final status of the run and returns its error. cause is why the run's context has ended.
func (w *Worker) conclude(cause, closeErr error) error {
	cause = w.options.Secrets.Error(cause)
	var failed *task.FailedError
	switch {
	case errors.Is(cause, errDone):
		incomplete := w.options.Secrets.Error(w.incomplete())
		w.setEnded(incomplete)
		return errors.Join(closeErr, incomplete)
	case errors.Is(cause, ErrAnew):
		w.setStatus(stats.Stopped, cause.Error())
		return errors.Join(cause, closeErr)
	case errors.As(cause, &failed):
		w.setStatus(stats.Failed, w.options.Secrets.Hide(failed.Cause.Error()))
		return errors.Join(cause, closeErr)
	case errors.Is(cause, context.Canceled) || errors.Is(cause, context.DeadlineExceeded):
		w.setStatus(stats.Stopped, "cut short")
		return errors.Join(ErrCut, closeErr)
	}
	w.setStatus(stats.Failed, cause.Error())
	return errors.Join(cause, closeErr)
}

// Drain ends the run in order: spouts are asked for no more tuples, pending trees get up to the drain limit, then the bolts end
// in the order of the flow. If the next run resumes from a checkpoint, they get a second unless Options.DrainLimit is set, and the last
// checkpoint carries what is left. It returns at once; Run returns when the drain is done. The reason appears in the summary. Only the
// first call counts.
func (w *Worker) Drain(reason string) { w.requestEnd(ending.Drain, reason) }

func (w *Worker) requestEnd(e ending.Event, reason string) {
	w.firstRequest.Do(func() { w.setStatus(stats.Draining, reason) })
	w.env.Drain.Apply(e)
}

// Activate lets the spouts emit. Acks and fails are delivered in either case.
func (w *Worker) Activate() { w.command(true) }

// Deactivate stops the spouts from emitting.
func (w *Worker) Deactivate() { w.command(false) }

func (w *Worker) command(active bool) {
	for _, l := range w.env.Loops {
		select { // only the newest command counts
		case <-l.Commands:
		default:
		}
		select {
		case l.Commands <- active:
		default:
		}
	}
}

// begin starts the spouts, because every bolt is ready. Earlier tuples would only wait in the queues.
func (w *Worker) begin() {
	w.setStatus(stats.Running, "")
	close(w.env.AllReady)
	w.share.ready()
}

func formatPending(n uint64) string {
	return fmt.Sprintf("%d trees were still pending at the drain limit", n)
}
