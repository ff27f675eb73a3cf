package redelivery

import (
	"sync"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/internal/report"
	"github.com/gstorm/gstorm/host/internal/tree"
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
	kept    *tree.Kept     // nil: the values are unknown
}

func newFailures() failures { return failures{log: retry.NewLog[failed](stats.KeptFailures)} }

// note records a tree that was not acked.
func (f *failures) note(key string, o *acker.Outcome[tree.Message], now time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.log.Fail(key, now, o.Kind, o.Cause, failed{message: o.Owner.Text(), source: o.Owner.Source, kept: o.Owner.Kept})
}

// died records that a message has become a dead letter.
func (f *failures) died(key string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.log.Died(key)
}

// NoteFailure records a tree that was not acked, and whose message is never emitted again.
func (r *Messages) NoteFailure(o *acker.Outcome[tree.Message], now time.Time) {
	r.failures.note(o.Owner.Key(), o, now)
}

// AddFailures adds the task's failed messages to a list: the causes of all, and the details of the newest ones. Any goroutine may call it.
func (r *Messages) AddFailures(to *stats.Failures, most int) {
	f := &r.failures
	f.mu.Lock()
	defer f.mu.Unlock()
	to.Total += f.log.Total()
	to.Kept += f.log.Len()
	for i, e := range f.log.Newest(f.log.Len()) {
		cause := report.CauseOf(e.Kind, e.Cause)
		to.Causes = stats.AddCause(to.Causes, stats.CauseGroup{ID: cause.ID(), Cause: cause, Tuples: 1, First: e.First, Last: e.Last})
		if i >= most {
			continue
		}
		kind := stats.FailedTuple
		if e.Kind == acker.TimedOut {
			kind = stats.TimedOut
		}
		shown := stats.Failure{
			Message: e.Tuple.message, Component: r.Component.ID, Task: r.ID, Times: e.Times, First: e.First, Last: e.Last,
			Kind: kind, Cause: cause, CauseID: cause.ID(), Dead: e.Dead,
		}
		if s := e.Tuple.source; s != nil {
			shown.Stream = s.Stream
			if text, err := e.Tuple.kept.Text(); err == nil && text != nil {
				shown.Values, shown.More, _ = stats.ShowValues(text, s.Fields) // text is always a JSON array
			}
		}
		to.Failures = append(to.Failures, shown)
	}
}
