// Package loglevel has the log levels of the components of a topology that users have changed while it runs.
package loglevel

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"
)

// Level is the log level of a component.
type Level struct {
	Component string     `json:"component"` // "": all components without a level of their own
	Level     string     `json:"level"`     // one of Names
	Until     *time.Time `json:"until"`     // nil: until the level is changed
}

// List is the answer to a request for the levels of a topology.
type List struct {
	Levels []Level `json:"levels"`
}

// Change is a request to change a level.
type Change struct {
	Component string  `json:"component"` // "": all components without a level of their own
	Level     string  `json:"level"`     // "": the level from before it was set
	Seconds   float64 `json:"seconds"`   // how long the level is in force; 0: until it is changed
}

// Names are the names of the levels.
var Names = []string{"debug", "info", "warn", "error"}

// Check returns an error if there is no level of this name. "" is valid: it is the level that a component has by default.
func Check(name string) error {
	if name == "" || slices.Contains(Names, name) {
		return nil
	}
	return fmt.Errorf("there is no log level %q: expected %s, or nothing for the level from before", name, strings.Join(Names, ", "))
}

// With returns the list with another level for a component, sorted by component, without levels that have expired.
func With(list []Level, l Level, now time.Time) []Level {
	list = InForce(list, now)
	i, found := slices.BinarySearchFunc(list, l.Component, func(each Level, id string) int { return strings.Compare(each.Component, id) })
	if found {
		list = slices.Delete(list, i, i+1)
	}
	if l.Level == "" {
		return list
	}
	return slices.Insert(list, i, l)
}

// InForce returns the levels that have not expired.
func InForce(list []Level, now time.Time) []Level {
	return slices.DeleteFunc(slices.Clone(list), func(l Level) bool { return l.Until != nil && !now.Before(*l.Until) })
}

// Levels stores the levels of a topology's components. The zero value has none. Its methods may be called from any goroutine.
type Levels struct {
	mu      sync.RWMutex // guards the fields below
	list    []Level      // has each component at most once
	changed chan struct{}
}

// Set replaces all levels.
func (l *Levels) Set(list []Level) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.list = slices.Clone(list)
	if l.changed != nil {
		close(l.changed)
		l.changed = nil
	}
}

// List returns the levels that have not expired.
func (l *Levels) List() []Level {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return InForce(l.list, time.Now())
}

// Of returns the name of the level that a component was given, or "" if it was given none.
func (l *Levels) Of(component string) string {
	l.mu.RLock()
	defer l.mu.RUnlock()
	all := ""
	for i := range l.list {
		switch each := &l.list[i]; {
		case each.Until != nil && !time.Now().Before(*each.Until):
		case each.Component == component:
			return each.Level
		case each.Component == "":
			all = each.Level
		}
	}
	return all
}

// Next returns a channel that is closed when the levels are changed, and the time until the next level expires, or 0 if none
// does.
func (l *Levels) Next() (changed <-chan struct{}, wait time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.changed == nil {
		l.changed = make(chan struct{})
	}
	now := time.Now()
	for _, each := range l.list {
		if each.Until == nil || !now.Before(*each.Until) {
			continue
		}
		if left := each.Until.Sub(now); wait == 0 || left < wait {
			wait = left
		}
	}
	return l.changed, wait
}

// Slog returns the slog.Level with a name. The level of an unknown name, such as "", is info.
func Slog(name string) (level slog.Level) {
	_ = level.UnmarshalText([]byte(name))
	return level
}
