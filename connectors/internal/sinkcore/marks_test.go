package sinkcore

import (
	"context"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/internal/model/sinkorder"
)

type forgetful struct{ Database }

func (forgetful) SetNote(context.Context, string, string) error { return nil }

// sweptFamily returns two tables that are loaded again, and their marks after an early sweep.
func sweptFamily() (parent, child *Table, m *marks) {
	parent = &Table{ID: "parent", name: "parent", Key: []string{"id"}, related: true}
	child = &Table{ID: "child", name: "child", Key: []string{"id"}, related: true}
	tables := []*markedTable{{Name: "parent", ID: "a", Swept: true}, {Name: "child", ID: "b", Swept: true}}
	return parent, child, &marks{db: forgetful{}, markedTables: markedTables{Tables: tables}}
}

func TestANewKeyDoesNotHoldBackTheSnapshotOfItsParent(t *testing.T) {
	parent, child, m := sweptFamily()
	changes := []*Change{
		{Table: child, Row: broker.Row{Operation: broker.Update, Rekeyed: true, Key: []any{1}, Columns: []string{"id", "parent", "value", "place"}, Values: []any{2, 7, 0, 1}}},
		{Table: parent, Row: broker.Row{Operation: broker.Insert, Key: []any{7}, Columns: []string{"id", "value"}, Values: []any{7, 0}}},
	}
	for _, c := range changes {
		c.awaitsParent = m.awaitsParents(c.Table)
	}
	target, failed := &model{rows: map[rowID]map[string]any{}}, gstorm.TupleErrors{}
	if _, err := apply(changes, nil, failed, target.send, firstPatience); err != nil || len(failed) > 0 || len(target.rows) != 2 {
		t.Errorf("%v; unwritten: %v; the target has %v", err, failed, target.rows)
	}
	if m.awaitsParents(parent) {
		t.Error("children could overtake a new key of their parent")
	}
}

func TestASecondSnapshotReplacesAChangeThatHoldsItBack(t *testing.T) {
	_, child, m := sweptFamily()
	refused := &Change{Table: child, Row: broker.Row{Operation: broker.Update, Key: []any{1}}}
	beginning := &Change{Table: child, Row: broker.Row{Operation: broker.Truncate, MarkID: "c"}}
	if m.supersede([]*Change{refused}) {
		t.Fatal("the first snapshot may have passed the row")
	}
	err := m.finish(t.Context(), []*Change{beginning}, []*Change{refused}, gstorm.TupleErrors{0: sinkorder.ErrWaits})
	if err != nil || !m.supersede([]*Change{refused}) {
		t.Errorf("the change still blocks the second snapshot (%v)", err)
	}
}
