// Package late handles tuples that come to an operator after their time. A [Policy] lets them correct closed windows. The others go to the
// stream late or are reported as lost, and are counted.
package late

import (
	"cmp"
	"fmt"
	"math"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/value/eventtime"
)

// Stream is the stream of late tuples.
const Stream = "late"

// Watermark returns the watermark of the current tuple in milliseconds since 1970; math.MinInt64: it has none.
func Watermark(out *gstorm.Collector) int64 {
	if watermark, ok := out.Watermark(); ok {
		return watermark.UnixMilli()
	}
	return math.MinInt64
}

// By returns how late the current tuple is, at a bolt whose watermark is reached.
func By(out *gstorm.Collector, reached time.Time) time.Duration {
	if watermark, ok := out.Watermark(); ok && watermark.After(reached) {
		reached = watermark
	}
	return reached.Sub(out.EventTime())
}

// Tuples handles the late tuples of a task.
type Tuples struct {
	// After says what has happened before a late tuple came, such as "its window had closed".
	After string
	// Advice replaces the advice about the lag of the spout and about Stream; "": it stays.
	Advice string
	// Option is what would let the bolt take late tuples; "": nothing.
	Option string
	// Floor is the policy of the task; nil: it has none.
	Floor *Policy

	policy   *Policy // nil: the watermark decides what is late
	n        int
	observed bool // the stream has a subscriber
	metrics  gstorm.Metrics
}

// Open must be called by the Open method of the bolt.
func (l *Tuples) Open(task *gstorm.TaskContext) {
	l.observed, l.metrics = len(task.Subscribers[Stream]) > 0, task.Metrics
}

// IsRead reports whether a bolt subscribes to Stream. It is called after Open.
func (l *Tuples) IsRead() bool { return l.observed }

// Add emits a late tuple, or reports it as lost if nobody subscribes to the stream. by is how late it is. values returns the values for
// the stream.
func (l *Tuples) Add(out *gstorm.Collector, by time.Duration, values func() ([]any, error)) error {
	l.n++
	if l.metrics != nil {
		l.metrics.Set("late", l.n)
	}
	if isSplit := by <= 0 && l.Floor != nil && l.Floor.Guards; isSplit && !l.observed {
		refusal := Refusal()
		refusal.values = &values
		out.Lost(refusal)
		return nil
	}
	if l.policy != nil && l.policy.At != Never {
		by = time.UnixMilli(l.policy.At).Sub(out.EventTime())
	}
	if !l.observed {
		out.Lost(&Error{eventtime.CameLate(by), l.After, l.Advice, l.Option, &values})
		return nil
	}
	list, err := values()
	if err != nil {
		return err
	}
	out.EmitTo(Stream, list...)
	return nil
}

// Error says that a late tuple was lost.
type Error struct {
	came, after, advice, option string
	values                      *func() ([]any, error) // a pointer, so that errors can be compared
}

// Refusal returns the error about a row that Policy.Guards refuses.
func Refusal() *Error {
	return &Error{
		came: "a row came", after: "the end of an earlier run's input had closed its window, whose result a partial one would overwrite",
		advice: "run the job with --catch-up, the first time also with --rebuild and --write",
	}
}

// ValuesOf returns the values that Stream would have had for the tuple of an error. It may only be called within Collector.Lost.
func ValuesOf(e *Error) ([]any, error) { return (*e.values)() }

// Error implements error.
func (e *Error) Error() string {
	if e.advice != "" {
		return e.Cause()
	}
	return fmt.Sprintf("%s, or subscribe to the stream %q, which has such tuples", e.Cause(), Stream)
}

// Cause returns the message for a bolt to which nobody can subscribe.
func (e *Error) Cause() string {
	advice := cmp.Or(e.advice, "raise "+gstorm.TimeLag+" at its spout by that")
	if e.option != "" {
		advice += ", or use " + e.option
	}
	return fmt.Sprintf("%s late, after %s: %s", e.came, e.after, advice)
}
