package job

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/spill/spilltest"
	"github.com/gstorm/gstorm/internal/sql/lockstep"
	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/testkit/cases"
	"github.com/gstorm/gstorm/internal/testkit/seed"
	"github.com/gstorm/gstorm/internal/value/badtuple"
	"github.com/gstorm/gstorm/internal/value/base64text"
	"github.com/gstorm/gstorm/internal/value/entrykey"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// hosted is the tasks of a query, with a host that records all that they emit and report.
type hosted struct {
	*testing.T
	draft
	ordered  bool
	deferral *operator.Deferral // see setDeferral
	pace     *operator.Pace     // nil: that of the stage
	final    bool               // see asFinal
	state    checkpoint
	tasks    []*hostedTask
	starts   int // see restore

	mu                sync.Mutex
	results, problems []string
}

// hostedTask is the gstorm.Sink of a task.
type hostedTask struct {
	gstorm.BoltSink
	host    *hosted
	bolt    *keeper
	out     *gstorm.Collector
	current lockstep.Stamp
}

func (t *hostedTask) EventTime() int64 { return t.current.Time }
func (t *hostedTask) Watermark() int64 { return t.current.Watermark }

func (t *hostedTask) EmitAt(_ int64, _ string, values gstorm.Values) {
	t.host.note(&t.host.results, fmt.Sprint(values))
}

func (t *hostedTask) Lost(err error) {
	if row, is := errors.AsType[*badtuple.Derived](err); is {
		t.host.note(&t.host.problems, fmt.Sprint("rejected ", row.Values))
	} else {
		t.host.note(&t.host.problems, fmt.Sprint("late ", t.current))
	}
}

func (h *hosted) note(list *[]string, line string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	*list = append(*list, line)
}

func (h *hosted) must(err error) {
	if err != nil {
		panic(fmt.Sprint(h.query, ": ", err))
	}
}

// checkpoint stores the changes of all tasks, and checks that each key is stored by the task that would restore it.
func (h *hosted) checkpoint() {
	for i, task := range h.tasks {
		h.must(task.bolt.SaveState(func(key string, stored json.RawMessage) {
			if hash, has := lockstep.Hash(key); has && lockstep.Owner(hash, len(h.tasks)) != i || stored == nil && h.state[key] == nil {
				h.Fatalf("%s: task %d of %d stores %s as %s", h.query, i, len(h.tasks), key, stored)
			}
			h.state[key] = stored
		}))
	}
	maps.DeleteFunc(h.state, func(_ string, stored json.RawMessage) bool { return stored == nil })
}

func (h *hosted) rescale(n int) {
	h.checkpoint()
	h.tasks = nil
	h.starts++
	links := make([]chan []byte, n*n)
	for i := range links {
		links[i] = make(chan []byte, 2)
	}
	statements := h.statements()
	if h.final {
		statements = asFinal(statements)
	}
	for index := range n {
		k, err := versionOf(statements, 0).open()
		h.must(err)
		setDeferral(k.stage.Root, h.deferral)
		task := &hostedTask{host: h, bolt: k}
		task.out, k.converts = gstorm.NewCollector(task), false
		if n > 1 {
			k.Join(task.peers(index, n, links))
		}
		context := &gstorm.TaskContext{Tasks: n}
		for _, in := range k.stage.Inputs {
			context.Sources = append(context.Sources, gstorm.Source{Component: in.Table.Name.Text, Fields: append(slices.Clone(h.columns), Operation)})
		}
		disk := (&spilltest.Store{}).Disk()
		if h.starts%4 == 3 { // what is read in place stays in memory
			disk.Budget = 1 << 30
		}
		k.SpillTo(disk, true)
		h.must(k.Open(h.Context(), context))
		if h.pace != nil {
			k.flow.SetPace(*h.pace)
		}
		h.restore(k)
		h.tasks = append(h.tasks, task)
	}
}

// restore gives a task its state. At three starts of four it reads that in place, with estimates that are far off.
func (h *hosted) restore(k *keeper) {
	type table struct {
		format byte
		id     int
	}
	tables := map[table][]spill.Entry{}
	for key, stored := range h.state {
		var parts entrykey.Key
		isHeader := func() bool { return len(parts.Name) == 0 || string(parts.Name) == "replay end" }
		if h.starts%4 == 1 || !parts.Parse([]byte(key)) || isHeader() {
			h.must(k.RestoreState(key, stored))
			continue
		}
		row, _ := base64text.Decode(stored)
		tables[table{parts.Format, parts.Table}] = append(tables[table{parts.Format, parts.Table}], spill.Entry{Key: parts.Name, Row: row, Hash: parts.Hash})
	}
	for t, entries := range tables {
		section := spilltest.Section(entries, []int{1, 10_000}[h.starts/2%2])
		section.Format, section.Table = t.format, t.id
		h.must(k.RestoreInPlace(spill.Share{Section: section, Reader: section.NewReader()}))
	}
}

func (t *hostedTask) peers(index, n int, links []chan []byte) *lockstep.Peers {
	return &lockstep.Peers{
		Index: index, Count: n, Ordered: t.host.ordered,
		Exchange: func(to [][]byte) (from [][]byte) {
			for other, message := range to {
				links[other*n+index] <- message
			}
			for other := range n {
				from = append(from, <-links[index*n+other])
			}
			return from
		},
		Emit: func(row []byte, _ lockstep.Stamp) {
			values, err := packed.Values(row)
			t.host.must(err)
			t.EmitAt(0, "", values)
		},
		Sample: func(keys int, keyOf func(int) string) {
			if keys > 0 {
				keyOf(keys - 1)
			}
		},
	}
}

func (h *hosted) together(do func(index int, task *hostedTask)) {
	var all sync.WaitGroup
	for index, task := range h.tasks {
		all.Go(func() { do(index, task) })
	}
	all.Wait()
}

// push divides tuples among the first so many tasks.
func (h *hosted) push(tuples []lockstep.Tuple, takers int) {
	takers = min(takers, len(h.tasks))
	h.together(func(index int, task *hostedTask) {
		own := slices.Clone(tuples[min(index, takers)*len(tuples)/takers : min(index+1, takers)*len(tuples)/takers])
		if len(h.tasks) > 1 {
			task.bolt.Apply(own, takers, task.out)
		}
		for i := range own {
			task.current = own[i].Stamp
			if err := task.bolt.Execute(h.Context(), &own[i].Tuple, task.out); err != nil {
				h.note(&h.problems, fmt.Sprint("failed ", task.current))
			}
		}
	})
}

// advance calls between while the tasks are behind.
func (h *hosted) advance(to int64, between func()) {
	for {
		h.together(func(_ int, task *hostedTask) { h.must(task.bolt.Advance(h.Context(), time.UnixMilli(to), task.out)) })
		if !h.tasks[0].bolt.Behind() {
			return
		}
		between()
	}
}

func (h *hosted) evict() {
	h.checkpoint()
	for _, task := range h.tasks[:1+len(h.tasks)/2] {
		h.must(task.bolt.Evict(1))
	}
}

// risky are queries whose rows can fail, or whose results depend on the order of rows, after the key has changed.
var risky = []string{
	"SELECT k, 12 / (count(*) - 2) AS v FROM ? GROUP BY k",
	"SELECT n AS k, sum(6 / (n - 3)) AS v FROM (SELECT k, count(*) AS n FROM ? GROUP BY k) GROUP BY n",
	"SELECT x.k, 6 / (x.v - y.k) AS v FROM (SELECT DISTINCT k, v FROM ?) x JOIN (SELECT DISTINCT k, v FROM ?) y ON x.k = 3 / y.v",
	"SELECT k, max(v) FROM a GROUP BY k UNION ALL SELECT v, sum(6 / k) FROM a GROUP BY v",
	"SELECT 1 / count(*) FROM a WHERE 6 / v > 0",
	"INSERT INTO sink SELECT count(*), k FROM a GROUP BY k",
	"INSERT INTO sink SELECT v, k FROM changing",
	"SELECT v, first_value(k), last_value(k), array_agg(k) FROM (SELECT DISTINCT k, v FROM a) GROUP BY v",
	"SELECT * FROM (SELECT DISTINCT k, v FROM a) LIMIT 5",
	"SELECT n, last_value(k) FROM (SELECT k, count(*) AS n FROM TUMBLE(a, ts, INTERVAL '5' SECOND) GROUP BY k, window_end) GROUP BY n",
	"SELECT k, window_end, count(DISTINCT v), 6 / (count(*) - 2) FROM HOP(a, ts, INTERVAL '2' SECOND, INTERVAL '6' SECOND) GROUP BY k, window_end",
	"SELECT id, sum(6 / v) OVER (PARTITION BY k ORDER BY ts), 6 / (id % 4) FROM a",
	"SELECT id, 6 / lag(v) OVER (PARTITION BY k ORDER BY ts), count(*) OVER (PARTITION BY v ORDER BY ts) FROM a",
	"SELECT x.v, last_value(y.id) FROM a x LEFT JOIN changing FOR SYSTEM_TIME AS OF x.ts y ON x.k = y.k GROUP BY x.v",
	"SELECT x.id, y.id FROM a x LEFT JOIN versions FOR SYSTEM_TIME AS OF PROCTIME() y ON x.k = y.v",
	"SELECT x.id, y.id FROM a x JOIN changing FOR SYSTEM_TIME AS OF PROCTIME() y ON x.v = y.v",
	"SELECT y.k, count(*) FROM a x LEFT JOIN changing y ON x.k = y.k GROUP BY y.k",
	"SELECT x.k, y.v, count(*) FROM a x LEFT JOIN changing y ON x.k = y.k GROUP BY x.k, y.v",
	"SELECT * FROM a MATCH_RECOGNIZE (PARTITION BY k ORDER BY ts MEASURES x.id AS s, 6 / LAST(y.v) AS e PATTERN (x y+) WITHIN INTERVAL '9' SECOND DEFINE y AS y.v <= PREV(y.v))",
	"SELECT k, count(*) FROM (SELECT k FROM a UNION ALL VALUES (1), (7)) GROUP BY k",
	"SELECT id FROM a ORDER BY ts",
}

// randomTuples returns so many tuples of the query's tables, some of them late. Each has a watermark of its own.
func (h *hosted) randomTuples(r *rand.Rand, id *int64, n int) (tuples []lockstep.Tuple) {
	sources := h.tasks[0].bolt.sources
	for range n {
		*id++
		mark := int64(value.ToTimestamp("2026-03-02"))/value.Millisecond + *id*500
		t := lockstep.Tuple{Stamp: lockstep.Stamp{Time: mark/1000*1000 + pick[int64](r, 1, 1, 2, 3, 4, -3, -9)*1000, Watermark: mark}}
		operation := pick(r, "insert", "insert", pick(r, "update", "delete", "delete", pick(r, "insert", "truncate")))
		row, err := packed.AppendValues(nil, []any{*id, small(r), small(r), time.UnixMilli(t.Stamp.Time).UTC().Format(time.RFC3339), operation})
		h.must(err)
		t.Source, t.Packed = &sources[r.IntN(len(sources))], (&packed.Rows{Bytes: row}).Next()
		tuples = append(tuples, t)
	}
	return tuples
}

// sameAsOneTask runs a query in one task and in changing numbers of them, and compares each round's changes, failures and late rows.
func sameAsOneTask(t *testing.T, r *rand.Rand, d draft, state checkpoint, largest int, inOrder bool) {
	t.Helper()
	one := &hosted{T: t, draft: d, state: maps.Clone(state)}
	many := &hosted{T: t, draft: d, state: maps.Clone(state), ordered: inOrder || r.IntN(2) == 0}
	rescale := func() { many.rescale(pick(r, 1, 2, 3, 3, 7, 7)) }
	disturb := func() { pick(r, rescale, rescale, many.checkpoint, pick(r, many.evict, func() {}))() }
	compare := func() {
		for _, h := range []*hosted{one, many} {
			slices.Sort(h.problems)
			if !inOrder {
				slices.Sort(h.results)
			}
		}
		if !slices.Equal(one.results, many.results) || !slices.Equal(one.problems, many.problems) {
			t.Fatalf("%s\n1 task:  %v %v\n%d tasks: %v %v", d.query, one.results, one.problems, len(many.tasks), many.results, many.problems)
		}
		one.results, one.problems, many.results, many.problems = nil, nil, nil, nil
	}
	one.rescale(1)
	many.rescale(3)
	id := int64(min(len(state), 1) * 40)
	for range 8 {
		tuples := one.randomTuples(r, &id, 1+r.IntN(pick(r, 2, 5, largest)))
		one.push(tuples, 1)
		many.push(tuples, pick(r, 1, 1, 2, 7))
		compare()
		disturb()
		if mark := tuples[len(tuples)-1].Watermark; r.IntN(2) == 0 {
			one.advance(mark, nil)
			many.advance(mark, disturb)
			compare()
		}
	}
	one.advance(operator.End, nil)
	many.advance(operator.End, disturb)
	compare()
	one.checkpoint()
	many.checkpoint()
	if d.ttl == "0" && len(one.state) != len(many.state) {
		t.Fatalf("%s: one task stores %d entries, and several %d", d.query, len(one.state), len(many.state))
	}
}

// narrow gives randomQuery the tables that it needs.
const narrow = "WITH a AS (SELECT k, v FROM a), b AS (SELECT k, v FROM b), changing AS (SELECT k, v FROM changing) "

func TestTasksDoWhatOneTaskDoes(t *testing.T) {
	t.Parallel()
	for seed := range seed.Range(cases.Of(120 * *seeds)) {
		r := rand.New(rand.NewPCG(uint64(seed), 4))
		query := narrow + "SELECT * FROM (" + randomQuery(r, seed%3) + ")"
		sameAsOneTask(t, r, draftOf(query), checkpoint{}, 5, false)
		query, _, _ = strings.Cut(timed[seed%len(timed)].query, " => ")
		sameAsOneTask(t, r, draftOf(query), checkpoint{}, 120, !strings.Contains(query, "lead("))
		query = risky[seed%len(risky)]
		inOrder := strings.Contains(query, "_value(") || strings.Contains(query, "OVER") || strings.HasSuffix(query, "ts")
		sameAsOneTask(t, r, draftOf(strings.ReplaceAll(query, "?", pick(r, "a", "changing"))), checkpoint{}, 120, inOrder)
	}
}

func TestStateOfFormat1IsDividedAmongTasks(t *testing.T) {
	var states map[string]checkpoint
	text, err := os.ReadFile("testdata/format-1.json")
	if err != nil || json.Unmarshal(text, &states) != nil || len(states) == 0 {
		t.Fatal("no states:", err)
	}
	for name, state := range states {
		ttl, query, _ := strings.Cut(name, ": ")
		d := draftOf(query)
		d.ttl = ttl
		sameAsOneTask(t, rand.New(rand.NewPCG(1, 5)), d, state, 10, false)
	}
}

func TestUpdatingResultsOfSeveralTasksEqualDuckDB(t *testing.T) { equalsDuckDBInTasks(t, false) }

// TestNetChangesEqualDuckDB: flushes come at random moments, with spilled state, and with restarts before and within them.
func TestNetChangesEqualDuckDB(t *testing.T) { equalsDuckDBInTasks(t, true) }

func equalsDuckDBInTasks(t *testing.T, nets bool) {
	t.Parallel()
	duck := startDuck(t)
	if _, err := duck("PRAGMA disable_optimizer"); err != nil { // see duck.unoptimized
		t.Fatal(err)
	}
	for seed := range seed.Range(cases.Of(40 * *seeds)) {
		r, id := rand.New(rand.NewPCG(uint64(seed), 6)), int64(0)
		query := randomQuery(r, seed%3)
		h := &hosted{T: t, draft: draftOf(narrow + "SELECT count(*) AS n, k, v FROM (" + query + ") GROUP BY k, v"), state: checkpoint{}}
		statements := []string{"CREATE OR REPLACE TABLE a (k BIGINT, v BIGINT)", "CREATE OR REPLACE TABLE b AS FROM a", "CREATE OR REPLACE TABLE changing AS FROM a"}
		for _, i := range r.Perm(4) {
			restart := func() {
				h.pace = &operator.Pace{Nets: nets && r.IntN(5) > 0}
				if !h.pace.Nets { // what an earlier run has deferred must not wait for a pause
					h.pace.Quiet = value.Day
				}
				h.rescale([]int{1, 2, 3, 7}[i])
			}
			restart()
			tuples := h.randomTuples(r, &id, 5)
			if h.push(tuples, 2); nets {
				i = r.IntN(4)
				pick(r, restart, h.checkpoint)()
				more := h.randomTuples(r, &id, r.IntN(9))
				h.push(more, 2)
				tuples = append(tuples, more...)
				pick(r, restart, h.evict)()
				h.advance(1, pick(r, restart, h.evict))
			}
			for _, tuple := range tuples {
				statements = append(statements, h.statementsOf(tuple)...)
			}
			rows, err := duck(append(statements, "SELECT count(*), k, v FROM ("+query+") GROUP BY k, v")...)
			h.must(err)
			want, got := map[string]string{}, map[string]string{}
			for _, row := range rows {
				want[fmt.Sprintf("%v %v", row[1], row[2])] = fmt.Sprint(row[0])
			}
			for _, change := range h.results {
				cells := strings.Fields(strings.Trim(change, "[]"))
				key := cells[1] + " " + cells[2]
				got[key] = cells[0]
				if cells[3] == "delete" {
					delete(got, key)
				}
			}
			if !maps.Equal(got, want) || h.problems != nil {
				t.Fatalf("%s with %d tasks\n got: %v %v\nwant: %v", query, len(h.tasks), got, h.problems, want)
			}
			statements = nil
		}
	}
}

// statementsOf returns what applies a tuple of randomTuples in DuckDB.
func (h *hosted) statementsOf(t lockstep.Tuple) []string {
	values, err := t.Decode()
	h.must(err)
	insert := "INSERT INTO " + t.Source.Component + " VALUES " + literals(values[1:3])
	remove := "DELETE FROM changing WHERE k IS NOT DISTINCT FROM " + literals(values[1:2])
	switch {
	case t.Source.Component != "changing":
		return []string{insert}
	case values[4] == "truncate":
		return []string{"DELETE FROM changing"}
	case values[4] == "delete":
		return []string{remove}
	}
	return []string{remove, insert}
}
