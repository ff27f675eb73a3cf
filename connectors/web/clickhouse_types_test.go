package web

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
)

const digits38 = "1234567890123456789012345678.0123456789"

// clickValues have a type, a value in JSON, and its text in the table; "": its row is refused.
var clickValues = [][3]string{
	{"Int32", "3000000000", ""}, {"Int32", `"-2147483648"`, "-2147483648"}, {"Int32", "5.00", "5"}, {"Int32", "1.5", ""}, {"Int32", `""`, ""}, {"Int8", "true", "1"},
	{"Int64", "9223372036854775808", ""}, {"UInt64", "9223372036854775808", "9223372036854775808"}, {"UInt64", "18446744073709551616", ""}, {"UInt8", "-1", ""}, {"UInt8", "255", "255"},
	{"Int32", "null", ""}, {"String", "null", ""}, {"Array(Int8)", "null", ""}, {"Nullable(Int32)", "null", `\N`}, {"Nullable(Int8)", "128", ""},
	{"Decimal(38, 10)", digits38, digits38}, {"Decimal(38, 11)", digits38, ""}, {"Decimal(9, 2)", `"-0.1005e1"`, "-1.01"}, {"Float32", "1e39", ""}, {"Float32", "3.4028235e38", "3.4028235e38"},
	{"Enum8('a, (b' = 1)", "257", ""}, {"Enum8('a, (b' = 1)", `"a, (b"`, "a, (b"},
	{"DateTime('UTC')", "1772445600000", "2026-03-02 10:00:00"}, {"DateTime('UTC')", `"2026-03-02 12:00:00+02"`, "2026-03-02 10:00:00"}, {"DateTime('UTC')", `"1969-12-31T23:59:59Z"`, ""},
	{"DateTime('UTC')", `"2107-01-01 00:00:00"`, ""}, {"DateTime('Europe/Berlin')", `"1970-01-01 00:30:00"`, ""}, {"DateTime('Europe/Berlin')", `"2026-03-02 10:00:00"`, "2026-03-02 10:00:00"},
	{"Date", "20260302", "2026-03-02"}, {"Date", "20514", "2026-03-02"}, {"Date", "1772445600", "2026-03-02"}, {"Date", `"2026-03-03T01:00:00+02:00"`, "2026-03-03"},
	{"Date", `"2026-02-30"`, ""}, {"Date", "20261301", ""}, {"Date", `"2150-01-01"`, ""},
	{"Array(Int8)", "[1, 300]", ""}, {"Array(Int8)", "[1, null]", ""}, {"Array(Array(Nullable(DateTime('UTC'))))", "[[1772445600000, null]]", "[['2026-03-02 10:00:00',NULL]]"},
}

// newClickValues are clickValues that 18.16 lacks.
var newClickValues = [][3]string{
	{"DateTime64(6, 'UTC')", "1772445600000", "2026-03-02 10:00:00.000000"}, {"DateTime64(9, 'UTC')", "1772445600123456789", "2026-03-02 10:00:00.123456789"},
	{"DateTime64(6, 'UTC')", `"0001-01-01T00:00:00Z"`, "0001-01-01 00:00:00.000000"}, {"DateTime64(9, 'UTC')", `"2263-01-01T00:00:00Z"`, ""},
	{"Date32", `"9999-12-31"`, "9999-12-31"}, {"Date", `"2149-06-06"`, "2149-06-06"}, {"Int32 DEFAULT 7", "null", "7"}, {"LowCardinality(Nullable(String))", "null", `\N`},
	{"Int128", "1e38", "1" + strings.Repeat("0", 38)}, {"UInt256", "-1", ""}, {"Map(UInt8, Int8)", `{"256": 1}`, ""}, {"Map(String, Date)", `{"a": 20260302}`, "{'a':'2026-03-02'}"},
	{"Tuple(a Int8, `b c` Int8)", `{"a": 1}`, ""}, {"Tuple(a Int8, `b c` Int8)", `{"a": 1, "b c": 2}`, "(1,2)"}, {"Tuple(Int8, Int8)", "[1, 300]", ""},
}

func tupleOf(document string) *gstorm.Tuple {
	return &gstorm.Tuple{Source: &gstorm.Source{Fields: gstorm.Fields{"value"}}, JSON: json.RawMessage("[" + document + "]")}
}

// Without a server, it shows which values are refused.
func TestValuesThatClickHouseWouldChange(t *testing.T) {
	narrow := [][3]string{{"Date32", `"1899-12-31"`, ""}, {"DateTime64(3)", `"2300-01-01T00:00:00Z"`, ""}, {"Date32", `"1900-01-01"`, "1900-01-01"}}
	for _, c := range append(narrow, clickValues...) {
		v, _ := tupleOf(c[1]).Value("value")
		if sent, err := (clickTypes{zone: time.UTC}).of(c[0])(v); (err != nil) != (c[2] == "") {
			t.Errorf("%s in %s: %v, %v", c[1], c[0], sent, err)
		}
	}
}

func testClickHouseValues(t *testing.T, server remote, cases [][3]string) {
	run := func(statement string) string { return strings.TrimSuffix(server.must(t, "POST", "/", statement), "\n") }
	for i, c := range cases {
		table := fmt.Sprint("shop.typed", i)
		run("CREATE TABLE " + table + " (value " + c[0] + ") ENGINE = Memory")
		w := openWriter(t, connectortest.NewBolt(t, clickHouseDefinition(), map[string]any{"url": "http://" + string(server), "table": table, "duplicates": true}))
		err := w.Write(t.Context(), gstorm.Commit{}, []*gstorm.Tuple{tupleOf(c[1])}, nil)
		if got := run("SELECT value FROM " + table); got != c[2] || (c[2] == "") != strings.Contains(fmt.Sprint(err), `of the field "value" does not fit`) {
			t.Errorf("%s in %s is %q, want %q: %v", c[1], c[0], got, c[2], err)
		}
	}
	run("CREATE TABLE shop.widened (id Int8, value Int8) ENGINE = MergeTree ORDER BY id")
	w := openWriter(t, connectortest.NewBolt(t, clickHouseDefinition(), map[string]any{"url": "http://" + string(server), "table": "shop.widened", "duplicates": true}))
	for _, n := range []int{1, 300} {
		if err := w.Write(t.Context(), gstorm.Commit{}, valueTuples(n), nil); err != nil {
			t.Error(err)
		}
		run("ALTER TABLE shop.widened MODIFY COLUMN value Int32")
	}
}
