package sql_test

import (
	"strings"
	"testing"

	"github.com/gstorm/gstorm/stream/sql"
)

// TestStandardForms: the error names the form that the dialect lacks, and fields with such names stay fields.
func TestStandardForms(t *testing.T) {
	for query, want := range map[string]string{
		"SELECT CAST(v AS INT) AS v FROM t":              "CAST is standard SQL",
		"SELECT EXTRACT(YEAR FROM at) AS y FROM t":       "EXTRACT is standard SQL",
		"SELECT at + INTERVAL '1' HOUR AS y FROM t":      "INTERVAL is standard SQL",
		"SELECT v FROM t WHERE v IN (SELECT v FROM u)":   "a subquery is standard SQL",
		"SELECT v FROM t WHERE v > (SELECT v FROM u)":    "a subquery is standard SQL",
		"SELECT DISTINCT(u) AS u FROM t WINDOW 1m":       "no SELECT DISTINCT",
		"SELECT DISTINCT u FROM t":                       "no SELECT DISTINCT",
		"SELECT trim(BOTH v) AS v FROM t":                "next is an operator or the closing bracket",
		"SELECT abs(v AS v FROM t WHERE (v > 1)":         "the closing bracket is missing",
		"SELECT distinct AS d, cast, date FROM t":        "",
		"SELECT count(DISTINCT u) AS n FROM t WINDOW 1m": "",
	} {
		_, err := sql.ParseInto(query, "x")
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", query, err, want)
		}
	}
}
