package sinkcore

import (
	"fmt"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/internal/capture"
	"github.com/gstorm/gstorm/connectors/internal/tableschema"
	"github.com/gstorm/gstorm/internal/model/snapshotflag"
)

// A table or column that the sink creates has only the rows that follow. This file has it wait for a new snapshot unless those are all rows,
// as after a user has dropped a table of the copy, or has pointed the sink at another one.

// withUnannounced adds an announcement without definitions for each other table of a batch, so that the sink compares these with its notes.
func (s *Changes) withUnannounced(announced []announcement, tuples []*gstorm.Tuple) []announcement {
	for _, t := range tuples {
		name, err := s.nameOf(t)
		if err == nil && !slices.ContainsFunc(announced, func(a announcement) bool { return a.name == name }) { // reading the change reports an error
			announced = append(announced, announcement{name: name})
		}
	}
	return announced
}

// checkEarlierRows returns an error if a migration would create a table or column that never gets the earlier rows. The sink waits then.
// It also sets the Request of the migration's source.
func (w *databaseWriter) checkEarlierRows(m *migration, a announcement, target tableschema.Copy) error {
	source, fulfilled := *m.source, ""
	if m.previous != nil {
		fulfilled = m.previous.Request
	}
	request := capture.Requested(w.task, []string{source.Listed}, []string{fulfilled})
	getsAllRows := slices.ContainsFunc(a.definitions, func(d *tableschema.Table) bool { return !d.Continues })
	if source.Continues, source.Request = false, fulfilled; getsAllRows && request.ID != "" {
		source.Request = request.ID
	}
	m.source = &source
	mayCreate := getsAllRows || request.ID != "" || source.Listed == ""
	if mayCreate || !w.changes.values.Bool(migrateOption) {
		return nil
	}
	fix := "start the job with " + snapshotflag.Flags(source.Listed)
	if len(target.Columns) == 0 {
		return fmt.Errorf("the copy has no table %s, and the spout has emitted its rows before: %s, and the sink creates and fills it", m.name, fix)
	}
	for _, column := range source.Columns {
		if wasDropped := m.previous.Column(column.Name) != nil && target.Column(column.Name) == nil; wasDropped {
			return fmt.Errorf("table %s has lost the column %s: %s, and the sink adds and fills it, or leave it out of the option fields", m.name, column.Name, fix)
		}
	}
	return nil
}
