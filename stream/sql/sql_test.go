package sql_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/builtin"
	"github.com/gstorm/gstorm/gstormtest"
	"github.com/gstorm/gstorm/stream/sql"
)

// streams are those that the queries of the tests can use.
func streams() *gstorm.Topology {
	b := gstorm.NewBuilder("t")
	b.ShellSpout("logins", "cat").Output("default", "user", "ip", "ok").Output("failed", "user", "code")
	b.ShellSpout("payments", "cat").Output("default", "user", "ip", "amount", "item")
	b.ShellSpout("confirms", "cat").Output("default", "user", "at")
	b.ShellSpout("prices", "cat").Output("default", "item", "price", "global-count", "order")
	b.BuiltinBolt("large", "filter", map[string]any{"when": "amount > 1000"}).From("payments", "", gstorm.Shuffle)
	return b.Topology()
}

// TestQueries has the components that gstorm makes of queries, and the messages about mistakes in them.
func TestQueries(t *testing.T) {
	datadriven.Walk(t, "testdata/script", func(t *testing.T, path string) {
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			topology := streams()
			before := len(topology.Components)
			for _, text := range strings.Split(d.Input, "\n---\n") {
				topology.Queries = append(topology.Queries, gstorm.Query{Text: text})
			}
			all := builtin.All()
			problems := sql.Settle(topology, all.Outline)
			var out strings.Builder
			for _, p := range problems {
				fmt.Fprintln(&out, p.Message)
			}
			for _, c := range topology.Components[before:] {
				fmt.Fprintln(&out, describe(t, c))
			}
			if d.Cmd == "query" && len(problems) == 0 { // the built-in components accept what they get
				topology.SettleBuiltins(all.Outline)
				for _, p := range topology.Validate(all.Outline).Errors() {
					fmt.Fprintln(&out, p)
				}
				made := topology.Components[len(topology.Components)-1]
				fmt.Fprintf(&out, "fields: %s\n", made.Outputs["default"].Fields)
			}
			return out.String()
		})
	})
}

// describe returns a component in one line.
func describe(t *testing.T, c gstorm.Component) string {
	t.Helper()
	var options strings.Builder
	e := json.NewEncoder(&options)
	e.SetEscapeHTML(false)
	texts := maps.Clone(c.Implementation.Options)
	delete(texts, "sql") // TestAnswers and TestDuckDB are about the trees
	if err := e.Encode(texts); err != nil {
		t.Fatal(err)
	}
	from := make([]string, len(c.Inputs))
	for i, in := range c.Inputs {
		if from[i] = in.From; in.Stream != "" {
			from[i] += "." + in.Stream
		}
	}
	grouping := strings.TrimSpace(string(c.Inputs[0].Grouping) + " " + c.Inputs[0].Fields.String())
	return fmt.Sprintf("%s: %s %s < %s (%s)", c.ID, c.Implementation.Name, strings.TrimSpace(options.String()), strings.Join(from, ", "), grouping)
}

// FuzzQueries: no text makes the parser panic, and what it reads becomes expressions that the built-in components can compile.
func FuzzQueries(f *testing.F) {
	for _, text := range []string{
		"SELECT user, count(*) AS n FROM logins WHERE ok = false GROUP BY user WINDOW 10m SLIDE 1m HAVING n > 5 INTO alerts",
		"SELECT l.user, p.ip FROM logins l (ok = false) {3,} -> payments p (amount > 500) -> NOT confirms FOR 5m WITHIN 10m BY user INTO alerts",
		"SELECT p.user, price FROM payments p JOIN TABLE prices USING (item) WHERE NOT (price - -1 > 2 OR p.ip LIKE 'a_%') INTO x",
		"SELECT user FROM logins WHERE user IN ('a', 'b') AND ok = true ONCE PER user AND 1h INTO x;",
		"SELECT CASE WHEN ok THEN 'a''b' ELSE concat(user, -1.5e3) END AS \"a b\" FROM logins WHERE ip NOT IN ('x') AND ok IS NOT NULL INTO x",
	} {
		f.Add(text)
	}
	all := builtin.All()
	f.Fuzz(func(t *testing.T, text string) {
		if _, err := sql.Parse(text); err != nil {
			if mistake := (*sql.Error)(nil); !errors.As(err, &mistake) || mistake.Line < 1 || mistake.Column < 1 {
				t.Errorf("%q: %v has no place", text, err)
			}
			return
		}
		topology := streams()
		topology.Queries = []gstorm.Query{{Text: text}}
		if len(sql.Settle(topology, all.Outline)) > 0 {
			return
		}
		topology.SettleBuiltins(all.Outline)
		for _, p := range topology.Validate(all.Outline).Errors() {
			if strings.Contains(p.Message, "unexpected token") {
				t.Errorf("%q: %s", text, p.Message)
			}
		}
	})
}

// TestAnswers runs queries over tuples, some of which have no values.
func TestAnswers(t *testing.T) {
	logins := []gstorm.Values{{0, "ann", "1", false}, {1, "bob", "1", true}, {2, "ann", "2", false}, {3, "eve", nil, nil}, {70, "ann", "3", false}}
	payments := []gstorm.Values{{4, "ann", "9", 600, "pen"}, {5, "bob", "1", nil, "cup"}, {6, "eve", "7", 20, nil}, {71, "bob", "1", 30, "pen"}}
	for query, want := range map[string]string{
		"SELECT user FROM logins WHERE ok = false INTO answers":                                                         `[["ann"],["ann"],["ann"]]`,
		"SELECT user FROM logins WHERE NOT (at < 9 AND NOT ok) INTO answers":                                            `[["bob"],["ann"]]`,
		"SELECT user FROM logins WHERE NOT ok INTO answers":                                                             `[["ann"],["ann"],["ann"]]`,
		"SELECT user, amount * 2 AS twice FROM payments WHERE NOT amount > 100 INTO answers":                            `[["eve",40],["bob",60]]`,
		"SELECT upper(item) AS item, coalesce(amount, 0) + 1 AS n FROM payments INTO answers":                           `[["PEN",601],["CUP",1],[null,21],["PEN",31]]`,
		"SELECT CASE WHEN amount > 100 THEN 'much' WHEN amount IS NULL THEN '?' END AS x FROM payments INTO answers":    `[["much"],["?"],[null],[null]]`,
		"SELECT user, count(*) AS n FROM logins WHERE ok = false GROUP BY user WINDOW 1m HAVING n > 1 INTO answers":     `[["ann",2]]`,
		"SELECT count(*) AS n, count(ip) AS ips, count(DISTINCT ip) AS d FROM logins WINDOW 1m INTO answers":            `[[4,3,2],[1,1,1]]`,
		"SELECT user, l.ip FROM logins l JOIN payments p USING (user) WITHIN 10s WHERE l.ip <> p.ip INTO answers":       `[["ann","1"],["ann","2"],["eve",null]]`,
		"SELECT user FROM logins ONCE PER user AND minute INTO answers":                                                 `[["ann"],["bob"],["eve"],["ann"]]`,
		"SELECT user FROM logins WHERE ok OR user = 'eve' INTO answers":                                                 `[["bob"],["eve"]]`,
		"SELECT user FROM logins WHERE ok AND at < 9 INTO answers":                                                      `[["bob"]]`,
		"SELECT CASE WHEN ok THEN 1 ELSE 0 END AS n FROM logins INTO answers":                                           `[[0],[1],[0],[0],[0]]`,
		"SELECT user FROM payments WHERE item = item INTO answers":                                                      `[["ann"],["bob"],["bob"]]`,
		"SELECT distinct(ip) AS ips FROM logins WINDOW 1m INTO answers":                                                 `[[2],[1]]`,
		"SELECT user FROM logins ONCE PER 4s INTO answers":                                                              `[["ann"],["ann"]]`,
		"SELECT user, sum(amount) AS n FROM payments GROUP BY user WINDOW 1m HAVING max(amount) >= 20 INTO answers":     `[["ann",600],["eve",20],["bob",30]]`,
		"SELECT user, amount FROM logins LEFT JOIN payments USING (user) WITHIN 1s WHERE amount > 0 INTO answers":       `[]`,
		"SELECT user FROM payments WHERE item LIKE 'p_n' AND item LIKE 'p%' AND amount BETWEEN 30 AND 600 INTO answers": `[["ann"],["bob"]]`,
	} {
		t.Run(query, func(t *testing.T) {
			b := gstorm.NewBuilder("t")
			b.ShellSpout("logins", "cat").Output("default", "at", "user", "ip", "ok").EventTime("at", 0)
			b.ShellSpout("payments", "cat").Output("default", "at", "user", "ip", "amount", "item").EventTime("at", 0)
			b.Query(query)
			result := gstormtest.Complete(t, b.Topology(), map[string][]gstorm.Values{"logins": logins, "payments": payments})
			got := result.Of("answers")
			if got == nil {
				got = []gstorm.Values{}
			}
			text, err := json.Marshal(got)
			if err != nil || string(text) != want {
				t.Errorf("%s, want %s (%v)", text, want, err)
			}
		})
	}
}

// TestConversions has values whose type is not the one that the query's constants have.
func TestConversions(t *testing.T) {
	orders := []gstorm.Values{
		{"2026-01-01T10:00:00+02:00", "01067", json.Number("0.10"), "9.5", nil, 1767254400, "true"},
		{"2026-01-01T09:00:00Z", 10115, 0.2, "10.25", nil, 1767258000, "false"},
	}
	for query, want := range map[string]string{
		"SELECT sum(v) AS s, avg(v) AS m, sum(v * 3) AS w, sum(v) - 0.1 AS d FROM orders WINDOW 1d HAVING s = 0.3":                     `[[0.3,0.15,0.9,0.2]]`,
		"SELECT sum(price) AS s, min(price) AS a, max(price) AS b, max(at) AS t FROM orders WINDOW 1d":                                 `[[19.75,"9.5","10.25","2026-01-01T09:00:00Z"]]`,
		"SELECT coalesce(max(none), 0) AS a, CASE WHEN avg(none) IS NULL THEN 'no' END AS b, max(none) + 1 AS c FROM orders WINDOW 1d": `[[0,"no",null]]`,
		"SELECT sum(none) AS a, coalesce(sum(v) / count(none), -1) AS b, greatest(sum(v), count(*)) AS c FROM orders WINDOW 1d":        `[[0,-1,2]]`,
		"SELECT 7 / 2 AS a, 9223372036854775807 + 1 AS b, concat(v, '/', 8 / 2) AS c, zip + '-' AS d FROM orders WHERE zip = 1067":     `[[3.5,9223372036854775808,"0.1/4","01067-"]]`,
		"SELECT v FROM orders WHERE zip = '10115' AND zip LIKE '101%' AND zip <> 'n/a' AND zip IN ('x', 10115) AND flag = false":       `[[0.2]]`,
		"SELECT v FROM orders WHERE at < '2026-01-01 08:30' AND epoch < '2026-01-01 08:30' AND at = epoch AND v / 0 * 100 > 5":         `[[0.10]]`,
		"SELECT a.v + b.v AS s FROM orders a -> orders b (price > a.price AND at > a.at AND zip > a.zip) WITHIN 1d BY none":            `[[0.3]]`,
	} {
		t.Run(query, func(t *testing.T) {
			b := gstorm.NewBuilder("t")
			b.ShellSpout("orders", "cat").Output("default", "at", "zip", "v", "price", "none", "epoch", "flag").EventTime("at", 0)
			b.Query(query + " INTO answers")
			text, err := json.Marshal(gstormtest.Complete(t, b.Topology(), map[string][]gstorm.Values{"orders": orders}).Of("answers"))
			if err != nil || string(text) != want {
				t.Errorf("%s, want %s (%v)", text, want, err)
			}
		})
	}
}

// TestWarnings: a difference from standard SQL is logged once, and only if a null meets it. A string that is no number is an error.
func TestWarnings(t *testing.T) {
	source := &gstorm.Source{Fields: gstorm.Fields{"a"}}
	for condition, want := range map[string]string{"a <> 1": "<> is true", "a NOT IN (1)": "NOT IN is true", "a NOT LIKE '1%'": "NOT LIKE is true"} {
		var log strings.Builder
		e := compiled(t, "SELECT * FROM r WHERE "+condition+" INTO x", source.Fields, "when")
		e.LogTo(slog.New(slog.NewTextHandler(&log, nil)))
		for i, a := range []any{2, nil, nil} {
			if ok, err := e.True(&gstorm.Tuple{Source: source, Values: gstorm.Values{a}}); !ok || err != nil || strings.Count(log.String(), want) != min(i, 1) {
				t.Errorf("%s for %v: %t, %v, logged %q", condition, a, ok, err, &log)
			}
		}
	}
	for _, condition := range []string{"a = 1", "a IN (1, 2)", "a > 1", "a > '2026-01-01'"} {
		e := compiled(t, "SELECT * FROM r WHERE "+condition+" INTO x", source.Fields, "when")
		if _, err := e.True(&gstorm.Tuple{Source: source, Values: gstorm.Values{"many"}}); err == nil || !strings.Contains(err.Error(), "'many' is not a") {
			t.Errorf("%s: %v", condition, err)
		}
	}
}

// TestNeedsHaveOtherSpellings: standing queries find tuples whose values have another type than their constants.
func TestNeedsHaveOtherSpellings(t *testing.T) {
	q, err := sql.Parse("SELECT * FROM r WHERE a = 5 AND b IN ('7', 'x') INTO x")
	if err != nil {
		t.Fatal(err)
	}
	needs, err := q.Extract(func(string, string) (gstorm.Fields, error) { return gstorm.Fields{"a", "b"}, nil })
	if got, _ := json.Marshal(needs[0].Equal); err != nil || string(got) != `[{"Field":"a","Values":[5]},{"Field":"b","Values":["7","x",7]}]` {
		t.Errorf("%s, %v", got, err)
	}
}

// TestExamples: the examples of the documentation can be read.
func TestExamples(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/sql-dialect.md")
	if err != nil {
		t.Fatal(err)
	}
	queries := regexp.MustCompile(`(?m)^(?:  - )?(SELECT .* INTO \w+)$`).FindAllSubmatch(page, -1)
	if len(queries) != 8 {
		t.Errorf("the page has %d queries", len(queries))
	}
	for _, q := range queries {
		if _, err := sql.Parse(string(q[1])); err != nil {
			t.Errorf("%s: %v", q[1], err)
		}
	}
}
