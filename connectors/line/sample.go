package line

import (
	"cmp"
	"errors"
	"io"
	"slices"

	"github.com/gstorm/gstorm/internal/sys/textfile"
)

// Sample is what the first rows of a table in CSV say about its columns.
type Sample struct {
	Columns []string            // their names, in order
	Cells   map[string][]string // by column, without the empty ones
	Later   map[string][]string // the first cells of the columns that are empty in those rows, as far as they were found
	Numbers []string            // columns that have numbers, though a few cells may have none. Those with a code such as 007 are text
	Decimal string              // the value that the option decimal needs for the numbers; "": they do not show it
}

// codeRows is in how many rows SampleCSV looks for codes, which are often rare, and for the cells of columns that begin empty. More would delay the start.
const codeRows = 100_000

// SampleCSV reads up to some rows of a table as components do that have none of CSVOptions. It leaves invalid rows out. name appears in errors.
func SampleCSV(name string, from io.Reader, rows int) (*Sample, error) {
	l := Limits{longest: 16 * bufferBytes, onLong: rejectLong, onBad: replaceBad, buffer: bufferBytes, count: func() {}, table: &columns{header: true, quotes: true}}
	t := newTable(NewSplitter(name, textfile.NewReader(from, l.encoding, true), l))
	s := &Sample{Cells: map[string][]string{}, Later: map[string][]string{}}
	err := eachRow(t, rows, s.add)
	if t.header == nil {
		if t.failed && len(t.row) > 0 { // the header is too long
			err = t.row[0].Err
		}
		return nil, cmp.Or(err, errors.New("it has no header"))
	}
	for _, c := range t.header.wanted {
		s.Columns = append(s.Columns, c.name)
	}
	s.findNumbers()
	// The columns whose type later rows can change.
	open := slices.DeleteFunc(slices.Clone(s.Columns), func(column string) bool {
		return s.Cells[column] != nil && (!slices.Contains(s.Numbers, column) || slices.ContainsFunc(s.Cells[column], hasFraction))
	})
	if err != nil || len(open) == 0 {
		return s, nil
	}
	coded := map[string]bool{}
	_ = eachRow(t, codeRows-rows, func(row map[string]any) { // the spout reports what can't be read
		for _, column := range open {
			cell, _ := row[column].(string)
			if isCode(cell) {
				coded[column] = true
			}
			if cell != "" && s.Cells[column] == nil && len(s.Later[column]) < rows {
				s.Later[column] = append(s.Later[column], cell)
			}
		}
	})
	s.findNumbers()
	s.Numbers = slices.DeleteFunc(s.Numbers, func(column string) bool { return coded[column] && !slices.ContainsFunc(s.Values(column), hasFraction) })
	return s, nil
}

// Values returns the first cells of a column that are not empty.
func (s *Sample) Values(column string) []string {
	if cells := s.Cells[column]; cells != nil {
		return cells
	}
	return s.Later[column]
}

// findNumbers sets Numbers and Decimal. A sign that is known stays.
func (s *Sample) findNumbers() {
	s.Decimal = cmp.Or(s.Decimal, map[string]string{".": point, ",": comma}[s.decimal()])
	sign := "."
	if s.Decimal == comma {
		sign = ","
	}
	s.Numbers = nil
	for _, column := range s.Columns {
		cells := s.Values(column)
		if hasNumbers(cells, sign) && (slices.ContainsFunc(cells, hasFraction) || !slices.ContainsFunc(cells, isCode)) {
			s.Numbers = append(s.Numbers, column)
		}
	}
}

// eachRow calls f with the valid ones among the next rows. At the end of the table it returns io.EOF, if it has a header.
func eachRow(t *table, rows int, f func(row map[string]any)) error {
	for range rows {
		row, err := t.Next()
		more := true
		if errors.Is(err, io.EOF) {
			row, more, err = t.Rest()
		}
		switch {
		case err == nil && !more && t.header != nil:
			return io.EOF
		case err != nil || !more:
			return err
		case row.Err == nil:
			f(row.Values[0].(map[string]any))
		}
	}
	return nil
}

func (s *Sample) add(row map[string]any) {
	for column, cell := range row {
		if text, _ := cell.(string); text != "" {
			s.Cells[column] = append(s.Cells[column], text)
		}
	}
}

// decimal returns the decimal sign that the first column of numbers with one shows in most of its cells, or "".
func (s *Sample) decimal() string {
	for _, column := range s.Columns {
		shown, sign := map[string]int{}, "."
		for _, cell := range s.Values(column) {
			shown[shownDecimal(cell)]++
		}
		if shown[","] > shown["."] {
			sign = ","
		}
		if shown[sign] > 0 && hasNumbers(s.Values(column), sign) {
			return sign
		}
	}
	return ""
}
