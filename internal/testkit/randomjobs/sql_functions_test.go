package randomjobs

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/hosttest"
	"github.com/gstorm/gstorm/internal/testkit/cases"
	"github.com/gstorm/gstorm/internal/testkit/seed"
)

// timedSteps wait for the watermark. Each reads the table ? and has its columns: a unique id, the event time ts, k and v.
var timedSteps = []string{
	"SELECT * FROM ? QUALIFY row_number() OVER (PARTITION BY k, id % 9 ORDER BY ts, id) = 1",
	"SELECT * FROM ? ORDER BY ts, id",
	"SELECT id, ts, k, lag(v) OVER (PARTITION BY k ORDER BY ts, id) AS v FROM ?",
	"SELECT id, ts, k, sum(v) OVER (PARTITION BY k ORDER BY ts RANGE INTERVAL '9' SECOND PRECEDING) AS v FROM ?",
	"SELECT min(id) AS id, window_time AS ts, k, sum(v) AS v FROM TUMBLE(?, ts, INTERVAL '4' SECOND) GROUP BY k, window_time",
	"SELECT min(id) AS id, window_end AS ts, k, max(v) AS v FROM TUMBLE(?, ts, INTERVAL '3' SECOND) GROUP BY k, window_end",
	"SELECT min(id) AS id, window_time AS ts, k, sum(v) AS v FROM SESSION(? PARTITION BY (k), ts, INTERVAL '2' SECOND) GROUP BY k, window_time",
	"SELECT id, window_time AS ts, k, v FROM TUMBLE(?, ts, INTERVAL '5' SECOND) QUALIFY row_number() OVER (PARTITION BY window_end ORDER BY v, id) <= 2",
	"SELECT x.id, x.ts, x.k, coalesce(y.v, x.v) AS v FROM ? x LEFT JOIN step0 y ON y.id = x.id + 1 AND y.ts BETWEEN x.ts AND x.ts + INTERVAL '2' SECOND",
	"SELECT id, ts, k, v FROM ? MATCH_RECOGNIZE (PARTITION BY k ORDER BY ts, id MEASURES S.id AS id, MATCH_ROWTIME() AS ts, U.v AS v " +
		"PATTERN (S U) WITHIN INTERVAL '20' SECOND DEFINE U AS v IS NOT NULL)",
}

// callingSteps call the function same, which returns its argument.
var callingSteps = []string{
	"SELECT id, ts, k, CAST(same(v) AS BIGINT) AS v FROM ?",
	"SELECT id, ts, k, CAST(same(same(v)) AS BIGINT) AS v FROM ?",
	"SELECT * FROM ? WHERE CAST(same(id) AS BIGINT) % 7 > 0",
}

// randomChain returns a script in which a function follows a given step, and other timed steps follow the function.
func randomChain(r *rand.Rand, first string) string {
	steps := []string{first, pick(r, callingSteps...), pick(r, timedSteps...)}
	for range r.IntN(3) {
		steps = append(steps, pick(r, pick(r, timedSteps, callingSteps)...))
	}
	script := "CREATE VIEW step0 AS SELECT CAST(id AS BIGINT) AS id, `at` AS ts, k, CAST(v AS BIGINT) AS v FROM a;\n"
	for i, step := range steps {
		script += fmt.Sprintf("CREATE VIEW step%d AS %s;\n", i+1, strings.ReplaceAll(step, "?", fmt.Sprint("step", i)))
	}
	return script + fmt.Sprintf("INSERT INTO chain SELECT id, ts, v FROM step%d", len(steps))
}

// TestFunctionsMakeNoRowLate: a call splits a query into bolts with their own watermarks. With disorder and kills, the result still
// is that of a calm run of the query without its calls.
func TestFunctionsMakeNoRowLate(t *testing.T) {
	for seed := range seed.Range(cases.Of(*jobs) / 2) {
		t.Run(strconv.Itoa(seed), func(t *testing.T) {
			t.Parallel()
			folders := []string{t.TempDir(), t.TempDir()}
			synctest.Test(t, func(t *testing.T) {
				r := rand.New(rand.NewPCG(uint64(seed), 2))
				script, c := randomChain(r, timedSteps[seed%len(timedSteps)]), newConditions(r)
				c.Carrying = true
				t.Logf("%s\nconditions %s", script, text(c))
				parts := shape{Step: 1000, Lag: 4000, Disorder: 4000}.partitions(r, 0)
				sorted := slices.SortedFunc(slices.Values(slices.Concat(parts...)), func(a, b row) int { return int(a.at - b.at) })
				want := runChain(t, r, &conditions{Workers: 1, MostTasks: 1}, folders[0], strings.ReplaceAll(script, "same(", "("), [][]row{sorted})
				same(t, "results", want, runChain(t, r, c, folders[1], script, parts))
			})
		})
	}
}

func runChain(t *testing.T, r *rand.Rand, c *conditions, folder, script string, parts [][]row) []string {
	results := &sink{slow: c.SlowSink, columns: []string{"id", "ts", "v"}, written: map[gstorm.Commit]bool{}}
	run := &runner{T: t, conditions: c, random: r, folder: folder, store: &hosttest.Commits{}}
	for _, interruption := range append(slices.Clone(c.Interruptions), "") {
		b := withSource(r, c, parts)
		b.SQLFunction("same", func(arguments ...any) (any, error) { return arguments[0], nil })
		b.SQL(fmt.Sprintf("SET 'parallelism.default' = '%d'; %s", 1+r.IntN(c.MostTasks), script))
		b.WriterFunc("results", results.write).From("chain", "", gstorm.Global)
		if lost := run.life(b.Topology(), interruption); lost > 0 && interruption != "kill" {
			t.Errorf("%d rows are lost", lost)
		}
	}
	return results.rows
}
