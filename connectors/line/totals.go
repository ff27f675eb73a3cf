package line

import (
	"encoding/json"
	"math"
	"slices"
	"strings"
	"unicode"
)

// totalLabels are what spreadsheets and people write at the beginning of a row of totals, in lower case.
var totalLabels = []string{"total", "totals", "grand total", "sum", "summe", "gesamt", "gesamtergebnis", "totale", "totaal", "total général"}

// totals recognises the row of totals below a table, which would double every sum. The zero value is ready.
type totals struct {
	rows int
	sums []float64 // by the position in header.wanted
	// incomplete is set if a malformed row is not in the sums.
	incomplete bool
}

// add adds the values of a row of data.
func (t *totals) add(values []any, wanted []column) {
	sums := t.count(len(values))
	for i, v := range values {
		if n, ok := floatOf(v); ok {
			sums[i] += n
		} else if c := &wanted[i]; c.numeric && c.convert == nil {
			n := roughNumber(v.(string))
			sums[i] += n
			t.incomplete = t.incomplete || n == 0 && hasAmount(v.(string))
		}
	}
}

// count counts a row with so many values, and returns the sums to which the caller adds them.
func (t *totals) count(width int) []float64 {
	t.rows++
	if t.sums == nil {
		t.sums = make([]float64, width)
	}
	return t.sums
}

// match reports whether a row begins with a label of totals, and has the sum of the rows above it in a column of numbers. One of the two is
// not enough: Total can be the name of a company. A row that lacks a label has to be bare, and to have the very sum.
func (t *totals) match(row []string, wanted []column) bool {
	first := slices.IndexFunc(row, func(cell string) bool { return cell != "" })
	if t.rows < 2 || first < 0 {
		return false
	}
	if hasLabel := isTotalLabel(row[first]); !hasLabel && (t.incomplete || !isBare(row)) {
		return false
	}
	for i, c := range wanted {
		if !c.numeric || c.at >= len(row) {
			continue
		}
		n := roughNumber(row[c.at])
		if c.convert != nil {
			value, _ := c.convert(row[c.at]) // an invalid cell is no sum, and is reported with its row
			n, _ = floatOf(value)
		}
		if n != 0 && t.isSum(n, t.sums[i]) {
			return true
		}
	}
	return false
}

// isBare reports whether a row has only numbers, and lacks its first cell and another one, as the sums that a spreadsheet adds below columns do.
func isBare(row []string) bool {
	if row[0] != "" {
		return false
	}
	empty := 0
	for _, cell := range row {
		if strings.ContainsFunc(cell, unicode.IsLetter) {
			return false
		}
		if cell == "" {
			empty++
		}
	}
	return empty >= 2
}

// isSum reports whether a number can be the total of the rows so far, of which those that could be read have a sum.
func (t *totals) isSum(n, sum float64) bool {
	const halfCent, mostShare = 0.005, 0.01
	rounding := min(halfCent*float64(t.rows+1), mostShare*math.Abs(n)) // a spreadsheet adds the numbers before it rounds them
	if math.Abs(n-sum) <= max(rounding, 1e-9*math.Abs(n)) {
		return true
	}
	return t.incomplete && math.Abs(n) > math.Abs(sum)
}

// hasAmount reports whether a cell that could not be read may count in a total, as $10.00 does.
func hasAmount(cell string) bool { return strings.ContainsAny(cell, "123456789") }

func isTotalLabel(cell string) bool {
	if cell == "" || cell[0] <= '9' { // as IDs and dates are
		return false
	}
	cell = strings.TrimSuffix(cell, ":")
	return slices.ContainsFunc(totalLabels, func(label string) bool { return len(cell) == len(label) && strings.EqualFold(cell, label) })
}

// MayBeTotal reports whether a line is a row of a table that begins like a row of totals. Only all rows above it tell whether it is one.
func (l Limits) MayBeTotal(text string) bool {
	if l.table == nil {
		return false
	}
	if mayBeBare := strings.IndexAny(text, "\t,;|") == 0 && !strings.ContainsFunc(text, unicode.IsLetter); mayBeBare {
		return true
	}
	text = strings.TrimLeft(text, "\" \t,;|")
	if end := strings.IndexFunc(text, func(r rune) bool { return !unicode.IsLetter(r) && r != ' ' }); end >= 0 {
		text = text[:end]
	}
	return isTotalLabel(strings.TrimSpace(text))
}

func floatOf(value any) (float64, bool) {
	number, ok := value.(json.Number)
	if !ok {
		return 0, false
	}
	n, err := number.Float64()
	return n, err == nil
}
