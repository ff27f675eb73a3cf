package line

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
)

// Values of the options decimal and date_order.
const (
	point      = "point"
	comma      = "comma"
	dayFirst   = "day first"
	monthFirst = "month first"
)

// CSVOptions returns the options of all spouts that read CSV.
func CSVOptions() []catalog.Option {
	return slices.Concat([]catalog.Option{
		{Name: "fields", Type: catalog.Texts, Doc: "the columns whose cells are emitted as fields of these names. Without it, the field `value` has an object of all columns"},
		{Name: "guess", Type: catalog.Texts, Doc: "like `numbers`, but a cell that is no number, or a code such as `007`, stays text"},
		OnError("a row that is invalid"),
	}, TableOptions())
}

// TableOptions returns the options that say how a table is written in CSV.
func TableOptions() []catalog.Option {
	return []catalog.Option{
		{Name: "header", Type: catalog.Truth, Default: true, Doc: "the first row has the names of the columns; otherwise `fields` has all of them, in order"},
		{Name: "separator", Type: catalog.Text, Doc: "the delimiter: a character, several, or `tab`; without it, comma, semicolon, tab or `|`, whichever fits the header"},
		{Name: "quotes", Type: catalog.Truth, Default: true, Doc: "cells can be in double quotes; with `false`, quotes are part of their text"},
		{Name: "formulas", Type: catalog.Truth, Default: false, Doc: "keep the apostrophe in cells such as `'=1+1` and `'+49 30`. Otherwise it is removed, because sinks add it so that spreadsheets run no formula"},
		{Name: "numbers", Type: catalog.Texts, Doc: "columns that have numbers; an empty cell gives null. All other columns are text, so that `007` stays as it is"},
		{Name: "declared_numbers", Type: catalog.Texts, Doc: "the columns that a table of SQL declares as numbers; gstorm sets it. They are read as numbers in `types` are"},
		{Name: "decimal", Type: catalog.Text, Choices: []string{point, comma}, Doc: "decimal sign of `numbers`; without it, `12,5` and `1.234,5` are understood too, but `1.234` is an error, because it can mean two numbers. A query on a file, and the spouts `csv` and `s3` with declared numbers, infer the sign from the first rows of a file: next to `2,50`, `1.234` is 1234"},
		{Name: "dates", Type: catalog.Texts, Doc: "columns that have dates, with or without a time. They are emitted in ISO 8601, such as `2026-12-31` or `2026-12-31T23:59:00`, and in UTC if they name a time zone; an empty cell gives null"},
		{Name: "date_order", Type: catalog.Text, Choices: []string{dayFirst, monthFirst}, Doc: "what `01/02/2026` means in `dates`; without it, it is an error, because it can mean two days"},
	}
}

// CSVDetails is the documentation that all components that read CSV share.
const CSVDetails = "The names of columns are compared without regard to case, spaces, `_` and `-`. With `fields`, the header can be below titles, and the columns can be in any order. " +
	"Empty rows, empty columns at the end and repeated headers are skipped, and so is a row such as `Total` that has the sum of a column of `numbers`, or of one that is declared as a number. Such a row needs no label if it has only numbers, and its first cell and another one are empty. That sum may be rounded, and after a malformed row it may be higher. A row with fewer or more cells than the header is an error. Cells in quotes can have line breaks."

// CSVStreams returns the streams of all spouts that read CSV.
func CSVStreams() []catalog.Stream {
	return recordStreams("each row; `value` is an object of all columns")
}

// CSV returns the shape for the rows of tables.
func CSV(v catalog.Values) (Shape, gstorm.Outline) {
	return recordShape(v, func(l Line) ([]any, error) { return l.Values, l.Err })
}

// columns is what options say about the columns of tables.
type columns struct {
	fields    []string // empty: all columns are wanted
	header    bool
	separator string // empty: the one that fits
	quotes    bool
	formulas  bool
	converted map[string]conversion // by the simple names of columns; the others are text
	numeric   map[string]bool       // those that have numbers, converted or not
	unnamed   []column              // of tables without a header

	alone       bool           // the table has only the row of a dead letter
	options     catalog.Values // as they were given
	declared    []string       // see declaredNumbers
	inferredFor string         // the separator of the table whose decimal sign ForTable has taken; "": none
}

// conversion makes a value of a cell that is not empty.
type conversion func(cell string) (any, error)

// OfCSV returns the limits for tables in CSV, with the values of CSVOptions.
func (l Limits) OfCSV(v catalog.Values) (Limits, error) {
	c := &columns{
		fields: v.Texts("fields"), header: v.Bool("header"), quotes: v.Bool("quotes"), formulas: v.Bool("formulas"), converted: map[string]conversion{},
		numeric: map[string]bool{}, options: v, declared: declaredNumbers(v),
	}
	var errs []error
	if v.Has("separator") {
		var err error
		c.separator, err = separatorOf(v)
		errs = append(errs, err)
	}
	if !c.header && len(c.fields) == 0 {
		errs = append(errs, errors.New("option header: false needs fields, the names of all columns"))
	}
	decimal := map[string]string{point: ".", comma: ","}[v.Text("decimal")]
	order := v.Text("date_order")
	toNumber := func(cell string) (any, error) { return parseNumber(cell, decimal) }
	errs = append(errs,
		c.convert("numbers", v, toNumber),
		c.convert("guess", v, func(cell string) (any, error) { return guessNumber(cell, decimal) }),
		c.convert("dates", v, func(cell string) (any, error) { return parseDate(cell, order) }))
	for _, name := range c.declared {
		if c.converted[simple(name)] != nil {
			continue
		}
		if c.numeric[simple(name)] = true; decimal != "" {
			c.converted[simple(name)] = toNumber
		}
	}
	for i, name := range c.fields {
		if slices.ContainsFunc(c.fields[:i], func(other string) bool { return simple(other) == simple(name) }) {
			errs = append(errs, fmt.Errorf("option fields names the column %q twice", name))
		}
	}
	if !c.header {
		for i, name := range c.fields {
			c.unnamed = append(c.unnamed, c.column(name, i))
		}
	}
	l.table = c
	return l, errors.Join(errs...)
}

// convert sets the conversion for the columns that an option names.
func (c *columns) convert(option string, v catalog.Values, by conversion) error {
	for _, name := range v.Texts(option) {
		if len(c.fields) > 0 && !slices.Contains(c.fields, name) {
			return fmt.Errorf("option %s: %q is none of fields", option, name)
		}
		if c.converted[simple(name)] != nil {
			return fmt.Errorf("option %s: %q is named twice, or also has another type", option, name)
		}
		c.converted[simple(name)] = by
		c.numeric[simple(name)] = option != "dates"
	}
	return nil
}

// separatorOf returns the value of the option separator.
func separatorOf(v catalog.Values) (string, error) {
	separator := v.Text("separator")
	if separator == "tab" {
		return "\t", nil
	}
	if separator == "" || strings.ContainsAny(separator, "\"\r\n") {
		return "", fmt.Errorf("option separator is %q: expected tab or a character, but neither a quote nor a line break", separator)
	}
	return separator, nil
}

// simple returns the name of a column as it is compared.
func simple(name string) string {
	return strings.ToLower(dropped.Replace(name))
}

var dropped = strings.NewReplacer(" ", "", "_", "", "-", "", "\u00A0", "", "\n", "")
