package window

import (
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// mostInspected is how many groups a report looks at.
const mostInspected = 4096

// about describes the windows of these options in one line.
func about(v catalog.Values) string {
	text := "window"
	switch {
	case v.Bool("call"):
		text += " for each call"
	case v.Has("gap"):
		text = fmt.Sprintf("session window with a gap of %s", shortDuration(v.Duration("gap")))
	case v.Has("tuples"):
		text += " of " + stats.Quantity(v.Int("tuples"), "tuple")
	case v.Has("calendar"):
		text += " of a " + v.Text("calendar")
	case v.Has("slide"):
		text += " of " + shortDuration(v.Duration("length")) + " every " + shortDuration(v.Duration("slide"))
	default:
		text += " of " + shortDuration(v.Duration("length"))
	}
	if by := v.Texts("by"); len(by) > 0 {
		text += " by " + strings.Join(by, ", ")
	}
	return text
}

func shortDuration(d time.Duration) string {
	return strings.Replace(strings.Replace(d.String(), "m0s", "m", 1), "h0m", "h", 1)
}

// Operators implements probe.Inspected.
func (b *bolt) Operators() []stats.Operator {
	o := b.probe.Report(stats.WindowOperator, b.about)
	o.Entries = uint64(b.Keys() + len(b.deferred.waiting))
	o.Corrections = b.policy.Corrections()
	if s := b.revised; s != nil {
		o.Entries += uint64(s.windows - s.kept*paneWindows)
	} else if s := b.lateSessions; s != nil {
		o.Entries += uint64(s.kept)
	}
	if open := b.windows.describeOpen(); open.Count > 0 {
		o.Windows = &open
	}
	return []stats.Operator{o}
}

// Operators implements probe.Inspected.
func (b *callBolt) Operators() []stats.Operator {
	o := b.common.probe.Report("", b.common.about)
	o.Entries = uint64(len(b.calls))
	return []stats.Operator{o}
}

// describeOpen implements windows. Among many groups, overlapping windows count once for each pane.
func (s *Sliding) describeOpen() stats.OpenWindows {
	end, _ := s.Next()
	open := stats.OpenWindows{Count: uint64(s.groupCount()), Closes: time.UnixMilli(end).UTC()}
	if s.length != s.slide && open.Count <= mostInspected && !s.spilled.used() {
		open.Count = s.countOverlapping()
	}
	for _, p := range s.open() {
		if p.restored {
			open.Rows = 0
			break
		}
		open.Rows += p.added
	}
	return open
}

// countOverlapping returns the number of open windows of all keys.
func (s *Sliding) countOverlapping() (count uint64) {
	counted := map[string]int64{} // the end of each key's last counted window
	for _, p := range s.open() {
		last := s.lastEnd(p.from)
		for _, key := range p.keys {
			after := max(p.from, s.closed)
			if end, known := counted[key]; known {
				after = max(after, end)
			}
			count += uint64(max(0, last-after+s.slide-1) / s.slide)
			counted[key] = last
		}
	}
	return count
}

// describeOpen implements windows. Among many sessions, the first may close later than it says.
func (s *Sessions) describeOpen() stats.OpenWindows {
	open := stats.OpenWindows{Count: uint64(len(s.ends))}
	first := s.firstEnd()
	if d := s.spilled; d != nil && d.used() {
		open.Count += uint64(d.only)
		first = min(first, d.earliest)
	} else if s.restored == 0 {
		open.Rows = s.held
	}
	open.Count -= uint64(s.kept)
	open.Closes = time.UnixMilli(first).UTC()
	return open
}

// firstEnd searches the heap, whose ends are lower bounds. Updating them would change the order of sessions that end together.
func (s *Sessions) firstEnd() int64 {
	first := int64(math.MaxInt64)
	for i, o := range s.ends[:min(len(s.ends), mostInspected)] {
		if len(s.ends) > mostInspected && 2*i+2 >= mostInspected {
			first = min(first, o.end) // it stands for the sessions below it
		} else if o.stage != kept {
			first = min(first, o.last+s.gap)
		}
	}
	return first
}

// describeOpen implements windows.
func (c *Counting) describeOpen() stats.OpenWindows {
	return stats.OpenWindows{Count: uint64(c.filling), Rows: uint64(c.fresh)}
}
