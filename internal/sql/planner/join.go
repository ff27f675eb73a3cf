package planner

import (
	"cmp"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/eval"
	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// oriented returns the operands of a comparison between two relations, the left one's first; op is "" for other terms.
func oriented(t *term, left, right *relation) (a, b *term, op string) {
	switch {
	case mirrored[t.op] == "" || t.within(left.layout) || t.within(right.layout):
	case t.args[0].within(left.layout) && t.args[1].within(right.layout):
		return t.args[0], t.args[1], t.op
	case t.args[1].within(left.layout) && t.args[0].within(right.layout):
		return t.args[1], t.args[0], mirrored[t.op]
	}
	return nil, nil, ""
}

// pairing compiles the conditions of a join. It also returns the relation of pairs, without its node.
func (p *planner) pairing(left, right *relation, on []*term) (operator.Pairing, *relation) {
	pairs := &relation{
		layout: slices.Concat(left.layout, right.layout), updating: true, // so that the condition can't read the clock
		delay: max(left.delay, right.delay),
	}
	pairing := operator.Pairing{Widths: [2]int{len(left.layout), len(right.layout)}}
	var rest []*term
	for _, t := range on {
		p.evaluate(t, pairs) // checks it
		a, b, op := oriented(t, left, right)
		if op != "=" {
			rest = append(rest, t)
			continue
		}
		notesOf(left.node).joinKey = append(notesOf(left.node).joinKey, t)
		x, y := eval.Comparable(p.expression(a, left), p.expression(b, right))
		loose := x.Type.Kind == value.Any || y.Type.Kind == value.Any
		if x.Type.Kind.Temporal() || y.Type.Kind.Temporal() {
			x, y = eval.Argument(x, 't'), eval.Argument(y, 't')
		} else if x.Type.Kind == value.Boolean || y.Type.Kind == value.Boolean {
			x, y = eval.Argument(x, 'b'), eval.Argument(y, 'b')
		}
		pairing.Keys[0], pairing.Keys[1] = append(pairing.Keys[0], x.Eval), append(pairing.Keys[1], y.Eval)
		if pairing.Loose = append(pairing.Loose, loose); loose {
			rest = append(rest, t)
		}
	}
	if rest != nil {
		pairing.Condition = p.compile(p.conjunction(rest), pairs)
		notesOf(left.node).on = rest
	}
	return pairing, pairs
}

func (p *planner) joinNode(step operator.Operator, kind string, left, right *relation, on []*term) *operator.Node {
	if len(on) > 0 {
		kind += " on " + p.conjunction(on).text
	}
	n := &operator.Node{Operator: step, Inputs: []*operator.Node{left.input(), right.input()}, About: kind}
	noteClause(n, "ON", on...)
	for _, equality := range notesOf(left.node).joinKey {
		if a, b, op := oriented(equality, left, right); op != "" {
			n.Operands = append(n.Operands, operator.Operand{Name: a.text}, operator.Operand{Name: b.text})
		}
	}
	return n
}

// join plans a join that follows the changes of both sides. With semi it has only the left columns.
func (p *planner) join(left, right *relation, at int, on []*term, outer [2]bool, semi bool) *relation {
	left, on = p.prepareSide(left, on)
	right, on = p.prepareSide(right, on)
	if slices.ContainsFunc(on, readsNow) { // a release has refused that, so it may make the rows update
		defer func(before bool) { p.expires = before }(p.expires)
		p.expires = true
	}
	if after, plain := divide(on, func(t *term) bool { return t.has(external) || readsNow(t) }); after != nil && outer == [2]bool{} && !semi {
		return p.filter(p.join(left, right, at, plain, outer, semi), after)
	}
	left, right, on = p.clockInJoin(left, right, on)
	pairing, r := p.pairing(left, right, on)
	step := &operator.Join{Pairing: pairing, Outer: outer, Semi: semi, Rows: [2]*operator.Table{p.Store.NewTable(), p.Store.NewTable()}}
	step.Retracts = [2]bool{left.updating, right.updating}
	kind := map[[2]bool]string{{}: "Join", {true, false}: "Left join", {false, true}: "Right join", {true, true}: "Full join"}[outer]
	r.updating = left.updating || right.updating || outer != [2]bool{}
	if semi {
		kind = map[bool]string{false: "Semi join", true: "Anti join"}[outer[0]]
		r.layout, r.key, r.computed = slices.Clip(left.layout), left.key, left.computed
	} else if step.Bounds = p.bounds(left, right, on); step.Bounds != nil {
		kind += " within bounds of time"
		r.updating, r.delay = false, r.delay+max(step.Bounds.High, -step.Bounds.Low, 0)
		for side, of := range []*relation{left, right} {
			time := of.layout[step.Bounds.Times[side]]
			for c, is := range of.times {
				if !outer[1-side] && (c == time || is.end == time) {
					r.setRole(c, is)
				}
			}
		}
		p.reviseJoin(step, r)
	} else if left.key != nil && right.key != nil && (outer == [2]bool{} || !outer[1] && len(right.key) == 0) {
		r.key = append(append([]*column{}, left.key...), right.key...)
	}
	if step.Bounds == nil && len(pairing.Keys[0]) == 0 && (right.key == nil || len(right.key) > 0) {
		p.Products++
	}
	if step.Bounds == nil {
		step.TTL = p.ttl(at, "a join without bounds on time keeps all rows of both sides")
	}
	r.node = p.joinNode(step, kind, left, right, on)
	return r
}

// prepareSide computes the subqueries and calls in the conditions of a join that read only one side.
func (p *planner) prepareSide(side *relation, on []*term) (*relation, []*term) {
	found := collect(on, func(t *term) bool { return external(t) && t.within(side.layout) })
	if found == nil {
		return side, on
	}
	side, results := p.prepare(side, found)
	by := map[string]*term{}
	for i, t := range found {
		by[t.key] = results[i]
	}
	return side, mapped(on, func(t *term) *term { return p.substitute(t, by) })
}

// shifted returns the column of a term that adds constant intervals to it, and their sum; nil for other terms.
func shifted(t *term) (c *column, by int64) {
	if t.column != nil || t.op != "+" && t.op != "-" || len(t.args) != 2 || !t.args[1].shape.Constant {
		return t.column, 0
	}
	var v any
	_ = value.Catch(func() { v = t.args[1].shape.Eval(nil) }) // it is no interval then
	interval, is := v.(value.Interval)
	if c, by = shifted(t.args[0]); !is || interval.Months != 0 {
		return nil, 0
	}
	if t.op == "-" {
		return c, by - interval.Micros
	}
	return c, by + interval.Micros
}

// bounds returns how conditions limit the difference of the sides' time attributes in both directions, or nil.
func (p *planner) bounds(left, right *relation, on []*term) *operator.Bounds {
	lows, highs := map[[2]*column]int64{}, map[[2]*column]int64{}
	for _, t := range on {
		x, y, op := oriented(t, left, right)
		if op == "" {
			continue
		}
		a, plus := shifted(x)
		b, minus := shifted(y)
		// Equal starts do not make equal ends, because the windows may differ in size.
		one, timed := p.clock(left, a)
		other, both := p.clock(right, b)
		if !timed || !both || one.Processing != other.Processing {
			continue
		}
		times := [2]*column{a, b}
		if op[0] != '>' {
			lows[times] = plus - minus
		}
		if op[0] != '<' {
			highs[times] = plus - minus
		}
		low, below := lows[times]
		if high, above := highs[times]; below && above {
			return &operator.Bounds{
				Times: [2]int{left.index(a), right.index(b)}, Low: low, High: high, Ends: p.Store.NewTable(),
				Clock:   operator.Clock{Processing: one.Processing, Delay: max(one.Delay, other.Delay)},
				Windows: left.times[a].end == a && right.times[b].end == b,
			}
		}
	}
	return nil
}

// Joins run in the order in which they are written, unless that makes a cross product that another order avoids. There are no statistics,
// and the plan has to follow from the text, because stored state depends on it.

// reorders notes that a cross product can be avoided, and reports whether the catalog allows that.
func (p *planner) reorders() bool {
	p.Reorderable = true
	return p.catalog.Reorder
}

// hasProduct reports whether a FROM clause has an inner join of tables without ON.
func (s *source) hasProduct() bool {
	return s.left != nil && (s.commutes() && s.on == nil || s.left.hasProduct() || s.right.hasProduct())
}

func (s *source) commutes() bool {
	return s.isInner() && s.right.unnest == nil && s.right.branches == nil
}

// operands returns the tables and conditions of adjacent inner joins.
func (s *source) operands() (tables []*source, on []*term) {
	if !s.commutes() {
		return []*source{s}, nil
	}
	tables, on = s.left.operands()
	return append(tables, s.right), append(on, s.on...)
}

// reordered returns inner joins with a key for as many as possible, and their conditions. Each takes the first table that has one.
func (p *planner) reordered(s *source, where []*term) (*source, []*term) {
	if s.ordered || !s.commutes() {
		return s, where
	}
	rest, on := s.operands()
	all := slices.Concat(on, where)
	implied := commonConditions(all)
	joined, differs := rest[0], false
	for rest = rest[1:]; len(rest) > 0; {
		i := slices.IndexFunc(rest, func(next *source) bool { return linked(joined, next, all) })
		if i < 0 {
			i = slices.IndexFunc(rest, func(next *source) bool { return linked(joined, next, implied) })
			differs = differs || i >= 0
		}
		i, differs = max(i, 0), differs || i > 0
		joined = &source{
			From: &syntax.From{At: rest[i].At, Join: &syntax.Join{Kind: "INNER"}},
			left: joined, right: rest[i], columns: slices.Concat(joined.columns, rest[i].columns), ordered: true,
		}
		rest = slices.Delete(rest, i, i+1)
	}
	if !differs || !p.reorders() {
		for below := s; below.commutes(); below = below.left {
			below.ordered = true
		}
		return s, where
	}
	return joined, append(implied, all...)
}

// linked reports whether a condition gives the join of two sources a key, or may give it bounds on time.
func linked(left, right *source, conditions []*term) bool {
	return slices.ContainsFunc(conditions, func(t *term) bool {
		_, b, op := oriented(t, &relation{layout: left.columns}, &relation{layout: right.columns})
		if op == "" || t.has(external) {
			return false
		}
		if op == "=" || right.table == nil {
			return op == "="
		}
		time, _ := shifted(b)
		_, timed := right.table.times[time]
		return timed
	})
}

// commonConditions returns the equalities of columns that all branches of an OR among some conditions have.
func commonConditions(conditions []*term) (common []*term) {
	for _, t := range conditions {
		if t.op != "OR" {
			continue
		}
		branches := operands(t, "OR")
		shared, _ := divide(branches[0].conjuncts(), func(t *term) bool { return t.op == "=" && t.args[0].column != nil && t.args[1].column != nil })
		for _, branch := range branches[1:] {
			shared, _ = divide(shared, func(t *term) bool {
				return slices.ContainsFunc(branch.conjuncts(), func(other *term) bool {
					return other.key == t.key || other.op == "=" && other.args[0].key == t.args[1].key && other.args[1].key == t.args[0].key
				})
			})
		}
		common = append(common, shared...)
	}
	return common
}

// Replaces reports whether a plan with reordered joins can stand in for the written one, so that stored state can choose between them.
// It then gives it the same order of inputs and of the key.
func (p *Plan) Replaces(written *Plan) bool {
	sorted := func(key []int) []int { return slices.Sorted(slices.Values(key)) }
	if len(p.Stages) > 1 || len(written.Stages) > 1 || p.Updating != written.Updating || p.Time != written.Time || p.Ticks != written.Ticks ||
		(p.Key == nil) != (written.Key == nil) || !slices.Equal(sorted(p.Key), sorted(written.Key)) {
		return false
	}
	s, inputs := p.Stages[0], written.Stages[0].Inputs
	walk(s.Root, 0, func(n *operator.Node, _ int) {
		if len(n.Inputs) == 0 && n.Source >= 0 {
			n.Source = slices.IndexFunc(inputs, func(in Input) bool { return in.Table == s.Inputs[n.Source].Table })
		}
	})
	s.Inputs, p.Key = inputs, written.Key
	return true
}

// markTable is the table of the names that marked adds. No query can name it.
const markTable = "\x00rows"

// noteCounted notes the tables of a FROM clause that an outer join fills with nulls, and whose rows a query counts as in COUNT(t.*).
func (p *planner) noteCounted(q *syntax.Query, f *syntax.From, nullable bool) {
	if f != nil && f.Join != nil {
		kind := f.Join.Kind
		p.noteCounted(q, f.Join.Left, nullable || kind == "RIGHT" || kind == "FULL")
		p.noteCounted(q, f.Join.Right, nullable || kind == "LEFT" || kind == "FULL")
		return
	}
	if !nullable {
		return
	}
	all := &syntax.Select{Items: append(slices.Clip(q.Select.Items), syntax.Item{Expr: q.Select.Having}, syntax.Item{Expr: q.Select.Qualify})}
	for _, o := range q.Order {
		all.Items = append(all.Items, syntax.Item{Expr: o.Expr})
	}
	name := cmp.Or(f.Alias, TableName(f))
	if name == "" || !anyItem(all, func(e *syntax.Expr) bool { return strings.EqualFold(countedTable(e), name) }) || !p.corrects("COUNT(table.*)") {
		return
	}
	if f.Lateral || f.Unnest != nil {
		syntax.Fail(f.At, "COUNT(%s.*) is not supported for LATERAL and UNNEST in an outer join: count one of its columns", name)
	}
	p.rowCounts[f] = true
}

// countedTable returns t for COUNT(t.*), and otherwise "".
func countedTable(e *syntax.Expr) string {
	if e.Op != "COUNT" || len(e.Args) != 1 || e.Args[0].Kind != syntax.Star || len(e.Args[0].Names) != 1 {
		return ""
	}
	return e.Args[0].Names[0].Text
}

// marked gives a table of noteCounted a column that is only null where a join has no row of it.
func (p *planner) marked(f *syntax.From, r *relation) *relation {
	if !p.rowCounts[f] {
		return r
	}
	r, mark := p.materialized(r, p.literal(f.At, true))
	r.scope = append(slices.Clip(r.scope), binding{table: markTable, name: cmp.Or(f.Alias, TableName(f)), term: mark, hidden: true})
	return r
}

// countedRows returns what COUNT(*) or COUNT(t.*) counts.
func countedRows(e *syntax.Expr, s *scope) *syntax.Expr {
	name := syntax.Name{Text: countedTable(e), At: e.At}
	if s.find(markTable, name) == nil {
		return syntax.NewLiteral(e.At, int64(1))
	}
	return &syntax.Expr{Kind: syntax.Path, At: e.At, Names: []syntax.Name{{Text: markTable}, name}}
}

// joinColumns returns the key of a join on one side, with nil where it is an expression or is converted.
func joinColumns(n *operator.Node, side int) []*column {
	equalities := notesOf(n.Inputs[0]).joinKey
	columns := make([]*column, len(equalities))
	for i, t := range equalities {
		kind := t.args[0].shape.Type.Kind
		for _, operand := range t.args {
			if kind == t.args[1].shape.Type.Kind && kind != value.Any && kind < value.Array && slices.Contains(notesOf(n.Inputs[side]).layout, operand.column) {
				columns[i] = operand.column
			}
		}
	}
	return columns
}
