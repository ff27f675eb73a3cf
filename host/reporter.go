package host

import (
	"context"
	"log/slog"
	"time"

	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/internal/gosdk/guard"
	"github.com/gstorm/gstorm/internal/load/plan"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// reporter identifies a task, and records its errors, losses and metrics. It is all that most parts of the host know of a task.
// Any goroutine may use it.
type reporter struct {
	id        int
	index     int // among the tasks of its component
	component *plan.Component
	log       *slog.Logger
	count     *counters
	errors    *errorLog // of the worker

	errorInterval time.Duration
	maxErrors     int
}

// newReporter returns the reporter of a task. At most maxErrors errors of its component are logged in an interval.
func (l *errorLog) newReporter(id, maxErrors int, interval time.Duration) *reporter {
	planned := l.plan.Tasks[id-1]
	return &reporter{
		id: id, index: planned.Index, component: l.plan.Component(planned.Component), count: newCounters(), errors: l,
		log: l.log.With(slog.String("component", planned.Component), slog.Int("task", id)), errorInterval: interval, maxErrors: maxErrors,
	}
}

// setMetric sets a metric of the task to a JSON value. With adds set, a number is added to the previous one.
func (t *reporter) setMetric(name string, value []byte, adds bool) {
	t.errors.metrics.set(metricKey{t.component.ID, t.id, name}, value, adds)
}

// cause returns the cause of a failure at this task.
func (t *reporter) cause(reason string) *acker.Cause {
	return &acker.Cause{Component: t.component.ID, Task: t.id, Reason: reason}
}

// hide returns a text without the topology's secrets.
func (t *reporter) hide(text string) string { return t.errors.secrets.Hide(text) }

// reportLost is report for an error that loses a tuple.
func (t *reporter) reportLost(pid int, message string) {
	t.reportError(stats.ComponentError{PID: pid, Message: message, Lost: 1})
}

// report records an error of the component that the host has found.
func (t *reporter) report(pid int, message string) {
	t.reportError(stats.ComponentError{PID: pid, Message: message})
}

// lose counts tuples that nobody has handled and nobody will send again. why is the rest of a sentence that begins with the
// component's name; only a component's first reason is kept.
func (t *reporter) lose(n uint64, why string) {
	if n == 0 {
		return
	}
	t.count.lost.Add(n)
	t.errors.addLoss(t.component.ID, why)
}

// failed reports an error of a Go component.
func (t *reporter) failed(err error, where string) { t.failedWith(err, where, 0) }

// failedWith reports an error of a Go component that has lost the given number of tuples or records.
func (t *reporter) failedWith(err error, where string, lost uint64) {
	record := stats.ComponentError{Message: where + err.Error(), Lost: lost}
	record.File, record.Line = guard.Position(err)
	t.reportError(record)
}

// reportError records an error of a task's component.
func (t *reporter) reportError(e stats.ComponentError) {
	t.count.errors.Add(1)
	e.Message = t.hide(e.Message)
	if e.Lost > 0 {
		t.lose(e.Lost, "reported: "+withPosition(reasonOf(e.Message, e.File, e.Line), e.File, e.Line))
	}
	if e.Reason == "" {
		e.Reason = reasonOf(e.Message, e.File, e.Line)
	}
	now := time.Now()
	e.Component, e.Task, e.Time, e.Last, e.Count = t.component.ID, t.id, now, now, 1
	if show, withheld := t.errors.keep(t, e); show {
		attrs := []slog.Attr{slog.String("component", e.Component), slog.Int("task", e.Task)}
		if e.PID != 0 {
			attrs = append(attrs, slog.Int("pid", e.PID))
		}
		if e.File != "" {
			attrs = append(attrs, slog.String("file", e.File), slog.Int("line", e.Line))
		}
		if e.Tuple != "" {
			attrs = append(attrs, slog.String("tuple", e.Tuple))
		}
		if e.Lost > 0 {
			attrs = append(attrs, slog.Uint64("lost", e.Lost))
		}
		if withheld > 0 {
			attrs = append(attrs, slog.Int("withheld", withheld))
		}
		t.errors.log.LogAttrs(context.Background(), slog.LevelError, e.Message, attrs...)
	}
}
