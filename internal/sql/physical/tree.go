// Package physical derives the physical properties of a finished tree of operators: the keys of its rows, and the exchanges that
// partition them among tasks. It is pure.
package physical

import "github.com/gstorm/gstorm/internal/sql/operator"

// Tree has what the planner knows about nodes. A C identifies a column through the operators that pass it on, and nil stands for
// an expression.
type Tree[C any] struct {
	// Layout returns the columns of a node's result. Those of a window come last.
	Layout func(n *operator.Node) []*C
	// Key returns the columns that are known to identify its rows, or nil.
	Key func(n *operator.Node) []*C
	// JoinKey returns the key of a join on one side.
	JoinKey func(n *operator.Node, side int) []*C
	// Names returns some columns as a plan shows them.
	Names func(columns []*C) string
	// NoteExchange is told where the result of a node goes, as a plan shows it.
	NoteExchange func(n *operator.Node, to string)
	// Spread returns the place for the columns of a node's operator.Sorter.Spread.
	Spread func(n *operator.Node) *[]int
}

// ColumnsAt returns some columns of a node's result.
func (t *Tree[C]) ColumnsAt(n *operator.Node, indexes []int) []*C {
	columns := make([]*C, len(indexes))
	for i, index := range indexes {
		columns[i] = t.Layout(n)[index]
	}
	return columns
}
