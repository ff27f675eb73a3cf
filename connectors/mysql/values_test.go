package mysql

import (
	"strings"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
	"github.com/gstorm/gstorm/connectors/internal/sinktest"
)

// The server's own sql_mode is not strict.
func testValues(t *testing.T, s *server) {
	const no, long = sinktest.Refused, sinktest.Digits38
	query := func(statement string) []string { return []string{s.run(t, statement)} }
	bolt := func(table string) gstorm.Bolt { return s.bolt(t, "table", table) }
	sinktest.Values(t, query, "v", bolt, []sinktest.Value{
		{"datetime(6)", `"2026-03-02T10:00:00.000001+02:00"`, "2026-03-02 08:00:00.000001"}, {"datetime", `"2026-03-02 10:00:00+02"`, "2026-03-02 08:00:00"},
		{"datetime", `"0001-01-01T00:00:00Z"`, "0001-01-01 00:00:00"}, {"datetime(6)", `"9999-12-31T23:59:59.999999Z"`, "9999-12-31 23:59:59.999999"},
		{"date", `"2026-03-03T01:00:00+02:00"`, "2026-03-03"}, {"date", "20260302", "2026-03-02"}, {"date", "20261301", no}, {"time(1)", `"-90.5 seconds"`, "-00:01:30.5"},
		{"decimal(38, 10)", long, long}, {"decimal(38, 10)", `"0.12345678901234567890123456780123456789e28"`, long}, {"decimal(38, 11)", long, no}, {"decimal(3, 2)", "-0.00", "0.00"},
		{"bigint", "9223372036854775808", no}, {"bigint unsigned", "9223372036854775808", "9223372036854775808"}, {"bit(64)", "-1", no}, {"varchar(2)", `"abc"`, no},
		{"time", `"3 months"`, no}, {"text", `""`, ""}, {"text", "null", "NULL"}, {"int", `""`, no}, {"blob", `{"__b64": "YWI="}`, "ab"}, {"json", `"12345"`, "12345"}, {"json", "[" + long[:9] + "]", "[" + long[:9] + "]"},
	}...)

	s.run(t, `CREATE TABLE docs (id int PRIMARY KEY, v json); CREATE TABLE docs_copy LIKE docs; INSERT INTO docs VALUES (1, '"12345"'), (2, 'null'), (3, NULL), (4, '"word"')`)
	r := s.begin(t, nil, "tables", "docs", "start", "first", "metadata", "operation", "tag_json", true)
	copying := open(t, s.bolt(t, "table", "docs_copy", "upsert", "id", "changes", true))
	for i := range 6 {
		if i == 4 {
			s.run(t, `INSERT INTO docs VALUES (5, '"true"'), (6, 'null')`)
		}
		if failed := write(t, copying, gstorm.Fields{"value", "operation"}, r.Take().Values); failed != nil {
			t.Error(failed)
		}
	}
	s.want(t, "SELECT * FROM docs_copy", s.run(t, "SELECT * FROM docs"))
}

func testPrune(t *testing.T, s *server) {
	sinktest.Prune(t, func(statement string) []string { return strings.Fields(s.run(t, statement)) }, func(options map[string]any) gstorm.Bolt {
		options["url"] = s.options()["url"]
		return connectortest.NewBolt(t, boltDefinition(), options)
	}, []sinktest.Key{
		{"decimal(5, 2)", "9.5", `"9.501"`, "9"}, {"varchar(400) COLLATE utf8mb4_general_ci", `"a"`, `"A"`, `"b"`}, {"text COLLATE latin1_bin", `"é"`, `"é"`, `"É"`},
		{"float", "0.1", "0.10", "0.2"}, {"timestamp NULL", `"2026-03-02T10:00:00+02:00"`, `"2026-03-02T08:00:00Z"`, `"2026-03-02T10:00:00Z"`},
	}...)
}
