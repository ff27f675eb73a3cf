package sql

import (
	"errors"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/query/flowsql"
	"github.com/gstorm/gstorm/internal/query/job"
)

// tableQueries makes components of the outputs in gstorm.Topology.Tables.
type tableQueries struct {
	topology *gstorm.Topology
	builtins gstorm.Builtins
	waiting  []int         // the outputs without components
	failures map[int]error // of their last attempts
	warnings gstorm.Problems
}

func newTableQueries(t *gstorm.Topology, builtins gstorm.Builtins) *tableQueries {
	q := &tableQueries{topology: t, builtins: builtins, failures: map[int]error{}}
	for i, s := range t.Tables {
		if s.IsOutput && len(t.Problems.Errors()) == 0 {
			q.waiting = append(q.waiting, i)
		}
	}
	return q
}

// settle compiles the outputs whose streams are known. An output only reads those before it.
func (q *tableQueries) settle() {
	t := q.topology
	q.waiting = slices.DeleteFunc(q.waiting, func(output int) bool {
		env := job.InFile(t.File)
		env.Stream = outputs(t, q.builtins).stream
		components, warnings, err := flowsql.Compile(t, output, env)
		if q.failures[output] = err; err != nil {
			return false
		}
		for i := range components {
			components[i].KeepsTypes = true
		}
		addCompiled(t, components)
		q.warn(warnings)
		return true
	})
}

// warn adds the problems that are new, because queries can have steps in common.
func (q *tableQueries) warn(problems gstorm.Problems) {
	for _, p := range problems {
		if !slices.Contains(q.warnings, p) {
			q.warnings = append(q.warnings, p)
		}
	}
}

// finish returns the warnings, and the error of the first output that has failed. The others may only follow from it.
func (q *tableQueries) finish() gstorm.Problems {
	t := q.topology
	if len(q.waiting) > 0 {
		mistakes, _ := errors.AsType[gstorm.Problems](q.failures[q.waiting[0]])
		q.warn(mistakes)
	}
	for _, s := range t.Tables {
		if s.IsOutput && t.Component(s.ID) == nil {
			removeConsumers(t, s.ID)
		}
	}
	t.Tables = nil
	return q.warnings
}

// removeConsumers removes the components after one that could not be made, so that they cause no further errors.
func removeConsumers(t *gstorm.Topology, id string) {
	for isSubscribed(t, id) {
		i := slices.IndexFunc(t.Components, func(c gstorm.Component) bool {
			return slices.ContainsFunc(c.Inputs, func(in gstorm.Input) bool { return in.From == id })
		})
		consumer := t.Components[i].ID
		t.Components = slices.Delete(t.Components, i, i+1)
		removeConsumers(t, consumer)
	}
}
