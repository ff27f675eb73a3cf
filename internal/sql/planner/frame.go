package planner

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/analytic"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// overOf returns the window of a call with the parts of the windows that it names, or nil.
func (p *planner) overOf(e *syntax.Expr, s *scope) *syntax.Window {
	if e.Over == nil {
		return nil
	}
	w := *e.Over
	for depth := 0; w.Name.Text != ""; depth++ {
		base := s.windows[strings.ToLower(w.Name.Text)]
		switch {
		case base == nil:
			syntax.Fail(e.Over.At, "the clause WINDOW has no window %s", w.Name.Text)
		case depth == len(s.windows):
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

// frameOf returns the frame of a window, or the default.
func frameOf(w *syntax.Window) syntax.Frame {
	if w.Frame == nil {
		return syntax.Frame{Unit: "RANGE", From: syntax.Bound{Side: -1}}
	}
	return *w.Frame
}

// distance returns the offset of a bound: an integer, or for RANGE a number or an interval.
func (p *planner) distance(unit string, offset *syntax.Expr) any {
	letter := byte('i')
	if unit == "RANGE" {
		letter = 'v'
		if p.bind(offset, &scope{}).shape.Type.Kind.Numeric() {
			letter = 'n'
		}
	}
	v := p.constant(offset, letter, unit)
	interval, isInterval := v.(value.Interval)
	if min(interval.Months, interval.Micros) < 0 || !isInterval && value.Compare(v, int64(0)) < 0 {
		syntax.Fail(offset.At, "PRECEDING and FOLLOWING can't be negative")
	}
	return v
}

// frameText returns a frame in a canonical spelling; "" for the default.
func (p *planner) frameText(w *syntax.Window) string {
	f := frameOf(w)
	if f == frameOf(&syntax.Window{}) {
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
		return value.Show(p.distance(f.Unit, b.Offset)) + side
	}
	return f.Unit + " BETWEEN " + text(f.From) + " AND " + text(f.To)
}

func (p *planner) frameKey(w *syntax.Window) string {
	return fmt.Sprint(len(w.Partition), " ", p.frameText(w))
}

// preceding returns how far a frame reaches back, in rows or microseconds; -1: unbounded. ok is false if operator.Over has no such frame.
func (p *planner) preceding(w *syntax.Window) (n int64, ok bool) {
	f := frameOf(w)
	if f.Unit == "GROUPS" || f.From.Side >= 0 || f.To.Side != 0 {
		return 0, false
	}
	if f.From.Offset == nil {
		return -1, true
	}
	distance := p.distance(f.Unit, f.From.Offset)
	if f.Unit == "ROWS" {
		return distance.(int64), true
	}
	interval, is := distance.(value.Interval)
	return interval.Micros, is && interval.Months == 0 && interval.Micros%value.Millisecond == 0
}

// rangeOffset returns an offset of a window's RANGE, or nil.
func rangeOffset(w *syntax.Window) *syntax.Expr {
	if f := frameOf(w); f.Unit == "RANGE" {
		return cmp.Or(f.From.Offset, f.To.Offset)
	}
	return nil
}

// rangeOrder returns the term of ORDER BY as the number or time to which an offset is added.
func (p *planner) rangeOrder(offset *syntax.Expr, order []*term) *term {
	if len(order) != 1 {
		syntax.Fail(offset.At, "RANGE with an offset takes one column in ORDER BY: ROWS counts rows in any order")
	}
	_, isInterval := p.distance("RANGE", offset).(value.Interval)
	switch kind := order[0].shape.Type.Kind; {
	case isInterval && (kind.Temporal() || kind == value.IntervalKind), !isInterval && kind.Numeric():
		return order[0]
	case kind != value.Any:
		syntax.Fail(offset.At, "the offset of RANGE is a number for a number, and an INTERVAL for a date or timestamp, but %s is %s", order[0].text, order[0].shape.Type)
	case isInterval:
		return p.converted(order[0], 't', "RANGE")
	}
	return p.converted(order[0], 'n', "RANGE")
}

func (w *partitions) frame(of *syntax.Window) (frame analytic.Frame) {
	f := frameOf(of)
	bound := func(b syntax.Bound) analytic.Bound {
		switch {
		case b.Offset == nil && (b.Side != 0 || f.Unit != "ROWS" && len(w.order) == 0):
			return analytic.Bound{}
		case b.Offset != nil && f.Unit == "RANGE":
			distance := w.distance(f.Unit, b.Offset)
			interval, _ := distance.(value.Interval)
			frame.Uneven = frame.Uneven || interval.Months != 0 && w.order[0].typ.Kind == value.TimestampKind
			return w.rangeBound(w.literal(b.Offset.At, distance), b.Side)
		}
		counted := analytic.Bound{Unit: analytic.Groups}
		if f.Unit == "ROWS" {
			counted.Unit = analytic.Rows
		}
		if b.Offset != nil {
			counted.Offset = b.Side * w.count(b.Offset, f.Unit)
		}
		return counted
	}
	frame.From = bound(f.From)
	frame.To = bound(f.To)
	return frame
}

func (w *partitions) rangeBound(distance *term, side int) analytic.Bound {
	by, op := w.directions[0], "+"
	if side < 0 != by.Descending {
		op = "-"
	}
	column := w.place(w.apply(distance.at, op, w.reference(distance.at, w.order[0]), distance))
	return analytic.Bound{Unit: analytic.Range, Order: func(row value.Row) string {
		return string(value.AppendSortKey(make([]byte, 0, 32), row[column], by.Descending, by.NullsFirst))
	}}
}
