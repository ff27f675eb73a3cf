package operator

import (
	"slices"

	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/box"
)

// Sessions appends to each row its session, which ends when its partition has had no row for Gap. Rows wait for that end. Sessions
// that touch are merged, as in Flink, so one is only over when the watermark has passed its end.
type Sessions struct {
	Partition []int
	Time      int
	Gap       int64
	Clock     Clock
	// Into is the next operator if it is a windowed Group by the session and the partition, or by parts of them, whose aggregates are Mergeable
	// and do not read the session. A session then keeps their accumulators in place of its rows, and hands them over when it ends.
	Into *Group
	// KeepsRows is set if merging accumulators may fail. New rows are then stored, and Into only gets the accumulators of restored sessions.
	KeepsRows bool
	// Rows has them by partition, time and arrival. Open has the sessions by partition and start, and Ends their keys by the time they are due.
	Rows, Open, Ends *Table
	// Revises is set if late rows correct sessions; see late_sessions.go.
	Revises bool

	partition []byte   // of the current row
	revisions []Change // of closed sessions, in the current step
}

// The parts of an entry of Sessions.Open. Without accumulators it ends before sessionRow, and a restored one may have only its end.
const (
	sessionEnd = iota
	sessionDue // its time in Ends. Most rows extend a session, so that follows the end only when it is reached
	sessionRow // the values of the partition, in their columns
	sessionAccumulators
)

func (s *Sessions) tune() {
	s.Rows.Packs = true
	s.Rows.Partition(len(s.Partition))
	s.Open.Partition(len(s.Partition))
}

// Apply implements Operator.
func (s *Sessions) Apply(c *Context, _ int, changes []Change) []Change {
	s.revisions = nil
	for _, change := range changes {
		s.partition = appendKey(s.partition[:0], change.Row, s.Partition)
		partition, at := box.View(s.partition), timeAt(change.Row, s.Time) // keys that are kept are longer, and so copies
		switch session := s.enter(c, partition, at, change.Row); {
		case session == nil:
		case s.Into != nil && !s.KeepsRows:
			s.Into.change(session[sessionAccumulators].([]any), "", change, 0, s.Open.Store)
		default:
			s.Rows.Put(partition+timeKey(at)+timeKey(c.Next()), change.Row)
		}
	}
	return s.revisions
}

// enter extends, merges or begins sessions so that one has a row, and returns its entry, to be edited; nil: the row is late.
func (s *Sessions) enter(c *Context, partition string, at int64, row value.Row) value.Row {
	if s.corrects(c) && c.judge(s, s.isBelowFloor(c, at)) {
		return nil
	}
	start, end := at, at+s.Gap
	key, other := s.touching(c, partition, start, end)
	hasAllParts := s.Into == nil && len(other) > sessionDue || len(other) > sessionAccumulators
	reopens := isClosed(other) && end > other[sessionEnd].(int64)
	if hasAllParts && startOf(key) <= at && !reopens {
		session := s.Open.Edit(box.Bytes(key)).Value()
		if isClosed(session) {
			s.revisions = append(s.revisions, Change{slices.Concat(row, windowOf(startOf(key), session[sessionEnd].(int64))), 1})
		}
		if end > session[sessionEnd].(int64) {
			s.Open.Store.Assign(&session[sessionEnd], box.Boxed(&s.Open.Store.Ints, end))
		}
		s.Clock.Late(c, s, session[sessionEnd].(int64)) // the row is used, which has to be noted
		return session
	}
	session := value.Row{nil, nil}
	if s.Into != nil {
		session = append(session, s.Open.Store.OwnColumns(row, s.Partition), make(value.Row, len(s.Into.List)))
	}
	for ; other != nil; key, other = s.touching(c, partition, start, end) {
		if isClosed(other) {
			s.withdraw(key, other)
		}
		s.Open.Put(key, nil)
		s.Ends.Put(timeKey(other[min(sessionDue, len(other)-1)].(int64))+key, nil)
		start, end = min(start, startOf(key)), max(end, other[sessionEnd].(int64))
		if len(other) > sessionAccumulators {
			s.Into.merge(session[sessionAccumulators].([]any), other[sessionAccumulators].([]any), s.Open.Store)
		}
	}
	if !s.corrects(c) && s.Clock.Late(c, s, end) {
		return nil
	}
	if c.lateness != nil && !s.Clock.Processing && c.lateness.Splits(at-s.Gap) {
		c.lateness.WarnOfSplitWindow()
	}
	isBehind := !s.Clock.Processing && at < c.Mark-s.Clock.Delay
	if isBehind && start == at && c.lateness != nil && !s.corrects(c) {
		c.lateness.WarnOfSplitSession()
	}
	session[sessionEnd] = end
	s.schedule(partition+timeKey(start), session, 0)
	return session
}

// touching returns the last session of a partition that touches the times from start to end; session is nil if there is none.
func (s *Sessions) touching(c *Context, partition string, start, end int64) (key string, session value.Row) {
	key, session = s.Open.Last(partition, timeKey(end))
	if session == nil {
		return "", nil
	}
	// A session that has ended by the row's own watermark is over, although the query's watermark may not have come.
	last := session[sessionEnd].(int64)
	isOver := !s.Clock.Processing && last < c.Mark-s.Clock.Delay && !s.corrects(c)
	if last < start || isOver {
		return "", nil
	}
	return key, session
}

// schedule stores a session that the caller owns, and has it due at its end plus shift.
func (s *Sessions) schedule(key string, session value.Row, shift int64) {
	if session[sessionDue] = session[sessionEnd]; shift != 0 {
		session[sessionDue] = session[sessionEnd].(int64) + shift
	}
	s.Open.Put(key, session)
	s.Ends.Put(timeKey(session[sessionDue].(int64))+key, value.Row{})
}

// startOf returns the start of the session with a key.
func startOf(key string) int64 { return value.IntAt(key[len(key)-8:]) }

// Advance implements Timed.
func (s *Sessions) Advance(c *Context, emit Emit) {
	s.Ends.Due(s.Clock.Reached(c)-1, func(end int64, session string, _ value.Row) {
		e := s.Open.Get(session)
		if e[sessionEnd].(int64) > end {
			s.schedule(session, slices.Clone(e), 0)
			return
		}
		stays, window := s.corrects(c), windowOf(startOf(session), end)
		if stays {
			kept := make(value.Row, max(len(e), sessionDue+1))
			copy(kept, e)
			s.schedule(session, kept, keptShift)
		} else {
			s.Open.Put(session, nil)
		}
		s.eachRow(session, end, func(key string, row value.Row) {
			if !stays {
				s.Rows.Put(key, nil)
			}
			emit(func() []Change { return added(slices.Concat(row, window)) })
		})
		if len(e) > sessionAccumulators && (!s.KeepsRows || slices.ContainsFunc(e[sessionAccumulators].([]any), func(a any) bool { return rowOf(a) != nil })) {
			emit(func() []Change {
				s.Into.absorb(c, slices.Concat(e[sessionRow].([]any), window), e[sessionAccumulators].([]any))
				return nil
			})
		}
	})
}
