package planner

import (
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/aggregate"
	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// This file decides, for a finished stage, how its operators handle rows that update: when they emit, and what an error does.

// pace decides when the nodes from n down emit changes that concern many rows. lookedUp says that a lookup reads n as its table.
func (p *planner) pace(s *Stage, n *operator.Node, lookedUp bool) {
	_, isLookup := n.Operator.(*operator.Lookup)
	for i, input := range n.Inputs {
		p.pace(s, input, lookedUp || isLookup && i == 1)
	}
	ends := s.ends()
	final := p.final && ends && !lookedUp && !p.Ticks
	if n == s.Root {
		s.Final, s.Nets = final, allowNetChanges(n) || s.Nets
	}
	switch o := n.Operator.(type) {
	case *operator.Analytic:
		s.Defers, o.Deferral = true, operator.EndlessDeferral
		if lookedUp {
			o.Deferral = operator.LookupDeferral
		} else if ends {
			o.Deferral = operator.BoundedDeferral
		}
	case *operator.Group:
		o.Rereads = slices.ContainsFunc(o.List, func(a operator.Aggregate) bool {
			_, grows := aggregate.UsesTable(a.Function)
			return grows
		})
		if final && o.Rereads && !o.Windowed {
			o.Nets, s.Nets = true, true
		}
	case *operator.Top:
		o.Final = final && notesOf(n).updating && (o.Ranking != operator.RowNumber || o.Limit > deepestPage)
	case *operator.Expand: // a series up to MAX(at) would be made again for each row
		if final && keepsChanging(n.Inputs[0]) {
			n.Inputs[0] = p.finalRows(n.Inputs[0])
		}
	case *operator.Join:
		// A value that all rows meet comes before them, because they would otherwise all be in one step.
		n.RightFirst = final && len(o.Keys[0]) == 0 && keepsChanging(n.Inputs[1])
		for i, input := range n.Inputs {
			if n.RightFirst || final && keepsChanging(input) {
				n.Inputs[i] = p.finalRows(input)
			}
		}
	}
}

func (s *Stage) ends() bool { return len(s.Inputs) > 0 && !s.endless() }

// Pace returns that of the stage's flow. nets says that its consumers only keep a table.
func (s *Stage) Pace(nets bool) operator.Pace {
	switch {
	case nets && s.ends():
		return operator.BoundedNetPace
	case nets:
		return operator.EndlessNetPace
	case s.ends():
		return operator.BoundedPace
	}
	return operator.EndlessPace
}

// allowNetChanges sets operator.Group.Nets and operator.Top.Nets from n down, and reports whether it has.
func allowNetChanges(n *operator.Node) (nets bool) {
	switch o := n.Operator.(type) {
	case *operator.Lookup, *operator.Calls: // they see rows as they are at the moment
		return false
	case *operator.Latest:
		if orderDecides(tree.ColumnsAt(n.Inputs[0], o.Key), n.Inputs[0]) {
			return allowNetTotals(n)
		}
	case *operator.Group:
		o.Nets = o.Nets || notesOf(n).updating && !o.Windowed
		nets = o.Nets
	case *operator.Top:
		o.Nets = notesOf(n).updating && !o.Windowed && o.TTL == nil
		nets = o.Nets
	}
	for _, input := range n.Inputs {
		nets = allowNetChanges(input) || nets
	}
	return nets
}

// allowNetTotals is allowNetChanges for the aggregates without a key. Each of their changes concerns all rows, so it leaves no order to keep.
func allowNetTotals(n *operator.Node) (nets bool) {
	switch o := n.Operator.(type) {
	case *operator.Lookup, *operator.Calls:
		return false
	case *operator.Group:
		if len(o.Key) == 0 && notesOf(n).updating && !o.Windowed {
			o.Nets, nets = true, true
		}
	}
	for _, input := range n.Inputs {
		nets = allowNetTotals(input) || nets
	}
	return nets
}

// orderDecides reports whether rows of a node may share the key of their sink, which then keeps the one that has changed last. Casts in the
// key do not count as a cause, nor do aggregates that it leaves out, such as the size of a cohort in GROUP BY cohort, size.
func orderDecides(key []*column, n *operator.Node) bool {
	for i := 0; i < len(key); i++ {
		t := key[i].definition
		isCast := t != nil && strings.HasPrefix(t.text, "CAST(") && len(t.args) == 1 && t.args[0].column != nil
		if isCast && t.shape.Type.Kind != value.DateKind { // many times have one date
			key = append(key, t.args[0].column)
		}
	}
	walk(n, 0, func(n *operator.Node, _ int) {
		if group, is := n.Operator.(*operator.Group); is {
			key = append(key, notesOf(n).layout[len(group.Key):]...)
		}
	})
	return !tree.Identifies(key, n)
}

// keepsChanging reports whether a row of a node's result can change with each row of the input.
func keepsChanging(n *operator.Node) bool {
	switch n.Operator.(type) {
	case *operator.Group, *operator.Top, *operator.Results:
		return notesOf(n).updating
	}
	return operator.Stateless(n.Operator) && slices.ContainsFunc(n.Inputs, keepsChanging)
}

// finalRows returns a node that takes the place of an input, and emits its rows at the end.
func (p *planner) finalRows(input *operator.Node) *operator.Node {
	own := *notesOf(input)
	own.clauses, own.spread = nil, nil
	step := &operator.Final{Rows: p.Store.NewTable()}
	for i := range own.layout {
		step.Columns = append(step.Columns, i)
	}
	return &operator.Node{Operator: step, Inputs: []*operator.Node{input}, About: "Wait for the end of the input", Columns: input.Columns, Notes: &own}
}

// tolerate has the nodes from n down make error rows of the updating rows that they can't compute. lookup reads n as its table, or is nil.
func (s *Stage) tolerate(n *operator.Node, lookup *operator.Lookup) {
	own, _ := n.Operator.(*operator.Lookup)
	for i, input := range n.Inputs {
		_, isMessage := input.Operator.(*operator.Calls)
		if notesOf(input).updating && !isMessage && n.MayFail() {
			if n.Tolerance == nil {
				n.Tolerance = &operator.Tolerance{Key: keyPlaces(notesOf(n.Inputs[0])), Lookup: lookup}
			}
			n.Tolerance.Inputs[i], s.tolerant = true, true
		}
		switch {
		case own == nil || i == 0:
			s.tolerate(input, lookup)
		case !own.Versioned: // a version is never retracted
			s.tolerate(input, own)
		}
	}
}

// ReportsErrors reports whether the stage can have error rows and its input does not end, so that operator.Flow.ReportErrors has to be called.
func (s *Stage) ReportsErrors() bool { return s.tolerant && s.endless() }

func (s *Stage) endless() bool {
	return slices.ContainsFunc(s.Inputs, func(in Input) bool {
		if in.View != "" {
			return in.endless
		}
		if in.Table == nil {
			return s.plan.Stages[in.Stage].endless()
		}
		return !in.Table.Bounded
	})
}

// keyPlaces returns the places of a node's key in its rows, as far as they have it.
func keyPlaces(of *notes) (places []int) {
	for _, c := range of.key {
		if i := slices.Index(of.layout, c); i >= 0 {
			places = append(places, i)
		}
	}
	return places
}
