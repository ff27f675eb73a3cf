package logical

import (
	"cmp"
	"fmt"
	"slices"
)

// Edit is how a new plan differs from the one that has stored its state.
type Edit struct {
	// Changes say why the state is not what the new plan would have computed; nil: it is.
	Changes []string
	// Unreadable is set if the new plan can't continue with the stored values, even if the user accepts Changes. The fields below are invalid then.
	Unreadable bool
	// Layouts has an element for each stateful node of the last stage, each after its inputs.
	Layouts []Layout
	// Moves is set if stored entries have to be converted.
	Moves bool
	// Output says why the same state gives other rows. CompareResults covers their columns.
	Output []string
	// Renames has the columns of a table that get the stored values of others, if the user accepts Changes.
	Renames []Rename
	// Retyped has the columns of a table that then lose their stored values, because they have another type.
	Retyped []string
}

// Rename has the former and the new name of a column.
type Rename struct{ From, To string }

// Layout has for each part of an operator's new entries its place in the stored ones; -1: it is null, or starts empty.
type Layout struct {
	Key, Aggregates []int
	Rows            [2][]int // by input
}

// comparing makes an Edit.
type comparing struct {
	Edit
	stored, fresh *Plan
}

// Compare returns the edit from a stored plan to a new one. It assumes that their scans read the same sources, in order.
func Compare(stored, fresh *Plan) Edit {
	c := &comparing{stored: stored, fresh: fresh}
	switch {
	case stored.Semantics != fresh.Semantics:
		c.refuse(fmt.Sprintf("its state has version %d of SQL's semantics, and this gstorm has version %d", stored.Semantics, fresh.Semantics))
	case sameShape(stored.Root, fresh.Root):
		c.input(stored.Root, fresh.Root, true)
	case stored.Summary() == fresh.Summary():
		c.refuse("FROM or UNION has changed")
	default:
		c.refuse(fmt.Sprintf("the operators with state have changed: were %s; are %s", stored.Summary(), fresh.Summary()))
	}
	return c.Edit
}

func (c *comparing) change(what string, readable bool) {
	if !slices.Contains(c.Changes, what) {
		c.Changes = append(c.Changes, what)
	}
	c.Unreadable = c.Unreadable || !readable
}

func (c *comparing) refuse(what string) { c.change(what, false) }

// path has the nodes that handle each row by itself, down to the first other one. Projections and calls are left out, because
// the IDs of expressions cover them.
type path struct {
	filter, expansions Clause
	panes              *Node // nil: there are none
	end                *Node
}

func pathFrom(n *Node) path {
	p := path{filter: Clause{Name: "WHERE"}}
	for ; slices.Contains([]Kind{Project, Filter, Expand, Call}, n.Kind); n = n.Inputs[0] {
		if n.Early {
			p.panes = n
		}
		if n.Kind == Expand {
			p.expansions = Clause{n.Clauses[0].Name, slices.Concat(n.Clauses[0].Items, p.expansions.Items)}
		}
		if n.Kind == Filter {
			p.filter.Items = slices.Concat(n.Clauses[0].Items, p.filter.Items)
		}
		if n.Kind == Filter && n.Inputs[0].Kind == Aggregate {
			p.filter.Name = "HAVING"
		}
	}
	p.end = n
	return p
}

func sameShape(o, n *Node) bool {
	o, n = pathFrom(o).end, pathFrom(n).end
	return o.Kind == n.Kind && len(o.Clauses) == len(n.Clauses) && slices.EqualFunc(o.Inputs, n.Inputs, sameShape)
}

// input compares two relations. last says that no operator with state reads them.
func (c *comparing) input(o, n *Node, last bool) {
	before, now := pathFrom(o), pathFrom(n)
	c.node(before.end, now.end, last)
	differs := func(was, is Clause, readable bool) {
		if last {
			c.Output = append(c.Output, changed(was, is))
		} else {
			c.change(changed(was, is), readable)
		}
	}
	if !slices.Equal(ids(before.expansions.Items), ids(now.expansions.Items)) {
		differs(before.expansions, now.expansions, false)
	}
	if !sameItems(before.filter, now.filter) {
		differs(before.filter, now.filter, !o.Updating) // a retraction has to pass the filter that its row has passed
	}
	if before.panes != nil && (now.panes == nil || !slices.Equal(ids(before.panes.Rows[0]), ids(now.panes.Rows[0]))) {
		c.Moves = true
	}
	c.Moves = c.Moves || before.panes == nil && now.panes != nil // the groups get another partition
}

func (c *comparing) node(o, n *Node, last bool) {
	for i := range n.Inputs {
		c.input(o.Inputs[i], n.Inputs[i], last && !n.Kind.Stateful())
	}
	known := len(c.Changes)
	for i, clause := range n.Clauses {
		if !sameItems(o.Clauses[i], clause) && (len(c.Changes) == known || o.Clauses[i].text() != clause.text()) {
			c.refuse(changed(o.Clauses[i], clause))
		}
	}
	if !n.Kind.Stateful() {
		return
	}
	layout := Layout{Key: places(o.Key.Items, n.Key.Items)}
	if len(c.Changes) == known && (len(o.Key.Items) != len(n.Key.Items) || !sameItems(o.Key, n.Key)) {
		c.refuse(changed(o.Key, n.Key))
	}
	layout.Aggregates = c.aggregates(o, n)
	if c.Unreadable { // further differences mostly follow from this one
		return
	}
	c.storage(o, n, last)
	moves := o.TTL != n.TTL || o.Early != n.Early || !inPlace(layout.Key, o.Key.Items) || !inPlace(layout.Aggregates, o.Aggregates)
	moves = moves || !slices.Equal(o.Unhashed, n.Unhashed) || o.Spread != n.Spread
	moves = moves || o.OrderedBy != "" && o.OrderedBy != n.OrderedBy
	for i := range min(len(o.Rows), len(n.Rows)) {
		layout.Rows[i] = c.rows(o, n, i, last)
		moves = moves || !slices.Equal(ids(o.Rows[i]), ids(n.Rows[i]))
	}
	if n.Stage == c.fresh.Root.Stage {
		c.Layouts, c.Moves = append(c.Layouts, layout), c.Moves || moves
	}
}

// storage compares how two nodes with the same meaning store it.
func (c *comparing) storage(o, n *Node, last bool) {
	if (o.Stage == c.stored.Root.Stage) != (n.Stage == c.fresh.Root.Stage) {
		c.refuse(fmt.Sprintf("a call of a function was added or removed after the %s", n.Kind))
	}
	if !slices.EqualFunc(o.Inputs, n.Inputs, func(a, b *Node) bool { return a.Updating == b.Updating }) {
		c.refuse(fmt.Sprintf("the input of the %s updates in only one of the versions", n.Kind))
	}
	if o.Early && !n.Early || o.KeysOnly && !n.KeysOnly {
		c.refuse("the sessions have stored their aggregates, and now need their rows")
	}
	if len(n.Ties) > len(o.Ties) || slices.Equal(ids(o.Ties[:len(n.Ties)]), ids(n.Ties)) { // rows reports a new column
		return
	}
	what := changed(Clause{Items: o.Ties}, Clause{"the order of rows that are equal in ORDER BY", n.Ties})
	if last {
		c.Output = append(c.Output, what)
	} else {
		c.refuse(what)
	}
}

func (c *comparing) rows(o, n *Node, input int, last bool) []int {
	from := places(o.Rows[input], n.Rows[input])
	mayBeNull := last && n.Kind == Changes // no other state has to match its retractions
	for i, column := range n.Rows[input] {
		switch {
		case from[i] >= 0 || column.ID == "" || n.KeysOnly && o.KeysOnly:
		case slices.ContainsFunc(o.Rows[input], func(e Expr) bool { return e.Text == column.Text }):
			c.Retyped = append(c.Retyped, column.Text)
			c.change(fmt.Sprintf("the %s has stored the column %s with another type or definition", n.Kind, column.Text), mayBeNull)
		default:
			what := fmt.Sprintf("the %s has not stored the column %s", n.Kind, column.Text)
			if former := replacedBy(column, o.Rows[input], n.Rows[input]); former >= 0 && mayBeNull {
				rename := Rename{From: o.Rows[input][former].Text, To: column.Text}
				from[i], c.Renames = former, append(c.Renames, rename)
				what = fmt.Sprintf("the %s has stored the column %s in place of %s", n.Kind, rename.From, rename.To)
			}
			c.change(what, mayBeNull)
		}
	}
	return from
}

// replacedBy returns the place of the stored column that a new one replaces, as after a rename; -1: there is none. As many columns of its
// type must be gone as are new, and these are paired in their order.
func replacedBy(column Expr, stored, fresh []Expr) int {
	onlyIn := func(list, other []Expr) (found []int) {
		for i, e := range list {
			hasItsName := func(kept Expr) bool { return kept.Text == e.Text }
			if e.Form == column.Form && !slices.ContainsFunc(other, hasItsName) {
				found = append(found, i)
			}
		}
		return found
	}
	gone, added := onlyIn(stored, fresh), onlyIn(fresh, stored)
	n := slices.IndexFunc(added, func(i int) bool { return fresh[i].ID == column.ID })
	if column.Form == "" || len(gone) != len(added) || n < 0 {
		return -1
	}
	return gone[n]
}

func (c *comparing) aggregates(o, n *Node) []int {
	from, readable := places(o.Aggregates, n.Aggregates), !n.Retracts && n.Kind != Match
	for i, a := range n.Aggregates {
		if from[i] >= 0 {
			continue
		}
		name := "the aggregate " + cmp.Or(a.Name, a.Text)
		before := slices.IndexFunc(o.Aggregates, func(e Expr) bool {
			return cmp.Or(e.Name, e.Text) == cmp.Or(a.Name, a.Text) && !slices.Contains(ids(n.Aggregates), e.ID)
		})
		if before < 0 {
			c.change(name+" is new", readable)
			continue
		}
		from[i] = before
		c.change(changed(Clause{Items: o.Aggregates[before : before+1]}, Clause{name, []Expr{a}}), readable && o.Aggregates[before].Form == a.Form)
	}
	return from
}

// changed returns the message about a clause that differs.
func changed(was, is Clause) string {
	name := is.Name
	if len(is.Items) == 0 {
		name = was.Name
	}
	if was.text() == is.text() {
		return fmt.Sprintf("%s has changed: a column of %s has another type or definition (if it has only lost its declared type, declare that again)", name, is.text())
	}
	return fmt.Sprintf("%s has changed: was %s, is %s", name, was.text(), is.text())
}

func ids(list []Expr) []string {
	all := make([]string, len(list))
	for i, e := range list {
		all[i] = e.ID
	}
	return all
}

func sameItems(a, b Clause) bool {
	return !slices.Contains(places(a.Items, b.Items), -1) && !slices.Contains(places(b.Items, a.Items), -1)
}

// places returns the place of each new expression among the stored ones, or -1.
func places(stored, fresh []Expr) []int {
	known, from := ids(stored), make([]int, len(fresh))
	for i, e := range fresh {
		switch {
		case e.ID == "":
			from[i] = -1
		case i < len(known) && known[i] == e.ID:
			from[i] = i
		default:
			from[i] = slices.Index(known, e.ID)
		}
	}
	return from
}

func inPlace(from []int, stored []Expr) bool {
	for i, place := range from {
		if place != i {
			return false
		}
	}
	return len(from) == len(stored)
}
