package file

import (
	"maps"
	"os"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/codec"
	"github.com/gstorm/gstorm/connectors/line"
	"github.com/gstorm/gstorm/internal/model/typed"
)

// mostSampled is in how many files the decimal sign is searched for.
const mostSampled = 100

// withDecimal returns the options with which the spout csv reads the fields that are declared as numbers, if those of its files have
// commas. Otherwise it returns nil, and bolts convert the cells. A table of SQL follows the same rule.
func withDecimal(v catalog.Values, limits line.Limits) catalog.Values {
	types := typed.InOption(v[gstorm.TypesOption])
	converted := slices.Concat(v.Texts("numbers"), v.Texts("guess"), v.Texts("dates"))
	numbers, declared := slices.Clone(v.Texts("numbers")), false
	for _, field := range v.Texts("fields") {
		if t, err := typed.Parse(types[field]); err != nil || !t.Kind.Numeric() {
			continue
		}
		if declared = true; !slices.Contains(converted, field) {
			numbers = append(numbers, field)
		}
	}
	if !declared || v.Has("decimal") {
		return nil
	}
	var names []string
	for _, pattern := range v.Texts("path") {
		found, _ := matches(pattern) // the spout reports it
		names = append(names, found...)
	}
	slices.Sort(names)
	for _, name := range names[:min(len(names), mostSampled)] {
		sign, commas := decimalOf(name, limits)
		if sign == "" {
			continue
		}
		if !commas {
			return nil
		}
		v = maps.Clone(v)
		v["decimal"], v["numbers"] = sign, numbers
		return v
	}
	return nil
}

// decimalOf is line.Limits.Decimal for a file. Errors are reported when the file is read.
func decimalOf(name string, limits line.Limits) (sign string, commas bool) {
	if info, err := os.Stat(name); err != nil || !info.Mode().IsRegular() { // a pipe can be read only once
		return "", false
	}
	file, err := os.Open(name)
	if err != nil {
		return "", false
	}
	defer func() { _ = file.Close() }() // it was only read
	text, _, err := codec.Decompress(file)
	if err != nil {
		return "", false
	}
	return limits.Decimal(text)
}
