package monitor

import (
	"context"
	"time"

	"github.com/gstorm/gstorm/internal/observe/loglevel"
)

// LogLevels keeps the levels from which on components log. Its methods get topologies that Source.Look has returned. The message of
// an *Error goes to the client.
type LogLevels interface {
	// LogLevels returns the levels that are in force.
	LogLevels(t *Topology) []loglevel.Level
	// SetLogLevel sets the level of a component, or removes it if l.Level is "".
	SetLogLevel(ctx context.Context, t *Topology, l loglevel.Level) error
}

// longestLevel is the maximum of loglevel.Change.Seconds: a year.
const longestLevel = 366 * 24 * 3600

// LogLevels returns the levels that are in force for a topology.
func (m *Monitor) LogLevels(t *Topology) loglevel.List {
	return loglevel.List{Levels: listed(m.options.LogLevels.LogLevels(t))}
}

// SetLogLevel checks a change and carries it out.
func (m *Monitor) SetLogLevel(ctx context.Context, t *Topology, c loglevel.Change) error {
	if c.Component != "" && t.Plan != nil {
		if _, err := ComponentOf(t, c.Component); err != nil {
			return err
		}
	}
	if err := loglevel.Check(c.Level); err != nil {
		return &Error{Kind: Invalid, Message: err.Error()}
	}
	if !(c.Seconds >= 0 && c.Seconds <= longestLevel) {
		return Errorf(Invalid, "seconds is %g: a number from 0 (until it is changed) to %d is expected", c.Seconds, longestLevel)
	}
	l := loglevel.Level{Component: c.Component, Level: c.Level}
	if c.Level != "" && c.Seconds > 0 {
		until := time.Now().UTC().Add(time.Duration(c.Seconds * float64(time.Second)))
		l.Until = &until
	}
	return m.options.LogLevels.SetLogLevel(ctx, t, l)
}
