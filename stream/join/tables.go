package join

import (
	"slices"
	"time"

	"github.com/gstorm/gstorm/internal/value/eventtime"
	"github.com/gstorm/gstorm/internal/value/packed"
	"github.com/gstorm/gstorm/internal/value/rowkind"
)

// loading is what the bolt knows about the first rows of its tables.
type loading struct {
	inputs []eventtime.TableInput // by side; nil: the host awaits no table
	loaded func() bool
	dated  bool // a restored row of an untimed table has a time of its own, so an earlier run has loaded the tables
	// isLive says that all tables are lookup tables, and that one can change while the job runs. The times of their rows say nothing about
	// those of the stream, so a row of the stream is joined when it arrives.
	isLive bool
}

// AwaitTables implements eventtime.TableBolt.
func (b *bolt) AwaitTables(inputs []eventtime.TableInput, loaded func() bool) {
	b.loading = loading{inputs: inputs, loaded: loaded}
	b.join.looksUp = b.rules.Tables != nil && inputs != nil && !b.late.IsRead()
	for side, isTable := range b.rules.Tables {
		b.join.looksUp = b.join.looksUp && (!isTable || inputs[side].Reloads || inputs[side].Untimed)
	}
	isLive := func(in eventtime.TableInput) bool { return in.Untimed && !in.Reloads }
	b.loading.isLive = b.join.looksUp && slices.ContainsFunc(inputs, isLive)
}

// warnOfMiss reports the first dropped row. A lookup table that does not change is also used as a filter, so it gets no warning.
func (b *bolt) warnOfMiss(key string, at int64) {
	b.join.onMiss = nil
	if b.loading.isLive {
		b.keyTypes.log.Warn(eventtime.MissWarning, "key", key)
	} else if !b.join.looksUp {
		b.keyTypes.log.Warn(eventtime.NoVersionWarning, "key", key, "at", timeText(at))
	}
}

func (b *bolt) warnOfBackdated(key string, at int64) {
	if b.join.onBackdated = nil; !b.join.looksUp {
		b.keyTypes.log.Warn(eventtime.BackdatedWarning, "key", key, "valid_from", timeText(at))
	}
}

func timeText(at int64) string { return time.UnixMilli(at).UTC().Format(time.RFC3339) }

// placesOfOperation returns Join.operations.
func (b *bolt) placesOfOperation() (places []int) {
	for side, name := range b.sides {
		if places = append(places, -1); slices.Contains(b.changes, name) {
			places[side] = b.sources[side].Fields.Index(rowkind.Operation)
		}
	}
	return places
}

// visible returns a row of a table, or nil if it is a delete. A delete stays stored, so that no older row takes its place.
func (j *Join) visible(r *Row) *Row {
	if r == nil || j.operations == nil || j.operations[r.side] < 0 || packed.Portable(r.Values[j.operations[r.side]]) != "delete" {
		return r
	}
	return nil
}

// takeTables puts all rows that the tables have got into effect.
func (j *Join) takeTables(emit func(int64, []*Row)) {
	if j.settle(); j.newestOfTables >= j.reached {
		j.advance(j.newestOfTables+1, 0, emit)
	}
}

// isInitial reports whether a side gets the rows that its table had before the first run. They hold from the beginning, not from when they are read.
func (b *bolt) isInitial(side int) bool {
	l := &b.loading
	return l.inputs != nil && l.inputs[side].Untimed && !l.dated && b.reached.IsZero() && !l.loaded()
}

// reloads reports whether a side is a table whose stored rows were discarded.
func (l *loading) reloads(side int) bool { return l.inputs != nil && l.inputs[side].Reloads }

// isLateLookup reports whether a row is of the stream, and is joined although the join's time has passed it.
func (j *Join) isLateLookup(side int, at int64) bool {
	return j.looksUp && !j.isTable(side) && at < j.reached
}

// lookUp emits the result of such a row at once, because the next watermark may only come with a later run.
func (j *Join) lookUp(side int, key string, at int64, values []any, emit func(int64, []*Row)) {
	j.settle()
	j.number++
	j.stored[side]++
	j.take(j.newRow(Name{Key: key, Side: side, At: at, Number: j.number}, values), emit)
}

// addAtAnyTime is Add for a row that is joined with versions. If its time has passed, it is joined at once, unless a table no longer has
// the version of that time.
func (j *Join) addAtAnyTime(side int, key string, at int64, values []any, emit func(int64, []*Row)) (inTime bool) {
	if at >= j.reached {
		return j.Add(side, key, at, values)
	}
	j.settle()
	j.number++
	j.stored[side]++
	r := j.newRow(Name{Key: key, Side: side, At: at, Number: j.number}, values)
	for table := range j.rules.Sides {
		if table == side {
			continue
		}
		if _, isKnown := j.versionAt(r.group, table, at); !isKnown {
			j.remove(r)
			return false
		}
	}
	j.take(r, emit)
	return true
}

// restores notes a stored row, and reports whether it is still needed.
func (l *loading) restores(row Name) bool {
	if l.inputs == nil {
		return true
	}
	in := l.inputs[row.Side]
	l.dated = l.dated || in.Untimed && row.At != eventtime.Beginning
	return !in.Reloads
}
