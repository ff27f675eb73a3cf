package operator

import (
	"slices"

	"github.com/gstorm/gstorm/internal/sql/value"
)

// Group is GROUP BY. Its result has the values of Key, then the aggregates. Without a Window it is updated at each change.
type Group struct {
	Key []int
	Aggregates
	// Window is the column with the end of a row's window, if Windowed is set. A group is then emitted once, when the Clock has reached it.
	Window   int
	Windowed bool
	Clock    Clock
	// Groups has for each the number of rows, the values of Key, the accumulators and the last result.
	Groups *Table
	TTL    *TTL
	// Totals has the values of Key of the groups that also exist without rows.
	Totals []value.Row
}

// The parts of an entry of Group.Groups.
const (
	groupRows = iota
	groupKey
	groupAccumulators
	groupResult
)

// Open implements Opener: without a key there is always one row.
func (g *Group) Open(*Context) (changes []Change) {
	if len(g.Key) == 0 {
		return g.publish(nil, "", g.open("", nil))
	}
	for _, values := range g.Totals {
		var key []byte
		for _, v := range values {
			key = value.AppendKey(key, v)
		}
		changes = g.publish(changes, string(key), value.Row{int64(0), values, make(value.Row, len(g.List)), nil})
	}
	return changes
}

// permanent reports whether the group of an entry also exists without rows.
func (g *Group) permanent(e value.Row) bool {
	return len(g.Key) == 0 || slices.ContainsFunc(g.Totals, func(values value.Row) bool { return slices.EqualFunc(values, e[groupKey].([]any), same) })
}

// open returns a copy of the entry of a group, or a new one.
func (g *Group) open(key string, row value.Row) value.Row {
	if old := g.Groups.Get(key); old != nil {
		return value.Row{old[groupRows], old[groupKey], slices.Clone(old[groupAccumulators].([]any)), old[groupResult]}
	}
	values := make(value.Row, len(g.Key))
	for i, column := range g.Key {
		values[i] = row[column]
	}
	return value.Row{int64(0), values, make(value.Row, len(g.List)), nil}
}

// Apply implements Operator.
func (g *Group) Apply(c *Context, _ int, changes []Change) (result []Change) {
	var keys []string
	entries := map[string]value.Row{}
	for _, change := range changes {
		key := keyOf(change.Row, g.Key)
		if g.Windowed {
			end := timeAt(change.Row, g.Window)
			if g.Clock.Late(c, g, end-1) {
				continue
			}
			key = timeKey(end) + key
		}
		e := entries[key]
		if e == nil {
			if e = g.open(key, change.Row); change.Sign < 0 && e[groupRows] == int64(0) {
				continue // its group has expired
			}
			keys, entries[key] = append(keys, key), e
		}
		var arrival int64
		if !g.Retracts {
			arrival = c.Next()
		}
		e[groupRows] = e[groupRows].(int64) + int64(change.Sign)
		g.add(e[groupAccumulators].([]any), key, change, arrival)
	}
	for _, key := range keys {
		if g.Windowed {
			g.Groups.Put(key, entries[key])
			continue
		}
		if g.TTL != nil && !g.permanent(entries[key]) {
			g.TTL.touch(c, key)
		}
		result = g.publish(result, key, entries[key])
	}
	return result
}

// publish stores an entry, and appends how the group's result changes.
func (g *Group) publish(changes []Change, key string, e value.Row) []Change {
	old, existed := e[groupResult].([]any)
	if e[groupRows].(int64) <= 0 && !g.permanent(e) {
		g.Groups.Put(key, nil)
		g.Values.Clear(key)
		if existed {
			changes = append(changes, Change{old, -1})
		}
		return changes
	}
	row := g.row(key, e)
	if !existed || !slices.EqualFunc(old, row, same) {
		if existed {
			changes = append(changes, Change{old, -1})
		}
		e[groupResult], changes = row, append(changes, Change{row, 1})
	}
	g.Groups.Put(key, e)
	return changes
}

func (g *Group) row(key string, e value.Row) value.Row {
	row := append(make(value.Row, 0, len(g.Key)+len(g.List)), e[groupKey].([]any)...)
	return g.results(row, e[groupAccumulators].([]any), key)
}

// Advance implements Timed.
func (g *Group) Advance(c *Context, emit Emit) {
	if !g.Windowed {
		g.TTL.expire(c, g.Groups, g.Values)
		return
	}
	g.Groups.Due(g.Clock.Reached(c), func(end int64, rest string, e value.Row) {
		key := timeKey(end) + rest
		emit(func() (result []Change) {
			if err := value.Catch(func() { result = added(g.row(key, e)) }); err != nil {
				value.Fail("the group %s: %v", value.JSON(e[groupKey]), err)
			}
			return result
		})
		g.Values.Clear(key)
	})
}
