// Package cascade finds the tables whose rows the actions of foreign keys change. It is pure.
package cascade

import (
	"slices"
	"strings"
)

// Action is what a foreign key does to the rows of its table when their parent is deleted or gets another key; "": nothing.
type Action string

// The actions that change rows. InnoDB has no SET DEFAULT.
const (
	Cascade Action = "CASCADE"
	SetNull Action = "SET NULL"
)

// Link is a foreign key with an Action. Offsets store it.
type Link struct {
	Child      string   `json:"child"`
	Columns    []string `json:"columns"`
	Parent     string   `json:"parent"`
	Referenced []string `json:"referenced"` // the parent's columns, in the order of Columns
	OnDelete   Action   `json:"on_delete,omitempty"`
	OnUpdate   Action   `json:"on_update,omitempty"`
}

// Equal reports whether two links have the same effects.
func (l Link) Equal(other Link) bool {
	joinsSameTables := l.Child == other.Child && l.Parent == other.Parent
	hasSameColumns := slices.Equal(l.Columns, other.Columns) && slices.Equal(l.Referenced, other.Referenced)
	hasSameActions := l.OnDelete == other.OnDelete && l.OnUpdate == other.OnUpdate
	return joinsSameTables && hasSameColumns && hasSameActions
}

// Links are foreign keys, and may have cycles.
type Links []Link

// Change is a change of some rows of a table.
type Change struct {
	Table   string
	Columns []string // that are updated; nil: the rows are deleted
}

// Missed returns the changes that follow from one, directly or not, and that a consumer lacks. The consumer repeats the OnDelete of the links
// for which repeats reports true, provided that it has deleted their parents.
func (links Links) Missed(first Change, repeats func(Link) bool) (missed []Change) {
	type step struct {
		link               int
		byDelete, isMissed bool
	}
	taken := map[step]bool{}
	var follow func(c Change, isMissed bool)
	follow = func(c Change, isMissed bool) {
		for i, link := range links {
			next, isCaused := link.after(c)
			if !isCaused {
				continue
			}
			byDelete := c.Columns == nil
			s := step{i, byDelete, isMissed || !byDelete || !repeats(link)}
			if taken[s] {
				continue
			}
			if taken[s] = true; s.isMissed {
				missed = append(missed, next)
			}
			follow(next, s.isMissed)
		}
	}
	follow(first, false)
	return missed
}

// after returns what the link does to its child after a change.
func (l Link) after(c Change) (next Change, isCaused bool) {
	isChanged := func(column string) bool {
		return slices.ContainsFunc(c.Columns, func(name string) bool { return strings.EqualFold(name, column) })
	}
	switch {
	case l.Parent != c.Table:
		return Change{}, false
	case c.Columns != nil:
		return Change{l.Child, l.Columns}, l.OnUpdate != "" && slices.ContainsFunc(l.Referenced, isChanged)
	case l.OnDelete == Cascade:
		return Change{Table: l.Child}, true
	}
	return Change{l.Child, l.Columns}, l.OnDelete == SetNull
}

// Watched returns the columns of a table whose updates change other rows.
func (links Links) Watched(table string) (columns []string) {
	for _, link := range links {
		if link.Parent == table && link.OnUpdate != "" {
			columns = append(columns, link.Referenced...)
		}
	}
	return columns
}

// HasParent reports whether a link references a table.
func (links Links) HasParent(table string) bool {
	return slices.ContainsFunc(links, func(link Link) bool { return link.Parent == table })
}

// Below returns a table, and all that reference it directly or not.
func (links Links) Below(table string) []string {
	tables := []string{table}
	for i := 0; i < len(tables); i++ {
		for _, link := range links {
			if link.Parent == tables[i] && !slices.Contains(tables, link.Child) {
				tables = append(tables, link.Child)
			}
		}
	}
	return tables
}

// Without returns the links that others lack.
func (links Links) Without(others Links) Links {
	return slices.DeleteFunc(slices.Clone(links), func(link Link) bool { return slices.ContainsFunc(others, link.Equal) })
}
