package sqlite

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
	"github.com/gstorm/gstorm/connectors/internal/sinktest"
)

// The table is created again if the transaction in which it was created has failed.
func TestNewTableAfterARefusedTuple(t *testing.T) {
	path := filepath.Join(t.TempDir(), "a.db")
	bolt := connectortest.NewBolt(t, Definitions()[0], map[string]any{"path": path, "table": "new"})
	connectortest.Open(t, bolt)
	fields := gstorm.Fields{"a"}
	err := bolt.(gstorm.BatchBolt).ExecuteBatch(t.Context(), []*gstorm.Tuple{connectortest.Tuple(fields, "x"), connectortest.Tuple(fields, func() {})}, nil)
	if failed, ok := err.(gstorm.TupleErrors); !ok || len(failed) != 1 || failed[1] == nil {
		t.Errorf("%v, want an error of the second tuple", err)
	}
	if rows := read(t, path, `SELECT a FROM new`); len(rows) != 1 {
		t.Errorf("%q", rows)
	}
	connectortest.Close(t, bolt)
}

func TestRefusalsByTheKit(t *testing.T) {
	path := filepath.Join(t.TempDir(), "a.db")
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	sinktest.Refusals(t, sinktest.SQL(func(statement string) []string { return read(t, path, statement) }, func() gstorm.Bolt {
		return connectortest.NewBolt(t, Definitions()[0], map[string]any{"path": path, "table": "refusals", "upsert": "id"})
	}))
}
