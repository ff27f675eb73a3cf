package process

import (
	"context"
	"errors"
	"math"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/emit"
	"github.com/gstorm/gstorm/host/intake"
	"github.com/gstorm/gstorm/host/internal/task"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/multilang"
)

// childBolt is a bolt task whose component is a child process.
type childBolt struct {
	*Child
	cursor intake.Cursor // a batch that one process has begun is continued by the next one
	tuple  gstorm.Tuple  // the one that is being written
	bugs   bugWatch
	random *emit.Random // of the writer

	crashes crashes
	acks    ackHabits
}

// run starts one process after the other until the task ends or must not be restarted.
func (b *childBolt) run(ctx context.Context) error {
	defer b.abandon()
	defer b.followReplays(ctx)()
	for !b.Closing.IsRequested() {
		b.Enter(task.Starting)
		b.Answers.SetBefore(time.Time{})
		s, err := b.startUnlessEnding(ctx, b.idle)
		if errors.Is(err, errNotNeeded) {
			b.Enter(task.Stopped)
			return nil
		}
		var session *boltSession
		if err == nil {
			b.Enter(task.Running)
			b.Env.Ready(b.Task)
			session = newBoltSession(s, b)
			err = session.serve(ctx)
			b.Process.End()
		}
		if ctx.Err() != nil {
			b.Enter(task.Stopped)
			return ctx.Err()
		}
		if errors.As(err, new(*task.FailedError)) { // another start would not help
			b.Enter(task.Stopped)
			return err
		}
		if err == nil {
			b.Memory.Timers.Await(ctx)
			b.settleUnanswered(s)
			b.Enter(task.Stopped)
			return nil
		}
		if errors.Is(err, errReplaced) {
			b.warnOfRepeats()
			b.giveUp(b.unanswered(s, "its process was replaced before it had answered"), nil)
			continue
		}
		failing := b.InFlight.Len()
		if b.Redeliveries != nil {
			failing = 0
		}
		cause := b.died(err, failing)
		diedClosing := s != nil && s.inputClosed.Load() && session.lastFailures == 0 // an exit after a fail belongs to that fail
		if diedClosing && b.Ending() && b.idle() {
			s.loseLastResults(cause)
			if b.leavesFailed() && b.InFlight.Waiting() {
				b.settleUnanswered(s)
				b.Enter(task.Stopped)
				return nil
			}
		}
		if b.omitsAcks() && b.Redeliveries == nil { // otherwise their effects are gone with the process
			handled := b.Cause(err.Error())
			handled.Unanswered = true
			b.InFlight.AnswerHandled(func(f *intake.Tuple) { b.Answers.GiveUp(f.Input, &f.Lineage, handled) })
		}
		excused := session != nil && (session.blame(cause) || s.progress.Load())
		if b.Settings.Restart && b.Ending() && b.idle() { // nothing is left for another process
			b.Enter(task.Stopped)
			return nil
		}
		if err := b.awaitRestart(ctx, excused, err); err != nil {
			b.Enter(task.Stopped)
			return err
		}
	}
	b.Closing.Done.Store(true)
	select { // until then the queue takes tuples, for the last checkpoint
	case <-b.End:
	case <-ctx.Done():
	}
	b.Enter(task.Stopped)
	return ctx.Err()
}

// settleUnanswered leaves the tuples of the last process to the next run, or gives them up.
func (b *childBolt) settleUnanswered(s *childSession) {
	switch {
	case b.leavesKept():
		b.noteLeftAtEnd()
		b.leaveKept()
		b.warnOfRepeats()
		return
	case b.Env.Drain.State().Carried():
		b.warnOfRepeats()
	default:
		b.noteUnanswered()
	}
	b.Answers.GiveUpAll(b.InFlight, b.unansweredAtEnd(s))
}

// noteLeftAtEnd reports the tuples that are missing in the results of a run whose input has ended.
func (b *childBolt) noteLeftAtEnd() {
	if !b.Env.Drain.State().AtEndOfInput() {
		return
	}
	b.noteUnanswered()
	reliable := b.InFlight.Choose(0, math.MaxUint64, func(t *intake.Tuple) bool { return !t.Lineage.Unreliable() })
	b.Lose(uint64(len(reliable)), "ended and had never answered them; only a next run with this state gets them again")
}

// omitsAcks reports whether the bolt seems to be done with a tuple when its handler returns, without an ack. A bolt with batches or ticks
// may only be buffering its first tuples.
func (b *childBolt) omitsAcks() bool {
	return b.Inputs.NeverAnswered() && !b.MayBuffer()
}

// noteUnanswered records the tuples that the last process has left. It warns unless the bolt omits acks, because it may still have
// had these in a buffer.
func (b *childBolt) noteUnanswered() {
	b.Env.Unanswered.Add(b.Component.ID, b.InFlight.Tracked())
	untracked := b.InFlight.Unanswered() - b.InFlight.Tracked()
	n := b.InFlight.Awaited() + untracked // the others were replayed
	if n > 0 && !b.omitsAcks() {
		b.Log.Warn("the bolt has ended without an ack for " + stats.Quantity(n, "tuple") +
			", so their results may be missing: if it buffers tuples, flush and ack the rest when it closes. " +
			"If it omits the ack after an error, fail the tuple instead")
	}
}

// idle reports whether no tuple waits for the task's process. It is only valid while there is no process.
func (b *childBolt) idle() bool {
	return b.Env.Drain.State().Carried() || b.cursor.Batch == nil && b.Queue.Len() == 0 && b.Redeliveries.Len() == 0 && b.Memory.Timers.Idle()
}

// unanswered returns why tuples fail that a process left unanswered when it was told to end. It has handled them, unless it had
// to be killed first.
func (b *childBolt) unanswered(s *childSession, reason string) *acker.Cause {
	c := b.Cause(reason)
	c.Unanswered = true
	if s.p.Death().Signal != "" && !b.InFlight.Handled() {
		c.Unanswered, c.Death = false, task.AbortedInput
	}
	return c
}

// unansweredAtEnd is unanswered for the task's last process.
func (b *childBolt) unansweredAtEnd(s *childSession) *acker.Cause {
	const reason = "it ended and had never answered the tuple"
	switch {
	case b.Env.Drain.State().Carried():
	case s.p.Extension().Has(multilang.FeatureHold) && s.ended.Load():
		return b.Cause("the bolt ended and still held it")
	case b.Settings.Tick > 0 && s.failed.Load(): // libraries ack a tick also after an error
		return b.Cause(reason + ", which an error may have kept it from writing at a tick")
	case b.omitsAcks():
		return b.unanswered(s, reason+"; if it never acks, set "+gstorm.Acks+" to false")
	}
	return b.unanswered(s, reason)
}

// abandon gives up the tuples that a bolt's process, or its task, had begun with when it ended.
func (b *childBolt) abandon() {
	b.DropRest(&b.cursor)
	b.Memory.Timers.Abandon()
	b.Drop(b.RedeliveryLineages(), task.AbortedInput)
	b.Drop(b.InFlight.Unhandled(!b.omitsAcks() && !b.leavesKept()), task.AbortedInput)
}
