// Package typing finds the types of all fields of a topology, and the mistakes in them. It does no input or output itself.
//
// Types begin where the user declares them, and pass through the steps and built-in bolts that keep a field. Bolts get such fields
// converted (package typed). Types that a component knows by itself, as a query does, pass on in the same way, but are only inferred:
// programs that declare nothing get the values that they always got.
package typing

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/typed"
)

// Settle sets the types of all streams, and the Reads and Keys of components, in their canonical spelling. It is called after
// gstorm.Topology.SettleBuiltins, and returns the mistakes. It replaces the maps and slices of components, but changes none of them.
func Settle(t *gstorm.Topology, builtins gstorm.Builtins) gstorm.Problems {
	s := settling{config: t.Config, builtins: builtins, byID: map[string]*gstorm.Component{}, seen: map[string]bool{}, consumers: map[string][]*gstorm.Component{}}
	for i := range t.Components {
		c := &t.Components[i]
		s.byID[c.ID] = c
		for _, in := range c.Inputs {
			s.consumers[in.From] = append(s.consumers[in.From], c)
		}
		s.readDeclarations(c)
	}
	for i := range t.Components {
		s.settle(&t.Components[i])
	}
	for i := range t.Components {
		s.tag(&t.Components[i])
		s.checkStreams(&t.Components[i])
		s.checkArguments(&t.Components[i], t.Language)
	}
	return s.problems
}

type settling struct {
	config    gstorm.Config // of the topology
	builtins  gstorm.Builtins
	byID      map[string]*gstorm.Component
	consumers map[string][]*gstorm.Component // once for each subscription
	seen      map[string]bool
	problems  gstorm.Problems
}

func (s *settling) report(severity gstorm.Severity, c *gstorm.Component, at gstorm.Position, format string, args ...any) {
	problem := gstorm.Problem{Severity: severity, At: at, Message: fmt.Sprintf("%s %q: %s", c.Kind, c.ID, fmt.Sprintf(format, args...))}
	if !slices.Contains(s.problems, problem) {
		s.problems = append(s.problems, problem)
	}
}

// settle finds the types of a component after those of its sources. In a cycle, the streams that lead back have only their declared ones.
func (s *settling) settle(c *gstorm.Component) {
	if s.seen[c.ID] {
		return
	}
	s.seen[c.ID] = true
	for _, in := range c.Inputs {
		if source := s.byID[in.From]; source != nil {
			s.settle(source)
			c.KeepsTypes = c.KeepsTypes || source.KeepsTypes
		}
	}
	outline := s.outline(c)
	s.hoistReads(c)
	s.shareKeyTypes(c, outline.Keeps)
	s.shareStateTypes(c)
	declared, known := s.inputTypes(c)
	switch {
	case len(c.Fused) > 0:
		keepTypes(c, typed.Common(declared))
		derive(c, gstorm.DefaultStream, throughSteps(c.Fused, typed.Common(declared)), throughSteps(c.Fused, typed.Common(known)))
	case strings.HasSuffix(c.ID, "()"): // a function of SQL passes the row on; see spec/sql.md
		derive(c, gstorm.DefaultStream, typed.Common(declared), nil)
	case outline.Types != nil:
		ofDeclared, ofKnown := outline.Types(declared), outline.Types(known)
		for id := range c.Outputs {
			derive(c, id, renamed(ofDeclared[id], outline.Outputs[id], c.Outputs[id]), renamed(ofKnown[id], outline.Outputs[id], c.Outputs[id]))
		}
	}
	s.typeBounds(c, outline)
	s.adoptSchema(c, outline)
	s.typeOldRow(c)
	s.checkColumns(c, known)
}

// outline returns what a built-in component says about itself; nothing for others, and for invalid ones.
func (s *settling) outline(c *gstorm.Component) gstorm.Outline {
	if c.Implementation.Type != gstorm.BuiltinImplementation || c.Kind != gstorm.BoltKind && option(c) != true {
		return gstorm.Outline{}
	}
	fields := make([]gstorm.Fields, len(c.Inputs))
	for i, in := range c.Inputs {
		fields[i] = s.streamOf(in).Fields
	}
	outline, err := s.builtins(c.Kind, &c.Implementation, fields)
	if err != nil { // validation reports it
		return gstorm.Outline{}
	}
	return outline
}

func (s *settling) streamOf(in gstorm.Input) gstorm.Stream {
	if source := s.byID[in.From]; source != nil {
		return source.Outputs[in.StreamID()]
	}
	return gstorm.Stream{}
}

// inputTypes returns for each input the types in which the component gets its fields, and the same together with the inferred ones.
func (s *settling) inputTypes(c *gstorm.Component) (declared, known []gstorm.Types) {
	for _, in := range c.Inputs {
		stream := s.streamOf(in)
		own := typed.OfInput(stream, c.Reads)
		declared = append(declared, own)
		known = append(known, merged(stream.Inferred, own))
	}
	return declared, known
}

// derive gives the fields of a stream the types that follow from its component's inputs, unless they have declared ones.
func derive(c *gstorm.Component, id string, declared, known gstorm.Types) {
	stream, exists := c.Outputs[id]
	if !exists {
		return
	}
	stream.Types = only(merged(declared, stream.Types), stream.Fields.Contains)
	stream.Inferred = only(merged(known, stream.Inferred), func(name string) bool { return stream.Fields.Contains(name) && stream.Types[name] == "" })
	c.Outputs[id] = stream
}

// renamed returns the types of a built-in component's stream by the names that the topology has given to its fields.
func renamed(types gstorm.Types, own, declared gstorm.Stream) gstorm.Types {
	named := gstorm.Types{}
	for i, name := range declared.Fields[:min(len(declared.Fields), len(own.Fields))] {
		named[name] = types[own.Fields[i]]
	}
	return named
}

// keepTypes declares the fields that a step makes of those with the same names, if gstorm.Component.KeepsTypes is set. types are those of the input.
func keepTypes(c *gstorm.Component, types gstorm.Types) {
	for i := range c.Fused {
		step := &c.Fused[i]
		if c.KeepsTypes && slices.Contains([]string{"map", "flat_map", "map_with_state"}, step.Op) {
			kept := gstorm.Types{}
			for _, name := range step.Fields {
				kept[name] = typed.Kept(typed.Of(types, name))
			}
			step.Types = merged(only(kept, step.Fields.Contains), step.Types)
		}
		types = throughSteps(c.Fused[i:i+1], types)
	}
}

// throughSteps returns the types behind the steps of a bolt.
func throughSteps(steps []gstorm.Step, types gstorm.Types) gstorm.Types {
	for i := range steps {
		step := &steps[i]
		types = typed.OfInput(gstorm.Stream{Fields: step.Emits, Types: types}, step.Reads)
		types = merged(only(types, func(name string) bool { return keeps(step, name) }), step.Types)
	}
	return types
}

// keeps reports whether a field of a step's results has the value that it had before the step.
func keeps(step *gstorm.Step, field string) bool {
	return step.Emits.Contains(field) && (step.Op == "project" || !step.Fields.Contains(field))
}

// hoistReads has the host convert the fields that a step wants typed, if they come unchanged from the bolt's input. A library can't do that
// itself, because its parser has rounded a number by then.
func (s *settling) hoistReads(c *gstorm.Component) {
	for i, step := range c.Fused {
		c.Reads = merged(only(step.Reads, func(name string) bool {
			return !slices.ContainsFunc(c.Fused[:i], func(earlier gstorm.Step) bool { return !keeps(&earlier, name) })
		}), c.Reads)
	}
	c.Reads = only(c.Reads, func(name string) bool {
		return slices.ContainsFunc(c.Inputs, func(in gstorm.Input) bool { return s.streamOf(in).Fields.Contains(name) })
	})
}

// tag lets decimals without a declared type pass between two bolts that would be one if their steps had no names. Nobody else may see the
// tuples, because their values are then not those of the protocol.
func (s *settling) tag(c *gstorm.Component) {
	if len(c.Fused) == 0 || !c.Fused[0].Named || len(c.Inputs) != 1 {
		return
	}
	before := s.byID[c.Inputs[0].From]
	if before == nil || len(before.Fused) == 0 || before.Implementation.File != c.Implementation.File {
		return
	}
	c.Fused[0].Tagged = true // also without the next line, for the tuples in a checkpoint
	before.Fused[len(before.Fused)-1].Tags = len(s.consumers[before.ID]) == 1
}

// merged returns the entries of both, and those of the second where they differ; nil if there are none.
func merged(first, second gstorm.Types) gstorm.Types {
	if len(first)+len(second) == 0 {
		return nil
	}
	all := gstorm.Types{}
	maps.Copy(all, first)
	maps.Copy(all, second)
	return all
}

// only returns the types of the wanted fields; nil if there are none.
func only(types gstorm.Types, wanted func(field string) bool) (some gstorm.Types) {
	for name, text := range types {
		if text == "" || !wanted(name) {
			continue
		}
		if some == nil {
			some = gstorm.Types{}
		}
		some[name] = text
	}
	return some
}
