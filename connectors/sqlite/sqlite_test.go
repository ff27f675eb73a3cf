package sqlite

import (
	"database/sql"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
)

func read(t *testing.T, path, query string) (rows []string) {
	t.Helper()
	if _, err := os.Stat(path); err != nil {
		return nil
	}
	db, err := sql.Open("sqlite", address(path))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = db.Close() }()
	found, err := db.QueryContext(t.Context(), query)
	if err != nil {
		if strings.Contains(err.Error(), "no such table") {
			return nil
		}
		t.Fatal(err)
	}
	defer func() { _ = found.Close() }()
	for found.Next() {
		var row string
		if err := found.Scan(&row); err != nil {
			t.Fatal(err)
		}
		rows = append(rows, row)
	}
	if err := found.Err(); err != nil {
		t.Fatal(err)
	}
	return rows
}

func TestSinkByTheKit(t *testing.T) {
	connectortest.Sink(t, func(t *testing.T) connectortest.Target {
		path := filepath.Join(t.TempDir(), "a ?#%.db")
		return connectortest.Target{
			New: func() gstorm.Bolt {
				return connectortest.NewBolt(t, Definitions()[0], map[string]any{"path": path, "table": `odd "name"`})
			},
			Read: func() []string { return read(t, path, `SELECT value FROM "odd ""name""" ORDER BY rowid`) },
		}
	})
}

// A row that exists is changed, and one that the table refuses fails alone.
func TestUpsert(t *testing.T) {
	path := filepath.Join(t.TempDir(), "a.db")
	db, err := sql.Open("sqlite", address(path))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := db.ExecContext(t.Context(), `CREATE TABLE totals (user TEXT PRIMARY KEY, n INTEGER CHECK (n > 0), more)`); err != nil {
		t.Fatal(err)
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	bolt := connectortest.NewBolt(t, Definitions()[0], map[string]any{"path": path, "table": "totals", "upsert": "user"})
	connectortest.Open(t, bolt)
	fields := gstorm.Fields{"user", "n", "more"}
	err = bolt.(gstorm.BatchBolt).ExecuteBatch(t.Context(), []*gstorm.Tuple{
		connectortest.Tuple(fields, "ann", int64(1), nil), connectortest.Tuple(fields, "bob", int64(-1), nil), connectortest.Tuple(fields, "ann", int64(2), []any{"x"}),
	}, nil)
	if failed, ok := err.(gstorm.TupleErrors); !ok || len(failed) != 1 || !strings.Contains(fmt.Sprint(failed[1]), "CHECK constraint failed") {
		t.Errorf("%v, want an error of the second tuple", err)
	}
	if rows := read(t, path, `SELECT user || n || more FROM totals`); len(rows) != 1 || rows[0] != `ann2["x"]` {
		t.Errorf("%q", rows)
	}
	connectortest.Close(t, bolt)
}

func TestRefusedInAGroup(t *testing.T) {
	path := filepath.Join(t.TempDir(), "a.db")
	fields := gstorm.Fields{"a"}
	connectortest.Refused(t, func() gstorm.Bolt {
		return connectortest.NewBolt(t, Definitions()[0], map[string]any{"path": path, "table": "t"})
	}, 1, connectortest.Tuple(fields, "x"), connectortest.Tuple(fields, func() {}), connectortest.Tuple(fields, "y"))
	if rows := read(t, path, `SELECT a FROM t`); strings.Join(rows, "") != "xyxy" {
		t.Errorf("%q", rows)
	}
}

func TestMistakesAreNamed(t *testing.T) {
	text := filepath.Join(t.TempDir(), "a.txt")
	if err := os.WriteFile(text, []byte(strings.Repeat("no database\n", 100)), 0o600); err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]string{text: "file is not a database", t.TempDir(): "is a directory"} {
		bolt := connectortest.NewBolt(t, Definitions()[0], map[string]any{"path": path, "table": "t"})
		if err := bolt.(gstorm.Opener).Open(t.Context(), connectortest.Task(t, 0, 1)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", path, err, want)
		}
	}
}

func TestChangesAreApplied(t *testing.T) {
	path := filepath.Join(t.TempDir(), "d.db")
	bolt := connectortest.NewBolt(t, Definitions()[0], map[string]any{"path": path, "table": "t", "upsert": "id", "changes": true})
	connectortest.Open(t, bolt)
	change := func(operation string, id, n, body any, old any, unchanged ...any) *gstorm.Tuple {
		return connectortest.Tuple(gstorm.Fields{"id", "n", "body", "operation", "old", "unchanged"}, id, n, body, operation, old, unchanged)
	}
	if err := bolt.(gstorm.BatchBolt).ExecuteBatch(t.Context(), []*gstorm.Tuple{
		change("delete", 9, nil, nil, nil), change("update", 8, 0, nil, nil, "body"), change("truncate", nil, nil, nil, nil),
		change("insert", 1, 0, []byte{0xff, 0}, nil), change("insert", 2, 0, "b", nil), change("insert", 3, 0, "c", nil),
		change("update", 1, 1, nil, nil, "body"), change("update", 4, 2, nil, map[string]any{"id": 2}, "body"), change("delete", 3, nil, nil, nil),
	}, nil); err != nil {
		t.Fatal(err)
	}
	connectortest.Close(t, bolt)
	if got := strings.Join(read(t, path, "SELECT id || ' ' || quote(n) || ' ' || quote(body) FROM t ORDER BY id"), ", "); got != "1 1 X'FF00', 4 2 'b'" {
		t.Error(got)
	}
}
