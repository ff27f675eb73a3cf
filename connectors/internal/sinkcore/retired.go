package sinkcore

import (
	"context"
	"log/slog"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/connectors/internal/tableschema"
	"github.com/gstorm/gstorm/internal/model/dbtable"
)

// A job can stop with unwritten changes of a table that is then renamed or dropped, in its source and in the copy. This file has the sink
// skip them, because they would hold back all other tables for ever. A renamed table gets a new snapshot under its new name.

// SetCapturedTables implements sinkorder.Copy.
func (s *databaseSink) SetCapturedTables(listed []string) { s.writer.changes.captured = listed }

// isRetired reports whether the spout no longer captures the source of a table, and the copy no longer has that table. It is called in a transaction.
func (s *Changes) isRetired(ctx context.Context, name string) (bool, error) {
	if !s.several || s.captured == nil || s.tables[name] != nil {
		return false, nil
	}
	source, err := s.sources.of(ctx, name)
	if source == nil || source.Listed == "" {
		return false, err
	}
	if s.retired[name] {
		return true, nil
	}
	isSource := func(listed string) bool {
		return strings.EqualFold(dbtable.BareName(listed), dbtable.BareName(source.Listed))
	}
	if slices.ContainsFunc(s.captured, isSource) {
		return false, nil
	}
	target, err := s.sources.db.ReadCopy(ctx, name)
	if err != nil || len(target.Columns) > 0 {
		return false, err
	}
	s.retired[name] = true
	s.log.Info("the table is no longer captured and the copy no longer has it, so any unwritten changes of it are skipped", slog.String("table", name))
	return true, nil
}

// followedBy returns the definition that a table of the copy has followed until a migration; nil: none is known. If the table is new to the
// sink, that is the one of a retired table whose columns it has, because it was renamed with its source. It is called in a transaction.
func (s *Changes) followedBy(ctx context.Context, m migration, target tableschema.Copy) (*tableschema.Table, error) {
	if m.previous != nil || len(target.Columns) == 0 {
		return m.previous, nil
	}
	isMissing := func(c tableschema.Column) bool { return target.Column(c.Name) == nil }
	for _, listed := range slices.Backward(m.source.FormerTables) {
		name := strings.ReplaceAll(s.name, placeholder, dbtable.BareName(listed))
		isRetired, err := s.isRetired(ctx, name)
		if err != nil {
			return nil, err
		}
		if former := s.sources.tables[name]; isRetired && !slices.ContainsFunc(former.Columns, isMissing) {
			return former, nil
		}
	}
	return nil, nil
}
