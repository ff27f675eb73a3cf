package sql

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
)

// Streams returns the fields of a stream. The error says that there is no such component or stream.
type Streams func(component, stream string) (gstorm.Fields, error)

// input is a source whose stream was found.
type input struct {
	component, stream string // stream is "" for the default one
	name              string // in expressions
	fields            gstorm.Fields
	at                int
}

// notInNames matches what names in expressions do not have.
var notInNames = regexp.MustCompile(`[^\pL\pN_]+`)

// find returns the stream of a source. A name with dots is that of a component, or that of a component and its stream.
func (p *parser) find(s source, streams Streams) input {
	whole := strings.Join(s.names, ".")
	in := input{component: whole, name: s.alias, at: s.at}
	fields, err := streams(whole, gstorm.DefaultStream)
	if last := len(s.names) - 1; err != nil && last > 0 {
		component, stream := strings.Join(s.names[:last], "."), s.names[last]
		if _, known := streams(component, ""); known == nil {
			in.component, in.stream = component, stream
			fields, err = streams(component, stream)
		}
	}
	if err != nil && s.file != "" {
		p.failAt(s.at, "only queries in a .sql file can read a file by its path: declare a spout for it")
	}
	if err != nil {
		p.failAt(s.at, "%v", err)
	}
	in.fields = fields
	if in.name == "" {
		in.name = notInNames.ReplaceAllString(in.component, "_")
	}
	return in
}

// column is a field of a tuple, and the source that it comes from.
type column struct {
	source int // index in the scope's inputs; -1: all have it
	field  string
	name   string // in the tuple
}

// scope has the names that expressions can use.
type scope struct {
	*parser
	inputs  []input
	columns []column
	// leftJoin has the options of a left join; nil: there is none. The keys of its other sides become columns when they are used.
	leftJoin map[string]any
	sideKeys []column
}

// names returns the names of the fields of a tuple.
func (s *scope) names() []string {
	names := make([]string, len(s.columns))
	for i, c := range s.columns {
		names[i] = c.name
	}
	for _, c := range s.sideKeys {
		names = append(names, c.name)
	}
	return names
}

// sideKey returns the key field of a side of a left join. Unlike the shared key, it is null where the side is missing.
func (s *scope) sideKey(side int, field string) column {
	if s.sideKeys == nil {
		s.leftJoin["side_keys"] = true
		for i := 1; i < len(s.inputs); i++ {
			for _, name := range s.leftJoin["on"].([]string) {
				s.sideKeys = append(s.sideKeys, column{i, name, s.inputs[i].name + "." + name}) // as the join names it
			}
		}
	}
	return s.sideKeys[slices.IndexFunc(s.sideKeys, func(c column) bool { return c.source == side && c.field == field })]
}

// star returns the fields of SELECT *, as the option of the built-in map; nil: those of the tuple.
func (s *scope) star() (fields []any) {
	if s.sideKeys != nil {
		for _, c := range s.columns {
			fields = append(fields, map[string]any{c.name: fieldText(c.name, nil)})
		}
	}
	return fields
}

// column finds the field that a name means, and the members of its value that follow it.
func (s *scope) column(n *node) (c column, members []string) {
	parts := n.parts
	of := -1
	if len(parts) > 1 {
		of = slices.IndexFunc(s.inputs, func(in input) bool { return in.name == parts[0] })
	}
	if of >= 0 {
		parts = parts[1:]
	}
	var found []column
	for _, c := range s.columns {
		if c.field == parts[0] && (of < 0 || c.source < 0 || c.source == of) {
			found = append(found, c)
		}
	}
	switch len(found) {
	case 1:
		if s.leftJoin != nil && of > 0 && found[0].source < 0 {
			return s.sideKey(of, parts[0]), parts[1:]
		}
		return found[0], parts[1:]
	case 0:
		s.failAt(n.at, "%s", s.unknown(parts, of, n.quoted))
	}
	s.failAt(n.at, "several streams have a field %s: write %s.%s or %s.%s", parts[0], s.inputs[found[0].source].name, parts[0], s.inputs[found[1].source].name, parts[0])
	return column{}, nil
}

// unknown says that a field does not exist. of is the source that the name began with, or -1.
func (s *scope) unknown(parts []string, of int, quoted bool) string {
	var names, sources []string
	for _, c := range s.columns {
		if (of < 0 || c.source < 0 || c.source == of) && !slices.Contains(names, c.field) {
			names = append(names, c.field)
		}
	}
	for _, in := range s.inputs {
		sources = append(sources, in.name)
	}
	if len(parts) > 1 && of < 0 && gstorm.Nearest(parts[0], names) == "" {
		return fmt.Sprintf("there is no stream %s%s", parts[0], meant(parts[0], sources))
	}
	where := ""
	if of >= 0 {
		where = " in " + s.inputs[of].component
	} else if len(s.inputs) == 1 {
		where = " in " + s.inputs[0].component
	}
	if quoted {
		return fmt.Sprintf("there is no field %s%s; strings are in single quotes: '%s'", parts[0], where, parts[0])
	}
	return fmt.Sprintf("there is no field %s%s%s", parts[0], where, meant(parts[0], names))
}

// field is a renderer's field for tuples with the columns of the scope.
func (s *scope) field(n *node) reference {
	c, members := s.column(n)
	return fieldReference(c.name, members...)
}

// rows renders expressions on single tuples. why tells what to do instead of using an aggregate.
func (s *scope) rows(why string) *renderer {
	return &renderer{parser: s.parser, field: s.field, aggregate: func(n *node) reference {
		s.failAt(n.at, "%s is an aggregate: %s", n.op, why)
		return reference{}
	}}
}
