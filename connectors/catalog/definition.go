// Package catalog describes built-in components: name, options with types, output streams and delivery guarantees.
// The definition is used to check topologies, to write docs/reference/builtins.md, and to create the component.
package catalog

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"

	"github.com/gstorm/gstorm/internal/model/secrets"
	"github.com/gstorm/gstorm/internal/value/stability"
	"github.com/gstorm/gstorm/internal/value/trait"
)

// Definition describes one built-in component.
type Definition struct {
	Name    string
	Kind    gstorm.Kind
	Doc     string // what it does, in one sentence
	Details string // further explanations; may be empty
	Options []Option
	Streams []Stream
	Promise string // what happens to tuples when something fails
	Example string // the component's options in a YAML topology
	// Stability says how far the component can be trusted, and what it was tested against.
	Stability stability.Label
	// Traits is what planners, the harness and the autoscaler know of one of gstorm's own components. make docs puts a change into effect.
	Traits trait.Set

	// Make creates the component with valid options. inputs are the fields of the streams that it subscribes to; nil
	// for unknown ones, which all are when the topology runs. The error may join several mistakes.
	Make func(v Values, inputs []gstorm.Fields) (Made, error)
}

// Stream describes an output stream for people. Names may refer to options.
type Stream struct{ Name, Fields, Doc string }

// Made is a component that was created with its options.
type Made struct {
	gstorm.Outline
	NewSpout func() gstorm.Spout // of a spout; called once for each task
	NewBolt  func() gstorm.Bolt  // of a bolt
}

// Build checks the options and creates the component. The error joins all mistakes.
func (d *Definition) Build(options map[string]any, inputs []gstorm.Fields) (Made, error) {
	values, err := d.read(options)
	if err != nil {
		return Made{}, err
	}
	return d.Make(values, inputs)
}

// Typed returns options in which each Spelled value has the type of its option, so that they mean the same after a round trip through JSON.
// It does not change its argument.
func (d *Definition) Typed(options map[string]any) map[string]any {
	typed := maps.Clone(options)
	for _, o := range d.Options {
		if text, is := options[o.Name].(Spelled); is {
			typed[o.Name] = text.as(o.Type)
		}
	}
	return typed
}

// read checks that options are known and have valid values, and that no required one is missing.
func (d *Definition) read(options map[string]any) (Values, error) {
	v := Values{}
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(options)) {
		if name != gstorm.TypesOption && !slices.ContainsFunc(d.Options, func(o Option) bool { return o.Name == name }) {
			errs = append(errs, d.unknown(name))
		}
	}
	for _, o := range d.Options {
		given := options[o.Name]
		if given == nil {
			if o.Required {
				errs = append(errs, fmt.Errorf("the built-in %s needs the option %s: %s", d.Name, o.Name, o.Doc))
			}
			if given = o.Default; given == nil {
				continue
			}
		}
		value, err := o.read(given)
		if err != nil {
			shown := secrets.BuiltinOptions(map[string]any{o.Name: given})[o.Name]
			errs = append(errs, fmt.Errorf("option %s is %s: %w", o.Name, show(shown), err))
			continue
		}
		v[o.Name] = value
	}
	if types := options[gstorm.TypesOption]; types != nil && d.Kind == gstorm.SpoutKind {
		v[gstorm.TypesOption] = types // package typing checks it
	}
	return v, errors.Join(errs...)
}

func (d *Definition) unknown(name string) error {
	known := make([]string, len(d.Options))
	for i, o := range d.Options {
		known[i] = o.Name
	}
	if near := gstorm.Nearest(name, known); near != "" {
		return fmt.Errorf("the built-in %s has no option %q, did you mean %q?", d.Name, name, near)
	}
	if len(known) == 0 {
		return fmt.Errorf("the built-in %s has no options, but was given %q", d.Name, name)
	}
	return fmt.Errorf("the built-in %s has no option %q (its options: %s)", d.Name, name, strings.Join(known, ", "))
}

// Guarantees returns the component with the setting gstorm.Guarantee: gstorm.AtLeastOnce or gstorm.AtMostOnce.
func (m Made) Guarantees(guarantee string) Made {
	m.Config = m.Config.Merge(gstorm.Config{gstorm.Guarantee: guarantee})
	return m
}

// OnDefault returns the outline of a component that emits only on the default stream.
func OnDefault(fields ...string) gstorm.Outline {
	if fields == nil {
		fields = []string{}
	}
	return gstorm.Outline{Outputs: map[string]gstorm.Stream{gstorm.DefaultStream: {Fields: fields}}}
}

// CheckFields returns an error about an option for the first name that a known input does not have. inputs are those of Definition.Make.
func CheckFields(option string, names []string, inputs []gstorm.Fields) error {
	for _, input := range inputs {
		for _, name := range names {
			if input == nil || input.Contains(name) {
				continue
			}
			if near := gstorm.Nearest(name, input); near != "" {
				return fmt.Errorf("option %s: its input has no field %q, did you mean %q?", option, name, near)
			}
			return fmt.Errorf("option %s: its input has no field %q (its fields: %s)", option, name, input)
		}
	}
	return nil
}
