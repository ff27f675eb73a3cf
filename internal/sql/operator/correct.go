package operator

import (
	"maps"
	"slices"

	"github.com/gstorm/gstorm/internal/sql/keyed"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// After an edit, the target of an updating result gets the difference between the old and the new result. That is stored until it is emitted.

// Lists reports whether the node's result can be listed from its state and from the results of some of its inputs.
func (n *Node) Lists() (lists bool, inputs []int) {
	switch o := n.Operator.(type) {
	case *Project, *Filter, *Check, *Expand, *Windows, Pass:
		return len(n.Inputs) > 0, []int{0, 1}[:len(n.Inputs)]
	case *Values, *Upserts, *Latest, *Results, *Analytic, *CurrentTime:
		return true, nil
	case *Group:
		return !o.Windowed, nil
	case *Top:
		return !o.Windowed, nil
	case *Join:
		for side, outer := range o.Outer {
			if outer && len(o.Keys[side]) > 0 { // rows with a null key are emitted, and not stored
				inputs = append(inputs, side)
			}
		}
		return o.Bounds == nil, inputs
	}
	return false, nil
}

// Result returns the rows of the result of a flow that has neither run nor spilled, and the errors of the rows that it lacks. These replace
// the stored error rows. logical.Lists says whether it can.
func (f *Flow) Result() (rows []Change, failed []error, err error) {
	if f.header.Len() == 0 {
		return nil, nil, nil
	}
	err = value.Catch(func() { rows = f.list(f.root) })
	return rows, f.relistErrors(), err
}

func (f *Flow) list(n *Node) (rows []Change) {
	switch o := n.Operator.(type) {
	case *Values:
		return o.Open(f.context)
	case *Upserts:
		o.Rows.Each(func(_ string, row value.Row) { rows = append(rows, Change{row, 1}) })
	case *CurrentTime:
		o.Last.Each(func(_ string, row value.Row) { rows = added(slices.Clone(row)) })
	case *Group:
		o.Groups.Each(func(_ string, e value.Row) {
			if row, computed := e[groupResult].([]any); computed {
				rows = append(rows, Change{row, 1})
			}
		})
	case *Results:
		o.Rows.Each(func(_ string, e value.Row) { rows = appendTimes(rows, e[1].([]any), max(e[0].(int64), 0)) })
	case *Analytic:
		rows = o.list()
	case *Latest:
		for _, key := range partitions(o.Rows, len(o.Key)) {
			_, row := o.Rows.Last(key, keyed.AfterAll)
			rows = append(rows, Change{row, 1})
		}
	case *Top:
		for _, partition := range partitions(o.Rows, len(o.Partition)) {
			first, _ := o.first(partition)
			rows = appendMissing(f.context, rows, first, nil, 1)
		}
	case *Join:
		f.context.enter(n)
		rows = o.list(f.context)
		_, sides := n.Lists()
		for _, side := range sides {
			for _, c := range f.list(n.Inputs[side]) {
				if value.Catch(func() { o.check(side, c.Row) }) != nil {
					continue // it is an error row
				}
				if _, stored := o.key(side, c.Row); !stored {
					rows = o.alone(rows, side, c.Row, false, 1)
				}
			}
		}
	default:
		for i, input := range n.Inputs {
			rows = append(rows, f.apply(n, i, f.list(input))...)
		}
	}
	return rows
}

// partitions returns the different beginnings of the keys, each with so many values.
func partitions(t *Table, values int) (all []string) {
	t.Each(func(key string, _ value.Row) { all = append(all, key[:value.KeysLength(key, values)]) })
	return slices.Compact(all)
}

// list returns the result of the stored rows.
func (j *Join) list(c *Context) (rows []Change) {
	for side, table := range j.Rows {
		table.Each(func(key string, e value.Row) {
			row, count := e[joinRow].([]any), e[joinCount].(int64)
			rows = j.alone(rows, side, row, e[joinPartners].(int64) > 0, count)
			if side == 1 || j.Semi {
				return
			}
			j.Rows[1].Scan(key[:value.KeysLength(key, len(j.Keys[0]))], "", func(_ string, other value.Row) bool {
				if pair := j.pair(0, row, other[joinRow].([]any)); c.pairs(&j.Pairing, pair, 0) {
					rows = appendTimes(rows, pair, count*other[joinCount].(int64))
				}
				return true
			})
		})
	}
	return rows
}

// Correct stores the corrections for a target that has the rows before and needs the rows after. columns has the place of each new
// column in before, or -1. key has the columns that identify a new row, or is nil.
func (f *Flow) Correct(before, after []Change, columns, key []int) {
	net := map[string]Change{}
	add := func(row value.Row, sign int) {
		id := rowKey(row) + value.JSON(row) // 1.5 and 1.50 have the same key
		net[id] = Change{row, net[id].Sign + sign}
	}
	for _, c := range before {
		add(arranged(c.Row, columns), -c.Sign)
	}
	for _, c := range after {
		add(c.Row, c.Sign)
	}
	for _, id := range slices.Sorted(maps.Keys(net)) {
		c := net[id]
		if c.Sign == 0 {
			continue
		}
		place := rowKey(c.Row)
		if key != nil {
			place = keyOf(c.Row, key)
		}
		f.corrections.Put(place, append(f.corrections.Get(place), int64(c.Sign), c.Row))
	}
}

// Correcting reports whether there are corrections. They must be emitted before the results of Push and Advance.
func (f *Flow) Correcting() bool { return f.corrections.Len() > 0 }

// NextCorrection removes the corrections of one key of the result, and returns them. The flow must be Correcting.
func (f *Flow) NextCorrection() (changes []Change) {
	key, e := f.corrections.First("")
	f.corrections.Set(key, nil)
	for pair := range slices.Chunk(e, 2) {
		changes = appendTimes(changes, pair[1].([]any), pair[0].(int64))
	}
	return changes
}
