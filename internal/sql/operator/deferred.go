package operator

import (
	"math"
	"slices"

	"github.com/gstorm/gstorm/internal/sql/keyed"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// If each row of the input changes all results so far, emitting every change takes quadratic time. This file defers such changes of
// window functions to a flush; see net_changes.go.

// alwaysDue begins keys that Table.Due takes in portions, although they have no time.
var alwaysDue = timeKey(0)

// finalPortion is after how many rows the end of the input leaves the flow Behind. That bounds the memory, and shows the host progress.
const finalPortion = 8192

// Deferral says which changes of an Analytic wait for a flush.
type Deferral struct {
	// Rows is how many stored rows a change may read without being deferred.
	Rows int
	// Portion is about how many rows one Advance computes, unless a partition has earlier results; 0: there is no limit.
	Portion int
	// Urgent has each Advance emit them.
	Urgent bool
}

// The deferrals for an input that does not end, for one that does, and for the table of a lookup, which has to be complete before time passes.
var (
	EndlessDeferral = Deferral{Rows: 256}
	BoundedDeferral = Deferral{Portion: finalPortion}
	LookupDeferral  = Deferral{Rows: 256, Urgent: true}
)

// postpone notes the changes of a partition for Advance.
func (o *Analytic) postpone(c *Context, partition string, e *edited) {
	for _, change := range e.deleted {
		width := len(change.Row) - len(o.Functions) - 1
		o.Deleted.Put(partition+timeKey(c.Next()), value.Row{change.Row[:width], nil, nil, change.Row[width:]})
	}
	key, first, last := alwaysDue+partition, e.keys[0], e.keys[len(e.keys)-1]
	switch old := o.Stale.Get(key); {
	case old == nil:
		o.Stale.Put(key, value.Row{first, last, o.Deferral.Portion > 0 && e.deleted == nil && o.isNew(partition)})
	case first < old[0].(string) || last > old[1].(string):
		o.Stale.Put(key, value.Row{min(first, old[0].(string)), max(last, old[1].(string)), old[2]})
	}
}

// isNew reports whether no row of a partition has been emitted.
func (o *Analytic) isNew(partition string) bool {
	emitted := false
	o.Rows.Scan(partition, "", func(_ string, e value.Row) bool {
		emitted = len(e) > itemResults
		return !emitted
	})
	return !emitted
}

// Advance implements Timed.
func (o *Analytic) Advance(c *Context, emit Emit) {
	if p := &o.Deferral; p.Urgent || c.pacer.flushing {
		rows := 0
		o.Stale.Due(0, func(_ int64, partition string, keys value.Row) {
			rows += o.catchUp(c, partition, keys, keys[2] == true && p.Portion > 0, emit)
			if p.Portion > 0 && rows >= p.Portion {
				o.Stale.Store.LimitPortion(0)
			}
		})
	}
	o.TTL.each(c, func(partition string) {
		if keys := o.Stale.PutEntry(alwaysDue+partition, nil); keys != nil {
			o.catchUp(c, partition, keys.Value(), false, emit)
		}
		o.Rows.Clear(partition)
		o.Partitions.Put(partition, nil)
		o.Totals.Values.Clear(partition)
	})
}

// takeDeleted appends the deferred retractions of a partition, and forgets them.
func (o *Analytic) takeDeleted(changes []Change, partition string) []Change {
	o.Deleted.Scan(partition, "", func(_ string, e value.Row) bool {
		changes = appendEmitted(changes, e, -1)
		return true
	})
	o.Deleted.Clear(partition)
	return changes
}

// insertsAtOnce is the size of the steps of a partition that only gets more rows.
const insertsAtOnce = 64

// catchUp emits the deferred changes of a partition, given its entry of Stale, or those of its next portion. It returns their number.
func (o *Analytic) catchUp(c *Context, partition string, keys value.Row, inPortions bool, emit Emit) int {
	u := &update{Analytic: o, budget: c.Budget, partition: partition, left: math.MaxInt}
	u.changes = o.takeDeleted(nil, partition)
	u.summarize()
	if inPortions {
		u.extend(keys[0].(string))
	} else {
		u.compute(keys[0].(string), keys[1].(string))
	}
	u.write(o.Rows.Set)
	c.pacer.work += workPerReread * int64(u.reread)
	size := insertsAtOnce
	if slices.ContainsFunc(u.changes, func(c Change) bool { return c.Sign < 0 }) {
		size = len(u.changes)
	}
	for step := range slices.Chunk(u.changes, size) {
		emit(func() []Change { return step })
		clear(step)
	}
	return len(u.changes)
}

// extend computes a portion of the rows from a key on, which are all new, and defers the others.
func (u *update) extend(first string) {
	s := &u.span
	last := u.readOn(first, keyed.AfterAll, u.Deferral.Portion)
	first = u.readBack(first, 2)
	for {
		s.To = len(s.Items)
		before, after := u.Extend(*s, u.change)
		if before {
			first = u.readBack(first, max(s.From, len(s.Items)/8))
		} else if after {
			last = u.readOn(last+"\x00", keyed.AfterAll, len(s.Items))
		} else {
			break
		}
	}
	if !s.Ends {
		rest := renumbered(u.entries[len(u.entries)-1].Key[len(u.partition):], 1)
		u.Stale.Put(alwaysDue+u.partition, value.Row{rest, keyed.AfterAll, true})
	}
}

// Final holds back the rows of an input that updates until it has ended. It is only for queries whose state ends with their run.
type Final struct {
	// Columns are all columns.
	Columns []int
	// Rows is a multiset.
	Rows *Table
}

func (f *Final) tune() { f.Rows.Packs = true }

// Apply implements Operator.
func (f *Final) Apply(_ *Context, _ int, changes []Change) []Change {
	for _, change := range changes {
		f.Rows.Count(alwaysDue+keyOf(change.Row, f.Columns), change.Row, change.Sign)
	}
	return nil
}

// Advance implements Timed.
func (f *Final) Advance(c *Context, emit Emit) {
	if c.Watermark < End {
		return
	}
	f.Rows.Store.LimitPortion(finalPortion)
	f.Rows.Due(0, func(_ int64, _ string, counted value.Row) {
		emit(func() []Change { return appendTimes(nil, counted[1].([]any), counted[0].(int64)) })
	})
}

// collect is Apply if the Top is Final. It drops the rows beyond the limit whenever their number may have doubled.
func (t *Top) collect(c *Context, changes []Change) {
	for _, change := range changes {
		t.place(c, change.Row)
		t.Rows.Count(string(t.key), slices.Clone(change.Row), change.Sign)
	}
	if t.Retracts || t.Rows.Len() < 2*t.pruned+few {
		return
	}
	for key, e := t.Rows.First(""); e != nil; {
		partition := key[:value.KeysLength(key, len(t.Partition))]
		_, beyond := t.first(partition)
		for _, key := range beyond {
			t.Rows.Put(key, nil)
		}
		t.ranks.reset()
		key, e = t.Rows.Next("", partition+keyed.AfterAll)
	}
	t.pruned = t.Rows.Len()
}

// release emits the result of a Top that is Final.
func (t *Top) release(emit Emit) {
	t.Rows.Store.LimitPortion(finalPortion)
	for key, e := t.Rows.First(""); e != nil && !t.Rows.Stops(key); key, e = t.Rows.Next("", key) {
		t.close(key[:value.KeysLength(key, len(t.Partition))], emit)
	}
}
