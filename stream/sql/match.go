package sql

import (
	"slices"
	"strconv"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/sql/dialect"
)

// event is an event of a pattern: the stream it comes from, and its step.
type event struct {
	input
	step int
	not  bool
}

// match adds the built-in bolt match for a pattern.
func (c *chain) match(q *Query, streams Streams) {
	events := c.events(q, streams)
	by := c.common(q, events)
	steps := make([]any, len(q.steps))
	next := 0
	var sql trees
	for i, s := range q.steps {
		choices := make([]any, len(s.choices))
		for k, choice := range s.choices {
			choices[k] = c.event(events, next, choice.when, &sql)
			next++
		}
		step := choices[0].(map[string]any)
		if len(choices) > 1 {
			step = map[string]any{"any": choices}
		}
		if s.ranged {
			step["least"], step["most"] = s.least, s.most
		}
		if s.next {
			step["next"] = true
		}
		if s.not {
			step["not"] = true
		}
		if s.seconds != 0 {
			step["for"] = s.seconds
		}
		steps[i] = step
	}
	fields := make([]any, len(q.items))
	found := patterned{c.parser, events, by}
	for i, item := range q.items {
		fields[i] = map[string]any{item.name: found.renderer().value(item.value)}
		sql.add("field "+item.name, found.renderer(), item.value, dialect.Value)
	}
	for _, e := range events {
		if !slices.ContainsFunc(c.inputs, func(in gstorm.Input) bool { return in.From == e.component && in.Stream == e.stream }) {
			c.inputs = append(c.inputs, gstorm.Input{From: e.component, Stream: e.stream})
		}
	}
	c.add("match", "match", sql.into(map[string]any{"by": by, "within": q.within.seconds, "steps": steps, "fields": fields}), gstorm.FieldsGrouping, by...)
}

// events finds the streams of all steps. Those without a name get that of their component, with a number if it was used before.
func (c *chain) events(q *Query, streams Streams) (events []event) {
	used := map[string]bool{}
	for _, s := range q.steps {
		for _, choice := range s.choices {
			if choice.alias != "" && used[choice.alias] {
				c.failAt(choice.aliasAt, "two steps have the name %s", choice.alias)
			}
			used[choice.alias] = true
		}
	}
	for i, s := range q.steps {
		for _, choice := range s.choices {
			in := c.find(choice.source, streams)
			if choice.alias == "" {
				name := in.name
				for n := 2; used[in.name]; n++ {
					in.name = name + "_" + strconv.Itoa(n)
				}
				used[in.name] = true
			}
			events = append(events, event{in, i, s.not})
		}
	}
	return events
}

// common returns the fields of BY, which all streams have.
func (c *chain) common(q *Query, events []event) (by []string) {
	for _, n := range q.by {
		name := n.parts[0]
		if len(n.parts) > 1 {
			c.failAt(n.at, "BY has fields that all streams have: write BY %s", n.parts[len(n.parts)-1])
		}
		for _, e := range events {
			if !e.fields.Contains(name) {
				c.failAt(n.at, "%s has no field %s%s", e.component, name, meant(name, e.fields))
			}
		}
		if !slices.Contains(by, name) {
			by = append(by, name)
		}
	}
	return by
}

// event returns the options of an event. Its condition can use its own fields, and events of earlier steps by their names.
func (c *chain) event(events []event, index int, when *node, sql *trees) map[string]any {
	e := events[index]
	options := map[string]any{"name": e.name, "from": e.component}
	if e.stream != "" {
		options["stream"] = e.stream
	}
	if when == nil {
		return options
	}
	own := scope{parser: c.parser, inputs: []input{e.input}}
	for _, name := range e.fields {
		own.columns = append(own.columns, column{0, name, name})
	}
	r := own.rows("conditions of a pattern are about single events")
	r.field = func(n *node) reference {
		if len(n.parts) > 1 && n.parts[0] != e.name {
			if i := slices.IndexFunc(events, func(other event) bool { return other.name == n.parts[0] }); i >= 0 {
				return c.earlier(events[i], e.step, n)
			}
		}
		return own.field(n)
	}
	options["when"] = r.operand(when, choosing)
	sql.add("condition "+strconv.Itoa(index), r, when, dialect.Condition)
	return options
}

// earlier returns a field of an event that was taken before a step.
func (c *chain) earlier(e event, step int, n *node) reference {
	switch {
	case e.not:
		c.failAt(n.at, "%s has no fields, because there is no such event", e.name)
	case e.step >= step:
		c.failAt(n.at, "%s is not known yet: a condition can use earlier steps", e.name)
	case !e.fields.Contains(n.parts[1]):
		c.failAt(n.at, "there is no field %s in %s%s", n.parts[1], e.component, meant(n.parts[1], e.fields))
	}
	found := fieldReference(e.name, n.parts[1:]...)
	if found.text = e.name + "." + n.parts[1]; !isPlain(n.parts[1]) {
		found.text = e.name + "[" + strconv.Quote(n.parts[1]) + "]"
	}
	found.text += memberText(n.parts[2:])
	return found
}

// patterned renders the fields of a match.
type patterned struct {
	*parser
	events []event
	by     []string
}

func (m patterned) renderer() *renderer {
	return &renderer{parser: m.parser, field: m.field}
}

func (m patterned) field(n *node) reference {
	c := chain{parser: m.parser}
	if len(n.parts) > 1 {
		if i := slices.IndexFunc(m.events, func(e event) bool { return e.name == n.parts[0] }); i >= 0 {
			return c.earlier(m.events[i], len(m.events), n)
		}
	}
	var having []event
	var names []string
	for _, e := range m.events {
		if !e.not {
			names = append(names, e.name)
			if e.fields.Contains(n.parts[0]) {
				having = append(having, e)
			}
		}
	}
	switch {
	case len(having) == 0 && len(n.parts) > 1:
		m.failAt(n.at, "there is no step %s%s", n.parts[0], meant(n.parts[0], names))
	case len(having) == 0:
		m.failAt(n.at, "no step has a field %s", n.parts[0])
	case len(having) > 1 && !slices.Contains(m.by, n.parts[0]):
		m.failAt(n.at, "several steps have a field %s: write %s.%s or %s.%s", n.parts[0], having[0].name, n.parts[0], having[1].name, n.parts[0])
	}
	first := &node{parts: slices.Concat([]string{having[0].name}, n.parts), at: n.at}
	return c.earlier(having[0], len(m.events), first)
}
