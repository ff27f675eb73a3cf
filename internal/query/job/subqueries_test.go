package job

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/planner"
	"github.com/gstorm/gstorm/internal/testkit/cases"
	"github.com/gstorm/gstorm/internal/testkit/seed"
)

// subqueries are like steps.
var subqueries = []string{
	"SELECT k, (SELECT count(*) + 1 FROM ? y WHERE y.k = x.v) * (SELECT count(*) + 1 FROM ? y WHERE y.v = x.k) AS v FROM ? x",
	"SELECT * FROM ? x WHERE v >= (SELECT avg(v) FROM ? y WHERE y.k = x.k)",
	"SELECT k, (SELECT count(*) FROM ? y WHERE y.v < x.v OR x.v IS NULL) AS v FROM ? x",
	"SELECT k, (SELECT y.v FROM ? y WHERE y.k = x.k ORDER BY y.v DESC LIMIT 1) AS v FROM ? x",
	"SELECT k, (SELECT y.v FROM ? y WHERE y.k > x.k ORDER BY y.k, y.v LIMIT 1) AS v FROM ? x",
	"SELECT k, count(*) AS v FROM ? x GROUP BY k HAVING count(*) > (SELECT count(v) FROM ? y WHERE y.v = x.k)",
	"SELECT * FROM ? x WHERE k = 1 OR v NOT IN (SELECT y.v FROM ? y WHERE y.k = x.k)",
	"SELECT k, CASE WHEN EXISTS (SELECT 1 FROM ? y WHERE y.k = x.v) THEN v ELSE 3 END AS v FROM ? x",
	"SELECT x.k, z.n AS v FROM ? x, LATERAL (SELECT count(*) AS n FROM ? y WHERE y.k = x.k) z",
	"SELECT x.k, z.n AS v FROM ? x LEFT JOIN LATERAL (SELECT count(*) AS n FROM ? y WHERE y.k <= x.k GROUP BY y.v HAVING count(*) < 3) z ON true",
	"SELECT * FROM ? x NATURAL JOIN ? y",
	"SELECT unnest(ARRAY[k, v]) AS k, unnest(ARRAY[v]) AS v FROM ? x",
}

// rarer are queries like steps that are not combined with others. After " => " is how DuckDB has them if that differs.
var rarer = []string{
	"SELECT * FROM ? x NATURAL FULL JOIN (SELECT k, v AS w FROM ?) y NATURAL LEFT JOIN ? z",
	"SELECT x.v, y.v, z.v FROM ? x, ? y, ? z WHERE x.k = z.k AND y.k = z.v",
	"SELECT x.v, y.v FROM ? x, ? y WHERE x.k = y.k AND x.v = 1 OR y.k = x.k AND y.v = 2",
	"SELECT x.v, y.v FROM ? x JOIN ? y ON x.k = y.k AND EXISTS (SELECT 1 FROM ? z WHERE z.k = x.v AND z.v = y.v)",
	"SELECT x.v, y.v FROM a x LEFT JOIN b y ON x.k = y.k AND y.v = (SELECT max(v) FROM b z WHERE z.k = x.k)" +
		" => SELECT x.v, y.v FROM a x LEFT JOIN (FROM b QUALIFY v = max(v) OVER (PARTITION BY k)) y ON x.k = y.k",
	"SELECT k, (SELECT count(*) FROM ? y WHERE y.v < max(x.v)) FROM ? x GROUP BY k",
	"SELECT k, (SELECT count(*) FROM ? y WHERE y.v = x.k), count(*) FROM ? x GROUP BY ROLLUP (k)",
	"SELECT (SELECT max(v) FROM ? y WHERE y.k < x.k) AS m, sum((SELECT count(*) FROM ? y WHERE y.k = x.v)) FROM ? x GROUP BY 1",
	"SELECT k, (SELECT v + k), (SELECT v WHERE k > 1), (SELECT max(u) FROM (VALUES (k), (v)) t (u)) FROM ? x",
	"SELECT k, (SELECT y.v FROM changing y WHERE y.k = x.k), (SELECT v FROM changing WHERE k = 1) FROM ? x",
	"SELECT * FROM a x WHERE (k, v) IN (SELECT v, k FROM b) => FROM a x WHERE EXISTS (FROM b WHERE v = x.k AND k = x.v)",
	"SELECT * FROM a x WHERE (k, v) NOT IN (SELECT v, k FROM b) => FROM a x WHERE NOT EXISTS (FROM b WHERE (v = x.k AND k = x.v) IS NOT FALSE)",
	"SELECT k, (k, v) IN (SELECT v, k FROM b) FROM a x => SELECT k, true IN (SELECT v = x.k AND k = x.v FROM b) FROM a x",
	"SELECT k, n FROM ? x, generate_series(x.k, x.v) g (n)",
	"SELECT n, count(v) FROM ? x RIGHT JOIN generate_series(4, 0, -2) g (n) ON k = n GROUP BY n",
	"SELECT k, generate_series(1, v) FROM changing => SELECT k, unnest(generate_series(1, v)) FROM changing",
	"SELECT unnest(ARRAY[k, v]) AS u, count(*) FROM changing GROUP BY 1 => SELECT u, count(*) FROM changing, unnest([k, v]) t (u) GROUP BY 1",
	"SELECT DISTINCT unnest(array_agg(k)) FROM changing GROUP BY v",
}

// grammar makes queries with subqueries, in which x is the outer table.
var grammar = map[string][]string{
	"<query>": {
		"SELECT k, <value> FROM ? x", "SELECT <value>, <test> FROM ? x", "SELECT v, <test> FROM ? x", "SELECT * FROM ? x WHERE <test>",
		"SELECT k FROM ? x WHERE NOT (<test>) OR k = 2", "SELECT k, v, count(*) FROM ? x GROUP BY k, v HAVING <test>",
		"SELECT x.k, z.u FROM ? x, LATERAL (<rows>) z (u) WHERE z.u IS DISTINCT FROM x.v",
		"SELECT x.k, z.u FROM ? x LEFT JOIN LATERAL (<rows>) z (u) ON true",
	},
	"<test>": {
		"EXISTS (<rows>)", "NOT EXISTS (<rows>)", "x.v IN (<rows>)", "x.v NOT IN (<rows>)", "x.k <op> <value>", "2 IN (<rows>)",
		"x.v <op> ANY (<rows>)", "x.v <op> ALL (<rows>)",
	},
	"<op>":    {"=", "<>", "<", "<=", ">", ">="},
	"<value>": {"(<row>)", "(<row>)", "(SELECT sum(u) FROM (<rows>) w (u))"},
	"<row>": {
		"SELECT <aggregate> <from>", "SELECT <aggregate> <from> HAVING count(*) <> 1", "SELECT <item> <from> ORDER BY 1 DESC LIMIT 1",
		"SELECT <aggregate> <from> GROUP BY y.v ORDER BY 1 LIMIT 1", "SELECT <item> <from> ORDER BY 1 LIMIT 1 OFFSET 1",
	},
	"<rows>": {
		"<row>", "<row>", "SELECT <item> <from>", "SELECT <item> <from>", "SELECT DISTINCT <item> <from>", "SELECT <item> <from> ORDER BY 1 LIMIT 2",
		"SELECT <aggregate> <from> GROUP BY y.v % 2 HAVING count(*) < 3", "SELECT <item> <from> UNION SELECT x.k",
		"SELECT k FROM ? UNION ALL SELECT <aggregate> <from>", "SELECT unnest(ARRAY[y.v, y.k]) <from>",
		"SELECT rank() OVER (ORDER BY y.v) + count(*) OVER (PARTITION BY y.k) <from>", "SELECT DISTINCT ON (y.k) y.v <from> ORDER BY y.k, y.v",
		"SELECT y.v <from> QUALIFY row_number() OVER (ORDER BY y.v) = 2",
	},
	"<item>":      {"y.v", "y.v", "coalesce(y.v, 2)", "y.v + x.k", "1"},
	"<aggregate>": {"count(*)", "median(y.v)", "count(DISTINCT y.v) + x.v", "max(y.v)", "sum(y.v * x.k)", "coalesce(min(y.v) FILTER (WHERE y.v > 0), 3)"},
	"<from>": {
		"FROM ? y WHERE <where>", "FROM ? y WHERE <where>", "FROM ? y WHERE <where> AND <where>", "FROM ? y, ? o WHERE y.v = o.k AND <where>",
		"FROM ? y JOIN ? o ON o.k = x.v AND o.v = y.k", "FROM (SELECT * FROM ? y WHERE <where>) y LEFT JOIN ? o ON o.k = y.v",
		"FROM unnest(ARRAY[x.k, x.v]) t (n) JOIN ? y ON y.k = n",
	},
	"<where>": {
		"y.k = x.k", "y.k = x.k", "x.v + 1 = y.k", "y.v <op> x.v", "y.k IS NOT DISTINCT FROM x.k", "y.v > 0", "x.v > 0",
		"EXISTS (SELECT 1 FROM ? i WHERE i.k = y.v AND i.v <op> x.k)", "y.v <op> (SELECT count(*) FROM ? i WHERE i.k = y.k)",
		"y.k = (SELECT min(i.v) FROM ? i WHERE i.k <op> x.v)",
	},
	"?": {"a", "b", "changing"},
}

var symbols = regexp.MustCompile(`<[a-z]+>|\?`)

func derive(r *rand.Rand, text string) string {
	return symbols.ReplaceAllStringFunc(text, func(symbol string) string { return derive(r, pick(r, grammar[symbol]...)) })
}

// subqueryCase returns a query, which may have " => " as those of rarer.
func subqueryCase(r *rand.Rand, n int) string {
	switch n % 5 {
	case 0:
		return derive(r, rarer[n/5%len(rarer)])
	case 1:
		nested := func(string) string { return pick(r, "?", "("+pick(r, subqueries...)+")") }
		return derive(r, symbols.ReplaceAllStringFunc(subqueries[n/5%len(subqueries)], nested))
	}
	return derive(r, "<query>")
}

// DuckDB 2.0.1 is wrong for about one such query in a thousand, as for a correlated sum over a left join with an empty table. So the seed
// chooses among cases for which it is right. After a change of the grammar, -seeds 10 checks them all.
func TestSubqueriesEqualDuckDBAfterEveryRow(t *testing.T) {
	t.Parallel()
	const checked = 500
	duck, first := startDuck(t), seed.Rand(21).IntN(checked)
	for i := range cases.Of(50 * *seeds) {
		n := (first + i) % max(checked, 50**seeds)
		r := rand.New(rand.NewPCG(uint64(n), 21))
		t.Run(fmt.Sprint(n), func(t *testing.T) { equalAfterEveryRow(t, duck, r, subqueryCase(r, n), pick(r, "BIGINT", "ANY")) })
	}
}

func TestSubqueriesInSeveralTasks(t *testing.T) {
	t.Parallel()
	for seed := range seed.Range(cases.Of(20 * *seeds)) {
		r := rand.New(rand.NewPCG(uint64(seed), 22))
		query, _, _ := strings.Cut(subqueryCase(r, seed), " => ")
		sameAsOneTask(t, r, draftOf(narrow+query), checkpoint{}, 5, false)
	}
}

func TestEditsOfSubqueriesAreRefusedOrGiveTheNewResult(t *testing.T) {
	t.Parallel()
	for seed := range seed.Range(cases.Of(2 * len(subqueries) * *seeds)) {
		r := rand.New(rand.NewPCG(uint64(seed), 24))
		d := draftOf(derive(r, strings.ReplaceAll(subqueries[seed%len(subqueries)], "?", "(SELECT k, v FROM ?)")))
		continues(t, uint64(seed), nil, d, d.edited(r))
	}
	const count = "(SELECT count(*) FROM b WHERE b.v < x.v) FROM a x"
	continues(t, 1, nil, draftOf("SELECT k, "+count), draftOf("SELECT "+count))
	continues(t, 1, nil, draftOf("SELECT "+count), draftOf("SELECT k, "+count))
}

func TestASubqueryIsAnErrorWhileItHasTwoRows(t *testing.T) {
	for _, correlation := range []string{"c.v = a.k", "c.v - a.k = 0"} {
		q := start(t, "CREATE TABLE a (k BIGINT, v BIGINT)", "CREATE TABLE c (k BIGINT PRIMARY KEY, v BIGINT) WITH (changes = true)",
			"SELECT v, CASE WHEN v > 0 THEN (SELECT c.k FROM c WHERE "+correlation+") ELSE 0 END FROM a")
		q.add("a", 1, 0)
		q.add("a", 1, 1)
		q.add("c", 7, 1)
		q.expect("0 | 0", "1 | 7")
		q.add("c", 8, 1)
		q.expect("0 | 0")
		q.advance(operator.End)
		if len(q.lost) != 1 || !strings.Contains(q.lost[0].Error(), "more than one row") {
			t.Errorf("%s: the errors are %v", correlation, q.lost)
		}
		q.add("c", 7, 2)
		q.expect("0 | 0", "1 | 8")
	}
}

func TestUntypedKeysOfASubqueryAreComparedAsElsewhere(t *testing.T) {
	q := start(t, "CREATE TABLE a (k ANY)", "CREATE TABLE b (k ANY)", "SELECT k, (SELECT count(*) FROM b WHERE b.k = a.k) FROM a")
	for _, k := range []any{"1", "01", "01", "2", 3, "x"} {
		q.add("b", k)
	}
	for _, k := range []any{"01", "001", 2, "3.0", "x", 1} {
		q.add("a", k)
	}
	q.advance(operator.End)
	q.expect("'01' | 2", "'001' | 0", "2 | 1", "'3.0' | 1", "'x' | 1")
	if len(q.lost) != 1 || !strings.Contains(q.lost[0].Error(), "cast both sides") {
		t.Errorf("the errors are %v", q.lost)
	}
}

func TestQueriesOfConstants(t *testing.T) {
	chain := func(ops ...string) string {
		text := "SELECT 0 AS n"
		for i := 1; i < 1000; i++ {
			text += fmt.Sprint(" ", ops[i%len(ops)], " SELECT ", i%600)
		}
		return "SELECT count(*) FROM (" + text + ")"
	}
	for query, want := range map[string]string{
		chain("UNION ALL"):          "1000",
		chain("UNION"):              "600",
		chain("UNION", "UNION ALL"): "601",
		"SELECT 1 IN (1, (SELECT 2)), 3 IN ((SELECT 2), 3)":                                         "true | true",
		"SELECT count(*), max(g) FROM generate_series(9223372036854775806, 9223372036854775807) g":  "2 | 9223372036854775807",
		"SELECT sum(generate_series) FROM generate_series(0, 1, 0.2)":                               "3",
		"SELECT count(*) FROM generate_series(1, NULL)":                                             "0",
		"SELECT max(day(d)) FROM generate_series(DATE '2026-01-30', '2026-02-02', '1 day') d":       "31",
		"SELECT sum(day(d)) FROM generate_series('2026-01-31', '2026-03-31', INTERVAL '1' MONTH) d": "87",
		"SELECT sum(n * i) FROM generate_series((SELECT 5), 6) WITH ORDINALITY g (n, i)":            "17",
		"SELECT sum(n) FROM (SELECT generate_series(1, generate_series(1, 3)) AS n)":                "10",
		"SELECT count(*) FROM ((SELECT 1) a CROSS JOIN (SELECT 2) b)":                               "1",
	} {
		q := start(t, query)
		q.advance(operator.End)
		q.expect(want)
	}
}

func TestWrongSubqueriesAndSeriesAreRefused(t *testing.T) {
	for query, want := range map[string]string{
		"SELECT (SELECT user, since FROM users) FROM orders":                           "2 columns instead of one",
		"SELECT (id, user) IN (SELECT 1, 2, 3) FROM orders":                            "3 columns instead of 2",
		"SELECT (SELECT sum(amount) FROM users) FROM orders":                           "an aggregate of only outer columns",
		"SELECT (SELECT max(o.amont) FROM users) FROM orders o":                        "did you mean amount?",
		"SELECT (SELECT count(*) FROM users WHERE since < at) FROM orders GROUP BY id": "at has to be in GROUP BY",
		"SELECT (SELECT count(*) FROM users WHERE since = at) FROM orders GROUP BY id": "at has to be in GROUP BY",
		"SELECT (SELECT o.user EXCEPT SELECT user FROM users) FROM orders o":           "EXCEPT is not supported in a correlated subquery",
		"SELECT id FROM orders WHERE unnest(tags) = 'a'":                               "only allowed in FROM, and in SELECT",
		"SELECT coalesce(unnest(tags), 'a') FROM orders":                               "not allowed in COALESCE",
		"SELECT * FROM generate_series(1, 2, 0)":                                       "step of GENERATE_SERIES is zero",
		"SELECT * FROM generate_series(1, 10000000000)":                                "more than 1000000 values",
		"SELECT * FROM generate_series(DATE '2026-01-01', DATE '2026-02-01')":          "needs a step",
		"SELECT 1" + strings.Repeat(" UNION SELECT 1", 10_000):                         "at most 10000 queries",
	} {
		if _, err := Compile(shop+query, InFile("shop.sql")); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.100s\n got: %v\nwant: %s", query, err, want)
		}
	}
}

// Releases have stored such state in format 1.
func TestStateOfACrossProductKeepsTheWrittenOrder(t *testing.T) {
	const table = " (k BIGINT, v BIGINT) WITH ('connector' = 'kafka');"
	compiled, err := Compile("CREATE TABLE a"+table+"CREATE TABLE b"+table+"CREATE TABLE c"+table+
		"SELECT a.v, b.v FROM a, b, c WHERE a.k = c.k AND b.k = c.v", InFile("joins.sql"))
	if err != nil {
		t.Fatal(err)
	}
	v := Describe((&compiler{Job: compiled}).component("query_1").Implementation.Options)
	old, fresh := start(t, v.Former.Statements...), start(t, v.Statements...)
	sameTable := func(a, b planner.Input) bool { return a.Table.Name.Text == b.Table.Name.Text }
	if old.plan.Products != 1 || fresh.plan.Products != 0 || !slices.EqualFunc(old.plan.Stages[0].Inputs, fresh.plan.Stages[0].Inputs, sameTable) {
		t.Fatalf("the plans are\n%s\n%s", old.plan.Explain(), fresh.plan.Explain())
	}
	old.add("a", 1, 10)
	old.add("b", 2, 20)
	k := &keeper{query: &query{plan: fresh.plan, flow: fresh.flow}, former: v.Former.Statements}
	err = (&keeper{query: &query{flow: old.flow}, format: firstFormat}).SaveState(func(key string, stored json.RawMessage) {
		if u, err := NewUpgrade(v, v, key, false), k.RestoreState(key, stored); err != nil || u.Changes != nil {
			t.Fatal(err, u.Changes)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	fresh.plan, fresh.flow = k.plan, k.flow
	fresh.add("c", 1, 2)
	fresh.expect("10 | 20")
}

// A subquery is grouped by the whole outer row, and its result has that row's key. So the former row has to go before the new one comes.
func TestNetChangesOfSubqueriesKeepTheOuterKey(t *testing.T) {
	t.Parallel()
	for seed := range seed.Range(cases.Of(60 * *seeds)) {
		r, id := rand.New(rand.NewPCG(uint64(seed), 25)), int64(0)
		d := draftOf(derive(r, "SELECT k, <value> FROM changing x"))
		each := &hosted{T: t, draft: d, state: checkpoint{}}
		net := &hosted{T: t, draft: d, state: checkpoint{}, pace: &operator.Pace{Nets: true}, deferral: &operator.Deferral{}}
		each.rescale(1)
		net.rescale(pick(r, 1, 3))
		for range 6 {
			tuples := each.randomTuples(r, &id, 1+r.IntN(6))
			for _, h := range []*hosted{each, net} {
				h.push(tuples, 1)
				h.advance(1, func() {})
			}
			if want, got := each.table(), net.table(); !maps.Equal(want, got) {
				t.Fatalf("%s with %d tasks\n got: %v\nwant: %v", d.query, len(net.tasks), got, want)
			}
		}
	}
}

// table returns the second column of the results by the first, as a sink with that key keeps it.
func (h *hosted) table() map[string]string {
	rows := map[string]string{}
	for _, change := range h.results {
		cells := strings.Fields(strings.Trim(change, "[]"))
		if rows[cells[0]] = cells[1]; cells[2] == "delete" {
			delete(rows, cells[0])
		}
	}
	return rows
}
