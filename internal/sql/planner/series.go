package planner

import (
	"strings"

	"github.com/gstorm/gstorm/internal/sql/eval"
	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// longestSeries limits GENERATE_SERIES, because all rows of one call are in memory together.
const longestSeries = 1_000_000

// returnsSet reports whether an expression is a set-returning function, and no function of the user.
func (p *planner) returnsSet(e *syntax.Expr) bool {
	return (e.Op == "UNNEST" || syntax.ReturnsSet(e.Op)) && p.catalog.Functions[strings.ToLower(e.Op)] == nil
}

// isSet reports whether a term stands for each element of its argument.
func isSet(t *term) bool { return t.op == "UNNEST" && t.function == nil }

// bindSet binds a call for which returnsSet is true.
func (p *planner) bindSet(e *syntax.Expr, s *scope) *term {
	var array *term
	switch {
	case strings.Contains(e.Op, "_EACH"):
		syntax.Fail(e.At, "%s has the two columns key and value: move it to FROM", e.Op)
	case syntax.ReturnsSet(e.Op):
		array = p.bindSeries(e, s)
	case len(e.Args) != 1:
		syntax.Fail(e.At, "UNNEST takes one array")
	default:
		array = p.converted(p.bind(e.Args[0], s), 'a', "UNNEST")
	}
	t := p.newTerm(e.At, "UNNEST", []*term{array}, nil)
	t.shape.Type = array.shape.Type.Inner()
	return t
}

// expandSets repeats each row for the elements of the sets in terms, and returns their columns by key; nil: there are none.
// As in PostgreSQL, several sets advance together, and the shorter ones end with nulls.
func (p *planner) expandSets(f *partitioned, terms []*term) (columns map[string]*column) {
	for {
		sets := collect(terms, func(t *term) bool { return isSet(t) && !t.args[0].has(isSet) })
		if sets == nil {
			return columns
		}
		if columns == nil {
			columns = map[string]*column{}
			refuseConditionalSets(terms)
		}
		arrays := p.guarded(f.present, mapped(sets, func(t *term) *term { return t.args[0] })...)
		r, arrays := p.prepare(p.decideByClock(f.relation, arrays), arrays)
		var funcs []eval.Func
		for _, array := range arrays {
			funcs = append(funcs, p.evaluate(array, r))
		}
		padded := f.present != nil
		r = r.then(&operator.Expand{More: func(row value.Row) []value.Row { return zip(eval.All(funcs, row), padded) }}, "Unnest %s", nameTerms(arrays))
		noteClause(r.node, "UNNEST", fact("UNNEST in SELECT", nameTerms(sets), arrays...))
		for _, t := range sets {
			columns[t.key] = p.newColumn(t.at, t.text, t.shape.Type, nil)
			r.layout = append(r.layout, columns[t.key])
		}
		f.relation, r.key, r.version = r, nil, nil
		if padded {
			f.present = p.reference(f.at, p.newColumn(f.at, "matched", value.Boolean.Type(), nil))
			r.layout = append(r.layout, f.present.column)
		}
		terms = mapped(terms, func(t *term) *term { return p.replace(t, columns) })
	}
}

func refuseConditionalSets(terms []*term) {
	for _, t := range collect(terms, func(t *term) bool { return (t.op == "CASE" || t.op == "IF" || t.op == "COALESCE") && t.has(isSet) }) {
		syntax.Fail(t.at, "UNNEST and GENERATE_SERIES are not allowed in %s, because it can't choose the number of rows: move them to FROM", t.op)
	}
}

// zip returns a row for each index of some arrays. With padded there is at least one, and each ends with whether it has elements.
func zip(arrays []any, padded bool) (rows []value.Row) {
	for i, array := range arrays {
		list, _ := array.([]any)
		for k, element := range list {
			if k == len(rows) {
				rows = append(rows, make(value.Row, len(arrays)))
			}
			rows[k][i] = element
		}
	}
	if padded && rows == nil {
		return []value.Row{append(make(value.Row, len(arrays)), false)}
	}
	for k := 0; padded && k < len(rows); k++ {
		rows[k] = append(rows[k], true)
	}
	return rows
}

// bindSeries returns the collection of the values of a function for which syntax.ReturnsSet is true.
func (p *planner) bindSeries(e *syntax.Expr, s *scope) *term {
	p.refuseAggregation(e)
	if e.Op != syntax.Series {
		return p.newTerm(e.At, e.Op, p.bindAll(e.Args, s), func(args []eval.Expr) eval.Expr { return eval.Collection(e.Op, args) })
	}
	t := p.newTerm(e.At, e.Op, p.bindAll(e.Args, s), series)
	if t.within(nil) && !t.has(func(t *term) bool { return t.build == nil || t.volatile }) {
		p.checked(e.At, "a series", func() { t.shape.Eval(nil) })
	}
	return t
}

// series compiles GENERATE_SERIES of numbers or times. As in PostgreSQL, each value is the one before plus the step.
func series(args []eval.Expr) eval.Expr {
	args = eval.Arguments(args, "xx|x")
	timed := args[0].Type.Kind.Temporal() || args[1].Type.Kind.Temporal()
	switch {
	case len(args) == 3:
		timed = timed || args[2].Type.Kind == value.IntervalKind || args[2].Type.Kind == value.Text && !args[0].Type.Kind.Numeric()
	case timed:
		value.Fail("a series of times needs a step, such as INTERVAL '1' DAY")
	default:
		args = append(args, eval.Constant(int64(1)))
	}
	var funcs []eval.Func
	element := value.TimestampKind.Type()
	if timed {
		funcs = functionsOf(eval.Arguments(args, "ttv"))
	} else {
		funcs, element = eval.Unified(eval.Arguments(args, "nnn"))
	}
	return eval.Expr{Type: value.ArrayOf(element), Eval: func(row value.Row) any {
		from, to, step := funcs[0](row), funcs[1](row), funcs[2](row)
		if from == nil || to == nil || step == nil {
			return nil
		}
		return steps(from, to, step)
	}}
}

func steps(from, to, step any) []any {
	var zero any = int64(0)
	next := func() { from = value.Compute('+', from, step) }
	if interval, is := step.(value.Interval); is {
		zero, next = value.Interval{}, func() { from = from.(value.Timestamp).Plus(interval) }
	}
	direction := value.Compare(step, zero)
	if direction == 0 {
		value.Fail("the step of GENERATE_SERIES is zero")
	}
	values := []any{}
	for value.Compare(from, to)*direction <= 0 {
		if len(values) == longestSeries {
			value.Fail("GENERATE_SERIES has more than %d values: take a larger step or a shorter range", longestSeries)
		}
		values = append(values, from)
		if value.Catch(next) != nil { // it has overflowed, and so is beyond the end
			break
		}
	}
	return values
}
