package sqlite

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
	"github.com/gstorm/gstorm/connectors/internal/sinktest"
)

func TestValuesAreExactOrRefused(t *testing.T) {
	path := filepath.Join(t.TempDir(), "a.db")
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	const no, long, above = sinktest.Refused, sinktest.Digits38, "9223372036854775808"
	sinktest.Values(t, func(statement string) []string { return read(t, path, statement) }, "quote(v)", func(table string) gstorm.Bolt {
		return connectortest.NewBolt(t, Definitions()[0], map[string]any{"path": path, "table": table})
	}, []sinktest.Value{
		{"", long, "'" + long + "'"}, {"TEXT", long, "'" + long + "'"}, {"DECIMAL(38, 10)", long, no}, {"NUMERIC", `"` + long + `"`, no}, {"REAL", long, no},
		{"", above, "'" + above + "'"}, {"INTEGER", above, no}, {"REAL", "9007199254740993", no}, {"NUMERIC", `"9007199254740993.00"`, "9007199254740993"},
		{"", "9.50", "9.5"}, {"", "2.0", "2.0"}, {"NUMERIC", `"9.50"`, "9.5"}, {"", `"007"`, "'007'"}, {"TEXT", "0.30000000000000004", "'0.30000000000000004'"}, {"INTEGER", "-0.00", "0"},
		{"REAL", "1.50000000000000000001", "1.5"}, {"", "1000.5000000000000001", "1000.5"}, {"", "1.500000000000000001", "'1.500000000000000001'"},
		{"", "1000.500000000000001", "1000.5"}, {"", "0.50000000000000001", "0.5"}, {"", "1000000.500000000001", "'1000000.500000000001'"},
		{"DATETIME", `"2026-03-02T10:00:00.000001+02:00"`, "'2026-03-02T08:00:00.000001Z'"}, {"TEXT", `"2026-03-02T10:00:00+02:00"`, "'2026-03-02T10:00:00+02:00'"},
		{"DATE", `"0001-01-01"`, "'0001-01-01'"}, {"INTERVAL", `"PT5400S"`, "'PT5400S'"}, {"", `""`, "''"}, {"", "null", "NULL"}, {"", `{"__b64": "/wA="}`, "X'FF00'"},
		{"", `{"a": [` + long + `]}`, `'{"a":[` + long + `]}'`}, {"", `{"__json": "\"12345\""}`, "'12345'"},
	}...)
}

func TestPruneComparesKeysAsTheTableDoes(t *testing.T) {
	path := filepath.Join(t.TempDir(), "a.db")
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	sinktest.Prune(t, func(statement string) []string { return read(t, path, statement) }, func(options map[string]any) gstorm.Bolt {
		options["path"] = path
		return connectortest.NewBolt(t, Definitions()[0], options)
	}, []sinktest.Key{
		{"NUMERIC", "9.5", `"9.50"`, "9"}, {"TEXT COLLATE NOCASE", `"a"`, `"A"`, `"b"`}, {"TEXT", `"7"`, "7", `"07"`}, {"", "2", "2.0", `"2"`},
		{"DATETIME", `"2026-03-02T10:00:00+02:00"`, `"2026-03-02T08:00:00Z"`, `"2026-03-02T10:00:00Z"`},
	}...)
}

func TestADeclaredScaleIsNoQuotient(t *testing.T) {
	const n = json.Number("1000.500000000000001")
	columns := withScales(map[string]column{}, []gstorm.Source{{Types: gstorm.Types{"Price": "DECIMAL(30, 15)", "mean": "DECIMAL"}}})
	got, err := storable(columns, []string{"Price", "mean"}, []any{n, n})
	if err != nil || got[0] != string(n) || got[1] != 1000.5 {
		t.Errorf("%#v, %v", got, err)
	}
}

func TestPruneDeletesNothingFromATableWithAnotherKey(t *testing.T) {
	path := filepath.Join(t.TempDir(), "a.db")
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	sinktest.PruneWithAnotherKey(t, func(statement string) []string { return read(t, path, statement) }, func(options map[string]any) gstorm.Bolt {
		options["path"] = path
		return connectortest.NewBolt(t, Definitions()[0], options)
	})
}
