package operator

import "github.com/gstorm/gstorm/internal/sql/value"

// Due returns a watermark below which Advance changes nothing but the watermark, until the next Push. waits is false if that holds for
// all watermarks. It does not cover what processing time causes. A caller that skips Advance has to pass its watermark to Push as mark.
func (f *Flow) Due() (watermark int64, waits bool) {
	if !f.opened {
		return Beginning, true
	}
	watermark = End
	for _, n := range f.nodes {
		if at, has := f.dueOf(n.Operator); has {
			watermark, waits = min(watermark, at), true
		}
	}
	return watermark, waits
}

func (f *Flow) dueOf(o Operator) (watermark int64, waits bool) {
	switch o := o.(type) {
	case *Group:
		if o.Windowed {
			return o.Clock.due(o.Groups)
		}
	case *Sessions:
		return o.Clock.due(o.Ends)
	case *Sorter:
		return o.Clock.due(o.Rows)
	case *Over:
		return o.Clock.due(o.Ends)
	case *Lag:
	case Timed:
		return Beginning, f.Entries() > 0
	}
	return End, false
}

// due returns the watermark at which the clock reaches the first entry of a table whose keys begin with a time.
func (k Clock) due(t *Table) (watermark int64, waits bool) {
	key, row := t.First("")
	if row == nil || k.Processing {
		return End, row != nil
	}
	return value.IntAt(key) + k.Delay, true
}

// Entries returns how many entries the operators have in their tables.
func (f *Flow) Entries() int { return f.store.Len() - f.header.rows.Len() }
