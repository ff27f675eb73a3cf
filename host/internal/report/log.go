package report

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/secrets"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/value/eventtime"
)

// keepErrors is how many errors of one component a summary shows.
const keepErrors = 10

// Log receives all errors of components. It counts them, keeps the last ones for the summary, and logs at most as many as
// the configuration allows (Storm: topology.max.error.report.per.interval).
type Log struct {
	// OnError receives each error, from any goroutine. It is set before tasks run; nil: none.
	OnError func(stats.ComponentError)

	Metrics Metrics

	Logger  *slog.Logger
	plan    *plan.Plan
	secrets *secrets.Store

	mu      sync.Mutex // guards all below
	byComp  map[string]*componentErrors
	warned  map[string]bool     // see first
	bugs    []rowError          // that are not logged yet, oldest first
	repeats map[string]*repeats // by the causes that were logged
}

// rowError is an error with the place of its tuple in the source; "": unknown.
type rowError struct {
	stats.ComponentError
	row string
}

const (
	// repeatInterval is the minimum time between two log messages about the same cause.
	repeatInterval = time.Minute
	// mostCauses limits for how many causes the repeats are counted.
	mostCauses = 1000
)

type repeats struct {
	logged time.Time
	since  int // number of errors since then
}

// Tally counts n events of a cause, and returns how many are to be logged now: the first ones at once, and then their sum at most once a minute.
func (l *Log) Tally(cause string, n int) int {
	now := time.Now()
	if known, due := l.countRepeat(cause, n, now); known {
		return due
	}
	l.noteLogged(cause, now)
	return n
}

func (l *Log) noteLogged(cause string, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.repeats == nil || len(l.repeats) >= mostCauses {
		l.repeats = map[string]*repeats{}
	}
	l.repeats[cause] = &repeats{logged: now}
}

// countRepeat counts n errors if their cause was logged before. due is the number of repeats that is to be logged now, or 0.
func (l *Log) countRepeat(cause string, n int, now time.Time) (known bool, due int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	r := l.repeats[cause]
	if r == nil {
		return false, 0
	}
	if r.since += n; now.Sub(r.logged) >= repeatInterval {
		due, *r = r.since, repeats{logged: now}
	}
	return true, due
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

// NewLog returns an empty log for the tasks of a plan. It hides the secrets of a store, which may be nil.
func NewLog(log *slog.Logger, p *plan.Plan, store *secrets.Store) *Log {
	return &Log{Logger: log, plan: p, secrets: store, byComp: map[string]*componentErrors{}, warned: map[string]bool{}}
}

func (l *Log) keep(e stats.ComponentError) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.component(e.Component).add(e)
}

// LogBugs logs the errors of Reporter.ReportBug that have occurred up to a time.
func (l *Log) LogBugs(until time.Time) {
	l.mu.Lock()
	due := 0
	for due < len(l.bugs) && !l.bugs[due].Time.After(until) {
		due++
	}
	list := l.bugs[:due]
	l.bugs = l.bugs[due:]
	l.mu.Unlock()
	for _, e := range list {
		l.logError(e, 0)
	}
}

func (l *Log) logError(e rowError, withheld int) {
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
	if e.row != "" {
		attrs = append(attrs, slog.String("row", e.row))
	}
	if e.Lost > 0 {
		attrs = append(attrs, slog.Uint64("lost", e.Lost))
	}
	if withheld > 0 {
		attrs = append(attrs, slog.Int("withheld", withheld))
	}
	l.Logger.LogAttrs(context.Background(), slog.LevelError, e.Message, attrs...)
}

// admit reports whether a task's error may be logged now, and how many were withheld since the last one.
func (l *Log) admit(t *Reporter, now time.Time) (show bool, withheld int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	c := l.component(t.Component.ID)
	if now.Sub(c.window) >= t.errorInterval {
		c.window, c.logged = now, 0
	}
	if c.logged >= t.maxErrors {
		c.withheld++
		return false, 0
	}
	c.logged++
	withheld, c.withheld = c.withheld, 0
	return true, withheld
}

// add keeps an error, in the place of an earlier one of the same cause.
func (c *componentErrors) add(e stats.ComponentError) {
	kept := keptError{e, e.CauseID()}
	if at := slices.IndexFunc(c.kept, func(k keptError) bool { return k.cause == kept.cause }); at >= 0 {
		before := &c.kept[at]
		kept.Time, kept.Count, kept.Lost = before.Time, before.Count+1, before.Lost+e.Lost
		c.kept = slices.Delete(c.kept, at, at+1)
	} else if len(c.kept) == keepErrors {
		c.kept = slices.Delete(c.kept, 0, 1)
	}
	c.kept = append(c.kept, kept)
}

// keepFirst keeps a warning among the errors. It returns false and does nothing if there has been one with the same key.
func (l *Log) keepFirst(key string, e stats.ComponentError) bool {
	if !l.first(key) {
		return false
	}
	l.keep(e)
	return true
}

// first reports whether it is called with a key for the first time.
func (l *Log) first(key string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	known := l.warned[key]
	l.warned[key] = true
	return !known
}

// component returns the entry of a component. mu is held.
func (l *Log) component(component string) *componentErrors {
	c := l.byComp[component]
	if c == nil {
		c = &componentErrors{}
		l.byComp[component] = c
	}
	return c
}

// addLoss records why a component has lost something. The first reason is kept.
func (l *Log) addLoss(component, why string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	c := l.component(component)
	c.lost = eventtime.MainReason(c.lost, why)
}

// LossReason returns why a component has lost something; "": it has not.
func (l *Log) LossReason(component string) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if c := l.byComp[component]; c != nil {
		return c.lost
	}
	return ""
}

// Errors returns the kept errors of one component, the latest last.
func (l *Log) Errors(component string) (list []stats.ComponentError) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if c := l.byComp[component]; c != nil {
		for i := range c.kept {
			list = append(list, c.kept[i].ComponentError)
		}
	}
	return list
}

// Describe returns a component's name with its kind.
func (l *Log) Describe(component string) string {
	kind := "component"
	if c := l.plan.Component(component); c != nil {
		kind = string(c.Kind)
	}
	return fmt.Sprintf("%s %q", kind, component)
}
