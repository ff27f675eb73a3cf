package physical

import (
	"slices"

	"github.com/gstorm/gstorm/internal/sql/operator"
)

// Every plan has its exchanges, also if it runs in one task, because the keys of its state begin with the hashes of their partitions.

// placement has the lists of columns whose hash gives the task of each row of a relation. An empty list means that all rows are in one task.
type placement[C any] [][]*C

// has reports whether rows are placed by some columns, in any order. A nil column stands for an expression.
func (p placement[C]) has(key []*C) bool {
	return slices.ContainsFunc(p, func(by []*C) bool {
		others, within := placesBesides(key, by)
		return within && others == nil
	})
}

// placesBesides returns the places of a key that remain if each of some columns takes one. within is false if the key lacks one of these.
func placesBesides[C any](key, columns []*C) (places []int, within bool) {
	left := slices.Clone(columns)
	for place, c := range key {
		if i := slices.Index(left, c); i >= 0 && c != nil {
			left = slices.Delete(left, i, i+1)
		} else {
			places = append(places, place)
		}
	}
	return places, len(left) == 0
}

// Partition sets the exchanges of a stage, and returns how its result is partitioned. All changes with the same values in key meet in one
// task at its end; nil: none have to.
func (t *Tree[C]) Partition(root *operator.Node, key []int) *operator.Partitioning {
	placed, result := t.place(root), operator.ByColumns(key)
	if key == nil {
		return result
	}
	columns := t.ColumnsAt(root, key)
	for _, by := range placed {
		if others, within := placesBesides(columns, by); within {
			return operator.ByColumns(without(key, others))
		}
	}
	t.exchange(root, nil, columns, result)
	return result
}

// without returns a list without the elements at some places.
func without(list, places []int) (rest []int) {
	for place, element := range list {
		if !slices.Contains(places, place) {
			rest = append(rest, element)
		}
	}
	return rest
}

// place sets the exchanges below a node, and returns where its rows are.
func (t *Tree[C]) place(n *operator.Node) placement[C] {
	switch o := n.Operator.(type) {
	case *operator.Join:
		return t.placeJoin(n, &o.Pairing, o.Outer, nil)
	case *operator.Lookup:
		return t.placeLookup(n, o)
	case *operator.Group:
		return t.placeWithin(n, o.Key)
	case *operator.Top:
		t.spreadSorter(n, o.Partition)
		return t.placeWithin(n, o.Partition)
	case *operator.Match:
		t.spreadSorter(n, o.Partition)
		return t.placeBy(n, o.Partition)
	case *operator.Sorter:
		return t.placeBy(n, slices.Concat(o.Partition, *t.Spread(n)))
	case *operator.Sessions:
		for place, column := range o.Partition {
			if o.Into != nil && (!slices.Contains(o.Into.Key, column) || slices.Index(o.Partition, column) < place) { // they merge into groups of their own task
				n.Unhashed = append(n.Unhashed, place)
			}
		}
		return t.placeBy(n, without(o.Partition, n.Unhashed))
	case *operator.Panes:
		return t.placeBy(n, o.Key)
	case *operator.Over:
		return t.placeBy(n, o.Partition)
	case *operator.Analytic:
		return t.placeBy(n, o.Partition)
	case *operator.Final:
		return t.placeBy(n, o.Columns)
	case *operator.Lag:
		return t.placeBy(n, o.Partition)
	case *operator.Lead:
		return t.placeBy(n, o.Partition)
	case *operator.Calls, *operator.Results, *operator.CurrentTime:
		return t.placeBy(n, nil)
	case *operator.Latest:
		return t.placeBy(n, o.Key)
	case *operator.Upserts:
		if !o.Raw {
			return t.placeBy(n, o.Key)
		}
	}
	if len(n.Inputs) == 1 {
		return t.place(n.Inputs[0])
	}
	for _, input := range n.Inputs {
		t.place(input)
	}
	return nil
}

// placeBy has the input of a node placed by some of its columns.
func (t *Tree[C]) placeBy(n *operator.Node, key []int) placement[C] {
	return t.exchange(n.Inputs[0], t.place(n.Inputs[0]), t.ColumnsAt(n.Inputs[0], key), operator.ByColumns(key))
}

// exchange gives a node an exchange, unless its rows are placed by the key already.
func (t *Tree[C]) exchange(n *operator.Node, placed placement[C], key []*C, by *operator.Partitioning) placement[C] {
	if placed.has(key) {
		return placed
	}
	n.Exchange = by
	switch {
	case len(key) == 0:
		t.NoteExchange(n, "to one task")
	case slices.Contains(key, nil):
		t.NoteExchange(n, "by the key of the join")
	default:
		t.NoteExchange(n, "by "+t.Names(key))
	}
	return placement[C]{key}
}

// placeWithin is placeBy for an operator that stays with its input if a part of its key places that.
func (t *Tree[C]) placeWithin(n *operator.Node, key []int) placement[C] {
	input := n.Inputs[0]
	placed, columns := t.place(input), t.ColumnsAt(input, key)
	_, merges := input.Operator.(*operator.Panes)
	if sessions, is := input.Operator.(*operator.Sessions); is {
		merges = sessions.Into != nil
	}
	for _, by := range placed {
		if others, within := placesBesides(columns, by); within && (len(by) > 0 || merges) {
			n.Unhashed = others
			return placed
		}
	}
	return t.exchange(input, placed, columns, operator.ByColumns(key))
}

// spreadSorter lets the sort before a node run in the tasks of its partitions. Steps keep the order between tasks.
func (t *Tree[C]) spreadSorter(n *operator.Node, partition []int) {
	columns, below := t.ColumnsAt(n.Inputs[0], partition), n.Inputs[0]
	for len(below.Inputs) == 1 && (operator.Stateless(below.Operator) || isLag(below.Operator)) {
		below = below.Inputs[0]
	}
	sorter, is := below.Operator.(*operator.Sorter)
	if !is || len(sorter.Partition) > 0 || sorter.Peers || len(columns) == 0 || !containsAll(t.Layout(below.Inputs[0]), columns) {
		return
	}
	var spread []int
	for _, c := range columns {
		spread = append(spread, slices.Index(t.Layout(below.Inputs[0]), c))
	}
	*t.Spread(below), sorter.Spread = spread, operator.ByColumns(spread)
}

func isLag(o operator.Operator) bool {
	_, is := o.(*operator.Lag)
	return is
}

// placeLookup broadcasts the right rows if one can concern other keys than its own. Each task still keeps only those of its keys.
func (t *Tree[C]) placeLookup(n *operator.Node, l *operator.Lookup) placement[C] {
	var broadcast *operator.Node
	if l.Latest != nil {
		broadcast = n.Inputs[1]
	} else if l.Source != nil && l.Source.Primary != nil {
		broadcast = l.Source.Leaf
	}
	return t.placeJoin(n, &l.Pairing, [2]bool{l.Outer, false}, broadcast)
}

// placeJoin places both inputs by the key. broadcast is a node of the right input whose rows go to all tasks instead; nil: none.
func (t *Tree[C]) placeJoin(n *operator.Node, p *operator.Pairing, outer [2]bool, broadcast *operator.Node) (all placement[C]) {
	for side, input := range n.Inputs {
		placed := t.place(input)
		if side == 1 && broadcast != nil {
			broadcast.Exchange = &operator.Partitioning{Broadcast: true}
			t.NoteExchange(broadcast, "to all tasks")
			break
		}
		placed = t.exchange(input, placed, t.JoinKey(n, side), p.Partitioning(side))
		if !outer[1-side] || len(p.Keys[side]) == 0 { // otherwise its columns are null in rows of any task
			all = append(all, placed...)
		}
	}
	return all
}
