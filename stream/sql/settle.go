package sql

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/typing"
	"github.com/gstorm/gstorm/internal/query/flowsql"
)

// Settle replaces the queries and scripts of a topology by components, and returns the errors in them, and warnings. It is called after ReplaceSpouts and
// before SettleBuiltins.
func Settle(t *gstorm.Topology, builtins gstorm.Builtins) (problems gstorm.Problems) {
	problems = flowsql.PrepareSources(t, builtins)
	var waiting []waitingQuery
	for _, written := range t.Queries {
		q, err := Parse(written.Text)
		if err == nil && t.Component(q.Into) != nil {
			err = errorAt(written.Text, q.into.at, "there is a component %q already: INTO names a new one, and others subscribe to it", q.Into)
		}
		if err == nil && slices.ContainsFunc(waiting, func(other waitingQuery) bool { return other.Into == q.Into }) {
			err = errorAt(written.Text, q.into.at, "another query has the name %q", q.Into)
		}
		if err != nil {
			problems = append(problems, problem(t, written, err))
			continue
		}
		waiting = append(waiting, waitingQuery{q, written})
	}
	t.Queries = nil
	for len(waiting) > 0 {
		known := outputs(t, builtins)
		ready := slices.DeleteFunc(slices.Clone(waiting), func(q waitingQuery) bool { return !known.has(q.Query) })
		if len(ready) == 0 {
			ready = waiting // each of them reports what is missing
		}
		for _, q := range ready {
			made, err := q.Components(known.fields)
			if err != nil {
				problems = append(problems, problem(t, q.written, err))
				t.Components = slices.DeleteFunc(t.Components, func(c gstorm.Component) bool { return c.ID == q.Into+PrintSuffix })
			}
			for i := range made {
				made[i].At = q.written.At
				for k := range made[i].Inputs {
					made[i].Inputs[k].At = q.written.At
				}
			}
			t.Components = append(t.Components, made...)
		}
		waiting = slices.DeleteFunc(slices.Clone(waiting), func(q waitingQuery) bool { return slices.Contains(ready, q) })
	}
	tables := newTableQueries(t, builtins)
	tables.settle() // scripts can read their results, and they those of scripts
	problems = append(problems, settleScripts(t, builtins)...)
	tables.settle()
	return append(problems, tables.finish()...)
}

// waitingQuery is a query whose components were not made yet.
type waitingQuery struct {
	*Query
	written gstorm.Query
}

// PrintSuffix follows the name of a query's results in the ID of the bolt that prints them, in a file of queries.
const PrintSuffix = ".print"

// Language is the language of topologies that are a file of queries.
const Language = "sql"

func problem(t *gstorm.Topology, q gstorm.Query, err error) gstorm.Problem {
	if e, ok := errors.AsType[*Error](err); ok && t.Language == Language {
		return e.Problem(q.At)
	}
	return gstorm.Problem{Severity: gstorm.Error, Message: fmt.Sprintf("query: %v", err), At: q.At}
}

// settled is a topology in which the outputs of components are known, but for those that wait for the results of a query.
type settled struct {
	topology *gstorm.Topology
	vague    map[string]bool
}

func outputs(t *gstorm.Topology, builtins gstorm.Builtins) settled {
	whole := *t
	whole.Components = slices.Clone(t.Components)
	whole.SettleBuiltins(builtins)
	typing.Settle(&whole, builtins) // its mistakes are reported with those of the finished topology
	s := settled{&whole, map[string]bool{}}
	for changed := true; changed; {
		changed = false
		for _, c := range whole.Components {
			if (c.Implementation.Type == gstorm.BuiltinImplementation || len(c.Steps) > 0) && !s.vague[c.ID] && slices.ContainsFunc(c.Inputs, func(in gstorm.Input) bool {
				return s.vague[in.From] || whole.Component(in.From) == nil
			}) {
				s.vague[c.ID], changed = true, true
			}
		}
	}
	return s
}

// has reports whether the fields of all sources of a query are known.
func (s settled) has(q *Query) bool {
	return !slices.ContainsFunc(q.Sources(), func(name string) bool {
		c := s.topology.Component(name)
		if dot := strings.LastIndexByte(name, '.'); c == nil && dot > 0 {
			c = s.topology.Component(name[:dot])
		}
		return c == nil || s.vague[c.ID]
	})
}

// fields is a Streams. With an empty stream it only finds the component.
func (s settled) fields(component, stream string) (gstorm.Fields, error) {
	c, err := s.topology.Lookup(component)
	if err != nil || stream == "" {
		return nil, err
	}
	out, found := c.Outputs[stream]
	switch {
	case found:
		return out.Fields, nil
	case s.vague[component]:
		return nil, fmt.Errorf("the fields of %s depend on a query that could not be read", component)
	case len(c.Steps) > 0:
		return nil, fmt.Errorf("the fields of %s are unknown because of another error", component)
	case len(c.Outputs) == 0:
		return nil, fmt.Errorf("%s emits nothing", component)
	case stream == gstorm.DefaultStream:
		return nil, fmt.Errorf("%s has no default stream: write one of %s.%s", component, component, strings.Join(c.StreamIDs(), ", "+component+"."))
	}
	return nil, errors.New(component + " has no stream " + stream + meant(stream, c.StreamIDs()))
}
