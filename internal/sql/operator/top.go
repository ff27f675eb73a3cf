package operator

import (
	"slices"

	"github.com/gstorm/gstorm/internal/sql/value"
)

// Ranking says how rows that are equal in the order are numbered.
type Ranking int

// The rankings of ROW_NUMBER, RANK and DENSE_RANK.
const (
	RowNumber Ranking = iota
	Rank
	DenseRank
)

// Top keeps the first rows of each partition, and appends their rank. Without a window its result is updated at each change.
type Top struct {
	Partition []int
	Order     []Sort
	Ranking   Ranking
	Limit     int64
	// Retracts is set if rows can be retracted. Those beyond the limit are then kept, and equal ones are ordered by their values.
	// Otherwise they are ordered by arrival, or with LatestFirst by its reverse.
	Retracts, LatestFirst bool
	// Window is the column with the end of a row's window, if Windowed is set. A partition is then emitted once, when the Clock has reached it.
	Window   int
	Windowed bool
	Clock    Clock
	// Rows is a multiset by partition and order.
	Rows *Table
	TTL  *TTL
}

// ranked is a row of a result, with its key in Top.Rows.
type ranked struct {
	key  string
	row  value.Row
	rank int64
}

// Apply implements Operator.
func (t *Top) Apply(c *Context, _ int, changes []Change) (result []Change) {
	var partitions []string
	before := map[string][]ranked{}
	for _, change := range changes {
		partition := keyOf(change.Row, t.Partition)
		if t.Windowed {
			end := timeAt(change.Row, t.Window)
			if t.Clock.Late(c, t, end-1) {
				continue
			}
			partition = timeKey(end) + partition
		}
		if _, seen := before[partition]; !seen {
			partitions = append(partitions, partition)
			before[partition], _ = t.first(partition)
		}
		t.Rows.Count(partition+string(sortKey(t.Order, change.Row))+t.tieBreak(c, change.Row), change.Row, change.Sign)
	}
	for _, partition := range partitions {
		after, beyond := t.first(partition)
		for _, key := range beyond {
			t.Rows.Put(key, nil)
		}
		if !t.Windowed {
			t.TTL.touch(c, partition)
			result = append(appendMissing(result, before[partition], after, -1), appendMissing(nil, after, before[partition], 1)...)
		}
	}
	return result
}

func (t *Top) tieBreak(c *Context, row value.Row) string {
	switch {
	case t.Retracts:
		return rowKey(row)
	case t.LatestFirst:
		return timeKey(-c.Next())
	}
	return timeKey(c.Next())
}

// first returns the rows of a partition up to the limit, and the keys of those that can never come back within it.
func (t *Top) first(partition string) (rows []ranked, beyond []string) {
	var rank int64
	var last []byte
	t.Rows.Scan(partition, "", func(key string, counted value.Row) bool {
		row := counted[1].([]any)
		for range counted[0].(int64) {
			if t.Ranking == RowNumber {
				rank++
			} else if order := sortKey(t.Order, row); rank == 0 || !slices.Equal(order, last) {
				if last, rank = order, rank+1; t.Ranking == Rank {
					rank = int64(len(rows)) + 1
				}
			}
			if rank > t.Limit {
				if !t.Retracts {
					beyond = append(beyond, key)
				}
				return !t.Retracts
			}
			rows = append(rows, ranked{key, row, rank})
		}
		return true
	})
	return rows, beyond
}

// appendMissing appends a change for each of rows that others lacks. Both are sorted by key and rank.
func appendMissing(changes []Change, rows, others []ranked, sign int) []Change {
	for _, r := range rows {
		for len(others) > 0 && (others[0].key < r.key || others[0].key == r.key && others[0].rank < r.rank) {
			others = others[1:]
		}
		if len(others) > 0 && others[0].key == r.key && others[0].rank == r.rank {
			others = others[1:]
		} else {
			changes = append(changes, Change{append(slices.Clip(r.row), r.rank), sign})
		}
	}
	return changes
}

// Advance implements Timed.
func (t *Top) Advance(c *Context, emit Emit) {
	t.TTL.expire(c, t.Rows)
	for t.Windowed {
		key, counted := t.Rows.First("")
		if counted == nil || value.IntAt(key) > t.Clock.Reached(c) {
			return
		}
		partition := key[:8] + keyOf(counted[1].([]any), t.Partition)
		rows, _ := t.first(partition)
		t.Rows.Clear(partition)
		for _, change := range appendMissing(nil, rows, nil, 1) {
			emit(func() []Change { return []Change{change} })
		}
	}
}
