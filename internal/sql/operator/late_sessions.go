package operator

import (
	"slices"

	"github.com/gstorm/gstorm/internal/sql/value"
)

// With declared lateness, an emitted session and a join's row stay until the floor passes them. Their entries in the index by time
// move behind End, where they are never due.
//
// A late row within a closed session goes straight to its Group. One that changes the bounds withdraws the session's groups, and the
// session is open again.

// keptShift is added to the time of such an entry.
const keptShift = End + End/2

// expireKept deletes the shifted entries of an index up to a time, and calls forget with the rest of each key.
func expireKept(index *Table, to int64, forget func(key string)) {
	for key, e := index.Next("", timeKey(End)); e != nil && value.IntAt(key)-keptShift <= to; key, e = index.Next("", key) {
		index.Put(key, nil)
		forget(key[timeBytes:])
		index.Store.Commit()
	}
}

// SessionsBefore is WindowsBefore for the node of Sessions.
func SessionsBefore(input *Node) *Node {
	n := BeforeSteps(input)
	if _, is := n.Operator.(*Sessions); !is {
		return nil
	}
	return n
}

func (s *Sessions) corrects(c *Context) bool { return s.Revises && c.corrects }

// isClosed reports whether an entry of Sessions.Open was emitted.
func isClosed(session value.Row) bool {
	return len(session) > sessionDue && session[sessionDue].(int64) > End
}

// isBelowFloor reports whether a row could belong to a session that was deleted.
func (s *Sessions) isBelowFloor(c *Context, at int64) bool {
	return at < c.lateness.Floor()-s.Clock.Delay || c.lateness.Splits(at-s.Gap)
}

// eachRow visits the stored rows of a session. visit may delete its row.
func (s *Sessions) eachRow(session string, end int64, visit func(key string, row value.Row)) {
	partition := session[:len(session)-timeBytes]
	for key, row := s.Rows.Next(partition, session); row != nil && timeAt(row, s.Time) <= end-s.Gap; key, row = s.Rows.Next(partition, key+"\x00") {
		visit(key, row)
	}
}

// withdraw notes the retractions of a closed session's rows.
func (s *Sessions) withdraw(key string, session value.Row) {
	end := session[sessionEnd].(int64)
	retract := func(_ string, row value.Row) {
		s.revisions = append(s.revisions, Change{slices.Concat(row, windowOf(startOf(key), end)), -1})
	}
	if s.eachRow(key, end, retract); len(session) > sessionAccumulators {
		retract("", session[sessionRow].([]any))
	}
}

func (s *Sessions) expire(floor int64) {
	expireKept(s.Ends, floor-s.Clock.Delay-1, func(session string) {
		s.eachRow(session, s.Open.Get(session)[sessionEnd].(int64), func(key string, _ value.Row) { s.Rows.Put(key, nil) })
		s.Open.Put(session, nil)
	})
}

// withdraw deletes the group of a retracted row of a session, and appends the retraction of its result. No other session has rows in it.
func (g *Group) withdraw(c *Context, changes []Change, row value.Row) []Change {
	key := string(appendKey(value.AppendInt(nil, timeAt(row, g.Window)), row, g.Key))
	for _, t := range []*Table{g.Groups, g.closed} {
		e := t.Get(key)
		if e == nil {
			continue
		}
		if old, wasEmitted := e[groupResult].([]any); wasEmitted && g.Replaces {
			changes = append(changes, Change{c.copyOf(old), -1})
			c.lateness.Corrected()
		}
		t.Put(key, nil)
		g.Values.Clear(key)
	}
	return changes
}
