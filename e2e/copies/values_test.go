package copies

import (
	"encoding/hex"
	"fmt"
	"maps"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gstorm/gstorm/internal/testkit/generated"
)

// typedFields are the fields of the rows that carry the values, in order.
var typedFields = []struct{ name, typeText string }{
	{"id", "BIGINT"}, {"d", "DECIMAL(38, 10)"}, {"n", "BIGINT"}, {"f", "DOUBLE"}, {"s", "STRING"}, {"b", "BYTES"}, {"t", "TIMESTAMP"}, {"day", "DATE"},
	{"clock", "TIME"}, {"ok", "BOOLEAN"}, {"list", "ARRAY<DECIMAL(10, 2)>"},
}

// targets are the bolts of testdata/types/matrix.py. All but the last two are sources too.
var targets = []string{"JSON", "Ruby", "Python", "JavaScript", "Go", "CSV", "Parquet", "PostgreSQL", "MariaDB", "SQLite", "SQL"}

// awkward is a value that some program is likely to get wrong.
type awkward struct {
	field, text string // bytes are in hexadecimal digits; no field: the row has only nulls
	refusedBy   string // a target, or all
	// changed has the targets that can't hold the value, and what they have instead.
	changed map[string]change
}

type change struct{ text, how string }

const null = "null"

func milliseconds(text string) map[string]change {
	return map[string]change{"JavaScript": {text, "shows milliseconds in its `Date`"}}
}

var awkwardValues = []awkward{
	{},
	{field: "d", text: "9.50"}, {field: "d", text: "0.1"}, {field: "d", text: "-0.0000000001"}, {field: "d", text: "-0.0"},
	{field: "d", text: "9999999999999999999999999999.9999999999"}, {field: "d", text: "-1234567890123456789012345678.0123456789"},
	{field: "d", text: "9223372036854775808"}, {field: "d", text: "10000000000000000000000000000", refusedBy: "all"},
	{field: "n", text: "0"}, {field: "n", text: "3000000000"}, {field: "n", text: "9007199254740993"}, {field: "n", text: "9223372036854775807"},
	{field: "n", text: "-9223372036854775808"}, {field: "n", text: "9223372036854775808", refusedBy: "all"},
	{field: "f", text: "0.1"}, {field: "f", text: "-0.0"}, {field: "f", text: "1.7976931348623157e308"}, {field: "f", text: "5e-324"}, {field: "f", text: "2.0"},
	{field: "s", text: "", changed: map[string]change{"CSV": {null, "has the empty cell of null"}}},
	{field: "s", text: "00123"}, {field: "s", text: "9.50"}, {field: "s", text: "null"}, {field: "s", text: "2026-03-02T10:00:00+02:00"},
	{field: "s", text: "\"a\", b\n\\ é 😀"}, {field: "s", text: "a\x00b", refusedBy: "PostgreSQL"},
	{field: "b", text: "00ff80", refusedBy: "the state of Ruby"}, {field: "b", text: "61626364"}, {field: "b", text: ""},
	{field: "t", text: "2026-03-02T10:00:00.000001Z", changed: milliseconds("2026-03-02T10:00:00Z")},
	{field: "t", text: "2026-10-25T02:30:00+02:00"}, {field: "t", text: "2026-10-25T02:30:00+01:00"}, {field: "t", text: "1969-12-31T23:59:59.5+05:45"},
	{field: "t", text: "0001-01-01T00:00:00Z"}, {field: "t", text: "9999-12-31T23:59:59.999999Z", changed: milliseconds("9999-12-31T23:59:59.999Z")},
	{field: "day", text: "2024-02-29"}, {field: "day", text: "0001-01-01"}, {field: "day", text: "1582-10-10"}, {field: "day", text: "9999-12-31"},
	{field: "clock", text: "00:00:00"}, {field: "clock", text: "23:59:59.999999"},
	{field: "ok", text: "true"}, {field: "ok", text: "false"},
	{field: "list", text: `["1.50","-99999999.99"]`}, {field: "list", text: "[]"},
}

func (v awkward) isRefusedBy(target string) bool {
	return v.refusedBy == "all" || v.refusedBy == target
}

// shown returns the value as the bolts Show write it.
func (v awkward) shown() string {
	switch v.field {
	case "s":
		return hex.EncodeToString([]byte(v.text))
	case "list":
		return strings.NewReplacer("[", "", "]", "", `"`, "").Replace(v.text)
	}
	return v.text
}

// meaning returns the same text for all spellings of a field's value.
func meaning(field, text string) string {
	switch field {
	case "d", "n":
		if n, ok := new(big.Rat).SetString(text); ok {
			return n.FloatString(12)
		}
	case "f":
		if f, err := strconv.ParseFloat(text, 64); err == nil && f != 0 {
			return fmt.Sprint(f)
		} else if err == nil {
			return "0"
		}
	case "t", "clock":
		for _, layout := range []string{time.RFC3339Nano, time.DateTime, time.TimeOnly} {
			if at, err := time.Parse(layout, text); err == nil {
				return at.UTC().String()
			}
		}
	case "ok":
		return strings.NewReplacer("1", "true", "0", "false").Replace(text)
	case "list":
		var elements []string
		for element := range strings.SplitSeq(strings.Trim(text, "[]{}"), ",") {
			elements = append(elements, meaning("d", strings.TrimSpace(element)))
		}
		return strings.Join(elements, ",")
	}
	return text
}

// TestMakeDocsValues writes the outcomes that TestValuesArriveEqualOrFailTheirRow demands.
func TestMakeDocsValues(t *testing.T) {
	table := "| type | arrives equal | exceptions |\n|---|---|---|\n"
	for _, f := range typedFields[1:] {
		var equal, exceptions []string
		for _, v := range awkwardValues {
			text := "`" + v.text + "`"
			if v.field == "s" || v.text == "" {
				text = "`" + strconv.Quote(v.text) + "`"
			}
			switch {
			case v.field != f.name:
				continue
			case v.refusedBy == "all":
				exceptions = append(exceptions, text+" fails its row")
				continue
			case v.refusedBy != "":
				exceptions = append(exceptions, text+" fails its row in "+v.refusedBy)
			}
			for _, target := range slices.Sorted(maps.Keys(v.changed)) {
				exception := target + " " + v.changed[target].how
				if !slices.Contains(exceptions, exception) {
					exceptions = append(exceptions, exception)
				}
			}
			equal = append(equal, text)
		}
		table += fmt.Sprintf("| `%s` | %s | %s |\n", f.typeText, strings.Join(equal, ", "), strings.Join(exceptions, "; "))
	}
	generated.Part(t, "../../docs/concepts/types.md", "values", table)
}
