package sinktest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
)

// Refused is the text of a Value whose row has to fail.
const Refused = "refused"

// Digits38 is a decimal with the most digits that is usual.
const Digits38 = "1234567890123456789012345678.0123456789"

// Value is the type of a column, a value in JSON, and the text that the column then has.
type Value [3]string

// Values writes each value to the column v of a new table, by a sink from bolt. query returns the first column of a statement's rows, and text is
// SQL for the text of v.
func Values(t *testing.T, query func(statement string) []string, text string, bolt func(table string) gstorm.Bolt, values ...Value) {
	t.Helper()
	for _, v := range values {
		query("DROP TABLE IF EXISTS conversions")
		query("CREATE TABLE conversions (id int PRIMARY KEY, v " + v[0] + ")")
		sink := bolt("conversions")
		connectortest.Open(t, sink)
		tuple := &gstorm.Tuple{Source: &gstorm.Source{Fields: gstorm.Fields{"id", "v"}}, JSON: []byte("[1, " + v[1] + "]")}
		err := sink.(gstorm.BatchBolt).ExecuteBatch(t.Context(), []*gstorm.Tuple{tuple}, nil)
		connectortest.Close(t, sink)
		got := strings.Join(query("SELECT "+text+" FROM conversions"), "")
		if got == "" && strings.Contains(fmt.Sprint(err), `of the field "v" does not fit`) {
			got = Refused
		}
		if got != v[2] {
			t.Errorf("%s in %s is %s, want %s: %v", v[1], v[0], got, v[2], err)
		}
	}
}
