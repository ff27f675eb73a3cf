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
	spout := connectortest.NewSpout(t, spoutDefinition(), map[string]any{"url": url, "table": table, "group": table, "fields": "id", "every": 0.05})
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

func testRefilledTable(t *testing.T, conn *pgconn.PgConn, url string) {
	const insert = "; INSERT INTO refilled (n) VALUES "
	for _, step := range []struct {
		sql, after string
		accepts    bool
		rows       int
		fails      bool
	}{
		{"CREATE TABLE refilled (id serial PRIMARY KEY, n int)" + insert + "(1), (2)", "", false, 2, false},
		{"UPDATE refilled SET n = 7" + insert + "(3)", "2", false, 1, false},
		{"ALTER TABLE refilled ALTER id TYPE bigint; ALTER SEQUENCE refilled_id_seq AS bigint", "3", false, 0, false},
		{"UPDATE refilled SET n = 8" + insert + "(4)", "3", false, 1, false},
		{"TRUNCATE refilled" + insert + "(5)", "4", false, 1, false},
		{"TRUNCATE refilled RESTART IDENTITY" + insert + "(11), (12), (13), (14), (15), (16)", "5", false, 0, true},
		{"SELECT 1", "5", false, 0, true},
		{"SELECT 1", "5", true, 1, false},
		{"SELECT 1", "6", false, 0, false},
	} {
		run(t, conn, step.sql)
		rows, err := pollRows(t, url, "refilled", step.after, gstorm.Config{gstorm.AcceptLoss: step.accepts})
		if rows != step.rows || (err != nil) != step.fails {
			t.Fatalf("after %s: %d rows, and the error %v", step.sql, rows, err)
		}
	}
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
