package stored

import (
	"errors"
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
	declared, ofBuiltin []spill.Share
}

// Add adds the share of a component's task in a section, with a reader of its own.
func (s *Sections) Add(section *spill.Section, c *plan.Component, task int) {
	share := spill.Share{Section: section, Reader: section.NewReader(), Tasks: len(c.TaskIDs)}
	share.Owns = func(e *spill.Entry) bool {
		stored := state.Change{State: section.State, Key: box.View(e.Key)}
		owner, err := selection.Owner(c, &stored)
		_, key := stored.Declared()
		return owner == task || err != nil || selection.OfAllTasks(c, key) // no tuple has a key that is damaged
	}
	if section.State == "" {
		s.ofBuiltin = append(s.ofBuiltin, share)
	} else {
		s.declared = append(s.declared, share)
	}
}

// RestoreDeclared gives the declared states their sections. Their disk gets the errors.
func (s *Sections) RestoreDeclared(loader *state.Loader) {
	for _, share := range s.declared {
		loader.ReadInPlace(share)
	}
	s.declared = nil
}

// RestoreBuiltin gives a built-in bolt its sections. spills says that it has a disk.
func (s *Sections) RestoreBuiltin(component any, spills bool) error {
	restorer, canRestore := component.(spill.InPlaceRestorer)
	_, needsDisk := component.(spill.Keeper)
	for _, share := range s.ofBuiltin {
		if !canRestore || needsDisk && !spills {
			return errors.New("its stored state can't be read in place")
		}
		if err := guard.Call(func() error { return restorer.RestoreInPlace(share) }); err != nil {
			return fmt.Errorf("restore the state: %w", err)
		}
	}
	s.ofBuiltin = nil
	return nil
}
