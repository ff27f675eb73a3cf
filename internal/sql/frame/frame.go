// Package frame reads the windows of OVER as they are written: their names and their frames. Its functions call syntax.Fail.
package frame

import (
	"cmp"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// Distance computes the offset of a bound: an integer, or for the unit RANGE a number or an interval.
type Distance func(unit string, offset *syntax.Expr) any

// Resolve returns the window of a call with the parts of the windows that it names, or nil. named has those of the clause WINDOW.
func Resolve(e *syntax.Expr, named map[string]*syntax.Window) *syntax.Window {
	if e.Over == nil {
		return nil
	}
	w := *e.Over
	for depth := 0; w.Name.Text != ""; depth++ {
		base := named[strings.ToLower(w.Name.Text)]
		switch {
		case base == nil:
			syntax.Fail(e.Over.At, "the clause WINDOW has no window %s", w.Name.Text)
		case depth == len(named):
			syntax.Fail(w.Name.At, "the window %s names itself", w.Name.Text)
		case w.Partition != nil, w.Order != nil && base.Order != nil, w.Frame != nil && base.Frame != nil:
			syntax.Fail(w.Name.At, "a window can only add an ORDER BY or a frame that %s lacks", w.Name.Text)
		}
		w.Name, w.Partition = base.Name, base.Partition
		if w.Order == nil {
			w.Order = base.Order
		}
		if w.Frame == nil {
			w.Frame = base.Frame
		}
	}
	return &w
}

// Of returns the frame of a window, or the default.
func Of(w *syntax.Window) syntax.Frame {
	if w.Frame == nil {
		return syntax.Frame{Unit: "RANGE", From: syntax.Bound{Side: -1}}
	}
	return *w.Frame
}

// Text returns a frame in a canonical spelling; "" for the default.
func Text(w *syntax.Window, distanceOf Distance) string {
	f := Of(w)
	if f == Of(&syntax.Window{}) {
		return ""
	}
	text := func(b syntax.Bound) string {
		side := []string{" PRECEDING", "CURRENT ROW", " FOLLOWING"}[b.Side+1]
		switch {
		case b.Side == 0:
			return side
		case b.Offset == nil:
			return "UNBOUNDED" + side
		}
		return value.Show(distanceOf(f.Unit, b.Offset)) + side
	}
	return f.Unit + " BETWEEN " + text(f.From) + " AND " + text(f.To)
}

// Preceding returns how far a frame reaches back, in rows or microseconds; -1: unbounded. ok is false if operator.Over has no such frame.
func Preceding(w *syntax.Window, distanceOf Distance) (n int64, ok bool) {
	f := Of(w)
	if f.Unit == "GROUPS" || f.From.Side >= 0 || f.To.Side != 0 {
		return 0, false
	}
	if f.From.Offset == nil {
		return -1, true
	}
	distance := distanceOf(f.Unit, f.From.Offset)
	if f.Unit == "ROWS" {
		return distance.(int64), true
	}
	interval, is := distance.(value.Interval)
	return interval.Micros, is && interval.Months == 0 && interval.Micros%value.Millisecond == 0
}

// RangeOffset returns an offset of a window's RANGE, or nil.
func RangeOffset(w *syntax.Window) *syntax.Expr {
	if f := Of(w); f.Unit == "RANGE" {
		return cmp.Or(f.From.Offset, f.To.Offset)
	}
	return nil
}
