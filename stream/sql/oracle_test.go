package sql_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/expression"
	"github.com/gstorm/gstorm/internal/testkit/duckdb"
	"github.com/gstorm/gstorm/internal/testkit/seed"
	"github.com/gstorm/gstorm/stream/sql"
)

var predicates = flag.Int("predicates", 400, "how many random predicates are compared with DuckDB")

// columns have these values. The dialect gets them as JSON; price is a string there, as libraries send decimals.
var columns = []struct {
	name, duck string
	values     []string
}{
	{"a", "BIGINT", []string{"0", "1", "2", "-3", "7"}},
	{"b", "BIGINT", []string{"0", "1", "5", "3000000000"}},
	{"d", "DECIMAL(9, 2)", []string{"0.10", "0.20", "0.30", "-2.50", "1.00"}},
	{"price", "DECIMAL(9, 2)", []string{`"0.10"`, `"9.50"`, `"10.25"`, `"2.00"`}},
	{"s", "VARCHAR", []string{`"ann"`, `"Bob"`, `""`, `"an%"`}},
	{"u", "VARCHAR", []string{`"ann"`, `"bob"`, `"é"`}},
	{"zip", "VARCHAR", []string{`"01067"`, `"7"`, `"10115"`}},
	{"ok", "BOOLEAN", []string{"true", "false"}},
	{"t", "TIMESTAMPTZ", []string{`"2026-01-01T10:00:00+02:00"`, `"2026-01-01T09:00:00Z"`, `"2026-01-01 08:00:00"`, `"2026-01-02T00:00:00.5Z"`}},
}

// term is an expression in the dialect, and in standard SQL with the documented differences spelled out.
type term struct {
	ours, duck string
	computed   bool // a calculation or function, whose null is that of standard SQL
}

// generator makes random terms.
type generator struct{ *rand.Rand }

func (g generator) pick(texts ...string) string { return texts[g.IntN(len(texts))] }

func (g generator) plain(texts ...string) term {
	text := g.pick(texts...)
	return term{ours: text, duck: text}
}

func compose(format string, computed bool, parts ...term) term {
	var ours, duck []any
	for _, p := range parts {
		ours, duck = append(ours, p.ours), append(duck, p.duck)
	}
	return term{fmt.Sprintf(format, ours...), fmt.Sprintf(format, duck...), computed}
}

func (g generator) number(depth int) term {
	if depth == 0 {
		return g.plain("a", "b", "d", "a", "d", "0", "1", "2", "0.1", "0.3", "2.5")
	}
	x, y := g.number(g.IntN(depth)), g.number(0)
	switch g.IntN(7) {
	case 0:
		return compose("coalesce(%s, %s)", false, x, y)
	case 1:
		return compose(g.pick("CASE WHEN %s THEN %s ELSE %s END", "CASE WHEN %s THEN %s + 0 * %s END"), false, g.predicate(depth-1, false), x, y)
	case 2:
		return compose(g.pick("abs(%s)", "round(%s)", "floor(%s)", "ceil(%s)", "(- %s)", "(%s / 4)", "(%s %% 2)", "(price + %s)"), true, x)
	case 3:
		return compose("length(%s)", true, g.text(depth-1))
	}
	return compose(g.pick("(%s + %s)", "(%s - %s)", "(%s * %s)"), true, x, g.plain("a", "d", "2", "0.1"))
}

func (g generator) text(depth int) term {
	if depth == 0 {
		return g.plain("s", "u", "s", "'ann'", "'b'", "''")
	}
	if g.IntN(3) == 0 {
		return compose("coalesce(%s, %s)", false, g.text(depth-1), g.text(0))
	}
	return compose(g.pick("lower(%s)", "upper(%s)", "trim(%s)", "replace(%s, 'n', 'b')"), true, g.text(depth-1))
}

// operands returns terms that can be compared with each other.
func (g generator) operands(depth int) (x, y, z term) {
	times := []string{"'2026-01-01 08:00:00'", "'2026-01-01T08:30:00Z'", "'2026-01-02'", "'2026-01-01T11:00:00+02:00'"}
	switch g.IntN(8) {
	case 0:
		return g.plain("t"), g.plain(times...), g.plain(times...)
	case 1:
		return term{"zip", "zip::INT", false}, g.plain("7", "1067", "a"), g.plain("10115", "b")
	case 2:
		return g.plain("price"), g.plain("9.5", "d", "2"), g.plain("10", "0.1")
	case 3, 4:
		return g.text(g.IntN(depth + 1)), g.text(g.IntN(depth + 1)), g.text(0)
	}
	return g.number(g.IntN(depth + 1)), g.number(g.IntN(depth + 1)), g.number(0)
}

// unequal returns <> as the dialect has it: true if one side is null, unless that is computed.
func unequal(x, y term) string {
	text := x.duck + " <> " + y.duck
	for _, sides := range [][2]term{{x, y}, {y, x}} {
		if !sides[0].computed {
			text += fmt.Sprintf(" OR (%s IS NULL AND %s IS NOT NULL)", sides[0].duck, sides[1].duck)
		}
	}
	return "(" + text + ")"
}

// predicate returns a condition. With not, the caller puts NOT before it in the dialect, and duck has the negation.
func (g generator) predicate(depth int, not bool) term {
	x, y, z := g.operands(depth)
	var p term
	var negation string
	switch kind := g.IntN(8 + 6*min(depth, 1)); kind {
	case 0:
		p, negation = compose("%s = %s", false, x, y), unequal(x, y)
	case 1:
		p, negation = term{ours: x.ours + " <> " + y.ours, duck: unequal(x, y)}, x.duck+" = "+y.duck
	case 2, 3:
		if g.IntN(5) == 0 {
			z = g.plain("NULL")
		}
		p, negation = compose("%s IN (%s, %s)", false, x, y, z), unequal(x, y)+" AND "+unequal(x, z)
		if kind == 3 {
			p.ours, p.duck, negation = strings.Replace(p.ours, x.ours+" IN", x.ours+" NOT IN", 1), negation, p.duck
		}
	case 4:
		x, y = g.text(g.IntN(depth+1)), g.plain("'an%'", "'%n'", "'%o%'", "'a_n'", "'ann'", "'%'")
		p, negation = compose("%s LIKE %s", false, x, y), fmt.Sprintf("%s NOT LIKE %s OR %t AND %[1]s IS NULL", x.duck, y.duck, !x.computed)
		if g.IntN(2) == 0 {
			p.ours, p.duck, negation = x.ours+" NOT LIKE "+y.ours, negation, p.duck
		}
	case 5:
		p = compose("%s "+g.pick("<", "<=", ">", ">=")+" %s", false, x, y)
	case 6:
		p = compose(g.pick("%s BETWEEN %s AND %s", "%s NOT BETWEEN %s AND %s"), false, x, y, z)
	case 7:
		p = []term{g.plain("ok", "ok IS TRUE", "ok IS NOT FALSE"), compose("%s IS NULL", false, x), compose("%s IS NOT NULL", false, x)}[g.IntN(3)]
	case 8, 9:
		p = g.predicate(depth-1, !not)
		return term{ours: "(NOT " + p.ours + ")", duck: p.duck}
	case 10:
		p = compose(g.pick("%s IS NULL", "%s IS NOT TRUE", "%s IS FALSE"), false, g.predicate(depth-1, false))
	default:
		l, r, and := g.predicate(depth-1, not), g.predicate(depth-1, not), g.IntN(2) == 0
		word := map[bool]string{true: " AND ", false: " OR "}
		return term{ours: "(" + l.ours + word[and] + r.ours + ")", duck: "(" + l.duck + word[and != not] + r.duck + ")"}
	}
	switch {
	case not && negation != "":
		p.duck = negation
	case not:
		p.duck = "NOT (" + p.duck + ")"
	}
	return compose("(%s)", false, p)
}

// TestDuckDB: random predicates are true, false or null for the same rows as in DuckDB.
func TestDuckDB(t *testing.T) {
	g := generator{seed.Rand(46)}
	source := &gstorm.Source{Fields: gstorm.Fields{"id"}}
	table := "CREATE TABLE r (id INT"
	for _, c := range columns {
		source.Fields, table = append(source.Fields, c.name), table+", "+c.name+" "+c.duck
	}
	var rows []string
	setup := []string{"SET integer_division = false", "SET TimeZone = 'UTC'", table + ")"}
	for id := range 40 {
		row := fmt.Sprint(id)
		for _, c := range columns {
			row += ", " + g.pick(append(c.values, "null", "null")...)
		}
		rows, setup = append(rows, "["+row+"]"), append(setup, "INSERT INTO r VALUES ("+strings.ReplaceAll(row, `"`, "'")+")")
	}
	terms, requests := make([]term, *predicates), [][]string{setup}
	for i := range terms {
		terms[i] = g.predicate(1+i%3, false)
		requests = append(requests, []string{"SELECT " + terms[i].duck + " FROM r ORDER BY id"})
	}
	for i, want := range askDuckDB(t, requests)[1:] {
		field := compiled(t, "SELECT "+terms[i].ours+" AS v FROM r INTO x", source.Fields, "field v")
		where := compiled(t, "SELECT * FROM r WHERE "+terms[i].ours+" INTO x", source.Fields, "when")
		for k, row := range rows {
			tuple := &gstorm.Tuple{Source: source, JSON: []byte(row)}
			got, err := (&expression.Row{Tuple: tuple}).Value(field)
			selected, wrong := where.True(tuple)
			if got != want[k][0] || selected != (want[k][0] == true) || err != nil || wrong != nil {
				t.Errorf("%s\nfor %s is %v (%v), selected: %t (%v); DuckDB has %v for\n%s", terms[i].ours, row, got, err, selected, wrong, want[k][0], terms[i].duck)
				break
			}
		}
	}
}

// compiled returns an expression of a query that is one bolt. It is the field ok if the query has no tree for it.
func compiled(t *testing.T, query string, fields gstorm.Fields, key string) *expression.Expression {
	t.Helper()
	q, err := sql.Parse(query)
	if err != nil {
		t.Fatalf("%s: %v", query, err)
	}
	made, err := q.Components(func(string, string) (gstorm.Fields, error) { return fields, nil })
	if err != nil {
		t.Fatalf("%s: %v", query, err)
	}
	var trees expression.SQL
	if list, _ := made[0].Implementation.Options["sql"].([]any); list != nil {
		trees = expression.SQL{{Name: key, Value: list[0].(map[string]any)[key]}}
	}
	compile := trees.Compile
	if key == "when" {
		compile = trees.Condition
	}
	e, err := compile(key, "ok", []gstorm.Fields{fields})
	if err != nil {
		t.Fatalf("%s: %v", query, err)
	}
	return e
}

// askDuckDB returns the rows of the last statement of each request.
func askDuckDB(t *testing.T, requests [][]string) (answers [][][]any) {
	t.Helper()
	database := duckdb.Start(t)
	for _, r := range requests {
		rows, err := database(r...)
		if err != nil {
			t.Fatalf("%s: %v", r, err)
		}
		answers = append(answers, rows)
	}
	return answers
}
