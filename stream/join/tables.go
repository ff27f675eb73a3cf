package join

import "github.com/gstorm/gstorm/internal/value/eventtime"

// loading is what the bolt knows about the first rows of its tables.
type loading struct {
	inputs []eventtime.TableInput // by side; nil: the host awaits no table
	loaded func() bool
	dated  bool // a restored row of an untimed table has a time of its own, so an earlier run has loaded the tables
}

// AwaitTables implements eventtime.TableBolt.
func (b *bolt) AwaitTables(inputs []eventtime.TableInput, loaded func() bool) {
	b.loading = loading{inputs: inputs, loaded: loaded}
	b.join.looksUp = b.rules.Tables != nil && !b.late.IsRead()
	for side, isTable := range b.rules.Tables {
		b.join.looksUp = b.join.looksUp && (!isTable || inputs[side].Reloads || inputs[side].Untimed)
	}
}

// isInitial reports whether a side gets the rows that its table had before the first run. They hold from the beginning, not from when they are read.
func (b *bolt) isInitial(side int) bool {
	l := &b.loading
	return l.inputs != nil && l.inputs[side].Untimed && !l.dated && b.reached.IsZero() && !l.loaded()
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
