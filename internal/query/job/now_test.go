package job

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/testkit/cases"
	"github.com/gstorm/gstorm/internal/testkit/seed"
)

// byClock has queries whose results follow the clock.
var byClock = []string{
	"SELECT k, sum(v) FROM a WHERE ts >= now() - INTERVAL '7 days' GROUP BY k",
	"SELECT count(*), max(id) FROM a WHERE v > 0 AND ts BETWEEN now() - INTERVAL '3 days' AND now()",
	"SELECT count(*) FROM a WHERE ts::date = current_date",
	"SELECT count(*) FROM a WHERE current_date - ts::date <= 2",
	"SELECT count(*) FROM a WHERE now() - ts < INTERVAL '50 hours' OR v = 1",
	"SELECT count(*) FROM a WHERE ts - now() > INTERVAL '-50 hours'",
	"SELECT count(*) FROM a WHERE ts > now() - INTERVAL '1 month'",
	"SELECT count(*) FROM a WHERE ts >= date_trunc('week', now())",
	"SELECT count(*) FROM a WHERE (ts AT TIME ZONE 'Europe/Berlin')::date >= (now() AT TIME ZONE 'Europe/Berlin')::date - 1",
	"SELECT count(*) FROM a WHERE extract(epoch FROM ts) * 1000 > extract(epoch FROM now()) * 1000 - 2e8",
	"SELECT count(*) FROM a WHERE extract(dow FROM ts) = extract(dow FROM now())",
	"SELECT count(*) FROM a WHERE ts::string > now() - INTERVAL '2 days'",
	"SELECT count(*) FROM a WHERE ts > now() - v * INTERVAL '1 day'",
	"SELECT k, count(*) FILTER (WHERE ts > now() - INTERVAL '1 day'), sum(CASE WHEN ts > now() - INTERVAL '5 days' THEN v END) FROM a GROUP BY k",
	"SELECT ts > now() - INTERVAL '2 days', count(*) FROM a GROUP BY 1",
	"SELECT recent, count(*) FROM (SELECT NOT ts < current_date AS recent FROM a) GROUP BY 1",
	"SELECT k, max(ts) FROM a GROUP BY k HAVING max(ts) < now() - INTERVAL '1 day'",
	"SELECT k, CASE WHEN max(ts) < now() - INTERVAL '1 day' THEN 'idle' END FROM a GROUP BY k",
	"SELECT k, id FROM changing WHERE ts > now() - INTERVAL '2 days'",
	"SELECT k, id FROM changing WHERE ts <= now()",
	"WITH p AS (SELECT current_date - 3 AS since) SELECT count(*) FROM a, p WHERE ts >= p.since",
	"WITH p AS (SELECT now() AS t) SELECT count(*) FROM p JOIN a ON ts >= t - INTERVAL '2 days' AND ts < t",
	"SELECT count(*) FROM a WHERE ts > (SELECT now() - INTERVAL '2 days')",
	"SELECT id FROM a WHERE ts > (SELECT now()) - INTERVAL '2 days' AND ts::date IN (SELECT current_date)",
	"SELECT x.k, count(y.id) FROM changing x LEFT JOIN b y ON x.k = y.k AND y.ts > now() - INTERVAL '2 days' GROUP BY 1",
	"SELECT x.id, y.id FROM a x FULL JOIN b y ON x.k = y.k AND x.ts > now() - INTERVAL '2 days' AND y.ts < now()",
	"SELECT x.id, y.id FROM a x LEFT JOIN b y ON x.k = y.k AND greatest(x.ts, y.ts) > now()",
	"SELECT x.id, y.id FROM a x JOIN b y ON x.k = y.k AND greatest(x.ts, y.ts) > now()",
	"SELECT k FROM changing x WHERE NOT EXISTS (SELECT 1 FROM a WHERE a.k = x.k AND a.ts > now() - INTERVAL '1 day')",
	"SELECT k, (SELECT count(*) FROM a WHERE a.k = x.k AND a.ts > current_date) FROM changing x",
	"SELECT id FROM a WHERE ts > now() - INTERVAL '2 days' ORDER BY v DESC, id LIMIT 3",
	"SELECT k, count(*) FROM (SELECT k, current_date - ts::date AS ago FROM a) WHERE ago <= 2 GROUP BY k",
	"SELECT k, min(current_date - ts::date), count(*) FILTER (WHERE ts < now()) FROM a GROUP BY k",
	"SELECT current_date - ts::date, count(*) FROM a WHERE ts > now() - INTERVAL '3 days' GROUP BY 1",
	"SELECT k, current_date - max(ts)::date, now() FROM a GROUP BY k",
	"SELECT k, rank() OVER (ORDER BY now() - ts), sum(current_date - ts::date) OVER () FROM changing",
	"SELECT k FROM changing ORDER BY abs(current_date - ts::date), k LIMIT 1",
	"SELECT d::date, count(id) FROM generate_series(current_date - 2, current_date, INTERVAL '1 day') g(d) LEFT JOIN a ON ts::date = d::date GROUP BY 1",
	"SELECT d, count(id) FROM (SELECT generate_series(current_date - 2, current_date, INTERVAL '1 day')::date AS d) LEFT JOIN a ON ts::date = d GROUP BY 1",
	"SELECT d, count(id) FROM (SELECT current_date - i::int AS d FROM generate_series(0, 2) g(i)) LEFT JOIN a ON ts::date = d GROUP BY 1",
	"SELECT d::date, count(*) FROM a, generate_series(ts::date, current_date, INTERVAL '1 day') g(d) GROUP BY 1",
	"SELECT p, count(*) FROM a JOIN (VALUES (1, now() - INTERVAL '1 day'), (3, now() - INTERVAL '3 days')) t(p, s) ON ts >= s GROUP BY 1",
}

// at returns a query with a time in place of the clock.
func at(query string, now int64) string {
	literal := "TIMESTAMPTZ '" + value.String(value.Timestamp(now)) + "'"
	return strings.NewReplacer("now()", "("+literal+")", "current_date", "CAST("+literal+" AS DATE)").Replace(query)
}

type tableChange struct {
	table string
	sign  int
	row   value.Row
}

func (c tableChange) pushTo(q *running) {
	if _, err := q.push(c.table, c.sign, operator.Beginning, c.row...); err != nil {
		q.Fatal(err)
	}
}

// The time passes the end of a month and the beginning of daylight saving time.
func TestConditionsFollowTheClock(t *testing.T) {
	t.Parallel()
	for seed := range seed.Range(max(len(byClock), cases.Of(4*len(byClock)**seeds))) {
		r, query := rand.New(rand.NewPCG(uint64(seed), 3)), byClock[seed%len(byClock)]
		q := start(t, draftOf(query).statements()...)
		q.now, q.pace = int64(value.ToTimestamp("2026-03-26")), operator.Pace{Nets: r.IntN(2) == 0}
		q.flow.SetPace(q.pace)
		var all []tableChange
		for id := range int64(30) {
			c := tableChange{pick(r, "a", "a", "b", "changing"), 1, value.Row{id, r.Int64N(3), small(r), nil}}
			if r.IntN(9) > 0 {
				c.row[3] = value.Timestamp(q.now + (r.Int64N(20)-14)*pick[int64](r, value.Day/4, value.Day/4, 2*value.Day))
			}
			if c.table == "changing" {
				c.sign = pick(r, 1, 1, -1)
			}
			all = append(all, c)
			if c.pushTo(q); r.IntN(8) == 0 {
				q.restart()
			}
			if r.IntN(2) == 0 {
				continue
			}
			q.now += pick[int64](r, value.Second, value.Day/4, value.Day/4, value.Day)
			for q.advance(operator.Beginning); q.flow.Defers(); {
				q.advance(operator.Beginning)
			}
			batch := start(t, draftOf(at(query, q.now)).statements()...)
			for _, c := range all {
				c.pushTo(batch)
			}
			batch.advance(operator.End)
			q.expect(shown(batch.result)...)
		}
	}
}

func TestSeveralTasksFollowTheClock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		// In a synctest bubble, Sleep only advances the virtual clock that now() reads. Nothing waits.
		time.Sleep(time.Until(value.ToTimestamp("2026-03-02").Time()))
		r, id := rand.New(rand.NewPCG(1, 2)), int64(0)
		h := &hosted{T: t, draft: draftOf("SELECT count(*) AS n, k FROM a WHERE ts > now() - INTERVAL '1 minute' GROUP BY k"), state: checkpoint{}}
		h.rescale(3)
		h.push(h.randomTuples(r, &id, 20), 2)
		for _, tasks := range []int{2, 1, 3} {
			h.rescale(tasks)
			time.Sleep(25 * time.Second)
			h.advance(1, func() {})
		}
		operations := map[string]int{}
		for _, change := range h.results {
			operations[strings.Fields(strings.Trim(change, "[]"))[2]]++
		}
		if operations["insert"] == 0 || operations["insert"] != operations["delete"] || h.problems != nil {
			t.Errorf("not all rows have expired: %v %v", h.results, h.problems)
		}
	})
}

func TestExpiredRowsAreNotKept(t *testing.T) {
	for _, condition := range []string{
		"ts > now() - INTERVAL '7 days'", "ts::date = current_date", "now() - ts < INTERVAL '1 day'", "id > 0 AND ts BETWEEN current_date - 7 AND now()",
		"v * INTERVAL '1 day' + ts < now() AND ts >= date_trunc('month', now() - INTERVAL '1 month')", "extract(epoch FROM ts) > extract(epoch FROM now()) - 60",
		"ts > (SELECT now()) - INTERVAL '7 days'",
	} {
		q := start(t, draftOf("SELECT count(*) FROM a WHERE "+condition).statements()...)
		for day := range int64(400) {
			q.now = int64(value.ToTimestamp("2026-01-01")) + day*value.Day
			q.advance(operator.Beginning)
			for _, ts := range []any{value.Timestamp(q.now), value.Timestamp(q.now - 99*value.Day), nil} {
				tableChange{"a", 1, value.Row{day, day, day, ts}}.pushTo(q)
			}
		}
		if q.flow.Entries() > 70 || q.plan.Unbounded != nil {
			t.Errorf("%s keeps %d entries: %v", condition, q.flow.Entries(), q.plan.Unbounded)
		}
	}
}

func TestSomeConditionsReadTheClockOnce(t *testing.T) {
	for query, named := range map[string]bool{
		"SELECT id FROM a WHERE ts > now()": true,
		"SELECT sum(n) FROM (SELECT count(*) AS n FROM a WHERE ts < now() GROUP BY TUMBLE(ts, INTERVAL '1' HOUR))": true,
		"SELECT first_value(id) FROM a WHERE ts < now()":                                                           true,
		"SELECT count(*) FROM a WHERE ts < PROCTIME()":                                                             false,
		"SELECT k, max(now()) FROM a GROUP BY k":                                                                   false,
	} {
		if p := start(t, draftOf(query).statements()...).plan; p.FollowsClock || (p.AtArrival != nil) != named {
			t.Errorf("%s follows the clock: %t, and names %v", query, p.FollowsClock, p.AtArrival)
		}
	}
}

// compared has queries with a dynamic filter. Some have rows that fail, or values of several types.
var compared = []string{
	"SELECT k, sum(v) FROM a WHERE ts >= (SELECT max(ts) FROM a) - INTERVAL '5 seconds' GROUP BY k",
	"SELECT id FROM a WHERE v > (SELECT avg(v) FROM changing)",
	"SELECT id FROM changing WHERE (SELECT avg(v * 0.1::double) FROM changing) >= v * 0.1",
	"SELECT id FROM a WHERE v = (SELECT max(v) FROM changing)",
	"SELECT id, v < (SELECT max(v) FROM changing) FROM a",
	"SELECT id FROM a WHERE NOT id < (SELECT sum(id) FROM changing) / 3",
	"SELECT id FROM a x WHERE id > (SELECT avg(id) FROM a WHERE k = x.k)",
	"SELECT id FROM a WHERE v > ALL (SELECT v FROM changing)",
	"SELECT id, m.n FROM (SELECT min(id) AS lo, max(id) AS hi, count(*) / 2 AS n FROM changing) m, a WHERE id BETWEEN lo AND hi",
	"SELECT x.id FROM a x LEFT JOIN (SELECT k, max(id) AS m FROM changing GROUP BY k) y ON x.k = y.k AND x.id < y.m",
	"SELECT id FROM a WHERE NOT EXISTS (SELECT 1 FROM (SELECT max(id) AS m FROM changing) WHERE m > id)",
	"SELECT sum(6 / v) FROM a WHERE id > (SELECT max(id) FROM b) - 9",
	"SELECT id FROM a WHERE 60 / v > (SELECT max(id) FROM b)",
	"SELECT id FROM a WHERE id > 30 / (SELECT max(v) FROM changing)",
	"SELECT id FROM a WHERE parse_json(CASE WHEN v = 1 THEN '\"' || id || '\"' ELSE id::string END) > (SELECT max(id) FROM changing) - 9",
}

// joinsOf returns the joins from a node down.
func joinsOf(n *operator.Node) (joins []*operator.Join) {
	if j, is := n.Operator.(*operator.Join); is {
		joins = append(joins, j)
	}
	for _, input := range n.Inputs {
		joins = append(joins, joinsOf(input)...)
	}
	return joins
}

// withoutDynamicFilters has a query store its rows as version 0.4 did, until its next restart. It reports whether that makes a difference.
func (r *running) withoutDynamicFilters() (had bool) {
	for _, j := range joinsOf(r.plan.Stages[0].Root) {
		had, j.Dynamic = had || j.Dynamic != nil, nil
	}
	return had
}

func TestDynamicFiltersChangeNoResult(t *testing.T) {
	t.Parallel()
	for seed := range seed.Range(max(len(compared), cases.Of(8*len(compared)**seeds))) {
		d := draftOf(compared[seed%len(compared)])
		q, plain := start(t, d.statements()...), start(t, d.statements()...)
		plain.steps = -1 << 30 // it neither spills nor restarts
		if !plain.withoutDynamicFilters() {
			t.Fatalf("%s has no dynamic filter", d.query)
		}
		if seed%2 == 0 {
			q.withoutDynamicFilters()
		}
		for id := range int64(60) {
			if id%20 == 19 {
				q.restart()
			}
			d.feed(q, uint64(seed), id, id+1)
			d.feed(plain, uint64(seed), id, id+1)
			q.expect(shown(plain.result)...)
			got, _ := q.flow.UnreportedErrors()
			if want, _ := plain.flow.UnreportedErrors(); got != want || len(q.lost) != len(plain.lost) {
				t.Fatalf("%s has %d error rows and has lost %v, want %d and %v", d.query, got, q.lost, want, plain.lost)
			}
		}
	}
}

func TestADynamicFilterMeetsOnlyTheRowsThatChange(t *testing.T) {
	const rows = 1000
	for _, query := range []string{compared[0], "SELECT count(*) FROM a WHERE ts > now() - INTERVAL '5 minutes' OR v = 7"} {
		q := start(t, draftOf(query).statements()...)
		q.steps = -1 << 30
		q.flow.Observe()
		for id := range int64(rows) {
			q.now = int64(value.ToTimestamp("2026-01-01")) + id*value.Second
			tableChange{"a", 1, value.Row{id, id % 3, id % 2, value.Timestamp(q.now)}}.pushTo(q)
			q.advance(operator.Beginning)
		}
		for _, o := range q.flow.Operators() {
			if o.Join != nil && o.Join.Matched > 10*rows {
				t.Errorf("%s has made %d pairs of %d rows", query, o.Join.Matched, rows)
			}
		}
	}
}

func TestAnEditGivesStoredRowsTheNewOrder(t *testing.T) {
	const query = "SELECT id, k, v FROM changing WHERE %s > (SELECT avg(v) FROM a)"
	conditions := []string{"v", "k", "v + k", "v - (k = 1)::int"}
	for seed := range uint64(12) {
		drafts := []draft{draftOf(fmt.Sprintf(query, conditions[seed%4])), draftOf(fmt.Sprintf(query, conditions[(seed+1)%4]))}
		if seed%3 == 0 {
			drafts[1] = draftOf(strings.Replace(drafts[0].query, "v > (SELECT avg(v) FROM a)", "v - (SELECT avg(v) FROM a) > 0", 1))
		}
		if refusal := continues(t, seed, nil, slices.Clone(drafts)...); refusal != "" {
			t.Errorf("%q: %s", drafts, refusal)
		}
	}
}
