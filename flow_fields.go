package gstorm

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// This file is the second pass of the flow planner. It finds the fields of each bolt as soon as those of its inputs are known, which can be as
// late as SettleBuiltins. The fields of built-in bolts are always those that the bolts declare themselves.

// inferFields sets the output fields of a component with Steps. Once it has checked all steps against the fields of the inputs, it moves them to
// Fused. It adds the first error to the topology's problems and returns it. After any error it does nothing, because more errors would only follow
// from that one.
func (t *Topology) inferFields(c *Component, byID map[string]*Component) Problems {
	if len(c.Steps) == 0 || len(t.Problems.Errors()) > 0 {
		return nil
	}
	inputs := make([]Fields, len(c.Inputs)) // nil: not known yet
	for i, in := range c.Inputs {
		if source := byID[in.From]; source != nil {
			if stream, declared := source.Outputs[in.StreamID()]; declared && (stream.Fields != nil || len(source.Steps) == 0) {
				inputs[i] = append(Fields{}, stream.Fields...)
			}
		}
	}
	steps, checked := slices.Clone(c.Steps), true
	for i := range steps {
		s := &steps[i]
		var before Fields
		if len(inputs) > 0 && !slices.ContainsFunc(inputs, func(f Fields) bool { return f == nil }) {
			before = inputs[0]
			if problem := s.check(inputs); problem != nil {
				t.Problems = slices.Concat(t.Problems, problem)
				return problem
			}
		} else if s.Takes != nil || s.Op == "project" || s.emits(nil) == nil {
			checked = false
		}
		s.Emits = s.emits(before)
		inputs = []Fields{s.Emits}
	}
	last := steps[len(steps)-1]
	if stream := c.Outputs[DefaultStream]; last.Op != "to" && last.Op != "top" && last.Emits != nil && stream.Fields == nil {
		stream.Fields = last.Emits
		c.Outputs = map[string]Stream{DefaultStream: stream}
	}
	if !checked {
		return nil
	}
	switch c.Steps = nil; last.Op {
	case "to":
	case "top":
		rows := fmt.Sprintf(`sortBy(list([%s]), %s, "desc")`, last.Emits, last.sortKey())
		top := map[string]any{"top": fmt.Sprintf("take(%s, %v)", rows, last.Options["n"])}
		c.Implementation.Options = merged(c.Implementation.Options, map[string]any{"fields": []any{top}})
	default:
		c.Fused = steps
	}
	return nil
}

// sortKey returns the expression by which a step top sorts the rows of a window.
func (s *Step) sortKey() string {
	var values []string
	for _, name := range s.Fields {
		values = append(values, fmt.Sprintf("#[%d]", s.Emits.Index(name)))
	}
	if len(values) == 1 {
		return values[0]
	}
	return "[" + strings.Join(values, ", ") + "]"
}

// emits returns the fields that a step makes of the fields before it; for top, those of the rows in its list. It returns nil if it needs the fields
// before it and these are nil.
func (s *Step) emits(before Fields) Fields {
	without := func(fields, others Fields) Fields { return slices.DeleteFunc(slices.Clone(fields), others.Contains) }
	switch {
	case slices.Contains([]string{"map", "flat_map", "map_with_state", "project"}, s.Op):
		return s.Fields
	case s.Op == "aggregate" && s.Early:
		return slices.Concat(s.By, without(windowTimes, s.By), Fields{finalField}, s.Fields)
	case s.Op == "aggregate":
		return slices.Concat(s.By, without(windowTimes, s.By), s.Fields)
	case s.Op == "persistent_aggregate":
		return slices.Concat(s.By, s.Fields)
	case before == nil:
		return nil
	case s.Op == "top" && s.Early:
		return without(before, slices.Concat(windowTimes, s.By, Fields{finalField}))
	case s.Op == "top":
		return without(before, slices.Concat(windowTimes, s.By))
	}
	return append(slices.Clone(before), s.Fields...)
}

// check returns the first error of a step whose inputs have these fields, or nil.
func (s *Step) check(inputs []Fields) Problems {
	problem := func(at Position, format string, args ...any) Problems {
		return Problems{{Severity: Error, Message: fmt.Sprintf(format, args...), At: at}}
	}
	// These steps find fields by their names in each input. A function with parameters gets them by their positions.
	keepsState := s.Op == "persistent_aggregate" || s.Op == "map_with_state"
	anyFields := s.Op == "to" || s.Op == "aggregate" || keepsState && s.Takes == nil
	for _, fields := range inputs {
		if !anyFields && !slices.Equal(fields, inputs[0]) {
			return problem(s.At, "the merged flows have different fields: %s; %s", inputs[0], fields)
		}
		if s.Takes == nil {
			continue
		}
		for _, name := range s.Takes.Fields {
			if !fields.Contains(name) {
				return problem(cmp.Or(s.Takes.At, s.At), "%s takes %s, which the tuples don't have%s (they have: %s)", s.Takes.Of, name, didYouMean(name, fields), fields)
			}
		}
	}
	fields := inputs[0]
	if s.Op == "top" {
		fields = s.emits(fields)
	}
	for _, name := range s.Fields {
		switch has := fields.Contains(name); {
		case !has && (s.Op == "project" || s.Op == "top"):
			return problem(s.At, "%s: there is no field %s%s (there are: %s)", s.Op, name, didYouMean(name, fields), fields)
		case has && s.Op == "each":
			return problem(s.At, "each: there is a field %s already; map makes tuples with other fields", name)
		}
	}
	return nil
}

func didYouMean(name string, fields Fields) string {
	if near := Nearest(name, fields); near != "" {
		return ", did you mean " + near + "?"
	}
	return ""
}

// lacksOptions reports whether the component is the built-in bolt of a top whose options still wait for the fields of its inputs.
func (c *Component) lacksOptions() bool { return len(c.Steps) > 0 && c.Steps[0].Op == "top" }

// steps reports a step whose input fields were never found, unless another error explains that.
func (v *validation) steps() {
	for _, c := range v.t.Components {
		if len(c.Steps) > 0 && c.Steps[0].Op != "to" && len(v.problems.Errors()) == 0 {
			v.errorf(c.At, "bolt %q has to know the fields of its inputs: declare them as the outputs of the component before it", c.ID)
		}
	}
}
