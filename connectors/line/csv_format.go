package line

import (
	"strconv"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
)

// CSVFormat formats tuples as rows of a table in CSV.
type CSVFormat struct {
	separator string
	formulas  bool // write texts that a spreadsheet would run as formulas as they are, not with an apostrophe in front
}

// NewCSVFormat returns the format that the options separator and formulas configure.
func NewCSVFormat(v catalog.Values) (CSVFormat, error) {
	if !v.Has("separator") {
		return CSVFormat{",", v.Bool("formulas")}, nil
	}
	separator, err := separatorOf(v)
	return CSVFormat{separator, v.Bool("formulas")}, err
}

// Append is a Format.
func (f CSVFormat) Append(row []byte, t *gstorm.Tuple, fields []string) ([]byte, error) {
	_, values, err := chosen(t, fields)
	if err != nil {
		return nil, err
	}
	for i, value := range values {
		if i > 0 {
			row = append(row, f.separator...)
		}
		switch value := value.(type) {
		case nil:
			row = f.cell(row, "", len(values) == 1)
		case string:
			row = f.cell(row, f.guarded(value), len(values) == 1)
		default:
			text, err := AppendJSON(nil, value)
			if err != nil {
				return nil, err
			}
			row = f.cell(row, string(text), false)
		}
	}
	return row, nil
}

// AppendHeader appends the names of the columns.
func (f CSVFormat) AppendHeader(row []byte, t *gstorm.Tuple, fields []string) []byte {
	if len(fields) == 0 {
		fields = t.Source.Fields
	}
	for i, name := range fields {
		if i > 0 {
			row = append(row, f.separator...)
		}
		row = f.cell(row, f.guarded(name), false)
	}
	return row
}

// cell appends a cell, in quotes if it needs them. An empty cell needs them if it is alone in its row, which would be a blank line.
func (f CSVFormat) cell(row []byte, text string, alone bool) []byte {
	if !strings.Contains(text, f.separator) && !strings.ContainsAny(text, "\"\r\n") && strings.TrimSpace(text) == text && (text != "" || !alone) {
		return append(row, text...)
	}
	row = append(row, '"')
	row = append(row, strings.ReplaceAll(text, `"`, `""`)...)
	return append(row, '"')
}

// guarded returns a text with an apostrophe in front if it is a formula, or if unguarded would change it.
func (f CSVFormat) guarded(text string) string {
	if !f.formulas && isFormula(strings.TrimLeft(text, "'")) {
		return "'" + text
	}
	return text
}

// unguarded undoes CSVFormat.guarded. Other apostrophes stay.
func unguarded(cell string) string {
	if strings.HasPrefix(cell, "'") && isFormula(strings.TrimLeft(cell, "'")) {
		return cell[1:]
	}
	return cell
}

// isFormula reports whether a spreadsheet would run a text as a formula. It reads -5 as a number.
func isFormula(text string) bool {
	if strings.IndexAny(text, "=+-@\t\r\uFF1D\uFF0B\uFF0D\uFF20") != 0 { // some spreadsheets also know the wide characters
		return false
	}
	_, err := strconv.ParseFloat(text, 64)
	return err != nil || strings.ContainsFunc(text, func(c rune) bool { return !strings.ContainsRune("0123456789+-.eE", c) }) // Go also reads -inf
}
