package sinkcore

import (
	"context"
	"fmt"
	"iter"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/internal/value/rowkind"
)

// This file has what a comparison does with the rows that the job has written meanwhile. The target no longer has their values of the
// checkpoint, but the outboxes before it often do. Such a value can confirm a row, and never refutes one: a query may have held back a later one.

// mostEarlierRows limits the keys of a table whose last earlier values are kept.
const mostEarlierRows = 100_000

// confirm finds the rows whose last tuple before the checkpoint has the values of the result.
func (c *comparer) confirm(ctx context.Context, earlier iter.Seq2[*gstorm.Tuple, error]) error {
	last := map[*comparison]map[string][]any{}
	for tuple, err := range earlier {
		if err != nil {
			return err
		}
		change, err := c.read(ctx, tuple)
		if err != nil {
			return err
		}
		if change == nil || len(change.Table.Key) == 0 || change.Removes() {
			continue
		}
		t, err := c.of(ctx, change.Table, change.Columns)
		if err != nil {
			return err
		}
		if last[t] == nil || len(last[t]) >= mostEarlierRows {
			last[t] = map[string][]any{}
		}
		last[t][fmt.Sprintf("%#v", change.NewKey())] = t.valuesOf(change.Columns, change.Values)
	}
	for t, rows := range last {
		if t.found == nil || t.found.IsEmpty() {
			continue
		}
		if err := c.confirmRows(ctx, t, rows); err != nil {
			return err
		}
	}
	return nil
}

func (c *comparer) confirmRows(ctx context.Context, t *comparison, rows map[string][]any) error {
	set, err := c.newSet(ctx, t)
	if err != nil {
		return err
	}
	for _, row := range rows {
		if err := set.add(ctx, row); err != nil {
			return err
		}
	}
	if err := set.flush(ctx); err != nil {
		return err
	}
	wanted, _ := t.rows.Names()
	had, _ := set.Names()
	width := len(t.columns)
	pairs := fmt.Sprintf("SELECT %s, %s FROM %s w JOIN %s t ON %s", strings.Join(t.texts("w"), ", "), strings.Join(t.texts("t"), ", "), wanted, had, t.sameKey())
	return set.Query(ctx, pairs, func(texts [][]byte) { t.found.Confirm(rowOf(texts[:width]), rowOf(texts[width:])) })
}

// exclude removes the differences of the rows that some tuples change.
func (c *comparer) exclude(ctx context.Context, written iter.Seq2[*gstorm.Tuple, error]) error {
	for tuple, err := range written {
		if err != nil {
			return err
		}
		change, err := c.read(ctx, tuple)
		if err != nil {
			return err
		}
		if change == nil {
			continue
		}
		if change.Operation == broker.Truncate || change.Operation == rowkind.SweepRows {
			return fmt.Errorf("table %s was emptied or loaded again meanwhile: verify again", change.Table.ID)
		}
		t, err := c.of(ctx, change.Table, change.Columns)
		if err == nil && t.changed == nil {
			t.changed, err = c.newSet(ctx, t)
		}
		if err == nil {
			err = t.noteChange(ctx, change)
		}
		if err != nil {
			return err
		}
	}
	for _, t := range c.tables {
		if t.changed == nil || t.found == nil {
			continue
		}
		own, _ := t.changed.Names()
		err := t.changed.flush(ctx)
		if err == nil {
			err = t.changed.Query(ctx, fmt.Sprintf("SELECT %s FROM %s w", strings.Join(t.texts("w"), ", "), own), func(texts [][]byte) { t.found.Exclude(rowOf(texts)) })
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// noteChange adds the keys that a change concerns to t.changed.
func (t *comparison) noteChange(ctx context.Context, change *Change) (err error) {
	if len(t.table.Key) == 0 {
		return t.changed.add(ctx, t.valuesOf(change.Columns, change.Values))
	}
	if change.Operation == broker.Delete || change.Moves() {
		err = t.changed.add(ctx, t.valuesOf(t.table.Key, change.Key))
	}
	if err != nil || change.Removes() {
		return err
	}
	return t.changed.add(ctx, t.valuesOf(t.table.Key, change.NewKey()))
}
