// Package typed gives the fields of tuples the types that a topology declares. It is pure.
//
// The types and their conversions are those of SQL (package value). A sender emits a value in any spelling. Before a bolt gets the tuple,
// a Converter brings each typed field into one canonical form, or refuses the tuple. So language libraries decode one spelling, and equal
// keys are equal by the rule of stored state. spec/types.md has the forms.
package typed

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// Parse returns the type that a text names, in any spelling of SQL.
func Parse(text string) (value.Type, error) { return syntax.ParseType(text) }

// Of returns the type of a field; ANY if it has none, or an invalid one.
func Of(types gstorm.Types, field string) value.Type {
	text, known := types[field]
	if !known {
		return value.Type{}
	}
	t, _ := Parse(text) // validation reports the error
	return t
}

// Text returns the canonical spelling of a type, which Parse reads.
func Text(t value.Type) string {
	switch t.Kind {
	case value.Null:
		return value.Any.String()
	case value.Array:
		return "ARRAY<" + Text(t.Inner()) + ">"
	case value.Map:
		return "MAP<STRING, " + Text(t.Inner()) + ">"
	case value.Struct:
		members := make([]string, len(t.Fields))
		for i, f := range t.Fields {
			members[i] = syntax.Quote(f.Name) + " " + Text(f.Type)
		}
		return "ROW<" + strings.Join(members, ", ") + ">"
	}
	return t.String()
}

// IsAny reports whether a type says nothing about its values.
func IsAny(t value.Type) bool { return t.Kind <= value.Null && !t.Binary }

// Kept returns the type of a field that a function makes of one with the same name and the type t. It is "" if JSON has that type, so that
// the function is free to return another.
func Kept(t value.Type) string {
	isOfJSON := !t.Binary && slices.Contains([]value.Kind{value.Boolean, value.Integer, value.Double, value.Text}, t.Kind)
	if IsAny(t) || isOfJSON {
		return ""
	}
	return Text(t.Loose())
}

// Row returns the type of an object with these fields, which may repeat; "" if none of them has a type.
func Row(fields gstorm.Fields, types gstorm.Types) string {
	if !slices.ContainsFunc(fields, func(name string) bool { return types[name] != "" }) {
		return ""
	}
	row := value.Type{Kind: value.Struct}
	for i, name := range fields {
		if !slices.Contains(fields[:i], name) {
			row.Fields = append(row.Fields, value.Field{Name: name, Type: Of(types, name)})
		}
	}
	return Text(row)
}

// Rows is Row for a list of the tuples of some streams, given their fields.
func Rows(streams []gstorm.Fields, types gstorm.Types) string {
	if row := Row(slices.Concat(streams...), types); row != "" {
		return "ARRAY<" + row + ">"
	}
	return ""
}

// Common returns the types of the tuples of several streams together. A field that has a type in only some of them takes that type. Types
// of one kind lose their limits, and a field with different kinds has none.
func Common(streams []gstorm.Types) gstorm.Types {
	common := gstorm.Types{}
	conflicts := map[string]bool{}
	for _, types := range streams {
		for name, text := range types {
			switch earlier, own := Of(common, name), Of(types, name); {
			case common[name] == "" || common[name] == text:
				common[name] = text
			case earlier.Kind == own.Kind && own.Kind < value.Array:
				common[name] = Text(own.Loose())
			default:
				conflicts[name] = true
			}
		}
	}
	for name := range conflicts {
		delete(common, name)
	}
	return common
}

// OfInput returns the types in which a bolt gets the fields of a stream. reads are those that it asks for; they yield to a declared type of the
// same kind, which may have limits.
func OfInput(stream gstorm.Stream, reads gstorm.Types) gstorm.Types {
	if len(reads) == 0 {
		return stream.Types
	}
	types := gstorm.Types{}
	maps.Copy(types, stream.Types)
	for name, text := range reads {
		wanted := Of(reads, name)
		if stream.Fields.Contains(name) && (types[name] == "" || Of(types, name).Kind != wanted.Kind || wanted.Precision > 0) {
			types[name] = text
		}
	}
	return types
}

// Trees returns types as the language libraries get them, so that they need no parser: a scalar is its text, and the others are objects with
// the key array, map or row.
func Trees(types gstorm.Types) map[string]any {
	trees := make(map[string]any, len(types))
	for name := range types {
		trees[name] = tree(Of(types, name))
	}
	return trees
}

func tree(t value.Type) any {
	switch t.Kind {
	case value.Array:
		return map[string]any{"array": tree(t.Inner())}
	case value.Map:
		return map[string]any{"map": tree(t.Inner())}
	case value.Struct:
		members := make([]any, len(t.Fields))
		for i, f := range t.Fields {
			members[i] = []any{f.Name, tree(f.Type)}
		}
		return map[string]any{"row": members}
	}
	return Text(t)
}

// Error says that the value of a field does not have the field's type.
type Error struct {
	Field string
	Type  value.Type
	Cause error // it names the value
}

// Error implements error.
func (e *Error) Error() string {
	return fmt.Sprintf("field %s has the type %s: %v", e.Field, e.Type, e.Cause)
}

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Cause }

// InOption returns the unchecked types in a value of gstorm.TypesOption; nil: it is no mapping.
func InOption(option any) gstorm.Types {
	switch given := option.(type) {
	case gstorm.Types:
		return given
	case map[string]string:
		return given
	case map[string]any:
		types := gstorm.Types{}
		for name, text := range given {
			types[name], _ = text.(string) // an empty one is reported
		}
		return types
	}
	return nil
}
