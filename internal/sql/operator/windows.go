package operator

import (
	"slices"

	"github.com/gstorm/gstorm/internal/sql/value"
)

// windowOf returns the values that windows append to a row: window_start, window_end and window_time.
func windowOf(start, end int64) value.Row {
	return value.Row{value.At(start), value.At(end), value.At(end - value.Millisecond)}
}

// Hop returns the operator that puts each row into its windows of a size, of which one begins every slide.
func Hop(column int, size, slide, offset int64) *Expand {
	var windows []value.Row
	var from, to int64 // the times that are in just these windows; most rows are, if the last one was
	return &Expand{More: func(row value.Row) []value.Row {
		at := timeAt(row, column)
		if from <= at && at < to {
			return windows
		}
		first := value.Floor(at-size-offset, slide) + slide + offset
		start := first
		for windows, to = windows[:0], from; start <= at; start += slide {
			windows = append(windows, windowOf(start, start+size))
		}
		from, to = max(start-slide, first-slide+size), min(start, first+size)
		return windows
	}}
}

// Cumulate is Hop for windows that begin together and grow by a step, up to a size.
func Cumulate(column int, size, step, offset int64) *Expand {
	return &Expand{More: func(row value.Row) (windows []value.Row) {
		at := timeAt(row, column)
		start := value.Floor(at-offset, size) + offset
		for end := start + value.Floor(at-start, step) + step; end <= start+size; end += step {
			windows = append(windows, windowOf(start, end))
		}
		return windows
	}}
}

// Sessions appends to each row its session, which ends when its partition has had no row for Gap. Rows wait for that end. Sessions
// that touch are merged, as in Flink, so one is only over when the watermark has passed its end.
type Sessions struct {
	Partition []int
	Time      int
	Gap       int64
	Clock     Clock
	// Rows has them by partition, time and arrival. Open has the end of each session by partition and start, and Ends the reverse.
	Rows, Open, Ends *Table
}

// Apply implements Operator.
func (s *Sessions) Apply(c *Context, _ int, changes []Change) []Change {
	for _, change := range changes {
		partition, at := keyOf(change.Row, s.Partition), timeAt(change.Row, s.Time)
		start, end := at, at+s.Gap
		for {
			key, session := s.Open.Last(partition, timeKey(end))
			// A session that has ended by the row's own watermark is over, although the query's watermark may not have come.
			if session == nil || session[0].(int64) < start || !s.Clock.Processing && session[0].(int64) < c.Mark-s.Clock.Delay {
				break
			}
			s.Open.Put(key, nil)
			s.Ends.Put(timeKey(session[0].(int64))+key, nil)
			start, end = min(start, value.IntAt(key[len(partition):])), max(end, session[0].(int64))
		}
		if s.Clock.Late(c, s, end) {
			continue
		}
		s.Open.Put(partition+timeKey(start), value.Row{end})
		s.Ends.Put(timeKey(end)+partition+timeKey(start), value.Row{})
		s.Rows.Put(partition+timeKey(at)+timeKey(c.Next()), change.Row)
	}
	return nil
}

// Advance implements Timed.
func (s *Sessions) Advance(c *Context, emit Emit) {
	s.Ends.Due(s.Clock.Reached(c)-1, func(end int64, session string, _ value.Row) {
		s.Open.Put(session, nil)
		partition, start := session[:len(session)-8], value.IntAt(session[len(session)-8:])
		for key, row := s.Rows.First(partition); row != nil && timeAt(row, s.Time) <= end-s.Gap; key, row = s.Rows.next(partition, key) {
			s.Rows.Put(key, nil)
			emit(func() []Change { return added(slices.Concat(row, windowOf(start, end))) })
		}
	})
}
