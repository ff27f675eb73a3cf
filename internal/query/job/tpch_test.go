package job

import (
	"flag"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/planner"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/testkit/duckdb"
	"github.com/gstorm/gstorm/internal/testkit/seed"
)

var tpchScale = flag.Float64("tpch", 0.005, "the scale factor of TPC-H")

// tpchRareValues gives every query rows to find at a small scale.
var tpchRareValues = []string{
	"UPDATE part SET p_brand = 'Brand#23', p_container = 'MED BOX', p_size = 5 WHERE p_partkey % 40 = 0",
	"UPDATE part SET p_size = 15, p_type = 'SMALL PLATED BRASS' WHERE p_partkey % 40 = 1",
	"UPDATE part SET p_type = 'ECONOMY ANODIZED STEEL', p_name = 'forest green' WHERE p_partkey % 40 = 2",
	"UPDATE supplier SET s_nationkey = [2, 3, 6, 7, 20][s_suppkey % 10 + 1] WHERE s_suppkey % 10 < 5",
	"UPDATE lineitem SET l_quantity = 50 WHERE l_orderkey % 100 = 0",
}

// tpchPhases say which rows are in the tables, by a random number that each has.
var tpchPhases = []string{"lot < 70", "true", "lot % 10 <> 1", "lot % 10 <> 2"}

type tpchChange struct {
	table string
	operator.Change
}

func TestTPCHEqualsDuckDBWhileRowsComeAndGo(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes many seconds")
	}
	t.Parallel()
	duck := withValues(duckdb.StartWithTPCH(t))
	ask := func(statements ...string) []value.Row {
		rows, err := duck(statements...)
		if err != nil {
			t.Fatal(err)
		}
		return rows
	}
	ask(append([]string{fmt.Sprintf("CALL dbgen(sf = %g)", *tpchScale)}, tpchRareValues...)...)
	queries := ask("SELECT query FROM tpch_queries() ORDER BY query_nr")
	tables := ask("SELECT table_name, string_agg(column_name || ' ' || data_type, ', ' ORDER BY ordinal_position) FROM information_schema.columns GROUP BY 1 ORDER BY 1")
	if len(queries) != 22 {
		t.Fatalf("there are %d queries", len(queries))
	}
	declarations := ""
	for _, table := range tables {
		declarations += fmt.Sprintf("CREATE TABLE %s (%s, id BIGINT PRIMARY KEY) WITH ('connector' = 'upsert-kafka');\n", table...)
		ask(fmt.Sprintf("CREATE TABLE all_%[1]s AS SELECT *, rowid AS id, hash(rowid || '%[1]s%d') %% 100 AS lot FROM %[1]s", table[0], seed.Value()))
	}

	changes, answers := make([][]tpchChange, len(tpchPhases)), make([][][]value.Row, len(tpchPhases))
	before, r := "false", seed.Rand(23)
	for phase, kept := range tpchPhases {
		for _, table := range tables {
			ask(fmt.Sprintf("CREATE OR REPLACE TABLE %[1]s AS FROM all_%[1]s WHERE %s", table[0], kept))
			for _, row := range ask(fmt.Sprintf("SELECT if(%s, 1, -1), COLUMNS(* EXCLUDE lot)::VARCHAR FROM all_%s WHERE (%[1]s) <> (%[3]s)", kept, table[0], before)) {
				changes[phase] = append(changes[phase], tpchChange{table[0].(string), operator.Change{Row: row[1:], Sign: int(row[0].(int64))}})
			}
		}
		all := changes[phase]
		r.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
		for _, query := range queries {
			answers[phase] = append(answers[phase], ask(query[0].(string)))
		}
		before = kept
	}

	for n, query := range queries {
		t.Run(fmt.Sprint("q", n+1), func(t *testing.T) {
			q := startPresented(t, declarations+query[0].(string))
			if q.plan.Products > 0 {
				t.Fatalf("it has a cross product:\n%s", q.plan.Explain())
			}
			for phase, kept := range tpchPhases {
				q.load(changes[phase])
				want := answers[phase][n]
				if kept == "true" && (len(want) == 0 || want[0][0] == nil) {
					t.Error("it finds no rows")
				}
				if !nearlyEqual(q.result, want) {
					t.Fatalf("the rows with %s\n got: %q\nwant: %q", kept, shown(q.result), shown(want))
				}
			}
		})
	}
}

// startPresented starts the query of a script as gstorm sql does.
func startPresented(t *testing.T, script string) *running {
	t.Helper()
	compiled, err := Compile(script, Environment{Presented: true})
	if err != nil {
		t.Fatal(err)
	}
	bolt := (&compiler{Job: compiled}).component(compiled.Results[0].Component)
	return start(t, bolt.Implementation.Options["sql"].([]string)...)
}

// load is push for many rows, without spilling.
func (r *running) load(changes []tpchChange) {
	counts, rows := map[string]int{}, map[string]value.Row{}
	add := func(row value.Row, sign int) {
		key := string(value.AppendRowKey(nil, row))
		counts[key] += sign
		rows[key] = value.Own(row).([]any)
	}
	for _, row := range r.result {
		add(row, 1)
	}
	for _, c := range changes {
		input := slices.IndexFunc(r.plan.Stages[0].Inputs, func(in planner.Input) bool { return in.Table.Name.Text == c.table })
		if input < 0 {
			continue
		}
		result, _, err := r.flow.Push(input, []operator.Change{c.Change}, 0, operator.Beginning)
		if err != nil {
			r.Fatal(err)
		}
		for _, change := range result {
			add(change.Row, change.Sign)
		}
	}
	r.result = nil
	for key, n := range counts {
		r.result = append(r.result, slices.Repeat([]value.Row{rows[key]}, n)...)
	}
}

// nearlyEqual sorts and compares rows. DuckDB's quotients are doubles.
func nearlyEqual(got, want []value.Row) bool {
	key := func(v any) string { return string(value.AppendKey(nil, v)) }
	for _, rows := range [][]value.Row{got, want} {
		slices.SortFunc(rows, func(a, b value.Row) int { return strings.Compare(key(a), key(b)) })
	}
	return slices.EqualFunc(got, want, func(ours, theirs value.Row) bool {
		return slices.EqualFunc(ours, theirs, func(a, b any) bool {
			if quotient, is := b.(float64); is && a != nil {
				return math.Abs(value.ToFloat(a)-quotient) <= 1e-12*max(math.Abs(quotient), 1)
			}
			return key(a) == key(b)
		})
	})
}
