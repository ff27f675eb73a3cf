// Package flowsql writes the steps of flows over tables as SQL, and makes components of it. Each step is a view, and each output
// (gstorm.TableStep) is a script with the views before it. Messages name the user's steps and lines, and never this text.
package flowsql

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/query/job"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// relation is the result of a step.
type relation struct {
	name     string // of its view or table, quoted
	columns  []value.Field
	key      []string // nil: none is known. It is empty if there is at most one row
	updating bool
	time     string // the field with the event time; "": there is none
	order    string // the clause by which an output sorts it

	trustsKey bool              // a function has made a field of the key, so only its name says that it is unique
	lostKey   []string          // that of an earlier step, if this one has no key because it lacks a field of it
	optional  []string          // the fields that an outer join leaves null for a row without a partner, unless a function follows
	origins   map[string]origin // of the fields that have come through a join
}

func (r *relation) fields() (names gstorm.Fields) {
	for _, c := range r.columns {
		names = append(names, c.Name)
	}
	return names
}

// hasAll reports whether the relation has fields of all these names.
func (r *relation) hasAll(names []string) bool { return containsAll(r.fields(), names) }

func containsAll(all, some []string) bool {
	return !slices.ContainsFunc(some, func(name string) bool { return !slices.Contains(all, name) })
}

// script is the SQL of one output. Its methods panic with a failure.
type script struct {
	topology *gstorm.Topology
	steps    []gstorm.TableStep
	used     []int // the steps that the output depends on
	env      job.Environment
	text     string

	relations map[int]*relation
	keys      map[string][]string      // by stream: the key with which the script reads it; nil: as events
	functions map[string]gstorm.Config // of their bolts, by name
	aliases   map[string]string        // the relations that steps sql have named
	warnings  gstorm.Problems
}

// failure is what a script panics with.
type failure struct{ problems gstorm.Problems }

func fail(s *gstorm.TableStep, format string, args ...any) {
	panic(failure{gstorm.Problems{{Severity: gstorm.Error, At: s.At, Message: fmt.Sprintf(format, args...)}}})
}

func (c *script) warn(s *gstorm.TableStep, format string, args ...any) {
	c.warnings = append(c.warnings, gstorm.Problem{Severity: gstorm.Warning, At: s.At, Message: fmt.Sprintf(format, args...)})
}

// Compile returns the components of the output at an index of the topology's Tables. It sets the options of a built-in sink that gets the
// rows. env needs Stream. The error is a gstorm.Problems, and the topology is then unchanged.
func Compile(t *gstorm.Topology, output int, env job.Environment) (components []gstorm.Component, warnings gstorm.Problems, err error) {
	defer func() {
		recovered := recover()
		if f, is := recovered.(failure); is {
			err = f.problems
		} else if recovered != nil {
			panic(recovered)
		}
	}()
	c := &script{topology: t, steps: t.Tables, env: env, relations: map[int]*relation{}, keys: map[string][]string{}, functions: map[string]gstorm.Config{}, aliases: map[string]string{}}
	c.use(output)
	c.env.Stream = func(name string) (*job.Stream, error) {
		stream, err := env.Stream(name)
		if key, isRead := c.keys[name]; isRead && stream != nil {
			source := t.Component(stream.Component) // the key of a running value may be null
			stream.Key, stream.NeedsKey = key, source != nil && source.Kind == gstorm.SpoutKind
		}
		return stream, err
	}
	for _, component := range t.Components {
		c.env.Taken = append(c.env.Taken, component.ID)
	}
	compiled := c.output(&c.steps[output])
	compiled.NameComparedFields(t.Components)
	for i := range compiled.Components {
		if bolt := &compiled.Components[i]; bolt.Implementation.Type == gstorm.FileImplementation {
			bolt.Config = bolt.Config.Merge(c.functions[bolt.Class])
		}
	}
	return compiled.Components, append(c.warnings, compiled.ResultWarnings...), nil
}

// use adds a step to used, and those before it.
func (c *script) use(index int) {
	if !slices.Contains(c.used, index) {
		c.used = append(c.used, index)
		for _, from := range c.steps[index].From {
			c.use(from)
		}
	}
}

// add adds a statement.
func (c *script) add(origin job.Origin, statement string) {
	origin.Offset = len(c.text)
	c.env.Origins = append(c.env.Origins, origin)
	c.text += statement + "\n;\n"
}

// generate adds a statement for a step.
func (c *script) generate(s *gstorm.TableStep, format string, args ...any) {
	c.add(job.Origin{At: s.At, Step: s.Op}, fmt.Sprintf(format, args...))
}

func (c *script) compile() *job.Job {
	compiled, err := job.Compile(c.text, c.env)
	if problems, is := errors.AsType[gstorm.Problems](err); is {
		panic(failure{problems})
	}
	return compiled
}

// view declares the view of a step, and returns its relation.
func (c *script) view(s *gstorm.TableStep, format string, args ...any) *relation {
	c.generate(s, "CREATE VIEW %s AS %s", syntax.Quote(s.ID), fmt.Sprintf(format, args...))
	return c.describe(s, s.ID)
}

// describe plans a view or a table for a step.
func (c *script) describe(s *gstorm.TableStep, name string) *relation {
	trial := *c
	trial.env.Origins = slices.Clip(c.env.Origins)
	trial.generate(s, "EXPLAIN SELECT * FROM %s", syntax.Quote(name))
	results := trial.compile().Results
	p := results[len(results)-1].Plan
	r := &relation{name: syntax.Quote(name), columns: p.Columns, updating: p.Updating}
	if p.Time.Index >= 0 {
		r.time = p.Columns[p.Time.Index].Name
	}
	if p.Key != nil {
		r.key = []string{}
		for _, place := range p.Key {
			r.key = append(r.key, p.Columns[place].Name)
		}
	}
	return r
}

// need fails unless a relation has the fields that a step names.
func need(s *gstorm.TableStep, r *relation, names ...string) {
	needIn(s, r.fields(), names)
}

func needIn(s *gstorm.TableStep, fields gstorm.Fields, names []string) {
	for _, name := range names {
		if fields.Contains(name) {
			continue
		}
		meant := ""
		if near := gstorm.Nearest(name, fields); near != "" {
			meant = ", did you mean " + near + "?"
		}
		fail(s, "%s: there is no field %s%s (there are: %s)", s.Op, name, meant, fields)
	}
}

// unique fails if two fields of a step's result have the same name, which SQL compares without case.
func unique(s *gstorm.TableStep, fields []string, advice string) {
	for i, name := range fields {
		if slices.ContainsFunc(fields[:i], func(earlier string) bool { return strings.EqualFold(earlier, name) }) {
			fail(s, "%s would make two fields %s: %s", s.Op, name, advice)
		}
	}
}

// merged returns the entries of both, and those of the second where they differ.
func merged(first, second map[string]any) map[string]any {
	all := map[string]any{}
	maps.Copy(all, first)
	maps.Copy(all, second)
	return all
}
