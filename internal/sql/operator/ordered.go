package operator

import (
	"slices"

	"github.com/gstorm/gstorm/internal/sql/eval"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// Sorter holds rows back until the watermark has passed them, and then passes them on in the order of their times.
type Sorter struct {
	Time  int
	Then  []Sort // orders rows of the same time; after it, their arrival does
	Clock Clock
	// Peers has rows of the same time and the same values in Partition passed on together.
	Peers     bool
	Partition []int
	Rows      *Table
	// Spread divides the rows among tasks if Partition is empty; nil: one has all.
	Spread *Partitioning
	// Late is set before a Top that deduplicates. A row whose time has passed is then passed on at once.
	Late Admission
}

// Admission says when a deduplication by event time takes late rows.
type Admission int

// The admissions.
const (
	AdmitsNever      Admission = iota
	AdmitsIfDeclared           // it has a time to live, so it would take their duplicates too; a declared lateness makes it AdmitsAlways
	AdmitsUnread               // unless the job reads its late rows
	AdmitsAlways               // the query has declared a lateness
)

// May reports whether the deduplication can take late rows.
func (a Admission) May() bool { return a == AdmitsAlways || a == AdmitsUnread }

func (a Admission) holds(c *Context) bool {
	return a == AdmitsAlways || a == AdmitsUnread && !c.readsLate
}

// passesAtOnce reports whether a deduplication that takes late rows must not hold one, because it has released later ones. That also holds
// below the floor, because only the step of a tuple can report it as late.
func (s *Sorter) passesAtOnce(c *Context, at int64) bool {
	released := min(c.Mark, c.Watermark) // during an Advance, earlier operators emit rows that this one has yet to sort
	if c.lateness != nil {
		released = max(released, c.lateness.Floor())
	}
	return at < released-s.Clock.Delay
}

// Apply implements Operator.
func (s *Sorter) Apply(c *Context, _ int, changes []Change) (late []Change) {
	admits := s.Late.holds(c)
	for _, change := range changes {
		switch at := timeAt(change.Row, s.Time); {
		case admits && s.passesAtOnce(c, at):
			late = append(late, change)
		case admits || !s.Clock.Late(c, s, at):
			if !admits && c.lateness != nil && c.lateness.Splits(at+value.Millisecond) {
				c.lateness.WarnOfSplitOrder()
			}
			s.Rows.Put(timeKey(at)+keyOf(change.Row, s.Partition)+string(sortKey(s.Then, change.Row))+timeKey(c.Next())+s.Spread.suffix(change.Row), change.Row)
		}
	}
	return late
}

// Advance implements Timed.
func (s *Sorter) Advance(c *Context, emit Emit) {
	s.Rows.Due(s.Clock.Reached(c)-1, func(at int64, _ string, row value.Row) {
		rows := added(row)
		if s.Peers {
			prefix := timeKey(at) + keyOf(row, s.Partition) + string(sortKey(s.Then, row))
			for key, peer := s.Rows.First(prefix); peer != nil; key, peer = s.Rows.Next(prefix, key) {
				s.Rows.Put(key, nil)
				rows = append(rows, Change{peer, 1})
			}
		}
		emit(func() []Change { return rows })
	})
}

// Over appends to each row aggregates over a frame of the rows before it in its partition. Rows come in order. Unless the frame counts
// Rows, those of the same time come together, and are in each other's frames.
type Over struct {
	Partition []int
	Time      int
	Rows      bool
	// Preceding is how many rows or microseconds the frame reaches back, if Aggregates.Retracts is set.
	Preceding int64
	Aggregates
	// Partitions has the accumulators of each, and then the number of its rows. Frames has the rows by partition and number.
	Partitions, Frames *Table
	Clock              Clock
	// Ends has the partitions with a frame of time by when a row leaves it, so that idle ones are freed.
	Ends *Table
	TTL  *TTL
}

// Apply implements Operator.
func (o *Over) Apply(c *Context, _ int, changes []Change) []Change {
	for from := 0; from < len(changes); {
		partition, at, to := keyOf(changes[from].Row, o.Partition), timeAt(changes[from].Row, o.Time), from+1
		for !o.Rows && to < len(changes) && timeAt(changes[to].Row, o.Time) == at && keyOf(changes[to].Row, o.Partition) == partition {
			to++
		}
		state := slices.Clone(o.Partitions.Get(partition))
		if state == nil {
			state = append(make(value.Row, len(o.List)), int64(0))
		}
		number := state[len(o.List)].(int64)
		for _, change := range changes[from:to] {
			number++
			if o.add(state, partition, change, number); o.Retracts {
				o.Frames.Put(partition+timeKey(number), change.Row)
			}
		}
		o.trim(state, partition, at, number)
		state[len(o.List)] = number
		o.Partitions.Put(partition, state)
		if o.TTL.touch(c, partition); o.Retracts && !o.Rows {
			o.Ends.Put(timeKey(at+o.Preceding+1)+partition, value.Row{number})
		}
		for results := o.results(nil, state, partition); from < to; from++ {
			changes[from].Row = slices.Concat(changes[from].Row, results)
		}
	}
	return changes
}

// trim retracts the rows that are not in the frame of the row with a time and number.
func (o *Over) trim(state value.Row, partition string, at, number int64) {
	for key, row := o.Frames.First(partition); row != nil; key, row = o.Frames.Next(partition, key) {
		n := value.IntAt(key[len(partition):])
		if o.Rows && number-n <= o.Preceding || !o.Rows && at-timeAt(row, o.Time) <= o.Preceding {
			return
		}
		o.Frames.Put(key, nil)
		o.add(state, partition, Change{row, -1}, n)
	}
}

// Advance implements Timed.
func (o *Over) Advance(c *Context, _ Emit) {
	o.TTL.expire(c, o.Partitions, o.Frames, o.Values)
	if c.Watermark >= End {
		return // a later run may continue the frames
	}
	o.Ends.Due(o.Clock.Reached(c), func(_ int64, partition string, last value.Row) {
		if state := o.Partitions.Get(partition); state != nil && state[len(o.List)] == last[0] {
			o.Partitions.Put(partition, nil)
			o.Frames.Clear(partition)
			o.Values.Clear(partition)
		}
	})
}

// Lag appends to each row the value of an earlier one in its partition. Rows come in order.
type Lag struct {
	Partition        []int
	Value, Otherwise eval.Func
	Offset           int
	// Values has the last ones of each partition.
	Values *Table
	TTL    *TTL
}

// Apply implements Operator.
func (l *Lag) Apply(c *Context, _ int, changes []Change) []Change {
	for i, change := range changes {
		partition := keyOf(change.Row, l.Partition)
		values := append(slices.Clip(l.Values.Get(partition)), l.Value(change.Row))
		var earlier any
		if len(values) > l.Offset {
			earlier, values = values[0], values[1:]
		} else {
			earlier = l.Otherwise(change.Row)
		}
		l.Values.Put(partition, values)
		l.TTL.touch(c, partition)
		changes[i].Row = append(slices.Clip(change.Row), earlier)
	}
	return changes
}

// Advance implements Timed.
func (l *Lag) Advance(c *Context, _ Emit) { l.TTL.expire(c, l.Values) }

// Lead is Lag for a later row. Values has the rows that wait for it. They get Otherwise at the end of the input or of their time to live.
type Lead Lag

// Apply implements Operator.
func (l *Lead) Apply(c *Context, _ int, changes []Change) (result []Change) {
	if c.lateness != nil {
		c.lateness.WarnOfSplitLead()
	}
	for _, change := range changes {
		partition := keyOf(change.Row, l.Partition)
		later := l.Value(change.Row) // also of the first rows, so that an error is that of its own row
		rows := append(slices.Clip(l.Values.Get(partition)), change.Row)
		if len(rows) > l.Offset {
			result, rows = append(result, Change{append(slices.Clip(rows[0].([]any)), later), 1}), rows[1:]
		}
		l.Values.Put(partition, rows)
		l.TTL.touch(c, partition)
	}
	return result
}

// Advance implements Timed.
func (l *Lead) Advance(c *Context, emit Emit) {
	release := func(partition string) {
		rows := l.Values.Get(partition)
		l.Values.Put(partition, nil)
		for _, waiting := range rows {
			row := waiting.([]any)
			emit(func() []Change { return added(append(slices.Clip(row), l.Otherwise(row))) })
		}
	}
	l.TTL.each(c, release)
	for partition, rows := l.Values.First(""); rows != nil && c.Watermark >= End; partition, rows = l.Values.First("") {
		release(partition)
	}
}
