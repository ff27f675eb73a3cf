package postgres

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
)

// pollRows returns how many rows a run with checkpoints reads of a table after a key.
func pollRows(t *testing.T, url, table, after string, config gstorm.Config) (int, error) {
	t.Helper()
	spout := connectortest.NewSpout(t, spoutDefinition(), map[string]any{"url": url, "table": table, "group": table, "fields": []string{"id", "n"}, "every": 0.05})
	task := connectortest.Task(t, 0, 1)
	task.Commits, task.Config = true, config
	if err := (connectortest.Positions{table: json.RawMessage(`"` + after + `"`)}).OpenAs(t, spout, task); err != nil {
		return 0, err
	}
	defer connectortest.Close(t, spout)
	var out connectortest.Recorder
	for !spout.(interface{ Loaded() bool }).Loaded() {
		if err := spout.Next(t.Context(), gstorm.NewSpoutCollector(&out)); err != nil {
			return len(out.Emitted()), err
		}
	}
	return len(out.Emitted()), nil
}

func testRestoredTable(t *testing.T, conn *pgconn.PgConn, url string) {
	for table, keyType := range map[string]string{"restored": "int", "restored_text": `text COLLATE "C"`} {
		want := func(after string, config gstorm.Config, rows int, failure string) {
			t.Helper()
			got, err := pollRows(t, url, table, after, config)
			if got != rows || (err != nil) != (failure != "") || err != nil && !strings.Contains(err.Error(), failure) {
				t.Errorf("%s after %q: %d rows and the error %v, want %d and %q", table, after, got, err, rows, failure)
			}
		}
		run(t, conn, "CREATE TABLE "+table+" (id "+keyType+" PRIMARY KEY); INSERT INTO "+table+" VALUES (1), (2)")
		want("", nil, 2, "")
		run(t, conn, "CREATE TABLE backup AS TABLE gstorm_positions; INSERT INTO "+table+" VALUES (3), (4)")
		want("2", nil, 2, "")
		want("2", nil, 2, "") // as after a crash before the checkpoint
		run(t, conn, "TRUNCATE gstorm_positions; INSERT INTO gstorm_positions TABLE backup; DROP TABLE backup; INSERT INTO "+table+" VALUES (5)")
		want("4", nil, 0, "has gone back to a time when that was 2")
		want("4", gstorm.Config{gstorm.AcceptLoss: true}, 1, "")
		want("5", nil, 0, "")
	}
}

// pollStep is a change of a table, and what the next run does after a key.
type pollStep struct {
	sql, after string
	accepts    bool
	rows       int
	failure    string
}

func pollSteps(t *testing.T, conn *pgconn.PgConn, url, table string, steps []pollStep) {
	t.Helper()
	for _, step := range steps {
		run(t, conn, strings.NewReplacer("ADD ", "INSERT INTO "+table+" (n) VALUES ", "OWN", table).Replace(step.sql))
		rows, err := pollRows(t, url, table, step.after, gstorm.Config{gstorm.AcceptLoss: step.accepts})
		if rows != step.rows || (err != nil) != (step.failure != "") || err != nil && !strings.Contains(err.Error(), step.failure) {
			t.Fatalf("after %s: %d rows, and the error %v", step.sql, rows, err)
		}
	}
}

func testRefilledTable(t *testing.T, conn *pgconn.PgConn, url string) {
	pollSteps(t, conn, url, "refilled", []pollStep{
		{"CREATE TABLE OWN (id serial PRIMARY KEY, n int); ADD (1), (2)", "", false, 2, ""},
		{"UPDATE OWN SET n = 7; ADD (3)", "2", false, 1, ""},
		{"ALTER TABLE OWN ALTER id TYPE bigint; ALTER SEQUENCE OWN_id_seq AS bigint", "3", false, 0, ""},
		{"UPDATE OWN SET n = 8; ADD (4)", "3", false, 1, ""},
		{"TRUNCATE OWN; ADD (5)", "4", false, 1, ""},
		{"TRUNCATE OWN RESTART IDENTITY; ADD (11), (12), (13), (14), (15), (16)", "5", false, 0, "another sequence"},
		{"SELECT 1", "5", false, 0, "another sequence"},
		{"SELECT 1", "5", true, 1, ""},
		{"SELECT 1", "6", false, 0, ""},
	})
}

func testDriftingTable(t *testing.T, conn *pgconn.PgConn, url string) {
	pollSteps(t, conn, url, "imported", []pollStep{
		{"CREATE TABLE OWN (id serial PRIMARY KEY, n int); INSERT INTO OWN VALUES (10, 1)", "", false, 1, ""},
		{"INSERT INTO OWN VALUES (11, 1)", "10", false, 1, ""},
		{"SELECT setval('OWN_id_seq', 11); ADD (1)", "11", false, 1, ""},
		{"INSERT INTO OWN VALUES (500, 1)", "12", false, 1, ""},
		{"ADD (1)", "500", false, 0, "gives new rows lower keys"},
		{"SELECT 1", "500", false, 0, "gives new rows lower keys"},
	})
	pollSteps(t, conn, url, "migrated", []pollStep{
		{"CREATE TABLE OWN (id serial PRIMARY KEY, n int, note text); ADD (1)", "", false, 1, ""},
		{"ALTER TABLE OWN DROP note; ADD (2)", "1", false, 1, ""},
		{"ADD (3); ALTER TABLE OWN RENAME n TO amount", "2", false, 0, "its column n was renamed or dropped"},
		{"SELECT 1", "2", true, 1, ""},
		{"SELECT 1", "3", false, 0, ""},
	})
}

func testOtherWriter(t *testing.T, conn *pgconn.PgConn, url string) {
	run(t, conn, "CREATE TABLE unblocked (id serial PRIMARY KEY); CREATE TABLE unrelated (id serial); INSERT INTO unblocked DEFAULT VALUES")
	other, err := connect(t.Context(), url)
	if err != nil {
		t.Fatal(err)
	}
	defer disconnect(other)
	run(t, other, "BEGIN; INSERT INTO unrelated DEFAULT VALUES")
	if rows, err := pollRows(t, url, "unblocked", "", nil); rows != 1 || err != nil {
		t.Errorf("%d rows, and the error %v", rows, err)
	}
}
