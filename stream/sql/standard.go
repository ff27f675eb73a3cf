package sql

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/query/flowsql"
	"github.com/gstorm/gstorm/internal/query/job"
)

// settleScripts replaces the scripts of a topology by their components, in their order, and returns the errors and warnings.
func settleScripts(t *gstorm.Topology, builtins gstorm.Builtins) (problems gstorm.Problems) {
	var tables []string // of earlier scripts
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
		for _, r := range compiled.Results {
			if slices.Contains(tables, strings.ToLower(r.Component)) && !isSubscribed(t, r.Component) {
				problems = append(problems, gstorm.Problem{Severity: gstorm.Warning, At: script.At, Message: fmt.Sprintf(
					"INSERT INTO %s does not write the table %[1]s, because another call or entry of sql declares it: put both statements into one", r.Component)})
			}
		}
		tables = append(tables, job.Tables(script.Text)...)
		addCompiled(t, compiled.Components)
		problems = append(problems, compiled.Warnings...)
	}
	t.Scripts = nil
	return problems
}

// addCompiled adds the components of a script, and gives the bolts of functions in Go their code.
func addCompiled(t *gstorm.Topology, components []gstorm.Component) {
	for _, c := range components {
		if own := t.FunctionBolt(c.ID); own != nil && c.Implementation.File == "" {
			if own.Config != nil {
				c.Config = own.Config.Merge(c.Config)
			}
			c.Implementation = own.Implementation
		}
		t.Components = append(t.Components, c)
	}
}

func isSubscribed(t *gstorm.Topology, id string) bool {
	return slices.ContainsFunc(t.Components, func(c gstorm.Component) bool {
		return slices.ContainsFunc(c.Inputs, func(in gstorm.Input) bool { return in.From == id })
	})
}

// stream is job.Environment.Stream.
func (s settled) stream(name string) (*job.Stream, error) {
	found := gstorm.Source{Component: name, Stream: gstorm.DefaultStream}
	if dot := strings.LastIndexByte(name, '.'); s.topology.Component(name) == nil && dot > 0 {
		found.Component, found.Stream = name[:dot], name[dot+1:]
	}
	if s.topology.Component(found.Component) == nil {
		return nil, nil
	}
	var err error
	if found.Fields, err = s.fields(found.Component, found.Stream); err != nil {
		return nil, err
	}
	stream, err := job.StreamOf(s.topology, found)
	if err == nil && found.Stream == gstorm.DefaultStream {
		stream.Key = flowsql.DeclaredKey(s.topology, found.Component)
	}
	return stream, err
}
