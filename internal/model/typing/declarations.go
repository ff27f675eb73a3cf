package typing

import (
	"errors"
	"maps"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/typed"
	"github.com/gstorm/gstorm/internal/sql/syntax"
)

// readDeclarations checks the types that the user has declared for a component, and gives it copies of them in the canonical spelling.
func (s *settling) readDeclarations(c *gstorm.Component) {
	c.Outputs = maps.Clone(c.Outputs)
	for id, stream := range c.Outputs {
		if id == gstorm.DefaultStream {
			stream.Types = merged(stream.Types, s.typesInOption(c))
		}
		stream.Types = s.canonical(c, c.At, stream.Types, stream.Fields)
		c.Outputs[id] = stream
	}
	if _, emits := c.Outputs[gstorm.DefaultStream]; !emits && option(c) != nil && len(c.Outputs) == 0 && c.Kind == gstorm.BoltKind {
		s.report(gstorm.Error, c, c.At, "option types declares the fields that a component emits, and this one emits nothing: declare them at their source")
	}
	readNumbers(c)
	c.Reads = s.canonical(c, c.At, c.Reads, nil)
	c.Fused = slices.Clone(c.Fused)
	for i := range c.Fused {
		step := &c.Fused[i]
		step.Types = s.canonical(c, step.At, step.Types, step.Fields)
		step.Reads = s.canonical(c, step.At, step.Reads, nil)
	}
}

// canonical returns the valid types that say something, and reports the others. fields are those that may have one; nil: any.
func (s *settling) canonical(c *gstorm.Component, at gstorm.Position, types gstorm.Types, fields gstorm.Fields) gstorm.Types {
	valid := gstorm.Types{}
	for _, name := range slices.Sorted(maps.Keys(types)) {
		t, err := typed.Parse(types[name])
		mistake, _ := errors.AsType[*syntax.Error](err)
		switch {
		case slices.Equal(fields, gstorm.Fields{"value"}) && name != "value" && option(c) != nil:
			s.report(gstorm.Error, c, at, "there is a type for %s, but its only field is value: also list %[1]s in the option fields", name)
		case fields != nil && !fields.Contains(name):
			s.report(gstorm.Error, c, at, "there is a type for %s, which is none of its fields%s", name, syntax.Meant(name, fields))
		case mistake != nil:
			s.report(gstorm.Error, c, at, "field %s is declared as %q: %s", name, types[name], mistake.Message)
		case !typed.IsAny(t):
			valid[name] = typed.Text(t)
		}
	}
	return merged(valid, nil)
}

// option returns the value of gstorm.TypesOption. A spout that reads an archive first has that of its live source.
func option(c *gstorm.Component) any {
	options := c.Implementation.Options
	sources, _ := options["sources"].([]any)
	if c.Implementation.Name == gstorm.HistorySpout && len(sources) > 0 && options[gstorm.TypesOption] == nil {
		live, _ := sources[len(sources)-1].(map[string]any)
		options, _ = live["options"].(map[string]any)
	}
	return options[gstorm.TypesOption]
}

// typesInOption returns the types that the option of a built-in component declares.
func (s *settling) typesInOption(c *gstorm.Component) gstorm.Types {
	switch given := option(c).(type) {
	case nil, bool:
		return nil
	case gstorm.Types, map[string]string, map[string]any:
		return typed.InOption(given)
	}
	s.report(gstorm.Error, c, c.At, "option types must have a type for the name of each field, as in {amount: DECIMAL, at: TIMESTAMP}, or be true")
	return nil
}

// adoptSchema makes the inferred types of a component's default stream declared ones, if its option asks for that.
func (s *settling) adoptSchema(c *gstorm.Component, outline gstorm.Outline) {
	stream, emits := c.Outputs[gstorm.DefaultStream]
	if !emits || option(c) != true {
		return
	}
	if outline.Schema != nil {
		own := outline.Outputs[gstorm.DefaultStream]
		stream.Inferred = s.canonical(c, c.At, only(renamed(ofFields(outline.Schema(), own.Fields), own, stream), stream.Fields.Contains), nil)
	}
	if len(stream.Types)+len(stream.Inferred) == 0 && c.Implementation.Name != "sql" {
		s.report(gstorm.Error, c, c.At, "option types is true, but the types of its fields are not known before it runs: declare them, as in {amount: DECIMAL, at: TIMESTAMP}")
	}
	stream.Types, stream.Inferred = merged(stream.Inferred, stream.Types), nil
	c.Outputs[gstorm.DefaultStream] = stream
}

// ofFields returns the types of a spout's fields, given those of its columns. Without the option fields, its field value has all columns.
func ofFields(columns gstorm.Types, fields gstorm.Fields) gstorm.Types {
	if len(columns) == 0 || slices.ContainsFunc(fields, func(name string) bool { return columns[name] != "" }) {
		return columns
	}
	return gstorm.Types{"value": typed.Row(slices.Sorted(maps.Keys(columns)), columns)}
}

// readNumbers has a spout that is told the decimal sign of its cells read the fields that are declared as numbers with it.
func readNumbers(c *gstorm.Component) {
	options, stream := c.Implementation.Options, c.Outputs[gstorm.DefaultStream]
	if options["decimal"] == nil || c.Kind != gstorm.SpoutKind {
		return
	}
	var numbers []any
	switch given := options["numbers"].(type) {
	case string:
		numbers = []any{given}
	case []any:
		numbers = slices.Clone(given)
	case []string:
		for _, name := range given {
			numbers = append(numbers, name)
		}
	}
	given := len(numbers)
	for _, name := range stream.Fields {
		if typed.Of(stream.Types, name).Kind.Numeric() && !slices.Contains(numbers, any(name)) {
			numbers = append(numbers, name)
		}
	}
	if len(numbers) > given {
		c.Implementation.Options = maps.Clone(options)
		c.Implementation.Options["numbers"] = numbers
	}
}
