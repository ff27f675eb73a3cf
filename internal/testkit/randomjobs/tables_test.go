package randomjobs

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/hosttest"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/internal/testkit/cases"
	"github.com/gstorm/gstorm/internal/testkit/duckdb"
	"github.com/gstorm/gstorm/internal/testkit/seed"
	"github.com/gstorm/gstorm/state"
)

const day = 86400_000

// tableJob keeps a view with the columns k and window_end, which are its key, and n, ids and most.
type tableJob struct {
	Form     string // the steps of a flow, or a query
	Lateness int64  // 0: the default
	Limit    int    // of closed windows; 0: the default
	Step     int64  // the unit of all times

	oracle  string // DuckDB's query of the table t, whose times are numbers
	ordered bool   // rows must not be late, so the input has no pause and no wild time
	declare func(b *gstorm.Builder, spout *gstorm.Declarer, tasks func() int)
}

var tableJobs = []func(*tableJob, *rand.Rand){
	(*tableJob).flow, (*tableJob).flow, (*tableJob).flow, (*tableJob).query, (*tableJob).queryWithCondition, (*tableJob).queryWithOption, (*tableJob).orderedQuery,
	(*tableJob).sessionFlow, (*tableJob).sessionQuery, (*tableJob).innerJoinFlow, (*tableJob).leftJoinFlow, (*tableJob).joinQuery, (*tableJob).deduplicatedQuery,
	(*tableJob).queryWithCall,
}

const viewAggregates = "count(*) AS n, sum(id) AS ids, max(v) AS most"

// batchWindows returns DuckDB's query for windows that end after each slide. length is an expression, which can use the time ts.
func batchWindows(length any, slide, offset int64) string {
	return fmt.Sprintf("SELECT k, window_end, %s FROM (SELECT *, unnest(range((ts - %[4]d) // %[3]d * %[3]d + %[3]d + %[4]d, ts + %[2]v + 1, %[3]d)) AS window_end FROM t) "+
		"GROUP BY k, window_end", viewAggregates, length, slide, offset)
}

var viewKey = []string{"k", "window_end"}

func addView(b *gstorm.Builder, changes bool) *gstorm.Declarer {
	return b.BuiltinBolt("result", "materialize", options{"key": viewKey, "changes": changes})
}

func (j *tableJob) flow(r *rand.Rand) {
	slide := pick[int64](r, 2000, 10_000, 60_000)
	length := slide + pick(r, 0, 0, slide, 3*slide+1000)
	calendar, early, step := r.IntN(5) == 0, r.IntN(4) == 0, r.IntN(2) == 0
	if j.oracle = batchWindows(length, slide, length%slide); calendar {
		j.Step, j.oracle = 120_000, batchWindows(day, day, -330*60_000)
	}
	j.Form = text(options{"length": length, "slide": slide, "calendar": calendar, "early": early, "step": step})
	j.declare = func(b *gstorm.Builder, spout *gstorm.Declarer, tasks func() int) {
		f := spout.Flow().GroupBy("k")
		if calendar {
			f = f.TumblingWindow(duration(day)).InZone("Asia/Kolkata")
		} else {
			f = f.SlidingWindow(duration(length), duration(slide))
		}
		if early {
			f = f.Early(100 * time.Millisecond)
		}
		if f = f.Aggregate("n", "count()", "ids", "sum(id)", "most", "max(v)").Parallelism(tasks()); step {
			f = f.Each(slowAndFlaky(), "extra").Parallelism(tasks()).Concurrency(tasks(), false)
		}
		f.Project("k", "window_end", "n", "ids", "most").GroupBy(viewKey...).To(addView(b, false).Parallelism(tasks()))
	}
}

// slowAndFlaky returns a step in which a correction could overtake the result before it.
func slowAndFlaky() func(*gstorm.Tuple) (gstorm.Values, error) {
	var calls atomic.Int64
	return func(*gstorm.Tuple) (gstorm.Values, error) {
		n := calls.Add(1)
		if time.Sleep(duration(n % 3)); n%101 == 0 { // of the virtual clock
			return nil, errors.New("not now")
		}
		return gstorm.Values{0}, nil
	}
}

func (j *tableJob) query(r *rand.Rand) {
	step := pick[int64](r, 2, 10, 60)
	kind, size := pick(r, "TUMBLE", "HOP", "CUMULATE"), step*pick[int64](r, 2, 4)
	intervals := fmt.Sprintf("INTERVAL '%d' SECOND, INTERVAL '%d' SECOND", step, size)
	switch kind {
	case "TUMBLE":
		intervals, j.oracle = fmt.Sprintf("INTERVAL '%d' SECOND", step), batchWindows(1000*step, 1000*step, 0)
	case "HOP":
		j.oracle = batchWindows(1000*size, 1000*step, 0)
	default:
		j.oracle = batchWindows(fmt.Sprintf("%d - ts %% %[1]d", 1000*size), 1000*step, 0)
	}
	j.Form = fmt.Sprintf("SELECT k, window_end, %s FROM %s(t, ts, %s) GROUP BY k, window_start, window_end", viewAggregates, kind, intervals)
	most := pick(r, "max(v)", "count(DISTINCT v)")
	j.Form, j.oracle = strings.Replace(j.Form, "max(v)", most, 1), strings.Replace(j.oracle, "max(v)", most, 1)
	j.inSQL("")
}

// queryWithOption has steps after its windows that take back earlier results.
func (j *tableJob) queryWithOption(r *rand.Rand) {
	j.query(r)
	j.Form = strings.Replace(j.Form, "window_start, ", "", 1) // so that its changes have the key of the view
	then := pick(r, "? HAVING count(*) % 2 = 1",
		"SELECT w.n AS k, window_end, count(*) AS n, sum(ids) AS ids, max(most) AS most FROM (?) w GROUP BY w.n, window_end",
		"SELECT 1 AS k, window_end, n, ids, most FROM (?) w QUALIFY row_number() OVER (PARTITION BY window_end ORDER BY ids DESC, w.k) = 1")
	j.Form, j.oracle = strings.Replace(then, "?", j.Form, 1), strings.Replace(then, "?", j.oracle, 1)
	j.inSQLWithOption(r)
}

// deduplicatedQuery reads each row twice.
func (j *tableJob) deduplicatedQuery(r *rand.Rand) {
	j.query(r)
	j.Form = "WITH twice AS (SELECT t.* FROM t, UNNEST(ARRAY[1, 2])), d AS (SELECT * FROM twice QUALIFY row_number() OVER (PARTITION BY id ORDER BY ts) = 1) " +
		strings.Replace(j.Form, "(t, ts", "(d, ts", 1)
}

// queryWithCall has its windows and their aggregate in two stages.
func (j *tableJob) queryWithCall(r *rand.Rand) {
	j.query(r)
	j.Form = strings.Replace(j.Form, "sum(id)", "sum(CAST(same(id) AS BIGINT))", 1)
	declare := j.declare
	j.declare = func(b *gstorm.Builder, spout *gstorm.Declarer, tasks func() int) {
		b.SQLFunction("same", func(arguments ...any) (any, error) { return arguments[0], nil })
		declare(b, spout, tasks)
	}
}

// queryWithCondition has the default lateness, because no result is taken back.
func (j *tableJob) queryWithCondition(r *rand.Rand) {
	j.query(r)
	having := " HAVING " + pick(r, "count(*) > 1", "max(v) >= 3 AND k <> 'bob'", "min(v) < 5")
	j.Form, j.oracle = j.Form+having, j.oracle+having
}

func (j *tableJob) inSQLWithOption(r *rand.Rand) {
	j.Lateness = pick[int64](r, 20_000, day)
	j.inSQL(fmt.Sprintf("SET 'table.exec.emit.allow-lateness' = '%d s';", seconds(j.Lateness)))
}

func (j *tableJob) orderedQuery(r *rand.Rand) {
	j.ordered, j.Form = true, pick(r,
		"SELECT x.k, x.id AS window_end, count(*) AS n, sum(y.id) AS ids, max(y.v) AS most FROM t x JOIN t y ON x.k = y.k AND y.ts BETWEEN x.ts AND x.ts + ? GROUP BY x.k, x.id",
		"SELECT k, id AS window_end, count(*) OVER w AS n, sum(id) OVER w AS ids, max(v) OVER w AS most FROM t WINDOW w AS (PARTITION BY k ORDER BY ts RANGE ? PRECEDING)")
	j.Form, j.oracle = strings.Replace(j.Form, "?", "INTERVAL '9' SECOND", 1), strings.Replace(j.Form, "?", "9000", 1)
	j.inSQL("")
}

func (j *tableJob) inSQL(settings string) {
	j.declare = func(b *gstorm.Builder, _ *gstorm.Declarer, tasks func() int) {
		b.SQL(fmt.Sprintf("%s SET 'parallelism.default' = '%d'; "+
			"CREATE VIEW t AS SELECT CAST(id AS BIGINT) AS id, `at` AS ts, CAST(k AS VARCHAR) AS k, CAST(v AS BIGINT) AS v FROM a; "+
			"INSERT INTO answer %s", settings, tasks(), j.Form))
		updates := settings != "" || strings.Contains(j.Form, "JOIN")
		addView(b, updates).Parallelism(tasks()).From("answer", "", gstorm.FieldsGrouping, viewKey...)
	}
}

// input returns the partitions of the job's source, and the latest time that is not wild.
func (j *tableJob) input(r *rand.Rand) (parts [][]row, now int64) {
	parts, now = make([][]row, 1+r.IntN(3)), start
	wildOneIn := pick(r, 40, 1<<30)
	for id := range r.IntN(pick(r, 10, 100, 100, 1200)) {
		now += j.Step * pick[int64](r, 0, 0, 1, 1, 2)
		next := row{id: id + 1, at: now, k: pick[any](r, "ann", "ann", "bob", "", "ü"), v: pick[any](r, nil, r.IntN(10), r.IntN(10))}
		switch {
		case j.ordered:
		case r.IntN(wildOneIn) == 0:
			next.at += day * pick[int64](r, -30, 30, 3650) // the virtual clock is between the last two
		case r.IntN(5) == 0:
			next.at -= j.Step * r.Int64N(pick[int64](r, 10, 100, 1000))
		}
		p := r.IntN(len(parts))
		parts[p] = append(parts[p], next)
	}
	return parts, now
}

func (j *tableJob) topology(r *runner, parts [][]row) *gstorm.Topology {
	b := gstorm.NewBuilder("job")
	j.declare(b, addSource(b, r.random, r.conditions, parts), func() int { return 1 + r.random.IntN(r.MostTasks) })
	topology := b.Topology()
	if j.Lateness > 0 {
		topology.Config = topology.Config.Merge(gstorm.Config{gstorm.TimeLateness: seconds(j.Lateness)})
	}
	if j.Limit > 0 {
		topology.Config = topology.Config.Merge(gstorm.Config{gstorm.TimeLatenessWindows: j.Limit})
	}
	return topology
}

// run gives the job its input in several runs.
func (j *tableJob) run(r *runner, parts [][]row) {
	rows, read := len(slices.Concat(parts...)), 0
	for _, at := range someTimes(r.random, parts) {
		read += r.random.IntN(rows - read + 1)
		part, ending := before(parts, read+1), pick(r.random, endOfInput, endOfInput, caughtUp, longPause)
		if j.ordered {
			part, ending = asOf(parts, at), pick(r.random, endOfInput, caughtUp)
		}
		r.runTo(ending, func() *gstorm.Topology { return j.topology(r, part) })
	}
	r.runTo(endOfInput, func() *gstorm.Topology { return j.topology(r, parts) })
}

// stored returns the rows of the view, and the errors of the dead letters by the ids of their rows.
func (r *runner) stored() (rows []string, letters map[int]string) {
	letters = map[int]string{}
	_, err := r.store.Load(func(c *state.Change) error {
		if c.Component == state.Letters {
			var l deadletters.Letter
			var values []any
			r.must(json.Unmarshal(c.Value, &l))
			r.must(json.Unmarshal(l.Values, &values))
			id := values[0]
			if i := slices.Index(l.Fields, "tuple"); i >= 0 {
				tuple := values[i].(map[string]any)
				id = cmp.Or(tuple["id"], tuple["other"])
			}
			number, isRow := id.(float64)
			if !isRow {
				r.Errorf("a result of an earlier step is a dead letter: %s: %s", l.Values, text(l.Cause))
			}
			letters[int(number)] = text(l.Cause)
		} else if c.Component == "result" && c.Value[0] == '[' {
			var columns []any
			r.must(json.Unmarshal(c.Value, &columns))
			if end, err := time.Parse(time.RFC3339, fmt.Sprint(columns[1])); err == nil {
				columns[1] = end.UnixMilli()
			}
			rows = append(rows, text(columns))
		}
		return nil
	})
	r.must(err)
	return rows, letters
}

func batchAnswer(t *testing.T, database duckdb.Database, query string, input []row) (rows []string) {
	list := []options{}
	for _, r := range input {
		list = append(list, options{"id": r.id, "ts": r.at, "k": r.k, "v": r.v})
	}
	answer, err := database(fmt.Sprintf(`WITH t AS (SELECT unnest(from_json('%s', '[{"id":"INT","ts":"BIGINT","k":"TEXT","v":"INT"}]'), recursive := true)) %s`, text(list), query))
	if err != nil {
		t.Fatal(err)
	}
	for _, values := range answer {
		rows = append(rows, text(values))
	}
	return rows
}

// TestTablesEqualTheBatchAnswer: the input is out of order beyond the lag, has pauses and wild times, and is cut into runs with kills and other
// numbers of tasks. A view equals DuckDB's answer over all of it, less the dead letters, and within the allowed lateness there are none.
func TestTablesEqualTheBatchAnswer(t *testing.T) {
	database := duckdb.Start(t)
	for seed := range seed.Range(cases.Of(*jobs), 6113) {
		t.Run(strconv.Itoa(seed), func(t *testing.T) {
			t.Parallel()
			r, folder := rand.New(rand.NewPCG(uint64(seed), 7)), t.TempDir()
			j := &tableJob{Lateness: pick[int64](r, 0, 0, 20_000), Limit: pick(r, 0, 0, 0, 0, 30), Step: 1000}
			tableJobs[seed%len(tableJobs)](j, r)
			t.Logf("job %s", text(j))
			parts, latest := j.input(r)
			var table []string
			var letters map[int]string
			synctest.Test(t, func(t *testing.T) {
				run := newRuns(t, r, folder)
				j.run(run, parts)
				table, letters = run.stored()
			})
			counted := slices.DeleteFunc(slices.Concat(parts...), func(one row) bool {
				reason, isLetter := letters[one.id]
				mayBeLate := !j.ordered && (j.Limit > 0 || one.at < latest-cmp.Or(j.Lateness, 7*day))
				if isLetter && (!mayBeLate || !strings.Contains(reason, "lateness")) {
					t.Errorf("row %d, %s before the latest, is a dead letter: %s", one.id, duration(latest-one.at), reason)
				}
				return isLetter
			})
			same(t, "the view", batchAnswer(t, database, j.oracle, counted), table)
		})
	}
}

// TestStateStaysBoundedOverAYear: a job with allowed lateness runs once a month.
func TestStateStaysBoundedOverAYear(t *testing.T) {
	const rowsPerMonth = 30 * 24
	var rows []row
	for i := range 12 * rowsPerMonth {
		rows = append(rows, row{id: i + 1, at: start - 365*day + int64(i)*day/24, k: "ann", v: 1})
	}
	for name, define := range map[string]func(*tableJob, *rand.Rand){
		"flow": (*tableJob).flow, "query": (*tableJob).query, "sessions of a flow": (*tableJob).sessionFlow, "sessions of a query": (*tableJob).sessionQuery,
		"join of a flow": (*tableJob).leftJoinFlow, "join of a query": (*tableJob).bareJoinQuery,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r, j, folder := seed.Rand(8), &tableJob{}, t.TempDir()
			define(j, r)
			var sizes []int
			synctest.Test(t, func(t *testing.T) {
				run := &runner{T: t, conditions: &conditions{Workers: 1, MostTasks: 1, Checkpoints: true}, random: r, folder: folder, store: &hosttest.Commits{}}
				// Pauses keep the sides of a join in step. The floor skips a sample whose first row is far ahead, and that would depend on scheduling.
				run.SlowOneIn = 16
				for month := 1; month <= 12; month++ {
					run.life(j.topology(run, [][]row{rows[:month*rowsPerMonth]}), "")
					sizes = append(sizes, run.valuesBesidesTheView())
				}
			})
			if slices.Max(sizes) > 2*sizes[1] {
				t.Errorf("%s stores these numbers of values after each month: %v", j.Form, sizes)
			}
		})
	}
}

func (r *runner) valuesBesidesTheView() (count int) {
	_, err := r.store.Load(func(c *state.Change) error {
		if c.Component != "result" {
			count++
		}
		return nil
	})
	r.must(err)
	return count
}
