package job

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/planner"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/testkit/cases"
	"github.com/gstorm/gstorm/internal/testkit/seed"
)

// calling runs both stages of a query with one call of f, which returns its argument and another number each time.
type calling struct {
	*running // has the result
	stages   [2]*keeper
	states   [2]checkpoint
	waiting  []value.Row // calls
	calls    int64
}

func withFunction(query string) []string {
	return []string{
		"CREATE TABLE a (k BIGINT, v BIGINT)", "CREATE TABLE b (k BIGINT, v BIGINT)",
		"CREATE TABLE changing (k BIGINT PRIMARY KEY, v BIGINT) WITH (changes = true)", "CREATE FUNCTION f RETURNS ARRAY<BIGINT> AS 'f.py:f'", query,
	}
}

// become continues with the stored state and some statements.
func (c *calling) become(statements []string) {
	for i, old := range c.stages {
		version := versionOf(statements, 1-i)
		if old == nil {
			c.states[i] = checkpoint{}
		} else {
			c.check(old.SaveState(func(key string, stored json.RawMessage) {
				delete(c.states[i], key)
				if stored != nil {
					c.states[i][key] = stored
				}
			}))
			u := NewUpgrade(versionOf(c.statements, 1-i), version, "", false)
			if why, _ := u.PlanTarget(false, false); why != "" || u.Changes != nil {
				c.Fatal(why, u.Changes)
			}
			c.states[i] = upgraded(c.T, u, c.states[i])
		}
		k, err := version.open()
		c.check(err)
		for key, stored := range c.states[i] {
			c.check(k.RestoreState(key, stored))
		}
		k.flow.Borrow()
		setDeferral(k.stage.Root, nil)
		c.stages[i] = k
	}
	c.statements, c.plan = statements, c.stages[1].plan
	for c.stages[1].flow.Correcting() {
		c.apply(c.stages[1].flow.NextCorrection())
	}
}

func (c *calling) check(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err, c.statements)
	}
}

func (c *calling) feed(table string, sign int, row ...any) {
	first := c.stages[0]
	input := slices.IndexFunc(first.stage.Inputs, func(in planner.Input) bool { return in.Table.Name.Text == table })
	calls, _, err := first.flow.Push(input, []operator.Change{{Row: row, Sign: sign}}, 0, operator.Beginning)
	c.check(err)
	for _, call := range calls {
		c.waiting = append(c.waiting, value.Own(call.Row).([]any))
	}
}

func (c *calling) answer(call value.Row) []operator.Change {
	var result any
	if call[planner.CallNeeded] == true {
		c.calls++
		result = []any{call[planner.CallArguments], c.calls}
	}
	changes, _, err := c.stages[1].flow.Push(0, []operator.Change{{Row: value.Row{result, call[planner.CallRow]}, Sign: 1}}, 0, operator.Beginning)
	c.check(err)
	c.apply(changes)
	return changes
}

func (c *calling) answerAll() {
	for _, call := range c.waiting {
		c.answer(call)
	}
	c.waiting = nil
}

func TestCallsOnUpdatingRowsMayBeAnsweredInAnyOrder(t *testing.T) {
	t.Parallel()
	for seed := range seed.Range(cases.Of(100 * *seeds)) {
		r := rand.New(rand.NewPCG(uint64(seed), 12))
		query := randomQuery(r, seed%2)
		want, c := start(t, withFunction(query)...), &calling{running: &running{T: t}}
		want.advance(operator.Beginning)
		c.become(withFunction("SELECT k, f(v)[1] AS v, f(v)[2] AS number FROM (" + query + ")"))
		for step := range 30 {
			table, row, sign := pick(r, "a", "b", "changing"), value.Row{small(r), small(r)}, 1
			if table == "changing" {
				row[0], sign = r.Int64N(3), pick(r, 1, 1, -1)
			}
			_, err := want.push(table, sign, operator.Beginning, row...)
			c.check(err)
			c.feed(table, sign, row...)
			for len(c.waiting) > 0 && r.IntN(2) == 0 {
				i := r.IntN(len(c.waiting))
				c.answer(c.waiting[i])
				if !c.plan.Updating || r.IntN(4) > 0 { // otherwise it is repeated
					c.waiting = slices.Delete(c.waiting, i, i+1)
				}
			}
			if step == 15 {
				c.become(c.statements)
			}
		}
		c.answerAll()
		for i := range c.result {
			c.result[i] = c.result[i][:2]
		}
		c.expect(shown(want.result)...)
	}
}

func TestAnUpdateIsOneCallAndADeleteLeavesNoState(t *testing.T) {
	c := &calling{running: &running{T: t}}
	c.become(withFunction("SELECT k, f(v)[2] FROM changing"))
	var sizes []int
	for k := range int64(3) {
		c.feed("changing", 1, k, int64(1))
		c.answerAll()
		c.feed("changing", 1, k, int64(2))
		operations(c.answer(c.waiting[0]), c.plan.Key, func(_ value.Row, operation any) {
			if operation != "update" {
				t.Errorf("the sink gets %v", operation)
			}
		})
		c.waiting = nil
		c.feed("changing", -1, k, nil)
		c.answerAll()
		c.become(c.statements)
		sizes = append(sizes, len(c.states[1]))
	}
	c.expect()
	if c.calls != 6 || sizes[0] != sizes[2] {
		t.Errorf("%d calls, entries: %v", c.calls, sizes)
	}
}

func TestAnEditKeepsTheResultsOfCalls(t *testing.T) {
	c := &calling{running: &running{T: t}}
	c.become(withFunction("SELECT k, f(n)[2] AS number FROM (SELECT k, count(*) AS n FROM a GROUP BY k)"))
	c.feed("a", 1, int64(7), nil)
	c.feed("a", 1, int64(8), nil)
	c.answerAll()
	c.become(withFunction("SELECT k, 10 * f(n)[2] AS number FROM (SELECT count(*) AS n, k FROM a GROUP BY k)"))
	c.expect("7 | 10", "8 | 20")
	c.feed("a", 1, int64(7), nil)
	c.answerAll()
	c.expect("7 | 30", "8 | 20")
}
