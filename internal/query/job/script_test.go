package job

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/planner"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/badtuple"
)

const shop = `CREATE TABLE orders (id BIGINT, user STRING, amount DECIMAL(9, 2), tags ARRAY<STRING>, doc ANY, at TIMESTAMP(3), WATERMARK FOR at AS at) WITH ('connector' = 'kafka');
CREATE TABLE users (user STRING, since TIMESTAMP(3)) WITH ('connector' = 'kafka');
CREATE TABLE totals (user STRING, total DECIMAL) WITH ('connector' = 'postgres');
`

// mistakes have ^ at the place that the message has to name.
var mistakes = map[string]string{
	"SELECT ^usr FROM orders":                                                            "there is no column usr, did you mean user?",
	"SELECT o.^amont FROM orders o":                                                      "o has no column amont, did you mean amount?",
	"SELECT id FROM ^order":                                                              "a table is expected here",
	"SELECT id FROM ^ordres":                                                             "there is no table ordres, did you mean orders?",
	"SELECT id ^FORM orders":                                                             "did you mean FROM?",
	"SELECT id FROM orders o ^WHER id = 1":                                               "did you mean WHERE?",
	"SELECT id, ^FROM orders":                                                            "an expression is expected here",
	"SELECT ^user FROM orders JOIN users ON id = 1":                                      "user is ambiguous: write orders.user or users.user",
	"SELECT ^id, count(*) FROM orders GROUP BY user":                                     "id has to be in GROUP BY, or in an aggregate",
	"SELECT id FROM orders WHERE ^count(*) > 1":                                          "the aggregate COUNT is only allowed in SELECT and HAVING",
	"SELECT id FROM orders WHERE id ^= 'one'":                                            "'one' is not a number",
	"SELECT id FROM orders WHERE at ^> '2026-13-01'":                                     "'2026-13-01' is not a valid TIMESTAMP",
	"SELECT id FROM orders WHERE at ^> id":                                               "TIMESTAMP(3) can't be compared with BIGINT",
	"SELECT id FROM orders WHERE ^id":                                                    "WHERE: a boolean is expected, not BIGINT",
	"SELECT at ^+ 5 FROM orders":                                                         "a time is moved by an interval",
	"SELECT ^lowr(user) FROM orders":                                                     "the function LOWR is not supported, did you mean LOWER?",
	"SELECT ^substring(user) FROM orders":                                                "SUBSTRING: it takes 2 to 3 arguments, not 1",
	"SELECT ^date_format(at, '%Y') FROM orders":                                          "formats are Java's",
	"SELECT ^regexp_extract(user, '(a') FROM orders":                                     "missing closing )",
	"SELECT CAST(id AS ^BIGIN) FROM orders":                                              "the type BIGIN is not supported, did you mean BIGINT?",
	"SELECT count(*) FROM orders WINDOW ^10m":                                            "To aggregate by time, write FROM TUMBLE",
	"SELECT id FROM orders ^INTO large":                                                  "write INSERT INTO",
	"SELECT id FROM orders ORDER BY ^amount":                                             "ORDER BY without LIMIT is only supported by a time",
	"SELECT ntile(^0) OVER (ORDER BY at) FROM orders":                                    "NTILE takes a number above 0",
	"SELECT count(*) OVER (ORDER BY at RANGE ^1 PRECEDING) FROM orders":                  "the offset of RANGE is a number for a number",
	"SELECT array_agg(since) FROM (SELECT * FROM users ORDER BY ^since)":                 "ORDER BY without LIMIT",
	"SELECT * FROM (SELECT * FROM users ORDER BY ^since) LIMIT 1":                        "ORDER BY without LIMIT",
	"SELECT count(*) FROM users GROUP BY ^'since'":                                       "'since' is a string",
	"SELECT 1 FROM users ^ANTI JOIN users u USING (since)":                               "ANTI JOIN and SEMI JOIN are not supported",
	"SELECT count(*) FROM SESSION(users, ^since, INTERVAL '1' HOUR) GROUP BY window_end": "SESSION needs a time with a watermark, and since is none",
	"SELECT * FROM ^HOP(orders, at, INTERVAL '1' HOUR, INTERVAL '1' MINUTE)":             "HOP takes its slide and then its size",
	"SELECT * FROM ^HOP(orders, at, INTERVAL '1' SECOND, INTERVAL '1' DAY)":              "each row would be in 86400 windows",
	"SELECT count(*), ^PROCTIME() FROM orders":                                           "is not supported on rows that update",
	"SELECT grouping(^id) FROM orders GROUP BY ROLLUP(user)":                             "GROUPING takes columns of GROUP BY, and id is none",
	"SELECT ^grouping(id) FROM orders GROUP BY id":                                       "GROUPING is only allowed after a GROUP BY with ROLLUP",
	"SELECT 1 FROM orders GROUP BY ^CUBE(id, id, id, id, id, id, id, id, id)":            "at most 256 grouping sets",
	"SELECT ^current_watermark(since) FROM users":                                        "takes the column that WATERMARK FOR names",
	"SELECT ^date_format(at, 'YYYY-MM-dd') FROM orders":                                  "YYYY in the format",
	"CREATE TABLE t WITH ('connector' = 'print') LIKE ^order_s":                          "there is no table order_s, did you mean orders?",
	"INSERT INTO ^totals SELECT user, sum(amount) FROM orders GROUP BY user":             "totals needs a PRIMARY KEY",
	"INSERT INTO totals ^SELECT user FROM orders":                                        "the query has 1 columns, and 2 of totals are to be filled",
	"INSERT INTO totals SELECT user, ^at FROM orders":                                    "the column total of totals is DECIMAL, and the query has TIMESTAMP(3)",
	"CREATE VIEW v AS ^SELECT * FROM v; SELECT * FROM v":                                 "does a view name itself?",
	"SELECT ^‘a’":                      "strings are in straight quotes",
	"SET ^'pipeline.name' = 'shop'":    "the setting pipeline.name is not supported",
	"SET ^'parallelism.default' = '0'": "is a number of tasks from 1 to 1024",
}

func TestMistakesAreNamedAtTheirPlace(t *testing.T) { areRefused(t, mistakes) }

func areRefused(t *testing.T, mistakes map[string]string) {
	for marked, want := range mistakes {
		before, after, _ := strings.Cut(marked, "^")
		_, err := Compile(shop+before+after, InFile("shop.sql"))
		place := "shop.sql:4: error: column " + value.String(int64(len(before)+1)) + ","
		if err == nil || !strings.HasPrefix(err.Error(), place) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\n got: %v\nwant: %s ... %s", marked, err, place, want)
		}
	}
}

func TestInputBeyondTheLimitsIsRefused(t *testing.T) {
	doubling := "CREATE VIEW v0 AS SELECT 1 AS x;"
	for i := range int64(40) {
		doubling += "CREATE VIEW v" + value.String(i+1) + " AS SELECT x FROM v" + value.String(i) + " UNION ALL SELECT x FROM v" + value.String(i) + ";"
	}
	for text, want := range map[string]string{
		"SELECT " + strings.Repeat("(", 100_000):                                      "nested more than 500 levels",
		"SELECT 1" + strings.Repeat(" + 1", 100_000):                                  "the query is too large",
		"SELECT true" + strings.Repeat(" BETWEEN true AND true", 60):                  "the query is too large",
		doubling + "SELECT * FROM v40":                                                "the query is too large",
		"SELECT 1 WHERE 1 IN (" + strings.Repeat("2, ", 20_000) + "1); SELECT nobody": "there is no column nobody",
	} {
		if _, err := Compile(text, InFile("large.sql")); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.50s: got %.200v, want %s", text, err, want)
		}
	}
}

// FuzzScript checks that any text is planned or refused, and that any plan computes or refuses a row.
func FuzzScript(f *testing.F) {
	for marked := range mistakes {
		f.Add(strings.ReplaceAll(marked, "^", ""))
	}
	for _, step := range steps {
		f.Add(strings.ReplaceAll(step, "?", "(SELECT id AS k, doc AS v FROM orders)"))
	}
	for _, c := range timed {
		query, _, _ := strings.Cut(c.query, " => ")
		f.Add("CREATE VIEW a AS SELECT id, user AS k, amount AS v, at AS ts FROM orders; CREATE VIEW b AS SELECT * FROM a;" + query)
	}
	for _, list := range forms {
		for _, form := range list {
			form, _, _ = strings.Cut(form, " => ")
			f.Add("SELECT " + operand.ReplaceAllString(form, "doc") + ", " + operand.ReplaceAllString(form, "NULL") + " FROM orders")
		}
	}
	f.Fuzz(func(t *testing.T, text string) {
		if strings.Contains(text, "/dev") || strings.Contains(text, "/proc") {
			return // FROM would read them
		}
		compiled, err := Compile(shop+text, InFile("none/shop.sql"))
		if err != nil {
			return
		}
		for _, c := range compiled.Components {
			statements, is := c.Implementation.Options["sql"].([]string)
			if !is {
				continue
			}
			q := start(t, statements...)
			if len(q.plan.Stages) > 1 || slices.ContainsFunc(q.plan.Stages[0].Inputs, func(in planner.Input) bool { return in.Table.Name.Text != "orders" }) {
				continue
			}
			for i, doc := range []any{int64(1), "2026-03-02", nil, []any{int64(1)}, map[string]any{"a": true}, 0.5, false} {
				changes := []operator.Change{{Row: value.Row{int64(i % 3), "ann", "1.5", []any{"a", nil}, doc, int64(1772445600 + i)}, Sign: 1}}
				_, _, _ = q.flow.Push(0, changes, 0, operator.Beginning) // it may be a bad row
			}
			q.restart()
			q.flow.Advance(operator.End, 0, func([]operator.Change) {}, func(error) {})
		}
	})
}

func TestABadRowLeavesNoTrace(t *testing.T) {
	q := start(t, "CREATE TABLE t (k STRING, v INT)",
		"SELECT a.k, min(8 / (a.v + 2)) AS x, count(DISTINCT b.v) AS n FROM t a JOIN t b ON a.k = b.k AND a.v = b.v GROUP BY a.k")
	for _, c := range []struct{ v, err string }{
		{"2", ""}, {"-2", "division by zero"}, {"2.5", "column v: '2.5' is not a whole number"}, {"3000000000", "column v: 3000000000 is too large for INT"}, {"1", ""},
	} {
		if _, err := q.push("t", 1, operator.Beginning, "a", c.v); (err == nil) != (c.err == "") || err != nil && !strings.HasPrefix(err.Error(), c.err) {
			t.Errorf("%s: got %v, want %q", c.v, err, c.err)
		}
		q.restart()
	}
	q.expect("'a' | 2 | 2")
}

func TestAWindowThatCannotBeComputedIsReportedAlone(t *testing.T) {
	q := start(t, "CREATE TABLE t (k INT, ts TIMESTAMP, WATERMARK FOR ts AS ts)", "SELECT 6 / k FROM TUMBLE(t, ts, INTERVAL '1' HOUR) GROUP BY k, window_end")
	for k := range int64(3) {
		if _, err := q.push("t", 1, operator.Beginning, k, "2026-03-02 10:00:00"); err != nil {
			t.Fatal(err)
		}
	}
	q.advance(operator.End)
	if q.expect("6", "3"); len(q.lost) != 1 {
		t.Fatalf("lost: %v", q.lost)
	}
	row, _ := errors.AsType[*badtuple.Derived](q.lost[0])
	if got := fmt.Sprint(row.Fields, row.Values, row); got != "[k window_end] [0 2026-03-02T11:00:00Z] division by zero" {
		t.Errorf("the dead letter would have %s", got)
	}
}

func TestARowThatFailsAfterOverStaysInThePartition(t *testing.T) {
	for _, c := range []struct {
		query string
		want  []string
	}{
		{"SELECT v, 12 / lag(v) OVER (ORDER BY ts, n) FROM t", []string{"1 | NULL", "0 | 12", "3 | 6"}},
		{"SELECT v, 12 / lag(v) OVER (ORDER BY now) FROM t", []string{"1 | NULL", "0 | 12", "3 | 6"}},
		{"SELECT 12 / v, lead(v) OVER (ORDER BY ts, n) FROM t", []string{"12 | 0", "6 | 3", "4 | NULL"}},
		{"SELECT 12 / v, count(*) OVER (ORDER BY ts) FROM t", []string{"12 | 4", "6 | 4", "4 | 4"}},
		{"SELECT v, sum(12 / v) OVER (ORDER BY ts) FROM t", []string{"1 | 22", "2 | 22", "3 | 22"}},
	} {
		q := start(t, "CREATE TABLE t (n INT, v INT, ts TIMESTAMP, now AS PROCTIME(), WATERMARK FOR ts AS ts)", c.query)
		for n, v := range []int{1, 0, 2, 3} {
			if _, err := q.push("t", 1, operator.Beginning, n, v, "2026-03-02 10:00:00"); err != nil {
				t.Fatal(err)
			}
		}
		q.advance(operator.End)
		if q.expect(c.want...); len(q.lost) != 1 {
			t.Errorf("%s: lost: %v", c.query, q.lost)
		}
	}
}

func TestARowWithANullKeyIsRefusedByTheQuery(t *testing.T) {
	q := start(t, "CREATE TABLE t (k INT)", "CREATE TABLE counts (k STRING PRIMARY KEY, n INT NOT NULL)", "INSERT INTO counts SELECT k, count(*) FROM t GROUP BY k")
	for _, k := range []any{int64(1), nil, int64(1)} {
		q.add("t", k)
	}
	q.advance(operator.End)
	if len(q.lost) != 1 || !strings.Contains(q.lost[0].Error(), "the column k of counts is null") {
		t.Error(q.lost)
	}
	if q.expect("'1' | 2"); len(q.plan.Unbounded) != 1 {
		t.Errorf("the cast has hidden that the key is unique: %v", q.plan.Unbounded)
	}
}

func TestADeleteEndsAVersion(t *testing.T) {
	const columns = " (k STRING, v INT, ts TIMESTAMP, WATERMARK FOR ts AS ts"
	q := start(t, "CREATE TABLE t"+columns+")", "CREATE TABLE rates"+columns+", PRIMARY KEY (k)) WITH (changes = true)",
		"SELECT t.k, t.v, r.v FROM t LEFT JOIN rates FOR SYSTEM_TIME AS OF t.ts r ON t.k = r.k")
	second := func(n int64) any { return value.Timestamp(int64(value.ToTimestamp("2026-03-02")) + n*value.Second) }
	push := func(table string, sign int, row ...any) {
		if _, err := q.push(table, sign, operator.Beginning, row...); err != nil {
			t.Fatal(err)
		}
		q.restart()
	}
	push("rates", 1, "a", 10, second(1))
	push("rates", 1, "b", 20, second(3))
	push("rates", -1, "a", nil, nil) // just after 3
	push("rates", 1, "a", 11, second(5))
	push("rates", -1, "b", nil, second(7))
	push("rates", 1, "c", 30, second(8))
	push("rates", 0, nil, nil, nil)
	for _, row := range []value.Row{{"a", 0}, {"a", 3}, {"a", 4}, {"a", 8}, {"a", 9}, {"b", 6}, {"b", 7}, {"c", 8}, {"c", 9}} {
		push("t", 1, row[0], row[1], second(int64(row[1].(int))))
	}
	q.advance(int64(second(10).(value.Timestamp)))
	q.expect("'a' | 0 | NULL", "'a' | 3 | 10", "'a' | 4 | NULL", "'a' | 8 | 11", "'a' | 9 | NULL", "'b' | 6 | 20", "'b' | 7 | NULL", "'c' | 8 | 30", "'c' | 9 | NULL")
	if q.checkpoint(); len(q.stored) != 2 {
		t.Errorf("deleted keys have left state: %v", q.stored)
	}
}

func TestAFilterThatWouldBringBackOlderVersionsIsRefused(t *testing.T) {
	for condition, refused := range map[string]bool{"amount > 0": true, "user <> 'ann'": false} {
		_, err := Compile(shop+"SELECT 1 FROM orders o JOIN (SELECT * FROM (SELECT *, row_number() OVER (PARTITION BY user ORDER BY at DESC) AS n FROM orders) "+
			"WHERE n = 1 AND "+condition+") FOR SYSTEM_TIME AS OF o.at v ON v.user = o.user", InFile("shop.sql"))
		if refused != (err != nil) || refused && !strings.Contains(err.Error(), "belong in ON") {
			t.Errorf("%s: %v", condition, err)
		}
	}
}

func TestLeadEmitsARowAtTheEndOfItsTimeToLive(t *testing.T) {
	q := start(t, "SET 'table.exec.state.ttl' = '1 h'", "CREATE TABLE t (k STRING, v INT, ts AS CURRENT_TIMESTAMP, WATERMARK FOR ts AS ts)",
		"SELECT v, lead(v, 1, -1) OVER (PARTITION BY k ORDER BY ts) FROM t")
	for v := range 2 {
		if _, err := q.push("t", 1, operator.Beginning, "a", v); err != nil {
			t.Fatal(err)
		}
	}
	q.expect("0 | 1")
	q.now = 2 * value.Hour
	q.advance(operator.Beginning)
	q.expect("0 | 1", "1 | -1")
}

func TestARowIsLateIfAllOfItsWindowsHaveClosed(t *testing.T) {
	q := start(t, "CREATE TABLE t (ts TIMESTAMP, WATERMARK FOR ts AS ts)",
		"SELECT window_end, count(*) FROM HOP(t, ts, INTERVAL '1' HOUR, INTERVAL '2' HOUR) GROUP BY window_end")
	for at, want := range map[string]bool{"2026-03-02 09:59:59": true, "2026-03-02 10:00:00": false} {
		if late, err := q.push("t", 1, int64(value.ToTimestamp("2026-03-02 11:00:00")), at); late != want || err != nil {
			t.Errorf("%s: late: %t, %v", at, late, err)
		}
	}
	q.advance(operator.End)
	q.expect("'2026-03-02 12:00:00' | 1")
}

func TestStateEndsAfterItsTimeToLive(t *testing.T) {
	q := start(t, "SET 'table.exec.state.ttl' = '1 h'", "CREATE TABLE t (k STRING)", "SELECT DISTINCT k FROM t")
	q.plan.Key = nil // a forgotten key comes again
	for _, minute := range []int64{0, 50, 100, 170} {
		q.now = minute * value.Minute
		q.advance(operator.Beginning)
		if _, err := q.push("t", 1, operator.Beginning, "a"); err != nil {
			t.Fatal(err)
		}
	}
	q.expect("'a'", "'a'")
	q.now += 2 * value.Hour
	q.advance(operator.Beginning)
	if q.checkpoint(); len(q.stored) != 1 || q.plan.Unbounded != nil {
		t.Errorf("stored: %v, warnings: %v", q.stored, q.plan.Unbounded)
	}
}

func TestAViewLosesTheKeysThatItsQueryForgets(t *testing.T) {
	for query, hot := range map[string]string{
		"SELECT k, max(v) AS v FROM t GROUP BY k HAVING max(v) > 0":                                       "'hot' | 1",
		"SELECT DISTINCT k FROM t":                                                                        "'hot'",
		"SELECT k, n FROM (SELECT k, row_number() OVER (PARTITION BY k ORDER BY v) n FROM t) WHERE n < 2": "'hot' | 1",
	} {
		q := start(t, "SET 'table.exec.state.ttl' = '1 h'", "CREATE TABLE t (k STRING, v INT)", "CREATE MATERIALIZED VIEW m AS "+query)
		for _, key := range []string{"cold", "hot", "hot", "hot"} { // the result of hot never changes
			if _, err := q.push("t", 1, operator.Beginning, key, 1); err != nil {
				t.Fatal(err)
			}
			q.restart()
			q.now += 40 * value.Minute
			q.advance(operator.Beginning)
		}
		q.expect(hot)
		q.now += value.Hour
		q.advance(operator.Beginning)
		q.expect()
	}
}

func TestAViewWhoseRowsCannotExpireGetsAWarning(t *testing.T) {
	q := start(t, "SET 'table.exec.state.ttl' = '1 h'", "CREATE TABLE t (ts TIMESTAMP, WATERMARK FOR ts AS ts)",
		"CREATE MATERIALIZED VIEW m AS SELECT window_end, count(*) FROM TUMBLE(t, ts, INTERVAL '1' HOUR) GROUP BY window_end")
	if len(q.plan.Unbounded) != 1 {
		t.Errorf("warnings: %v", q.plan.Unbounded)
	}
}

func TestALookupWaitsForItsFile(t *testing.T) {
	q := start(t, "CREATE TABLE t (k INT, now AS PROCTIME())", "CREATE TABLE names (k INT, name STRING) WITH (bounded = true)",
		"SELECT t.k, name FROM t LEFT JOIN names FOR SYSTEM_TIME AS OF t.now ON t.k = names.k")
	for _, row := range []value.Row{{"t", int64(1)}, {"t", int64(2)}, {"names", int64(1), "one"}} {
		if _, err := q.push(row[0].(string), 1, operator.Beginning, row[1:]...); err != nil {
			t.Fatal(err)
		}
	}
	q.expect()
	q.advance(value.Hour)
	q.expect("1 | 'one'", "2 | NULL")
}

func TestUndeclaredValuesAreConvertedToCompareThem(t *testing.T) {
	q := start(t, "CREATE TABLE a (k ANY)", "CREATE TABLE b (k ANY)", "SELECT a.k, b.k / 2 FROM a JOIN b ON a.k = b.k")
	for _, row := range []value.Row{{"a", "7"}, {"a", "007"}, {"b", int64(7)}, {"b", "7"}} {
		if _, err := q.push(row[0].(string), 1, operator.Beginning, row[1]); err != nil {
			t.Fatal(err)
		}
	}
	q.expect("'7' | 3.5", "'007' | 3.5", "'7' | 3.5")
}

// testdata/state-1.json has a hash of the state of each query of timed and steps after the same rows, in the format 1. If this test fails, stored
// state would be misread: see spec/sql.md. UPDATE_STATE=1 only adds the queries that the file lacks.
func TestStoredStateKeepsItsMeaning(t *testing.T) {
	const file, columns = "testdata/state-1.json", " (id BIGINT, k BIGINT, v BIGINT, ts TIMESTAMP, WATERMARK FOR ts AS ts, PRIMARY KEY (k))"
	golden := map[string]string{}
	text, _ := os.ReadFile(file) // each query is reported
	_ = json.Unmarshal(text, &golden)
	var queries []string
	for _, c := range timed {
		query, _, _ := strings.Cut(c.query, " => ")
		queries = append(queries, query)
	}
	for _, step := range slices.Concat(steps, subqueries) {
		queries = append(queries, strings.ReplaceAll(step, "?", "(SELECT k, v FROM a)"))
	}
	queries = append(queries, "SELECT mode(v), approx_count_distinct(id), approx_percentile(id, 0.5), sum(ts - ts), count(*) / min(v) FROM a")
	for _, query := range queries {
		q := start(t, "CREATE TABLE a"+columns, "CREATE TABLE b"+columns, "CREATE TABLE versions"+columns, query)
		q.withoutDynamicFilters() // TestDynamicFiltersChangeNoResult reads these entries
		for id := range int64(9) {
			at := int64(value.ToTimestamp("2026-03-02")) + id*value.Second
			if _, err := q.push([]string{"a", "a", "b", "versions"}[id%4], 1, operator.Beginning, id, id%2, id%3, value.Timestamp(at)); err != nil {
				t.Fatal(err)
			}
			q.advance(at - 2*value.Second)
		}
		q.checkpoint()
		var stored []byte
		for _, key := range slices.Sorted(maps.Keys(q.stored)) {
			name := key
			table, _ := strconv.Atoi(key[:4])
			if hash := q.flow.Tables()[table].Hash(key[4:]); hash != 0 { // a waiting row's key ends with it, which a reader of format 1 ignores
				name = strings.TrimSuffix(key, string([]byte{byte(hash >> 8), byte(hash)}))
			}
			stored = append(value.Append(stored, name), q.stored[key]...)
		}
		if golden[query] == "" && os.Getenv("UPDATE_STATE") != "" {
			golden[query] = fmt.Sprintf("%x", sha256.Sum256(stored))
			text, _ = json.MarshalIndent(golden, "", "  ")
			if err := os.WriteFile(file, append(text, '\n'), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if golden[query] != fmt.Sprintf("%x", sha256.Sum256(stored)) {
			t.Errorf("the state of this query differs from that in %s:\n%s", file, query)
		}
	}
}

// Rows that are one gap apart share a session, whether or not the watermark has reached the second one before it comes.
func TestSessionsThatTouch(t *testing.T) {
	for _, watermark := range []int64{0, 5 * value.Second} {
		q := start(t, "CREATE TABLE t (ts TIMESTAMP, WATERMARK FOR ts AS ts)",
			"SELECT count(*) FROM SESSION(t, ts, INTERVAL '5' SECOND) GROUP BY window_start, window_end")
		for _, at := range []int64{0, 5 * value.Second} {
			if late, err := q.push("t", 1, operator.Beginning, value.At(at)); late || err != nil {
				t.Fatal(late, err)
			}
			q.advance(watermark)
		}
		q.advance(10 * value.Second)
		q.expect()
		q.advance(10*value.Second + value.Millisecond)
		q.expect("2")
	}
}

// A session that never ends must not fill the memory. A row that can't be computed neither counts nor joins two sessions.
func TestSessionsAggregateAsRowsArrive(t *testing.T) {
	q := start(t, "CREATE TABLE t (v BIGINT, ts TIMESTAMP, WATERMARK FOR ts AS ts)",
		"SELECT count(*), sum(6 / v) FROM SESSION(t, ts, INTERVAL '5' SECOND) GROUP BY window_start, window_end")
	push := func(v, second int64) error {
		_, err := q.push("t", 1, operator.Beginning, v, value.At(second*value.Second))
		return err
	}
	for second := range int64(100) {
		if err := errors.Join(push(3, second), push(2, 108)); err != nil {
			t.Fatal(err)
		}
		q.advance(second * value.Second)
	}
	if n := q.flow.Entries(); n > 4 {
		t.Errorf("two sessions have %d entries", n)
	}
	if push(0, 104) == nil {
		t.Error("a division by zero has passed")
	}
	q.advance(operator.End)
	q.expect("100 | 200", "100 | 300")
}

func TestJoinKeepsRowsWithTheSameChecksum(t *testing.T) {
	seen, twins := map[uint32]string{}, []string(nil)
	for r := rand.New(rand.NewPCG(1, 1)); twins == nil; {
		text := fmt.Sprintf("%x", r.Uint64())
		sum := crc32.Checksum(value.AppendRow(nil, value.Row{int64(1), text}), crc32.MakeTable(crc32.Castagnoli))
		if seen[sum] != "" {
			twins = []string{seen[sum], text}
		}
		seen[sum] = text
	}
	q := start(t, "CREATE TABLE a (k BIGINT, v STRING)", "CREATE TABLE b (k BIGINT)", "SELECT v FROM a JOIN b USING (k)")
	for _, row := range []int{0, 1, 1, 0, 1} {
		if _, err := q.push("a", 1, operator.Beginning, int64(1), twins[row]); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := q.push("b", 1, operator.Beginning, int64(1)); err != nil {
		t.Fatal(err)
	}
	q.expect(shown([]value.Row{{twins[0]}, {twins[0]}, {twins[1]}, {twins[1]}, {twins[1]}})...)
}
