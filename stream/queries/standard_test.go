package queries_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/service/standing"
	"github.com/gstorm/gstorm/internal/testkit/duckdb"
	"github.com/gstorm/gstorm/internal/testkit/seed"
)

// startDuck returns a function that has DuckDB run statements, and returns the first column of the last one.
func startDuck(t *testing.T) func(statements ...string) []string {
	database := duckdb.Start(t)
	return func(statements ...string) (column []string) {
		rows, err := database(statements...)
		if err != nil {
			t.Fatalf("%v in %s", err, statements[len(statements)-1])
		}
		for _, row := range rows {
			column = append(column, fmt.Sprint(row[0]))
		}
		return column
	}
}

const bucketed = "(SELECT *, time_bucket(INTERVAL 10 SECOND, \"at\") AS window_end FROM orders)"

// standardQueries have DuckDB's spelling after =>, if it differs. U stands for a user.
var standardQueries = []string{
	"SELECT id FROM orders WHERE user = U AND amount > 3",
	"SELECT id FROM orders WHERE user IN (U, 'eve') AND 2 = amount",
	"SELECT id FROM orders WHERE amount IN ('2', '3') OR user = U",
	"SELECT id FROM orders WHERE amount IN ('2', '3')",
	"SELECT id FROM orders WHERE user = U UNION ALL SELECT id FROM orders WHERE amount = 1",
	"SELECT count(*) AS n, sum(amount) AS s FROM orders WHERE user = U",
	"SELECT n, count(*) AS users FROM (SELECT user, count(*) AS n FROM orders WHERE amount IN (1, 2) GROUP BY user) GROUP BY n",
	"SELECT id, amount FROM orders WHERE user = U ORDER BY amount DESC, id LIMIT 3",
	"SELECT id FROM (SELECT id, user FROM orders ORDER BY id DESC LIMIT 9) WHERE user = U",
	"WITH orders AS (SELECT id, 'ann' AS user FROM refunds) SELECT id FROM orders WHERE user = U",
	"SELECT o.id, r.id AS other FROM orders o LEFT JOIN refunds r ON r.amount = o.amount WHERE o.user = U AND o.amount = 1",
	"SELECT o.id, r.id AS other FROM orders o FULL JOIN refunds r ON r.amount = o.amount AND o.id < 30 WHERE r.user = U",
	"SELECT a.id, b.id AS other FROM orders a JOIN orders b ON a.amount = b.amount WHERE a.user = U AND b.user = 'eve'",
	"SELECT id FROM orders WHERE user = U AND amount IN (SELECT amount FROM orders WHERE id = 7)",
	`SELECT o.id, r.id AS other FROM orders o LEFT JOIN refunds r ON r.user = o.user AND r."at" BETWEEN o."at" AND o."at" + INTERVAL '4' SECOND WHERE o.user = U`,
	`SELECT id, sum(amount) OVER (PARTITION BY user ORDER BY "at" RANGE BETWEEN INTERVAL '9' SECOND PRECEDING AND CURRENT ROW) AS s FROM orders WHERE user = U`,
	"SELECT count(*) AS n, max(id) AS last FROM TUMBLE(orders, at, INTERVAL '10' SECOND) WHERE user = U GROUP BY window_start, window_end" +
		" => SELECT count(*) AS n, max(id) AS last FROM " + bucketed + " WHERE user = U GROUP BY window_end",
	"SELECT id FROM TUMBLE(orders, at, INTERVAL '10' SECOND) w WHERE w.user = U QUALIFY row_number() OVER (PARTITION BY window_end ORDER BY id) <= 2" +
		" => SELECT id FROM " + bucketed + " WHERE user = U QUALIFY row_number() OVER (PARTITION BY window_end ORDER BY id) <= 2",
	"SELECT count(*) AS n, min(id) AS first FROM SESSION(TABLE orders, DESCRIPTOR(at), INTERVAL '2' SECOND) WHERE user = U GROUP BY window_start, window_end" +
		` => SELECT count(*) AS n, min(id) AS first FROM (SELECT *, sum(opens) OVER (ORDER BY "at") AS s FROM (SELECT *,` +
		` coalesce("at" - lag("at") OVER (ORDER BY "at") > INTERVAL 2 SECOND, true)::INT AS opens FROM orders)) WHERE user = U GROUP BY s`,
	"SELECT one, two FROM (SELECT * FROM orders WHERE user = U) MATCH_RECOGNIZE (ORDER BY at, id MEASURES A.id AS one, B.id AS two AFTER MATCH SKIP TO NEXT ROW" +
		" PATTERN (A B) WITHIN INTERVAL '6' SECOND DEFINE B AS B.amount > A.amount)" +
		` => SELECT id AS one, lead(id) OVER w AS two FROM orders WHERE user = U WINDOW w AS (ORDER BY "at", id)` +
		` QUALIFY lead(amount) OVER w > amount AND lead("at") OVER w < "at" + INTERVAL 6 SECOND`,
}

// TestStandardQueriesAgreeWithDuckDB runs all of them together, with nulls, disorder, and restarts from checkpoints. A query gets only the
// tuples and watermarks that it needs, so this also shows that it misses none: all results are there before the end.
func TestStandardQueriesAgreeWithDuckDB(t *testing.T) {
	duck := startDuck(t)
	for seed := range seed.Range(uint64(3)) {
		r := rand.New(rand.NewPCG(seed, 2))
		h := newHost(t)
		h.commits = true
		oracles := map[string]string{}
		for i, text := range standardQueries {
			for _, user := range []string{"ann", "bob"} {
				own, other, differs := strings.Cut(strings.ReplaceAll(strings.ReplaceAll(text, "= U", "= '"+user+"'"), "(U,", "('"+user+"',"), " => ")
				name := fmt.Sprint(user, i)
				if oracles[name] = own; differs {
					oracles[name] = other
				}
				h.change(standing.Change{Add: []standing.Query{{Name: name, Text: "CREATE VIEW v AS " + own}}})
			}
		}
		h.start(nil)
		rows := map[string][]string{}
		at := int64(1_700_000_000)
		for id := range 150 {
			source, when := 3+r.IntN(4)/3, at+int64(r.IntN(4))
			user, amount := []any{"ann", "bob", "eve", nil}[r.IntN(4)], []any{1, 2, 3, 4, 5, nil}[r.IntN(6)]
			h.give(source, when, gstorm.Values{id, when, user, amount})
			table, row := sources[source].Component, fmt.Sprintf("(%d, make_timestamp(%d000000), '%v', '%v')", id, when, user, amount)
			rows[table] = append(rows[table], strings.ReplaceAll(row, "'<nil>'", "NULL"))
			switch n := r.IntN(20); {
			case n < 8:
				at += int64(r.IntN(6))
				h.advance(time.Unix(at, 0))
			case n < 11:
				if h.commit(); n == 10 {
					h.start(nil)
				}
			}
		}
		h.advance(time.Unix(at+60, 0))
		got := results(t, h.taken())
		for table, values := range rows {
			duck("CREATE OR REPLACE TABLE "+table+` (id INT, "at" TIMESTAMP, "user" TEXT, amount INT)`, "INSERT INTO "+table+" VALUES "+strings.Join(values, ", "))
		}
		for _, s := range h.registry.Statuses() {
			var want []string
			for _, row := range duck("SELECT to_json(r) FROM (" + oracles[s.Name] + ") r") {
				want = append(want, canonical(t, row))
			}
			slices.Sort(want)
			if slices.Sort(got[s.Name]); !slices.Equal(got[s.Name], want) || s.Failures > 0 || s.State != standing.Runs {
				t.Errorf("seed %d: %s\n got %v\nwant %v\n%+v", seed, oracles[s.Name], got[s.Name], want, s)
			}
		}
	}
}

// canonical returns a JSON object with its members sorted.
func canonical(t *testing.T, object string) string {
	var members map[string]any
	if err := json.Unmarshal([]byte(object), &members); err != nil {
		t.Fatal(err)
	}
	return fmt.Sprint(members)
}

// results applies what was emitted on the default stream, and returns the rows by query. Those that update have the key n, or none.
func results(t *testing.T, emitted string) map[string][]string {
	rows := map[string][]string{}
	for line := range strings.Lines(emitted) {
		var name, at string
		var answer map[string]any
		if err := json.Unmarshal([]byte(line[strings.IndexByte(line, '['):]), &[]any{&name, &at, &answer}); err != nil {
			t.Fatal(err)
		}
		operation := answer["operation"]
		delete(answer, "operation")
		row := fmt.Sprint(answer)
		if operation == "update" || operation == "delete" {
			old := slices.IndexFunc(rows[name], func(other string) bool {
				return other == row || operation == "update" && (answer["users"] == nil || strings.HasPrefix(other, fmt.Sprintf("map[n:%v ", answer["n"])))
			})
			if old < 0 {
				t.Fatalf("%s changes a row that is not there", line)
			}
			rows[name] = slices.Delete(rows[name], old, old+1)
		}
		if operation != "delete" {
			rows[name] = append(rows[name], row)
		}
	}
	return rows
}

// TestTheIndexChangesNothing: whatever types a field has, a query has the same results and failures as with a condition that can't be indexed.
func TestTheIndexChangesNothing(t *testing.T) {
	type named string
	constants := []string{"'ann'", "'3'", "' 3.0'", "3", "3.0", "3e0", "-0.5", "true", "'yes'", "'ann', '3'", "3, '4'", "3, NULL", "9007199254740993"}
	values := []any{
		"ann", "3", "3.00", " 3", "x", "", "yes", "true", 3, int64(3), 3.0, json.Number("3.0"), uint8(3), float32(-0.5), -0.5, true, false, 1, nil,
		[]byte("ann"), named("ann"), []any{3}, map[string]any{}, int64(9007199254740993), int64(9007199254740992), time.Unix(0, 0),
	}
	for _, constant := range constants {
		h := newHost(t)
		h.change(standing.Change{Add: []standing.Query{
			{Name: "indexed", Text: "INSERT INTO q SELECT ip FROM logins WHERE user IN (" + constant + ")"},
			{Name: "plain", Text: "INSERT INTO q SELECT ip FROM logins WHERE (user IN (" + constant + ")) IS TRUE"},
		}})
		h.start(nil)
		for _, v := range values {
			h.give(0, 1, gstorm.Values{v, "ip", true})
			if s := h.registry.Statuses(); s[0].Answers != s[1].Answers || s[0].Failures != s[1].Failures || s[1].State != standing.Runs {
				t.Fatalf("%#v IN (%s):\n%+v\n%+v", v, constant, s[0], s[1])
			}
		}
	}
}
