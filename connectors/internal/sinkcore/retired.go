package sinkcore

import (
	"context"
	"log/slog"
	"slices"
	"strings"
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
	if s.retired[name] {
		return true, nil
	}
	source, err := s.sources.of(ctx, name)
	if source == nil || source.Listed == "" {
		return false, err
	}
	if slices.ContainsFunc(s.captured, func(listed string) bool { return haveSameBareName(listed, source.Listed) }) {
		return false, nil
	}
	target, err := s.sources.db.ReadCopy(ctx, name)
	if err != nil || len(target.Columns) > 0 {
		return false, err
	}
	s.retired[name] = true
	s.log.Info("the unwritten changes of a table are skipped, because it is no longer captured and the copy no longer has it", slog.String("table", name))
	return true, nil
}

// haveSameBareName reports whether two entries of the option tables may differ only in their schemas or quotes.
func haveSameBareName(a, b string) bool {
	bare := func(name string) string { return strings.Trim(name[strings.LastIndexByte(name, '.')+1:], "\"`") }
	return strings.EqualFold(bare(a), bare(b))
}
