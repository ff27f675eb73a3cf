package task

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/internal/redelivery"
	"github.com/gstorm/gstorm/host/internal/tree"
	"github.com/gstorm/gstorm/host/route"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/internal/value/badrecord"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// Collect fetches the ended trees. It reports whether the spout has to be told of any.
func (l *SpoutLoop) Collect() bool {
	if ends := l.backlog.Fetch(l.Tracker); l.Calls == nil { // otherwise the callers are notified of failures
		l.Messages.AwaitRetries(ends) // before the spout is told, because the next process may emit failed messages right away
	}
	return l.backlog.Len() > 0
}

// takeEnds removes ended trees from the backlog, about n at most, that can be acted on. Acks have to wait until their effects are stored.
func (l *SpoutLoop) takeEnds(n int) []acker.Outcome[tree.Message] {
	ends := l.backlog.Take(min(l.backlog.Len(), n))
	if l.Calls != nil {
		return ends
	}
	return l.held.Exchange(l.Env.Checkpoints, ends)
}

// tell tells the spout of ended trees, some at a time.
func (l *SpoutLoop) tell(ctx context.Context, d SpoutDriver) error {
	carried := l.held.Carried(l.Env.Checkpoints)
	for i := range carried {
		if o := &carried[i]; l.isCurrent(o) {
			if err := d.Notify(ctx, o); err != nil {
				return err
			}
		}
	}
	l.Collect()
	// at least as many as may end until the next call, or the backlog would grow for ever
	ends := l.takeEnds(max(outcomesAtOnce, 2*d.Credit()))
	n := len(ends) + len(carried)
	l.recordOutcomes(ends)
	for i := range ends {
		o := &ends[i]
		if o.Owner.Block != nil && o.Kind == acker.Acked {
			o.Owner.Block.Ack()
		}
		if o.Owner.Generation != l.Generation || o.Owner.Replay() || o.Owner.Silent() || o.Owner.Carried {
			continue // another process emitted it, or the host did, or it has no ID, or it was acked
		}
		if pause := redelivery.SpoutDelay(l.Settings.RetryPause, o); pause > 0 {
			l.postponed.Add(*o, time.Now().Add(pause))
			continue
		}
		if err := l.tellOne(ctx, d, o); err != nil {
			return err
		}
	}
	told, err := l.tellPostponed(ctx, d)
	if err != nil {
		return err
	}
	if n > 0 || told {
		d.Flush()
	}
	if l.postponed.Len() == 0 && l.backlog.Len() == 0 && !l.held.HasFailures() {
		l.Tracker.Notified()
	}
	return nil
}

// tellLast tells the spout of the acks that the last checkpoint of the run has released.
func (l *SpoutLoop) tellLast(ctx context.Context, d SpoutDriver) error {
	for more := true; more; more = l.backlog.Len() > 0 {
		if err := l.tell(ctx, d); err != nil {
			return err
		}
	}
	return d.Deliver(ctx)
}

func (l *SpoutLoop) tellOne(ctx context.Context, d SpoutDriver, o *acker.Outcome[tree.Message]) error {
	if o.Kind != acker.Acked {
		l.Finished = false // it may want to emit the message again
	}
	return d.Notify(ctx, o)
}

// tellPostponed tells the spout of the failures whose pause is over, and of all if it will not be told later. told is false if there were
// none.
func (l *SpoutLoop) tellPostponed(ctx context.Context, d SpoutDriver) (told bool, err error) {
	for _, o := range l.postponed.Take(l.Ending() || l.Replaced) {
		if o.Owner.Generation != l.Generation {
			continue // its process has died
		}
		told = true
		if err := l.tellOne(ctx, d, &o); err != nil {
			return told, err
		}
	}
	return told, nil
}

// note traces and logs the end of a tree.
func (l *SpoutLoop) note(o *acker.Outcome[tree.Message]) {
	l.Tracker.Ended(o)
	if o.Root.Traced() {
		l.traceEnded(o)
	}
	if o.Kind != acker.Acked && l.Settings.Debug {
		l.Log.LogAttrs(context.Background(), slog.LevelDebug, "tree "+o.Kind.String(), slog.String("root", o.Root.String()),
			slog.String("message", string(o.Owner.Raw)), slog.String("cause", o.Cause.String()))
	}
}

// recordOutcomes records ended trees before the spout is told of them. A message that has failed for the last time is acked to
// the spout, because it is on the dead-letter list by then.
func (l *SpoutLoop) recordOutcomes(ends []acker.Outcome[tree.Message]) {
	now := time.Now()
	l.Count.Took(ends)
	for i := range ends {
		o := &ends[i]
		l.note(o)
		switch {
		case l.Calls != nil:
			if o.Kind != acker.Acked {
				l.Messages.NoteFailure(o, now)
			}
		case o.Owner.Replay():
			l.Messages.Replayed(o, now)
		case o.Owner.Carried:
			if o.Kind == acker.Failed && o.Cause.Component != l.Component.ID { // if the spout has died, the tuples continue all the same
				l.Messages.LoseMessage(o.Kind, o.Cause)
			}
		case o.Owner.Unreliable && o.Cause != nil && o.Cause.Unanswered: // it needs no ack
			o.Kind = acker.Acked
		case o.Owner.Silent() && !(o.Owner.Kept != nil && o.Cause != nil && o.Cause.GivenUp > 0):
			if o.Kind == acker.Failed {
				l.Messages.LoseMessage(o.Kind, o.Cause)
			}
		case o.Kind != acker.Acked && (l.isCurrent(o) || o.Owner.Silent()):
			l.Messages.Failed(o, now, l.exited && !l.Crashed)
			l.warnOfRecount()
		}
	}
	letters := l.Messages.StoreLetters()
	if l.exited {
		for i := range ends {
			if o := &ends[i]; o.Kind != acker.Acked && l.isCurrent(o) && !o.Owner.Replay() && !o.Owner.Silent() {
				l.lost++
			}
		}
	}
	l.Tracker.Forget(letters)
}

// warnOfRecount warns once that a replay can be counted twice by a built-in bolt, or overtake later changes of its row, in a run that replays whole trees.
func (l *SpoutLoop) warnOfRecount() {
	w := l.Env
	if l.warned || w.Atomic {
		return
	}
	l.warned = true
	counter := ""
	counts := w.Plan.LeadsTo(l.Component.ID, func(c *plan.Component) bool {
		counter = c.ID
		return slices.Contains(w.Counters, c.ID)
	})
	if counts {
		l.Log.Warn(fmt.Sprintf("a failed tuple is replayed from its spout, so bolt %q may process it twice: for exactly-once results, run with --state DIR", counter))
		return
	}
	sink := ""
	appliesChanges := w.Plan.LeadsTo(l.Component.ID, func(c *plan.Component) bool {
		sink = c.ID
		return c.Implementation.Options["changes"] == true
	})
	if appliesChanges {
		l.Log.Warn(fmt.Sprintf("a failed change is replayed from its spout, so it may overwrite a newer one in %q: for exactly-once results, run with --state DIR", sink))
	}
}

// isCurrent reports whether a failure says something about the tuple. If the process that emitted it has died, it does not: the
// next process is not told, and emits what it wants to.
func (l *SpoutLoop) isCurrent(o *acker.Outcome[tree.Message]) bool {
	return o.Owner.Generation == l.Generation
}

// replay emits waiting letters. If the component is emitting right now it does nothing and is called again later.
func (l *SpoutLoop) replay(ctx context.Context) {
	if !l.Messages.Waiting() || !l.active || l.Replaced || l.Ending() || !l.Messages.TryLock() {
		return
	}
	defer l.Messages.Unlock()
	if !l.Gate.TryEnter() {
		return // the loop comes again
	}
	defer l.Gate.Leave()
	for {
		letter, ok := l.Messages.Next()
		if !ok {
			break
		}
		owner := redelivery.MessageOf(&letter)
		owner.Generation = l.Generation
		var err error
		if letter.Stream == badrecord.Stream {
			err = l.emitRecord(ctx, owner, &letter)
		} else {
			err = l.emitAgain(owner, &letter)
		}
		if err != nil {
			l.Refuse(owner, 0, l.Hide(err.Error()))
		}
	}
	l.Out.Flush()
}

// emitAgain emits the tuple of a letter, or returns why it can't.
func (l *SpoutLoop) emitAgain(owner tree.Message, letter *deadletters.Letter) error {
	t := gstorm.Tuple{JSON: letter.Values, Packed: letter.Packed}
	var values gstorm.Values
	var err error
	if t.Packed != nil {
		t.JSON = nil
		values, err = packed.Values(t.Packed)
		if InProcess(l.Component) {
			t.Packed, t.Values = nil, values // as it was emitted
		}
	} else {
		values, err = (&gstorm.Tuple{JSON: t.JSON, Source: &gstorm.Source{Component: letter.Component}}).Decode()
	}
	if err != nil {
		return err
	}
	targets, err := l.Out.Route(letter.Stream, letter.Direct, &t, len(values))
	if err != nil {
		return err
	}
	for i, field := range letter.Fields {
		if now := slices.Index(l.Component.Outputs[letter.Stream].Fields, field); now >= 0 && now != i {
			return fmt.Errorf("the field %s now has another position in the stream", field)
		}
	}
	at, err := l.Admit(&t)
	if err == nil {
		l.Send(owner, &t, targets, at)
	}
	return err
}

// emitRecord emits all tuples of a letter's record, or none. They share one tree, so the letter stays until all are handled.
func (l *SpoutLoop) emitRecord(ctx context.Context, owner tree.Message, letter *deadletters.Letter) error {
	rows, err := redelivery.DecodeAgain(ctx, l.Decoder, letter)
	if err != nil {
		return err
	}
	tuples, targets, times := make([]gstorm.Tuple, len(rows)), make([][]route.Target, len(rows)), make([]int64, len(rows))
	edges := 0
	for i, values := range rows {
		tuples[i].Values = values
		routed, err := l.Out.Route(gstorm.DefaultStream, 0, &tuples[i], len(values))
		if err != nil {
			return err
		}
		if times[i], err = l.Admit(&tuples[i]); err != nil {
			return err
		}
		targets[i], edges = slices.Clone(routed), edges+len(routed)
	}
	if !l.Settings.Acking {
		edges = 0
	}
	lineages := l.Tracker.Open(owner, slices.Min(times), edges, nil)
	for i := range tuples {
		own := lineages[:min(len(targets[i]), edges)]
		lineages = lineages[len(own):]
		for k := 0; times[i] != 0 && k < len(own); k++ {
			own[k] = own[k].At(times[i])
		}
		l.Out.Send(&tuples[i], targets[i], own)
	}
	return nil
}

// warnOfAckLimit is called after each poll of the spout.
func (l *SpoutLoop) warnOfAckLimit(emitted bool) {
	if limit := l.ackLimit.Polled(l.held.Len(), emitted); limit > 0 {
		l.WarnOnce("ack limit "+l.Component.ID, 0, fmt.Sprintf("this spout seems to limit its unacked messages to %d, and gets its acks only after a checkpoint, "+
			"which bounds its rate: raise its prefetch count or page size", limit))
	}
}
