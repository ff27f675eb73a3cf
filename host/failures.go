package host

import (
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/retry"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// failures are the failed messages of one spout task. The spout's loop records them; any goroutine may read them.
type failures struct {
	mu  sync.Mutex // guards log
	log *retry.Log[failed]
}

// failed describes a failed message.
type failed struct {
	message string         // the message's ID, for people
	source  *gstorm.Source // nil: the stream does not exist
	kept    *keptTuple     // nil: the values are unknown
}

func newFailures() failures { return failures{log: retry.NewLog[failed](stats.KeptFailures)} }

// note records a tree that was not acked.
func (f *failures) note(key string, o *acker.Outcome[message], now time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.log.Fail(key, now, o.Kind, o.Cause, failed{message: o.Owner.text(), source: o.Owner.source, kept: o.Owner.kept})
}

// died records that a message has become a dead letter.
func (f *failures) died(key string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.log.Died(key)
}

// key returns the key that identifies a message.
func (m *message) key() string {
	if m.raw != nil {
		return retry.Key("", m.raw)
	}
	return retry.Key("go ", fmt.Appendf(nil, "%T %#v", m.value, m.value)) // formatted, because the value may not be comparable and so no map key
}

// text returns the message's ID as JSON, shortened if it is long.
func (m *message) text() string {
	text := m.raw
	if text == nil {
		var err error
		if text, err = json.Marshal(m.value); err != nil {
			text, _ = json.Marshal(fmt.Sprint(m.value)) // text can always be encoded
		}
	}
	return stats.Beginning(text, stats.MostOfValue)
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
		case l.function != nil:
			if o.Kind != acker.Acked {
				l.failures.note(o.Owner.key(), o, now)
			}
		case o.Owner.replay():
			l.retries.replayed(o, now)
		case o.Owner.silent() && !(o.Owner.kept != nil && o.Cause != nil && o.Cause.GivenUp > 0):
			if o.Kind == acker.Failed {
				l.loseMessage(failureReason{o.Kind, o.Cause})
			}
		case o.Kind != acker.Acked && (l.isCurrent(o) || o.Owner.silent()):
			key := l.retries.failed(o, now, l.exited && !l.crashed)
			l.failures.note(key, o, now)
		}
	}
	letters := 0
	for _, d := range l.retries.storeLetters() {
		letters++
		d.end.Kind = acker.Acked
		l.failures.died(d.failures.Key)
		l.retries.awaited.emitted(&d.end.Owner) // the dead letter replaces the message
	}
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

// Failures returns the failed messages of this worker's spout tasks, newest first, at most the given number.
func (w *Worker) Failures(most int) stats.Failures {
	all := stats.Failures{Failures: []stats.Failure{}}
	for _, l := range w.loops {
		l.failures.add(&all, l.task, most)
	}
	slices.SortStableFunc(all.Failures, func(a, b stats.Failure) int { return b.Last.Compare(a.Last) })
	all.Failures = all.Failures[:min(most, len(all.Failures))]
	return all
}

func (f *failures) add(to *stats.Failures, t *task, most int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	to.Total += f.log.Total()
	to.Kept += f.log.Len()
	for i, e := range f.log.Newest(f.log.Len()) {
		cause := causeOf(e.Kind, e.Cause)
		to.Causes = stats.AddCause(to.Causes, stats.CauseGroup{ID: cause.ID(), Cause: cause, Tuples: 1, First: e.First, Last: e.Last})
		if i >= most {
			continue
		}
		kind := stats.FailedTuple
		if e.Kind == acker.TimedOut {
			kind = stats.TimedOut
		}
		shown := stats.Failure{
			Message: e.Tuple.message, Component: t.component.ID, Task: t.id, Times: e.Times, First: e.First, Last: e.Last,
			Kind: kind, Cause: cause, CauseID: cause.ID(), Dead: e.Dead,
		}
		if s := e.Tuple.source; s != nil {
			shown.Stream = s.Stream
			if text, err := e.Tuple.kept.text(); err == nil && text != nil {
				shown.Values, shown.More, _ = stats.ShowValues(text, s.Fields) // text is always a JSON array
			}
		}
		to.Failures = append(to.Failures, shown)
	}
}

// causeOf returns a failure's cause for people.
func causeOf(kind acker.Kind, c *acker.Cause) stats.FailureCause {
	if c == nil {
		reason := "unknown cause"
		if kind == acker.TimedOut {
			reason = "it was not handled within the message timeout"
		}
		return stats.FailureCause{Reason: reason}
	}
	shown := stats.FailureCause{Component: c.Component, Task: c.Task, PID: c.PID, Tuple: c.Tuple, File: c.File, Line: c.Line, Reason: c.Reason}
	if c.Stderr != "" {
		shown.Reason += ": " + c.Stderr
	}
	shown.Reason = summaryLine(shown.Reason)
	return shown
}
