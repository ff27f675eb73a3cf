package job

import (
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/internal/testkit/cases"
	"github.com/gstorm/gstorm/internal/testkit/seed"
)

// subqueries are more steps.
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
	},
	"<op>":    {"=", "<>", "<", "<=", ">", ">="},
	"<value>": {"(<row>)", "(<row>)", "(SELECT sum(u) FROM (<rows>) w (u))"},
	"<row>": {
		"SELECT <aggregate> <from>", "SELECT <aggregate> <from> HAVING count(*) <> 1", "SELECT <item> <from> ORDER BY 1 DESC LIMIT 1",
		"SELECT <aggregate> <from> GROUP BY y.v ORDER BY 1 LIMIT 1",
	},
	"<rows>": {
		"<row>", "<row>", "SELECT <item> <from>", "SELECT <item> <from>", "SELECT DISTINCT <item> <from>", "SELECT <item> <from> ORDER BY 1 LIMIT 2",
		"SELECT <aggregate> <from> GROUP BY y.v % 2 HAVING count(*) < 3", "SELECT <item> <from> UNION SELECT x.k",
		"SELECT k FROM ? UNION ALL SELECT <aggregate> <from>", "SELECT unnest(ARRAY[y.v, y.k]) <from>",
	},
	"<item>":      {"y.v", "y.v", "coalesce(y.v, 2)", "y.v + x.k", "1"},
	"<aggregate>": {"count(*)", "count(DISTINCT y.v) + x.v", "max(y.v)", "sum(y.v * x.k)", "coalesce(min(y.v) FILTER (WHERE y.v > 0), 3)"},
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

func TestSubqueriesEqualDuckDBAfterEveryRow(t *testing.T) {
	t.Parallel()
	duck, listed := startDuck(t), slices.Concat(subqueries, rarer)
	for seed := range seed.Range(cases.Of(100 * *seeds)) {
		r, query := rand.New(rand.NewPCG(uint64(seed), 21)), "<query>"
		if seed%4 == 0 {
			query = listed[seed/4%len(listed)]
		}
		t.Run("", func(t *testing.T) { equalAfterEveryRow(t, duck, r, derive(r, query), pick(r, "BIGINT", "ANY")) })
	}
}

func TestSubqueriesInSeveralTasks(t *testing.T) {
	t.Parallel()
	for seed := range seed.Range(cases.Of(30 * *seeds)) {
		r := rand.New(rand.NewPCG(uint64(seed), 22))
		query, _, _ := strings.Cut(derive(r, pick(r, "<query>", "<query>", pick(r, rarer...))), " => ")
		sameAsOneTask(t, r, draftOf(narrow+query), checkpoint{}, 5, false)
	}
}
