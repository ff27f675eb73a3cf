package parquet

import (
	"maps"
	"path/filepath"
	"strings"

	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/internal/columnar"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// ColumnTypes returns the types of the fields that a spout with some options emits, in SQL's spelling. Without the option fields, they are those of
// the members of its field value. A column whose type is not known, or is of different kinds in the files, is left out. It is nil if the files can't be read.
func ColumnTypes(options catalog.Values) map[string]string {
	names, err := list(options.Texts("path"))
	if err != nil {
		return nil
	}
	stored := storedTypes(names)
	if stored == nil {
		return nil
	}
	all := columnar.PartitionTypes(slashed(names))
	maps.Copy(all, stored)
	types := all
	if fields := options.Texts("fields"); len(fields) > 0 {
		types = map[string]string{}
		for _, field := range fields {
			types[field] = typeNamed(all, field)
		}
	}
	maps.DeleteFunc(types, func(_, declared string) bool { return declared == anyType })
	return types
}

const anyType = "ANY"

// typeNamed returns the type of the column that the spout reads for a field.
func typeNamed(types map[string]string, field string) string {
	if declared, has := types[field]; has {
		return declared
	}
	found, matches := anyType, 0
	for name, declared := range types {
		if strings.EqualFold(name, field) {
			found = declared
			matches++
		}
	}
	if matches > 1 {
		return anyType
	}
	return found
}

// mostSchemas is of how many files the schemas are compared. More would delay the start.
const mostSchemas = 32

// storedTypes returns the types of the columns in some files, among them the first and the last; nil: none can be read.
func storedTypes(names []string) (types map[string]string) {
	n := min(len(names), mostSchemas)
	for i := range n {
		file, err := open(names[i*(len(names)-1)/max(n-1, 1)], nil)
		if err != nil {
			continue // the spout reports it
		}
		if types == nil {
			types = map[string]string{}
		}
		for name, declared := range file.Types() {
			if before, seen := types[name]; seen && before != declared {
				declared = widened(before, declared)
			}
			types[name] = declared
		}
		_ = file.close() // it was only read
	}
	return types
}

// widened returns a type that has all values of two others, as after a column was widened; anyType if there is none.
func widened(a, b string) string {
	x, _ := syntax.ParseType(a) // ANY if it fails
	y, _ := syntax.ParseType(b)
	switch {
	case x.Kind == y.Kind && x.Kind != value.Any && x.Kind < value.Array:
		return x.Loose().String()
	case x.Kind == value.Exact && y.Kind == value.Integer, x.Kind == value.Integer && y.Kind == value.Exact:
		return value.Exact.String()
	}
	return anyType
}

func slashed(names []string) []string {
	paths := make([]string, len(names))
	for i, name := range names {
		paths[i] = filepath.ToSlash(name)
	}
	return paths
}
