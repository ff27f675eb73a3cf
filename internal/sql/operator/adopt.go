package operator

import (
	"math"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/logical"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// Adopt gives a new flow the state of the flow of an earlier version, which must not run afterwards. layouts are those of the
// logical.Edit between them. Neither flow may spill. The same state always gives the same entries.
func (f *Flow) Adopt(old *Flow, layouts []logical.Layout) error {
	return value.Catch(func() {
		f.adoptNodes(f.stateful(), old, layouts)
		tables := f.Tables()
		for _, s := range old.Tables() {
			if i := slices.IndexFunc(tables, func(t Stored) bool { return t.ID == s.ID }); i >= 0 && s.ID < idsPerOperator && s.table != old.corrections {
				s.table.Each(tables[i].table.Put)
			}
		}
	})
}

// AdoptView gives the operators from a node down the state of a flow that has computed their view for several queries. layouts are
// those of the logical.Edit from that flow's plan to the node's. Neither flow may spill, and the view must have no error rows.
func (f *Flow) AdoptView(top *Node, view *Flow, layouts []logical.Layout) error {
	nodes := slices.DeleteFunc(f.stateful(), func(n *Node) bool {
		for n != nil && n != top {
			n = n.parent
		}
		return n == nil
	})
	c := f.context
	c.Now, c.sequence, f.opened = max(c.Now, view.context.Now), max(c.sequence, view.context.sequence), f.opened || view.opened
	return value.Catch(func() { f.adoptNodes(nodes, view, layouts) })
}

// adoptNodes converts the state of all operators of the old flow to that of some nodes.
func (f *Flow) adoptNodes(nodes []*Node, old *Flow, layouts []logical.Layout) {
	before := old.stateful()
	for i, n := range nodes {
		a := adoption{Layout: layouts[i], old: before[i], node: n, from: before[i].roles(), to: n.roles()}
		if sessions, is := n.Operator.(*Sessions); is && sessions.Into != nil {
			a.Aggregates = layouts[i+1].Aggregates
		}
		a.adoptPanes(old.context)
		a.adoptTables()
		a.adoptTTL()
		f.store.Commit()
	}
}

// adoption converts the state of one operator.
type adoption struct {
	logical.Layout
	old, node *Node
	from, to  [len(roleNames)]Stored
}

// arranged returns the values of a row at some places, with null for -1.
func arranged(row any, places []int) value.Row {
	values := make(value.Row, len(places))
	for i, place := range places {
		if place >= 0 {
			values[i] = row.([]any)[place]
		}
	}
	return values
}

// each visits the old entries of a role. head is their new key up to the end of the operator's key, and rest what has followed it.
func (a *adoption) each(r role, visit func(head, rest string, row value.Row)) {
	s := a.from[r]
	parts := make([]string, s.values)
	s.table.Each(func(key string, row value.Row) {
		head, rest := key[:s.skip], key[s.skip:]
		for i := range parts {
			size := value.KeysLength(rest, 1)
			parts[i], rest = rest[:size], rest[size:]
		}
		for i := range parts {
			head += parts[a.Key[i]]
		}
		visit(head, rest, row)
	})
}

// move converts the entries of a role one by one.
func (a *adoption) move(r role, convert func(value.Row) value.Row) {
	a.each(r, func(head, rest string, row value.Row) {
		row = convert(slices.Clone(row))
		if ofRow := a.to[r].ofRow; ofRow != nil && !strings.HasSuffix(rest, hashKey(ofRow(row))) {
			rest += hashKey(ofRow(row))
		}
		a.to[r].table.Put(head+rest, row)
	})
}

func unchanged(row value.Row) value.Row { return row }

func (a *adoption) row(row value.Row) value.Row { return arranged(row, a.Rows[0]) }

// moveCounted converts entries that begin with a count and a row of an input. If byRow is set, a key may end with that of its row.
// Rows that only differed in dropped columns then become one entry.
func (a *adoption) moveCounted(r role, input int, byRow bool) {
	to := a.to[r].table
	a.each(r, func(head, rest string, e value.Row) {
		e = slices.Clone(e)
		stored := e[1].([]any)
		if e[0] != int64(0) { // a deleted version has no row
			e[1] = arranged(stored, a.Rows[input])
		}
		if order, whole := strings.CutSuffix(rest, rowKey(stored)); byRow && whole {
			rest = order + rowKey(e[1].([]any))
		}
		if j, is := a.node.Operator.(*Join); is && j.Bounds == nil {
			rest = j.Dynamic.Reordered(rest, input, e[1].([]any))
		}
		if equal := to.Get(head + rest); equal != nil {
			e[0] = e[0].(int64) + equal[0].(int64)
		}
		to.Put(head+rest, e)
	})
}

func (a *adoption) adoptTables() {
	switch o := a.node.Operator.(type) {
	case *Group:
		a.adoptGroups(o)
	case *Join:
		a.moveCounted(rowsRole, 0, o.Bounds == nil)
		a.moveCounted(rightRowsRole, 1, o.Bounds == nil)
	case *Lookup:
		a.moveCounted(rightRowsRole, 1, !o.Versioned)
		a.move(waitingRole, a.row)
		a.move(mainRole, unchanged)
		if o.primary() != nil {
			a.adoptPrimaryKeys(o)
			return
		}
	case *Top:
		a.moveCounted(rowsRole, 0, o.Retracts)
		a.move(waitingRole, eachList(a.row))
	case *Sorter, *Upserts:
		a.move(rowsRole, a.row)
	case *Over:
		a.adoptValues()
		a.move(rowsRole, a.row)
		a.move(mainRole, func(e value.Row) value.Row { return append(arranged(e, a.Aggregates), e[len(e)-1]) })
	case *Analytic:
		a.adoptAnalytic(o)
		return
	case *Results:
		a.adoptResults(o)
		return
	case *Lag, *Calls, *CurrentTime:
		a.move(mainRole, unchanged)
	case *Lead:
		a.move(mainRole, eachList(a.row))
	case *Sessions:
		a.move(rowsRole, a.row)
		a.move(mainRole, func(e value.Row) value.Row {
			if len(e) > sessionAccumulators {
				e[sessionRow], e[sessionAccumulators] = arranged(e[sessionRow], a.Rows[0]), arranged(e[sessionAccumulators], a.Aggregates)
			}
			return e
		})
	case *Match:
		const accumulators = 5 // their place in a stored partial match
		a.move(rowsRole, a.row)
		a.move(waitingRole, eachList(func(row value.Row) value.Row { return append(a.row(row), row[len(row)-1]) }))
		a.move(mainRole, eachList(func(p value.Row) value.Row {
			if len(p) == accumulators {
				return p
			}
			return slices.Concat(p[:accumulators], arranged(p[accumulators:], a.Aggregates))
		}))
	case *Latest:
		a.each(rowsRole, func(head, arrival string, row value.Row) {
			row = a.row(row)
			o.Rows.Put(head+arrival, row)
			o.Arrivals.Put(rowKey(row)+arrival, value.Row{})
		})
		return
	}
	a.move(indexRole, unchanged)
}

// adoptPrimaryKeys converts the entries of Lookup.Replaced that end with a key of Lookup.Rows.
func (a *adoption) adoptPrimaryKeys(l *Lookup) {
	old := a.old.Operator.(*Lookup)
	old.Replaced.Each(func(key string, counted value.Row) {
		end := timeBytes + value.KeysLength(key[timeBytes:], len(l.primary()))
		if e := old.Rows.Get(key[end:]); e != nil {
			row := arranged(e[1], a.Rows[1])
			joined, _ := l.key(1, row) // stored rows have one
			l.Replaced.Count(key[:end]+joined+rowKey(row), value.Row{}, int(counted[0].(int64)))
		}
	})
}

// eachList returns a conversion of the lists in an entry.
func eachList(convert func(value.Row) value.Row) func(value.Row) value.Row {
	return func(e value.Row) value.Row {
		for i := range e {
			if list, is := e[i].([]any); is {
				e[i] = convert(list)
			}
		}
		return e
	}
}

// adoptValues converts Aggregates.Values, whose keys have the number of their aggregate.
func (a *adoption) adoptValues() {
	a.each(valuesRole, func(group, rest string, row value.Row) {
		for number, before := range a.Aggregates {
			if before == int(rest[0]) {
				a.to[valuesRole].table.Put(group+string([]byte{byte(number)})+rest[1:], row)
			}
		}
	})
}

func (a *adoption) adoptGroups(g *Group) {
	a.adoptValues()
	old := a.old.Operator.(*Group)
	a.each(distinctRole, func(group, distinct string, e value.Row) {
		var bits int64
		for number, before := range a.Aggregates {
			switch {
			case before < 0 || e[0].(int64)&old.bits[before] == 0:
			case g.seen != nil && g.bits[number] != 0:
				bits |= g.bits[number]
			default:
				g.Values.Put(group+string([]byte{byte(number), 'd'})+distinct, once)
			}
		}
		if bits != 0 {
			g.seen.Put(group+distinct, value.Row{bits})
		}
	})
	a.move(waitingRole, unchanged)
	a.adoptGroupsOf(mainRole, g)
	if g.Revisable {
		a.adoptGroupsOf(closedRole, g)
	}
}

func (a *adoption) adoptGroupsOf(r role, g *Group) {
	a.each(r, func(key, _ string, stored value.Row) {
		e := value.Row{stored[groupRows], arranged(stored[groupKey], a.Key), arranged(stored[groupAccumulators], a.Aggregates), stored[groupResult]}
		switch emitted, computed := stored[groupResult].([]any); {
		case computed && (g.Windowed || g.stale.Get(key) != nil): // its accumulators may have rows that the result lacks
			e[groupResult] = slices.Concat(e[groupKey].([]any), arranged(emitted[len(a.Key):], a.Aggregates))
		case computed:
			e[groupResult] = g.appendRow(value.Row{}, key, e)
		}
		a.to[r].table.Put(key, e)
	})
}

// adoptPanes converts the panes before a group. If the new version has none, it merges them into the old groups.
func (a *adoption) adoptPanes(c *Context) {
	if a.from[panesRole].table == nil {
		return
	}
	old := a.old.Inputs[0].Operator.(*Panes)
	panes, has := a.node.Inputs[0].Operator.(*Panes)
	if !has {
		old.mergeUpTo(math.MaxInt64, c, func(compute func() []Change) { compute() })
		return
	}
	columns := slices.Repeat([]int{-1}, len(a.node.Inputs[0].Inputs[0].Columns()))
	for i, column := range panes.Into.Key {
		if column < len(columns) {
			columns[column] = old.Into.Key[a.Key[i]]
		}
	}
	old.open.Each(func(key string, e value.Row) {
		row := arranged(e[0], columns)
		panes.open.Put(key[:2*timeBytes]+keyOf(row, panes.Key), value.Row{row, arranged(e[1], a.Aggregates)})
	})
}

// adoptTTL moves the end of each key by the change of the time to live, or gives it one.
func (a *adoption) adoptTTL() {
	old, ttl := a.old.TTL(), a.node.TTL()
	if ttl == nil || a.node.Kind() == logical.Results {
		return
	}
	if old != nil {
		a.each(ttlRole, func(key, _ string, e value.Row) {
			end := e[0].(int64)
			if end != unstamped {
				end += ttl.Micros - old.Micros
			}
			ttl.schedule(key, end)
		})
		return
	}
	group, _ := a.old.Operator.(*Group)
	for _, r := range []role{mainRole, rowsRole, rightRowsRole} {
		a.each(r, func(key, _ string, e value.Row) {
			if group == nil || !group.permanent(e) {
				ttl.schedule(key, unstamped)
			}
		})
	}
}
