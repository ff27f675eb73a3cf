package sinkcore

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/model/sinkorder"
)

// model is a database with the tables parent and child. Rows have the columns id, value and long, and children a parent and a place.
type model struct {
	rows     map[rowID]map[string]any
	cascades bool // the foreign key of the children follows deletes and key changes, and the log lacks that, as in MySQL
	loose    bool // there are no constraints
	refuses  any  // a value
}

type rowID struct {
	table string
	id    any
}

func (m *model) change(c *Change) error {
	table := c.Table.ID
	follow := func(from, to any) {
		for key, row := range m.rows {
			if !m.cascades || table != "parent" || row["parent"] != from {
				continue
			}
			m.rows[key] = maps.Clone(row)
			m.rows[key]["parent"] = to
			if to == nil {
				delete(m.rows, key)
			}
		}
	}
	if c.Removes() {
		for key := range m.rows {
			if key.table == table && (c.Operation == broker.Truncate || key.id == c.Key[0]) {
				delete(m.rows, key)
				follow(key.id, nil)
			}
		}
		return nil
	}
	from, to := rowID{table, c.Key[0]}, rowID{table, c.NewKey()[0]}
	if m.rows[from] == nil {
		from = to
	}
	if from != to && m.rows[to] != nil && !m.loose {
		return &Refusal{Err: errors.New("duplicate key"), Cause: Conflict}
	}
	row := map[string]any{}
	maps.Copy(row, m.rows[from])
	for i, name := range c.Columns {
		row[name] = c.Values[i]
	}
	if row["value"] == m.refuses {
		return &Refusal{Err: errors.New("check")}
	}
	delete(m.rows, from)
	m.rows[to] = row
	follow(from.id, to.id)
	return nil
}

// send is atomic. The foreign key is checked after each change, and the unique index of the places at the end.
func (m *model) send(changes []*Change) error {
	next := *m
	next.rows = maps.Clone(m.rows)
	for _, c := range changes {
		if err := next.change(c); err != nil {
			return err
		}
		for key, row := range next.rows {
			if key.table == "child" && next.rows[rowID{"parent", row["parent"]}] == nil {
				return &Refusal{Err: errors.New("foreign key"), Cause: Conflict}
			}
		}
	}
	places := map[any]bool{}
	for key, row := range next.rows {
		if key.table == "child" && places[row["place"]] {
			return &Refusal{Err: errors.New("unique"), Cause: Deferred}
		}
		places[row["place"]] = true
	}
	*m = next
	return nil
}

// sendEach writes what it can, as a search index does.
func (m *model) sendEach(changes []*Change) error {
	failed := gstorm.TupleErrors{}
	for i, c := range changes {
		if err := m.change(c); err != nil {
			failed[i] = err
		}
	}
	return broker.Refused(failed)
}

// randomLog changes a source at random, and returns its log.
func randomLog(t *rapid.T, source *model) (log []*Change) {
	parent, child := &Table{ID: "parent", Key: []string{"id"}, related: !source.loose}, &Table{ID: "child", Key: []string{"id"}, related: !source.loose}
	if source.cascades {
		parent.Cascades = []string{"child"}
	}
	small := func() any { return rapid.IntRange(1, 4).Draw(t, "n") }
	put := func(table *Table, id any, set map[string]any) *Change {
		c := &Change{Table: table, Row: broker.Row{Operation: broker.Insert, Key: []any{id}}}
		row := map[string]any{"id": id, "value": small(), "long": len(log)}
		if table == child {
			row["parent"], row["place"] = small(), len(log)
		}
		if old := source.rows[rowID{table.ID, id}]; old != nil {
			if table == child {
				row["place"] = old["place"]
			}
			maps.Copy(row, set)
			c.Operation, c.Rekeyed = broker.Update, row["id"] != id
			if (!source.loose || !c.Rekeyed) && rapid.Bool().Draw(t, "partial") {
				delete(row, "long")
				c.Unchanged = []string{"long"}
			}
		}
		for _, name := range slices.Sorted(maps.Keys(row)) {
			c.Columns, c.Values = append(c.Columns, name), append(c.Values, row[name])
		}
		return c
	}
	for range rapid.IntRange(5, 80).Draw(t, "transactions") {
		table, id, other := rapid.SampledFrom([]*Table{parent, child}).Draw(t, "table"), small(), small()
		changes := []*Change{put(table, id, nil)}
		a, b := source.rows[rowID{"child", id}], source.rows[rowID{"child", other}]
		switch rapid.IntRange(0, 14).Draw(t, "kind") {
		case 1, 2:
			changes[0].Operation = broker.Delete
		case 3, 4:
			if source.rows[rowID{table.ID, other}] == nil {
				changes[0] = put(table, id, map[string]any{"id": other})
			}
		case 5, 6, 7:
			if a != nil && b != nil {
				changes = []*Change{put(child, id, map[string]any{"place": b["place"]}), put(child, other, map[string]any{"place": a["place"]})}
			}
		case 8:
			if !source.loose {
				changes[0].Operation = broker.Truncate
			}
		}
		if source.send(changes) == nil {
			log = append(log, changes...)
		}
	}
	return log
}

// Whatever a target refuses for a while, and wherever batches end, the copy ends up equal to its source.
func TestACopyEndsUpEqual(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		kind := rapid.SampledFrom([]string{"restricts", "cascades", "index"}).Draw(t, "target")
		source := &model{rows: map[rowID]map[string]any{}, cascades: kind == "cascades", loose: kind == "index", refuses: 0}
		target := *source
		target.rows = map[rowID]map[string]any{}
		send := target.send
		if target.loose {
			send = target.sendEach
		}
		log := randomLog(t, source)
		var unwritten []*Change
		patience := rapid.SampledFrom([]int{0, 2, firstPatience}).Draw(t, "patience")
		for quiet := 0; len(log)+len(unwritten) > 0; {
			target.refuses = rapid.IntRange(0, 4).Draw(t, "refuses")
			if len(log) == 0 {
				target.refuses, patience = 0, firstPatience
				quiet++
			}
			t.Logf("a round that refuses %v", target.refuses)
			if quiet > 4 {
				t.Fatalf("%d changes are never written", len(unwritten))
			}
			batch := unwritten
			unwritten = nil
			for range rapid.IntRange(1, 3).Draw(t, "batches") {
				n := min(len(log), rapid.IntRange(1, 12).Draw(t, "changes"))
				batch, log = append(batch, log[:n]...), log[n:]
				failed := gstorm.TupleErrors{}
				if _, err := apply(batch, unwritten, failed, send, patience); err != nil {
					t.Fatal(err)
				}
				for i, c := range batch {
					t.Logf("  %d %s %v: %v", i, c.Table.ID, c.Row, failed[i])
					if failed[i] != nil {
						unwritten = append(unwritten, c)
					}
				}
				batch = nil
			}
		}
		if !maps.EqualFunc(source.rows, target.rows, maps.Equal) {
			t.Fatalf("the source has %v, and the copy %v", source.rows, target.rows)
		}
	})
}

// A batch that ends inside a transaction under a deferred constraint costs few attempts, fails no row, and is written with the rest.
func TestALargeTransactionWaitsForItsEnd(t *testing.T) {
	const rows = 5000
	table := &Table{ID: "list", Key: []string{"id"}}
	var log []*Change
	for id := range rows {
		log = append(log, &Change{Table: table, Row: broker.Row{Operation: broker.Update, Columns: []string{"id"}, Values: []any{id}, Key: []any{id}}})
	}
	attempts := 0
	send := func(changes []*Change) error {
		attempts++
		if len(changes) < rows {
			return &Refusal{Err: errors.New("unique"), Cause: Deferred}
		}
		return nil
	}
	failed := gstorm.TupleErrors{}
	result, err := apply(log[:rows-1], nil, failed, send, firstPatience)
	if err != nil || !result.postponed || len(failed) != rows-1 || sinkorder.Failure(failed) != nil || attempts > 3*firstPatience {
		t.Fatalf("%+v, %v after %d attempts, with %d unwritten rows", result, err, attempts, len(failed))
	}
	clear(failed)
	_, err = apply(log, nil, failed, send, firstPatience)
	if err != nil || len(failed) > 0 {
		t.Errorf("%v, and %d unwritten rows", err, len(failed))
	}
}

// Rows that violate a deferred constraint by themselves fail when no more changes come, and the others are written.
func TestManyBadRowsAreFoundInTheSecondRound(t *testing.T) {
	sink := NewChanges(catalog.Values{"table": "list", "upsert": []string{"id"}}, func(context.Context, string) (*Table, error) { return &Table{ID: "list"}, nil })
	var batch []*gstorm.Tuple
	for id := range 2000 {
		batch = append(batch, &gstorm.Tuple{Source: &gstorm.Source{Fields: gstorm.Fields{"id"}}, Values: gstorm.Values{id}})
	}
	send := func(changes []*Change) error {
		if slices.ContainsFunc(changes, func(c *Change) bool { return fmt.Sprint(c.Values[0])[0] == '1' }) {
			return &Refusal{Err: errors.New("foreign key"), Cause: Deferred}
		}
		return nil
	}
	var failed gstorm.TupleErrors
	for range 2 {
		var err error
		failed, err = sink.Write(t.Context(), batch, send)
		if err != nil {
			t.Fatal(err)
		}
		var unwritten []*gstorm.Tuple
		for _, i := range slices.Sorted(maps.Keys(failed)) {
			unwritten = append(unwritten, batch[i])
		}
		batch = unwritten
	}
	if refused, _ := errors.AsType[gstorm.TupleErrors](sinkorder.Failure(failed)); len(refused) != 1111 || len(batch) != 1111 {
		t.Errorf("%d rows are refused and %d unwritten, want the 1111 that begin with 1", len(refused), len(batch))
	}
}
