package sinkcore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/internal/tableschema"
)

// This file has a copy repeat what the foreign keys of its source have done after a delete, if the source's log lacks that.

const (
	// parentsAtOnce is the largest number of rows in a call of Finder.Find.
	parentsAtOnce = 100
	// childrenAtOnce is the largest number of their children in a call of Database.Apply.
	childrenAtOnce = 5000
)

// Finder is the part of a Database by which it follows foreign keys. Its methods are called in a transaction.
type Finder interface {
	// Find returns the columns wanted of each row whose columns by are equal to one of some lists of values, which have no null.
	// The results can be the values of changes. After a *Refusal, the transaction has to be rolled back to a savepoint.
	Find(ctx context.Context, t *Table, wanted, by []string, values [][]any) ([][]any, error)
	// Execute runs a statement that has no result.
	Execute(ctx context.Context, statement string) error
}

// child is a foreign key between two tables of a copy.
type child struct {
	tableschema.Child
	table *Table
}

// childrenOf returns the foreign keys that reference a table. It leaves out those whose columns a later migration has changed, because
// the spout then loads their tables again.
func (s *Changes) childrenOf(ctx context.Context, parent *Table) (children []child, err error) {
	source, err := s.sources.of(ctx, parent.name)
	if source == nil {
		return nil, err
	}
	for _, key := range source.Children {
		name := strings.ReplaceAll(s.name, placeholder, key.Table)
		if isRetired, err := s.isRetired(ctx, name); err != nil {
			return nil, err
		} else if isRetired {
			continue
		}
		table, err := s.table(ctx, name)
		if err != nil {
			return nil, s.explainMissing(name, err)
		}
		if exists := table.Has != nil; exists && table.lacks(key.Columns) == "" && parent.lacks(key.Referenced) == "" {
			children = append(children, child{key, table})
		}
	}
	return children, nil
}

// reachedFrom returns the IDs of the tables whose rows a cascading delete in one can change, also indirectly.
func (s *Changes) reachedFrom(ctx context.Context, parent *Table) (reached []string, err error) {
	for queue := []*Table{parent}; len(queue) > 0; queue = queue[1:] {
		children, err := s.childrenOf(ctx, queue[0])
		if err != nil {
			return nil, err
		}
		for _, c := range children {
			if !slices.Contains(reached, c.table.ID) {
				reached, queue = append(reached, c.table.ID), append(queue, c.table)
			}
		}
	}
	return reached, nil
}

// applyCascading is Database.Apply, and repeats the cascades of deletes.
func (w *databaseWriter) applyCascading(ctx context.Context, changes []*Change) error {
	if !slices.ContainsFunc(changes, (*Change).cascades) {
		return w.Apply(ctx, changes)
	}
	w.hasCascaded = true
	if err := w.Execute(ctx, "SAVEPOINT cascades"); err != nil {
		return err
	}
	err := w.applyInRuns(ctx, changes)
	if errors.As(err, new(*Refusal)) {
		if failure := w.Execute(ctx, "ROLLBACK TO cascades"); failure != nil {
			return failure
		}
	} else if err != nil {
		return err
	}
	if failure := w.Execute(ctx, "RELEASE SAVEPOINT cascades"); failure != nil {
		return failure
	}
	return err
}

// applyInRuns applies changes, and looks up the children of each run of cascading deletes once all earlier changes are applied.
func (w *databaseWriter) applyInRuns(ctx context.Context, changes []*Change) error {
	applied := 0
	for i := 0; i < len(changes); {
		first := changes[i]
		if !first.cascades() {
			i++
			continue
		}
		if i > applied {
			if err := w.Apply(ctx, changes[applied:i]); err != nil {
				return err
			}
		}
		applied = i
		for i < len(changes) && changes[i].cascades() && changes[i].Table == first.Table {
			i++
		}
		if err := w.removeChildren(ctx, changes[applied:i], map[string]bool{}); err != nil {
			return err
		}
	}
	return w.Apply(ctx, changes[applied:])
}

// removeChildren deletes or detaches the rows that reference some deleted ones of one table, from the bottom up. seen has the keys of the
// rows that are being deleted, because rows can reference each other.
func (w *databaseWriter) removeChildren(ctx context.Context, parents []*Change, seen map[string]bool) error {
	children, err := w.changes.childrenOf(ctx, parents[0].Table)
	if err != nil {
		return err
	}
	for _, key := range children {
		for some := range slices.Chunk(parents, parentsAtOnce) {
			changes, err := w.findChildren(ctx, key, some)
			if err != nil {
				return err
			}
			if !key.SetsNull {
				changes = slices.DeleteFunc(changes, func(c *Change) bool { return isSeenBefore(c, seen) })
			}
			for part := range slices.Chunk(changes, childrenAtOnce) {
				if err := w.applyToChildren(ctx, part, seen); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

func isSeenBefore(c *Change, seen map[string]bool) bool {
	if !slices.Contains(c.reached, c.Table.ID) { // only a table in a cycle needs the memory
		return false
	}
	key := strings.Join(c.rowKeys(), " ")
	was := seen[key]
	seen[key] = true
	return was
}

func (w *databaseWriter) applyToChildren(ctx context.Context, changes []*Change, seen map[string]bool) error {
	if changes[0].cascades() {
		if err := w.removeChildren(ctx, changes, seen); err != nil {
			return err
		}
	}
	err := w.Apply(ctx, changes)
	if refusal, is := errors.AsType[*Refusal](err); is {
		refusal.Err = fmt.Errorf("its cascade to table %s: %w", changes[0].Table.ID, refusal.Err)
	}
	return err
}

// findChildren returns the changes that a foreign key makes after some deletes.
func (w *databaseWriter) findChildren(ctx context.Context, key child, parents []*Change) (changes []*Change, err error) {
	var referenced [][]any
	for _, parent := range parents {
		if values := parent.valuesOf(key.Referenced); values != nil {
			referenced = append(referenced, values)
		}
	}
	if referenced == nil {
		return nil, nil
	}
	own, err := w.changes.childrenOf(ctx, key.table)
	if err != nil {
		return nil, err
	}
	reached, err := w.changes.reachedFrom(ctx, key.table)
	if err != nil {
		return nil, err
	}
	wanted, width := slices.Clone(key.table.Key), len(key.table.Key)
	for _, next := range own {
		wanted = append(wanted, next.Referenced...)
	}
	detached := slices.Concat(key.table.Key, key.Columns)
	rows, err := w.Find(ctx, key.table, wanted, key.Columns, referenced)
	for _, row := range rows {
		c := &Change{Table: key.table, reached: reached, Row: broker.Row{Operation: broker.Delete, Columns: wanted, Values: row, Key: row[:width]}}
		if key.SetsNull {
			c.reached, c.Operation, c.Columns, c.Values = nil, broker.Update, detached, slices.Concat(c.Key, make([]any, len(key.Columns)))
		}
		changes = append(changes, c)
	}
	return changes, err
}

// cascades reports whether the change is a delete whose cascades the sink repeats.
func (c *Change) cascades() bool { return len(c.reached) > 0 }

// valuesOf returns the values of some columns of a deleted row; nil: one is null or missing, so no row references it.
func (c *Change) valuesOf(columns []string) []any {
	values := make([]any, len(columns))
	for i, column := range columns {
		at := slices.IndexFunc(c.Columns, func(name string) bool { return strings.EqualFold(name, column) })
		if at < 0 || c.Values[at] == nil {
			return nil
		}
		values[i] = c.Values[at]
	}
	return values
}
