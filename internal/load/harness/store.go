package harness

import (
	"slices"

	"github.com/gstorm/gstorm/state"
)

// store is a host.Commits in memory, for one worker at a time. The zero value is empty.
type store struct {
	number uint64
	values map[[3]string]state.Change
}

// Load implements host.Commits.
func (s *store) Load(f func(*state.Change) error) (uint64, error) {
	for _, change := range s.values {
		change.Value = slices.Clone(change.Value)
		if err := f(&change); err != nil {
			return 0, err
		}
	}
	return s.number, nil
}

// Commit implements host.Commits.
func (s *store) Commit(number uint64, changes []state.Change) error {
	if s.number = number; s.values == nil {
		s.values = map[[3]string]state.Change{}
	}
	for _, change := range changes {
		if at := [3]string{change.Component, change.State, change.Key}; change.Value == nil {
			delete(s.values, at)
		} else {
			change.Value = slices.Clone(change.Value)
			s.values[at] = change
		}
	}
	return nil
}
