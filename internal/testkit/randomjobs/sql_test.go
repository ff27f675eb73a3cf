package randomjobs

import (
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

// standardQueries have the columns a and b. The results of those that update have the key a. In the table, v is not yet a number, so a
// bad row may fail after it has changed state; in the view t it is.
var standardQueries = []struct {
	text    string
	updates bool
	model   func(o *outcome, rows []row) // nil: it has none
}{
	{"SELECT k AS a, SUM(v) AS b FROM t GROUP BY k", true, sumsByKey},
	{"SELECT n AS a, COUNT(*) AS b FROM (SELECT k, COUNT(v) AS n FROM t GROUP BY k) GROUP BY n", true, keysByCount},
	{"SELECT a, SUM(b) AS b FROM (SELECT 0 AS a, COUNT(*) AS b FROM raw UNION ALL SELECT 1, SUM(v) FROM t) GROUP BY a", true, nil},
	{"SELECT rn AS a, id AS b FROM (SELECT id, ROW_NUMBER() OVER (ORDER BY v DESC, id) AS rn FROM t) WHERE rn <= 3", true, highestThree},
	{"SELECT x.id AS a, COUNT(y.id) AS b FROM raw x LEFT JOIN t y ON x.id = y.v GROUP BY x.id", true, referrers},
	{"SELECT window_start AS a, COUNT(DISTINCT v) AS b FROM HOP(t, `at`, INTERVAL '2' SECOND, INTERVAL '6' SECOND) GROUP BY window_start, window_end", false, distinctInHops},
	{"SELECT window_start AS a, SUM(v) AS b FROM SESSION(TABLE t PARTITION BY k, DESCRIPTOR(`at`), INTERVAL '5' SECOND) GROUP BY k, window_start, window_end", false, nil},
	{"SELECT x.id AS a, y.v AS b FROM raw x LEFT JOIN t y ON x.k = y.k AND y.`at` BETWEEN x.`at` AND x.`at` + INTERVAL '3' SECOND", false, followers},
	{"SELECT id AS a, SUM(v) OVER (PARTITION BY k ORDER BY `at` RANGE INTERVAL '9' SECOND PRECEDING) AS b FROM t", false, recentSums},
	{"SELECT id AS a, LAG(v) OVER (PARTITION BY k ORDER BY `at`, id) AS b FROM t", false, nil},
	{"SELECT a, b FROM t MATCH_RECOGNIZE (PARTITION BY k ORDER BY `at`, id MEASURES S.id AS a, SUM(U.v) AS b " +
		"PATTERN (S U+) WITHIN INTERVAL '20' SECOND DEFINE U AS v > PREV(v))", false, nil},
}

// TestStandardSQLIsUndisturbed: with bad rows, disorder and kills, a query has the result that a calm run has without them, and that of its model.
func TestStandardSQLIsUndisturbed(t *testing.T) {
	for seed := range seed.Range(cases.Of(*jobs) / 3) {
		t.Run(strconv.Itoa(seed), func(t *testing.T) {
			t.Parallel()
			folders := []string{t.TempDir(), t.TempDir()}
			synctest.Test(t, func(t *testing.T) {
				r, query := rand.New(rand.NewPCG(uint64(seed), 1)), standardQueries[seed%len(standardQueries)]
				c := newConditions(r)
				c.Carrying, c.Spills = true, seed/len(standardQueries)%2 == 0
				t.Logf("%s\nconditions %s", query.text, text(c))
				parts := shape{Step: 1000, Lag: 4000, Disorder: 4000, Bad: true}.partitions(r, 0)
				var bad []int
				good := slices.DeleteFunc(slices.Concat(parts...), func(one row) bool {
					if one.v == badValue {
						bad = append(bad, one.id)
					}
					return one.v == badValue
				})
				slices.SortFunc(good, func(a, b row) int { return int(a.at - b.at) })
				want, _ := runQuery(t, r, &conditions{Workers: 1, MostTasks: 1}, folders[0], query.text, query.updates, [][]row{good})
				got, letters := runQuery(t, r, c, folders[1], query.text, query.updates, parts)
				same(t, "results", want, got)
				if query.model != nil {
					var o outcome
					query.model(&o, good)
					want = nil
					for _, result := range o.results {
						want = append(want, text(result.values))
					}
					same(t, "results of the model", want, got)
				}
				same(t, "dead letters", texts(bad), letters)
			})
		})
	}
}

// withSource begins a topology with the spout a, whose lag is 4 seconds.
func withSource(r *rand.Rand, c *conditions, parts [][]row) *gstorm.Builder {
	b := gstorm.NewBuilder("job")
	addSource(b, r, c, parts)
	return b
}

func addSource(b *gstorm.Builder, r *rand.Rand, c *conditions, parts [][]row) *gstorm.Declarer {
	seed := r.Uint64()
	return b.Spout("a", func() gstorm.Spout {
		return &source{feed: &c.feed, parts: parts, random: rand.New(rand.NewPCG(seed, 0))}
	}).
		Parallelism(1+r.IntN(c.MostTasks)).Output("default", fields...).EventTime("at", duration(4000)).Set(gstorm.Positions, true)
}

func runQuery(t *testing.T, r *rand.Rand, c *conditions, folder, query string, updates bool, parts [][]row) (rows, letters []string) {
	results := &sink{slow: c.SlowSink, columns: []string{"a", "b"}, written: map[gstorm.Commit]bool{}}
	if updates {
		results.columns = []string{"operation", "a", "b"}
	}
	run := &runner{T: t, conditions: c, random: r, folder: folder, store: &hosttest.Commits{}}
	for _, interruption := range append(slices.Clone(c.Interruptions), "") {
		b := withSource(r, c, parts)
		b.BuiltinBolt("query", "sql", options{"sql": []string{
			"CREATE TABLE raw (id BIGINT, `at` TIMESTAMP(3), k ANY, v ANY, WATERMARK FOR `at` AS `at` - INTERVAL '4' SECOND)",
			"CREATE VIEW t AS SELECT id, `at`, k, CAST(v AS BIGINT) AS v FROM raw", query,
		}}).From("a", "", gstorm.Global)
		b.WriterFunc("results", results.write).From("query", "", gstorm.Global)
		run.life(b.Topology(), interruption)
	}
	if !updates {
		return results.rows, run.deadLetters()
	}
	current := map[string]string{}
	for _, change := range results.rows {
		operation, content, _ := strings.Cut(change, ",")
		key := content[:strings.LastIndexByte(content, ',')]
		if _, exists := current[key]; exists == strings.Contains(operation, "insert") {
			t.Errorf("%s does not fit the changes before it", change)
		}
		if current[key] = content; strings.Contains(operation, "delete") {
			delete(current, key)
		}
	}
	for _, content := range current {
		rows = append(rows, "["+content)
	}
	return rows, run.deadLetters()
}
