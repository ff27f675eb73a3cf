package evolve_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/load/evolve"
)

const (
	declarations = `CREATE TABLE pay (user STRING, shop STRING, cents BIGINT, at TIMESTAMP, WATERMARK FOR at AS at) WITH ('connector' = 'filesystem', 'path' = 'in', 'format' = 'json');
CREATE TABLE refunds WITH ('path' = 'back') LIKE pay;
CREATE TABLE totals WITH ('connector' = 'filesystem', 'path' = 'out', 'format' = 'json');
`
	totals  = "INSERT INTO totals SELECT user, sum(cents) AS c FROM pay WHERE cents > 0 GROUP BY user;"
	spent   = "CREATE MATERIALIZED VIEW spent AS SELECT user, shop, sum(cents) AS c FROM pay GROUP BY user, shop;"
	hourly  = "SELECT window_end, sum(cents) AS c FROM TUMBLE(pay, at, INTERVAL '1' HOUR) GROUP BY window_end"
	withTTL = "SET 'table.exec.state.ttl' = '1 day';"
	// opened is the only value of a query that has had no rows.
	opened = `||[0,2,0,""]|"CwYD//////////9/AwADAg=="`
)

// script returns a job with some queries. replacements are pairs of an old and a new text.
func script(queries string, replacements ...string) job {
	return func(b *gstorm.Builder) {
		b.SQLFunction("f", func(...any) (any, error) { return nil, nil })
		b.SQL(strings.NewReplacer(replacements...).Replace(declarations + queries))
	}
}

func says(t *testing.T, p *evolve.Plan, refused bool, pattern string) {
	t.Helper()
	if text := fmt.Sprint(p.Rows, p.Refusals); !regexp.MustCompile("(?s)"+pattern).MatchString(text) || refused != (p.Err() != nil) {
		t.Errorf("got %s\nwant %s, refused: %t", text, pattern, refused)
	}
}

func TestEditsOfScripts(t *testing.T) {
	const counts, called = "SELECT count(*) FROM pay;", "INSERT INTO totals SELECT f(c) FROM (" + hourly + ")"
	for name, c := range map[string]struct {
		queries, stored string
		edit            []string
		refused         bool
		want            string
	}{
		"renames":              {totals, "totals.sql", []string{"totals", "sums", "pay", "sales"}, false, `sums.sql moved totals.sql [^;]*}`},
		"new target":           {totals, "totals.sql", []string{"'out'", "'other'"}, false, "its new target gets all rows"},
		"new target after ttl": {withTTL + totals, "totals.sql", []string{"'out'", "'other'"}, true, "its result has a new target.*--rebuild totals "},
		"having":               {totals, "totals.sql", []string{"BY user", "BY user HAVING sum(cents) > 5"}, false, "its result is corrected"},
		"renamed and filtered": {totals, "totals.sql", []string{"totals", "sums", "> 0", "> 1"}, true, "WHERE has changed.*--rebuild sums .*totals.sql=sums.sql.*overwritten"},
		"old text elsewhere":   {totals, "totals.sql", []string{"> 0 GROUP BY user;", "> 1 GROUP BY user;" + totals[len("INSERT INTO totals"):]}, true, "WHERE has changed"},
		"other source":         {totals + counts, "totals.sql", []string{"pay WHERE", "refunds WHERE"}, true, "FROM has changed: was pay, is refunds"},
		"other type":           {totals, "totals.sql", []string{"user STRING", "user BIGINT"}, true, "GROUP BY has changed: .* another type"},
		"no state any more":    {totals, "totals.sql", []string{"sum(cents)", "cents", "GROUP BY user", ""}, true, "were GROUP BY user; are none"},
		"reordered queries":    {counts + hourly, "query_1", []string{counts + hourly, hourly + ";" + counts}, false, "query_2 moved query_1"},
		"view of windows":      {"CREATE MATERIALIZED VIEW v AS " + hourly, "v.sql", []string{") AS c", ") * 2 AS c"}, true, "the column c has changed.*--rebuild v .*the view"},
		"filter before a call": {strings.Replace(totals, "(cents)", "(f(cents))", 1), "totals.sql", []string{"> 0", "> 1"}, true, "WHERE has changed"},
		"argument of a call":   {strings.Replace(totals, "(cents)", "(f(cents))", 1), "totals.sql", []string{"f(cents)", "f(shop)"}, true, "the aggregate c has changed"},
		"call removed":         {called, "totals.sql.call1", []string{"f(c)", "c"}, false, "totals.sql moved totals.sql.call1"},
		"state after a call":   {called, "totals.sql.call1", []string{"f(c)", "max(f(c))"}, true, "the operators with state have changed"},
	} {
		t.Run(name, func(t *testing.T) {
			s := described(t, script(c.queries), c.stored+opened)
			p, _ := s.run(t, planOf(t, script(c.queries, c.edit...)))
			says(t, p, c.refused, c.want)
			p, _ = s.run(t, planOf(t, script(c.queries, c.edit...), "reset "+c.stored))
			says(t, p, false, " reset ")
		})
	}
}

func TestViewFollowsItsQuery(t *testing.T) {
	s := described(t, script(spent), "spent.sql"+opened, `spent||["ann","a"]|["ann","a",5]`)
	_, next := s.run(t, planOf(t, script(spent, "spent", "used", "user, shop, sum(cents) AS c", "sum(cents), shop, user AS who", "BY user, shop", "BY shop, user")))
	next.has(t, "used.sql"+opened, `used||["a","ann"]|[5,"a","ann"]`)
	_, next = s.run(t, planOf(t, script(spent, "user, shop", "user"), "reset spent.sql"))
	next.has(t)
	p, _ := s.run(t, planOf(t, script(spent), "reset spent"))
	says(t, p, false, "its new target gets all rows")
}

func TestExpiredRowsAreNotForgottenWithTheTimeToLive(t *testing.T) {
	_, s := described(t, script(withTTL+totals), "totals.sql"+opened).run(t, planOf(t, script(totals)))
	p, s := s.run(t, planOf(t, script(totals)))
	if _, current := p.Description(); !current {
		t.Error("a restart changes the description")
	}
	p, _ = s.run(t, planOf(t, script(totals, ") AS c", ") * 2 AS c")))
	says(t, p, true, "whose time to live has ended")
}

func TestCallsInFlightNeedTheirColumns(t *testing.T) {
	const query = "INSERT INTO totals SELECT user, f(cents) FROM pay"
	s := described(t, script(query), `totals.sql|gstorm.carried|[1]|{"tuples":[]}`)
	p, _ := s.run(t, planOf(t, script(query, "user STRING, shop STRING", "shop STRING, user STRING")))
	says(t, p, true, "passes other columns along with its calls")
}

func TestQueryWithoutAStoredPlan(t *testing.T) {
	header := "totals.sql" + strings.Replace(opened, "0,2,0", "1,2", 1)
	s := values(header, `gstorm.description||[]|{"format":1,"components":[
{"id":"pay","name":"pay","kind":"spout","class":"json_lines","builtin":true,"target":"path=in","offsets":true,"label":"json_lines","downstream":["totals"]},
{"id":"totals.sink","name":"totals","kind":"sink","class":"file","builtin":true,"target":"path=out","sources":["pay"],"label":"file","upstream":"e4638031c790"},
{"id":"totals.sql","name":"totals","kind":"sql","class":"sql","builtin":true,"shape":"query=0fc36876dd9c","sources":["pay"],"label":"sql","upstream":"881208ae2715","downstream":["path=out"]}]}`)
	edited := script(totals, "GROUP BY", "group by")
	p, _ := s.run(t, planOf(t, edited))
	says(t, p, true, "run the unedited query once.*--rebuild totals ")
	p, _ = s.run(t, planOf(t, edited, "reset totals.sql"))
	says(t, p, false, "totals.sql reset")
	_, s = s.run(t, planOf(t, script(totals)))
	s.has(t, header)
	_, s = s.run(t, planOf(t, edited))
	s.has(t, "totals.sql"+opened)
}
