package planner

import (
	"fmt"
	"slices"

	"github.com/gstorm/gstorm/internal/sql/analytic"
	"github.com/gstorm/gstorm/internal/sql/eval"
	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// asOf plans ASOF JOIN as a window function. The rows of both sides are sorted together, and each left row gets the last right one before it.
func (p *planner) asOf(s *source, where []*term) *relation {
	if s.Join.Kind != "INNER" && s.Join.Kind != "LEFT" || s.right.AsOf != nil || s.right.unnest != nil || s.right.Lateral || s.right.branches != nil {
		syntax.Fail(s.At, "ASOF is only supported as ASOF JOIN or ASOF LEFT JOIN of a table or query")
	}
	pushed, where := divide(where, func(t *term) bool { return t.within(s.left.columns) && !t.has(external) })
	filters, on := divide(s.on, func(t *term) bool { return t.within(s.right.columns) })
	left, right := p.assemble(s.left, pushed), p.assemble(s.right, filters)
	compared, op := p.asOfOperands(s, on, left, right)
	keys := len(compared[0]) - 1
	var known []*term
	for _, t := range compared[1] {
		known = append(known, p.apply(t.at, "NOT", p.apply(t.at, "IS NULL", t)))
	}
	right = p.filter(right, known)

	// The side decides between equal times: with >= and <=, the right row comes first.
	inclusive := len(op) == 2
	sides := [2]*term{p.literal(s.At, inclusive), p.literal(s.At, !inclusive)}
	both := p.bothSides(left, right, append(compared[0], sides[0]), append(compared[1], sides[1]))
	shared, packed := p.references(both.layout[len(left.layout):]), len(both.layout)-1
	w := p.newPartitions(both, s.At, shared[:keys], shared[keys:keys+2], []syntax.Order{{Descending: op[0] == '<', NullsFirst: true}, {}})
	last := &analytic.Nth{Value: analytic.Value{Column: packed, SkipsNulls: true}, Frame: analytic.Frame{To: analytic.Bound{Unit: analytic.Rows}}}
	partner := w.add(last, value.Type{}, fact("ASOF", "the partner of ASOF JOIN", shared[keys+2]))
	r := w.finish("ASOF JOIN")
	notesOf(r.node).packed = right.layout
	if right.updating {
		p.PackedWidths = append(p.PackedWidths, len(right.layout))
	}

	conditions := []*term{p.apply(s.At, "IS NULL", shared[keys+2])}
	if s.Join.Kind == "INNER" {
		conditions = append(conditions, p.apply(s.At, "NOT", p.apply(s.At, "IS NULL", p.reference(s.At, partner))))
	}
	r = unpacked(p.filter(r, conditions), left.layout, partner, right.layout)
	var partition []*column
	for _, t := range collect(compared[0][:keys], func(t *term) bool { return t.column != nil }) {
		partition = append(partition, t.column)
	}
	r.key = deferredKey(left, partition)
	return p.filter(r, where)
}

// asOfOperands returns for each side the operands of the equalities, and last that of the inequality op.
func (p *planner) asOfOperands(s *source, on []*term, left, right *relation) (operands [2][]*term, op string) {
	var times [2]*term
	for i, t := range on {
		a, b, compares := oriented(t, left, right)
		if s.Join.On == nil && i == len(on)-1 {
			compares = ">="
		}
		switch {
		case compares == "" || compares != "=" && op != "":
			syntax.Fail(t.at, "ASOF JOIN compares its sides by equalities and one inequality; other conditions are not supported: filter in WHERE")
		case compares == "=":
			operands[0], operands[1] = append(operands[0], p.comparedWith(a, b, false)), append(operands[1], p.comparedWith(b, a, false))
		default:
			times, op = [2]*term{p.comparedWith(a, b, true), p.comparedWith(b, a, true)}, compares
		}
	}
	if op == "" {
		syntax.Fail(s.At, "ASOF JOIN needs an inequality between its sides, such as ON trades.at >= prices.at")
	}
	return [2][]*term{append(operands[0], times[0]), append(operands[1], times[1])}, op
}

// comparedWith converts a term so that its keys can be compared with those of another one.
func (p *planner) comparedWith(t, other *term, ordered bool) *term {
	switch kind := other.shape.Type.Kind; {
	case t.shape.Type.Kind != value.Any:
		return p.unified(t, other)
	case kind.Numeric():
		return p.converted(t, 'n', "ASOF JOIN")
	case kind.Temporal():
		return p.converted(t, 't', "ASOF JOIN")
	case kind == value.Any:
		meant := p.newTerm(t.at, fmt.Sprint("meaning ", ordered), []*term{t}, func(args []eval.Expr) eval.Expr {
			return eval.Expr{Type: args[0].Type, Eval: func(row value.Row) any { return untypedKey(args[0].Eval(row), ordered) }}
		})
		meant.text = t.text
		return meant
	}
	return p.cast(t.at, t, other.shape.Type.Loose(), false)
}

// untypedKey returns a string as the number or time by which it is ordered, or else as the integer that it spells, if there is one.
func untypedKey(v any, ordered bool) any {
	text, is := v.(string)
	if !is {
		return v
	}
	meant := value.Meaning(text)
	if ordered || value.KindOf(meant) == value.Integer && value.String(meant) == text {
		return meant
	}
	return v
}

// bothSides returns the rows of two relations. Its columns are the left ones, one for each pair of terms, and the right row as an array.
func (p *planner) bothSides(left, right *relation, ofLeft, ofRight []*term) *relation {
	steps := [2]*operator.Project{{}, {Columns: make([]eval.Func, len(left.layout))}}
	for i := range left.layout {
		steps[0].Copy(i)
	}
	r := &relation{layout: slices.Clip(left.layout), updating: left.updating || right.updating}
	for i, t := range ofLeft {
		c := p.newColumn(t.at, t.text, t.shape.Type, nil)
		c.definition = fact("UNION", t.text, t, ofRight[i])
		r.layout = append(r.layout, c)
		steps[0].Columns = append(steps[0].Columns, p.evaluate(t, left))
		steps[1].Columns = append(steps[1].Columns, p.evaluate(ofRight[i], right))
	}
	r.layout[len(r.layout)-1].label = "side"
	r.layout = append(r.layout, p.newColumn(ofLeft[0].at, "right row", value.Type{}, nil))
	steps[0].Columns = append(steps[0].Columns, nil)
	steps[1].Columns = append(steps[1].Columns, func(row value.Row) any { return slices.Clone(row) })
	r.node = &operator.Node{Operator: operator.Pass{}, About: "Union all"}
	for i, side := range []*relation{left, right} {
		n := side.then(steps[i], "Select %s", nameColumns(r.layout)).node
		notesOf(n).updating = side.updating
		r.node.Inputs = append(r.node.Inputs, n)
	}
	return r
}

// unpacked returns the first columns of a relation, followed by those in an array, which may be null.
func unpacked(r *relation, first []*column, array *column, packed []*column) *relation {
	step, place := &operator.Project{}, r.index(array)
	for i := range first {
		step.Copy(i)
	}
	for i := range packed {
		step.Columns = append(step.Columns, func(row value.Row) any {
			if values, _ := row[place].([]any); i < len(values) { // an edit may have added columns that nothing reads
				return values[i]
			}
			return nil
		})
	}
	layout := slices.Concat(first, packed)
	r = r.then(step, "Select %s", nameColumns(layout))
	r.layout = layout
	return r
}
