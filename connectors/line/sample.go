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
	Numbers []string            // columns that have numbers, though a few cells may have none. Those with a code such as 007 are text
	Decimal string              // the value that the option decimal needs for the numbers; "": they do not show it
}

// codeRows is in how many rows SampleCSV looks for codes, which are often rare. More would delay the start.
const codeRows = 100_000

// SampleCSV reads up to some rows of a table as components do that have none of CSVOptions. It leaves invalid rows out. name appears in errors.
func SampleCSV(name string, from io.Reader, rows int) (*Sample, error) {
	l := Limits{longest: 16 * bufferBytes, onLong: failLong, onBad: replaceBad, buffer: bufferBytes, count: func() {}, table: &columns{header: true, quotes: true}}
	t := newTable(NewSplitter(name, textfile.NewReader(from, l.encoding, true), l))
	s := &Sample{Cells: map[string][]string{}}
	err := eachRow(t, rows, s.add)
	if t.header == nil {
		return nil, cmp.Or(err, errors.New("it has no header"))
	}
	for _, c := range t.header.wanted {
		s.Columns = append(s.Columns, c.name)
	}
	decimal := s.decimal()
	s.Decimal = map[string]string{".": point, ",": comma}[decimal]
	var whole []string // the columns that may turn out to have codes
	for _, column := range s.Columns {
		cells := s.Cells[column]
		fractions := slices.ContainsFunc(cells, hasFraction)
		if !hasNumbers(cells, cmp.Or(decimal, ".")) || !fractions && slices.ContainsFunc(cells, isCode) {
			continue
		}
		if s.Numbers = append(s.Numbers, column); !fractions {
			whole = append(whole, column)
		}
	}
	if err == nil && len(whole) > 0 {
		_ = eachRow(t, codeRows-rows, func(row map[string]any) { // the spout reports what can't be read
			for _, column := range whole {
				if cell, _ := row[column].(string); isCode(cell) {
					s.Numbers = slices.DeleteFunc(s.Numbers, func(name string) bool { return name == column })
				}
			}
		})
	}
	return s, nil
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
		for _, cell := range s.Cells[column] {
			shown[shownDecimal(cell)]++
		}
		if shown[","] > shown["."] {
			sign = ","
		}
		if shown[sign] > 0 && hasNumbers(s.Cells[column], sign) {
			return sign
		}
	}
	return ""
}
