package planner

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/callrow"
	"github.com/gstorm/gstorm/internal/sql/eval"
	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/box"
)

// The columns of a stage with a Call.
const (
	CallRow       = iota // a string that has to come back with the result
	CallNeeded           // false for a retraction, which only passes the function's bolt
	CallArguments        // the first of them. In a stage with state, the event time follows the last
)

// call ends a stage with the arguments of a user's function, and begins one with its result as the last column.
func (p *planner) call(r *relation, t *term) *relation {
	name := t.function.Name.Text
	passed := &passedRows{function: t.function, context: p.Context, width: len(r.layout)}
	var results *operator.Results
	if r.updating {
		r = p.checkArguments(r, t)
		results = p.results(r, t)
		r = r.then(&operator.Calls{Key: results.Key, Last: p.Store.NewTable()}, "Number the changes for %s", name)
		p.ReadsClock, passed.more = true, operator.MessageValues
	}
	columns := []eval.Func{CallRow: passed.encode, CallNeeded: func(row value.Row) any { return results == nil || operator.NeedsCall(row) }}
	var types []value.Type
	for _, arg := range t.args {
		columns = append(columns, p.evaluate(arg, r))
		types = append(types, arg.shape.Type)
	}
	arguments := &operator.Project{Columns: columns}
	p.addStage(r.then(arguments, "Arguments of %s", name).node, t.function)
	stage := p.Stages[len(p.Stages)-1]
	stage.Arguments, stage.callText, stage.passed, stage.rows = types, t.text, slices.Clone(r.layout), passed
	if stage.Stateful() { // otherwise a call has the event time of its tuple
		arguments.Columns = append(arguments.Columns, earliestTime(r))
	}

	next := r.then(nil, "")
	answers := &operator.Map{Width: passed.width + 1 + passed.more, Fill: passed.decode}
	next.node = &operator.Node{Operator: answers, Source: len(p.inputs), About: "Call " + t.text}
	next.layout = append(next.layout, p.columnOf(t))
	inheritWindows(r, answers, next.node)
	if endsWithItsWindow(r.node) {
		passed.windows = answers.Windows
	}
	p.inputs = append(p.inputs, Input{Stage: len(p.Stages) - 1, passed: slices.Clone(r.layout)})
	if results == nil {
		return next
	}
	next.version = nil // a version can be skipped
	return next.then(results, "Keep the results of %s", name)
}

// endsWithItsWindow reports whether the last values of each row of a node are those of the only window of the row's time.
func endsWithItsWindow(n *operator.Node) bool {
	switch o := n.Operator.(type) {
	case *operator.Filter:
		return len(n.Inputs) == 1 && endsWithItsWindow(n.Inputs[0])
	case *operator.Windows:
		return o.Size == o.Step
	}
	return false
}

// earliestTime returns the function that computes the earliest event time in a row, or null. A watermark releases rows that are older
// than it. Their calls carry this time as their watermark, so that the rows are not late in the next stage.
func earliestTime(r *relation) eval.Func {
	var times []TimeColumn
	for i, c := range r.layout {
		is, timed := r.times[c]
		isEventTime := timed && !is.start && !is.processing
		if isEventTime && !r.updating {
			times = append(times, r.timeColumn(c, i))
		}
	}
	return func(row value.Row) (earliest any) {
		for _, column := range times {
			if at, ok := column.of(row); ok && (earliest == nil || at < earliest.(value.Timestamp)) {
				earliest = at
			}
		}
		return earliest
	}
}

// checkArguments makes error rows of the rows whose arguments can't be computed. Later they are messages, which are never retracted.
func (p *planner) checkArguments(r *relation, t *term) *relation {
	var computed []eval.Func
	for _, arg := range t.args {
		if arg.column == nil {
			computed = append(computed, p.evaluate(arg, r))
		}
	}
	if computed == nil {
		return r
	}
	return r.then(&operator.Check{Valid: func(row value.Row) { eval.All(computed, row) }}, "Check the arguments of %s", t.function.Name.Text)
}

// results returns the operator that stores the results of a call on a relation that updates. It only forgets rows if the relation does.
func (p *planner) results(r *relation, t *term) *operator.Results {
	s := p.Store
	o := &operator.Results{Rows: s.NewTable(), Highest: s.NewTable(), Missing: s.NewTable(), Deleted: s.NewTable()}
	if r.key != nil && containsAll(r.layout, r.key) {
		o.Key = r.indexes(r.key)
	} else if key := declaredKey(t); key != nil && containsAll(r.layout, key) {
		o.Key = r.indexes(key)
	}
	walk(r.node, 0, func(n *operator.Node, _ int) {
		if n.TTL() != nil && o.TTL == nil {
			o.TTL = p.ttl(t.at, "")
		}
	})
	return o
}

// KeyArguments is the option by which the function of a flow's steps lists the places of the arguments that identify a row.
const KeyArguments = "key arguments"

// declaredKey returns the columns that the option KeyArguments of a call names; nil: there are none, or one is an expression.
func declaredKey(call *term) (key []*column) {
	i := slices.IndexFunc(call.function.Options, func(o syntax.Option) bool { return o.Name.Text == KeyArguments })
	if i < 0 {
		return nil
	}
	for text := range strings.SplitSeq(fmt.Sprint(call.function.Options[i].Value), ",") {
		place, err := strconv.ParseUint(text, 10, 16)
		if err != nil || int(place) >= len(call.args) || call.args[place].column == nil {
			return nil
		}
		key = append(key, call.args[place].column)
	}
	return key
}

// resultsKey returns the terms that identify a stored result. in ends with the result.
func resultsKey(o *operator.Results, in []*column) []*term {
	if o.Key != nil {
		return at(in, o.Key...)
	}
	key := []*term{setting("the whole row")}
	for i, c := range in[:len(in)-1] {
		if c.compute == nil {
			key = append(key, at(in, i)...)
		}
	}
	return key
}

// passedRows converts the rows that go along with the calls of a function.
type passedRows struct {
	function    *syntax.Function
	context     *operator.Context
	width, more int // the number of values before and after the result
	room        int // how many bytes the next text probably needs

	// windows compute the last values of a row again, which is cheaper than passing them; nil: all values are passed.
	windows *operator.Windows
}

func (p *passedRows) encode(row value.Row) any {
	const spare, most = 32, 1024
	if p.windows != nil {
		row = row[:len(row)-operator.WindowValues]
	}
	text := callrow.Append(p.context.Values.Bytes(p.room)[:0], row)
	p.room = min(len(text)+spare, most)
	return p.context.Values.Text(box.View(text))
}

// decode fills a row from the result and the string of a call.
func (p *passedRows) decode(row, answer value.Row) {
	text, _ := answer[1].(string)
	if p.context.KeepsValues {
		text = strings.Clone(text) // a value must not keep other rows alive
	}
	if !p.fillWithWindow(row[:p.width], text) && !callrow.Fill(row[:p.width], row[p.width+1:], text, &p.context.Values) {
		value.Fail("the row that was passed along with a call of %s has not come back: if the query's columns have changed since the call, rebuild the query", p.function.Name.Text)
	}
	row[p.width] = p.result(answer[0])
}

// fillWithWindow fills a row from a text that lacks the values of its window, and reports whether it is such a text. Format 1 has them.
func (p *passedRows) fillWithWindow(row value.Row, text string) bool {
	window := len(row) - operator.WindowValues
	if p.windows == nil || !callrow.Fill(row[:window], nil, text, &p.context.Values) {
		return false
	}
	values := p.windows.First(row)
	row[window], row[window+1], row[window+2] = values[0], values[1], values[2]
	return true
}

// InFormat1 converts the column CallRow of a stage with a Call, for a worker of gstorm 0.4 or earlier.
func (s *Stage) InFormat1(text string) string {
	row, _ := callrow.Read(text) // what encode has written is valid
	if s.rows.windows != nil {
		row = append(row, s.rows.windows.First(row)...)
	}
	return callrow.Format1(row)
}

// Passed returns the row that has come back with the result of a call, by the names of its columns. It leaves out nulls, among them
// the columns that the query does not read. in has no Table.
func (in Input) Passed(text string) (map[string]any, error) {
	row, err := callrow.Read(text)
	fields := map[string]any{}
	for i, v := range row[:min(len(row), len(in.passed))] {
		if v != nil {
			fields[in.passed[i].label] = value.Export(v)
		}
	}
	return fields, err
}

// result converts what a function has returned, which may be a part of a block, to a value of its type that lives as long as its row.
func (p *passedRows) result(returned any) any {
	to := &p.function.Returns
	switch given := returned.(type) {
	case int64:
		if to.Kind == value.Integer && value.FitsBits(given, to.Precision) {
			return box.ScratchInt(&p.context.Values, given)
		}
	case json.Number:
		n, isInteger := value.ShortInteger(string(given))
		if isInteger && to.Kind == value.Integer && value.FitsBits(n, to.Precision) {
			return box.ScratchInt(&p.context.Values, n)
		}
		if isInteger {
			return value.Cast(box.ScratchInt(&p.context.Values, n), to)
		}
	case string:
		if !p.context.KeepsValues {
			return value.Cast(p.context.Values.Text(given), to)
		}
	}
	return value.Cast(value.Own(value.Import(returned)), to)
}

// A retried call would let later rows overtake its row. That matters where the last row of a key counts, so these calls keep their order by
// the part of that key which they have.

// OrderKeys returns gstorm.OrderKey for the function of each stage whose results must stay in order, by the stage's index.
func (p *Plan) OrderKeys() map[int][]string {
	found, last := map[int][]string{}, p.Stages[len(p.Stages)-1]
	var key []*column
	if p.RepeatsKeys() {
		key = tree.ColumnsAt(last.Root, p.Key)
	}
	last.findOrderKeys(last.Root, key, found)
	return found
}

// VersionKeys is OrderKeys for a result that needs every version of the rows that update. Their calls keep their order by the row's key.
func (p *Plan) VersionKeys() map[int][]string {
	found := map[int][]string{}
	for i, stage := range p.Stages {
		walk(stage.Root, 0, func(n *operator.Node, _ int) {
			if calls, is := n.Operator.(*operator.Calls); is && calls.Key != nil {
				found[i] = []string{}
				for _, column := range calls.Key {
					found[i] = append(found[i], strconv.Itoa(column))
				}
			}
		})
	}
	return found
}

// findOrderKeys adds the calls from a node down. key is that by which the node's output must be in order; nil: it need not be.
func (s *Stage) findOrderKeys(n *operator.Node, key []*column, found map[int][]string) {
	var partition []int
	switch o := n.Operator.(type) {
	case *operator.Results, *operator.Sorter, *operator.Sessions:
		key = nil
	case *operator.Group:
		key, partition = nil, o.Key
	case *operator.Top:
		key, partition = nil, o.Partition
	case *operator.Analytic:
		key, partition = nil, o.Partition
	case *operator.Map:
		in := s.Inputs[n.Source]
		if key != nil {
			numbers := in.numbersOf(key)
			if other, has := found[in.Stage]; has {
				numbers = slices.DeleteFunc(numbers, func(n string) bool { return !slices.Contains(other, n) })
			}
			found[in.Stage] = numbers
		}
		before := s.plan.Stages[in.Stage]
		before.findOrderKeys(before.Root, key, found)
	}
	if showsInputOrder(n, false) && !notesOf(n.Inputs[0]).updating {
		key = tree.ColumnsAt(n.Inputs[0], partition)
	}
	for _, input := range n.Inputs {
		s.findOrderKeys(input, key, found)
	}
}

// numbersOf returns where the row of a call has the columns of a key, without those that are computed later.
func (in Input) numbersOf(key []*column) []string {
	numbers := []string{}
	for _, c := range key {
		for c != nil && !slices.Contains(in.passed, c) {
			c = c.beforeCast()
		}
		if c != nil {
			numbers = append(numbers, strconv.Itoa(slices.Index(in.passed, c)))
		}
	}
	return numbers
}

// beforeCast returns the column of which c is a cast that keeps different keys apart, or nil.
func (c *column) beforeCast() *column {
	if c.definition == nil || !strings.HasPrefix(c.definition.text, "CAST(") || len(c.definition.args) != 1 {
		return nil
	}
	from := c.definition.args[0]
	staysInteger := c.typ.Kind == value.Integer && (from.shape.Type.Kind == value.Integer || from.shape.Type.Kind == value.Any)
	if c.typ.Kind != value.Text && !staysInteger {
		return nil
	}
	return from.column
}

// Signature returns gstorm.CallSignature for the function of a stage.
func (s *Stage) Signature() []string {
	signature := []string{s.callText}
	walk(s.Root, 0, func(n *operator.Node, _ int) {
		if _, is := n.Operator.(*operator.Filter); is { // a replay would bypass a new one
			signature[0] += strings.Replace(n.About, "Filter", " WHERE", 1)
		}
	})
	for _, c := range s.passed {
		if c.compute != nil {
			signature = append(signature, "")
		} else {
			signature = append(signature, c.label)
		}
	}
	return signature
}
