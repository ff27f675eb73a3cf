package operator

import (
	"slices"

	"github.com/gstorm/gstorm/internal/sql/aggregate"
	"github.com/gstorm/gstorm/internal/sql/keyed"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/box"
)

// Group is GROUP BY. Its result has the values of Key, then the aggregates. Without a Window it is updated at each change.
type Group struct {
	Key []int
	// KeyHasTime says that a column of Key is a timestamp or a date.
	KeyHasTime bool
	Aggregates
	// Window is the column with the end of a row's window, if Windowed is set. A group is then emitted once, when the Clock has reached it.
	Window   int
	Windowed bool
	Clock    Clock
	// Determined is how many of the first columns of Key are times that follow from the end of the window.
	Determined int
	// Groups has for each the number of rows, the values of Key, the accumulators and the last result.
	Groups *Table
	TTL    *TTL
	// Totals has the values of Key of the groups that also exist without rows.
	Totals []value.Row
	// Nets is set if later operators give the same table with net changes. Rereads is set if a result takes time for each row of its group.
	Nets, Rereads bool
	// Revisable is set if a windowed group can be emitted again; see lateness.go. With Replaces, its former result is retracted then.
	Revisable, Replaces bool

	stale       *Table // the keys of the groups whose changes wait for a flush
	closed      *Table // as Groups
	latest      int64  // see latestClosed
	knowsLatest bool

	key     []byte
	packed  []byte    // see retain
	result  value.Row // of the last group
	touched touched[value.Row]
}

// The parts of an entry of Group.Groups.
const (
	groupRows = iota
	groupKey
	groupAccumulators
	groupResult // or the message of its error row
)

func (g *Group) gap() int { return g.Determined * len(value.AppendKey(nil, value.Timestamp(0))) }

func (g *Group) tune() {
	g.Groups.SetGap(g.gap())
	if g.Windowed || g.TTL != nil {
		return
	}
	g.Groups.Unordered()
	if !g.Retracts && !slices.ContainsFunc(g.List, func(a Aggregate) bool {
		uses, _ := aggregate.UsesTable(a.Function)
		return uses
	}) {
		g.Values.Unordered()
		g.shareValues()
	}
	isNoSum := func(a Aggregate) bool {
		_, isSum := a.Function.(aggregate.Sums)
		return !isSum
	}
	if g.Retracts && !slices.ContainsFunc(g.List, isNoSum) { // the table only has the values of DISTINCT, and is only scanned by whole groups
		g.Values.Partition(len(g.Key))
	}
}

func (g *Group) check(_ int, row value.Row) {
	for i := range g.List {
		call := &g.List[i]
		if call.Filter != nil && call.Filter(row) != true {
			continue
		}
		v := call.Argument(row)
		if v == nil {
			continue
		}
		checkOrder(call.Order, row)
		if pick, _ := call.Function.(aggregate.Pick); pick.Untyped && !pick.ByMeaning {
			value.Sortable(v)
		}
	}
}

// Open implements Opener: without a key there is always one row.
func (g *Group) Open(c *Context) (changes []Change) {
	totals := g.Totals
	if len(g.Key) == 0 {
		totals = []value.Row{{}}
	}
	for _, values := range totals {
		var key []byte
		for _, v := range values {
			key = value.AppendKey(key, v)
		}
		if c.owns(string(key), len(values)) {
			e := g.create(key, values)
			changes = g.publish(c, changes, e.Key, e.Row)
		}
	}
	return changes
}

// permanent reports whether the group of an entry also exists without rows.
func (g *Group) permanent(e value.Row) bool {
	return len(g.Key) == 0 || slices.ContainsFunc(g.Totals, func(values value.Row) bool { return slices.EqualFunc(values, e[groupKey].([]any), same) })
}

// create stores the entry of a group without rows. It copies key and values.
func (g *Group) create(key []byte, values value.Row) *keyed.Entry {
	const parts = groupResult + 1
	all := make(value.Row, parts+len(values)+len(g.List))
	e, own, accumulators := all[:parts:parts], all[parts:parts+len(values):parts+len(values)], all[parts+len(values):]
	for i, v := range values {
		own[i] = g.Groups.Store.Own(v)
	}
	e[groupRows], e[groupKey], e[groupAccumulators] = int64(0), own, accumulators
	entry := keyed.NewEntry(key, e)
	g.Groups.PutEntry(entry.Key, entry)
	return entry
}

// open returns the entry of a change's group, to be edited. It is nil if the change is late, or retracts from a group that has expired.
func (g *Group) open(c *Context, change Change) *keyed.Entry {
	if g.key = g.key[:0]; g.Windowed {
		end := timeAt(change.Row, g.Window)
		if g.isLate(c, end) {
			return nil
		}
		g.key = value.AppendInt(g.key, end)
	}
	g.key = appendKey(g.key, change.Row, g.Key)
	group := g.Groups.Edit(g.key)
	if change.Sign < 0 && (group == nil || group.Value()[groupRows] == int64(0)) {
		return nil
	}
	if group == nil {
		group = g.reopen(c)
	}
	if group != nil {
		return group
	}
	values := c.rows.take(len(g.Key))
	for i, column := range g.Key {
		values[i] = change.Row[column]
	}
	return g.create(g.key, values)
}

// Apply implements Operator.
func (g *Group) Apply(c *Context, _ int, changes []Change) []Change {
	g.touched.reset()
	var withdrawn []Change
	defers := g.Nets && c.pacer.defers
	for _, change := range changes {
		if change.Sign < 0 && g.Revisable {
			withdrawn = g.withdraw(c, withdrawn, change.Row)
			continue
		}
		group := g.open(c, change)
		if group == nil {
			continue
		}
		key, e := group.Key, group.Value()
		if defers {
			g.postpone(c, group)
		}
		mayEnd := e[groupRows].(int64)+int64(change.Sign) <= 0
		if (!defers || mayEnd) && !g.Windowed && !g.touched.has(key) {
			g.touched.add(key, e)
		}
		var arrival int64
		if !g.Retracts {
			arrival = c.Next()
		}
		g.Groups.Store.Assign(&e[groupRows], box.Boxed(&g.Groups.Store.Ints, e[groupRows].(int64)+int64(change.Sign)))
		g.change(e[groupAccumulators].([]any), key, change, arrival, g.Groups.Store)
	}
	if g.Windowed {
		return withdrawn
	}
	result := c.room(2 * len(g.touched.keys))
	for i, key := range g.touched.keys {
		e := g.touched.values[i]
		if hasEnded := e[groupRows].(int64) <= 0 && !g.permanent(e); defers && !hasEnded {
			continue
		}
		if g.TTL != nil && !g.permanent(e) {
			g.TTL.touch(c, key)
		}
		result = g.publish(c, result, key, e)
	}
	return result
}

// absorb merges the accumulators of some rows into the windowed group of a row.
func (g *Group) absorb(c *Context, row, accumulators value.Row) {
	c.Budget.SpendRows(0, 0) // it takes time and state
	if group := g.open(c, Change{row, 1}); group != nil {
		g.merge(group.Value()[groupAccumulators].([]any), accumulators, g.Groups.Store)
	}
}

// publish appends how the result of a group changes, whose entry was edited.
func (g *Group) publish(c *Context, changes []Change, key string, e value.Row) []Change {
	old, existed := e[groupResult].([]any)
	if message, failed := e[groupResult].(string); failed {
		c.changeError(ofGroup, e[groupKey].([]any), -1, message)
	}
	if e[groupRows].(int64) <= 0 && !g.permanent(e) {
		g.Groups.Put(key, nil)
		g.Values.Clear(key)
		if existed {
			changes = append(changes, Change{old, -1})
		}
		return changes
	}
	if g.Rereads {
		c.pacer.work += e[groupRows].(int64) / 8
	}
	store := g.Groups.Store
	if c.node.Tolerance == nil {
		g.result = g.appendRow(g.result[:0], key, e)
	} else if err := value.Catch(func() { g.result = g.appendRow(g.result[:0], key, e) }); err != nil {
		c.changeError(ofGroup, e[groupKey].([]any), 1, err.Error())
		store.Assign(&e[groupResult], err.Error())
		if existed {
			changes = append(changes, Change{old, -1})
		}
		return changes
	}
	if !existed {
		store.Assign(&e[groupResult], slices.Clone(g.result))
	} else if sameIn(old, g.result, nil) {
		return changes
	} else {
		changes = append(changes, Change{c.copyOf(old), -1})
		for i, v := range g.result {
			if n, is := v.(int64); !box.Same(v, old[i]) && (!is || old[i] != n) {
				store.Assign(&old[i], v)
			}
		}
	}
	return append(changes, Change{c.copyOf(g.result), 1})
}

// appendRow appends the result of a group.
func (g *Group) appendRow(dst value.Row, key string, e value.Row) value.Row {
	last, _ := e[groupResult].([]any)
	if last != nil {
		last = last[len(g.Key):]
	}
	return g.resultsAfter(last, append(dst, e[groupKey].([]any)...), e[groupAccumulators].([]any), key)
}

// forget drops a group whose time to live has ended.
func (g *Group) forget(key string, emit Emit) {
	var result value.Row
	if e := g.Groups.Get(key); e != nil && g.TTL.Retracts {
		result, _ = e[groupResult].([]any)
	}
	g.Groups.Clear(key)
	g.Values.Clear(key)
	if result != nil {
		emit(func() []Change { return []Change{{result, -1}} })
	}
}

// Advance implements Timed.
func (g *Group) Advance(c *Context, emit Emit) {
	if !g.Windowed {
		if g.flushes(c) {
			g.stale.Store.LimitPortion(finalPortion)
			g.flush(c, emit)
		}
		g.TTL.each(c, func(key string) {
			g.flushKey(c, key, emit)
			g.forget(key, emit)
		})
		return
	}
	var key string
	var e value.Row
	result := func() (changes []Change) {
		if err := value.Catch(func() {
			changes = append(c.room(1), Change{g.appendRow(c.row(len(g.Key) + len(g.List))[:0], key, e), 1})
		}); err != nil {
			value.Fail("the group %s: %v", value.JSON(e[groupKey]), err)
		}
		if g.Replaces {
			return g.replacing(c, e, changes)
		}
		return changes
	}
	g.Groups.Due(g.Clock.Reached(c), func(end int64, rest string, due value.Row) {
		if key, e = "", due; g.Values.Len() > 0 { // nothing else needs the key
			key = timeKey(end) + rest
		}
		if emit(result); !g.retain(c, end, rest, e) {
			g.Values.Clear(key)
		}
	})
}
