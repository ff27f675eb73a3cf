package logical

import "slices"

// Result is how the columns of a new result differ from those that its target has got so far.
type Result struct {
	// From has for each column the place of the one that it replaces, or -1. Moves is set unless all stay in their places.
	From  []int
	Moves bool
	// Changes name the columns with other values.
	Changes []string
	// Key has for each column of the key its place in the former key.
	Key []int
	// OtherKey says how the key has changed; "": it has not, or the new result has none.
	OtherKey string
}

// CompareResults compares the columns of two plans. byName is set for a target whose values can't be moved to another column.
func CompareResults(stored, fresh *Plan, byName bool) Result {
	r := Result{From: places(stored.Columns, fresh.Columns)}
	for i, column := range fresh.Columns {
		named := stored.Column(column.Name)
		if named >= 0 && stored.Columns[named].ID == column.ID || r.From[i] < 0 || byName && (named >= 0 || fresh.Column(stored.Columns[r.From[i]].Name) >= 0) {
			r.From[i] = named
		}
		if r.From[i] < 0 {
			r.Changes = append(r.Changes, "the column "+column.Name+" is new")
		} else if before := stored.Columns[r.From[i]]; before.ID != column.ID {
			r.Changes = append(r.Changes, changed(Clause{Items: []Expr{before}}, Clause{"the column " + column.Name, []Expr{column}}))
		}
	}
	r.Moves = !inPlace(r.From, stored.Columns)
	for _, column := range fresh.Key {
		r.Key = append(r.Key, slices.IndexFunc(stored.Key, func(before int) bool {
			return r.From[column] >= 0 && stored.Columns[before].ID == stored.Columns[r.From[column]].ID
		}))
	}
	if fresh.Key != nil && (stored.Key == nil || len(r.Key) != len(stored.Key) || slices.Contains(r.Key, -1)) {
		r.OtherKey = changed(stored.key(), fresh.key())
	}
	return r
}

// Column returns the place of a column of the result; -1: it has none of that name.
func (p *Plan) Column(name string) int {
	return slices.IndexFunc(p.Columns, func(e Expr) bool { return e.Name == name })
}

// KeyNames returns the names of the columns that identify a row of the result; nil: there are none.
func (p *Plan) KeyNames() (names []string) {
	for _, column := range p.Key {
		names = append(names, p.Columns[column].Name)
	}
	return names
}

func (p *Plan) key() Clause {
	key := Clause{Name: "the key of the result"}
	for _, name := range p.KeyNames() {
		key.Items = append(key.Items, Expr{Text: name})
	}
	return key
}

// SameCalls reports whether two plans call the same functions, and pass the same rows along with the calls.
func SameCalls(stored, fresh *Plan) bool {
	return slices.EqualFunc(stored.All(Call), fresh.All(Call), func(o, n *Node) bool { return slices.Equal(ids(o.Rows[0]), ids(n.Rows[0])) })
}
