package multilang

import (
	"bytes"
	"slices"
)

// A column has the values of several tuples with one field each: [anchors, 1, [value, ...]] (FeatureColumns). Interpreters check and write
// one flat list faster than a list for each tuple.

// columnMark is between the anchors and a column.
var columnMark = []byte("1,[")

// beginsColumn reports whether the scanner is at the mark of a column.
func beginsColumn(s *scanner) bool { return bytes.HasPrefix(s.buf[s.pos:], columnMark) }

// column scans a column with its mark. It writes each value as a tuple to batch.expanded.
func (b *batch) column(s *scanner) bool {
	s.pos += len(columnMark) - len("[")
	if len(b.expanded) == 0 {
		b.expanded = slices.Grow(b.expanded, 2*len(s.buf))
	}
	return s.elements(func() bool {
		if b.plainTexts(s) {
			return true
		}
		p, ok := s.part()
		if p.text == nil {
			p.text = []byte("null")
		}
		if p.bad != nil {
			p.bad.Field, p.bad.Path = 0, "[0]"+p.bad.Path
		}
		p.text, p.arity = slices.Concat([]byte("["), p.text, []byte("]")), 1
		b.other(p)
		return ok
	})
}

// plainTexts scans successive strings without escapes in a column. It returns false if the next value is none.
func (b *batch) plainTexts(s *scanner) (found bool) {
	for from := s.pos; ; from = s.pos + 1 {
		to := plainTextEnd(s.buf, from)
		if to == 0 {
			return found
		}
		start := len(b.expanded)
		b.expanded = append(append(append(b.expanded, '['), s.buf[from:to]...), "],"...)
		b.add(row{from: start, to: len(b.expanded) - len(","), arity: 1, other: inExpanded})
		s.pos, found = to, true
		if to == len(s.buf) || s.buf[to] != ',' {
			return true
		}
	}
}

// textOf returns the memory in which a plain row has its values.
func (d *decoder) textOf(r *row) []byte {
	if r.other == inExpanded {
		return d.batch.expanded
	}
	return d.scan.buf
}
