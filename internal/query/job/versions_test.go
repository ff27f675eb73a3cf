package job

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/testkit/cases"
	"github.com/gstorm/gstorm/internal/testkit/seed"
)

type checkpoint = map[string]json.RawMessage

// draft is a query with what an edit can change around it.
type draft struct {
	query, ttl string
	columns    []string
}

func draftOf(query string) draft {
	return draft{query: query, ttl: "0", columns: []string{"id", "k", "v", "ts"}}
}

func (d draft) statements() []string {
	columns := strings.Replace(strings.Join(d.columns, " BIGINT, ")+" BIGINT", "ts BIGINT", "ts TIMESTAMP", 1) + ", WATERMARK FOR ts AS ts"
	return []string{
		"SET 'table.exec.state.ttl' = '" + d.ttl + "'", "CREATE TABLE a (" + columns + ")", "CREATE TABLE b (" + columns + ")",
		"CREATE TABLE versions (" + columns + ", PRIMARY KEY (k))", "CREATE TABLE changing (" + columns + ", PRIMARY KEY (k)) WITH (changes = true)",
		"CREATE TABLE sink (k BIGINT PRIMARY KEY, v BIGINT)", d.query,
	}
}

// feed pushes a part of the input that a seed stands for.
func (d draft) feed(q *running, seed uint64, from, to int64) {
	for id := from; id < to; id++ {
		r, mark := rand.New(rand.NewPCG(seed, uint64(id))), int64(value.ToTimestamp("2026-03-02"))+id*value.Second/2
		table, sign := pick(r, "a", "a", "a", "b", "b", "versions", "changing"), 1
		values := map[string]any{"id": id, "k": small(r), "v": small(r), "ts": value.Timestamp(mark + r.Int64N(4)*value.Second)}
		if table == "changing" {
			values["k"], sign = r.Int64N(3), pick(r, 1, 1, 1, -1)
		}
		var row value.Row
		for _, column := range d.columns {
			row = append(row, values[column])
		}
		q.advance(mark)
		if _, err := q.push(table, sign, mark, row...); err != nil {
			q.lost = append(q.lost, err)
		}
	}
}

// saved returns the state as the bolt stores it.
func (r *running) saved() checkpoint {
	r.checkpoint()
	state, e := checkpoint{}, entryEncoder{followsClock: r.flow.FollowsClock(), tables: r.flow.Tables()}
	for name, row := range r.stored {
		table, _ := strconv.Atoi(name[:4]) // checkpoint has written it
		key, stored := e.encode(table, name[4:], row)
		state[key] = stored
	}
	return state
}

// resume starts a query with stored state.
func resume(t *testing.T, d draft, state checkpoint) *running {
	t.Helper()
	q := start(t, d.statements()...)
	k := &keeper{query: &query{flow: q.flow}}
	for key, stored := range state {
		var row []byte
		if err := k.RestoreState(key, stored); err != nil || json.Unmarshal(stored, &row) != nil {
			t.Fatalf("%s: %v", d.query, err)
		}
		found, _ := parseKey(key, nil)
		if found.format == "" {
			found.table = slices.IndexFunc(k.stored, func(s operator.Stored) bool { return s.ID == found.table })
		}
		e := entryEncoder{format: k.format, tables: k.stored}
		if again, _ := e.encode(found.table, string(found.name), nil); again != key {
			t.Fatalf("%s would delete %s as %s", d.query, key, again)
		}
		q.stored[fmt.Sprintf("%04d%s", found.table, found.name)] = row
	}
	return q
}

func anyKey(state checkpoint) string { return slices.Min(slices.Collect(maps.Keys(state))) }

// upgraded converts state twice, as a worker does: for its tasks, and for its first checkpoint.
func upgraded(t *testing.T, u *Upgrade, state checkpoint) checkpoint {
	t.Helper()
	if !u.Converts() {
		return state
	}
	both := []checkpoint{{}, {}}
	for _, next := range both {
		for key, stored := range state {
			if err := u.Add(key, stored); err != nil {
				t.Fatal(err)
			}
		}
		if err := u.Finish(func(key string, stored json.RawMessage) { next[key] = stored }); err != nil {
			t.Fatal(err)
		}
	}
	if !reflect.DeepEqual(both[0], both[1]) {
		t.Fatal("two conversions differ")
	}
	return both[0]
}

// upgradeOf returns the upgrade between two drafts, and why it is refused.
func upgradeOf(t *testing.T, before, after draft, key string, newTarget bool) (u *Upgrade, refusal string) {
	t.Helper()
	var stored Version
	text, _ := json.Marshal(versionOf(before.statements(), 0)) // Valid fails otherwise
	if json.Unmarshal(text, &stored) != nil || !stored.Plan.Valid() || versionOf(after.statements(), 0) == nil {
		t.Fatalf("no plan of %v or %v", before, after)
	}
	u = NewUpgrade(&stored, versionOf(after.statements(), 0), key, false)
	if u.Changes != nil {
		return u, strings.Join(u.Changes, "; ")
	}
	refusal, _ = u.PlanTarget(newTarget, false)
	return u, refusal
}

const rowsBefore, rowsInAll = 24, 48

// continues edits a query after some rows, and returns why that is refused. Otherwise it expects the result of a run without the edit.
// state replaces the one that the first draft stores, unless it is nil.
func continues(t *testing.T, seed uint64, state checkpoint, drafts ...draft) (refusal string) {
	t.Helper()
	defer func() {
		if t.Failed() {
			t.Logf("seed %d: %q", seed, drafts)
		}
	}()
	first, last := drafts[0], drafts[len(drafts)-1]
	old, whole := start(t, first.statements()...), start(t, last.statements()...)
	if seed%2 == 1 && state == nil && whole.plan.Updating { // the edit then meets deferred changes
		old.pace = operator.Pace{Nets: true, Quiet: value.Day}
		old.flow.SetPace(old.pace)
	}
	first.feed(old, seed, 0, rowsBefore)
	last.feed(whole, seed, 0, rowsBefore)
	if old.lost != nil || whole.lost != nil {
		return "rows fail"
	}
	if state == nil {
		state = old.saved()
	}
	target := old.result
	for i, d := range drafts[1:] { // corrections wait until the last one runs
		newTarget := seed%7 == 6
		u, refusal := upgradeOf(t, drafts[i], d, anyKey(state), newTarget)
		if refusal != "" {
			return refusal
		}
		if i > 0 && u.From.Plan.Updating && !u.To.Plan.Updating {
			return "corrections may be left, and could not be emitted"
		}
		state = upgraded(t, u, state)
		if newTarget {
			target = nil
		}
		for n, row := range target {
			target[n] = nil
			for _, place := range u.Result.From {
				target[n] = append(target[n], append(value.Row{nil}, row...)[place+1])
			}
		}
	}
	q := resume(t, last, state)
	q.result = target
	if !q.plan.Updating { // written rows stay as they are
		q.result = slices.Clone(whole.result)
	}
	for q.flow.Correcting() {
		q.apply(q.flow.NextCorrection())
	}
	if old.pace.Nets {
		q.advance(operator.Beginning)
		whole.advance(operator.Beginning)
	}
	q.expect(shown(whole.result)...)
	for _, each := range []*running{q, whole} {
		last.feed(each, seed, rowsBefore, rowsInAll)
		each.advance(operator.End)
	}
	q.expect(shown(whole.result)...)
	return ""
}

// storing has a query for each operator with state, with keys of several columns.
var storing = []string{
	"SELECT k, v, count(*) AS n, count(DISTINCT id % 3) AS d, sum(DISTINCT id % 4) AS s, max(id) AS m FROM a WHERE id > 1 AND v < 3 GROUP BY k, v HAVING count(*) > 1",
	"SELECT v, min(id) AS lo, max(k) AS hi, array_agg(k ORDER BY k) AS ks FROM changing GROUP BY v",
	"SELECT k, v, window_end, sum(id), count(DISTINCT id) FROM TUMBLE(a, ts, INTERVAL '10' SECOND) GROUP BY k, v, window_start, window_end",
	"SELECT k, v, window_end, sum(id), max(id) FROM HOP(a, ts, INTERVAL '5' SECOND, INTERVAL '10' SECOND) GROUP BY window_start, k, v, window_end",
	"SELECT k, v, sum(id), min(id) FROM a GROUP BY k, v, SESSION(ts, INTERVAL '6' SECOND)",
	"SELECT k, sum(v), count(DISTINCT id) FROM a GROUP BY k, SESSION(ts, INTERVAL '6' SECOND)",
	"SELECT x.k, x.id, y.id FROM changing x LEFT JOIN b y ON x.k % 2 = y.k AND x.v = y.v",
	"SELECT x.k, x.id, y.id FROM a x FULL JOIN b y ON x.k = y.k AND x.v = y.v AND y.ts BETWEEN x.ts - INTERVAL '9' SECOND AND x.ts",
	"SELECT x.id, y.id, y.v FROM a x LEFT JOIN changing FOR SYSTEM_TIME AS OF x.ts y ON x.k = y.k",
	"SELECT x.id, y.id, y.v FROM a x JOIN b FOR SYSTEM_TIME AS OF PROCTIME() y ON x.k = y.k AND x.v = y.v",
	"SELECT k, v, id, ts FROM a QUALIFY row_number() OVER (PARTITION BY k, v ORDER BY id DESC) <= 2",
	"SELECT k, v, id FROM changing ORDER BY v % 2 LIMIT 2",
	"SELECT id, sum(id) OVER w, min(id) OVER w FROM a WINDOW w AS (PARTITION BY k, v ORDER BY ts RANGE INTERVAL '9' SECOND PRECEDING)",
	"SELECT id, v, lag(v) OVER w, lead(id) OVER w FROM a WINDOW w AS (PARTITION BY k ORDER BY ts, id)",
	"SELECT * FROM a MATCH_RECOGNIZE (PARTITION BY k ORDER BY ts MEASURES FIRST(X.id) AS f, sum(Y.v) AS s PATTERN (X Y+ Z) DEFINE Y AS count(Y.id) < 3, Z AS Z.id > X.id AND PREV(Z.id) > 0)",
	"INSERT INTO sink SELECT count(*), k FROM a GROUP BY k, v",
	"SELECT x.id, y.ts, y.k FROM a x JOIN versions FOR SYSTEM_TIME AS OF PROCTIME() y ON x.v % 2 = y.v % 2 AND x.k % 2 = y.id % 2",
}

// rewrites are edits of a text. Many change its meaning, or make it invalid.
var rewrites = func() (list [][2]string) {
	const item, condition = `\b([\w.]+(?:\([^()]*\))?(?: OVER w)?(?: AS \w+)?)`, `\b([\w.]+(?: % 2)? [<>=]+ [\w.]+)`
	for range 6 {
		list = append(list, [2]string{item + ", " + item, "$2, $1"}, [2]string{", " + item, ""}, [2]string{condition + " AND " + condition, "$2 AND $1"})
	}
	return append(list, [][2]string{
		{`\bk\b`, "v"}, {`\bv\b`, "k"}, {`\bid\b`, "v"}, {`\bx\.`, "y."}, {`\b\d+\b`, "2"}, {`\b\d+\b`, "1"}, {` [<>=]+ `, " < "}, {` [<>=]+ `, " >= "}, {`([\w.]+) > (\w+)`, "$2 < $1"},
		{`\b(sum|min|count)\(`, "max("}, {`\blag\b`, "lead"}, {`row_number|dense_rank`, "rank"}, {`DISTINCT | DESC| ALL|NOT |LEFT |FULL | NULLS FIRST`, ""},
		{`(LEFT |RIGHT |FULL )?JOIN`, "LEFT JOIN"}, {`EXCEPT`, "INTERSECT"}, {`ROLLUP`, "CUBE"}, {`Y\+`, "Y*"}, {`Y\+`, "Y+?"}, {` AND ` + condition, ""}, {` AND `, " OR "},
		{` FROM `, ", count(*) AS more FROM "}, {` FROM `, ", v + 1 AS more FROM "}, {` AS v\b`, " + 1 AS v"}, {`([\w.]+) FROM`, "coalesce($1, 0) AS v FROM"},
		{` GROUP BY`, " WHERE v > 0 GROUP BY"}, {`^.*$`, "WITH inner_rows AS ($0) SELECT * FROM inner_rows"}, {`^.*$`, "SELECT * FROM ($0) WHERE v <> 1"},
		{`^.*$`, "SELECT k FROM ($0)"}, {`^.*$`, "SELECT v * 2 AS v, k FROM ($0)"}, {`FROM a\b`, "FROM (SELECT v, ts, k, id FROM a)"},
	}...)
}()

func (d draft) edited(r *rand.Rand) draft {
	if r.IntN(3) == 0 {
		d.ttl = pick(r, "0", "1 day", "2 days")
	}
	if r.IntN(3) == 0 {
		d.columns = []string{"id", "k", "v", "ts", "unread"}[:4+r.IntN(2)]
		r.Shuffle(len(d.columns), reflect.Swapper(d.columns))
	}
	for range 10 {
		rule, next, from := pick(r, rewrites...), d, r.IntN(len(d.query))
		pattern := regexp.MustCompile(rule[0])
		if rule[0][0] == '^' {
			from = 0
		}
		if at := pattern.FindStringSubmatchIndex(d.query[from:]); at != nil {
			next.query = d.query[:from+at[0]] + string(pattern.ExpandString(nil, rule[1], d.query[from:], at)) + d.query[from+at[1]:]
			if _, err := replan(next.statements()); err == nil && slices.Equal(tableNames.FindAllString(d.query, -1), tableNames.FindAllString(next.query, -1)) {
				return next
			}
		}
	}
	return d
}

var tableNames = regexp.MustCompile(`\b(a|b|changing|versions)\b`)

func TestAnUnreadColumnOnTheRightOfAnAsOfJoin(t *testing.T) {
	for table, keeps := range map[string]bool{"b": true, "changing": false} {
		narrow := draftOf("SELECT x.id, y.id FROM a x ASOF JOIN " + table + " y ON x.k = y.k AND x.id >= y.id")
		wide := narrow
		wide.columns = append(slices.Clone(narrow.columns), "unread")
		for _, drafts := range [][]draft{{narrow, wide}, {wide, narrow}} {
			if refusal := continues(t, 1, nil, drafts...); (refusal == "") != keeps {
				t.Errorf("%s: the refusal is %q", table, refusal)
			}
		}
	}
}

func TestKeptStateGivesTheResultOfTheNewText(t *testing.T) {
	t.Parallel()
	all, kept := cases.Of(300**seeds), 0
	for seed := range seed.Range(all, 8105492671) {
		r := rand.New(rand.NewPCG(uint64(seed), 9))
		byTime, _, _ := strings.Cut(pick(r, timed...).query, " => ")
		drafts := []draft{draftOf(pick(r, pick(r, storing...), byTime, tableNames.ReplaceAllString(randomQuery(r, r.IntN(2)), "(SELECT k, v FROM $0)")))}
		drafts[0].ttl = pick(r, "0", "0", "1 day")
		for range pick(r, 1, 1, 2) {
			drafts = append(drafts, drafts[len(drafts)-1].edited(r))
		}
		if continues(t, uint64(seed), nil, drafts...) == "" {
			kept++
		}
	}
	t.Logf("%d of %d edits keep the state", kept, all)
	if kept < all/8 {
		t.Error("these are too few")
	}
}

// The file has what 8c4acec5 has stored.
func TestStateOfFormat1Continues(t *testing.T) {
	var states map[string]checkpoint
	text, err := os.ReadFile("testdata/format-1.json")
	if err != nil || json.Unmarshal(text, &states) != nil || len(states) == 0 {
		t.Fatal("no states:", err)
	}
	for name, state := range states {
		ttl, query, _ := strings.Cut(name, ": ")
		d := draftOf(query)
		d.ttl = ttl
		moved := draft{query, "2 days", []string{"unread", "ts", "id", "v", "k"}}
		if refusal := continues(t, 1, state, d, d) + continues(t, 1, state, d, d, moved); refusal != "" {
			t.Errorf("%s: %s", name, refusal)
		}
	}
}

func TestStandingQueryContinuesFormat1(t *testing.T) {
	fields := gstorm.Fields{"k"}
	s, err := CompileStanding("INSERT INTO n SELECT k, count(*) FROM a GROUP BY k", func(name string) (*Stream, error) {
		return &Stream{Component: name, Fields: fields}, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	bolt, err := s.Open(t.Context(), &gstorm.TaskContext{Sources: []gstorm.Source{{Component: "a", Fields: fields}}})
	if err != nil {
		t.Fatal(err)
	}
	k, state := bolt.(*StandingKeeper), checkpoint{
		`18248d57[1,0,"B3gAAA=="]`: []byte(`"CwgDAgsCBgJ4CwILAgMCCwQGAngDAg=="`),
		`18248d57[1,2,""]`:         []byte(`"CwYD//////////9/AwADAg=="`),
	}
	for key, stored := range state {
		if err := k.RestoreState(key, stored); err != nil {
			t.Fatal(err)
		}
	}
	result, _, err := k.flow.Push(0, []operator.Change{{Row: value.Row{"x"}, Sign: 1}}, 0, operator.Beginning)
	if err != nil || k.SaveState(func(key string, stored json.RawMessage) { state[key] = stored }) != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(result); got != "[{[x 1] -1} {[x 2] 1}]" || len(state) != 2 {
		t.Errorf("got %s, and the state %s", got, state)
	}
}

func TestEditsAreKeptOrNamed(t *testing.T) {
	for _, c := range []struct {
		query          int // in storing
		old, new, want string
		readable       bool
	}{
		{0, "GROUP BY k, v", "group by 2, A.K", "", true},
		{0, "id > 1 AND v < 3", "3 > v AND (id > 1)", "", true},
		{0, "a WHERE id > 1 AND", "(WITH w AS (SELECT v, k, id FROM a WHERE id > 1) SELECT * FROM w) WHERE", "", true},
		{0, "k, v, count(*) AS n, count(DISTINCT id % 3) AS d", "count(1) AS rows_so_far, v, k", "", true},
		{0, "count(*) > 1", "max(id) > 9", "", true},
		{0, "max(id) AS m", "max(id) * 2 AS m", "", true},
		{3, "window_start, k, v, window_end", "window_end, v, k, window_start", "", true},
		{4, "sum(id), min(id) FROM a GROUP BY k, v", "min(id) FROM a GROUP BY v, k", "", true},
		{5, ", count(DISTINCT id)", "", "", true},
		{6, "x.k % 2 = y.k AND x.v = y.v", "y.v = x.v AND x.k % 2 = y.k", "", true},
		{6, "x.id, y.id", "y.id + 1", "", true},
		{14, "sum(Y.v)", "max(Z.v)", "", true},
		{0, "v < 3", "v < 2", "WHERE has changed: was id > 1 AND v < 3, is id > 1 AND v < 2", true},
		{0, " FROM", ", round(sum(id), 2) AS fees FROM", "the aggregate fees is new", true},
		{0, "max(id)", "max(id + 1)", "the aggregate m has changed: was MAX(id), is MAX((id + 1))", true},
		{0, "max(id)", "sum(id)", "the aggregate m has changed: was MAX(id), is SUM(id)", false},
		{0, "GROUP BY k, v", "GROUP BY k, v, id", "GROUP BY has changed: was k, v, is k, v, id", false},
		{1, "GROUP BY", "WHERE k > 0 GROUP BY", "WHERE has changed: was none, is k > 0", false},
		{1, " FROM", ", sum(k) FROM", "the aggregate SUM(k) is new", false},
		{2, "'10' SECOND", "'1' HOUR", "the window has changed: was TUMBLE(ts, 10s), is TUMBLE(ts, 1h)", false},
		{6, "LEFT ", "", "the kind of join has changed: was LEFT, is INNER", false},
		{6, "y.id", "y.ts", "the JOIN has not stored the column ts", false},
		{10, "SELECT", "SELECT DISTINCT", "the operators with state have changed: were top-N; are top-N, then GROUP BY k, v, id, ts", false},
	} {
		before, after := draftOf(storing[c.query]), draftOf(strings.Replace(storing[c.query], c.old, c.new, 1))
		u, _ := upgradeOf(t, before, after, "", false)
		if got := continues(t, 1, nil, before, after); got != c.want || u.Unreadable == c.readable {
			t.Errorf("%s\n got: %s, unreadable: %t\nwant: %s", after.query, got, u.Unreadable, c.want)
		}
	}
}

func TestStoredKeysGetTheNewTimeToLive(t *testing.T) {
	const hours = 100 // at the edit
	for _, c := range []struct {
		before, after string
		expires       int64
	}{{"0", "2 h", hours + 2}, {"1 h", "5 h", hours + 5}, {"5 h", "1 h", hours + 1}, {"1 h", "0", 2 * hours}} {
		before, after := draftOf(storing[0]), draftOf(storing[0])
		before.ttl, after.ttl = c.before, c.after
		old := start(t, before.statements()...)
		old.now = hours * value.Hour
		before.feed(old, 1, 0, rowsBefore)
		u, _ := upgradeOf(t, before, after, "", false)
		q := resume(t, after, upgraded(t, u, old.saved()))
		for hour := int64(hours); hour < hours+8; hour++ {
			q.now = hour * value.Hour
			q.advance(operator.Beginning)
			if empty := q.flow.Entries() == 0; empty != (hour > c.expires) {
				t.Errorf("%v: %d entries at hour %d", c, q.flow.Entries(), hour)
			}
		}
	}
}

func TestEntriesOfAPartitionHaveOneHash(t *testing.T) {
	for _, query := range []string{storing[0], storing[3], storing[4], storing[7], storing[10], storing[12]} {
		d := draftOf(query)
		d.ttl = "1 day"
		q := start(t, d.statements()...)
		for id := range int64(8) {
			if _, err := q.push([]string{"a", "b"}[id%2], 1, operator.Beginning, id, int64(1), int64(2), value.Timestamp(id*value.Second)); err != nil {
				t.Fatal(err)
			}
		}
		q.advance(5 * value.Second)
		for key := range q.saved() {
			if key != `[0,2,0,""]` && !strings.HasPrefix(key, "[13657,2,") {
				t.Fatalf("%s has the key %s", query, key)
			}
		}
	}
}

func TestKeysExpireWhileAQueryIsStopped(t *testing.T) {
	d := draftOf("SELECT k, count(*) FROM a GROUP BY k")
	d.ttl = "1 h"
	q := start(t, d.statements()...) // its clock is in 1970
	d.feed(q, 1, 0, 20)
	h := &hosted{T: t, draft: d, state: q.saved()}
	h.rescale(1)
	k := h.tasks[0].bolt
	h.must(k.Restored())
	for k.Behind() { // as the host does before the first tuple
		h.advance(math.MinInt64, nil)
	}
	if k.flow.Entries() > 0 {
		t.Errorf("%d of %d entries are left", k.flow.Entries(), len(h.state))
	}
}
