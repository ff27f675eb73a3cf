package operator

import (
	"math"
	"slices"

	"github.com/gstorm/gstorm/internal/sql/keyed"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/eventtime"
)

// Lookup is FOR SYSTEM_TIME AS OF. It joins each left row once, with the right rows of its time. Left rows are only added.
type Lookup struct {
	Pairing
	Outer bool
	// Versioned is set if each right row holds from the time in its column Times[1] until the next row of its key. Left rows then wait
	// for the watermark to pass their column Times[0]. Otherwise they get the right rows of the moment.
	Versioned bool
	Times     [2]int
	Clock     Clock
	// KeepsVersions says that no version becomes obsolete, so that each late row finds its own. The right input is finite then.
	KeepsVersions bool
	// Static has left rows wait until the right input has been read to its end.
	Static bool
	// Rows has the right rows by key, and Waiting the left ones by time.
	Rows, Waiting *Table
	// Replaced has the keys of Rows by the times of their versions, when the one before is obsolete.
	Replaced *Table
	// Latest is set if the right input is that of Upserts, and has the highest time in it. A delete ends a version at its own time,
	// or without one just after the highest.
	Latest *Table
	// Source is nil if the right input has versions, state or several tables.
	Source *RowSource

	spread  *Partitioning // of Waiting
	loading func() bool   // see Flow.AwaitTables; nil: never
}

func (l *Lookup) tune() { l.spread = l.Partitioning(0) }

// loaded is the watermark from which static inputs are complete.
const loaded = (eventtime.Beginning + 1) * value.Millisecond

// Apply implements Operator.
func (l *Lookup) Apply(c *Context, side int, changes []Change) (result []Change) {
	for _, change := range changes {
		switch row := change.Row; {
		case side == 1:
			l.keep(c, change)
		case l.Versioned:
			result = append(result, l.applyAtItsTime(c, row)...)
		case l.waits(c) || l.Waiting.Len() > 0:
			l.Waiting.Put(timeKey(loaded-1)+timeKey(c.Next())+l.spread.suffix(row), row)
		default:
			result = append(result, l.join(c, row)...)
		}
	}
	return result
}

// applyAtItsTime has a left row wait for its version. One that is behind the watermark is joined at once, unless that version is gone.
func (l *Lookup) applyAtItsTime(c *Context, row value.Row) []Change {
	at := timeAt(row, l.Times[0])
	isBehind := at < c.Mark-l.Clock.Delay
	hasPassed := at < l.Clock.Reached(c)
	takesLateRows := !c.readsLate || c.corrects
	if c.judge(l, isBehind && (!takesLateRows || hasPassed && !l.hasVersionOf(row))) {
		return nil
	}
	if isBehind && hasPassed {
		return l.join(c, row)
	}
	l.Waiting.Put(timeKey(at)+timeKey(c.Next())+l.spread.suffix(row), row)
	return nil
}

// hasVersionOf reports whether the version of a left row is stored, or it is certain that there has been none. The oldest versions go first.
func (l *Lookup) hasVersionOf(row value.Row) bool {
	key, hasKey := l.key(0, row)
	if !hasKey {
		return true
	}
	if _, version := l.Rows.Last(key, timeKey(timeAt(row, l.Times[0]))); version != nil {
		return true
	}
	_, later := l.Rows.Last(key, keyed.AfterAll)
	mayBeDeleted := l.Latest != nil
	return later == nil && !mayBeDeleted
}

// waits reports whether the right input is still being loaded.
func (l *Lookup) waits(c *Context) bool {
	return l.Static && c.Watermark < loaded || l.loading != nil && l.loading()
}

func (l *Lookup) keep(c *Context, change Change) {
	if change.Sign == 0 {
		l.truncate(change.Row)
		return
	}
	switch key, ok := l.key(1, change.Row); {
	case !ok, !l.Versioned && !c.owns(key, len(l.Keys[1])):
	case !l.Versioned:
		l.keepCurrent(key, change)
	case change.Sign > 0:
		at := timeAt(change.Row, l.Times[1])
		if c.owns(key, len(l.Keys[1])) {
			l.reportBackdated(c, key, at, change.Row)
			l.addVersion(key, at, 1, change.Row)
		}
		if l.Latest != nil && at > l.latest() {
			l.Latest.Put("", value.Row{at})
		}
	case l.Latest != nil: // other retractions of a version say nothing about the past
		l.delete(key, change.Row)
	}
}

// reportBackdated calls Context.OnFirstBackdated for a new version, if left rows of its time may have been joined.
func (l *Lookup) reportBackdated(c *Context, key string, at int64, row value.Row) {
	report := c.OnFirstBackdated
	if report == nil || at >= l.Clock.Reached(c) {
		return
	}
	if _, former := l.Rows.Last(key, timeKey(at)); former != nil && rowKey(former[1].([]any)) == rowKey(row) {
		return
	}
	c.OnFirstBackdated = nil
	report(l.exportedKey(1, row), value.Export(row[l.Times[1]]))
}

// exportedKey returns the key of a row for a message.
func (l *Lookup) exportedKey(side int, row value.Row) (key value.Row) {
	for _, part := range l.Keys[side] {
		key = append(key, value.Export(part(row)))
	}
	return key
}

func (l *Lookup) addVersion(key string, at, count int64, row value.Row) {
	l.Rows.Put(key+timeKey(at), value.Row{count, row})
	if !l.KeepsVersions {
		l.Replaced.Put(timeKey(at)+key, value.Row{})
	}
}

func (l *Lookup) latest() int64 {
	if row := l.Latest.Get(""); row != nil {
		return row[0].(int64)
	}
	return Beginning
}

// delete ends the last version of a key.
func (l *Lookup) delete(key string, row value.Row) {
	last, version := l.Rows.Last(key, keyed.AfterAll)
	if version == nil || version[0] == int64(0) {
		return
	}
	at := l.latest() + 1
	// With REPLICA IDENTITY FULL a delete has the time of the row that it deletes.
	if row[l.Times[1]] != nil && timeAt(row, l.Times[1]) > value.IntAt(last[len(key):]) {
		at = timeAt(row, l.Times[1])
	}
	l.addVersion(key, at, 0, value.Row{})
}

func (l *Lookup) truncate(row value.Row) {
	var keys []string
	l.Rows.Scan("", "", func(version string, _ value.Row) bool { keys = append(keys, version[:len(version)-8]); return true })
	for _, key := range slices.Compact(keys) {
		l.delete(key, row)
	}
}

func (l *Lookup) join(c *Context, row value.Row) (result []Change) {
	try := func(_ string, counted value.Row) bool {
		c.Budget.SpendRows(int(counted[0].(int64)), l.Widths[0]+l.Widths[1])
		if pair := l.pair(0, row, counted[1].([]any)); l.holds(pair) {
			result = appendTimes(result, pair, counted[0].(int64))
		}
		return true
	}
	key, ok := l.key(0, row)
	if ok && !l.Versioned {
		l.Rows.Scan(key, "", try)
	} else if ok {
		if _, version := l.Rows.Last(key, timeKey(timeAt(row, l.Times[0]))); version != nil && version[0] != int64(0) {
			try("", version)
		} else if report := c.OnFirstWithoutVersion; report != nil && !l.Outer {
			c.OnFirstWithoutVersion = nil
			report(l.exportedKey(0, row), value.Export(row[l.Times[0]]))
		}
	}
	if result != nil {
		c.notePairedKey(key)
	}
	if result == nil && l.Outer {
		return added(l.pair(0, row, nil))
	}
	if report := c.OnFirstMiss; result == nil && !l.Versioned && report != nil {
		c.OnFirstMiss = nil
		report(l.exportedKey(0, row))
	}
	return result
}

// Advance implements Timed.
func (l *Lookup) Advance(c *Context, emit Emit) {
	reached := l.Clock.Reached(c)
	if !l.Versioned {
		if l.waits(c) {
			return
		}
		reached = loaded
	}
	l.Waiting.Due(reached-1, func(_ int64, _ string, row value.Row) { emit(func() []Change { return l.join(c, row) }) })
	if c.Watermark >= End {
		return // a later run may need the versions
	}
	l.Replaced.Due(reached, func(at int64, key string, _ value.Row) {
		if before, version := l.Rows.Last(key, timeKey(at-1)); version != nil {
			l.Rows.Put(before, nil)
		}
		own := key + timeKey(at)
		current, _ := l.Rows.Last(key, timeKey(reached))
		isBackdated := current != own // a late row would take it for those that are gone
		if version := l.Rows.Get(own); version != nil && (version[0] == int64(0) || isBackdated) {
			l.Rows.Put(own, nil)
		}
	})
}

// RowSource is the table from which a Lookup's right input derives row by row, without state.
type RowSource struct {
	// Leaf reads the table. Its operator is a Project.
	Leaf *Node
	// Unique says that the key of the join includes the primary key, so a right row replaces those with its key.
	Unique bool
	// Primary has the leaf's columns of the primary key, if there is one and Unique does not find all replaced rows. Lookup.Replaced then
	// has, by primary key, the keys of the right rows that derive from each row.
	Primary []int
	// Key has the leaf's columns of the primary key; nil: there is none. Without Primary they are in the order of the join's key.
	Key []int

	current string // the key in Lookup.Replaced of the row that is being pushed; "": it has none
}

// neverDue begins the entries of Lookup.Replaced that are about primary keys.
var neverDue = timeKey(math.MaxInt64)

// supersede removes the right rows that derive from the former row with the primary key of a new one. It precedes the new row, because a
// filter may drop that. A table with a primary key is pushed row by row. valueOf reads the new row as the leaf emits it.
func (l *Lookup) supersede(valueOf func(column int) any) {
	s := l.Source
	s.current = ""
	key := []byte(neverDue)
	for _, column := range s.Primary {
		v := valueOf(column)
		if v == nil {
			return
		}
		key = value.AppendKey(key, v)
	}
	s.current = string(key)
	l.Replaced.Scan(s.current, "", func(entry string, counted value.Row) bool {
		l.Rows.Count(entry[len(s.current):], nil, -int(counted[0].(int64)))
		return true
	})
	l.Replaced.Clear(s.current)
}

// keepCurrent applies a change of a right input without versions.
func (l *Lookup) keepCurrent(key string, change Change) {
	entry := key + rowKey(change.Row)
	if l.Source != nil && l.Source.Unique {
		l.Rows.Clear(key)
	}
	if l.Source != nil && l.Source.current != "" {
		l.Replaced.Count(l.Source.current+entry, value.Row{}, 1)
	}
	l.Rows.Count(entry, change.Row, change.Sign)
}

// AwaitTables has all lookups keep their left rows while loading reports true. The next Advance after that joins them.
func (f *Flow) AwaitTables(loading func() bool) {
	for _, n := range f.nodes {
		if l, is := n.Operator.(*Lookup); is {
			l.loading = loading
		}
	}
}

// EmptyTable deletes the right rows of the lookups whose RowSource reads an input.
func (f *Flow) EmptyTable(source int) error {
	return value.Catch(func() {
		for _, n := range f.nodes {
			if l, is := n.Operator.(*Lookup); is && l.Source != nil && l.Source.Leaf.Source == source {
				l.Rows.Empty()
				l.Replaced.Empty()
			}
		}
	})
}

// A table that is loaded again removes rows from its lookups, although its plan has no changes, and so the same state as that of a release. A removal
// is a change with the sign 0. Its row has the values of the tuple before the leaf, and those of the primary key after it. An empty one is about all rows.

// removalRole is what a node does with a removal.
type removalRole int8

const (
	getsNoRemoval removalRole = iota
	dropsRemoval              // a leaf of the same table that leads to no lookup
	passesRemoval
	readsRemoval // the leaf of a RowSource
	takesRemoval // its lookup
)

// linkRemovals sets the roles of a linked flow.
func (f *Flow) linkRemovals() {
	for _, n := range f.nodes {
		l, is := n.Operator.(*Lookup)
		if !is || l.Source == nil {
			continue
		}
		leaf := l.Source.Leaf
		for _, other := range f.nodes {
			if len(other.Inputs) == 0 && other.Source == leaf.Source && other.removals == getsNoRemoval {
				other.removals = dropsRemoval
			}
		}
		for step := leaf.parent; step != nil && step != n; step = step.parent {
			step.removals = passesRemoval
		}
		leaf.removals, leaf.rowSource, n.removals = readsRemoval, l.Source, takesRemoval
	}
}

// TakesRemovals reports whether an input is a table of lookups that can remove its rows.
func (f *Flow) TakesRemovals(source int) bool {
	return slices.ContainsFunc(f.nodes, func(n *Node) bool { return n.removals == readsRemoval && n.Source == source })
}

// applyRemoval is Flow.apply for a removal.
func (n *Node) applyRemoval(c *Context, removal []Change) []Change {
	row := removal[0].Row
	switch n.removals {
	case passesRemoval:
		return removal
	case readsRemoval:
		var key value.Row
		for _, column := range n.rowSource.Key[:min(len(row), len(n.rowSource.Key))] {
			key = append(key, n.Operator.(*Project).Columns[column](row))
		}
		return []Change{{Row: key}}
	case takesRemoval:
		n.Operator.(*Lookup).remove(c, row)
	}
	return nil
}

// remove removes the right rows that derive from the row with a primary key, or all for an empty key.
func (l *Lookup) remove(c *Context, key value.Row) {
	switch s := l.Source; {
	case len(key) == 0:
		l.Rows.Clear("")
		l.Replaced.Clear("")
	case s.Primary != nil:
		l.supersede(func(column int) any { return key[slices.Index(s.Key, column)] })
		s.current = ""
	default:
		var joined []byte
		for _, v := range key {
			joined = value.AppendKey(joined, v)
		}
		if c.owns(string(joined), len(key)) {
			l.Rows.Clear(string(joined))
		}
	}
}
