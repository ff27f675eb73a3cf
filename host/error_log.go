package host

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/gstorm/gstorm/internal/gosdk/guard"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// keepErrors is how many errors of one component a summary shows.
const keepErrors = 10

// errorLog receives all errors of components. It counts them, keeps the last ones for the summary, and logs at most as many as
// the configuration allows (Storm: topology.max.error.report.per.interval).
type errorLog struct {
	log *slog.Logger

	mu     sync.Mutex // guards all below
	byComp map[string]*componentErrors
}

type componentErrors struct {
	lost     string      // reason of the first loss; "": nothing was lost
	kept     []keptError // one of each cause, in the order of their latest occurrences
	window   time.Time   // start of the current interval
	logged   int         // number of logged errors in this interval
	withheld int
}

// keptError is the newest error of a cause, with the counts of all of them.
type keptError struct {
	stats.ComponentError
	cause string // its CauseID
}

func newErrorLog(log *slog.Logger) *errorLog {
	return &errorLog{log: log, byComp: map[string]*componentErrors{}}
}

// report records an error of a task's component.
func (l *errorLog) report(t *task, e stats.ComponentError) {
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
	if show, withheld := l.keep(t, e); show {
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
		l.log.LogAttrs(context.Background(), slog.LevelError, e.Message, attrs...)
	}
}

func (l *errorLog) keep(t *task, e stats.ComponentError) (show bool, withheld int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	c := l.component(e.Component)
	kept := keptError{e, e.CauseID()}
	if at := slices.IndexFunc(c.kept, func(k keptError) bool { return k.cause == kept.cause }); at >= 0 {
		before := &c.kept[at]
		kept.Time, kept.Count, kept.Lost = before.Time, before.Count+1, before.Lost+e.Lost
		c.kept = slices.Delete(c.kept, at, at+1)
	} else if len(c.kept) == keepErrors {
		c.kept = slices.Delete(c.kept, 0, 1)
	}
	c.kept = append(c.kept, kept)
	if e.Time.Sub(c.window) >= t.settings.errorInterval {
		c.window, c.logged = e.Time, 0
	}
	if c.logged >= t.settings.maxErrors {
		c.withheld++
		return false, 0
	}
	c.logged++
	withheld, c.withheld = c.withheld, 0
	return true, withheld
}

// component returns the entry of a component. mu is held.
func (l *errorLog) component(component string) *componentErrors {
	c := l.byComp[component]
	if c == nil {
		c = &componentErrors{}
		l.byComp[component] = c
	}
	return c
}

// addLoss records why a component has lost something. The first reason is kept.
func (l *errorLog) addLoss(component, why string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if c := l.component(component); c.lost == "" {
		c.lost = why
	}
}

// lossReason returns why a component has lost something; "": it has not.
func (l *errorLog) lossReason(component string) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if c := l.byComp[component]; c != nil {
		return c.lost
	}
	return ""
}

// errors returns the kept errors of one component, the latest last.
func (l *errorLog) errors(component string) (list []stats.ComponentError) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if c := l.byComp[component]; c != nil {
		for i := range c.kept {
			list = append(list, c.kept[i].ComponentError)
		}
	}
	return list
}

// failed reports an error of a Go component.
func (t *task) failed(err error, where string) { t.failedWith(err, where, 0) }

// failedWith reports an error of a Go component that has lost the given number of tuples or records.
func (t *task) failedWith(err error, where string, lost uint64) {
	record := stats.ComponentError{Message: where + err.Error(), Lost: lost}
	record.File, record.Line = guard.Position(err)
	t.worker.errors.report(t, record)
}
