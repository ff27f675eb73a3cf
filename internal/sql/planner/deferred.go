package planner

import (
	"slices"

	"github.com/gstorm/gstorm/internal/sql/operator"
)

// pace decides when the nodes from n down emit changes that concern many rows. lookedUp says that a lookup reads n as its table.
func (p *planner) pace(s *Stage, n *operator.Node, lookedUp bool) {
	_, isLookup := n.Operator.(*operator.Lookup)
	for i, input := range n.Inputs {
		p.pace(s, input, lookedUp || isLookup && i == 1)
	}
	ends := len(s.Inputs) > 0 && !s.endless()
	final := p.final && ends && !lookedUp && !p.Ticks
	switch o := n.Operator.(type) {
	case *operator.Analytic:
		s.Defers, o.Pace = true, operator.EndlessPace
		if lookedUp {
			o.Pace = operator.LookupPace
		} else if ends {
			o.Pace = operator.BoundedPace
		}
	case *operator.Group:
		o.Final = final && !o.Windowed && slices.ContainsFunc(o.List, func(a operator.Aggregate) bool {
			_, grows := operator.UsesTable(a.Function)
			return grows
		})
	case *operator.Top:
		o.Final = final && notesOf(n).updating && (o.Ranking != operator.RowNumber || o.Limit > deepestPage)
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

// keepsChanging reports whether a row of a node's result can change with each row of the input.
func keepsChanging(n *operator.Node) bool {
	switch n.Operator.(type) {
	case *operator.Group, *operator.Top, *operator.Results:
		return notesOf(n).updating
	}
	return stateless(n.Operator) && slices.ContainsFunc(n.Inputs, keepsChanging)
}

// finalRows returns a node that takes the place of a join's input, and emits its rows at the end.
func (p *planner) finalRows(input *operator.Node) *operator.Node {
	own := *notesOf(input)
	own.clauses, own.spread = nil, nil
	step := &operator.Final{Rows: p.Store.NewTable()}
	for i := range own.layout {
		step.Columns = append(step.Columns, i)
	}
	return &operator.Node{Operator: step, Inputs: []*operator.Node{input}, About: "Wait for the end of the input", Columns: input.Columns, Notes: &own}
}
