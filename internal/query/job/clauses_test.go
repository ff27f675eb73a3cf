package job

import (
	"math/rand/v2"
	"testing"

	"github.com/gstorm/gstorm/internal/sql/operator"
)

func TestClausesThatWouldHaveNoEffectAreRefused(t *testing.T) {
	areRefused(t, map[string]string{
		"SELECT ^approx_percentile(0.5, 0.01) WITHIN GROUP (ORDER BY id) FROM orders":                               "takes no WITHIN GROUP",
		"SELECT ^approx_percentile(id, 0.9) WITHIN GROUP (ORDER BY id DESC) FROM orders":                            "takes no WITHIN GROUP",
		"SELECT ^median(0.5) WITHIN GROUP (ORDER BY id) FROM orders":                                                "write MEDIAN(x)",
		"SELECT listagg(user ORDER BY id) ^WITHIN GROUP (ORDER BY at) FROM orders":                                  "both ORDER BY and WITHIN GROUP",
		"SELECT lag(id IGNORE NULLS) ^RESPECT NULLS OVER (ORDER BY at) FROM orders":                                 "both IGNORE NULLS and RESPECT",
		"SELECT sum(id) OVER w FROM orders WINDOW w AS (), ^w AS (ORDER BY at)":                                     "defined twice",
		"CREATE TABLE t (a INT PRIMARY KEY, ^b INT PRIMARY KEY)":                                                    "PRIMARY KEY (a, b)",
		"INSERT INTO totals (user, ^user) SELECT user, user FROM orders":                                            "twice",
		"SELECT now(^'Europe/Berlin')":                                                                              "AT TIME ZONE",
		"SELECT current_date(^'Asia/Tokyo')":                                                                        "AT TIME ZONE",
		"SELECT * FROM ^orders FOR SYSTEM_TIME AS OF TIMESTAMP '2026-01-01'":                                        "right side of a join",
		"SELECT * FROM (orders JOIN users ON true) AS j (^a)":                                                       "takes no names",
		"SELECT * FROM ^generate_series(1, 3) FILTER (WHERE false)":                                                 "no aggregate",
		"SELECT count(*) FROM orders GROUP BY ^ROW(user) FILTER (WHERE false)":                                      "no aggregate",
		"SELECT 1 FROM orders GROUP BY ^TUMBLE(at, INTERVAL '1' DAY) FILTER (WHERE false)":                          "no aggregate",
		"SELECT ^TUMBLE_END(at, INTERVAL '1' HOUR) FROM orders GROUP BY TUMBLE(at, INTERVAL '1' DAY)":               "another window",
		"SELECT * FROM orders MATCH_RECOGNIZE (ORDER BY at MEASURES ^LAST(A.id) IGNORE NULLS AS x PATTERN (A))":     "no aggregate",
		"SELECT * FROM orders MATCH_RECOGNIZE (ORDER BY at MEASURES MATCH_ROWTIME(^id) AS x PATTERN (A))":           "only the time",
		"SELECT * FROM orders MATCH_RECOGNIZE (ORDER BY at MEASURES CLASSIFIER(^A) AS x PATTERN (A))":               "no arguments",
		"SELECT * FROM orders MATCH_RECOGNIZE (ORDER BY at MEASURES ^array_agg(id) RESPECT NULLS AS x PATTERN (A))": "skip nulls",
	})
}

func TestInsertNamesTheColumnsOfATableWithoutAny(t *testing.T) {
	q := start(t, "CREATE TABLE t (x INT)", "CREATE TABLE target", "INSERT INTO target (z) SELECT x FROM t")
	if got := q.plan.Columns[0].Name; got != "z" {
		t.Errorf("the column is %s", got)
	}
}

func TestAComputedColumnCanBeNotNull(t *testing.T) {
	q := start(t, "CREATE TABLE t (x INT, y AS (x + 1) NOT NULL)", "SELECT y FROM t")
	q.add("t", int64(1))
	if _, err := q.push("t", 1, operator.Beginning, nil); err == nil {
		t.Error("a null has passed")
	}
	q.expect("2")
}

func TestTheClockHasItsPrecision(t *testing.T) {
	q := start(t, "CREATE TABLE t (x INT)", "SELECT extract(epoch FROM current_timestamp(0)), extract(epoch FROM now(3)) FROM t")
	q.now = 1_250_000
	q.add("t", nil)
	q.expect("1 | 1.25")
}

func TestIfNotExistsKeepsAFunction(t *testing.T) {
	p, err := replan([]string{"CREATE FUNCTION f AS 'a.py:f'", "CREATE FUNCTION IF NOT EXISTS f AS 'b.py:f'", "SELECT f(1)"})
	if err != nil || p.Stages[0].Call.Source.Text != "a.py:f" {
		t.Errorf("the function was replaced: %v", err)
	}
}

func TestGroupingSetsTellEqualColumnsApart(t *testing.T) {
	t.Parallel()
	const from = " FROM (SELECT v AS x, v AS y, k + 1 AS p, k + 1 AS q FROM changing) t GROUP BY "
	duck := startDuck(t)
	for i, query := range []string{
		"SELECT x, y, count(*), sum(y)" + from + "ROLLUP (x, y)",
		"SELECT p + 1, q + 1, grouping(p, q)" + from + "CUBE (t.p, q) HAVING q IS NULL OR p > 1",
		"SELECT x, y, count(*)" + from + "y, ROLLUP (x)",
		"SELECT p % 2 AS m, q % 2 AS n, count(*)" + from + "GROUPING SETS ((m), (n))",
		"SELECT x, y, p, count(*)" + from + "x, y, ROLLUP (p)",
		"SELECT p, q, count(q) OVER (PARTITION BY p), count(p) OVER (PARTITION BY p)" + from + "ROLLUP (p, q)",
		"SELECT m, n, count(*) FROM (SELECT count(*) AS m, count(*) AS n FROM a GROUP BY k) GROUP BY ROLLUP (m, n)",
	} {
		equalAfterEveryRow(t, duck, rand.New(rand.NewPCG(uint64(i), 2)), query, "BIGINT")
	}
}
