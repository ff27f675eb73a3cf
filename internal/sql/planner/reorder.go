package planner

import (
	"slices"

	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/syntax"
)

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
