package sinkcore

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/internal/model/sinkorder"
)

// This file is the mark and sweep of a copy that is loaded again. The keys that a batch upserts are stored in its transaction, as notes
// beside the record of the batches. So they outlast a crash, and the sink needs no further table.
//
// The beginning is ordered like a truncate, because the snapshot makes the table's earlier changes obsolete. The sweep waits for all
// unwritten changes of its table.
//
// Old rows can conflict with new ones under a constraint of the copy, and would block them for ever: a unique value has moved to another
// row, or a child that the source has deleted references a parent that is deleted now. The sink then sweeps at once, and the snapshot
// brings back the rows that it has not reached yet.

// marksFormat is the format of markedTables.
const marksFormat = 1

// markedTables is the note with the tables of a writer that are being marked.
type markedTables struct {
	Format int            `json:"format"`
	Tables []*markedTable `json:"tables"` // parents first
}

type markedTable struct {
	Name  string `json:"name"`            // see Table.name
	ID    string `json:"id"`              // see rowkind.MarkID; "": the beginning still waits for other changes, which a conflict may block
	Notes int    `json:"notes"`           // how many have its keys
	Swept bool   `json:"swept,omitempty"` // a conflict has removed its unmarked rows

	keys [][]any // that no note has yet
	// refused has the keys of the rows that the target has refused since the sink connected, by their texts. The source has these rows.
	refused  map[string][]any
	isSpared bool // a sweep of this batch was refused, so it does not try another
}

// marks is a writer's markedTables during a transaction.
type marks struct {
	markedTables
	db        Database
	writer    string
	log       *slog.Logger
	isChanged bool
}

// readMarks returns the marks of a writer.
func readMarks(ctx context.Context, db Database, writer string, log *slog.Logger) (*marks, error) {
	m := &marks{markedTables: markedTables{Format: marksFormat}, db: db, writer: writer, log: log}
	text, err := db.Note(ctx, m.name())
	if text == "" || err != nil {
		return m, err
	}
	if err := json.Unmarshal([]byte(text), &m.markedTables); err != nil || m.Format != marksFormat {
		return nil, broker.Permanent(fmt.Errorf("the row %q of gstorm_commits is damaged or from a later version of gstorm: delete it, and start with --resnapshot", m.name()))
	}
	return m, nil
}

func (m *marks) name() string { return m.writer + " marks" }

func (m *marks) noteName(t *markedTable, number int) string {
	return fmt.Sprintf("%s %s %d", m.name(), t.ID, number)
}

// of returns the marks of a table; nil: it is not being marked.
func (m *marks) of(table *Table) *markedTable {
	if i := slices.IndexFunc(m.Tables, func(t *markedTable) bool { return t.Name == table.name }); i >= 0 {
		return m.Tables[i]
	}
	return nil
}

// supersede reports whether a snapshot that waits behind some changes will replace their rows. If they conflict, they can be left out.
// Otherwise a change whose parent an early sweep has deleted would block that snapshot for ever.
func (m *marks) supersede(changes []*Change) bool {
	return !slices.ContainsFunc(changes, func(c *Change) bool {
		t := m.of(c.Table)
		return t == nil || t.ID != ""
	})
}

// awaitsParents reports whether rows of a table can reference rows that an early sweep has deleted, and that a snapshot has yet to bring back.
func (m *marks) awaitsParents(table *Table) bool {
	own := slices.Index(m.Tables, m.of(table))
	return own > 0 && slices.ContainsFunc(m.Tables[:own], func(t *markedTable) bool { return t.Swept })
}

// await notes that the beginning of a table's snapshot waits for other changes. That snapshot makes an unfinished one obsolete.
func (m *marks) await(ctx context.Context, table *Table) error {
	unfinished := m.of(table)
	if isAwaited := unfinished != nil && unfinished.ID == ""; isAwaited {
		return nil
	}
	if err := m.forget(ctx, unfinished); err != nil {
		return err
	}
	m.Tables, m.isChanged = append(m.Tables, &markedTable{Name: table.name}), true
	return nil
}

// begin starts the marking of a table, in place of an unfinished one.
func (m *marks) begin(ctx context.Context, c *Change) error {
	if err := m.forget(ctx, m.of(c.Table)); err != nil {
		return err
	}
	m.Tables, m.isChanged = append(m.Tables, &markedTable{Name: c.Table.name, ID: c.MarkID}), true
	return nil
}

// mark notes the keys of changes that the target has written or refused.
func (m *marks) mark(changes []*Change, isWritten bool) {
	for _, c := range changes {
		t := m.of(c.Table)
		if t == nil || t.ID == "" || c.Removes() {
			continue
		}
		switch key := c.NewKey(); {
		case slices.ContainsFunc(key, func(value any) bool { return value == nil }):
		case isWritten:
			t.keys = append(t.keys, key)
		case len(changes) == 1:
			if t.refused == nil {
				t.refused = map[string][]any{}
			}
			t.refused[fmt.Sprintf("%q", key)] = key
		}
	}
}

// finish runs the sweeps of a batch whose other changes have been sent, and stores the marks. A sweep that has to be retried is added to
// failed, and the marking continues until then. changes may have nil, and earlier has the unwritten changes of former batches.
func (m *marks) finish(ctx context.Context, changes, earlier []*Change, failed gstorm.TupleErrors) error {
	for i, c := range changes {
		if c != nil && c.beginsMarks() && failed[i] != nil {
			if err := m.await(ctx, c.Table); err != nil {
				return err
			}
		}
		if c == nil || !c.isSweep() {
			continue
		}
		waits := slices.ContainsFunc(earlier, func(other *Change) bool { return other.Table.name == c.Table.name })
		for row := range failed {
			waits = waits || row < i && changes[row] != nil && changes[row].Table.name == c.Table.name
		}
		if waits {
			failed[i] = sinkorder.ErrWaits
			continue
		}
		err := m.end(ctx, c)
		if refusal, is := errors.AsType[*Refusal](err); is {
			failed[i] = fmt.Errorf("delete the rows that the source of table %s no longer has: %w", c.Table.ID, refusal.Err)
		} else if err != nil {
			return err
		}
	}
	for _, t := range m.Tables {
		t.isSpared = false
		if err := m.storeKeys(ctx, t); err != nil {
			return err
		}
	}
	return m.store(ctx)
}

// end sweeps a table, and forgets its marks. It does nothing if the sink has missed the beginning, or a newer snapshot has begun.
func (m *marks) end(ctx context.Context, c *Change) error {
	t := m.of(c.Table)
	if t == nil || t.ID != c.MarkID {
		return nil
	}
	deleted, err := m.sweep(ctx, t, c.Table, nil)
	if err != nil {
		return err
	}
	m.log.Info("the table equals its new snapshot", slog.String("table", c.Table.ID), slog.Int64("deleted", deleted))
	return m.forget(ctx, t)
}

// sweepEarly sweeps the tables whose old rows can have caused the conflict of a change: its own, and those that may reference it. It reports
// whether that has deleted a row.
func (m *marks) sweepEarly(ctx context.Context, describe Describe, c *Change, conflict error) (hasDeleted bool, err error) {
	own := slices.Index(m.Tables, m.of(c.Table))
	if removesKey := c.Removes() || c.Moves(); removesKey {
		own = 0
	} else if own < 0 {
		return false, nil
	}
	for _, t := range slices.Backward(m.Tables[own:]) {
		table, err := describe(ctx, t.Name)
		if err != nil {
			return false, err
		}
		if reachesMarked := slices.Contains(table.Cascades, table.ID); t.Swept || t.isSpared || reachesMarked {
			continue
		}
		deleted, err := m.sweep(ctx, t, table, nil)
		t.Swept, m.isChanged = t.ID != "" && err == nil, true
		if errors.As(err, new(*Refusal)) { // new rows may reference the old version of a refused one
			t.isSpared = true
			deleted, err = m.sweep(ctx, t, table, slices.Collect(maps.Values(t.refused)))
		}
		if err != nil && !errors.As(err, new(*Refusal)) {
			return false, err
		}
		if deleted > 0 {
			hasDeleted = true
			m.log.Warn("old rows may conflict with a new snapshot under a constraint of the copy, so the table lacks the rows that the snapshot has not reached until its end",
				slog.String("table", table.ID), slog.Any("error", conflict))
		}
	}
	return hasDeleted, nil
}

// sweep deletes the unmarked rows of a table, except those with some keys.
func (m *marks) sweep(ctx context.Context, t *markedTable, table *Table, spared [][]any) (deleted int64, err error) {
	if isNew := table.Has == nil; isNew {
		return 0, nil
	}
	if err := m.storeKeys(ctx, t); err != nil {
		return 0, err
	}
	set, err := m.db.NewKeySet(ctx, table)
	if err != nil {
		return 0, err
	}
	for number := range t.Notes {
		keys, err := m.keysOf(ctx, m.noteName(t, number))
		if err != nil {
			return 0, err
		}
		if err := addFitting(ctx, set, keys, nil); err != nil {
			return 0, err
		}
	}
	for keys := range slices.Chunk(spared, keysAtOnce) {
		if err := addFitting(ctx, set, keys, nil); err != nil {
			return 0, err
		}
	}
	return set.DeleteOthers(ctx, nil)
}

func (m *marks) storeKeys(ctx context.Context, t *markedTable) error {
	for part := range slices.Chunk(t.keys, keysAtOnce) {
		text, err := json.Marshal(part)
		if err != nil {
			return fmt.Errorf("mark the rows of a new snapshot: %w", err)
		}
		if err := m.db.SetNote(ctx, m.noteName(t, t.Notes), string(text)); err != nil {
			return err
		}
		t.Notes, m.isChanged = t.Notes+1, true
	}
	t.keys = nil
	return nil
}

func (m *marks) keysOf(ctx context.Context, name string) (keys [][]any, err error) {
	text, err := m.db.Note(ctx, name)
	if err != nil {
		return nil, err
	}
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	if err := decoder.Decode(&keys); err != nil {
		return nil, broker.Permanent(fmt.Errorf("the row %q of gstorm_commits is missing or damaged: delete the row %q, and start with --resnapshot: %w", name, m.name(), err))
	}
	return keys, nil
}

// forget deletes the marks of a table. t may be nil.
func (m *marks) forget(ctx context.Context, t *markedTable) error {
	if t == nil {
		return nil
	}
	for number := range t.Notes {
		if err := m.db.SetNote(ctx, m.noteName(t, number), ""); err != nil {
			return err
		}
	}
	m.Tables = slices.DeleteFunc(m.Tables, func(other *markedTable) bool { return other == t })
	m.isChanged = true
	return nil
}

func (m *marks) store(ctx context.Context) error {
	if !m.isChanged {
		return nil
	}
	m.isChanged = false
	if len(m.Tables) == 0 {
		return m.db.SetNote(ctx, m.name(), "")
	}
	text, _ := json.Marshal(m.markedTables) // it has only strings and numbers
	return m.db.SetNote(ctx, m.name(), string(text))
}
