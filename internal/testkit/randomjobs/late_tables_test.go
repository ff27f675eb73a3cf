package randomjobs

import (
	"fmt"
	"math/rand/v2"
	"strings"

	"github.com/gstorm/gstorm"
)

// These are the tableJobs with sessions and interval joins, whose lateness is declared.

// batchSessions returns DuckDB's query for sessions. A row begins one if its distance from the last row has a relation to the gap.
func batchSessions(relation string, gap int64) string {
	return fmt.Sprintf("SELECT k, max(ts) + %[1]d AS window_end, %[2]s FROM (SELECT *, sum(begins) OVER (PARTITION BY k ORDER BY ts) AS s FROM "+
		"(SELECT *, coalesce(ts - lag(ts) OVER (PARTITION BY k ORDER BY ts) %[3]s %[1]d, true)::INT AS begins FROM t)) GROUP BY k, s", gap, viewAggregates, relation)
}

func (j *tableJob) sessionFlow(r *rand.Rand) {
	gap, filters := pick[int64](r, 2000, 5000), r.IntN(2) == 0
	j.Form, j.Lateness = text(options{"gap": gap, "filters": filters}), pick[int64](r, 20_000, day)
	if j.oracle = batchSessions(">=", gap); filters {
		j.oracle += " HAVING count(*) % 2 = 1"
	}
	j.declare = func(b *gstorm.Builder, spout *gstorm.Declarer, tasks func() int) {
		f := spout.Flow().GroupBy("k").SessionWindow(duration(gap)).Lateness(duration(j.Lateness))
		if f = f.Aggregate("n", "count()", "ids", "sum(id)", "most", "max(v)").Parallelism(tasks()); filters {
			f = f.Each(slowAndFlaky(), "extra").Parallelism(tasks()).To(filter(b, "odd", "n % 2 == 1"))
		}
		f.Project("k", "window_end", "n", "ids", "most", "operation").GroupBy(viewKey...).To(addView(b, true).Parallelism(tasks()))
	}
}

func filter(b *gstorm.Builder, id, condition string) *gstorm.Declarer {
	return b.BuiltinBolt(id, "filter", options{"when": condition})
}

func (j *tableJob) sessionQuery(r *rand.Rand) {
	gap, most, having := pick[int64](r, 2, 5), pick(r, "max(v)", "count(DISTINCT v)"), pick(r, "", " HAVING count(*) % 2 = 1")
	j.Form = fmt.Sprintf("SELECT k, window_end, %s FROM SESSION(TABLE t PARTITION BY k, DESCRIPTOR(ts), INTERVAL '%d' SECOND) GROUP BY k, window_end", viewAggregates, gap)
	j.Form, j.oracle = strings.Replace(j.Form, "max(v)", most, 1)+having, strings.Replace(batchSessions(">", 1000*gap), "max(v)", most, 1)+having
	j.inSQLWithOption(r)
}

// The sides of joins have the even and the odd ids, so that a dead letter is missing from one.
const joinSides = "(SELECT * FROM t WHERE id % 2 = 0) x KIND JOIN (SELECT * FROM t WHERE id % 2 = 1) y"

func (j *tableJob) joinQuery(r *rand.Rand) {
	from := strings.Replace(joinSides, "KIND", pick(r, "", "LEFT", "FULL"), 1)
	j.Form = "SELECT coalesce(x.k, y.k) AS k, coalesce(x.id, y.id) AS window_end, count(*) AS n, sum(y.id) AS ids, max(y.v) AS most FROM " + from +
		" ON x.k = y.k AND y.ts BETWEEN x.ts AND x.ts + ? GROUP BY 1, 2"
	j.Form, j.oracle = strings.Replace(j.Form, "?", "INTERVAL '4' SECOND", 1), strings.Replace(j.Form, "?", "4000", 1)
	j.inSQLWithOption(r)
}

// bareJoinQuery has no state besides its join, and no oracle.
func (j *tableJob) bareJoinQuery(r *rand.Rand) {
	j.Form = "SELECT x.k, x.id AS window_end, y.id AS n FROM " + strings.Replace(joinSides, "KIND", "LEFT", 1) + " ON x.k = y.k AND y.ts BETWEEN x.ts AND x.ts + INTERVAL '4' SECOND"
	j.inSQLWithOption(r)
}

func (j *tableJob) innerJoinFlow(r *rand.Rand) { j.joinFlow(r, false) }
func (j *tableJob) leftJoinFlow(r *rand.Rand)  { j.joinFlow(r, true) }

// joinFlow counts the results of an inner join in windows. In a left join each row has one partner at most, whose result replaces that with nulls.
func (j *tableJob) joinFlow(r *rand.Rand, left bool) {
	j.Form, j.Lateness, j.Limit = text(options{"join": true, "left": left}), pick[int64](r, 20_000, day), 0
	on, within := "k", " AND abs(x.ts - y.ts) <= 4000"
	j.oracle = "SELECT x.k, greatest(x.ts, y.ts) // 10000 * 10000 + 10000, count(*), sum(x.id), max(y.id) FROM " + strings.Replace(joinSides, "KIND", "", 1) +
		" ON x.k = y.k" + within + " GROUP BY 1, 2"
	if left {
		on, j.oracle = "pair", "SELECT x.k, x.id, y.id FROM "+strings.Replace(joinSides, "KIND", "LEFT", 1)+" ON x.id = y.id - 1"+within
	}
	j.declare = func(b *gstorm.Builder, spout *gstorm.Declarer, tasks func() int) {
		selected := func(id string, fields ...any) *gstorm.Declarer {
			return b.BuiltinBolt(id, "map", options{"fields": fields})
		}
		key := options{on: map[string]string{"k": "k", "pair": "id - id % 2"}[on]}
		x := spout.Flow().To(filter(b, "even", "id % 2 == 0")).To(selected("x", key, options{"id": "id"}, options{"own": "k"}))
		y := spout.Flow().To(filter(b, "odd", "id % 2 == 1")).To(selected("y", key, options{"other": "id"}))
		f := x.Join(y, gstorm.Joining{On: []string{on}, Within: duration(4000), Left: left, Lateness: duration(j.Lateness)}).Parallelism(tasks())
		if left {
			f = f.To(selected("row", options{"k": "own"}, options{"window_end": "id"}, options{"n": "other"}).Parallelism(tasks()))
		} else {
			f = f.GroupBy("k").TumblingWindow(duration(10_000)).Lateness(duration(100*day)).Aggregate("n", "count()", "ids", "sum(id)", "most", "max(other)")
			f = f.Project("k", "window_end", "n", "ids", "most")
		}
		f.GroupBy(viewKey...).To(addView(b, false).Parallelism(tasks()))
	}
}
