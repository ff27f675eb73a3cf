package line

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
)

// headerLines is the number of lines in which the header is searched for.
const headerLines = 100

// separators are tried if none is given.
var separators = []string{",", ";", "\t", "|"}

// wholeLine is the separator of tables with a single column. It never occurs outside of quotes.
const wholeLine = "\n"

// header is what is known about the columns of one table.
type header struct {
	separator string
	text      string   // of its row; "" if the table has none
	width     int      // number of columns
	names     []string // their names; nil if the table has none
	wanted    []column
	unsure    bool // the only name may be a title above the header
	totals    totals
	usual     [2]int // the numbers of cells in its row and in the first one below, with empty ones at the end
}

// column is a column whose cells are emitted.
type column struct {
	name    string
	at      int
	convert conversion // nil: its cells are text
	numeric bool       // see columns.numeric
}

// search finds the header of a table, or the separator if the table has no header.
type search struct {
	*columns
	separators []string // the possible ones
	closest    Line     // the row that named the most fields; its error says what it lacks
	matched    int      // how many fields it named
	width      int      // the number of its cells
	latest     int64    // the line number of the last row that was tried
}

// read returns the header if a row is one, and nil otherwise. If several separators are possible, the one with the most columns is taken.
// last is the position in the row's text at which its last line begins. The error is errOpen if the row may go on in the next line.
func (s *search) read(row Line, last int) (found *header, err error) {
	for _, separator := range s.separators {
		c := cells{separator: separator, quotes: s.quotes, formulas: s.formulas}
		if last > 0 && !errors.Is(c.divide(row.Text[:last]), errOpen) {
			continue // with this separator, the row has ended before
		}
		if wrong := c.divide(row.Text); wrong != nil {
			if errors.Is(wrong, errOpen) {
				err = wrong
			}
			continue
		}
		var h *header
		if s.header {
			h = s.named(c.found, row)
		} else if h = s.unexpectedHeader(c.found, row); h == nil {
			h = s.positions(c.found)
		}
		if h == nil || found != nil && h.width <= found.width {
			continue
		}
		if h.usual[0] = len(c.found); s.alone {
			h.usual[1] = len(c.found)
		}
		if h.separator = separator; len(c.found) == 1 && len(s.separators) > 1 {
			h.separator, h.unsure = wholeLine, len(s.fields) == 0
		}
		found = h
	}
	return found, err
}

// unexpectedHeader is named for a table that should have no header. A row with the name of a column in place of its number is no data.
func (s *search) unexpectedHeader(cells []string, row Line) *header {
	if len(s.declared) == 0 {
		return nil
	}
	return (&search{columns: s.columns}).named(cells, row)
}

// positions returns the columns of a table without a header, or nil if a row has another number of cells.
func (s *search) positions(row []string) *header {
	if len(row) != len(s.fields) {
		return nil
	}
	return &header{width: len(row), wanted: s.unnamed}
}

// named returns the columns that a row names, or nil if it does not name all of fields.
func (s *search) named(names []string, row Line) *header {
	for len(names) > 0 && names[len(names)-1] == "" {
		names = names[:len(names)-1]
	}
	if len(names) == 0 {
		return nil
	}
	h := &header{width: len(names), names: names, text: row.Text}
	if len(s.fields) == 0 {
		for i, name := range names {
			if name != "" {
				h.wanted = append(h.wanted, s.column(name, i))
			}
		}
		return h
	}
	plain := make([]string, len(names))
	for i, name := range names {
		plain[i] = simple(name)
	}
	var wrong error // the first mistake
	for _, name := range s.fields {
		at, err := position(name, names, plain)
		if err == nil {
			h.wanted = append(h.wanted, s.column(name, at))
		} else if wrong == nil {
			wrong = err
		}
	}
	if wrong == nil {
		return h
	}
	if known := len(h.wanted); known > s.matched || known == s.matched && len(names) > s.width {
		s.matched, s.width, s.closest = known, len(names), row
		if row.Err == nil {
			s.closest.Err = fmt.Errorf("there is no header with all of fields: this row has %w", wrong)
		}
	}
	return nil
}

// position returns the position of the column with a name. plain are the simple names of all columns.
func position(name string, names, plain []string) (int, error) {
	if at := slices.Index(names, name); at >= 0 && !slices.Contains(names[at+1:], name) {
		return at, nil
	}
	at := slices.Index(plain, simple(name))
	if at >= 0 && slices.Contains(plain[at+1:], plain[at]) {
		return 0, fmt.Errorf("two columns %q", name)
	}
	if at >= 0 {
		return at, nil
	}
	if near := gstorm.Nearest(name, names); near != "" {
		return 0, fmt.Errorf("no column %q, did you mean %q?", name, near)
	}
	return 0, fmt.Errorf("no column %q, but %s", name, list(names))
}

// list returns names for an error.
func list(names []string) string {
	const most = 10
	var shown []string
	for i, name := range names {
		if i == most {
			shown = append(shown, "others")
			break
		}
		shown = append(shown, fmt.Sprintf("%.50q", name))
	}
	return strings.Join(shown, ", ")
}

func (c *columns) column(name string, at int) column {
	return column{name, at, c.converted[simple(name)], c.numeric[simple(name)]}
}

// skips reports whether a row has no data: it is empty, has the totals of the rows above it, or is the header again, as in files that were joined.
func (h *header) skips(row []string, text string) bool {
	again := h.names != nil && row[0] != "" && row[0] == h.names[0] && len(row) >= h.width && slices.Equal(row[:h.width], h.names)
	if again || h.totals.match(row, h.wanted) {
		h.totals = totals{} // another table may follow
		return true
	}
	return row[0] == "" && !strings.Contains(text, `"`) && !slices.ContainsFunc(row, func(cell string) bool { return cell != "" })
}

// splitsNumber reports whether a number in a row may continue in the next cell. The row has more cells than columns.
func (h *header) splitsNumber(row []string) bool {
	return h.separator == "," && slices.ContainsFunc(h.wanted, func(c column) bool {
		next := row[c.at+1]
		return c.numeric && row[c.at] != "" && next != "" && isDigits(next[:1])
	})
}

// values returns what is emitted for a row.
func (h *header) values(row []string, text string, all bool) (_ []any, err error) {
	defer func() { h.totals.incomplete = h.totals.incomplete || err != nil }()
	if len(row) < h.width || slices.ContainsFunc(row[h.width:], func(cell string) bool { return cell != "" }) {
		return nil, fmt.Errorf("the number of its cells is %d, but that of the columns is %d", len(row), h.width)
	}
	if h.usual[1] == 0 {
		h.usual[1] = len(row)
	}
	if len(row) > h.width && !slices.Contains(h.usual[:], len(row)) && h.splitsNumber(row) {
		return nil, fmt.Errorf("it has %d cells for %d columns, as if a number with a comma lacked its quotes", len(row), h.width)
	}
	if h.unsure && text[0] != '"' && strings.ContainsAny(text, ",;\t|") {
		return nil, errors.New("it seems to have several cells, but the header has one: with the option fields, the header can be below a title")
	}
	values := make([]any, len(h.wanted))
	for i, c := range h.wanted {
		cell := row[c.at]
		if c.convert == nil {
			values[i] = own(cell, text)
			continue
		}
		if cell == "" {
			continue
		}
		if values[i], err = c.convert(cell); err != nil {
			return nil, fmt.Errorf("column %s: %w", c.name, err)
		}
	}
	h.totals.add(values, h.wanted)
	if !all {
		return values, nil
	}
	object := make(map[string]any, len(values))
	for i, c := range h.wanted {
		object[c.name] = values[i]
	}
	return []any{object}, nil
}
