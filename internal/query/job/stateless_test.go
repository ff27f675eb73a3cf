package job

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/sql/callrow"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/testkit/seed"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// openStateless returns the bolt of a query's first stage, and the source of its tuples.
func openStateless(t *testing.T, query string, source gstorm.Source) *stateless {
	t.Helper()
	options := map[string]any{"sql": []string{
		"CREATE TABLE t (k STRING, v BIGINT, x DOUBLE, ts TIMESTAMP(3), WATERMARK FOR ts AS ts)",
		"CREATE FUNCTION f RETURNS BIGINT AS 'f.py:f'", query,
	}}
	if p, err := replan(options["sql"].([]string)); err != nil {
		t.Fatal(err)
	} else if len(p.Stages) > 1 {
		options["stage"] = 1
	}
	definition := Definitions()[len(Definitions())-1]
	made, err := definition.Build(options, []gstorm.Fields{source.Fields})
	if err != nil {
		t.Fatal(err)
	}
	b := made.NewBolt().(*stateless)
	if err := b.Open(t.Context(), &gstorm.TaskContext{Sources: []gstorm.Source{source}}); err != nil {
		t.Fatal(err)
	}
	return b
}

// outcomes returns the results and errors of rows with their numbers, then the counts of the operators. MapRows gets at most so many rows.
func outcomes(t *testing.T, query string, source gstorm.Source, rows packed.Rows, most int) (lines []string, mapped int) {
	b, number := openStateless(t, query, source), 0
	var results packed.Block
	b.EmitBy(func(_ int64, values []any) { _ = results.Add(values) })
	note := func(numbers func(i int) int) {
		for i, all := 0, (packed.Rows{}); i < results.Len(); i++ {
			if i == 0 {
				all = results.Rows()
			}
			lines = append(lines, fmt.Sprintf("%d: %q", numbers(i), all.Next()))
		}
		results.Reset()
	}
	for rows.More() {
		if err := b.Execute(t.Context(), &gstorm.Tuple{Source: &source, Packed: rows.Next()}, nil); err != nil {
			lines = append(lines, fmt.Sprintf("%d: %v", number, err))
		}
		note(func(int) int { return number })
		n, filtered := b.MapRows(&source, &rows, most, &results)
		var kept []int
		for place := range n {
			if !slices.Contains(filtered, place) {
				kept = append(kept, number+1+place)
			}
		}
		note(func(i int) int { return kept[i] })
		number, mapped = number+1+n, mapped+n
	}
	for _, o := range b.Operators() {
		lines = append(lines, fmt.Sprint(o.About, o.In, o.Out, o.Null))
	}
	return lines, mapped
}

func randomBlock(r *rand.Rand, fields gstorm.Fields) packed.Rows {
	usual := map[string][]any{
		"k":  {"ann", "bob", "é\"", nil},
		"v":  {json.Number("7"), int64(-3), "12", int64(math.MaxInt64), json.Number("0"), nil},
		"x":  {json.Number("1.5"), 2.0, nil},
		"ts": {"2026-03-02T08:00:00.5Z", "2026-03-02 08:01:10", "1969-12-31T23:59:59Z"},
	}
	odd := []any{nil, "", "text", json.Number("1.5"), true, []any{1}}
	var block packed.Block
	for range 1000 {
		values := make([]any, len(fields))
		for i, name := range fields {
			from := usual[name]
			if from == nil || r.IntN(40) == 0 {
				from = odd
			}
			values[i] = from[r.IntN(len(from))]
		}
		_ = block.Add(values)
	}
	return block.Rows()
}

func TestAStageWithoutStateHasTheSameOutcomesForBlocksAndSingleTuples(t *testing.T) {
	const tumble = " FROM TUMBLE(t, ts, INTERVAL '1' MINUTE)"
	isPipeline := map[string]bool{
		"SELECT k, v + 1, x, ts FROM t":                                       true,
		"SELECT upper(k), 100 / v FROM t WHERE k <> 'bob'":                    true,
		"SELECT k FROM (SELECT k, 100 / v AS q FROM t) WHERE q > 0":           true,
		"SELECT *" + tumble + " WHERE v < 10":                                 true,
		"SELECT k, f() FROM t":                                                true,
		"SELECT v, f(k, ts, x * 2, ARRAY[v]) FROM t WHERE x > 1":              true,
		"SELECT sum(f(v))" + tumble + " GROUP BY k, window_start, window_end": true,
		"SELECT k FROM HOP(t, ts, INTERVAL '1' MINUTE, INTERVAL '2' MINUTE)":  false,
		"SELECT n FROM t CROSS JOIN UNNEST(ARRAY[v, 1]) AS u (n)":             false,
	}
	for _, source := range []gstorm.Source{
		{Component: "t", Fields: gstorm.Fields{"k", "v", "x", "ts"}},
		{Component: "t", Fields: gstorm.Fields{"ts", "other", "x", "v", "k"}},
		{Component: "t", Fields: gstorm.Fields{"k", "v", "x", "ts"}, Types: gstorm.Types{"k": "string"}},
	} {
		rows := randomBlock(seed.Rand(1), source.Fields)
		for query, expectsMapping := range isPipeline {
			want, _ := outcomes(t, query, source, rows, 0)
			got, mapped := outcomes(t, query, source, rows, 50)
			for i := range max(len(got), len(want)) {
				if i >= min(len(got), len(want)) || got[i] != want[i] {
					t.Fatalf("%s of %v: blocks give\n%q, and single tuples\n%q", query, source, got[i:min(i+2, len(got))], want[i:min(i+2, len(want))])
				}
			}
			if (mapped > 300) != expectsMapping {
				t.Errorf("%s of %v: %d rows were handled without a call", query, source, mapped)
			}
		}
	}
}

func TestCallsHaveFormat1WhileAPeerNeedsIt(t *testing.T) {
	source := gstorm.Source{Component: "t", Fields: gstorm.Fields{"k", "v", "x", "ts"}}
	for _, peersAreCurrent := range []bool{true, false} {
		b := openStateless(t, "SELECT k, f(v) FROM t", source)
		b.AskPeers(func() bool { return peersAreCurrent })
		var calls packed.Block
		b.EmitBy(func(_ int64, values []any) { _ = calls.Add(values) })
		for rows := randomBlock(seed.Rand(1), source.Fields); rows.More(); b.MapRows(&source, &rows, 50, &calls) {
			_ = b.Execute(t.Context(), &gstorm.Tuple{Source: &source, Packed: rows.Next()}, nil) // some rows are bad
		}
		for rows := calls.Rows(); rows.More(); {
			text := string(packed.CallText(rows.Next()))
			stored, err := base64.StdEncoding.DecodeString(text)
			if err == nil {
				_, err = value.ReadRow(stored)
			}
			if isFormat1 := err == nil; isFormat1 == peersAreCurrent {
				t.Fatalf("current peers: %t, but a call has the row %q", peersAreCurrent, text)
			}
		}
	}
}

// A worker of 0.4 does not compute the window of a call again.
func TestFormat1OfACallHasItsWindow(t *testing.T) {
	source := gstorm.Source{Component: "t", Fields: gstorm.Fields{"k", "v", "x", "ts"}}
	b := openStateless(t, "SELECT window_end, f(v) FROM TUMBLE(t, ts, INTERVAL '1' SECOND)", source)
	b.AskPeers(func() bool { return false })
	var row value.Row
	b.EmitBy(func(_ int64, values []any) { row, _ = callrow.Read(values[1].(string)) })
	err := b.Execute(t.Context(), &gstorm.Tuple{Source: &source, Values: gstorm.Values{"a", int64(7), 1.5, "1970-01-01T00:00:02.5Z"}}, nil)
	want := value.Row{nil, int64(7), nil, value.Timestamp(2_500_000), value.Timestamp(2_000_000), value.Timestamp(3_000_000), value.Timestamp(2_999_000)}
	if err != nil || !slices.Equal(row, want) {
		t.Errorf("%v, %v", row, err)
	}
}
