package line

import (
	"cmp"
	"errors"
	"io"
	"regexp"
	"slices"

	"github.com/gstorm/gstorm/internal/sys/textfile"
)

// Sample is what the first rows of a table in CSV say about its columns.
type Sample struct {
	Columns []string            // their names, in order
	Cells   map[string][]string // by column, without the empty ones
	Numbers []string            // columns that have only numbers. Codes such as 007 are text
	Decimal string              // the value that the option decimal needs for the numbers; "": they do not show it
}

// SampleCSV reads up to some rows of a table as components do that have none of CSVOptions. It leaves invalid rows out. name appears in errors.
func SampleCSV(name string, from io.Reader, rows int) (*Sample, error) {
	l := Limits{longest: 16 * bufferBytes, onLong: failLong, onBad: replaceBad, buffer: bufferBytes, count: func() {}, table: &columns{header: true, quotes: true}}
	t := newTable(NewSplitter(name, textfile.NewReader(from, l.encoding, true), l))
	s := &Sample{Cells: map[string][]string{}}
	var err error
	for range rows {
		row, failed := t.Next()
		more := true
		if errors.Is(failed, io.EOF) {
			row, more, failed = t.Rest()
		}
		if err = failed; err != nil || !more {
			break
		}
		if row.Err == nil {
			s.add(row.Values[0].(map[string]any))
		}
	}
	if t.header == nil {
		return nil, cmp.Or(err, errors.New("it has no header"))
	}
	for _, c := range t.header.wanted {
		s.Columns = append(s.Columns, c.name)
		s.Decimal = cmp.Or(s.Decimal, shownDecimal(s.Cells[c.name]))
	}
	for _, column := range s.Columns {
		if cells := s.Cells[column]; len(cells) > 0 && !slices.ContainsFunc(cells, s.isText) {
			s.Numbers = append(s.Numbers, column)
		}
	}
	return s, nil
}

func (s *Sample) add(row map[string]any) {
	for column, cell := range row {
		if text, _ := cell.(string); text != "" {
			s.Cells[column] = append(s.Cells[column], text)
		}
	}
}

// numeral matches numbers without signs between thousands.
var numeral = regexp.MustCompile(`^-?((?:0|[1-9][0-9]*)?(?:([.,])[0-9]+)?)(?:[eE][-+]?[0-9]+)?$`)

// digitsOf returns the digits of a number, and the decimal sign among them. There are no digits if the cell is no number.
func digitsOf(cell string) (digits, sign string) {
	if m := numeral.FindStringSubmatch(cell); m != nil {
		return m[1], m[2]
	}
	return "", ""
}

// shownDecimal returns the value of the option decimal that some numbers show, or "" if they do not, or are not all numbers.
func shownDecimal(cells []string) (shown string) {
	for _, cell := range cells {
		digits, sign := digitsOf(cell)
		switch {
		case digits == "":
			return ""
		case sign == "" || decimalSign(digits) == "":
		case sign == ",":
			shown = comma
		default:
			shown = point
		}
	}
	return shown
}

// isText reports whether a cell is no number with the decimal sign of the table.
func (s *Sample) isText(cell string) bool {
	digits, sign := digitsOf(cell)
	return digits == "" || sign != "" && (sign == ",") != (s.Decimal == comma)
}
