package line

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/gstorm/gstorm/connectors/catalog"
)

// rowsOf returns all rows of a table.
func rowsOf(t testing.TB, from io.Reader, v catalog.Values) []Line {
	t.Helper()
	v["long_lines"], v["bad_bytes"], v["max_line_bytes"] = skipLong, loseBad, 1000
	limits, err := NewLimits(v)
	if err != nil {
		t.Fatal(err)
	}
	if limits, err = limits.OfCSV(v); err != nil {
		t.Fatal(err)
	}
	rows := Cut("table", from, limits)
	var all []Line
	for {
		l, err := rows.Next()
		if errors.Is(err, io.EOF) {
			var ok bool
			if l, ok, err = rows.Rest(); err == nil && !ok {
				return all
			}
		}
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, l)
	}
}

// FuzzTable: a table has the same rows however its bytes come, each behind the one before, and nothing is read twice.
func FuzzTable(f *testing.F) {
	for _, seed := range []string{"", "a,b\n1,2\n", "a;b\n\"1\n2\";3\n\"4;5\n6;7", "x\na|b\n1|2|3\n\"\"|\n", "a\n\"x\" y\n\"\n\"\"\n", "\uFEFFsep=;\na\n\xFF\n", "sep=:\n:\nx"} {
		f.Add(seed, true, true)
	}
	f.Fuzz(func(t *testing.T, text string, named, header bool) {
		v := catalog.Values{"header": header || !named, "quotes": true, "encoding": "utf-8"}
		if named {
			v["fields"] = []string{"a", "b"}
		}
		all := rowsOf(t, strings.NewReader(text), v)
		slowly := rowsOf(t, iotest.OneByteReader(strings.NewReader(text)), v)
		if diff := cmp.Diff(all, slowly, cmpopts.IgnoreUnexported(Line{}), cmp.Comparer(func(a, b error) bool { return fmt.Sprint(a) == fmt.Sprint(b) })); diff != "" {
			t.Errorf("%q: at once, and byte by byte: %s", text, diff)
		}
		last := int64(0)
		for _, l := range all {
			if l.Offset < last || l.End < l.Offset || (l.Values == nil) == (l.Err == nil) {
				t.Fatalf("%q: %+v comes after %d", text, l, last)
			}
			last = l.End
		}
	})
}

// FuzzCells: what encoding/csv writes is read as it was.
func FuzzCells(f *testing.F) {
	f.Add("x", "a, \"b\"\r", ";")
	f.Add("\n", "", "'")
	f.Fuzz(func(t *testing.T, a, b, c string) {
		row := []string{a, b, c}
		for i, cell := range row {
			row[i] = strings.ReplaceAll(strings.ToValidUTF8(cell, ""), "\r\n", "\n")
		}
		if strings.Join(row, "") == "" || slices.ContainsFunc(row, func(cell string) bool {
			return cell != strings.Trim(cell, " ") || strings.ContainsAny(cell, "\uFEFF\r")
		}) {
			t.Skip("an empty row, outer spaces, byte-order marks and CRs are not kept")
		}
		var text bytes.Buffer
		w := csv.NewWriter(&text)
		if err := errors.Join(w.WriteAll([][]string{{"a", "b", "c"}, row})); err != nil {
			t.Fatal(err)
		}
		got := rowsOf(t, &text, catalog.Values{"header": true, "quotes": true, "fields": []string{"a", "b", "c"}})
		if len(got) != 1 || !cmp.Equal(got[0].Values, []any{row[0], row[1], row[2]}) {
			t.Errorf("%q: %+v", row, got)
		}
	})
}

func TestNumbers(t *testing.T) {
	for _, c := range []struct{ cell, decimal, want string }{
		{"12", "", "12"},
		{"007", "", "7"},
		{"+1.50", "", "1.50"},
		{".5", "", "0.5"},
		{"\u22121,5", "", "-1.5"},
		{"1.5E+3", "", "1.5E+3"},
		{"1.234,5", "", "1234.5"},
		{"1,234.5", "", "1234.5"},
		{"1.234.567", "", "1234567"},
		{"1\u202F234,5", "", "1234.5"},
		{"1'234.5", "", "1234.5"},
		{"0,125", "", "0.125"},
		{"1.234", "", ""},
		{"1.234", ".", "1.234"},
		{"1.234", ",", "1234"},
		{"1.5", ",", ""},
		{"1,2,3", "", ""},
		{"true", "", ""},
		{"--1", "", ""},
		{"1 2", "", ""},
		{"", "", ""},
		{"e5", "", ""},
	} {
		got, err := parseNumber(c.cell, c.decimal)
		if (err != nil) != (c.want == "") || err == nil && got != json.Number(c.want) {
			t.Errorf("%q with %q: %v %v", c.cell, c.decimal, got, err)
		}
	}
}

func TestDates(t *testing.T) {
	for _, c := range []struct{ cell, order, want string }{
		{"2026-12-31", "", "2026-12-31"},
		{"2026/1/2", "", "2026-01-02"},
		{"1.2.2026", monthFirst, "2026-01-02"},
		{"1.2.2026", "", "2026-02-01"},
		{"01/02/2026", dayFirst, "2026-02-01"},
		{"01/02/2026", "", ""},
		{"2/2/2026", "", "2026-02-02"},
		{"31/12/2026", "", "2026-12-31"},
		{"10/11/12", "", ""},
		{"10/11/12", monthFirst, "2012-10-11"},
		{"31 Dec 2026", "", "2026-12-31"},
		{"Dec 31, 2026", "", "2026-12-31"},
		{"31-december-2026", "", "2026-12-31"},
		{"2026-12-31 23:59", "", "2026-12-31T23:59:00"},
		{"2026-12-31T23:59:01.5", "", "2026-12-31T23:59:01.5"},
		{"12/31/2026 11:59 pm", "", "2026-12-31T23:59:00"},
		{"2026-12-31T23:59:00+02:00", "", "2026-12-31T21:59:00Z"},
		{"2026-12-31T23:59:00-0200", "", "2027-01-01T01:59:00Z"},
		{"2026-12-31 23:59:00 UTC", "", "2026-12-31T23:59:00Z"},
		{"2026-02-30", "", ""},
		{"2026-12-31 25:00", "", ""},
		{"soon", "", ""},
		{":", "", ""},
	} {
		got, err := parseDate(c.cell, c.order)
		if (err != nil) != (c.want == "") || err == nil && got != c.want {
			t.Errorf("%q with %q: %v %v", c.cell, c.order, got, err)
		}
	}
}

// TestQuotesTakeNoTimeOfTheirSquare opens quotes that are never closed, so that lines are read again and again.
func TestQuotesTakeNoTimeOfTheirSquare(t *testing.T) {
	for _, text := range []string{"\"\",b\"b,\"o\n", "x\n\"y\n", "a,\"\n"} {
		rows := rowsOf(t, strings.NewReader("a,b\n"+strings.Repeat(text, 30_000)), catalog.Values{"header": true, "quotes": true})
		if len(rows) < 10_000 {
			t.Errorf("%q: %d rows", text, len(rows))
		}
	}
}

func TestARowOfTotalsIsSkipped(t *testing.T) {
	for text, want := range map[string]string{
		"a,0.1\nb,0.2\nTotal,0.3\n":               "a b",
		"a,1\nb,2\nSUMME:,3\nc,4\nd,5\ntotal,9\n": "a b c d",
		"a,1\nb,2\nTotal,4\n":                     "a b Total",
		"a,1\nb,2\nc,3\n":                         "a b c",
		"a,1\nTotal,1\n":                          "a Total",
	} {
		var names []string
		v := catalog.Values{"header": true, "quotes": true, "fields": []string{"name", "n"}, "numbers": []string{"n"}}
		for _, row := range rowsOf(t, strings.NewReader("name,n\n"+text), v) {
			names = append(names, row.Values[0].(string))
		}
		if got := strings.Join(names, " "); got != want {
			t.Errorf("%q has the rows %s, want %s", text, got, want)
		}
	}
}

func TestAnOpenQuoteDoesNotStallTheRowsOfAGrowingFile(t *testing.T) {
	v := catalog.Values{"header": true, "quotes": true, "long_lines": skipLong, "bad_bytes": loseBad, "max_line_bytes": 1000}
	text, err := NewLimits(v)
	limits, invalid := text.OfCSV(v)
	if err != nil || invalid != nil {
		t.Fatal(err, invalid)
	}
	for rest, want := range map[string]int{"2,b,2\n3,c,3\n": 3, "a cell, which\ncontinues\n": 0} {
		rows, got := Cut("table", strings.NewReader("id,name,n\n1,\"a,1\n"+rest), limits), 0
		for l, err := rows.Next(); err == nil; l, err = rows.Next() {
			if got++; (l.Err != nil) != (got == 1) {
				t.Errorf("row %d: %v", got, l.Err)
			}
		}
		if got != want {
			t.Errorf("%d rows before the end of %q", got, rest)
		}
	}
}
