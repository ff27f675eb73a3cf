package planner

import (
	"slices"

	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/eventtime"
)

// rowSource returns the table from which the right side of a lookup derives row by row; nil: there is none.
func (p *planner) rowSource(left, right *relation, on []*term) *operator.RowSource {
	leaf, filters, expands := right.node, false, false
	for ; len(leaf.Inputs) == 1 && stateless(leaf.Operator); leaf = leaf.Inputs[0] {
		switch leaf.Operator.(type) {
		case *operator.Filter:
			filters = true
		case *operator.Expand, *operator.Windows:
			expands = true
		}
	}
	if len(leaf.Inputs) > 0 || leaf.Source < 0 || p.inputs[leaf.Source].Table == nil {
		return nil
	}
	source, key := &operator.RowSource{Leaf: leaf}, p.inputs[leaf.Source].key
	if key == nil {
		return source
	}
	joined := equalColumns(left, right, on)
	source.Unique = !expands && containsAll(joined, key.columns)
	if !source.Unique || filters || !containsAll(key.columns, joined) {
		source.Primary = (&relation{layout: key.layout}).indexes(key.columns)
	}
	return source
}

// primaryKey has the columns of a table's PRIMARY KEY, and all that its leaf reads.
type primaryKey struct{ columns, layout []*column }

// equalColumns returns the right column of each key of a join; nil for an expression, and where a conversion can make different values equal.
func equalColumns(left, right *relation, on []*term) (columns []*column) {
	for _, t := range on {
		switch a, b, op := oriented(t, left, right); {
		case op != "=":
		case a.shape.Type.Kind == b.shape.Type.Kind && b.shape.Type.Kind != value.Any:
			columns = append(columns, b.column)
		default:
			columns = append(columns, nil)
		}
	}
	return columns
}

// LookupRoles returns the setting gstorm.Lookups of the stage's bolt; nil: it has no lookup.
func (s *Stage) LookupRoles() []string {
	uses := make([][]string, len(s.Inputs))
	collectRoles(s.Root, eventtime.Stream, uses)
	roles := make([]string, len(uses))
	for i, all := range uses {
		all = slices.Compact(all)
		switch {
		case len(all) == 1:
			roles[i] = all[0]
		case slices.Contains(all, eventtime.Table) || slices.Contains(all, eventtime.Replaceable):
			roles[i] = eventtime.Table
		default:
			roles[i] = eventtime.Versions
		}
	}
	if !slices.ContainsFunc(roles, func(role string) bool { return role != eventtime.Stream }) {
		return nil
	}
	return roles
}

// collectRoles adds the role of each leaf below a node to the uses of its input.
func collectRoles(n *operator.Node, role string, uses [][]string) {
	if len(n.Inputs) == 0 && n.Source >= 0 {
		uses[n.Source] = append(uses[n.Source], role)
	}
	lookup, _ := n.Operator.(*operator.Lookup)
	for side, input := range n.Inputs {
		switch {
		case lookup == nil || side == 0:
			collectRoles(input, role, uses)
		case lookup.Versioned:
			collectRoles(input, eventtime.Versions, uses)
		case lookup.Source != nil:
			collectRoles(input, eventtime.Replaceable, uses)
		default:
			collectRoles(input, eventtime.Table, uses)
		}
	}
}
