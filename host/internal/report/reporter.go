// Package report records what tasks report about themselves: errors, losses, latencies, metrics and profiles.
package report

import (
	"fmt"
	"log/slog"
	"time"

	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/internal/gosdk/guard"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// Reporter identifies a task, and records its errors, losses and metrics. It is all that most parts of the host know of a task.
// Any goroutine may use it.
type Reporter struct {
	ID        int
	Index     int // among the tasks of its component
	Component *plan.Component
	Log       *slog.Logger
	Count     *Counters
	Reports   *Log // of the worker

	errorInterval time.Duration
	maxErrors     int
}

// NewReporter returns the reporter of a task. At most maxErrors errors of its component are logged in an interval.
func (l *Log) NewReporter(id, maxErrors int, interval time.Duration) *Reporter {
	planned := l.plan.Tasks[id-1]
	return &Reporter{
		ID: id, Index: planned.Index, Component: l.plan.Component(planned.Component), Count: newCounters(), Reports: l,
		Log: l.Logger.With(slog.String("component", planned.Component), slog.Int("task", id)), errorInterval: interval, maxErrors: maxErrors,
	}
}

// SetMetric sets a metric of the task to a JSON value, without secrets. With adds set, a number is added to the previous one.
func (t *Reporter) SetMetric(name string, value []byte, adds bool) {
	t.Reports.Metrics.set(metricKey{t.Component.ID, t.ID, t.Hide(name)}, t.Reports.secrets.HideJSON(value), adds)
}

// Cause returns the cause of a failure at this task.
func (t *Reporter) Cause(reason string) *acker.Cause {
	return &acker.Cause{Component: t.Component.ID, Task: t.ID, Reason: reason}
}

// Hide returns a text without the topology's secrets.
func (t *Reporter) Hide(text string) string { return t.Reports.secrets.Hide(text) }

// ReportLost is report for an error that loses a tuple.
func (t *Reporter) ReportLost(pid int, message string) {
	t.ReportError(stats.ComponentError{PID: pid, Message: message, Lost: 1})
}

// Report records an error of the component that the host has found.
func (t *Reporter) Report(pid int, message string) {
	t.ReportError(stats.ComponentError{PID: pid, Message: message})
}

// WarnOnce logs a warning of one line and shows it among the component's errors, unless a task of this worker has used the same key.
// It does not count as an error. pid may be 0.
func (t *Reporter) WarnOnce(key string, pid int, message string) {
	message = t.Hide(message)
	now := time.Now()
	e := stats.ComponentError{Component: t.Component.ID, Task: t.ID, PID: pid, Time: now, Last: now, Message: message, Reason: message, Count: 1}
	if t.Reports.keepFirst(key, e) {
		t.Reports.Logger.Warn(message, slog.String("component", e.Component), slog.Int("task", e.Task))
	}
}

// Lose counts tuples that nobody has handled and nobody will send again. why is the rest of a sentence that begins with the
// component's name; only one reason of a component is kept: see eventtime.MainReason.
func (t *Reporter) Lose(n uint64, why string) {
	if n == 0 {
		return
	}
	t.Count.Lost.Add(n)
	t.Reports.addLoss(t.Component.ID, t.Hide(why))
}

// Failed reports an error of a Go component.
func (t *Reporter) Failed(err error, where string) { t.FailedWith(err, where, 0) }

// FailedWith reports an error of a Go component that has lost the given number of tuples or records.
func (t *Reporter) FailedWith(err error, where string, lost uint64) {
	record := stats.ComponentError{Message: where + err.Error(), Lost: lost}
	record.File, record.Line = guard.Position(err)
	t.ReportError(record)
}

// ReportError records an error of a task's component.
func (t *Reporter) ReportError(e stats.ComponentError) {
	e = t.record(e)
	if show, withheld := t.Reports.admit(t, e.Time); show {
		t.Reports.logError(rowError{ComponentError: e}, withheld)
	}
}

// FailedRow is ReportRow for an error of a Go component.
func (t *Reporter) FailedRow(err error, row string) {
	record := stats.ComponentError{Message: err.Error()}
	record.File, record.Line = guard.Position(err)
	t.ReportRow(record, row)
}

// ReportRow is ReportError for an error about a tuple. row is its place in the source; "": unknown. The first error of a cause is
// logged. The others are counted, and their number is logged once in repeatInterval.
func (t *Reporter) ReportRow(e stats.ComponentError, row string) {
	e = t.record(e)
	l, cause := t.Reports, e.CauseID()
	if row != "" { // the error of a whole batch must not hide the one that names the row
		cause += " of a row"
	}
	if known, due := l.countRepeat(cause, 1, e.Time); known {
		if due > 0 {
			e.Message = fmt.Sprintf("an error has repeated %s: %s", stats.Quantity(due, "time"), e.Reason)
			l.logError(rowError{e, row}, 0)
		}
		return
	}
	if show, withheld := l.admit(t, e.Time); show {
		l.noteLogged(cause, e.Time)
		l.logError(rowError{e, row}, withheld)
	}
}

// ReportBug is ReportRow for an error that may soon end the run, which then shows it. Only the first one of the component at its
// file and line is logged, by Log.LogBugs.
func (t *Reporter) ReportBug(e stats.ComponentError, row string) {
	e = t.record(e)
	if l := t.Reports; l.first(fmt.Sprintf("bug %s %s:%d", e.Component, e.File, e.Line)) {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.bugs = append(l.bugs, rowError{e, row})
	}
}

// record counts and keeps an error, and returns it with all its fields.
func (t *Reporter) record(e stats.ComponentError) stats.ComponentError {
	t.Count.Errors.Add(1)
	e.Message = t.Hide(e.Message)
	if e.Lost > 0 {
		t.Lose(e.Lost, "reported: "+withPosition(reasonOf(e.Message, e.File, e.Line), e.File, e.Line))
	}
	if e.Reason == "" {
		e.Reason = reasonOf(e.Message, e.File, e.Line)
	}
	now := time.Now()
	e.Component, e.Task, e.Time, e.Last, e.Count = t.Component.ID, t.ID, now, now, 1
	if t.Reports.OnError != nil {
		t.Reports.OnError(e)
	}
	t.Reports.keep(e)
	return e
}
