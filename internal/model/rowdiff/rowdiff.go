// Package rowdiff counts how the rows of a table differ from those that it should have. It is pure.
package rowdiff

import (
	"cmp"
	"hash/maphash"
	"maps"
	"math"
	"math/big"
	"slices"
	"strconv"
)

const (
	// mostExamples is how many differences a Set keeps whole. Exclude may remove most of them.
	mostExamples = 1000
	// shownExamples is how many examples of each kind a Table has.
	shownExamples = 3
	// tolerance is by which share two floats may differ, because the last digits of a sum depend on the order of its rows.
	tolerance = 1e-9
)

// Kind is how a row differs.
type Kind string

// The kinds.
const (
	Missing   Kind = "missing"   // the table lacks it
	Extra     Kind = "extra"     // only the table has it
	Different Kind = "different" // the table has other values under its key
)

// Row has the values of a row as texts; nil is null.
type Row []*string

// Form says how the texts of a column are compared.
type Form int

// The forms.
const (
	Text  Form = iota
	Exact      // numbers, in which 1.5 equals 1.50
	Float      // numbers within the tolerance
)

// Column is a column that is compared.
type Column struct {
	Name  string
	Form  Form
	IsKey bool
}

// Example is one row that differs. It has its key, and the other columns that differ.
type Example struct {
	Kind Kind               `json:"kind"`
	Key  map[string]*string `json:"key"`
	Has  map[string]*string `json:"has,omitempty"`
	Want map[string]*string `json:"want,omitempty"`
}

// Table is the result for one table.
type Table struct {
	Name string `json:"name"`
	// Rows is how many it should have.
	Rows      int64 `json:"rows"`
	Missing   int64 `json:"missing"`
	Extra     int64 `json:"extra"`
	Different int64 `json:"different"`
	// Changed is how many others differ, but were written during the comparison, and are not known to have been right before.
	Changed int64 `json:"changed"`
	// Open is how many rows it has of windows that are still open. The end of an earlier run has written them, and they are not compared.
	Open     int64     `json:"open,omitempty"`
	Examples []Example `json:"examples,omitempty"`
	// Earlier is how many rows before the range are missing or different, of those that Scope.IsWhole takes. FirstEarlier is their lowest text in Scope.Column.
	Earlier      int64  `json:"earlier,omitempty"`
	FirstEarlier string `json:"-"`
	// HasOlderRows says that it has rows before the earliest time of the result, also if these are before the range.
	HasOlderRows bool `json:"-"`
	// Spans has for each column the span of its texts among the rows that differ, and ExtraSpans among the extra ones.
	Spans, ExtraSpans map[string]Span `json:"-"`
}

// Span has the first and the last of some texts, in the order of bytes.
type Span struct{ Lowest, Highest string }

// Differs reports whether a row is missing, extra or different.
func (t *Table) Differs() bool { return t.Missing+t.Extra+t.Different > 0 }

// Scope says which rows are not compared, by the text of a column. Each function may be nil.
type Scope struct {
	Column string
	// IsOpen reports whether an extra row counts for Table.Open.
	IsOpen func(text string) bool
	// IsEarlier reports whether a row is before the range. A key is left out if all its rows are. A row without a text is not.
	IsEarlier func(text string) bool
	// IsWhole reports whether the history has all input of a row before the range.
	IsWhole func(text string) bool
}

// Set has the differences of one table. It needs about 50 bytes for each.
type Set struct {
	// Rows is Table.Rows.
	Rows int64
	Scope

	open         int64
	earlier      int64
	firstEarlier string
	name         string
	columns      []Column
	seed         maphash.Seed
	found        map[uint64]counts // by the hash of the key
	examples     map[uint64]Example
	shown        map[Kind]int
	changed      int64

	spans, extraSpans map[string]Span // see Table.Spans
}

type counts struct {
	missing, extra, different int32
	isConfirmed               bool
}

// NewSet returns the set of a table. If none of its columns is of the key, all are.
func NewSet(name string, columns []Column) *Set {
	s := &Set{name: name, columns: slices.Clone(columns), seed: maphash.MakeSeed(), found: map[uint64]counts{}, examples: map[uint64]Example{}, shown: map[Kind]int{}}
	s.spans, s.extraSpans = map[string]Span{}, map[string]Span{}
	if !slices.ContainsFunc(columns, func(c Column) bool { return c.IsKey }) {
		for i := range s.columns {
			s.columns[i].IsKey = true
		}
	}
	return s
}

// Add takes the row that the table should have under a key, and the one that it has. Either may be nil. It keeps their texts.
func (s *Set) Add(want, has Row) {
	row, example := want, Example{Kind: Different}
	if s.IsEarlier != nil && s.isBeforeRange(want) && s.isBeforeRange(has) {
		s.addEarlier(want, has)
		return
	}
	if text := s.scopeText(has); want == nil && text != nil && s.IsOpen != nil && s.IsOpen(*text) {
		s.open++
		return
	}
	if want == nil {
		row, example.Kind = has, Extra
		s.widen(s.extraSpans, has)
	} else if has == nil {
		example.Kind = Missing
	}
	differs := func(i int) bool { return example.Kind != Different || !s.columns[i].Form.equal(want[i], has[i]) }
	hasOtherValues := example.Kind != Different
	for i := range s.columns {
		hasOtherValues = hasOtherValues || differs(i)
	}
	if !hasOtherValues {
		return
	}
	s.widen(s.spans, want)
	s.widen(s.spans, has)
	id := s.idOf(row)
	n := s.found[id]
	*map[Kind]*int32{Missing: &n.missing, Extra: &n.extra, Different: &n.different}[example.Kind]++
	if s.found[id] = n; s.shown[example.Kind] >= mostExamples {
		return
	}
	example.Key = s.named(row, func(i int) bool { return s.columns[i].IsKey })
	isShown := func(i int) bool { return differs(i) && (!s.columns[i].IsKey || example.Kind == Different) }
	example.Want, example.Has = s.named(want, isShown), s.named(has, isShown)
	s.shown[example.Kind]++
	s.examples[id] = example
}

// addEarlier is Add for rows before the range.
func (s *Set) addEarlier(want, has Row) {
	if want == nil || s.IsWhole == nil || !s.IsWhole(*s.scopeText(want)) {
		return
	}
	differs := has == nil
	for i := range s.columns {
		differs = differs || !s.columns[i].Form.equal(want[i], has[i])
	}
	if !differs {
		return
	}
	if text := *s.scopeText(want); s.earlier == 0 || text < s.firstEarlier {
		s.firstEarlier = text
	}
	s.earlier++
}

// scopeText returns the text of a row in Scope.Column; nil: it has none, or the row is nil.
func (s *Set) scopeText(row Row) *string {
	if i := slices.IndexFunc(s.columns, func(c Column) bool { return c.Name == s.Column }); i >= 0 && row != nil {
		return row[i]
	}
	return nil
}

func (s *Set) isBeforeRange(row Row) bool {
	text := s.scopeText(row)
	return row == nil || text != nil && s.IsEarlier(*text)
}

// widen adds the texts of a row, which may be nil, to some spans.
func (s *Set) widen(spans map[string]Span, row Row) {
	for i, text := range row {
		if text == nil {
			continue
		}
		name := s.columns[i].Name
		span, has := spans[name]
		if !has {
			span.Lowest = *text
		}
		spans[name] = Span{min(span.Lowest, *text), max(span.Highest, *text)}
	}
}

func (s *Set) named(row Row, isShown func(column int) bool) map[string]*string {
	values := map[string]*string{}
	for i := range row {
		if isShown(i) {
			values[s.columns[i].Name] = row[i]
		}
	}
	return values
}

func (s *Set) idOf(row Row) uint64 {
	var h maphash.Hash
	h.SetSeed(s.seed)
	for i, c := range s.columns {
		if c.IsKey && row[i] != nil {
			maphash.WriteComparable(&h, *row[i])
		}
		maphash.WriteComparable(&h, c.IsKey && row[i] == nil)
	}
	return h.Sum64()
}

// IsEmpty reports whether no row differs.
func (s *Set) IsEmpty() bool { return len(s.found) == 0 }

// Confirm takes the row that the table should have under a key, and one that the job has written before the comparison. If they are equal,
// a later Exclude takes the row for compared.
func (s *Set) Confirm(want, had Row) {
	for i, c := range s.columns {
		if !c.Form.equal(want[i], had[i]) {
			return
		}
	}
	if n, differs := s.found[s.idOf(want)]; differs {
		n.isConfirmed = true
		s.found[s.idOf(want)] = n
	}
}

// Exclude says that the job has written the key of a row during the comparison. Only the columns of the key are read.
func (s *Set) Exclude(row Row) {
	id := s.idOf(row)
	if n, differs := s.found[id]; differs {
		if !n.isConfirmed {
			s.changed++
		}
		delete(s.found, id)
		delete(s.examples, id)
	}
}

// Table returns the result.
func (s *Set) Table() Table {
	t := Table{Name: s.name, Rows: s.Rows, Changed: s.changed, Open: s.open, Spans: s.spans, ExtraSpans: s.extraSpans}
	t.Earlier, t.FirstEarlier = s.earlier, s.firstEarlier
	for _, n := range s.found {
		t.Missing, t.Extra, t.Different = t.Missing+int64(n.missing), t.Extra+int64(n.extra), t.Different+int64(n.different)
	}
	shown := map[Kind]int{}
	for _, e := range slices.SortedFunc(maps.Values(s.examples), s.order) {
		if shown[e.Kind]++; shown[e.Kind] <= shownExamples {
			t.Examples = append(t.Examples, e)
		}
	}
	return t
}

// order sorts examples by their kinds and keys. Shorter texts come first, as numbers do.
func (s *Set) order(a, b Example) int {
	order := cmp.Compare(b.Kind, a.Kind)
	for _, c := range s.columns {
		x, y := *cmp.Or(a.Key[c.Name], new("")), *cmp.Or(b.Key[c.Name], new(""))
		order = cmp.Or(order, cmp.Compare(len(x), len(y)), cmp.Compare(x, y))
	}
	return order
}

func (f Form) equal(a, b *string) bool {
	if a == nil || b == nil {
		return a == b
	}
	if *a == *b || f == Text {
		return *a == *b
	}
	x, errA := strconv.ParseFloat(*a, 64)
	y, errB := strconv.ParseFloat(*b, 64)
	switch {
	case errA != nil || errB != nil:
		return false
	case f == Float && (x != math.Trunc(x) || y != math.Trunc(y) || math.Abs(x) > 1<<63):
		return math.Abs(x-y) <= tolerance*max(1, math.Abs(x), math.Abs(y))
	}
	exactA, isA := new(big.Rat).SetString(*a)
	exactB, isB := new(big.Rat).SetString(*b)
	return isA && isB && exactA.Cmp(exactB) == 0
}
