package planner_test

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gstorm/gstorm/connectors/connectortest"
	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/planner"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/testkit/cases"
	"github.com/gstorm/gstorm/internal/testkit/porttest"
	"github.com/gstorm/gstorm/internal/testkit/seed"
)

// postgres is a connection to a real server.
type postgres struct{ conn *pgconn.PgConn }

func startPostgres(t *testing.T) postgres {
	server := connectortest.Postgres(t, porttest.Address(t))
	for {
		conn, err := pgconn.Connect(t.Context(), "postgres://app:"+connectortest.Secret+"@"+server.Address+"/postgres?timezone=UTC")
		if err == nil {
			t.Cleanup(func() { _ = conn.Close(context.Background()) })
			return postgres{conn}
		}
		if !strings.Contains(err.Error(), "starting up") {
			t.Fatal(err)
		}
	}
}

// kinds has the kinds of the types that JSON has as strings.
var kinds = map[string]value.Kind{
	"date": value.DateKind, "timestamp with time zone": value.TimestampKind, "timestamp without time zone": value.TimestampKind,
	"time without time zone": value.ClockKind, "interval": value.IntervalKind,
}

// value returns the one value of a SELECT.
func (p postgres) value(t *testing.T, selected string) (v any, err error) {
	result := p.conn.ExecParams(t.Context(), "SELECT to_json(x), pg_typeof(x) FROM (SELECT "+selected+") AS r (x)", nil, nil, nil, nil).Read()
	if result.Err != nil {
		return nil, result.Err
	}
	v, _ = value.ParseJSON(string(result.Rows[0][0]))
	to := kinds[string(result.Rows[0][1])].Type()
	err = value.Catch(func() { v = value.Cast(v, &to) })
	return v, err
}

func compute(expression string, columns []value.Field, row value.Row) (v any, err error) {
	f, err := planner.CompileExpression(expression, columns)
	if err == nil {
		err = value.Catch(func() { v = f(row) })
	}
	return v, err
}

// same compares two values. Numbers may have different types, and a DOUBLE may differ in its last digits.
func same(got, want any) bool {
	if f, is := got.(float64); is && value.KindOf(want).Numeric() {
		return math.Abs(f-value.ToFloat(want)) <= 1e-14*math.Abs(f)
	}
	if i, is := got.(value.Interval); is {
		return i == want
	}
	return value.Alike(got, want) && bytes.Equal(value.AppendKey(nil, got), value.AppendKey(nil, want))
}

func TestExpressionsEqualPostgreSQL(t *testing.T) {
	p := startPostgres(t)
	t.Run("listed", p.testListed)
	t.Run("random", p.testRandom)
	t.Run("documented differences", p.testDifferences)
}

func (p postgres) testListed(t *testing.T) {
	listed, err := os.ReadFile("testdata/postgres.txt")
	if err != nil {
		t.Fatal(err)
	}
	for _, expression := range strings.FieldsFunc(string(listed), func(r rune) bool { return r == ';' || r == '\n' }) {
		expression, fails := strings.CutPrefix(strings.TrimSpace(expression), "FAILS ")
		got, err := compute(expression, nil, nil)
		want, theirErr := p.value(t, expression)
		if (err != nil) != fails || (theirErr != nil) != fails || !same(got, want) {
			t.Errorf("%s: got %s, %v; want %s, %v", expression, value.Show(got), err, value.Show(want), theirErr)
		}
	}
}

func (p postgres) testDifferences(t *testing.T) {
	manual, err := os.ReadFile("../../../docs/reference/sql.md")
	if err != nil {
		t.Fatal(err)
	}
	_, table, _ := strings.Cut(string(manual), "## Differences from PostgreSQL")
	table, _, _ = strings.Cut(table, "\n## ")
	rows := regexp.MustCompile("(?m)\\| `([^`]+)` \\| `([^`]+)` \\| `([^`]+)` \\|$").FindAllStringSubmatch(table, -1)
	if len(rows) != strings.Count(table, "\n| ")-1 {
		t.Fatalf("only %d rows of the table have an example and two values", len(rows))
	}
	for _, row := range rows {
		want, err := p.value(t, row[1])
		if got := selectOne(t, row[1]); err != nil || value.Show(got) != row[2] || value.Show(want) != row[3] {
			t.Errorf("%s: gstorm has %s, and PostgreSQL %s, %v", row[1], value.Show(got), value.Show(want), err)
		}
	}
}

// selectOne returns the value of a SELECT without tables.
func selectOne(t *testing.T, selected string) (v any) {
	statements, err := syntax.Parse("SELECT " + selected)
	if err != nil {
		t.Fatalf("%.100s: %v", selected, err)
	}
	plan, err := planner.New(&planner.Catalog{}, statements[0].Query, nil, nil)
	if err != nil {
		t.Fatalf("%.100s: %v", selected, err)
	}
	plan.Explain() // it walks all terms once more
	operator.NewFlow(plan.Stages[0].Root, plan.Store, plan.Context).Advance(operator.End, 0, func(changes []operator.Change) {
		for _, c := range changes {
			if c.Sign > 0 {
				v = value.Own(c.Row[0])
			}
		}
	}, func(err error) { t.Errorf("%.100s: %v", selected, err) })
	return v
}

// family is a type with values for its two columns, and with expressions in which $i stands for an operand of the family i.
type family struct{ letter, declared, values, forms string }

var families = []family{
	{"i", "INT", "0;1;2;-1;-3;7;45", `($i + $i);($i / 2);($i % 5);($i & $i);length($s);strpos($s, $s);ascii($s);array_length($a, 1);cardinality($a);(($d - $d) % 50);
		width_bucket($n, -4, 12, 8);extract(isodow FROM $t)::int;extract(week FROM $d)::int;extract(month FROM age($t, $t))::int;extract(hours FROM $t - $t)::int;
		extract(day FROM $t - $t)::int % 9`},
	{"n", "NUMERIC", "0;0.5;-0.5;-2.55;7;1234.567;0.004;99.995", `($n + $n);($n * $i);round($n, $i % 3);trunc($n, 1);div($n, 0.3);mod($n, 4);extract(epoch FROM $t);
		extract(epoch FROM $v);extract(second FROM $t);extract(milliseconds FROM $v)`},
	{"s", "TEXT", `;a;b;ab;a,b,,c;Hello wORLD;a%;_b;a_b; 1st x-ray `, `($s || $s);initcap($s);translate($s, $s, $s);split_part($s, $s, 2);split_part($s, $s, -1);substr($s, $i, 2);
		left($s, $i);right($s, $i);lpad($s, $i, $s);btrim($s, $s);replace($s, $s, $s);overlay($s PLACING $s FROM 2);substring($s FROM '[a-c](.)');format('%s:%s', $s, $i);
		regexp_replace($s, '(a|l)', '<\1\&>', 'gi');regexp_replace($s, '[a-z]', '', '');array_to_string($a, $s);array_to_string($a, '-', '?');($a)[$i];($j ->> 's');
		to_char($t, 'YYYY-MM-DD HH24:MI:SS.MS');to_char($t, 'Dy, FMDDth FMMonth YY HH12 am');to_char($d, 'IYYY-"W"IW Q DDD WW W D');to_char($n, '9,999.99');
		to_char($n, 'FM990.09');to_char($n, 'S0999');to_char($n, 'FM99.9');to_char($i, '99MI')`},
	{"b", "BOOLEAN", "true;false", `($b AND $b);($b OR NOT $b);($s LIKE $s);($s LIKE '%\_%');($s ILIKE 'A\%');($s ~ '^a.?b');($s !~* 'world|B');($s = ANY($a));($s <> ALL($a));
		($s < ANY($a));($s NOT LIKE ALL($a));($i = ANY(ARRAY[$i, $i]));($i >= ALL(ARRAY[$i, $i]));(($i, $s) = ($i, $s));(($i, $b, $d) <= ($i, $b, $d));(($i, $i) > ($i, $i));
		(($i, $b) NOT IN (($i, $b), ($i, $b)));($a @> $a);($a && $a);($j ? $s);($j @> $j);($v < $v);($d <= $t);($n BETWEEN SYMMETRIC $n AND $n)`},
	{"t", "TIMESTAMPTZ", "2026-01-31 23:59:59.999;2026-03-29 02:30:00;2026-10-25 02:30:00;2026-10-25 00:30:00;2024-02-29 12:00:00.000001;1969-12-31 23:00:00.5",
		`($t + $v);($t - $v);($t + '90 min');($d + $v)::timestamptz;date_bin('25 minutes', $t, $t);date_trunc('week', $t);date_trunc('day', $t, 'America/New_York');
		date_trunc('hour', $t, 'Europe/Berlin');($t AT TIME ZONE 'Europe/Berlin')::timestamptz;($t::timestamp AT TIME ZONE 'Europe/Berlin');
		to_timestamp(to_char($t, 'DD Mon YYYY HH12:MI:SS.US PM'), 'DD Mon YYYY HH12:MI:SS.US PM')`},
	{"d", "DATE", "2026-01-31;2024-02-29;2027-01-01;1999-12-31", `($d + $i);($d - $i);date($t);make_date(2024, 2, abs($i) % 29 + 1)`},
	{"v", "INTERVAL", "01:30:00;1 mon;-2 days;1 year 2 mons 3 days 04:05:06.5;0 s", `($v + $v);(- $v);($v * 2);($t - $t);age($t, $t);make_interval(days => $i, mins => $i)`},
	{"a", "TEXT[]", `[];["a"];["a","b"];["b",null,"a%"]`, `($a || $a);array_append($a, $s);array_prepend($s, $a);array_remove($a, $s);string_to_array($s, $s);($a)[$i:$i];
		ARRAY[$s, $s];regexp_split_to_array($s, '[, ]+');regexp_match($s, '(a)(x)?')`},
	{"j", "JSONB", `{};{"s":"x"};{"s":1.50,"a":{"s":true,"b":[1,2]}};["a",{"s":"b"},[1]];[1];1`, `($j -> 'a');($j -> $s);($j #> '{a,b,-1}');($j #> '{1}')`},
}

var operand = regexp.MustCompile(`\$[a-z]`)

func pickFrom(r *rand.Rand, list string) string {
	choices := strings.Split(list, ";")
	return choices[r.IntN(len(choices))]
}

func randomExpression(r *rand.Rand, letter string, depth int) string {
	if depth == 0 {
		return fmt.Sprint(letter, r.IntN(2))
	}
	of := families[slices.IndexFunc(families, func(f family) bool { return f.letter == letter })]
	return operand.ReplaceAllStringFunc(strings.TrimSpace(pickFrom(r, of.forms)), func(place string) string { return randomExpression(r, place[1:], r.IntN(depth)) })
}

// randomRow also returns the row as a table of PostgreSQL.
func randomRow(r *rand.Rand) (columns []value.Field, row value.Row, table string) {
	var items []string
	for i := range 2 * len(families) {
		f := families[i/2]
		to, _ := syntax.ParseType(f.declared) // a wrong one would differ
		text := pickFrom(r, f.values)
		v, literal := value.Cast(text, &to), "'"+text+"'"
		switch {
		case r.IntN(9) == 0:
			v, literal = nil, "NULL"
		case to.Kind == value.Any:
			v, _ = value.ParseJSON(text)
		case to.Kind == value.Array:
			literal = "'{" + strings.Trim(text, "[]") + "}'"
		}
		columns, row = append(columns, value.Field{Name: fmt.Sprint(f.letter, i%2), Type: to}), append(row, v)
		items = append(items, literal+"::"+f.declared+" AS "+columns[i].Name)
	}
	return columns, row, "(SELECT " + strings.Join(items, ", ") + ") AS t"
}

var seeds = flag.Int("seeds", 1, "how many times the usual number of random expressions are compared with PostgreSQL")

func (p postgres) testRandom(t *testing.T) {
	for n := range seed.Range(uint64(cases.Of(1000 * *seeds))) {
		r := rand.New(rand.NewPCG(n, 1))
		expression := randomExpression(r, pickFrom(r, "i;n;s;s;b;b;t;d;v;a;j"), 1+r.IntN(3))
		columns, row, table := randomRow(r)
		got, err := compute(expression, columns, row)
		want, theirErr := p.value(t, expression+" FROM "+table)
		if err != nil || theirErr != nil || !same(got, want) {
			t.Errorf("seed %d: %s: got %s, %v; want %s, %v\nof %s", n, expression, value.Show(got), err, value.Show(want), theirErr, table)
		}
	}
}
