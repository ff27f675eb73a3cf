package gstorm

import (
	"fmt"
	"maps"
)

// Outline is what a built-in component declares once its options and inputs are known.
type Outline struct {
	Outputs map[string]Stream // its output streams
	Config  Config            // its configuration, unless the topology sets the same keys
	Keeps   Fields            // of a Keeper: the fields whose values begin its keys; nil: it is none
	Tells   bool              // it is a Teller
}

// Builtins returns the outline of a built-in component. Package connectors/builtin has gstorm's implementation. impl has the
// component's name and options; inputs are the fields of the streams that it subscribes to, nil if unknown. Both must not be
// changed. The error joins all mistakes (errors.Join) in words that can follow the component's name.
type Builtins func(kind Kind, impl *Implementation, inputs []Fields) (Outline, error)

// SettleBuiltins adds to built-in components what they declare themselves and the topology does not: streams, configuration and
// class. Before a bolt with the setting Windows it puts the built-in bolt that makes them, and before one with the setting Writes that
// which keeps its tuples; it names the sides of joins, and what the bolt queries can read, and gives bolts that read the state of another component as
// many tasks. Every front end calls it once, before Validate. It returns the mistakes in built-in
// components, for callers that do not call Validate, which reports them too.
func (t *Topology) SettleBuiltins(builtins Builtins) Problems {
	t.settleWindows()
	t.settleWriters()
	t.settleJoins()
	s := settling{byID: t.byID(), builtins: builtins, seen: map[*Component]bool{}}
	t.settleQueries(&s)
	for i := range t.Components {
		s.settle(&t.Components[i])
	}
	t.settleTables()
	t.settleReaders()
	t.settleGates()
	return s.problems
}

// settling settles a component after its sources, because it may pass on their fields.
type settling struct {
	byID     map[string]*Component
	builtins Builtins
	seen     map[*Component]bool
	problems Problems
}

func (s *settling) settle(c *Component) {
	if c.Implementation.Type != BuiltinImplementation || s.seen[c] {
		return
	}
	s.seen[c] = true
	for _, in := range c.Inputs {
		if source := s.byID[in.From]; source != nil {
			s.settle(source)
		}
	}
	outline, err := s.builtins(c.Kind, &c.Implementation, inputFields(s.byID, c))
	if err != nil {
		s.problems = append(s.problems, builtinProblems(c, err)...)
		return
	}
	outputs := maps.Clone(outline.Outputs)
	if outputs == nil {
		outputs = map[string]Stream{}
	}
	maps.Copy(outputs, c.Outputs)
	if len(outputs) > 0 {
		c.Outputs = outputs
	}
	if c.Class == "" {
		c.Class = c.Implementation.Name
	}
	if len(outline.Config) > 0 {
		c.Config = outline.Config.Merge(c.Config)
	}
}

// inputFields returns the fields of the streams that a component subscribes to; nil for unknown ones.
func inputFields(byID map[string]*Component, c *Component) []Fields {
	fields := make([]Fields, len(c.Inputs))
	for i, in := range c.Inputs {
		if source := byID[in.From]; source != nil {
			fields[i] = source.Outputs[in.StreamID()].Fields
		}
	}
	return fields
}

// outline records mistakes in built-in components, and which of them have unknown outputs as a result, so that these do not lead
// to further errors.
func (v *validation) outline() {
	v.vague = map[string]bool{}
	for changed := true; changed; {
		changed = false
		for i := range v.t.Components {
			c := &v.t.Components[i]
			if c.Implementation.Type == BuiltinImplementation && !v.vague[c.ID] && v.unclear(c) {
				v.vague[c.ID], changed = true, true
			}
		}
	}
}

// unclear reports whether the output streams of a built-in component are unknown.
func (v *validation) unclear(c *Component) bool {
	for _, in := range c.Inputs {
		if c.Kind == SpoutKind {
			break // the inputs are reported separately
		}
		source := v.byID[in.From]
		if source == nil || v.vague[in.From] {
			return true
		}
		if _, ok := source.Outputs[in.StreamID()]; !ok {
			return true
		}
	}
	if v.builtins == nil {
		return true
	}
	_, err := v.builtins(c.Kind, &c.Implementation, inputFields(v.byID, c))
	return err != nil
}

// builtin reports what is wrong with a built-in component.
func (v *validation) builtin(c *Component) {
	if v.builtins == nil {
		v.errorf(c.At, "%s %q: there is no built-in %s %q", c.Kind, c.ID, c.Kind, c.Implementation.Name)
		return
	}
	inputs := inputFields(v.byID, c)
	for i, in := range c.Inputs {
		if v.vague[in.From] {
			inputs[i] = nil
		}
	}
	outline, err := v.builtins(c.Kind, &c.Implementation, inputs)
	v.kept(c, outline.Keeps)
	if outline.Tells {
		v.tellers[c.ID] = outline.Keeps
	}
	if writes, _, wrong := c.Config.Bool(Writes); err == nil && wrong == nil && writes && outline.Config[Writes] == nil {
		v.warnf(c.At, "%s %q: the built-in %s is no writer, so %s has no effect", c.Kind, c.ID, c.Implementation.Name, Writes)
	}
	v.problems = append(v.problems, builtinProblems(c, err)...)
	if err == nil && !v.vague[c.ID] {
		v.declared(c, outline.Outputs)
	}
}

// builtinProblems are the mistakes that Builtins has reported for a component.
func builtinProblems(c *Component, err error) (problems Problems) {
	for _, err := range each(err) {
		problems = append(problems, Problem{Severity: Error, Message: fmt.Sprintf("%s %q: %v", c.Kind, c.ID, err), At: c.At})
	}
	return problems
}

// declared reports declared outputs that the built-in component does not emit.
func (v *validation) declared(c *Component, outputs map[string]Stream) {
	for _, id := range c.StreamIDs() {
		own, ok := outputs[id]
		if !ok {
			names := (&Component{Outputs: outputs}).StreamIDs()
			v.errorf(c.At, "%s %q: the built-in %s has no stream %q (its streams: %s)", c.Kind, c.ID, c.Implementation.Name, id, orNone(names))
		} else if len(own.Fields) != len(c.Outputs[id].Fields) {
			v.errorf(c.At, "%s %q: stream %q is declared with %s, but the built-in %s emits %s on it", c.Kind, c.ID, id,
				fieldCount(c.Outputs[id].Fields), c.Implementation.Name, fieldCount(own.Fields))
		}
	}
}

func fieldCount(f Fields) string {
	if len(f) == 1 {
		return fmt.Sprintf("1 field (%s)", f)
	}
	return fmt.Sprintf("%d fields (%s)", len(f), f)
}

// each returns the errors that errors.Join has joined.
func each(err error) []error {
	if err == nil {
		return nil
	}
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		return joined.Unwrap()
	}
	return []error{err}
}
