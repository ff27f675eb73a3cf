package operator

import (
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/keyed"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/box"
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
	// KeyHasTime says that a column of Partition is a timestamp or a date, and OrdersByTime that the first one of Order is.
	KeyHasTime, OrdersByTime bool
	// Retracts is set if rows can be retracted. Those beyond the limit are then kept, and equal ones are ordered by their values.
	// Otherwise they are ordered by arrival, or with LatestFirst by its reverse.
	Retracts, LatestFirst bool
	// Window is the column with the end of a row's window, if Windowed is set. A partition is then emitted once, when the Clock has reached it.
	Window   int
	Windowed bool
	Clock    Clock
	// Late is that of the Sorter before it. The result only appends, so such a row can't displace another.
	Late Admission
	// Final has it emit nothing until the input has ended. It is only for queries whose state ends with their run.
	Final bool
	// Nets is set if later operators give the same table with net changes. It needs a result that updates, and no TTL.
	Nets bool
	// Rows is a multiset by partition and order.
	Rows *Table
	TTL  *TTL

	stale       *Table // for the partitions whose changes wait for a flush: the rows that they have emitted, each with its rank
	pruned      int    // the size of Rows after the last prune
	key, record []byte
	partition   string // of the last row that add has got
	bar         bar
	before      touched[[]ranked] // the results of partitions
	ranks       scratch[ranked]
	held        []*keyed.Entry // see hold
	moved       []value.Row    // the rows that rank behind the one that insert adds
}

// bar caches the key of the last row of a full partition, which rejects most rows. It is valid while Top.Rows has this version.
type bar struct {
	partition, key string
	version        uint64
}

// ranked is a row of a result, with its key in Top.Rows.
type ranked struct {
	key  string
	row  value.Row
	rank int64
}

// onlyInserts reports whether each row has a rank of its own, and only leaves the state when a better one pushes it out.
func (t *Top) onlyInserts() bool { return !t.Retracts && t.Ranking == RowNumber && t.Limit > 0 }

func (t *Top) check(_ int, row value.Row) { checkOrder(t.Order, row) }

func (t *Top) tune() {
	if t.Rows.Packs = t.onlyInserts(); !t.Windowed && !t.Final {
		t.Rows.Partition(len(t.Partition))
	}
}

// Apply implements Operator.
func (t *Top) Apply(c *Context, _ int, changes []Change) (result []Change) {
	if t.Final {
		t.collect(c, changes)
		return nil
	}
	if t.onlyInserts() && (len(changes) == 1 || t.Limit == 1) {
		result = c.room(2 * int(min(t.Limit, few)))
		for _, change := range changes {
			result = t.insert(c, result, change)
		}
		return result
	}
	t.before.reset()
	t.ranks.reset()
	for _, change := range changes {
		t.add(c, change)
	}
	for i, partition := range t.before.keys {
		after, beyond := t.first(partition)
		for _, key := range beyond {
			t.Rows.Put(key, nil)
		}
		if n := len(after); t.Retracts && t.Ranking == RowNumber && n > 0 && int64(n) == t.Limit {
			t.bar = bar{partition, after[n-1].key, t.Rows.Version()}
		}
		before := t.before.values[i]
		if t.postpones(c, partition, len(before), func(i int) (value.Row, int64) { return before[i].row, before[i].rank }) {
			if len(after) == 0 {
				result = appendRetractions(c, result, t.stale.PutEntry(partition, nil))
			}
			continue
		}
		if !t.Windowed {
			if t.TTL.touch(c, partition); result == nil {
				result = c.room(len(before) + len(after))
			}
			result = appendMissing(c, appendMissing(c, result, before, after, -1), after, before, 1)
		}
	}
	return result
}

// place sets the key of a row in Rows, and returns its partition, which is valid until the next call. ok is false if it is late.
func (t *Top) place(c *Context, row value.Row) (partition string, ok bool) {
	if t.key = t.key[:0]; t.Windowed {
		end := timeAt(row, t.Window)
		if t.Clock.Late(c, t, end-1) {
			return "", false
		}
		t.key = value.AppendInt(t.key, end)
	}
	t.key = appendKey(t.key, row, t.Partition)
	size := len(t.key)
	t.key = t.appendTieBreak(c, appendSortKey(t.key, t.Order, row), row)
	return box.View(t.key[:size]), true
}

// insert is Apply for one change if onlyInserts. It reads the partition once.
func (t *Top) insert(c *Context, result []Change, change Change) []Change {
	partition, ok := t.place(c, change.Row)
	if !ok || change.Sign < 0 {
		return result
	}
	if !t.Windowed {
		t.TTL.touch(c, partition)
	}
	if t.isBelowBar(partition) {
		return result
	}
	rows := t.hold(partition)
	at := len(rows)
	for at > 0 && string(t.key) < rows[at-1].Key {
		at--
	}
	if int64(at) == t.Limit {
		last := rows[at-1].Key
		t.bar = bar{last[:len(partition)], last, t.Rows.Version()}
		return result
	}
	if len(rows) > 0 && t.Late.holds(c) {
		value.Fail("the row is earlier than one with its key that the deduplication has passed on: drop it as a duplicate. " +
			"To count it instead, rebuild the query without WATERMARK FOR, so that it updates, or with a longer lag and only runs with --catch-up")
	}
	isPostponed := t.postpones(c, partition, len(rows), func(i int) (value.Row, int64) {
		_, row, _ := c.counted(rows[i])
		return row, int64(i + 1)
	})
	t.record = value.AppendRow(value.AppendInteger(value.BeginRow(t.record[:0], 2), 1), change.Row)
	t.Rows.ReplacePacked(t.key, t.record)
	stays := len(rows)
	if int64(stays) == t.Limit {
		stays--
		t.Rows.Put(rows[stays].Key, nil)
	}
	if t.Windowed || isPostponed {
		return result
	}
	t.moved = t.moved[:0]
	for i, e := range rows[at:] {
		_, row, _ := c.counted(e)
		t.moved, result = append(t.moved, row), appendRanked(c, result, row, int64(at+i+1), -1)
	}
	result = appendRanked(c, result, change.Row, int64(at+1), 1)
	for i, row := range t.moved[:stays-at] {
		result = appendRanked(c, result, row, int64(at+i+2), 1)
	}
	return result
}

// hold returns the entries of a partition's result if onlyInserts. The list is valid until the next call.
func (t *Top) hold(partition string) []*keyed.Entry {
	t.held = t.held[:0]
	t.Rows.Entries(partition, "", func(e *keyed.Entry) bool {
		t.held = append(t.held, e)
		return int64(len(t.held)) < t.Limit
	})
	return t.held
}

// isBelowBar reports whether the current row is known to rank beyond the limit.
func (t *Top) isBelowBar(partition string) bool {
	b := &t.bar
	return b.version == t.Rows.Version() && b.key != "" && b.partition == partition && string(t.key) > b.key
}

// add puts a change into Rows, unless it is late or can never be in the result.
func (t *Top) add(c *Context, change Change) {
	partition, ok := t.place(c, change.Row)
	if !ok {
		return
	}
	if partition != t.partition {
		t.partition = strings.Clone(partition)
	}
	partition = t.partition
	if t.Retracts && t.isBelowBar(partition) { // the result stays as it is
		t.Rows.Count(string(t.key), slices.Clone(change.Row), change.Sign)
		t.bar.version = t.Rows.Version()
		t.TTL.touch(c, partition)
		return
	}
	if !t.before.has(partition) {
		rows, _ := t.first(partition)
		if n := len(rows); !t.Retracts && t.Ranking == RowNumber && n > 0 && int64(n) == t.Limit && string(t.key) > rows[n-1].key {
			if !t.Windowed {
				t.TTL.touch(c, partition)
			}
			return
		}
		t.before.add(partition, rows)
	}
	if row := slices.Clone(change.Row); t.Retracts {
		t.Rows.Count(string(t.key), row, change.Sign)
	} else if change.Sign > 0 {
		t.Rows.Put(string(t.key), value.Row{int64(1), row}) // its arrival makes the key new
	}
}

func (t *Top) appendTieBreak(c *Context, key []byte, row value.Row) []byte {
	switch {
	case t.Retracts:
		return value.AppendRowKey(key, row)
	case t.LatestFirst:
		return value.AppendInt(key, -c.Next())
	}
	return value.AppendInt(key, c.Next())
}

// first returns the rows of a partition up to the limit, and the keys of those that can never come back within it.
func (t *Top) first(partition string) (rows []ranked, beyond []string) {
	var rank int64
	var last []byte
	rows = t.ranks.take(int(max(min(t.Limit, few), 0)))[:0]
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
func appendMissing(c *Context, changes []Change, rows, others []ranked, sign int) []Change {
	for _, r := range rows {
		for len(others) > 0 && (others[0].key < r.key || others[0].key == r.key && others[0].rank < r.rank) {
			others = others[1:]
		}
		if len(others) > 0 && others[0].key == r.key && others[0].rank == r.rank {
			others = others[1:]
		} else {
			changes = appendRanked(c, changes, r.row, r.rank, sign)
		}
	}
	return changes
}

func appendRanked(c *Context, changes []Change, values value.Row, rank int64, sign int) []Change {
	row := c.row(len(values) + 1)
	row[copy(row, values)] = rank
	return append(changes, Change{row, sign})
}

// forget drops a partition whose time to live has ended.
func (t *Top) forget(c *Context, partition string, emit Emit) {
	var rows []ranked
	if t.TTL.Retracts {
		rows, _ = t.first(partition)
	}
	t.Rows.Clear(partition)
	if len(rows) > 0 {
		emit(func() []Change { return appendMissing(c, nil, rows, nil, -1) })
	}
	t.ranks.reset()
}

// Advance implements Timed.
func (t *Top) Advance(c *Context, emit Emit) {
	t.TTL.each(c, func(partition string) { t.forget(c, partition, emit) })
	if t.flushes(c) {
		t.stale.Store.LimitPortion(finalPortion)
		t.flush(c, emit)
	}
	if t.Final && c.Watermark >= End {
		t.release(emit)
	}
	for t.Windowed {
		key, counted := t.Rows.First("")
		if counted == nil || value.IntAt(key) > t.Clock.Reached(c) || t.Rows.Stops(key) {
			return
		}
		t.close(key[:8]+keyOf(counted[1].([]any), t.Partition), emit)
	}
}

// close emits the result of a partition, and deletes it.
func (t *Top) close(partition string, emit Emit) {
	rows, _ := t.first(partition)
	t.Rows.Clear(partition)
	for _, r := range rows {
		emit(func() []Change { return added(append(slices.Clip(r.row), r.rank)) })
	}
	t.ranks.reset()
}
