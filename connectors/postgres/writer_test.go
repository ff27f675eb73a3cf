package postgres

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
	"github.com/gstorm/gstorm/connectors/internal/sinktest"
)

func TestSinkOfACopy(t *testing.T) {
	conn, s := server(t)
	column := func(statement string) (values []string) {
		for _, row := range run(t, conn, statement) {
			values = append(values, string(row[0]))
		}
		return values
	}
	sinktest.Refusals(t, sinktest.SQL(column, func() gstorm.Bolt {
		return connectortest.NewBolt(t, boltDefinition(), map[string]any{"url": at(s.Address), "table": "refusals", "upsert": "id"})
	}))

	run(t, conn, `CREATE TABLE lists (name text PRIMARY KEY);
		CREATE TABLE items (id int PRIMARY KEY, list text REFERENCES lists ON DELETE CASCADE, place int CHECK (place > 0) UNIQUE DEFERRABLE, twice int GENERATED ALWAYS AS (2 * place) STORED)`)
	bolt := connectortest.NewBolt(t, boltDefinition(), map[string]any{"url": at(s.Address), "table": "{table}", "changes": true})
	connectortest.Open(t, bolt)
	defer connectortest.Close(t, bolt)
	change := func(operation, table string, row map[string]any) *gstorm.Tuple {
		return connectortest.Tuple(gstorm.Fields{"value", "operation", "table"}, row, operation, table)
	}
	item := func(id, place int) *gstorm.Tuple {
		return change("insert", "items", map[string]any{"id": id, "list": "a", "place": place, "twice": 2 * place})
	}
	expect := func(what, failure, rows string, tuples ...*gstorm.Tuple) {
		t.Helper()
		err := bolt.(gstorm.BatchBolt).ExecuteBatch(t.Context(), tuples, nil)
		got := strings.Join(column("SELECT i::text FROM items i ORDER BY id"), "")
		if !strings.HasPrefix(fmt.Sprint(err), failure) || got != rows {
			t.Errorf("%s: %v and %s, want %s and %s", what, err, got, failure, rows)
		}
	}
	list := map[string]any{"name": "a"}
	expect("children before their parent", "<nil>", "(1,a,1,2)(2,a,2,4)", item(1, 1), item(2, 2), change("insert", "lists", list))
	expect("a swap around a bad row", "table items: postgresql: new row", "(1,a,2,4)(2,a,1,2)", item(1, 2), item(3, 0), item(2, 1))
	expect("a cascade behind a bad child", "2 tuples", "(1,a,2,4)(2,a,1,2)", item(1, 0), change("delete", "lists", list))
	run(t, conn, "TRUNCATE items; ALTER TABLE items ADD tags text[] NOT NULL")
	expect("a new column", "<nil>", "(1,,,,{x})", change("insert", "items", map[string]any{"id": 1, "tags": []any{"x"}}))
	expect("a required column", "the tuples have no field", "(1,,,,{x})", item(2, 1))
	expect("a missing column", `table items has no column "note"`, "(1,,,,{x})", change("insert", "items", map[string]any{"id": 1, "note": ""}))
}
