package operator

import (
	"math"
	"slices"

	"github.com/gstorm/gstorm/internal/sql/value"
)

// If each row of the input changes all results so far, emitting every change takes quadratic time. This file defers such changes.

// alwaysDue begins keys that Table.Due takes in portions, although they have no time.
var alwaysDue = timeKey(0)

// Pace says when an Analytic emits. The end of the input always ends a deferral.
type Pace struct {
	// Rows is how many stored rows a change may read without being deferred.
	Rows int
	// Quiet is after how many microseconds without input the deferred changes are emitted.
	Quiet int64
	// Rest also has them emitted while there is input: so many microseconds after the last time, for each row that was read again then. 0: they are not.
	Rest int64

	active       bool // there was input since the last Advance
	input, ready int64
	reread       int
}

// The paces for an input that does not end, for one that does, and for the table of a lookup, which has to be complete before time passes.
var (
	EndlessPace = Pace{Rows: 256, Quiet: value.Second / 2, Rest: 20}
	BoundedPace = Pace{Quiet: 3 * value.Second}
	LookupPace  = Pace{Rows: 256}
)

func (p *Pace) isDue(c *Context) bool {
	if p.active {
		p.active, p.input = false, c.Now
	}
	return c.Watermark >= End || c.Now-p.input >= p.Quiet || p.Rest > 0 && c.Now >= p.ready
}

// postpone notes the changes of a partition for Advance.
func (o *Analytic) postpone(c *Context, partition string, e *edited) {
	for _, change := range e.deleted {
		width := len(change.Row) - len(o.Functions) - 1
		o.Deleted.Put(partition+timeKey(c.Next()), value.Row{change.Row[:width], nil, nil, change.Row[width:]})
	}
	key, first, last := alwaysDue+partition, e.keys[0], e.keys[len(e.keys)-1]
	switch old := o.Stale.Get(key); {
	case old == nil:
		o.Stale.Put(key, value.Row{first, last})
	case first < old[0].(string) || last > old[1].(string):
		o.Stale.Put(key, value.Row{min(first, old[0].(string)), max(last, old[1].(string))})
	}
}

// Advance implements Timed.
func (o *Analytic) Advance(c *Context, emit Emit) {
	if p := &o.Pace; o.Stale.size() > 0 && p.isDue(c) {
		o.Stale.Due(0, func(_ int64, partition string, keys value.Row) { o.catchUp(partition, keys, emit) })
		if o.Stale.size() == 0 {
			p.ready, p.reread = c.Now+p.Rest*int64(p.reread), 0
		}
	}
	o.TTL.each(c, func(partition string) {
		if keys := o.Stale.put(alwaysDue+partition, nil); keys != nil {
			o.catchUp(partition, keys.value(), emit)
		}
		o.Rows.Clear(partition)
		o.Partitions.Put(partition, nil)
		o.Totals.Values.Clear(partition)
	})
}

// insertsAtOnce is the size of the steps of a partition that only gets more rows.
const insertsAtOnce = 64

// catchUp emits the deferred changes of a partition, given its entry of Stale.
func (o *Analytic) catchUp(partition string, keys value.Row, emit Emit) {
	u := &update{Analytic: o, partition: partition, left: math.MaxInt}
	o.Deleted.Scan(partition, "", func(_ string, e value.Row) bool {
		u.changes = appendEmitted(u.changes, e, -1)
		return true
	})
	o.Deleted.Clear(partition)
	u.summarize()
	u.compute(keys[0].(string), keys[1].(string))
	u.write(o.Rows.set)
	o.Pace.reread += u.reread
	size := insertsAtOnce
	if slices.ContainsFunc(u.changes, func(c Change) bool { return c.Sign < 0 }) {
		size = len(u.changes)
	}
	for step := range slices.Chunk(u.changes, size) {
		emit(func() []Change { return step })
		clear(step)
	}
}

// Final holds back the rows of an input that updates until it has ended. It is only for queries whose state ends with their run.
type Final struct {
	// Columns are all columns.
	Columns []int
	// Rows is a multiset.
	Rows *Table
}

// Apply implements Operator.
func (f *Final) Apply(_ *Context, _ int, changes []Change) []Change {
	for _, change := range changes {
		f.Rows.Count(alwaysDue+keyOf(change.Row, f.Columns), value.Own(change.Row).([]any), change.Sign)
	}
	return nil
}

// Advance implements Timed.
func (f *Final) Advance(c *Context, emit Emit) {
	if c.Watermark < End {
		return
	}
	f.Rows.Due(0, func(_ int64, _ string, counted value.Row) {
		emit(func() []Change { return appendTimes(nil, counted[1].([]any), counted[0].(int64)) })
	})
}
