package operator

import (
	"math"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/analytic"
	"github.com/gstorm/gstorm/internal/sql/budget"
	"github.com/gstorm/gstorm/internal/sql/keyed"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// Analytic appends window functions to rows that come in any order, and then why they can't be computed, or null. A change that concerns
// many rows is deferred, so that later ones share its cost. The changes of a partition that retract anything are emitted in one step.
type Analytic struct {
	analytic.Window
	Partition []int
	Order     []Sort
	// Retracts is set if rows can be retracted. Equal ones in Order are then ordered by their values, and otherwise by arrival.
	Retracts bool
	// Totals are the aggregates of whole partitions.
	Totals Aggregates
	// Rows has them in order. Each key ends with a number above 0. Partitions is only used if functions read whole partitions.
	Rows, Partitions *Table
	// Stale has the first and last changed key of each deferred partition, and whether all of its rows were new. Deleted has the results of its retracted rows.
	Stale, Deleted *Table
	TTL            *TTL
	Deferral       Deferral

	summarizes  bool
	key, record []byte
}

// The parts of an entry of Analytic.Rows. The last two are missing until the row is emitted.
const (
	itemRow   = iota
	itemOrder // the length of its sort key
	itemCarried
	itemResults
)

// The parts of an entry of Analytic.Partitions.
const (
	partitionSize = iota
	partitionAccumulators
	partitionSummary // see summarize; as the emitted rows have it
)

// edited has what one call of Apply has done to a partition.
type edited struct {
	keys    []string // without the partition
	deleted []Change
}

func (o *Analytic) tune() {
	o.Same = func(a, b value.Row) bool { return sameIn(a, b, nil) }
	o.summarizes = o.ReadsSize() || o.Totals.List != nil
	o.Rows.Packs = true
}

// Apply implements Operator.
func (o *Analytic) Apply(c *Context, _ int, changes []Change) (result []Change) {
	var partitions []string
	edits := map[string]*edited{}
	for _, change := range changes {
		partition := keyOf(change.Row, o.Partition)
		if edits[partition] == nil {
			edits[partition], partitions = &edited{}, append(partitions, partition)
		}
		o.store(c, partition, change, edits[partition])
	}
	for _, partition := range partitions {
		e := edits[partition]
		if e.keys == nil {
			continue
		}
		o.TTL.touch(c, partition)
		slices.Sort(e.keys)
		if u := (&update{Analytic: o, budget: c.Budget, partition: partition, changes: e.deleted}); u.atOnce(e.keys) {
			result = append(result, u.changes...)
		} else if _, left := o.Rows.First(partition); left == nil {
			result = append(o.takeDeleted(result, partition), e.deleted...)
			o.Stale.Put(alwaysDue+partition, nil)
		} else {
			o.postpone(c, partition, e)
		}
	}
	return result
}

// store adds a row without results, or deletes one.
func (o *Analytic) store(c *Context, partition string, change Change, e *edited) {
	o.key = appendSortKey(append(o.key[:0], partition...), o.Order, change.Row)
	order := int64(len(o.key) - len(partition))
	var key string
	var last value.Row // of the equal rows
	number := int64(1)
	if o.Retracts {
		o.key = value.AppendRowKey(o.key, change.Row)
		key, last = o.Rows.Last(string(o.key), keyed.AfterAll)
	} else {
		number = c.Next()
	}
	if last != nil {
		number += value.IntAt(key[len(o.key):])
	}
	switch {
	case change.Sign > 0:
		o.record = value.AppendInteger(value.AppendRow(value.BeginRow(o.record[:0], itemOrder+1), change.Row), order)
		o.key = value.AppendInt(o.key, number)
		key, _ = o.Rows.ReplacePacked(o.key, o.record)
	case last == nil: // it has expired
		return
	default:
		o.Rows.Put(key, nil)
		e.deleted = appendEmitted(e.deleted, last, -1)
	}
	e.keys = append(e.keys, key[len(partition):])
	if o.summarizes {
		o.total(partition, change)
	}
}

// appendEmitted appends the result of an entry of Analytic.Rows, if it has one.
func appendEmitted(changes []Change, e value.Row, sign int) []Change {
	if len(e) <= itemResults {
		return changes
	}
	return append(changes, Change{slices.Concat(e[itemRow].([]any), e[itemResults].([]any)), sign})
}

// total adds a change to the entry of its partition.
func (o *Analytic) total(partition string, change Change) {
	e := o.Partitions.Edit([]byte(partition)).Value()
	if e == nil {
		e = value.Row{int64(0), make(value.Row, len(o.Totals.List)), value.Row{}}
		o.Partitions.Put(partition, e)
	}
	store := o.Partitions.Store
	store.Assign(&e[partitionSize], e[partitionSize].(int64)+int64(change.Sign))
	o.Totals.change(e[partitionAccumulators].([]any), partition, change, 0, store)
	if e[partitionSize] == int64(0) {
		o.Partitions.Put(partition, nil)
		o.Totals.Values.Clear(partition)
	}
}

// update recomputes the results of a partition.
type update struct {
	*Analytic
	budget       *budget.Budget
	partition    string
	changes      []Change
	span         analytic.Span
	summary      value.Row      // the new one; nil: it is as before
	entries      []*keyed.Entry // for Rows
	left         int            // how many more rows it may read
	above, below string         // it may only read the keys between them; "": there is no such bound
	reread       int            // rows that had results
}

// atOnce updates the results around some sorted keys. It returns false, and changes nothing, if that is to be deferred.
func (u *update) atOnce(keys []string) bool {
	if u.Deferral.Rows == 0 || u.Stale.Get(alwaysDue+u.partition) != nil {
		return false
	}
	u.left = u.Deferral.Rows + len(keys)
	u.summarize()
	if !u.compute(keys[0], keys[len(keys)-1]) && !u.computeApart(keys) {
		return false
	}
	u.write(u.Rows.PutEntry)
	return true
}

// computeApart is compute for each key by itself, such as the two places of a row that has moved far. No row may concern two of them.
func (u *update) computeApart(keys []string) bool {
	if len(keys) == 1 || u.summary != nil {
		return false
	}
	u.left = u.Deferral.Rows
	for i, key := range keys {
		u.below = ""
		if i+1 < len(keys) {
			u.below = u.partition + keys[i+1]
		}
		if !u.compute(key, key) {
			return false
		}
		u.above = max(u.partition+key, u.span.Items[len(u.span.Items)-1].Key)
	}
	return true
}

// summarize computes what all rows read of their partition.
func (u *update) summarize() {
	e := u.Partitions.Get(u.partition)
	if e == nil {
		return
	}
	s := &u.span
	if u.ReadsSize() {
		s.Size = e[partitionSize].(int64)
	}
	s.Totals = make(value.Row, len(u.Totals.List))
	s.Failure = analytic.Failure(func() { s.Totals = u.Totals.results(value.Row{}, e[partitionAccumulators].([]any), u.partition) })
	if summary := append(value.Row{s.Size, s.Failure}, s.Totals...); !u.Same(summary, e[partitionSummary].([]any)) {
		u.summary = summary
	}
}

// compute adds the changes that follow from those between two keys. It reads ever more rows around these, and returns false if it may not.
func (u *update) compute(first, last string) bool {
	s := &u.span
	s.Items, s.Starts = nil, u.summary != nil || first == ""
	if u.summary != nil {
		first, last = "", keyed.AfterAll
	}
	u.readOn(first, last, math.MaxInt)
	s.From, s.To = 0, len(s.Items)
	before, after := !s.Starts, !s.Ends
	for n := 2; u.left >= 0; n *= 2 {
		if before {
			first = u.readBack(first, n)
		}
		if after {
			last = u.readOn(last+"\x00", keyed.AfterAll, n)
		}
		if u.left < 0 {
			break
		}
		before, after = u.Update(*s, u.change)
		if !before && !after {
			return true
		}
		n = max(n, len(s.Items)/4) // so that a long span is seldom computed again
	}
	return false
}

// readOn appends up to n rows from one key to another, and returns the last key that it has read.
func (u *update) readOn(from, to string, n int) (last string) {
	s := &u.span
	s.Ends = true
	u.Rows.Entries(u.partition, from, func(e *keyed.Entry) bool {
		key, stored := e.Key[len(u.partition):], e.Row
		s.Ends = n > 0 && u.left >= 0 && key <= to
		if !s.Ends {
			return false
		}
		if stored == nil { // the entry would keep it, in three times the memory
			stored, _ = value.RowOf(e.Packed)
		}
		s.Items, last = append(s.Items, u.item(e.Key, stored)), key
		n--
		return true
	})
	return last
}

// readBack prepends up to n rows before a key, and returns the first key that it has read.
func (u *update) readBack(first string, n int) string {
	s := &u.span
	var items []analytic.Item
	for len(items) < n && u.left >= 0 && !s.Starts {
		key, stored := u.Rows.Last(u.partition, renumbered(first, -1))
		s.Starts = stored == nil
		if stored != nil {
			items, first = append(items, u.item(key, stored)), key[len(u.partition):]
		}
	}
	slices.Reverse(items)
	s.Items, s.From, s.To = slices.Insert(s.Items, 0, items...), s.From+len(items), s.To+len(items)
	return first
}

// renumbered adds to the number at the end of a key of Analytic.Rows.
func renumbered(key string, by int64) string {
	number := len(key) - timeBytes
	return key[:number] + timeKey(value.IntAt(key[number:])+by)
}

func (u *update) item(key string, e value.Row) analytic.Item {
	u.left--
	if key <= u.above || u.below != "" && key >= u.below {
		u.left = -1
	}
	item := analytic.Item{Key: key, Order: key[len(u.partition):][:e[itemOrder].(int64)], Row: e[itemRow].([]any)}
	if len(e) > itemResults {
		item.Carried, item.Results = e[itemCarried].([]any), e[itemResults].([]any)
		u.reread++
	}
	return item
}

func (u *update) change(item *analytic.Item, carried, results value.Row) {
	switch {
	case item.Results == nil:
		u.changes = append(u.changes, Change{slices.Concat(item.Row, results), 1})
	case u.Same(item.Results, results):
		results = item.Results // 1.5 must not be retracted as 1.50
	default:
		u.changes = append(u.changes, Change{slices.Concat(item.Row, item.Results), -1}, Change{slices.Concat(item.Row, results), 1})
	}
	u.record = value.AppendRow(value.BeginRow(u.record[:0], itemResults+1), item.Row)
	u.record = value.AppendRow(value.AppendRow(value.AppendInteger(u.record, int64(len(item.Order))), carried), results)
	if u.budget != nil { // lists of frames take quadratic memory before they are emitted
		u.budget.Spend(keyed.SizeOf(results))
	}
	u.entries = append(u.entries, &keyed.Entry{Key: strings.Clone(item.Key), Packed: string(u.record)})
}

// write stores what was computed.
func (u *update) write(put func(key string, e *keyed.Entry) *keyed.Entry) {
	for _, e := range u.entries {
		put(e.Key, e)
	}
	if u.summary != nil {
		e := u.Partitions.Edit([]byte(u.partition)).Value()
		u.Partitions.Store.Assign(&e[partitionSummary], u.summary)
	}
	u.span.Items, u.entries = nil, nil
}

// list returns the rows that were emitted.
func (o *Analytic) list() (rows []Change) {
	for _, t := range []*Table{o.Rows, o.Deleted} {
		t.Each(func(_ string, e value.Row) { rows = appendEmitted(rows, e, 1) })
	}
	return rows
}

// adoptAnalytic converts the rows. The functions, and the order of the columns that decide ties, are as before.
func (a *adoption) adoptAnalytic(o *Analytic) {
	a.move(valuesRole, unchanged)
	a.move(mainRole, unchanged)
	a.move(waitingRole, func(e value.Row) value.Row { return append(value.Row{a.row(e[itemRow].([]any))}, e[itemOrder:]...) })
	a.move(indexRole, func(value.Row) value.Row { return value.Row{"", keyed.AfterAll, false} })
	a.each(rowsRole, func(head, rest string, e value.Row) {
		row := a.row(e[itemRow].([]any))
		if o.Retracts {
			rest = rest[:e[itemOrder].(int64)] + rowKey(row) + rest[len(rest)-timeBytes:]
		}
		o.Rows.Put(head+rest, append(value.Row{row}, e[itemOrder:]...))
	})
}

// Framed is the analytic.Aggregate of Aggregates with one call, whose table is in a store of its own.
type Framed struct {
	Aggregates
	accumulator, result [1]any
}

// Add implements analytic.Aggregate.
func (f *Framed) Add(accumulator any, row value.Row, sign int, place int64) any {
	f.accumulator[0] = accumulator
	f.add(f.accumulator[:], "", Change{row, sign}, place)
	f.Values.Store.Commit()
	return f.accumulator[0]
}

// Result implements analytic.Aggregate.
func (f *Framed) Result(accumulator any) any {
	f.accumulator[0] = accumulator
	return f.results(f.result[:0], f.accumulator[:], "")[0]
}

// Reset implements analytic.Aggregate.
func (f *Framed) Reset() { *f.Values = Table{Store: f.Values.Store} }
