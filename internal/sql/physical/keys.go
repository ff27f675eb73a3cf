package physical

import (
	"slices"

	"github.com/gstorm/gstorm/internal/sql/operator"
)

// DerivedKey returns columns that identify the rows of a node without a known key, or nil. Only views use it: elsewhere a key would
// change the operations that a query emits, and the state that it has stored.
func (t *Tree[C]) DerivedKey(n *operator.Node) []*C {
	key := slices.Clone(t.Layout(n))
	if !t.Identifies(key, n) {
		return nil
	}
	for i := len(key) - 1; i >= 0; i-- {
		if fewer := slices.Delete(slices.Clone(key), i, i+1); t.Identifies(fewer, n) {
			key = fewer
		}
	}
	return key
}

// Identifies reports whether no two rows of a node's result are equal in those of some columns that it has.
func (t *Tree[C]) Identifies(columns []*C, n *operator.Node) bool {
	if key := t.Key(n); key != nil && containsAll(t.WithWindows(columns, n), key) {
		return true
	}
	switch o := n.Operator.(type) {
	case *operator.Project, *operator.Filter, *operator.Check, *operator.Top:
		return len(n.Inputs) == 1 && t.Identifies(columns, n.Inputs[0])
	case *operator.Join:
		for side, input := range n.Inputs {
			// A row of one side gives the key of the join, and that may give its partner.
			if !o.Outer[1-side] && (!o.Semi || side == 0) && t.Identifies(columns, input) {
				return o.Semi || t.Identifies(slices.Concat(columns, t.JoinKey(n, 1-side)), n.Inputs[1-side])
			}
		}
	}
	return false
}

// windowColumns is how many columns a window has: its start, its end and its time.
const windowColumns = 3

// WithWindows adds all columns of the windows from n down of which columns has one.
func (t *Tree[C]) WithWindows(columns []*C, n *operator.Node) []*C {
	windows, _ := n.Operator.(*operator.Windows)
	if panes, is := n.Operator.(*operator.Panes); is {
		windows = panes.Windows
	}
	if windows != nil && !windows.Cumulative {
		layout := t.Layout(n)
		window := layout[len(layout)-windowColumns:]
		if slices.ContainsFunc(window, func(c *C) bool { return slices.Contains(columns, c) }) {
			columns = slices.Concat(columns, window)
		}
	}
	for _, input := range n.Inputs {
		columns = t.WithWindows(columns, input)
	}
	return columns
}

func containsAll[C any](all, some []*C) bool {
	return !slices.ContainsFunc(some, func(c *C) bool { return !slices.Contains(all, c) })
}
