package line

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
)

// mostLines is how many lines a row can have. It limits what is read in vain if a quote is never closed.
const mostLines = 10_000

// table is the Cutter for tables in CSV. It makes rows of the lines of a Splitter. A row has several lines if it has line breaks
// within quotes. If the quotes are never closed, only the first line is invalid, and the lines after it are read again.
type table struct {
	packer
	lines  *Splitter
	search search
	header *header // nil: not found yet
	failed bool    // there is no header, so the rest can't be read

	ahead  []Line          // lines to read before those of the Splitter, the last one first
	row    []Line          // the lines of the current row
	text   strings.Builder // their text, if there are several
	cells  cells           // the cells of the current row
	passed int64           // size of all lines that were added to rows
}

func newTable(lines *Splitter) *table {
	t := &table{lines: lines, search: search{columns: lines.table, separators: separators}}
	t.newParser, t.chunkSize = t.newCellParser, lines.chunk
	if given := lines.table.separator; given != "" {
		t.search.separators = []string{given}
	}
	return t
}

// Next implements Cutter.
func (t *table) Next() (Line, error) {
	for !t.failed {
		l, err := t.line()
		if err != nil {
			if errors.Is(err, io.EOF) && t.swallowsRows() {
				row, _ := t.torn(errOpen)
				return row, nil
			}
			return Line{}, err
		}
		if row, ok := t.add(l); ok {
			return row, nil
		}
	}
	return Line{}, io.EOF
}

// swallowsRows reports whether all lines after an open quote look like rows. A file that is followed would otherwise stall until it has mostLines more.
func (t *table) swallowsRows() bool {
	const fewestRows, fewestColumns = 2, 3 // less would be no sign
	if len(t.row) <= fewestRows || t.header == nil || t.header.width < fewestColumns {
		return false
	}
	return !slices.ContainsFunc(t.row[1:], func(l Line) bool { return strings.Count(l.Text, t.header.separator) != t.header.width-1 })
}

func (t *table) line() (Line, error) {
	if len(t.ahead) == 0 {
		t.Wait()
		return t.lines.Next()
	}
	last := len(t.ahead) - 1
	l := t.ahead[last]
	t.ahead = t.ahead[:last]
	return l, nil
}

// Rest implements Cutter.
func (t *table) Rest() (l Line, ok bool, err error) {
	for !t.failed {
		l, err = t.Next()
		if !errors.Is(err, io.EOF) {
			return l, err == nil, err
		}
		l, ok, err = t.lines.Rest()
		switch {
		case err != nil:
			return Line{}, false, err
		case ok:
			t.ahead = append(t.ahead, l)
		case len(t.row) > 0:
			if l, ok = t.torn(errOpen); ok {
				return l, true, nil
			}
		case t.header == nil && t.search.closest.Err != nil:
			return t.fail(t.search.closest), true, nil
		default:
			return Line{}, false, nil
		}
	}
	return Line{}, false, nil
}

// WrongHeader returns a row that lacks some of the fields, but seems to be the header of rows, or data. It is for a text that never
// ends, so that Rest can't report it. The search for the header continues.
func (t *table) WrongHeader() (row Line, found bool) {
	s := &t.search
	if t.header != nil || t.failed || s.closest.Err == nil {
		return Line{}, false
	}
	row = s.closest
	row.Err = &tableError{row.Err}
	hasRows, isWide := s.latest > s.closest.Number, s.width >= len(s.fields)
	mayBeData := isWide && s.width > 1 && s.matched == 0
	return row, hasRows && (s.matched > 0 || isWide) || mayBeData
}

// Consumed implements Cutter.
func (t *table) Consumed() int64 { return t.lines.Consumed() }

// add adds a line to the current row. When the row is complete, add returns it; ok is false if there is nothing to return.
func (t *table) add(l Line) (row Line, ok bool) {
	t.row = append(t.row, l)
	t.passed += int64(len(l.Text))
	row = t.row[0]
	if l.Err != nil && errors.Is(l.Err, ErrLong) {
		return t.long()
	}
	if len(t.row) > 1 {
		t.text.WriteString("\n" + l.Text)
		if strings.Count(l.Text, `"`)%2 == 0 { // it neither opens nor closes quotes
			return t.open()
		}
		row = t.joined()
	}
	if t.header == nil {
		invalid, first, err := t.begin(row, len(row.Text)-len(l.Text))
		if errors.Is(err, errOpen) {
			return t.open()
		}
		if !first {
			t.end()
			return invalid, invalid.Err != nil
		}
	}
	err := t.cells.divide(row.Text)
	switch {
	case errors.Is(err, errOpen):
		return t.open()
	case err != nil:
		return t.torn(err)
	case t.header.skips(t.cells.found, row.Text):
		t.end()
		return Line{}, false
	case row.Err == nil:
		row.Values, row.Err = t.header.values(t.cells.found, row.Text, len(t.search.fields) == 0)
	}
	if row.Err != nil {
		row.Err = &rowError{row.Err, t.header}
	}
	t.end()
	return row, true
}

// long ends the current row, whose last line is too long. The quotes of that line mean nothing, because its end is missing.
func (t *table) long() (Line, bool) {
	switch {
	case len(t.row) > 1:
		return t.torn(errOpen)
	case t.header == nil && t.search.header:
		return t.fail(t.row[0]), true
	}
	return t.torn(nil)
}

// joined returns the lines of the current row as one.
func (t *table) joined() Line {
	row := t.row[0]
	row.Text, row.End = t.text.String(), t.row[len(t.row)-1].End
	for _, l := range t.row[1:] {
		row.Err = errors.Join(row.Err, l.Err)
	}
	if row.Err == nil {
		return row
	}
	all := &bytesError{error: row.Err}
	row.Err = all
	lines := make([]string, len(t.row))
	for i := range t.row {
		var known bool
		if lines[i], known = t.row[i].original(); !known {
			return row
		}
	}
	all.original = strings.Join(lines, "\n")
	return row
}

// end begins another row.
func (t *table) end() {
	t.row, t.cells.found, t.cells.next = t.row[:0], t.cells.found[:0], 0
	t.text.Reset()
}

// open is called when the current row goes on in the next line.
func (t *table) open() (Line, bool) {
	if len(t.row) == 1 {
		t.text.WriteString(t.row[0].Text)
	}
	if t.text.Len() > t.lines.longest || len(t.row) > mostLines || t.passed > rescans*(t.lines.read+1) {
		return t.torn(errOpen)
	}
	return Line{}, false
}

// torn returns the first line of the current row as an invalid row. The others are read again.
func (t *table) torn(why error) (Line, bool) {
	row := t.row[0]
	for _, l := range slices.Backward(t.row[1:]) {
		t.ahead = append(t.ahead, l)
	}
	t.end()
	if t.header == nil && t.search.header { // it is a title
		return Line{}, false
	}
	row.Err = errors.Join(row.Err, why)
	if t.header != nil {
		row.Err = &rowError{row.Err, t.header}
	}
	return row, true
}

// begin looks for the header in a row, or, in a table without one, for the separator. first reports whether the row is the first one with
// data. If not, invalid is the row to return, or has no Err if there is none. last is the position in the row's text at which its last line
// begins. The error is errOpen if the row may go on in the next line.
func (t *table) begin(row Line, last int) (invalid Line, first bool, err error) {
	if separator, ok := strings.CutPrefix(row.Text, "sep="); ok { // Excel writes and reads this line
		if t.search.columns.separator == "" && separator != "" {
			t.search.separators = []string{separator}
		}
		return Line{}, false, nil
	}
	if strings.Trim(row.Text, " ,;|\t\"") == "" {
		return Line{}, false, nil
	}
	t.search.latest = row.Number
	h, err := t.search.read(row, last)
	switch {
	case h != nil && t.search.header && len(t.search.fields) == 0 && row.Err != nil:
		return t.fail(row), false, nil
	case h != nil:
		t.header = h
		t.cells.separator, t.cells.quotes, t.cells.formulas = h.separator, t.search.quotes, t.search.formulas
		return Line{}, h.names == nil, nil
	case err != nil:
		return Line{}, false, err
	case !t.search.header:
		row.Err = errors.Join(row.Err, fmt.Errorf("it does not have %d cells, as many as fields", len(t.search.fields)))
		return row, false, nil
	case row.Number > headerLines:
		return t.fail(t.search.closest), false, nil
	}
	return Line{}, false, nil
}

// fail ends the table with a row that should have been the header.
func (t *table) fail(row Line) Line {
	t.failed = true
	if row.Err == nil {
		row.Number, row.Err = headerLines, errors.New("there is no header up to this line")
	}
	row.Err = &tableError{row.Err}
	return row
}
