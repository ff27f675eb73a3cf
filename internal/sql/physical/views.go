package physical

import (
	"slices"

	"github.com/gstorm/gstorm/internal/sql/operator"
)

// This file cuts the operators of a view out of a finished tree, so that another bolt can run them for several queries.

// MarkView sets operator.Node.View at the last operator of a view that has state, or at a union of such. The steps after it stay in
// each query, which only computes the columns that it reads. A node keeps the name of an inner view.
func MarkView(n *operator.Node, name string) {
	for operator.Stateless(n.Operator) && len(n.Inputs) == 1 {
		n = n.Inputs[0]
	}
	if n.View == "" && countStateful(n) > 0 {
		n.View = name
	}
}

func countStateful(n *operator.Node) (count int) {
	if n.Kind().Stateful() {
		count++
	}
	for _, input := range n.Inputs {
		count += countStateful(input)
	}
	return count
}

// Uses returns the outermost nodes from n down that are marked with one of some views.
func Uses(n *operator.Node, views []string) (uses []*operator.Node) {
	if slices.Contains(views, n.View) {
		return []*operator.Node{n}
	}
	for _, input := range n.Inputs {
		uses = append(uses, Uses(input, views)...)
	}
	return uses
}

// Cut makes a leaf of a node, which reads its rows from an input. Its rows reach the same tasks, and the tables of the other
// operators keep their ids.
func (t *Tree[C]) Cut(n *operator.Node, reader *operator.ViewRows, input int) {
	exchange := n.Exchange
	if exchange == nil {
		exchange = t.placedBy(n)
	}
	*n = operator.Node{
		Operator: reader, Source: input, About: "Read the view " + n.View, Replaced: countStateful(n),
		Columns: n.Columns, Notes: n.Notes, Exchange: exchange,
	}
}

// placedBy returns the partitioning that a node's result has without an exchange; nil: no later operator can rely on one.
func (t *Tree[C]) placedBy(n *operator.Node) *operator.Partitioning {
	for _, by := range t.place(n) {
		indexes := make([]int, len(by))
		for i, c := range by {
			indexes[i] = slices.Index(t.Layout(n), c)
		}
		if !slices.Contains(indexes, -1) {
			return operator.ByColumns(indexes)
		}
	}
	return nil
}
