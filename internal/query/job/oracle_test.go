package job

import (
	"errors"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/internal/spill/spilltest"
	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/planner"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/testkit/duckdb"
	"github.com/gstorm/gstorm/internal/value/box"
)

var seeds = flag.Int("seeds", 1, "how many times the usual number of random cases are compared with DuckDB")

// duck is DuckDB in a process of its own.
type duck func(statements ...string) ([]value.Row, error)

func startDuck(t *testing.T) duck { return withValues(duckdb.Start(t)) }

func withValues(database duckdb.Database) duck {
	return func(statements ...string) ([]value.Row, error) {
		rows, err := database(statements...)
		for i, row := range rows {
			rows[i] = fromDuck(row).([]any)
		}
		return rows, err
	}
}

// unoptimized gives a second opinion, because the optimizer of DuckDB 2.0.1 is sometimes wrong: it has returned four rows for LIMIT 3.
func (d duck) unoptimized(query string) ([]value.Row, error) {
	rows, err := d("PRAGMA disable_optimizer", query)
	_, restoring := d("PRAGMA enable_optimizer")
	return rows, errors.Join(err, restoring)
}

func fromDuck(v any) any {
	switch v := v.(type) {
	case []any:
		for i := range v {
			v[i] = fromDuck(v[i])
		}
		return v
	case map[string]any:
		if v["time"] != nil {
			return value.ToTimestamp(v["time"])
		}
		return value.Number(v["number"])
	}
	return value.Import(v)
}

// shown returns rows as sorted lines, in which equal values are equal. Fractions have 12 digits, because DuckDB divides in floats.
func shown(rows []value.Row) []string {
	var lines []string
	for _, row := range rows {
		var cells []string
		for _, v := range row {
			switch value.KindOf(v) {
			case value.Exact, value.Double:
				whole := value.Integer.Type()
				if value.Catch(func() {
					if n := value.Cast(v, &whole); value.Compare(n, v) == 0 && (value.KindOf(v) == value.Exact || max(n.(int64), -n.(int64)) < 1e12) {
						v = n
					}
				}) != nil || value.KindOf(v) != value.Integer {
					v = value.Number(fmt.Sprintf("%.11e", value.ToFloat(v)))
					if f := value.ToFloat(v); f == math.Trunc(f) && math.Abs(f) < 1e12 {
						v = int64(f)
					}
				}
			case value.DateKind:
				v = value.ToTimestamp(v)
			}
			cells = append(cells, value.Show(v))
		}
		lines = append(lines, strings.Join(cells, " | "))
	}
	slices.Sort(lines)
	return lines
}

// literals returns a row as VALUES has it.
func literals(row value.Row) string {
	cells := make([]string, len(row))
	for i, v := range row {
		if cells[i] = "NULL"; v != nil {
			cells[i] = "'" + strings.ReplaceAll(value.String(v), "'", "''") + "'"
		}
	}
	return "(" + strings.Join(cells, ", ") + ")"
}

func pick[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

// running is a query without a host. It applies the changes of the result as a sink with its key would.
type running struct {
	*testing.T
	statements []string
	plan       *planner.Plan
	flow       *operator.Flow
	stored     map[string][]byte
	result     []value.Row
	now        int64
	lost       []error
	deferral   *operator.Deferral // see setDeferral
	pace       operator.Pace
	steps      int
}

func start(t *testing.T, statements ...string) *running {
	t.Helper()
	r := &running{T: t, statements: statements, stored: map[string][]byte{}}
	r.open()
	return r
}

func (r *running) open() {
	r.Helper()
	var err error
	if r.plan, err = replan(r.statements); err != nil {
		r.Fatalf("%v in\n%s", err, r.statements[len(r.statements)-1])
	}
	r.flow = operator.NewFlow(r.plan.Stages[0].Root, r.plan.Store, r.plan.Context)
	r.flow.Borrow()
	r.flow.SetPace(r.pace)
	setDeferral(r.plan.Stages[0].Root, r.deferral)
	r.plan.Store.SpillTo((&spilltest.Store{}).Disk(), true)
}

// evict moves the state to disk before every other step. Tables have another form before they first spill, so some queries begin late.
func (r *running) evict() {
	if r.steps++; r.steps%2 == 0 && r.steps > len(r.statements[len(r.statements)-1])%3*20 {
		r.checkpoint()
		if err := r.plan.Store.Evict(1); err != nil {
			r.Fatal(err)
		}
	}
}

// checkpoint stores what has changed, as bytes.
func (r *running) checkpoint() {
	put := func(table int, key string, row []byte) {
		name := fmt.Sprintf("%04d%s", table, key)
		if delete(r.stored, name); row != nil {
			r.stored[name] = slices.Clone(row)
		}
	}
	for _, p := range r.flow.Changes(put) {
		put(p.Table, p.Key, []byte(p.Row))
	}
}

// restart resumes with a new plan from a checkpoint.
func (r *running) restart() {
	r.checkpoint()
	r.open()
	for name, row := range r.stored {
		var table int
		if _, err := fmt.Sscanf(name[:4], "%d", &table); err != nil || !r.flow.Restore(table, name[4:], string(row)) {
			r.Fatalf("can't restore %q", name)
		}
	}
}

// push adds a row to a table, or with the sign -1 deletes one.
func (r *running) push(table string, sign int, mark int64, row ...any) (late bool, err error) {
	input := slices.IndexFunc(r.plan.Stages[0].Inputs, func(in planner.Input) bool { return in.Table.Name.Text == table })
	if input < 0 {
		return false, nil
	}
	r.evict()
	lent := value.Export(row).([]any)
	for i, v := range lent { // as in a block of rows, whose memory is used again
		if text, is := v.(string); is {
			memory := []byte(text)
			lent[i] = box.View(memory)
			defer clear(memory)
		}
	}
	changes, late, err := r.flow.Push(input, []operator.Change{{Row: lent, Sign: sign}}, r.now, mark)
	r.apply(changes)
	r.flow.Rejected(func(err error) { r.lost = append(r.lost, err) })
	return late, err
}

func (r *running) advance(to int64) {
	r.evict()
	for portions := 1; ; portions++ {
		r.flow.Advance(to, r.now, r.apply, func(err error) { r.lost = append(r.lost, err) })
		if !r.flow.Behind() {
			return
		}
		if to = operator.Beginning; (portions+r.steps)%5 == 0 { // the state knows the watermark
			r.restart()
		}
		if portions%2 == 0 {
			r.evict()
		}
	}
}

func (r *running) apply(changes []operator.Change) {
	key := r.plan.Key
	identity := func(row value.Row) string {
		if key == nil {
			return string(value.AppendKey(nil, row[:len(r.plan.Columns)]))
		}
		var values []any
		for _, column := range key {
			values = append(values, row[column])
		}
		return string(value.AppendKey(nil, values))
	}
	operations(changes, key, func(row value.Row, operation any) {
		at := slices.IndexFunc(r.result, func(other value.Row) bool { return identity(other) == identity(row) })
		if operation != "insert" && (at < 0 || !r.plan.Updating) || operation == "insert" && key != nil && at >= 0 {
			r.Fatalf("%s does not fit %q in\n%s", value.JSON(row), shown(r.result), r.statements[len(r.statements)-1])
		}
		if operation != "insert" {
			r.result = slices.Delete(r.result, at, at+1)
		}
		if operation != "delete" {
			r.result = append(r.result, value.Own(row).([]any))
		}
	})
}

// expect compares the result with rows as shown writes them.
func (r *running) expect(want ...string) {
	r.Helper()
	slices.Sort(want)
	if got := shown(r.result); !slices.Equal(got, want) {
		r.Fatalf("%s\n got: %s\nwant: %s", r.statements[len(r.statements)-1], strings.Join(got, "\n      "), strings.Join(want, "\n      "))
	}
}
