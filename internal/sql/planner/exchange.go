package planner

import (
	"slices"

	"github.com/gstorm/gstorm/internal/sql/aggregate"
	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// Every plan has its exchanges, also if it runs in one task, because the keys of its state begin with the hashes of their partitions.

// placement has the lists of columns whose hash gives the task of each row of a relation. An empty list means that all rows are in one task.
type placement [][]*column

// has reports whether rows are placed by some columns, in any order. A nil column stands for an expression.
func (p placement) has(key []*column) bool {
	return slices.ContainsFunc(p, func(by []*column) bool {
		others, within := placesBesides(key, by)
		return within && others == nil
	})
}

// placesBesides returns the places of a key that remain if each of some columns takes one. within is false if the key lacks one of these.
func placesBesides(key, columns []*column) (places []int, within bool) {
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

func columnsAt(n *operator.Node, indexes []int) []*column {
	columns := make([]*column, len(indexes))
	for i, index := range indexes {
		columns[i] = notesOf(n).layout[index]
	}
	return columns
}

// resultKey returns the columns within whose values the changes of a stage's result have an order; nil: they have none.
func (s *Stage) resultKey() []int {
	switch {
	case s.Call != nil:
		return nil
	case s.plan.Key != nil || !s.plan.Updating:
		return s.plan.Key
	}
	whole := make([]int, len(s.plan.Columns))
	for i := range whole {
		whole[i] = i
	}
	return whole
}

// placeResult sets the exchanges of a stage. All changes with the same values in key meet in one task at its end; nil: none have to.
func (s *Stage) placeResult(key []int) {
	placed := place(s.Root)
	s.Result = operator.ByColumns(key)
	if key == nil {
		return
	}
	columns := columnsAt(s.Root, key)
	for _, by := range placed {
		if others, within := placesBesides(columns, by); within {
			s.Result = operator.ByColumns(without(key, others))
			return
		}
	}
	exchange(s.Root, nil, columns, s.Result)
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
func place(n *operator.Node) placement {
	switch o := n.Operator.(type) {
	case *operator.Join:
		return placeJoin(n, &o.Pairing, o.Outer, nil)
	case *operator.Lookup:
		return placeLookup(n, o)
	case *operator.Group:
		return placeWithin(n, o.Key)
	case *operator.Top:
		spreadSorter(n, o.Partition)
		return placeWithin(n, o.Partition)
	case *operator.Match:
		spreadSorter(n, o.Partition)
		return placeBy(n, o.Partition)
	case *operator.Sorter:
		return placeBy(n, slices.Concat(o.Partition, notesOf(n).spread))
	case *operator.Sessions:
		for place, column := range o.Partition {
			if o.Into != nil && (!slices.Contains(o.Into.Key, column) || slices.Index(o.Partition, column) < place) { // they merge into groups of their own task
				n.Unhashed = append(n.Unhashed, place)
			}
		}
		return placeBy(n, without(o.Partition, n.Unhashed))
	case *operator.Panes:
		return placeBy(n, o.Key)
	case *operator.Over:
		return placeBy(n, o.Partition)
	case *operator.Analytic:
		return placeBy(n, o.Partition)
	case *operator.Final:
		return placeBy(n, o.Columns)
	case *operator.Lag:
		return placeBy(n, o.Partition)
	case *operator.Lead:
		return placeBy(n, o.Partition)
	case *operator.Calls, *operator.Results, *operator.CurrentTime:
		return placeBy(n, nil)
	case *operator.Latest:
		return placeBy(n, o.Key)
	case *operator.Upserts:
		if !o.Raw {
			return placeBy(n, o.Key)
		}
	}
	if len(n.Inputs) == 1 {
		return place(n.Inputs[0])
	}
	for _, input := range n.Inputs {
		place(input)
	}
	return nil
}

// placeBy has the input of a node placed by some of its columns.
func placeBy(n *operator.Node, key []int) placement {
	return exchange(n.Inputs[0], place(n.Inputs[0]), columnsAt(n.Inputs[0], key), operator.ByColumns(key))
}

// exchange gives a node an exchange, unless its rows are placed by the key already.
func exchange(n *operator.Node, placed placement, key []*column, by *operator.Partitioning) placement {
	if placed.has(key) {
		return placed
	}
	n.Exchange = by
	switch {
	case len(key) == 0:
		notesOf(n).exchange = "to one task"
	case slices.Contains(key, nil):
		notesOf(n).exchange = "by the key of the join"
	default:
		notesOf(n).exchange = "by " + nameColumns(key)
	}
	return placement{key}
}

// placeWithin is placeBy for an operator that stays with its input if a part of its key places that.
func placeWithin(n *operator.Node, key []int) placement {
	input := n.Inputs[0]
	placed, columns := place(input), columnsAt(input, key)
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
	return exchange(input, placed, columns, operator.ByColumns(key))
}

// spreadSorter lets the sort before a node run in the tasks of its partitions. Steps keep the order between tasks.
func spreadSorter(n *operator.Node, partition []int) {
	columns, below := columnsAt(n.Inputs[0], partition), n.Inputs[0]
	for len(below.Inputs) == 1 && (stateless(below.Operator) || isLag(below.Operator)) {
		below = below.Inputs[0]
	}
	sorter, is := below.Operator.(*operator.Sorter)
	if !is || len(sorter.Partition) > 0 || sorter.Peers || len(columns) == 0 || !containsAll(notesOf(below.Inputs[0]).layout, columns) {
		return
	}
	notesOf(below).spread = (&relation{layout: notesOf(below.Inputs[0]).layout}).indexes(columns)
	sorter.Spread = operator.ByColumns(notesOf(below).spread)
}

func isLag(o operator.Operator) bool {
	_, is := o.(*operator.Lag)
	return is
}

// placeLookup broadcasts the right rows if one can concern other keys than its own. Each task still keeps only those of its keys.
func placeLookup(n *operator.Node, l *operator.Lookup) placement {
	var broadcast *operator.Node
	if l.Latest != nil {
		broadcast = n.Inputs[1]
	} else if l.Source != nil && l.Source.Primary != nil {
		broadcast = l.Source.Leaf
	}
	return placeJoin(n, &l.Pairing, [2]bool{l.Outer, false}, broadcast)
}

// placeJoin places both inputs by the key. broadcast is a node of the right input whose rows go to all tasks instead; nil: none.
func placeJoin(n *operator.Node, p *operator.Pairing, outer [2]bool, broadcast *operator.Node) (all placement) {
	for side, input := range n.Inputs {
		placed := place(input)
		if side == 1 && broadcast != nil {
			broadcast.Exchange, notesOf(broadcast).exchange = &operator.Partitioning{Broadcast: true}, "to all tasks"
			break
		}
		placed = exchange(input, placed, joinColumns(n, side), p.Partitioning(side))
		if !outer[1-side] || len(p.Keys[side]) == 0 { // otherwise its columns are null in rows of any task
			all = append(all, placed...)
		}
	}
	return all
}

// joinColumns returns the key of a join on one side, with nil where it is an expression or is converted.
func joinColumns(n *operator.Node, side int) []*column {
	equalities := notesOf(n.Inputs[0]).joinKey
	columns := make([]*column, len(equalities))
	for i, t := range equalities {
		kind := t.args[0].shape.Type.Kind
		for _, operand := range t.args {
			if kind == t.args[1].shape.Type.Kind && kind != value.Any && kind < value.Array && slices.Contains(notesOf(n.Inputs[side]).layout, operand.column) {
				columns[i] = operand.column
			}
		}
	}
	return columns
}

// ReadsOrder reports whether the final result can depend on the order in which rows pass the stages.
func (p *Plan) ReadsOrder() (reads bool) {
	for _, s := range p.Stages {
		walk(s.Root, 0, func(n *operator.Node, _ int) {
			switch o := n.Operator.(type) {
			case *operator.Join, *operator.Panes, *operator.Values, *operator.CurrentTime:
			case *operator.Group:
				reads = reads || slices.ContainsFunc(o.List, isOrdered)
			default:
				reads = reads || !stateless(o)
			}
		})
	}
	return reads || p.ReadsWatermark || p.overwrites
}

// isOrdered reports whether an aggregate depends on the order of its values.
func isOrdered(a operator.Aggregate) bool { return aggregate.Ordered(a.Function) }
