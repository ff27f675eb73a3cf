package fsm

import (
	"time"

	"github.com/gstorm/gstorm/internal/observe/loglevel"
)

// SetLogLevel sets the level from which a component of a topology logs, or resets it. It is part of the replicated state because
// workers that start later, and later leaders, need it. It is small and changes rarely.
type SetLogLevel struct {
	Name  string         `json:"name"`
	Level loglevel.Level `json:"level"`
	At    time.Time      `json:"at"` // levels that have expired by then are dropped
}

func (c *SetLogLevel) name() string { return "set_log_level" }

func (c *SetLogLevel) apply(s *State) error {
	t, err := s.alive(c.Name)
	if err != nil {
		return err
	}
	if err := loglevel.Check(c.Level.Level); err != nil {
		return &ConflictError{err.Error()}
	}
	t = t.change()
	t.LogLevels = loglevel.With(t.LogLevels, c.Level, c.At)
	s.put(t)
	return nil
}
