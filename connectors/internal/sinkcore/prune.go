package sinkcore

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/internal/model/history"
)

// keysAtOnce is the largest number of keys in a call of KeySet.Add.
const keysAtOnce = 10_000

// KeySet is a temporary table with the types of another table's key, so that the database compares the keys. It ends with its connection at the latest.
type KeySet interface {
	// Add adds keys, which have the values of tuples, and no null. Keys may repeat. A *Refusal says that one does not fit its columns.
	Add(ctx context.Context, keys [][]any) error
	// DeleteOthers atomically deletes the rows of the table whose keys are not in the set, and returns their number. In a transaction it also
	// drops the set, and a *Refusal says that other rows reference these.
	// Rows before from stay, unless that is nil.
	DeleteOthers(ctx context.Context, from *history.Bound) (int64, error)
}

// databaseSink is the bolt of a Database. It implements history.Pruner.
type databaseSink struct {
	*broker.RecordSink
	order
	writer *databaseWriter
}

// PruneKey implements history.Pruner.
func (s *databaseSink) PruneKey() []string {
	key := s.writer.changes.values.Texts("upsert")
	if s.writer.changes.several || len(key) == 0 {
		return nil
	}
	return key
}

// Prune implements history.Pruner. It also deletes the rows with a null in their key, because no upsert replaces them.
func (s *databaseSink) Prune(ctx context.Context, task *gstorm.TaskContext, keep iter.Seq2[*gstorm.Tuple, error], from *history.Bound) (int64, error) {
	deleted, err := s.prune(ctx, task, keep, from)
	_ = s.writer.Close() // the deletes are committed, or rolled back
	if err != nil {
		return 0, fmt.Errorf("delete the obsolete rows of table %s: %w", s.writer.changes.name, err)
	}
	return deleted, nil
}

func (s *databaseSink) prune(ctx context.Context, task *gstorm.TaskContext, keep iter.Seq2[*gstorm.Tuple, error], from *history.Bound) (int64, error) {
	if s.PruneKey() == nil {
		return 0, errors.New("the sink needs the option upsert, and a single table")
	}
	db, changes := s.writer.Database, s.writer.changes
	if err := db.Connect(ctx, task); err != nil {
		return 0, err
	}
	exists, err := db.Exists(ctx, changes.name)
	if err != nil || !exists {
		return 0, err
	}
	changes.useTask(task)
	table, err := changes.table(ctx, changes.name)
	if err != nil {
		return 0, err
	}
	set, err := db.NewKeySet(ctx, table)
	if err != nil {
		return 0, err
	}
	if err := fill(ctx, set, table, keep); err != nil {
		return 0, err
	}
	return set.DeleteOthers(ctx, from)
}

// fill adds the keys of tuples to a set.
func fill(ctx context.Context, set KeySet, table *Table, tuples iter.Seq2[*gstorm.Tuple, error]) error {
	var keys [][]any
	for t, err := range tuples {
		if err != nil {
			return err
		}
		if key := writtenKey(table, t); key != nil {
			keys = append(keys, key)
		}
		if len(keys) < keysAtOnce {
			continue
		}
		if err := addFitting(ctx, set, keys, nil); err != nil {
			return err
		}
		keys = keys[:0]
	}
	return addFitting(ctx, set, keys, nil)
}

// writtenKey returns the key of the row that a tuple upserts, in memory of its own; nil: there is none.
func writtenKey(table *Table, t *gstorm.Tuple) []any {
	change := Change{Table: table}
	if err := change.readRow(table.options, t); err != nil || change.Removes() {
		return nil // the sink reports an invalid tuple when it gets it
	}
	if key := change.NewKey(); !slices.ContainsFunc(key, func(value any) bool { return value == nil }) {
		return owned(key)
	}
	return nil
}

// owned gives the values of a tuple memory of their own, and returns them.
func owned(values []any) []any {
	for i, value := range values {
		switch v := value.(type) {
		case string:
			values[i] = strings.Clone(v)
		case json.Number:
			values[i] = json.Number(strings.Clone(string(v)))
		case []byte:
			values[i] = slices.Clone(v)
		}
	}
	return values
}

// adder is a KeySet or a RowSet.
type adder interface {
	Add(ctx context.Context, rows [][]any) error
}

// addFitting adds rows, except for those that the set refuses. Its table has no such row. refused gets these, unless it is nil.
func addFitting(ctx context.Context, set adder, rows [][]any, refused func(row []any)) error {
	if len(rows) == 0 {
		return nil
	}
	err := set.Add(ctx, rows)
	if !errors.As(err, new(*Refusal)) {
		return err
	}
	if len(rows) == 1 {
		if refused != nil {
			refused(rows[0])
		}
		return nil
	}
	if err := addFitting(ctx, set, rows[:len(rows)/2], refused); err != nil {
		return err
	}
	return addFitting(ctx, set, rows[len(rows)/2:], refused)
}
