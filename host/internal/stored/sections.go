package stored

import (
	"fmt"

	"github.com/gstorm/gstorm/internal/gosdk/guard"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/value/box"
	"github.com/gstorm/gstorm/state"
	"github.com/gstorm/gstorm/state/selection"
)

// Sections has the parts of a task's state that are read in place, until their owners take them. The zero value is empty.
type Sections struct {
	declared, ofQuery []spill.Share
}

// Add adds a section, with a reader of the task's own.
func (s *Sections) Add(section *spill.Section) {
	share := spill.Share{Section: section, Reader: section.NewReader()}
	if section.State == "" {
		s.ofQuery = append(s.ofQuery, share)
	} else {
		s.declared = append(s.declared, share)
	}
}

// RestoreDeclared gives the declared states of a component's task their sections. Their disk gets the errors.
func (s *Sections) RestoreDeclared(table *state.Table, c *plan.Component, task int) {
	for _, share := range s.declared {
		share.Tasks = len(c.TaskIDs)
		share.Owns = func(e *spill.Entry) bool {
			stored := state.Change{State: share.Section.State, Key: box.View(e.Key)}
			owner, err := selection.Owner(c, &stored)
			return owner == task || err != nil || selection.OfAllTasks(c, stored.Key) // no tuple has a key that is damaged
		}
		table.State(share.Section.State).ReadInPlace(share)
	}
	s.declared = nil
}

// RestoreQuery gives a query its sections. spills says that it has a disk.
func (s *Sections) RestoreQuery(component any, spills bool) error {
	restorer, canRestore := component.(spill.InPlaceRestorer)
	for _, share := range s.ofQuery {
		if !canRestore || !spills {
			return fmt.Errorf("its stored table %d can't be read in place", share.Section.Table)
		}
		if err := guard.Call(func() error { return restorer.RestoreInPlace(share.Section, share.Reader) }); err != nil {
			return fmt.Errorf("restore the state: %w", err)
		}
	}
	s.ofQuery = nil
	return nil
}
