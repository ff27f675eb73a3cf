package planner

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// column is a value that an operator has computed. It keeps its identity through the operators that pass it on.
type column struct {
	id    int
	label string
	typ   value.Type
	// compute has the column computed, and those that it is made of. Columns that nothing reads stay null.
	compute func()
	// carried is above 0 while it passes through a subquery. It is a part of keys there, which is no reason to compute it.
	carried int
	// watermarked is set for the column that WATERMARK FOR names.
	watermarked bool
	// resultOf is the window function whose result it is, for warnings. An operator.Top only sets it if rows can have the same rank.
	resultOf string
	// table is the table from which it is read, for warnings; nil: it is computed.
	table *Table
	// rises is set for the column of operator.CurrentTime.
	rises bool
	// definition is what computes it; nil: its operator says so. alias is the name of an aggregate. Both are for the logical plan.
	definition *term
	alias      string
}

func (p *planner) newColumn(at int, label string, t value.Type, compute func()) *column {
	return &column{id: p.next(at), label: label, typ: t, compute: compute}
}

// columnOf returns the column in which an operator has computed a term.
func (p *planner) columnOf(t *term) *column {
	c := p.newColumn(t.at, t.text, t.shape.Type, nil)
	c.definition = t
	return c
}

func (c *column) need() {
	if compute := c.compute; compute != nil {
		c.compute = nil
		compute()
	}
}

// role says that a column is a time attribute: the watermark or the clock bounds its values from below.
type role struct {
	processing bool
	// end is the column with the end of the window that the column stands for; nil: it is no part of a window.
	end *column
	// start is set for the start of a window, which the watermark does not bound.
	start bool
	// inclusive is set if the window also has the instant of its end, as a session has.
	inclusive bool
}

// binding is a name for a term.
type binding struct {
	table, name string
	term        *term
	// hidden is set if it can only be named with its table, as after USING.
	hidden bool
	scalar bool // it is the only column of a function, so the name of its table also stands for it
}

// relation is the result of a part of a query.
type relation struct {
	node   *operator.Node
	layout []*column
	scope  []binding

	updating bool
	key      []*column // identify a row; nil: unknown
	times    map[*column]role
	delay    int64    // see operator.Clock
	version  *version // nil: its rows are no versions
	// computed has the columns of calls, by the keys of their terms.
	computed map[string]*column
}

// version says that each row replaces the one with its key from a time on.
type version struct {
	time *column
	key  []*column
	// rank is the same in all rows; nil: there is no such column.
	rank *column
	// upserts is the operator by which changes come in; nil: no version is ever deleted.
	upserts *operator.Upserts
}

// survives reports whether a condition keeps all versions of a key, or none. Otherwise an older one would pass for one that it drops.
func (v *version) survives(condition *term) bool {
	return v != nil && condition.within(append([]*column{v.rank}, v.key...))
}

// then returns the relation after an operator that keeps its columns and properties. The caller changes what differs.
func (r *relation) then(o operator.Operator, format string, args ...any) *relation {
	next := *r
	next.node = &operator.Node{Operator: o, Inputs: []*operator.Node{r.input()}, About: fmt.Sprintf(format, args...)}
	next.layout, next.times = slices.Clip(r.layout), maps.Clone(r.times)
	return &next
}

// input returns the node of a relation whose columns are complete, for another node to read.
func (r *relation) input() *operator.Node {
	layout := r.layout
	notesOf(r.node).layout, notesOf(r.node).updating = layout, r.updating
	notesOf(r.node).key = r.key
	r.node.Columns = func() []string {
		names := make([]string, len(layout))
		for i, c := range layout {
			if c.compute == nil {
				names[i] = c.label
			}
		}
		return names
	}
	return r.node
}

func (r *relation) setRole(c *column, to role) {
	if r.times == nil {
		r.times = map[*column]role{}
	}
	r.times[c] = to
}

// index returns the place of a column in rows, and has it computed.
func (r *relation) index(c *column) int {
	if c.carried == 0 {
		c.need()
	}
	return slices.Index(r.layout, c)
}

func (r *relation) indexes(columns []*column) []int {
	indexes := make([]int, len(columns))
	for i, c := range columns {
		indexes[i] = r.index(c)
	}
	return indexes
}

// clock returns the clock of a time attribute; ok is false for another column.
func (p *planner) clock(r *relation, c *column) (_ operator.Clock, ok bool) {
	is, ok := r.times[c]
	p.Ticks = p.Ticks || is.processing
	return operator.Clock{Processing: is.processing, Delay: r.delay}, ok && !is.start && !r.updating
}

// timeColumn returns how a time attribute at an index gives rows their event time.
func (r *relation) timeColumn(c *column, index int) TimeColumn {
	time := TimeColumn{Index: index}
	if r.times[c].end == c {
		time.Before = value.Millisecond
	}
	if r.times[c].inclusive { // or the result could be behind the last watermark
		time.Before -= value.Millisecond
	}
	return time
}

// windowEnd returns the end of the window that one of the columns stands for, or nil.
func (r *relation) windowEnd(columns []*column) *column {
	for _, c := range columns {
		if end := r.times[c].end; end != nil && !r.updating && slices.Contains(r.layout, end) {
			return end
		}
	}
	return nil
}

func containsAll(all, some []*column) bool {
	return !slices.ContainsFunc(some, func(c *column) bool { return !slices.Contains(all, c) })
}

func nameColumns(columns []*column) string {
	labels := make([]string, len(columns))
	for i, c := range columns {
		labels[i] = c.label
	}
	return strings.Join(labels, ", ")
}

// project returns a relation with the terms of items as its columns.
func (p *planner) project(r *relation, items []binding) *relation {
	terms := make([]*term, len(items))
	for i := range items {
		terms[i] = items[i].term
		nameAggregate(items[i])
	}
	r = p.selectByClock(r, terms)
	r, columns := p.compute(r, terms, false)
	r.scope = make([]binding, len(items))
	for i, item := range items {
		if r.scope[i] = item; item.term.column == nil {
			columns[i].label = item.name
		}
		r.scope[i].term = p.reference(item.term.at, columns[i])
	}
	return r
}

// extend returns the relation with more columns, unless the terms are columns already, and the column of each term.
func (p *planner) extend(r *relation, terms ...*term) (*relation, []*column) {
	return p.compute(r, terms, true)
}

func (p *planner) compute(r *relation, terms []*term, keep bool) (*relation, []*column) {
	r, terms = p.prepare(r, terms)
	step, columns, made := &operator.Project{}, []*column{}, map[string]*column{}
	next := r.then(step, "")
	if next.layout = nil; keep {
		terms = slices.Concat(p.references(r.layout), terms)
	}
	for _, t := range terms {
		c := made[t.key]
		if c == nil {
			at, f := len(step.Columns), p.compile(t, r)
			if c = t.column; c != nil {
				step.Copy(slices.Index(r.layout, c))
			} else {
				step.Columns = append(step.Columns, nil)
				c = p.newColumn(t.at, t.text, t.shape.Type, func() { step.Columns[at] = f; t.need() })
				c.definition = t
			}
			if made[t.key], next.layout = c, append(next.layout, c); t.op == "PROCTIME" {
				next.setRole(c, role{processing: true})
			}
		}
		columns = append(columns, c)
	}
	notesOf(next.node).passes, notesOf(next.node).reads = slices.Clone(next.layout), slices.DeleteFunc(slices.Clone(terms), isColumn)
	if next.node.About = "Select " + nameColumns(next.layout); slices.Equal(next.layout, r.layout) {
		next.node = r.node
	}
	if keep {
		return next, columns[len(r.layout):]
	}
	if !containsAll(next.layout, next.key) {
		next.key = nil
	}
	return next, columns
}

func isColumn(t *term) bool { return t.column != nil }

// filter returns the rows for which all conditions are true.
func (p *planner) filter(r *relation, conditions []*term) *relation {
	// Conditions that call nothing come first, to save calls and state.
	plain, others := divide(conditions, func(t *term) bool { return !t.has(external) })
	var timed []*term
	if p.followsClock(r, plain) {
		timed, plain = divide(plain, readsNow)
	}
	r, plain = p.filterEarly(r, plain)
	if len(plain) > 0 {
		condition := p.conjunction(plain)
		r = r.then(&operator.Filter{Condition: p.evaluate(condition, r)}, "Filter %s", condition.text)
		noteClause(r.node, "WHERE", plain...)
		notesOf(r.node).passes, notesOf(r.node).reads = slices.Clone(r.layout), plain
		r.node.Operands = p.compared(condition, r, nil)
		if !r.version.survives(condition) {
			r.version = nil
		}
	}
	if timed != nil {
		r = p.filterByClock(r, timed)
	}
	for _, t := range others {
		if t.op == "NOT" && isSemiJoin(t.args[0]) && !p.looksUpNotIn(t.args[0]) {
			r = p.semiJoin(r, t.args[0], true)
		} else if isSemiJoin(t) {
			r = p.semiJoin(r, t, false)
		} else {
			prepared, terms := p.prepareExternal(r, []*term{t})
			r = p.filter(prepared, terms)
		}
	}
	return r
}

// mostCompared is how many operands of a filter are sampled.
const mostCompared = 6

// compared appends the expressions that a condition tests.
func (p *planner) compared(t *term, r *relation, found []operator.Operand) []operator.Operand {
	switch {
	case t.shape.Constant || len(found) == mostCompared:
	case t.shape.Type.Kind == value.Boolean && len(t.args) > 0:
		for _, arg := range t.args {
			found = p.compared(arg, r, found)
		}
	case !slices.ContainsFunc(found, func(o operator.Operand) bool { return o.Name == t.text }):
		found = append(found, operator.Operand{Name: t.text, Value: p.compile(t, r)})
	}
	return found
}

// filterEarly applies the leading conditions before the projection that a relation ends with, if they read nothing that it computes. So
// WHERE n <> 0 protects a subquery's 1 / n, as in PostgreSQL. It returns the others.
func (p *planner) filterEarly(r *relation, conditions []*term) (_ *relation, rest []*term) {
	if !computes(r.node) {
		return r, conditions
	}
	input := notesOf(r.node.Inputs[0])
	early := 0
	for early < len(conditions) && conditions[early].within(input.layout) && conditions[early].within(r.layout) {
		early++
	}
	if early == 0 {
		return r, conditions
	}
	below := p.filter(&relation{node: r.node.Inputs[0], layout: input.layout, updating: input.updating, key: input.key, version: r.version}, conditions[:early])
	next := *r
	next.node.Inputs[0], next.version = below.input(), below.version
	return &next, conditions[early:]
}

// computes reports whether a node ends a series of projections of which one can fail. Windows with a watermark do not count: without
// a filter after them, a group would store panes.
func computes(n *operator.Node) bool {
	_, projects := n.Operator.(*operator.Project)
	return notesOf(n).untimed || projects && len(n.Inputs) == 1 && (n.MayFail() || computes(n.Inputs[0]))
}

func divide(terms []*term, first func(*term) bool) (yes, no []*term) {
	for _, t := range terms {
		if first(t) {
			yes = append(yes, t)
		} else {
			no = append(no, t)
		}
	}
	return yes, no
}

// external reports whether a term needs an operator of its own.
func external(t *term) bool { return t.function != nil || t.subquery != nil }

// prepare is prepareExternal, and also adds a column for each term with the current time if the rows update.
func (p *planner) prepare(r *relation, terms []*term) (*relation, []*term) {
	if r, terms = p.prepareExternal(r, terms); r.updating {
		r = p.decideByClock(r, terms)
	}
	return r, terms
}

// prepareExternal adds a column for each call of a user's function and each subquery, and returns terms that read these.
func (p *planner) prepareExternal(r *relation, terms []*term) (*relation, []*term) {
	var visit func(t *term) *term
	visit = func(t *term) *term {
		if c := r.computed[t.key]; c != nil && slices.Contains(r.layout, c) {
			return p.reference(t.at, c)
		}
		if known := t.subquery.valueIn(r); known != nil {
			return known
		}
		if t = p.mapArgs(t, visit); !external(t) {
			return t
		}
		if t.subquery != nil {
			r, t = p.joinSubquery(r, t)
			return t
		}
		r = p.call(r, t)
		c := r.layout[len(r.layout)-1]
		r.computed = maps.Collect(maps.All(r.computed))
		r.computed[t.key] = c
		return p.reference(t.at, c)
	}
	prepared := make([]*term, len(terms))
	for i, t := range terms {
		prepared[i] = visit(t)
	}
	return r, prepared
}
