package planner

import (
	"slices"

	"github.com/gstorm/gstorm/internal/sql/operator"
)

// keyPlaces returns the places of a node's key in its rows, as far as they have it.
func keyPlaces(of *notes) (places []int) {
	for _, c := range of.key {
		if i := slices.Index(of.layout, c); i >= 0 {
			places = append(places, i)
		}
	}
	return places
}

// derivedKey returns columns that identify the rows of a relation without a known key, or nil. Only views use it: elsewhere a key would
// change the operations that a query emits, and the state that it has stored.
func derivedKey(r *relation) []*column {
	n, key := r.input(), slices.Clone(r.layout)
	if !identifies(key, n) {
		return nil
	}
	for i := len(key) - 1; i >= 0; i-- {
		if fewer := slices.Delete(slices.Clone(key), i, i+1); identifies(fewer, n) {
			key = fewer
		}
	}
	return key
}

// identifies reports whether no two rows of a node's result are equal in those of some columns that it has.
func identifies(columns []*column, n *operator.Node) bool {
	if key := notesOf(n).key; key != nil && containsAll(withWindows(columns, n), key) {
		return true
	}
	switch o := n.Operator.(type) {
	case *operator.Project, *operator.Filter, *operator.Check, *operator.Top:
		return len(n.Inputs) == 1 && identifies(columns, n.Inputs[0])
	case *operator.Join:
		for side, input := range n.Inputs {
			// A row of one side gives the key of the join, and that may give its partner.
			if !o.Outer[1-side] && (!o.Semi || side == 0) && identifies(columns, input) {
				return o.Semi || identifies(slices.Concat(columns, joinColumns(n, 1-side)), n.Inputs[1-side])
			}
		}
	}
	return false
}

// withWindows adds all columns of the windows from n down of which columns has one.
func withWindows(columns []*column, n *operator.Node) []*column {
	walk(n, 0, func(n *operator.Node, _ int) {
		windows, _ := n.Operator.(*operator.Windows)
		if panes, is := n.Operator.(*operator.Panes); is {
			windows = panes.Windows
		}
		if windows == nil || windows.Cumulative {
			return
		}
		layout := notesOf(n).layout
		window := layout[len(layout)-len(windowNames):]
		if slices.ContainsFunc(window, func(c *column) bool { return slices.Contains(columns, c) }) {
			columns = slices.Concat(columns, window)
		}
	})
	return columns
}
