package planner

import (
	"slices"

	"github.com/gstorm/gstorm/internal/sql/dynamicfilter"
	"github.com/gstorm/gstorm/internal/sql/eval"
	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// This file finds the joins of a finished stage that can have a dynamicfilter.Filter. It changes neither operators nor columns, so
// stored state continues.

// comparison is a condition that compares a value of one side of a join with a threshold from the other side.
type comparison struct {
	value, threshold *term
	op               string // with the value on its left
}

// comparisonOf returns a condition as a comparison of numbers or times; ok is false if it is none.
func (p *planner) comparisonOf(t *term, rows, thresholds *relation) (c comparison, ok bool) {
	if mirrored[t.op] == "" || !isScalar(t) {
		return c, false
	}
	if c.value, c.threshold, c.op = oriented(t, rows, thresholds); c.op == "" {
		c = p.solved(t, rows, thresholds)
	}
	if c.op == "" {
		return c, false
	}
	common, _ := value.Common(c.value.shape.Type, c.threshold.shape.Type)
	return c, common.Kind.Numeric() || common.Kind.Temporal() || common.Kind == value.Any
}

// solved returns a condition such as now() - ts < INTERVAL '7 days' as a comparison of ts. It has no op for other conditions.
func (p *planner) solved(t *term, rows, thresholds *relation) comparison {
	difference, length, op := t.args[0], t.args[1], t.op
	if difference.shape.Constant {
		difference, length, op = length, difference, mirrored[op]
	}
	if difference.op != "-" || len(difference.args) != 2 || !length.shape.Constant {
		return comparison{}
	}
	var constant any
	_ = value.Catch(func() { constant = length.shape.Eval(nil) }) // it is no length then
	a, b := difference.args[0], difference.args[1]
	interval, isInterval := constant.(value.Interval)
	inMicros := isInterval && interval.Months == 0 && a.shape.Type.Kind.Temporal() && b.shape.Type.Kind.Temporal()
	inDays := value.KindOf(constant) == value.Integer && a.shape.Type.Kind == value.DateKind && b.shape.Type.Kind == value.DateKind
	switch {
	case !inMicros && !inDays:
	case a.within(thresholds.layout) && b.within(rows.layout):
		return comparison{b, p.apply(t.at, "-", a, length), mirrored[op]}
	case a.within(rows.layout) && b.within(thresholds.layout):
		return comparison{a, p.apply(t.at, "+", b, length), op}
	}
	return comparison{}
}

// addDynamicFilters visits the joins from n down. above has the nodes from the root to the parent of n.
func (p *planner) addDynamicFilters(n *operator.Node, above []*operator.Node) {
	for _, input := range n.Inputs {
		p.addDynamicFilters(input, append(slices.Clip(above), n))
	}
	j, isJoin := n.Operator.(*operator.Join)
	if !isJoin || j.Bounds != nil || j.TTL != nil {
		return
	}
	for _, side := range []int{1, 0} {
		_, waits := n.Inputs[side].Operator.(*operator.Final)
		isKept := j.Outer[side] || j.Semi && side == 0
		if own := notesOf(n.Inputs[side]); own.updating && !waits && !isKept && isUniqueBy(own.key, joinColumns(n, side)) {
			p.addDynamicFilter(n, 1-side, above)
			return
		}
	}
}

// isUniqueBy reports whether a relation with a key, which may be nil, has at most one row for the values of some columns.
func isUniqueBy(key, columns []*column) bool { return key != nil && containsAll(columns, key) }

// thresholdUses has the ways in which a query reads the columns of the side of a join that has the thresholds.
type thresholdUses struct {
	*planner
	rows, thresholds *relation
	filter           dynamicfilter.Filter
	ordered          *term     // identifies filter.Value
	compared         []*term   // filter.Thresholds
	fixed            []*column // those that it uses in another way, and columns of the other side
}

// addDynamicFilter gives a join a dynamic filter if it compares the rows of a side with the other side's.
func (p *planner) addDynamicFilter(n *operator.Node, side int, above []*operator.Node) {
	j, on := n.Operator.(*operator.Join), notesOf(n.Inputs[0]).on
	u := &thresholdUses{
		planner: p, filter: dynamicfilter.Filter{Side: side},
		rows: &relation{layout: notesOf(n.Inputs[side]).layout}, thresholds: &relation{layout: notesOf(n.Inputs[1-side]).layout},
	}
	for _, t := range on { // first, so that the rows get the order in which they expire
		c, _ := p.comparisonOf(t, u.rows, u.thresholds)
		dropsRows := len(j.Keys[side]) == 0 && !j.Outer[side]
		if floor := p.floorOf(t, u.rows, u.thresholds); dropsRows && floor != nil && u.orders(c) {
			u.filter.Floor = p.compile(floor, u.thresholds)
		}
	}
	for _, t := range on {
		u.read(t, len(on) == 1)
	}
	carriers := []*operator.Node{n.Inputs[1-side]}
	if !j.Semi {
		carriers = append(carriers, u.follow(n, above)...)
	}
	free := slices.DeleteFunc(slices.Clone(u.thresholds.layout), func(c *column) bool { return slices.Contains(u.fixed, c) })
	if u.filter.Floor == nil && !slices.ContainsFunc(u.compared, func(t *term) bool { return t.within(free) }) {
		return
	}
	for place, c := range u.thresholds.layout {
		if slices.Contains(u.fixed, c) {
			u.filter.Fixed = append(u.filter.Fixed, place)
		}
	}
	j.Dynamic, notesOf(n).ordered = &u.filter, u.ordered
	changing := slices.DeleteFunc(free, func(c *column) bool { return slices.Contains(joinColumns(n, 1-side), c) })
	for _, carrier := range carriers {
		hideColumns(carrier, changing)
	}
}

// follow reads the nodes above a join as long as their input has a column of the thresholds. It returns the nodes whose results do.
func (u *thresholdUses) follow(n *operator.Node, above []*operator.Node) (carriers []*operator.Node) {
	layout := slices.Concat(notesOf(n.Inputs[0]).layout, notesOf(n.Inputs[1]).layout)
	isCarried := func(c *column) bool { return slices.Contains(u.thresholds.layout, c) }
	for ; slices.ContainsFunc(layout, isCarried); above = above[:len(above)-1] {
		if len(above) == 0 || notesOf(above[len(above)-1]).passes == nil || !slices.Equal(layout, notesOf(n).layout) {
			u.fixed = append(u.fixed, layout...) // they are emitted, stored or used in an unknown way
			return carriers
		}
		carriers, n = append(carriers, n), above[len(above)-1]
		own := notesOf(n)
		_, isFilter := n.Operator.(*operator.Filter)
		for _, t := range own.reads {
			u.read(t, isFilter && len(own.reads) == 1)
		}
		layout = own.passes
	}
	return carriers
}

// read notes how a term uses the thresholds. filters says that it decides alone which rows are kept.
func (u *thresholdUses) read(t *term, filters bool) {
	if c, ok := u.comparisonOf(t, u.rows, u.thresholds); ok && u.orders(c) {
		var threshold dynamicfilter.Threshold
		if u.filter.Value, threshold.Value = u.operands(c); filters {
			threshold.Passes = map[byte]int{'>': 1, '<': -1}[c.op[0]]
		}
		u.filter.Thresholds, u.compared = append(u.filter.Thresholds, threshold), append(u.compared, c.threshold)
		return
	}
	if t.subquery != nil { // its value is not among its arguments
		u.fixed = append(u.fixed, u.thresholds.layout...)
	}
	if t.column != nil {
		u.fixed = append(u.fixed, t.column)
	}
	for _, arg := range t.args {
		u.read(arg, false)
	}
}

// orders reports whether the rows are in the order of a comparison's value. The first comparison decides that order.
func (u *thresholdUses) orders(c comparison) bool {
	as := "as " + c.threshold.shape.Type.Kind.String()
	if c.value.shape.Type.Kind.Temporal() { // dates and timestamps have the same keys
		as = "as time"
	}
	if u.ordered == nil {
		u.ordered = fact(as, c.value.text, c.value)
	}
	return u.ordered.op == as && u.ordered.args[0].key == c.value.key
}

// operands compiles the value and the threshold of a comparison, with its conversions.
func (u *thresholdUses) operands(c comparison) (_, _ eval.Func) {
	a, b := eval.Comparable(u.expression(c.value, u.rows), u.expression(c.threshold, u.thresholds))
	to := c.threshold.shape.Type.Loose()
	if c.value.shape.Type.Kind != value.Any || !to.Kind.Temporal() && !to.Kind.Numeric() {
		return a.Eval, b.Eval
	}
	return func(row value.Row) any { // as value.Compare converts a string
		v := a.Eval(row)
		switch _, isText := v.(string); {
		case isText && to.Kind.Numeric():
			return value.Number(v)
		case isText:
			return value.Cast(v, &to)
		}
		return v
	}, b.Eval
}

// hideColumns keeps some columns of a node's result out of error rows, whose retractions may have other values there.
func hideColumns(n *operator.Node, hidden []*column) {
	layout, names := notesOf(n).layout, n.Columns
	n.Columns = func() []string {
		shown := names()
		for i, c := range layout {
			if slices.Contains(hidden, c) {
				shown[i] = ""
			}
		}
		return shown
	}
}
