package sql

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/sql/dialect"
)

// Components returns the built-in components of a query. The last one has the name behind INTO. The error is an *Error.
func (q *Query) Components(streams Streams) (made []gstorm.Component, err error) {
	defer catch(&err)
	c := &chain{parser: &parser{query: q.text}, into: q.Into}
	if q.pattern {
		c.match(q, streams)
	} else {
		c.sources(q, streams)
		c.steps(q)
	}
	if q.once.seconds != 0 {
		c.once(q)
	}
	c.made[len(c.made)-1].ID = q.Into
	return c.made, nil
}

// Sources returns the names of what the query reads, as it is written: components, perhaps with a stream behind a dot.
func (q *Query) Sources() []string {
	var names []string
	for _, s := range q.steps {
		for _, c := range s.choices {
			names = append(names, strings.Join(c.names, "."))
		}
	}
	return names
}

// chain is components that follow each other.
type chain struct {
	*parser
	scope  scope
	into   string
	made   []gstorm.Component
	inputs []gstorm.Input // of the next component
}

// filter returns the options of a bolt filter.
func filter(r *renderer, condition *node) map[string]any {
	var sql trees
	options := map[string]any{"when": r.operand(condition, choosing)}
	sql.add("when", r, condition, dialect.Condition)
	return sql.into(options)
}

// add adds a built-in bolt behind the last one. keys are the fields of its grouping; nil: any task gets a tuple.
func (c *chain) add(suffix, name string, options map[string]any, grouping gstorm.Grouping, keys ...string) {
	id := c.into + "." + suffix
	for i := range c.inputs {
		c.inputs[i].Grouping, c.inputs[i].Fields = grouping, keys
	}
	c.made = append(c.made, gstorm.Component{
		ID: id, Kind: gstorm.BoltKind, Parallelism: 1, Inputs: c.inputs,
		Implementation: gstorm.Implementation{Type: gstorm.BuiltinImplementation, Name: name, Options: options},
	})
	c.inputs = []gstorm.Input{{From: id}}
}

// sources sets the inputs and the scope. Several streams are joined.
func (c *chain) sources(q *Query, streams Streams) {
	c.scope.parser = c.parser
	for _, s := range q.steps {
		in := c.find(s.choices[0].source, streams)
		if slices.ContainsFunc(c.scope.inputs, func(other input) bool { return other.name == in.name }) {
			c.failAt(in.at, "two streams have the name %s: add an alias to one of them", in.name)
		}
		if slices.ContainsFunc(c.scope.inputs, func(other input) bool { return other.component == in.component && other.stream == in.stream }) {
			c.failAt(in.at, "%s is joined with itself: make a second stream of it with a query of its own", in.component)
		}
		c.scope.inputs = append(c.scope.inputs, in)
		c.inputs = append(c.inputs, gstorm.Input{From: in.component, Stream: in.stream})
	}
	if len(q.joins) > 0 {
		c.join(q)
		return
	}
	for _, name := range c.scope.inputs[0].fields {
		c.scope.columns = append(c.scope.columns, column{0, name, name})
	}
}

// join adds a join of all sources.
func (c *chain) join(q *Query) {
	var on []string
	for i, j := range q.joins {
		fields := j.using
		if j.on != nil {
			fields = c.equal(j.on, i+1)
		}
		for _, name := range fields {
			for _, in := range c.scope.inputs[:i+2] {
				if !in.fields.Contains(name) {
					c.failAt(j.at, "%s has no field %s, which the join needs%s", in.component, name, meant(name, in.fields))
				}
			}
		}
		if i > 0 && !slices.Equal(slices.Sorted(slices.Values(on)), slices.Sorted(slices.Values(fields))) {
			c.failAt(j.at, "all joins of a query are by the same fields: join the others in a query of their own")
		}
		if i == 0 {
			on = fields
		}
	}
	sides := make([]string, len(c.scope.inputs))
	for i, in := range c.scope.inputs {
		sides[i] = in.name
	}
	options := map[string]any{"on": on, "sides": sides}
	if q.joins[0].table {
		options["table"] = sides[1:]
	} else {
		options["within"] = q.within.seconds
	}
	if q.joins[0].left {
		options["kind"], c.scope.leftJoin = "left", options
	}
	c.add("join", "join", options, gstorm.FieldsGrouping, on...)
	for _, name := range on {
		c.scope.columns = append(c.scope.columns, column{-1, name, name})
	}
	for i, in := range c.scope.inputs {
		for _, field := range in.fields {
			if slices.Contains(on, field) {
				continue
			}
			name := field
			if slices.ContainsFunc(c.scope.inputs, func(other input) bool { return other.name != in.name && other.fields.Contains(field) }) {
				name = in.name + "_" + field // as the join names it
			}
			c.scope.columns = append(c.scope.columns, column{i, field, name})
		}
	}
}

// equal returns the fields of a condition such as a.user = b.user AND a.shop = b.shop. joined is the index of the new source.
func (c *chain) equal(on *node, joined int) []string {
	if on.form == binaryForm && on.op == "and" {
		return append(c.equal(on.args[0], joined), c.equal(on.args[1], joined)...)
	}
	const want = "ON compares fields of both streams, such as ON a.user = b.user; other conditions follow WHERE"
	if on.form != binaryForm || on.op != "==" || len(on.args[0].parts) != 2 || len(on.args[1].parts) != 2 {
		c.failAt(on.at, want)
	}
	one, other := on.args[0].parts, on.args[1].parts
	for _, arg := range on.args {
		if !slices.ContainsFunc(c.scope.inputs, func(in input) bool { return in.name == arg.parts[0] }) {
			var names []string
			for _, in := range c.scope.inputs {
				names = append(names, in.name)
			}
			c.failAt(arg.at, "there is no stream %s%s", arg.parts[0], meant(arg.parts[0], names))
		}
	}
	if name := c.scope.inputs[joined].name; (one[0] == name) == (other[0] == name) {
		c.failAt(on.at, want)
	}
	if one[1] != other[1] {
		c.failAt(on.at, "joined fields have the same name in both streams: rename one with a query of its own, such as SELECT %s AS %s", other[1], one[1])
	}
	return []string{one[1]}
}

// steps adds what follows the sources: WHERE, WINDOW, HAVING and SELECT.
func (c *chain) steps(q *Query) {
	if q.where != nil {
		c.add("where", "filter", filter(c.scope.rows("conditions on aggregates follow HAVING"), q.where), gstorm.LocalOrShuffle)
	}
	if q.window != nil {
		c.window(q)
		return
	}
	rows := c.scope.rows("it needs a window")
	fields := make([]any, len(q.items))
	var sql trees
	for i, item := range q.items {
		fields[i] = map[string]any{item.name: rows.value(item.value)}
		sql.add("field "+item.name, rows, item.value, dialect.Value)
	}
	if len(fields) == 0 {
		fields = c.scope.star()
	}
	c.selected(fields, sql, c.scope.names())
}

// selected adds a bolt map, unless it would change nothing. fields is its option, empty for all fields; names are those of the fields that it gets.
func (c *chain) selected(fields []any, sql trees, names []string) {
	same := len(fields) == 0 || len(fields) == len(names)
	for i, f := range fields {
		same = same && f.(map[string]any)[names[i]] == fieldText(names[i], nil)
	}
	switch {
	case !same:
		c.add("select", "map", sql.into(map[string]any{"fields": fields}), gstorm.LocalOrShuffle)
	case len(c.made) == 0:
		c.add("select", "filter", map[string]any{"when": "true"}, gstorm.LocalOrShuffle)
	}
}

// once adds a bolt that drops results of which there was one already. Its fields are those of the results, also by the names that they have in SELECT.
func (c *chain) once(q *Query) {
	names := c.scope.names()[:len(c.scope.columns)]
	if len(q.items) > 0 {
		names = nil
	}
	for _, i := range q.items {
		names = append(names, i.name)
	}
	var by []string
	for _, n := range q.once.fields {
		name := strings.Join(n.parts, ".")
		if i := slices.IndexFunc(q.items, func(i item) bool { return i.value.same(n) }); i >= 0 {
			name = q.items[i].name
		}
		if !slices.Contains(names, name) {
			c.failAt(n.at, "the results have no field %s%s", name, meant(name, names))
		}
		if !slices.Contains(by, name) {
			by = append(by, name)
		}
	}
	options, grouping := map[string]any{"within": q.once.seconds}, gstorm.Global
	if len(by) > 0 {
		options["by"], grouping = by, gstorm.FieldsGrouping
	}
	c.add("once", "once", options, grouping, by...)
}

// Fields that the built-in bolt window adds.
const (
	startField = "window_start"
	endField   = "window_end"
)

// window adds a window with its aggregates, the condition of HAVING, and the fields of SELECT.
func (c *chain) window(q *Query) {
	var by []string
	for _, n := range q.group {
		col, members := c.scope.column(n)
		if len(members) > 0 {
			c.failAt(n.at, "GROUP BY has only fields: a query before this one can take %s out of %s", members[len(members)-1], n.parts[0])
		}
		if !slices.Contains(by, col.name) {
			by = append(by, col.name)
		}
	}
	w := &windowed{scope: &c.scope, by: by, query: q, outputs: slices.Concat(by, []string{startField, endField})}
	selected := make([]any, len(q.items))
	var sql trees
	for i, item := range q.items {
		value := ""
		if item.value.aggregated() != nil {
			w.output(item.name, item.value)
			value = fieldText(item.name, nil)
		} else {
			value = w.groups().value(item.value)
			sql.add("field "+item.name, w.groups(), item.value, dialect.Value)
		}
		selected[i] = map[string]any{item.name: value}
	}
	var having map[string]any
	if q.having != nil {
		having = filter(w.conditions(), expanded(q.having, q.items))
	}
	options := w.sql.into(maps.Clone(q.window))
	options["fields"] = w.fields
	grouping := gstorm.Global
	if len(by) > 0 {
		options["by"], grouping = by, gstorm.FieldsGrouping
	}
	c.add("window", "window", options, grouping, by...)
	if having != nil {
		c.add("having", "filter", having, gstorm.LocalOrShuffle)
	}
	c.selected(selected, sql, w.outputs)
}

// windowed has the fields behind a window.
type windowed struct {
	*scope
	query   *Query
	by      []string
	fields  []any    // the option fields of the built-in bolt window
	outputs []string // the names of all fields that it emits
	sql     trees
	stored  int // how many aggregates it has
}

// output adds a field that the built-in bolt window computes.
func (w *windowed) output(name string, n *node) {
	r := &renderer{parser: w.parser, formula: true, field: func(n *node) reference {
		w.failAt(n.at, "%s is outside of the aggregate: write last(%s)", strings.Join(n.parts, "."), strings.Join(n.parts, "."))
		return reference{}
	}}
	r.aggregate = func(n *node) reference { return reference{text: w.aggregate(n)} }
	text := r.value(n)
	if slices.Contains(w.outputs, name) {
		w.failAt(n.at, "the window has a field %s already: add AS and another name", name)
	}
	w.fields, w.outputs = append(w.fields, map[string]any{name: text}), append(w.outputs, name)
	r.aggregate = w.store
	w.sql.add("field "+name, r, n, dialect.Formula)
}

// store adds the argument of the next aggregate, in the order of the text, and returns the tree of its result.
func (w *windowed) store(n *node) reference {
	key := fmt.Sprint("aggregate ", w.stored)
	w.stored++
	result := fieldReference(key).tree
	if len(n.args) == 0 || n.args[0].form == starForm {
		return reference{tree: result}
	}
	argument, zero := n.args[0], &node{form: valueForm, op: "0"}
	switch {
	case n.op == "sum":
		result = []any{"SUM", result}
	case n.op == "count" && !n.distinct:
		argument = &node{form: caseForm, args: []*node{{form: presentForm, args: n.args}, {form: valueForm, op: "1"}, zero}, at: n.at}
		result = []any{"COALESCE", result, []any{dialect.Number, zero.op}}
	}
	w.sql.add(key, w.rows(""), argument, dialect.Value)
	return reference{tree: result}
}

// aggregate returns an aggregate as the built-in bolt window has it.
func (w *windowed) aggregate(n *node) string {
	rows := w.rows("it can't be part of another one")
	name := n.aggregate()
	want := 1
	if name == "top" {
		want = 2
	}
	switch {
	case name == "count" && (len(n.args) == 0 || n.args[0].form == starForm):
		return "count()"
	case len(n.args) != want && (name == "min" || name == "max"):
		w.failAt(n.at, "%s has 1 argument; least and greatest compare several values", n.op)
	case len(n.args) != want:
		w.failAt(n.at, "%s has %s, not %d", n.op, argumentCount(want, want), len(n.args))
	case name == "top" && (n.args[1].form != valueForm || strings.Trim(n.args[1].op, "0123456789") != ""):
		w.failAt(n.args[1].at, "the second argument of top is an integer: how many values it has")
	case name == "count" && n.distinct:
		return "distinct(" + rows.value(n.args[0]) + ")"
	case name == "count":
		return "sum(" + rows.valued(n.args[0], adding) + " == nil ? 0 : 1)"
	}
	if name == "top" {
		return "top(" + rows.value(n.args[0]) + ", " + n.args[1].op + ")"
	}
	return name + "(" + rows.value(n.args[0]) + ")"
}

// groups renders expressions on what all tuples of a group have in common.
func (w *windowed) groups() *renderer {
	r := w.rows("")
	r.field = func(n *node) reference {
		if len(n.parts) == 1 && (n.parts[0] == startField || n.parts[0] == endField) {
			return fieldReference(n.parts[0])
		}
		col, members := w.column(n)
		if !slices.Contains(w.by, col.name) {
			name := strings.Join(n.parts, ".")
			w.failAt(n.at, "%s is neither in GROUP BY nor in an aggregate: add GROUP BY %s, or write last(%s)", name, name, name)
		}
		return fieldReference(col.name, members...)
	}
	return r
}

// conditions renders HAVING. Aggregates that SELECT does not have become fields of the window.
func (w *windowed) conditions() *renderer {
	r := w.groups()
	for _, i := range w.query.items {
		if i.value.aggregate() == "count" {
			r.present = append(r.present, fieldText(i.name, nil)) // other aggregates can be nil
		}
	}
	var added []item
	groups := r.field
	r.field = func(n *node) reference {
		if len(n.parts) == 1 && slices.ContainsFunc(w.query.items, func(i item) bool { return i.name == n.parts[0] && i.value.aggregated() != nil }) {
			return fieldReference(n.parts[0])
		}
		return groups(n)
	}
	r.aggregate = func(n *node) reference {
		for _, item := range slices.Concat(w.query.items, added) {
			if item.value.same(n) {
				return fieldReference(item.name)
			}
		}
		name := fmt.Sprintf("having_%d", len(added)+1)
		w.output(name, n)
		added = append(added, item{n, name})
		return fieldReference(name)
	}
	return r
}

// expanded returns an expression in which the names of items without aggregates are replaced by their values.
func expanded(n *node, items []item) *node {
	if n.form == nameForm && len(n.parts) == 1 {
		for _, i := range items {
			if i.name == n.parts[0] && i.value.aggregated() == nil {
				return i.value
			}
		}
		return n
	}
	whole := *n
	whole.args = make([]*node, len(n.args))
	for i, arg := range n.args {
		whole.args[i] = expanded(arg, items)
	}
	return &whole
}
