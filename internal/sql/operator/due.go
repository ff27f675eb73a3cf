package operator

import "github.com/gstorm/gstorm/internal/sql/value"

// Due returns a watermark below which Advance changes nothing but the watermark, until the next Push. waits is false if that holds for
// all watermarks. It does not cover what processing time causes. A caller that skips Advance has to pass its watermark to Push as mark.
func (f *Flow) Due() (watermark int64, waits bool) {
	if !f.opened {
		return Beginning, true
	}
	watermark = End
	first := func(t *Table, k Clock, after int64) { // the keys of t begin with a time
		key, row := t.First("")
		if waits = waits || row != nil; row != nil && !k.Processing {
			watermark = min(watermark, value.IntAt(key)+k.Delay+after)
		}
	}
	for _, n := range f.nodes {
		switch o := n.Operator.(type) {
		case *Group:
			if o.Windowed {
				first(o.Groups, o.Clock, 0)
			}
		case *Panes:
			first(o.open, o.Into.Clock, 0)
		case *Top:
			if o.Windowed {
				first(o.Rows, o.Clock, 0)
			}
		case *Join:
			if o.Bounds != nil {
				first(o.Bounds.Ends, o.Bounds.Clock, 1)
			}
		case *Sessions:
			first(o.Ends, o.Clock, 1)
		case *Sorter:
			first(o.Rows, o.Clock, 1)
		case *Over:
			first(o.Ends, o.Clock, 0)
		case *Match:
			if o.Found.size() > 0 {
				return Beginning, true
			}
			first(o.Ends, o.Clock, 0)
			waits = waits || o.Searches.size() > 0 // End completes some
		case *Lag:
		case Timed: // nothing is known of it
			if f.Entries() > 0 {
				return Beginning, true
			}
		}
	}
	return watermark, waits
}

// Entries returns how many entries the operators have in their tables.
func (f *Flow) Entries() int { return f.store.Len() - f.header.size() }
