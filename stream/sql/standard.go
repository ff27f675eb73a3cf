package sql

import (
	"errors"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/sql/job"
)

// settleScripts replaces the scripts of a topology by their components, in their order, and returns the mistakes and warnings.
func settleScripts(t *gstorm.Topology, builtins gstorm.Builtins) (problems gstorm.Problems) {
	for _, script := range t.Scripts {
		env, known := job.InFile(t.File), outputs(t, builtins)
		env.At, env.Functions, env.Stream = script.At, script.Functions, known.stream
		for _, c := range t.Components {
			env.Taken = append(env.Taken, c.ID)
		}
		compiled, err := job.Compile(script.Text, env)
		if mistakes, is := errors.AsType[gstorm.Problems](err); is {
			problems = append(problems, mistakes...)
			continue
		}
		for _, c := range compiled.Components {
			if own := t.FunctionBolt(c.ID); own != nil && c.Implementation.File == "" {
				c.Implementation = own.Implementation
			}
			t.Components = append(t.Components, c)
		}
		problems = append(problems, compiled.Warnings...)
	}
	t.Scripts = nil
	return problems
}

// stream is job.Environment.Stream.
func (s settled) stream(name string) (*job.Stream, error) {
	found := &job.Stream{Component: name, Name: gstorm.DefaultStream}
	if dot := strings.LastIndexByte(name, '.'); s.topology.Component(name) == nil && dot > 0 {
		found.Component, found.Name = name[:dot], name[dot+1:]
	}
	c := s.topology.Component(found.Component)
	if c == nil {
		return nil, nil
	}
	var err error
	if found.Fields, err = s.fields(found.Component, found.Name); err != nil {
		return nil, err
	}
	if len(found.Fields) == 0 {
		return nil, errors.New(name + " has no fields")
	}
	if job.Updates(c) {
		return nil, errors.New("the result of " + name + " updates, and another script would count each change as a row: make it a view in this script")
	}
	found.Time = s.timeField(c, found.Fields)
	return found, nil
}

// timeField returns the field of a component's tuples that has their event time: the one that all spouts upstream read it from. It is
// "" if there is none, or if its values need a format.
func (s settled) timeField(c *gstorm.Component, fields gstorm.Fields) (field string) {
	seen := map[string]bool{}
	for upstream := []*gstorm.Component{c}; len(upstream) > 0; upstream = upstream[1:] {
		c := upstream[0]
		if config := s.topology.Config.Merge(c.Config); c.Kind == gstorm.SpoutKind {
			own, _ := config[gstorm.TimeField].(string)
			if !fields.Contains(own) || field != "" && field != own || config[gstorm.TimeFormat] != nil || config[gstorm.TimeZone] != nil {
				return ""
			}
			field = own
		}
		seen[c.ID] = true
		for _, in := range c.Inputs {
			if next := s.topology.Component(in.From); next != nil && !seen[next.ID] && !slices.Contains(upstream, next) {
				upstream = append(upstream, next)
			}
		}
	}
	return field
}
