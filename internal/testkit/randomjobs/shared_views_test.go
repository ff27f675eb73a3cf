package randomjobs

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/testkit/cases"
	"github.com/gstorm/gstorm/internal/testkit/duckdb"
	"github.com/gstorm/gstorm/internal/testkit/seed"
	"github.com/gstorm/gstorm/state"
)

// viewForms have state, and the columns id, k and v. ? is a relation with these columns.
var viewForms = []string{
	"SELECT id, k, v FROM ? QUALIFY row_number() OVER (PARTITION BY k, v ORDER BY id DESC) = 1",
	"SELECT max(id) AS id, k, count(*) % 5 AS v FROM ? GROUP BY k, id % 7",
	"SELECT sum(id) AS id, min(k) AS k, v FROM ? GROUP BY v HAVING count(*) % 3 > 0",
	"SELECT DISTINCT id % 9 AS id, k, v FROM ?",
	"SELECT x.id, y.k, y.v FROM ? x JOIN t y ON y.id = x.id + 1",
	"SELECT x.id, x.k, y.v FROM t x LEFT JOIN ? y ON y.id = x.id - 2",
	"SELECT id, k, rank() OVER (PARTITION BY k ORDER BY id DESC) % 4 AS v FROM ?",
	"SELECT id, k, v FROM t UNION ALL SELECT count(*), k, max(v) FROM ? GROUP BY k",
	"SELECT count(*) AS id, max(k) AS k, min(v) AS v FROM ?",
	"SELECT id, k, v FROM ? x WHERE NOT EXISTS (SELECT 1 FROM t y WHERE y.id = x.id + 3 AND y.k = x.k)",
}

// readerForms have the key k and a number n, which ends with a term that an edit changes.
var readerForms = []string{
	"SELECT k, count(*) + 0 AS n FROM ? GROUP BY k",
	"SELECT v AS k, sum(id) + 0 AS n FROM ? WHERE id % 2 = 0 GROUP BY v",
	"SELECT k, count(DISTINCT v) + 0 AS n FROM ? GROUP BY k",
	"SELECT x.k, sum(y.v) + 0 AS n FROM t x JOIN ? y ON x.id = y.id GROUP BY x.k",
	"SELECT x.k, max(y.id) + 0 AS n FROM ? x JOIN ? y ON x.v = y.v AND x.id < 20 GROUP BY x.k",
	"SELECT k, count(*) + 0 AS n FROM t WHERE id > (SELECT max(id) - 30 FROM ?) GROUP BY k",
	"SELECT k, count(*) + 0 AS n FROM t WHERE id IN (SELECT id FROM ?) GROUP BY k",
	"SELECT n AS k, count(*) + 0 AS n FROM (SELECT k, count(*) AS n FROM ? GROUP BY k) c GROUP BY c.n",
}

// martJob keeps views q0, q1 and so on of the views outer_view and inner_view.
type martJob struct {
	Inner, Outer string
	Readers      []string // "": it was removed
}

func newMartJob(r *rand.Rand) *martJob {
	j := &martJob{
		Inner: strings.ReplaceAll(pick(r, viewForms...), "?", "t"),
		Outer: strings.ReplaceAll(pick(r, viewForms...), "?", pick(r, "inner_view", "inner_view", "t")),
	}
	for range 2 + r.IntN(3) {
		reader := pick(r, readerForms...)
		for strings.Contains(reader, "?") {
			reader = strings.Replace(reader, "?", pick(r, "inner_view", "outer_view"), 1)
		}
		j.Readers = append(j.Readers, reader)
	}
	return j
}

// edited returns the job with one query less, or with another result of one.
func (j *martJob) edited(r *rand.Rand) *martJob {
	next := &martJob{j.Inner, j.Outer, slices.Clone(j.Readers)}
	i := 1 + r.IntN(len(j.Readers)-1)
	next.Readers[i] = pick(r, "", strings.Replace(j.Readers[i], "+ 0", "+ 10", 1))
	return next
}

func (j *martJob) topology(r *runner, parts [][]row) *gstorm.Topology {
	b := gstorm.NewBuilder("job")
	addSource(b, r.random, r.conditions, parts)
	script := fmt.Sprintf("SET 'parallelism.default' = '%d'; CREATE VIEW t AS SELECT CAST(id AS BIGINT) AS id, CAST(k AS VARCHAR) AS k, CAST(v AS BIGINT) AS v FROM a; "+
		"CREATE VIEW inner_view AS %s; CREATE VIEW outer_view AS %s;", 1+r.random.IntN(r.MostTasks), j.Inner, j.Outer)
	for i, reader := range j.Readers {
		if reader != "" {
			script += fmt.Sprintf("CREATE MATERIALIZED VIEW q%d AS %s;", i, reader)
		}
	}
	b.SQL(script)
	return b.Topology()
}

// rowsOf returns the rows of a materialized view.
func (r *runner) rowsOf(view string) (rows []string) {
	_, err := r.store.Load(func(c *state.Change) error {
		if c.Component == view && c.State == "" {
			var columns []any
			r.must(json.Unmarshal(c.Value, &columns))
			rows = append(rows, text(columns))
		}
		return nil
	})
	r.must(err)
	return rows
}

// TestQueriesOfCommonViewsEqualTheBatchAnswer: queries with net changes read views with state, through runs, kills, spilling, other numbers of
// tasks and edits. Runs with whole queries stand for a release, and for any edit after which a query needs its own copy of a view.
func TestQueriesOfCommonViewsEqualTheBatchAnswer(t *testing.T) {
	database := duckdb.Start(t)
	for seed := range seed.Range(cases.Of(*jobs / 5)) {
		t.Run(strconv.Itoa(seed), func(t *testing.T) {
			t.Parallel()
			r, folder := rand.New(rand.NewPCG(uint64(seed), 9)), t.TempDir()
			j := newMartJob(r)
			parts, _ := (&tableJob{Step: 1000, ordered: true}).input(r)
			parts = before(parts, 150)
			tables := map[int][]string{}
			synctest.Test(t, func(t *testing.T) {
				run := newRuns(t, r, folder)
				run.edited, run.wholeQueries = true, r.IntN(10) == 0
				times := append(someTimes(r, parts), math.MaxInt64)
				for i, at := range times[:len(times)-1] {
					part := asOf(parts, at)
					t.Logf("job %s, whole: %t", text(j), run.wholeQueries)
					run.runTo(pick(r, endOfInput, caughtUp), func() *gstorm.Topology { return j.topology(run, part) })
					if run.refused != nil {
						t.Fatal(run.refused)
					}
					j = j.editAfterKill(run, asOf(parts, times[i+1]))
				}
				run.runTo(endOfInput, func() *gstorm.Topology { return j.topology(run, parts) })
				for i := range j.Readers {
					tables[i] = run.rowsOf(fmt.Sprint("q", i))
				}
			})
			for i, reader := range j.Readers {
				if reader != "" {
					query := fmt.Sprintf(", inner_view AS (%s), outer_view AS (%s) SELECT k, n::BIGINT FROM (%s)", j.Inner, j.Outer, reader)
					same(t, reader, batchAnswer(t, database, query, slices.Concat(parts...)), tables[i])
				}
			}
		})
	}
}

// editAfterKill starts another version, at times after a kill of this one, and returns the one that the state then has.
func (j *martJob) editAfterKill(run *runner, read [][]row) *martJob {
	r := run.random
	run.catchesUp = false
	run.endless.Store(false)
	killed := r.IntN(3) == 0
	if killed {
		run.life(j.topology(run, read), "kill")
	}
	next, wasWhole := j, run.wholeQueries
	if run.wholeQueries = r.IntN(4) == 0; r.IntN(2) == 0 {
		next = j.edited(r)
	}
	run.Logf("killed: %t; then %s, whole: %t", killed, text(next), run.wholeQueries)
	if run.life(next.topology(run, read), ""); run.refused == nil {
		return next
	}
	if !strings.Contains(run.refused.Error(), "the last checkpoint has tuples") {
		run.Fatal(run.refused)
	}
	run.wholeQueries, run.refused = wasWhole, nil
	return j
}
