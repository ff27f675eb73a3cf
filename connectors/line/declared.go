package line

import (
	"io"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/model/typed"
	"github.com/gstorm/gstorm/internal/sys/textfile"
	"github.com/gstorm/gstorm/internal/value/badrecord"
)

// Cells of columns that a flow or a query declares as numbers stay text, which their consumers convert. Only a table whose numbers have
// commas converts them itself. Each table decides that alone, because a folder can have uploads from several countries.

// decimalRows is in how many rows the decimal sign is searched for.
const decimalRows = 100

// declaredNumbers returns the fields that are declared as numbers.
func declaredNumbers(v catalog.Values) []string {
	types := typed.InOption(v[gstorm.TypesOption])
	return slices.DeleteFunc(slices.Clone(v.Texts("fields")), func(field string) bool {
		t, err := typed.Parse(types[field])
		isTyped := err == nil && t.Kind.Numeric()
		return !isTyped && !slices.Contains(v.Texts("declared_numbers"), field)
	})
}

// InferredNumbers returns the fields of CSV that are text in some tables, and numbers in those with decimal commas.
func InferredNumbers(v catalog.Values) []string {
	if v.Has("decimal") {
		return nil
	}
	return slices.DeleteFunc(declaredNumbers(v), func(field string) bool { return slices.Contains(v.Texts("numbers"), field) })
}

// InfersDecimal reports whether ForTable can make a difference.
func (l Limits) InfersDecimal() bool {
	return l.table != nil && len(l.table.declared) > 0 && !l.table.options.Has("decimal")
}

// ForTable returns the limits with the decimal sign that the first rows of a table show in any column, and whether their numbers have commas.
// If they show no sign, that of an earlier call stays, provided that its table had the same separator.
func (l Limits) ForTable(from io.Reader) (_ Limits, commas bool) {
	if !l.InfersDecimal() {
		return l, false
	}
	s, separator := l.firstCells(from)
	l, commas = l.forSample(s, separator)
	if l.doubtful = ""; separator == ";" && l.table.inferredFor == "" {
		l.doubtful = s.ambiguousCell()
	}
	return l, commas
}

// DecimalDoubt returns a warning if ForTable has found numbers such as 1.200 and no decimal sign, in a table whose semicolons suggest
// decimal commas; otherwise "".
func (l Limits) DecimalDoubt() string {
	if l.doubtful == "" {
		return ""
	}
	return "a table has the number " + l.doubtful + " and shows no decimal sign, so a point counts as one, and a comma is invalid: set the option decimal to comma or point"
}

// ambiguousCell returns a cell such as 1.200 if the sample shows no decimal sign; otherwise "".
func (s *Sample) ambiguousCell() string {
	for _, column := range s.Columns {
		if i := slices.IndexFunc(s.Cells[column], ambiguousNumber.MatchString); i >= 0 {
			probe := Sample{Columns: s.Columns, Cells: s.Cells}
			if probe.findNumbers(); probe.Decimal == "" {
				return s.Cells[column][i]
			}
		}
	}
	return ""
}

// forSample is ForTable for the first cells of a table.
func (l Limits) forSample(s *Sample, separator string) (_ Limits, commas bool) {
	hasComma := func(column string) bool {
		return slices.ContainsFunc(s.Cells[column], func(cell string) bool { return strings.Contains(cell, ",") || strings.Count(cell, ".") == 2 })
	}
	if l.table.inferredFor == "" && !slices.ContainsFunc(s.Columns, hasComma) { // as most tables
		return l, false
	}
	if s.findNumbers(); s.Decimal == "" && separator == l.table.inferredFor {
		return l, false
	}
	given := l.table.options
	v := maps.Clone(given)
	commas = s.Decimal == comma || s.Decimal != "" && slices.ContainsFunc(s.Numbers, hasComma)
	if commas {
		v["decimal"] = s.Decimal
	}
	l, _ = l.OfCSV(v) // the other options were valid
	if l.table.options = given; commas {
		l.table.inferredFor = separator
	}
	return l, commas
}

// MostSampled is in how many files the usual decimal sign is searched for.
const MostSampled = 100

// ambiguousNumber matches a number whose sign can be that of decimals or of thousands.
var ambiguousNumber = regexp.MustCompile(`^\D*\d{1,3}[.,]\d{3}\D*$`)

// IsAmbiguous reports whether the first rows of a table have a number such as 1.200, and show no decimal sign. InfersDecimal must hold.
func (l Limits) IsAmbiguous(from io.Reader) bool {
	s, _ := l.firstCells(from)
	return s.ambiguousCell() != ""
}

// ForRecord is ForTable for the row of a dead letter.
func (l Limits) ForRecord(r badrecord.Record) Limits {
	l, _ = l.ForTable(strings.NewReader(r.Header + "\n" + r.Data))
	return l
}

// firstCells returns the cells of a table's first rows, by the numbers of their columns.
func (l Limits) firstCells(from io.Reader) (_ *Sample, separator string) {
	l.count = func() {} // the rows are read again
	t := newTable(NewSplitter("", textfile.NewReader(from, l.encoding, true), l.Small()))
	s := &Sample{Cells: map[string][]string{}}
	for range decimalRows {
		row, more, err := t.Rest()
		if err != nil || !more {
			break
		}
		c := cells{separator: t.cells.separator, quotes: t.cells.quotes}
		if t.header == nil || c.divide(row.Text) != nil || len(c.found) < t.header.width {
			continue
		}
		for i, cell := range c.found[:t.header.width] {
			if i == len(s.Columns) {
				s.Columns = append(s.Columns, strconv.Itoa(i))
			}
			if cell != "" {
				s.Cells[s.Columns[i]] = append(s.Cells[s.Columns[i]], cell)
			}
		}
	}
	return s, t.cells.separator
}

// roughNumber returns about the value of a cell such as -12.5, and 0 for other cells. It is for totals, and several times as fast as strconv.
func roughNumber(cell string) float64 {
	digits, negative := strings.CutPrefix(cell, "-")
	var n, scale int64
	if len(digits) > 18 {
		f, _ := strconv.ParseFloat(cell, 64)
		return f
	}
	for i := range len(digits) {
		switch c := digits[i]; {
		case c-'0' <= 9:
			n, scale = 10*n+int64(c-'0'), 10*scale
		case c == '.' && scale == 0:
			scale = 1
		default:
			return 0
		}
	}
	if negative {
		n = -n
	}
	return float64(n) / float64(max(scale, 1))
}
