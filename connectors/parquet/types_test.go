package parquet

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/connectortest"
)

func TestTypesSurviveAFile(t *testing.T) {
	const long = "-1234567890123456789012345678.0123456789"
	path, fields := t.TempDir(), gstorm.Fields{"amount", "at", "day", "list", "shop", "zip"}
	if types := ColumnTypes(catalog.Values{"path": []string{path}}); types != nil {
		t.Errorf("no files have the types %v", types)
	}
	s := newSink(t, map[string]any{"path": path, "partition_by": []string{"shop", "zip"}, "columns": "amount DECIMAL(38, 10), at TIMESTAMP, day DATE, list ARRAY<TIME>, shop INT, zip STRING"})
	err := s.ExecuteBatch(t.Context(), []*gstorm.Tuple{
		connectortest.Tuple(fields, json.Number(long), "2026-03-02T10:00:00.000001+02:00", "0001-01-01", []any{"10:00:00.5"}, 10, "01067"),
		connectortest.Tuple(fields, nil, "9999-12-31T23:59:59.999999Z", "9999-12-31", nil, 9, "10115"),
		connectortest.Tuple(fields, json.Number("1"+long[1:]), nil, nil, nil, 9, ""),
		connectortest.Tuple(fields, nil, "0001-01-01T00:00:00+02:00", nil, nil, 9, ""),
		connectortest.Tuple(fields, nil, nil, nil, nil, 1.5, ""),
	}, nil)
	if failed, _ := err.(gstorm.TupleErrors); len(failed) != 3 || !strings.Contains(fmt.Sprint(failed[4]), "column shop: 1.5 is not a whole number") {
		t.Errorf("%v, want errors of the last three rows", err)
	}
	connectortest.Close(t, s)
	rows, _ := readAll(t, nil, map[string]any{"path": path, "fields": []string(fields)})
	if got, want := fmt.Sprint(rows), "[["+long+" 2026-03-02T08:00:00.000001Z 0001-01-01 [10:00:00.5] 10 01067] [<nil> 9999-12-31T23:59:59.999999Z 9999-12-31 <nil> 9 10115]]"; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	for want, named := range map[string][]string{
		"map[amount:DECIMAL(38, 10) at:TIMESTAMP day:DATE list:ARRAY<TIME> shop:BIGINT zip:STRING]": nil,
		"map[Day:DATE]": {"Day", "missing"},
	} {
		if got := fmt.Sprint(ColumnTypes(catalog.Values{"path": []string{path}, "fields": named})); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

func TestAWidenedColumnKeepsItsKind(t *testing.T) {
	path, fields := t.TempDir(), gstorm.Fields{"amount", "fee", "id", "zip"}
	for i, columns := range []string{"amount DECIMAL(9, 2), fee INT, id INT, zip INT", "amount DECIMAL(20, 4), fee DECIMAL(9, 2), id BIGINT, zip STRING"} {
		s := newSink(t, map[string]any{"path": fmt.Sprint(path, "/", i), "columns": columns})
		if err := s.ExecuteBatch(t.Context(), []*gstorm.Tuple{connectortest.Tuple(fields, 1, 1, 1, 1)}, nil); err != nil {
			t.Fatal(err)
		}
		connectortest.Close(t, s)
	}
	if got, want := fmt.Sprint(ColumnTypes(catalog.Values{"path": []string{path}})), "map[amount:DECIMAL fee:DECIMAL id:BIGINT]"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}
