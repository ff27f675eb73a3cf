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
		if t, k, after := n.dueTable(); t != nil {
			key, row := t.First("")
			waits = waits || row != nil
			if row != nil && !k.Processing {
				watermark = min(watermark, value.IntAt(key)+k.Delay+after)
			}
		}
		switch o := n.Operator.(type) {
		case *Match:
			if o.Found.size() > 0 {
				return Beginning, true
			}
			waits = waits || o.Searches.size() > 0 // End completes some
		case *Group, *Panes, *Top, *Join, *Sessions, *Sorter, *Over, *Lag:
		case Timed: // too little is known of it
			if f.Entries() > 0 {
				return Beginning, true
			}
		}
	}
	return watermark, waits
}

// dueTable returns the table of a node whose keys begin with a time; nil: it has none. An entry is due when the clock is so far after that.
func (n *Node) dueTable() (_ *Table, _ Clock, after int64) {
	switch o := n.Operator.(type) {
	case *Group:
		if o.Windowed {
			return o.Groups, o.Clock, 0
		}
	case *Panes:
		return o.open, o.Into.Clock, 0
	case *Top:
		if o.Windowed {
			return o.Rows, o.Clock, 0
		}
	case *Join:
		if o.Bounds != nil {
			return o.Bounds.Ends, o.Bounds.Clock, 1
		}
	case *Sessions:
		return o.Ends, o.Clock, 1
	case *Sorter:
		return o.Rows, o.Clock, 1
	case *Lookup:
		return o.Waiting, o.Clock, 1
	case *Over:
		return o.Ends, o.Clock, 0
	case *Match:
		return o.Ends, o.Clock, 0
	}
	return nil, Clock{}, 0
}

// Entries returns how many entries the operators have in their tables.
func (f *Flow) Entries() int { return f.store.Len() - f.header.size() }
