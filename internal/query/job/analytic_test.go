package job

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/planner"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/testkit/cases"
	"github.com/gstorm/gstorm/internal/testkit/seed"
)

// Rows that are equal in an ORDER BY here are equal in all, because DuckDB breaks ties differently.
func init() {
	steps = append(steps,
		"SELECT k, CAST(sum(v) OVER (PARTITION BY k ORDER BY v) + count(*) OVER () AS BIGINT) AS v FROM ?",
		"SELECT rank() OVER (ORDER BY x.k DESC) AS k, lag(x.v, 1, 7) OVER (ORDER BY x.v, x.k) AS v FROM ? x",
		"SELECT k, CAST(9 * count(*) / sum(count(*)) OVER () AS BIGINT) AS v FROM ? GROUP BY k",
		"SELECT DISTINCT ON (k) k, v FROM ? ORDER BY k, v DESC",
		"SELECT * FROM ? ORDER BY v, k OFFSET 2",
		"SELECT * FROM ? ORDER BY v, k LIMIT 2 OFFSET 1",
	)
	storing = append(storing,
		"SELECT id, v, sum(id) OVER w, rank() OVER w, max(id) OVER (PARTITION BY k, v) FROM a WINDOW w AS (PARTITION BY k, v ORDER BY id DESC ROWS 2 PRECEDING)",
		"SELECT k, id, lag(id) OVER w, count(DISTINCT v) OVER w FROM changing WINDOW w AS (ORDER BY v)",
		"SELECT x.id, x.ts, y.id, y.ts FROM a x ASOF LEFT JOIN b y ON x.k = y.k AND x.v >= y.v",
	)
}

// setDeferral gives the window functions from n down a deferral. With nil they defer nothing.
func setDeferral(n *operator.Node, deferral *operator.Deferral) {
	if o, is := n.Operator.(*operator.Analytic); is {
		o.Deferral = operator.Deferral{Urgent: true, Rows: math.MaxInt32}
		if deferral != nil {
			o.Deferral = *deferral
		}
	}
	for _, input := range n.Inputs {
		setDeferral(input, deferral)
	}
}

func randomFrame(r *rand.Rand, unit, offset string) string {
	bound := func(n int) string {
		return []string{"UNBOUNDED PRECEDING", "? PRECEDING", "CURRENT ROW", "? FOLLOWING", "UNBOUNDED FOLLOWING"}[n]
	}
	from := pick(r, 0, 0, 1, 1, 2, 3)
	frame := unit + " BETWEEN " + bound(from) + " AND " + bound(max(from, 1+r.IntN(4)))
	for range 2 {
		frame = strings.Replace(frame, "?", fmt.Sprintf(offset, r.IntN(4)), 1)
	}
	return frame
}

// randomCall returns a window function. Those that tell peers apart get a total order.
func randomCall(r *rand.Rand, partition, direction string) string {
	aggregate := pick(r, "sum(v)", "count(*)", "min(v)", "max(CAST(id AS VARCHAR))", "avg(v)", "count(DISTINCT v)", "sum(id) FILTER (WHERE v > 0)", "sum(v * 0.5)",
		"median(id)", "regr_avgx(v, id) FILTER (WHERE k > 3)")
	nulls := pick(r, " IGNORE NULLS)", " RESPECT NULLS)")
	over := func(order, frame string) string {
		return " OVER (" + partition + " ORDER BY " + order + " " + frame + ")"
	}
	peers, total := "id"+direction, "id"+direction+", k, v, ts"
	return pick(r,
		pick(r, "rank()", "dense_rank()", "percent_rank()", "cume_dist()", aggregate)+over(peers, ""),
		pick(r, "row_number()", "ntile(3)", "lag(v"+nulls, "lead(v, 2, id"+nulls, "lag(v, 3, -1"+nulls, "lead(v"+nulls)+over(total, ""),
		pick(r, "first_value(v", "last_value(v", "nth_value(v, 2")+nulls+over(total, randomFrame(r, "ROWS", "%d")),
		pick(r, aggregate, "string_agg(CAST(v AS VARCHAR), '')")+over(total, randomFrame(r, "ROWS", "%d")),
		aggregate+over(peers, randomFrame(r, "GROUPS", "%d")),
		aggregate+over("coalesce(id, 3)"+direction, randomFrame(r, "RANGE", "%d")),
		aggregate+over("ts + INTERVAL '1' HOUR"+direction, randomFrame(r, "RANGE", pick(r, "INTERVAL '%d' DAY", "INTERVAL '%d' MONTH"))),
		aggregate+" OVER ("+partition+")",
	)
}

// randomOrdered returns a query of the tables of draft, and how DuckDB has it.
func randomOrdered(r *rand.Rand) (ours, theirs string) {
	table := func() string { return pick(r, "a", "changing", "(SELECT id, k % 2 AS k, v, ts FROM changing)") }
	partition, direction := pick(r, "", "", "PARTITION BY k % 2", "PARTITION BY v"), pick(r, "", " DESC", " NULLS FIRST", " DESC NULLS FIRST")
	switch from, limit, offset := table(), 1+r.IntN(5), r.IntN(4); r.IntN(8) {
	case 0:
		return fmt.Sprintf("SELECT id FROM %s ORDER BY id%s OFFSET %d ROWS FETCH FIRST %d ROWS WITH TIES", from, direction, offset, limit),
			fmt.Sprintf("SELECT id FROM %s WINDOW w AS (ORDER BY id%s) QUALIFY row_number() OVER w > %d AND rank() OVER w <= %d", from, direction, offset, offset+limit)
	case 1:
		ours = fmt.Sprintf("SELECT %s k FROM %s ORDER BY id%s, k, v %s OFFSET %d", pick(r, "", "DISTINCT ON (id)"), from, direction, pick(r, "", "LIMIT 3", "LIMIT 200"), offset)
	case 2:
		ours = fmt.Sprintf("SELECT x.id, x.k, x.v, y.id, y.m FROM %s x ASOF %s JOIN (SELECT id, v, max(k) AS m FROM %s GROUP BY id, v) y %s", from, pick(r, "", "LEFT"), table(),
			pick(r, "USING (v, id)", "ON x.v = y.v AND y.id "+pick(r, "<", "<=", ">", ">=")+" x.id", "ON x.id * 4 > y.id * 4 + y.v"))
	default:
		ours = "SELECT id, k, v"
		for range pick(r, 1, 1, 2, 3) {
			ours += ", " + randomCall(r, partition, direction)
		}
		ours += " FROM " + from
	}
	return ours, ours
}

var orderedTables = []string{"CREATE OR REPLACE TABLE a (id BIGINT, k BIGINT, v BIGINT, ts TIMESTAMP)", "CREATE OR REPLACE TABLE changing AS FROM a"}

// randomChange returns a change of one of some tables, and its statements for DuckDB.
func randomChange(r *rand.Rand, inputs []planner.Input) (input, sign int, row value.Row, statements []string) {
	input, sign = r.IntN(len(inputs)), 1
	at := value.ToTimestamp(pick(r, "2026-02-27", "2026-03-29")) + value.Timestamp(r.Int64N(8)*9*value.Hour)
	row = value.Row{pick(r, small(r), any(r.Int64N(20)), any(r.Int64N(20))), r.Int64N(30), small(r), at}
	table := inputs[input].Table
	if table.Changes {
		sign = pick(r, 1, 1, 1, -1)
		statements = append(statements, fmt.Sprint("DELETE FROM changing WHERE k = ", row[1]))
	}
	if sign > 0 {
		statements = append(statements, "INSERT INTO "+table.Name.Text+" VALUES "+literals(row))
	}
	return input, sign, row, statements
}

func TestWindowFunctionsEqualDuckDBAfterEveryRow(t *testing.T) {
	t.Parallel()
	duck := startDuck(t)
	for seed := range seed.Range(cases.Of(30 * *seeds)) {
		r := rand.New(rand.NewPCG(uint64(seed), 21))
		ours, theirs := randomOrdered(r)
		q := start(t, draftOf(ours).statements()...)
		q.deferral = pick(r, nil, &operator.Deferral{Urgent: true, Portion: r.IntN(4)}, &operator.Deferral{Urgent: true, Rows: 4 + r.IntN(16)})
		q.restart()
		statements, inputs := slices.Clone(orderedTables), q.plan.Stages[0].Inputs
		unseen := pick(r, 0, 0, 35) // so that long partitions are new
		for i := range 50 {
			input, sign, row, more := randomChange(r, inputs)
			statements = append(statements, more...)
			if _, err := q.push(inputs[input].Table.Name.Text, sign, operator.Beginning, row...); err != nil {
				t.Fatalf("seed %d: %s: %v", seed, ours, err)
			}
			pick(r, q.restart, q.checkpoint, func() {}, func() {})()
			if q.deferral != nil && (i < unseen || r.IntN(2) == 0) {
				continue
			}
			if q.deferral != nil {
				q.advance(operator.Beginning)
			}
			want, err := duck(append(statements, theirs)...)
			if err != nil {
				t.Fatalf("seed %d: %s: %v", seed, theirs, err)
			}
			q.expect(shown(want)...)
			statements = nil
		}
	}
}

func TestWindowFunctionsOfSeveralTasksGiveTheResultOfOne(t *testing.T) {
	t.Parallel()
	for seed := range seed.Range(cases.Of(30 * *seeds)) {
		r := rand.New(rand.NewPCG(uint64(seed), 22))
		query, _ := randomOrdered(r)
		sameAsOneTask(t, r, draftOf(query), checkpoint{}, 12, false)

		d := draftOf("SELECT * FROM (" + query + ") UNION ALL SELECT * FROM (" + query + ") WHERE false") // without a key
		prompt := &hosted{T: t, draft: d, state: checkpoint{}}
		deferring := &hosted{T: t, draft: d, state: checkpoint{}, deferral: &operator.Deferral{Urgent: true, Rows: pick(r, 0, r.IntN(8)), Portion: r.IntN(3)}}
		rescale := func() { deferring.rescale(pick(r, 1, 2, 3)) }
		prompt.rescale(1)
		rescale()
		for id := int64(0); id < 40; {
			tuples := prompt.randomTuples(r, &id, 8)
			prompt.push(tuples, 1)
			deferring.push(tuples, 2)
			pick(r, rescale, deferring.evict)()
			deferring.advance(1, rescale)
			if got, want := deferring.netRows(), prompt.netRows(); !maps.Equal(got, want) {
				t.Fatalf("%s\n got: %v\nwant: %v", query, got, want)
			}
		}
	}
}

func TestFinalResultsEqualThoseThatUpdate(t *testing.T) {
	t.Parallel()
	for seed := range seed.Range(cases.Of(60 * *seeds)) {
		r := rand.New(rand.NewPCG(uint64(seed), 23))
		d := draftOf(narrow + "SELECT * FROM (" + randomQuery(r, seed%2) + ") UNION ALL SELECT count(*), 0 FROM a") // it updates, without a key
		updating := &hosted{T: t, draft: d, state: checkpoint{}}
		final := &hosted{T: t, draft: d, state: checkpoint{}, deferral: &operator.BoundedDeferral, final: true}
		updating.rescale(1)
		final.rescale(pick(r, 1, 3))
		tuples := updating.randomTuples(r, new(int64), 60-seed%2*40)
		for _, h := range []*hosted{updating, final} {
			h.push(tuples, 1)
			pick(r, h.evict, h.checkpoint)()
			h.advance(operator.End, func() {})
		}
		if got, want := final.netRows(), updating.netRows(); !maps.Equal(got, want) {
			t.Fatalf("%s\n got: %v\nwant: %v", d.query, got, want)
		}
	}
}

// asFinal returns the statements of a draft as gstorm sql has them for files.
func asFinal(statements []string) []string {
	bounded := strings.NewReplacer("AS ts)", "AS ts) WITH (bounded = true)", "changes = true", "changes = true, bounded = true")
	return []string{"SET 'shown' = 'true'", bounded.Replace(strings.Join(statements, ";"))}
}

// netRows returns how often each row is in a result without a key.
func (h *hosted) netRows() map[string]int {
	rows := map[string]int{}
	for _, change := range h.results {
		if row, deleted := strings.CutSuffix(change, "delete]"); deleted {
			rows[row]--
		} else {
			rows[strings.TrimSuffix(change, "insert]")]++
		}
	}
	maps.DeleteFunc(rows, func(_ string, n int) bool { return n == 0 })
	return rows
}

// counting is a query of the table t, whose results are only counted.
type counting struct {
	testing.TB
	flow    *operator.Flow
	changes int
}

func startCounting(t testing.TB, options, query string) *counting {
	p, err := replan([]string{"SET 'shown' = 'true'", "CREATE TABLE t (k BIGINT PRIMARY KEY, v BIGINT) WITH (" + options + ")", query})
	if err != nil {
		t.Fatal(err)
	}
	return &counting{TB: t, flow: operator.NewFlow(p.Stages[0].Root, p.Store, p.Context)}
}

func (c *counting) push(k, v int) {
	result, _, err := c.flow.Push(0, []operator.Change{{Row: value.Row{int64(k), int64(v)}, Sign: 1}}, 0, operator.Beginning)
	if err != nil {
		c.Fatal(err)
	}
	c.changes += len(result)
}

func (c *counting) advance(watermark, now int64) {
	for more := true; more; more = c.flow.Behind() {
		c.flow.Advance(watermark, now, func(result []operator.Change) { c.changes += len(result) }, func(err error) { c.Fatal(err) })
	}
}

// readAll pushes unsorted rows, and ends the input.
func (c *counting) readAll(rows int) {
	for k := range rows {
		c.push(k, 1+k*7919%rows)
	}
	c.advance(operator.End, 0)
}

// sweeping are queries in which one row can change the results of all others.
var sweeping = map[string]string{
	"running": "SELECT k, sum(v) OVER (ORDER BY v) FROM t",
	"rank":    "SELECT k, rank() OVER (ORDER BY v) FROM t",
	"limit":   "SELECT k FROM t ORDER BY v LIMIT 50000",
	"share":   "SELECT k, v - sum(v) OVER () FROM t",
	"scalar":  "SELECT k, v - (SELECT sum(v) FROM t) FROM t",
	"join":    "SELECT k, n FROM t JOIN (SELECT k % 2 AS g, count(*) AS n FROM t GROUP BY 1) ON g = k % 2",
	"asof":    "SELECT x.k, y.k FROM t x ASOF JOIN t y ON x.v + 10000000 > y.k",
}

func TestChangesOfAFileAreLinearInItsRows(t *testing.T) {
	const rows = 1000
	for _, query := range sweeping {
		c := startCounting(t, "bounded = true", query)
		c.readAll(rows)
		if c.changes != rows {
			t.Errorf("%s: %d changes for %d rows", query, c.changes, rows)
		}
	}
}

// local are queries in which a small change of a value only concerns a few rows.
var local = map[string]string{
	"running": "SELECT k, sum(k) OVER (ORDER BY v) FROM t",
	"rank":    "SELECT k, rank() OVER (ORDER BY v) FROM t",
	"lag":     "SELECT k, lag(k) OVER (ORDER BY v) FROM t",
	"moving":  "SELECT k, avg(v) OVER (ORDER BY v ROWS BETWEEN 2 PRECEDING AND 2 FOLLOWING) FROM t",
	"max":     "SELECT v, max(k) OVER () FROM t",
	"offset":  "SELECT v FROM t ORDER BY v OFFSET 5",
	"asof":    "SELECT x.k, y.k FROM t x ASOF JOIN t y ON x.v > y.v",
}

func startSorted(t testing.TB, query string, rows int) *counting {
	c := startCounting(t, "changes = true", query)
	for k := range rows {
		c.push(k, 2*k)
	}
	c.advance(operator.End, 0)
	c.changes = 0
	return c
}

func TestSmallChangesOfALargePartitionAreNotDeferred(t *testing.T) {
	for _, query := range local {
		c := startSorted(t, query, 1000)
		c.push(500, 1003)
		if c.changes == 0 || c.changes > 12 {
			t.Errorf("%s: %d changes", query, c.changes)
		}
	}
}

func TestDeferredChangesComeWhileInputContinues(t *testing.T) {
	c := startSorted(t, sweeping["rank"], 1000)
	c.flow.SetPace(operator.EndlessPace)
	for i, want := range []int{2001, 0, 2004} { // the second Advance is too soon
		c.changes = 0
		c.push(-1-i, -1-i)
		c.advance(operator.Beginning, int64(1+i/2)*value.Second)
		if c.changes != want {
			t.Errorf("row %d: %d changes, want %d", i, c.changes, want)
		}
	}
}

func TestAFrameThatOverflowsOnlyLosesItsOwnRow(t *testing.T) {
	q := start(t, "CREATE TABLE t (k BIGINT, v BIGINT)", "SELECT k, sum(v) OVER (ORDER BY k) > 0 FROM t")
	for k, v := range []int64{math.MaxInt64, 1, -5} {
		if _, err := q.push("t", 1, operator.Beginning, int64(k), v); err != nil {
			t.Fatal(err)
		}
	}
	q.advance(operator.End)
	q.expect("0 | true", "2 | true")
	if len(q.lost) != 1 {
		t.Errorf("reported: %v", q.lost)
	}
}

func TestAPartitionIsEmittedBeforeItExpires(t *testing.T) {
	q := start(t, "SET 'table.exec.state.ttl' = '1 s'", "CREATE TABLE t (k BIGINT)", "SELECT count(DISTINCT k) OVER (PARTITION BY k) FROM t")
	q.deferral = &operator.BoundedDeferral
	q.restart()
	q.flow.SetPace(operator.BoundedPace)
	if _, err := q.push("t", 1, operator.Beginning, int64(7)); err != nil {
		t.Fatal(err)
	}
	q.now = 2 * value.Second
	q.advance(operator.Beginning)
	q.expect("1")
	if q.flow.Entries() > 0 {
		t.Errorf("%d entries are left", q.flow.Entries())
	}
}

func TestAsOfJoinComparesUntypedStringsByTheirMeaning(t *testing.T) {
	q := start(t, "CREATE TABLE t (id BIGINT, k ANY, at ANY)", "SELECT x.id, y.id FROM t x ASOF JOIN t y ON x.k = y.k AND x.at > y.at")
	for id, row := range []value.Row{{"1", "2026-03-02T12:00:00+05:00"}, {int64(1), "2026-03-02T08:00:00Z"}} {
		if _, err := q.push("t", 1, operator.Beginning, int64(id), row[0], row[1]); err != nil {
			t.Fatal(err)
		}
	}
	q.expect("1 | 0")
}

func atTwoSizes(b *testing.B, queries map[string]string, run func(b *testing.B, query string, rows int)) {
	for _, name := range slices.Sorted(maps.Keys(queries)) {
		for _, rows := range []int{10_000, 100_000} {
			b.Run(fmt.Sprint(name, "/", rows), func(b *testing.B) { run(b, queries[name], rows) })
		}
	}
}

func BenchmarkWindowFunctionsOverAFile(b *testing.B) {
	atTwoSizes(b, sweeping, func(b *testing.B, query string, rows int) {
		for b.Loop() {
			startCounting(b, "bounded = true", query).readAll(rows)
		}
		b.ReportMetric(float64(b.Elapsed())/float64(b.N*rows), "ns/row")
	})
}

func BenchmarkUpdateOfAWindowFunction(b *testing.B) {
	atTwoSizes(b, local, func(b *testing.B, query string, rows int) {
		c := startSorted(b, query, rows)
		for i := 0; b.Loop(); i++ {
			k := i / 2 * 7919 % rows
			c.push(k, 2*k+3*(1-i%2)) // past its neighbour, and back
		}
		b.ReportMetric(float64(c.changes)/float64(b.N), "changes/op")
	})
}
