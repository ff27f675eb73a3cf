package task

import (
	"fmt"

	"github.com/gstorm/gstorm/internal/gosdk/guard"
	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/value/box"
	"github.com/gstorm/gstorm/state"
	"github.com/gstorm/gstorm/state/selection"
)

// This file gives tasks the parts of their state that are read in place.

// storedSection is such a part, with the reader of a task.
type storedSection struct {
	*spill.Section
	reader spill.Reader
}

// RestoreSection implements checkpoint.Tasks. Each task of the component gets a reader, and takes the entries of its own keys.
func (w *Env) RestoreSection(section *spill.Section) {
	for _, id := range w.Plan.Component(section.Component).TaskIDs {
		if w.Has(id) {
			m := w.Tasks[id].Memory
			m.sections = append(m.sections, storedSection{section, section.NewReader()})
		}
	}
}

// restoreDeclaredSections gives the declared states of a task their sections. The disk gets the errors.
func (t *Task) restoreDeclaredSections() {
	m, c := t.Memory, t.Component
	var ofQuery []storedSection
	for _, s := range m.sections {
		if s.State == "" {
			ofQuery = append(ofQuery, s)
			continue
		}
		owns := func(e *spill.Entry) bool {
			stored := state.Change{State: s.State, Key: box.View(e.Key)}
			owner, err := selection.Owner(c, &stored)
			return owner == t.ID || err != nil || selection.OfAllTasks(c, stored.Key) // no tuple has a key that is damaged
		}
		m.Table.State(s.State).ReadInPlace(spill.Share{Section: s.Section, Reader: s.reader, Tasks: len(c.TaskIDs), Owns: owns})
	}
	m.sections = ofQuery
}

// restoreSections gives a query its sections.
func (m *Memory) restoreSections(component any) error {
	restorer, canRestore := component.(spill.InPlaceRestorer)
	for _, s := range m.sections {
		if !canRestore || !m.spills {
			return fmt.Errorf("its stored table %d can't be read in place", s.Table)
		}
		if err := guard.Call(func() error { return restorer.RestoreInPlace(s.Section, s.reader) }); err != nil {
			return fmt.Errorf("restore the state: %w", err)
		}
	}
	m.sections = nil
	return nil
}
