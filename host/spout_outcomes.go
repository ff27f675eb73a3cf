package host

import (
	"context"
	"log/slog"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// collect fetches the ended trees. It reports whether the spout has to be told of any.
func (l *spoutLoop) collect() bool {
	if ends := l.backlog.fetch(l.tracker); l.calls == nil { // otherwise the callers are notified of failures
		l.retries.awaitRetries(ends) // before the spout is told, because the next process may emit failed messages right away
	}
	return l.backlog.len() > 0
}

// takeEnds removes ended trees from the backlog, about n at most, that can be acted on. Acks have to wait until their effects are stored.
func (l *spoutLoop) takeEnds(n int) []acker.Outcome[message] {
	ends := l.backlog.take(min(l.backlog.len(), n))
	if l.calls != nil {
		return ends
	}
	return l.held.exchange(l.worker.commits, ends)
}

// tell tells the spout of ended trees, some at a time.
func (l *spoutLoop) tell(ctx context.Context, d spoutDriver) error {
	l.collect()
	// at least as many as may end until the next call, or the backlog would grow for ever
	ends := l.takeEnds(max(outcomesAtOnce, 2*d.credit()))
	n := len(ends)
	l.recordOutcomes(ends)
	for i := range ends {
		o := &ends[i]
		if o.Owner.generation != l.generation || o.Owner.replay() || o.Owner.silent() {
			continue // another process emitted it, or the host did, or it has no ID
		}
		if pause := spoutPause(l.settings.retryPause, o); pause > 0 {
			l.postponed.add(*o, time.Now().Add(pause))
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
		d.flush()
	}
	if l.postponed.len() == 0 && l.backlog.len() == 0 {
		l.tracker.told()
	}
	return nil
}

func (l *spoutLoop) tellOne(ctx context.Context, d spoutDriver, o *acker.Outcome[message]) error {
	if o.Kind != acker.Acked {
		l.finished = false // it may want to emit the message again
	}
	return d.tell(ctx, o)
}

// tellPostponed tells the spout of the failures whose pause is over, and of all if it will not be told later. told is false if there were
// none.
func (l *spoutLoop) tellPostponed(ctx context.Context, d spoutDriver) (told bool, err error) {
	for _, o := range l.postponed.take(l.ending() || l.replaced) {
		if o.Owner.generation != l.generation {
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
func (l *spoutLoop) note(o *acker.Outcome[message]) {
	l.tracker.ended(o)
	if o.Root.Traced() {
		l.traceEnded(o)
	}
	if o.Kind != acker.Acked && l.settings.debug {
		l.log.LogAttrs(context.Background(), slog.LevelDebug, "tree "+o.Kind.String(), slog.String("root", o.Root.String()),
			slog.String("message", string(o.Owner.raw)), slog.String("cause", o.Cause.String()))
	}
}

// recordOutcomes records ended trees before the spout is told of them. A message that has failed for the last time is acked to
// the spout, because it is on the dead-letter list by then.
func (l *spoutLoop) recordOutcomes(ends []acker.Outcome[message]) {
	now := time.Now()
	l.count.took(ends)
	for i := range ends {
		o := &ends[i]
		l.note(o)
		switch {
		case l.calls != nil:
			if o.Kind != acker.Acked {
				l.retries.noteFailure(o, now)
			}
		case o.Owner.replay():
			l.retries.replayed(o, now)
		case o.Owner.silent() && !(o.Owner.kept != nil && o.Cause != nil && o.Cause.GivenUp > 0):
			if o.Kind == acker.Failed {
				l.retries.loseMessage(o.Kind, o.Cause)
			}
		case o.Kind != acker.Acked && (l.isCurrent(o) || o.Owner.silent()):
			l.retries.failed(o, now, l.exited && !l.crashed)
		}
	}
	letters := l.retries.storeLetters()
	if l.exited {
		for i := range ends {
			if o := &ends[i]; o.Kind != acker.Acked && l.isCurrent(o) && !o.Owner.replay() && !o.Owner.silent() {
				l.lost++
			}
		}
	}
	l.tracker.forget(letters)
}

// isCurrent reports whether a failure says something about the tuple. If the process that emitted it has died, it does not: the
// next process is not told, and emits what it wants to.
func (l *spoutLoop) isCurrent(o *acker.Outcome[message]) bool {
	return o.Owner.generation == l.generation
}

// replay emits waiting letters. If the component is emitting right now it does nothing and is called again later.
func (l *spoutLoop) replay() {
	if !l.retries.waiting() || !l.active || l.replaced || l.ending() || !l.retries.tryLock() {
		return
	}
	defer l.retries.unlock()
	if !l.worker.commits.tryEnter() {
		return // the loop comes again
	}
	defer l.worker.commits.leave()
	for {
		letter, ok := l.retries.next()
		if !ok {
			break
		}
		l.emitAgain(&letter)
	}
	l.out.Flush()
}

func (l *spoutLoop) emitAgain(letter *deadletters.Letter) {
	t := gstorm.Tuple{JSON: letter.Values, Packed: letter.Packed}
	var values gstorm.Values
	var err error
	if t.Packed != nil {
		t.JSON = nil
		values, err = packed.Values(t.Packed)
		if inProcess(l.component) {
			t.Packed, t.Values = nil, values // as it was emitted
		}
	} else {
		values, err = (&gstorm.Tuple{JSON: t.JSON, Source: &gstorm.Source{Component: letter.Component}}).Decode()
	}
	owner := message{generation: l.generation, kept: &keptTuple{letter: letter.ID}}
	targets, fault := l.out.Route(letter.Stream, letter.Direct, &t, len(values))
	if err == nil {
		err = fault
	}
	if err != nil {
		l.refuse(owner, 0, err.Error())
		return
	}
	at, err := l.time.eventTime(&t)
	if err != nil {
		l.refuse(owner, 0, err.Error())
		return
	}
	l.send(owner, &t, targets, at)
}
