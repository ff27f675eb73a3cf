package window

import (
	"fmt"
	"strings"
)

// table has the aggregates of groups, each of which has a row.
type table []column

func newTable(aggregates []Aggregate) (table, error) {
	t := make(table, len(aggregates))
	for i, a := range aggregates {
		var err error
		if t[i], err = newColumn(a); err != nil {
			return nil, err
		}
	}
	return t, nil
}

// check returns why values cannot be aggregated. There is one value for each aggregate.
func (t table) check(values []any) error {
	for i, c := range t {
		if err := c.check(values[i]); err != nil {
			return &ValueError{i, err}
		}
	}
	return nil
}

// ValueError says that a value cannot be aggregated.
type ValueError struct {
	Aggregate int // index of the aggregate
	Cause     error
}

// Error returns the number of the aggregate and the cause.
func (e *ValueError) Error() string { return fmt.Sprintf("aggregate %d: %v", e.Aggregate+1, e.Cause) }

// Unwrap returns the cause.
func (e *ValueError) Unwrap() error { return e.Cause }

func (t table) add(row int, at int64, values []any) {
	for i, c := range t {
		c.add(row, at, values[i])
	}
}

func (t table) merge(row int, from table, other int) {
	for i, c := range t {
		c.merge(row, from[i], other)
	}
}

func (t table) results(row int) []any {
	list := make([]any, len(t))
	for i, c := range t {
		list[i] = c.result(row)
	}
	return list
}

func (t table) clear(row int) {
	for _, c := range t {
		c.clear(row)
	}
}

// groups are the groups of some time, by key, in the order in which they began.
type groups struct {
	index map[string]int // row by key
	keys  []string       // by row
	table table
}

func newGroups(aggregates []Aggregate) *groups {
	t, err := newTable(aggregates)
	if err != nil {
		panic(err) // the constructors of this package have made one before
	}
	return &groups{index: map[string]int{}, table: t}
}

func (g *groups) row(key string) int {
	row, ok := g.index[key]
	if !ok {
		row = g.append(key)
	}
	return row
}

// append returns the row of a new key.
func (g *groups) append(key string) int {
	key = strings.Clone(key) // key may be a part of a long string, all of which would stay in memory
	g.index[key] = len(g.keys)
	g.keys = append(g.keys, key)
	return len(g.keys) - 1
}

func (g *groups) merge(other *groups) {
	for row, key := range other.keys {
		g.table.merge(g.row(key), other.table, row)
	}
}
