package disk

import (
	"cmp"
	"slices"
	"strings"
)

// layout says which files of a folder make up the state.
type layout struct {
	base     string   // "": there is none
	tables   []string // in the order of their commits; nil if there is a base
	logs     []string // likewise
	number   uint64   // the commit up to which the base or the tables reach
	obsolete []string // other files, which a crash has left behind
}

// layoutOf chooses among the names of a folder. The newest base or table counts. From a table it goes back through the longest ones that fit.
func layoutOf(names []string) (l layout) {
	for _, name := range names {
		if number, suffix, ok := split(name); ok && suffix != logSuffix {
			l.number = max(l.number, number)
		}
	}
	for _, name := range names {
		if number, suffix, ok := split(name); ok && suffix == baseSuffix && number == l.number {
			l.base = name
		}
	}
	for end := l.number; l.base == "" && end > 0; {
		name, from := longestTable(names, end)
		if name == "" {
			break // contents.index names the gap
		}
		l.tables, end = slices.Insert(l.tables, 0, name), from
	}
	for _, name := range names {
		number, suffix, ok := split(strings.TrimSuffix(name, newSuffix))
		switch isComplete := !strings.HasSuffix(name, newSuffix); {
		case !ok, name == l.base, slices.Contains(l.tables, name):
		case isComplete && suffix == logSuffix && number >= l.number:
			l.logs = append(l.logs, name)
		default:
			l.obsolete = append(l.obsolete, name)
		}
	}
	slices.SortFunc(l.logs, func(a, b string) int { return cmp.Compare(numberOf(a), numberOf(b)) })
	return l
}

// longestTable returns the table that ends with a commit and begins first; "": there is none.
func longestTable(names []string, end uint64) (longest string, from uint64) {
	for _, name := range names {
		first, last, isTable := splitTable(name)
		endsThere, isLonger := isTable && last == end, longest == "" || first < from
		if endsThere && isLonger {
			longest, from = name, first
		}
	}
	return longest, from
}

// needed returns the files that count.
func (l *layout) needed() []string {
	if l.base != "" {
		return append([]string{l.base}, l.logs...)
	}
	return slices.Concat(l.tables, l.logs)
}

func numberOf(name string) uint64 {
	number, _, _ := split(name)
	return number
}
