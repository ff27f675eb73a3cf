package host

import (
	"context"
	"errors"
	"math"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/intake"
)

// childBolt is a bolt task whose component is a child process.
type childBolt struct {
	*childTask
	cursor intake.Cursor // a batch that one process has begun is continued by the next one
	tuple  gstorm.Tuple  // the one that is being written
}

// run starts one process after the other until the task ends or must not be restarted.
func (b *childBolt) run(ctx context.Context) error {
	defer b.abandon()
	for {
		b.enter(starting)
		b.answers.SetBefore(time.Time{})
		s, err := b.startUnlessEnding(ctx, b.idle)
		if errors.Is(err, errNotNeeded) {
			b.enter(stopped)
			return nil
		}
		if err == nil {
			b.enter(running)
			b.worker.ready(b.task)
			err = newBoltSession(s, b).serve(ctx)
			b.process.end()
		}
		if ctx.Err() != nil {
			b.enter(stopped)
			return ctx.Err()
		}
		if errors.As(err, new(*FailedError)) { // another start would not help
			b.enter(stopped)
			return err
		}
		if err == nil {
			b.memory.timers.await(ctx)
			b.worker.unanswered.add(b.component.ID, b.inFlight.Tracked())
			b.answers.GiveUpAll(b.inFlight, b.unanswered(s, "it ended and had never answered the tuple"))
			b.enter(stopped)
			return nil
		}
		if errors.Is(err, errReplaced) {
			b.giveUp(b.unanswered(s, "its process was replaced before it had answered"))
			continue
		}
		failing := b.inFlight.Len()
		if b.repeats != nil {
			failing = 0
		}
		cause := b.died(err, failing)
		if b.inputs.NeverAnswered() {
			handled := b.cause(err.Error())
			handled.Unanswered = true
			b.inFlight.AnswerHandled(func(f *intake.Tuple) { b.answers.GiveUp(f.Input, &f.Lineage, handled) })
		}
		b.giveUp(cause)
		if b.settings.restart && b.ending() && b.idle() { // nothing is left for another process
			b.enter(stopped)
			return nil
		}
		if err := b.awaitRestart(ctx, s != nil && s.progress.Load(), err); err != nil {
			b.enter(stopped)
			return err
		}
	}
}

// giveUp leaves the tuples that a process had not answered to the next one, or fails them. A death only counts against the oldest, which
// the process has most likely died of.
func (b *childBolt) giveUp(cause *acker.Cause) {
	oldest := cause.Death != ""
	b.inFlight.AnswerBefore(math.MaxUint64, func(t *intake.Tuple) {
		if !b.again(b.answers, t, oldest) {
			why := *cause
			if oldest && t.Again != nil && !b.ending() {
				why.GivenUp = t.Again.Failures
			}
			b.answers.GiveUp(t.Input, &t.Lineage, &why)
		}
		oldest = oldest && t.Input.Tick
	})
	b.answers.Flush()
}

// idle reports whether no tuple waits for the task's process. It is only valid while there is no process.
func (b *childBolt) idle() bool {
	return b.cursor.Batch == nil && b.queue.Len() == 0 && b.repeats.len() == 0 && b.memory.timers.idle()
}

// unanswered returns why tuples fail that a process left unanswered when it was told to end. It has handled them, unless it had
// to be killed first.
func (b *childBolt) unanswered(s *childSession, reason string) *acker.Cause {
	c := b.cause(reason)
	c.Unanswered = true
	if s.p.Death().Signal != "" && !b.inFlight.Handled() {
		c.Unanswered, c.Death = false, cutWithThem
	}
	return c
}

// abandon gives up the tuples that a bolt's process, or its task, had begun with when it ended.
func (b *childBolt) abandon() {
	b.dropRest(&b.cursor)
	b.memory.timers.abandon()
	b.drop(b.repeatedLineages(), cutWithThem)
	b.drop(b.inFlight.Unhandled(!b.inputs.NeverAnswered()), cutWithThem)
}
