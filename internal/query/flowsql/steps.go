package flowsql

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/tables"
	"github.com/gstorm/gstorm/internal/query/job"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/value/rowkind"
)

// rankField is the field that top adds.
const rankField = "rank"

// hidden is the name of a column that only exists inside the view of a step.
const hidden = "`step value`"

// relation returns the result of a step, and adds its statements at the first call.
func (c *script) relation(index int) *relation {
	if c.relations[index] == nil {
		c.relations[index] = c.translate(index)
	}
	return c.relations[index]
}

func (c *script) translate(index int) *relation {
	s := &c.steps[index]
	switch {
	case s.Function != "":
		return c.call(index)
	case s.Op == "stream":
		return c.read(s, s, nil)
	case s.Op == "table":
		return c.table(s)
	case s.Op == "sql":
		return c.selection(s)
	case s.Op == "merge":
		return c.merge(s)
	}
	in := c.relation(s.From[0])
	switch s.Op {
	case "project":
		need(s, in, s.Fields...)
		return withKeyOf(in, c.view(s, "SELECT %s FROM %s", syntax.QuoteAll(s.Fields), in.name))
	case "finals":
		return withKeyOf(in, c.view(s, "SELECT * FROM %s WHERE `final`", in.name))
	case "rename":
		return c.rename(s, in)
	case "join":
		return c.join(s, in, c.relation(s.From[1]))
	case "order_by_time":
		return c.orderByTime(s, in)
	case "top":
		return c.top(s, in)
	}
	return c.aggregate(s, in)
}

// withKeyOf returns the result of a step that makes at most one row of each. A field that keeps its name counts as the same.
func withKeyOf(in, result *relation) *relation {
	if result.key == nil && in.key != nil && result.hasAll(in.key) {
		result.key, result.trustsKey = in.key, in.trustsKey
	}
	result.origins, result.lostKey, result.optional = in.origins, in.lostKey, in.optional
	if result.key == nil && in.key != nil {
		result.lostKey = in.key
	}
	return result
}

// streamName returns the name by which SQL finds what a step stream reads.
func streamName(s *gstorm.TableStep) string {
	if s.Stream == gstorm.DefaultStream {
		return s.Component
	}
	return s.Component + "." + s.Stream
}

// read returns a stream for the step s: as a table by a key, or as events if that is nil.
func (c *script) read(s, stream *gstorm.TableStep, key []string) *relation {
	c.keys[streamName(stream)] = key
	return c.describe(s, streamName(stream))
}

// table keeps the latest row of each key.
func (c *script) table(s *gstorm.TableStep) *relation {
	if stream := &c.steps[s.From[0]]; stream.Op == "stream" && c.isOnlyReadAs(stream, s.Fields) {
		events := c.read(s, stream, nil)
		need(s, events, s.Fields...)
		if spout := spoutWithDeletes(c.topology, stream.Component); spout != "" && !events.fields().Contains(rowkind.Operation) {
			c.warn(s, "table misses the deletes of %s, because the steps before it pass no field operation: begin the table at the spout, and put these steps after it", spout)
		}
		if spout := spoutBefore(c.topology, stream.Component); spout != nil && tables.PollsByDefault(spout.Implementation.Name, spout.Implementation.Options) {
			c.warn(s, "table misses the updates and deletes of %s, which reads only new rows: begin the table at the spout, and put the other steps after it. If rows are only added, set its option once to false", spout.ID)
		}
		return c.read(s, stream, s.Fields)
	}
	in := c.relation(s.From[0])
	need(s, in, s.Fields...)
	if in.updating && (in.key == nil || !containsAll(s.Fields, in.key)) {
		fail(s, "this flow is a table already, and its rows are not known to differ in %s: group by these fields instead, or use top to keep one row of each key", s.Fields)
	}
	if in.updating {
		return in
	}
	columns, condition := in.fields(), ""
	if columns.Contains(rowkind.Operation) && !s.Fields.Contains(rowkind.Operation) {
		columns = slices.DeleteFunc(columns, func(name string) bool { return !rowkind.IsColumn(name) })
		condition = " AND `operation` IS DISTINCT FROM 'delete'"
	}
	return c.view(s, "SELECT %s FROM (SELECT *, ROW_NUMBER() OVER (%s ORDER BY PROCTIME() DESC) AS %s FROM %s) WHERE %[3]s = 1%[5]s",
		syntax.QuoteAll(columns), clause("PARTITION BY", s.Fields), hidden, in.name, condition)
}

// isOnlyReadAs reports whether the script can declare a stream as a table with a primary key. A bolt has one input for each stream.
func (c *script) isOnlyReadAs(stream *gstorm.TableStep, key gstorm.Fields) bool {
	readsOtherwise := func(index int) bool {
		s := &c.steps[index]
		readsIt := slices.ContainsFunc(s.From, func(from int) bool {
			return c.steps[from].Op == "stream" && streamName(&c.steps[from]) == streamName(stream)
		})
		return readsIt && (s.Op != "table" || !slices.Equal(s.Fields, key))
	}
	return len(key) > 0 && !key.Contains(rowkind.Operation) && !slices.ContainsFunc(c.used, readsOtherwise)
}

// clause returns a clause with a list of fields; "" if there are none.
func clause(keywords string, fields []string) string {
	if len(fields) == 0 {
		return ""
	}
	return keywords + " " + syntax.QuoteAll(fields)
}

// merge translates a merge. With the option fills, its inputs can have different fields.
func (c *script) merge(s *gstorm.TableStep) *relation {
	var all gstorm.Fields
	for _, from := range s.From {
		all = append(all, slices.DeleteFunc(c.relation(from).fields(), all.Contains)...)
	}
	var parts []string
	for _, from := range s.From {
		in, items := c.relation(from), make([]string, len(all))
		if !in.hasAll(all) && s.Options["fills"] != true {
			fail(s, "the merged flows have different fields: %s; %s", c.relation(s.From[0]).fields(), c.relation(s.From[len(s.From)-1]).fields())
		}
		for i, name := range all {
			if items[i] = syntax.Quote(name); !in.fields().Contains(name) {
				items[i] = "NULL AS " + items[i]
			}
		}
		parts = append(parts, fmt.Sprintf("SELECT %s FROM %s", strings.Join(items, ", "), in.name))
	}
	return c.view(s, "%s", strings.Join(parts, " UNION ALL "))
}

func (c *script) orderByTime(s *gstorm.TableStep, in *relation) *relation {
	if in.time == "" || in.updating {
		fail(s, "order_by_time needs events with their time in a field: give each spout an event time of the same name and without a format, and keep that field in all steps")
	}
	r := *in
	r.order = "ORDER BY " + syntax.Quote(in.time)
	return &r
}

// inSQL has the beginnings of the aggregates that windows spell differently, and windowAggregate matches them.
var (
	inSQL           = map[string]string{"count()": "count(*)", "mean(": "avg(", "distinct(": "count(DISTINCT ", "list(": "array_agg(", "first(": "first_value(", "last(": "last_value("}
	windowAggregate = regexp.MustCompile(`^(count\(\)|(mean|distinct|list|first|last)\()`)
)

// wholeMean matches an expression that is a float in windows, and for TypeScript.
var wholeMean = regexp.MustCompile(`^mean\(([^()]*)\)$`)

// aggregate translates a count, sum or aggregate.
func (c *script) aggregate(s *gstorm.TableStep, in *relation) *relation {
	need(s, in, s.By...)
	unique(s, slices.Concat(s.By, s.Fields), "give the result another name")
	expressions := plan.Names(s.Options["aggregates"])
	switch field := fmt.Sprint(s.Options["field"]); s.Op {
	case "count":
		expressions = []string{"count(*)"}
	case "sum":
		need(s, in, field)
		expressions = []string{"sum(" + syntax.Quote(field) + ")"}
	}
	var items []string
	for _, name := range s.By {
		items = append(items, syntax.Quote(name))
	}
	for i, expression := range expressions[:min(len(expressions), len(s.Fields))] {
		expression = wholeMean.ReplaceAllString(expression, "CAST(avg($1) AS DOUBLE)")
		expression = windowAggregate.ReplaceAllStringFunc(expression, func(call string) string { return inSQL[call] })
		items = append(items, fmt.Sprintf("(%s\n) AS %s", expression, syntax.Quote(s.Fields[i])))
	}
	r := c.view(s, "SELECT %s FROM %s %s", strings.Join(items, ", "), in.name, clause("GROUP BY", s.By))
	if len(s.By) == 0 && r.key == nil {
		fail(s, "aggregate needs aggregates, such as sum(n) or count(*)")
	}
	r.optional = in.optional
	return r
}

// top keeps the highest rows of each group. The other fields decide between equal ones, so that the order of arrival does not.
func (c *script) top(s *gstorm.TableStep, in *relation) *relation {
	need(s, in, slices.Concat(s.By, s.Fields)...)
	unique(s, append(in.fields(), rankField), "leave it out with project first")
	n, err := strconv.Atoi(fmt.Sprint(s.Options["n"]))
	if err != nil || n < 1 {
		fail(s, "top needs a number of rows from 1 on, not %v", s.Options["n"])
	}
	checkTopAfterWindows(s, in)
	var order []string
	for _, name := range s.Fields {
		order = append(order, syntax.Quote(name)+" DESC NULLS LAST")
	}
	ties := in.key
	if ties == nil {
		ties = in.fields()
	}
	for _, name := range ties {
		if !s.By.Contains(name) && !s.Fields.Contains(name) {
			order = append(order, syntax.Quote(name)+" NULLS LAST")
		}
	}
	return c.view(s, "SELECT * FROM (SELECT *, ROW_NUMBER() OVER (%s ORDER BY %s) AS %s FROM %s) WHERE %[3]s <= %[5]d",
		clause("PARTITION BY", s.By), strings.Join(order, ", "), syntax.Quote(rankField), in.name, n)
}

// checkTopAfterWindows refuses a step top that would rank the results of all windows together. Directly after a window it ranks those of each.
func checkTopAfterWindows(s *gstorm.TableStep, in *relation) {
	bounds := slices.DeleteFunc([]string{"window_start", "window_end"}, func(name string) bool { return !in.hasAll([]string{name}) })
	if s.Options["after_windows"] == true && len(bounds) > 0 && !slices.ContainsFunc(bounds, s.By.Contains) {
		fail(s, "top would rank the results of all windows together, because a step is between it and the window: add %s to a group_by before it. "+
			"For the highest results of all time, pass the flow to table with its key first", bounds[0])
	}
}

// alias declares the names by which a step sql reads its flows, and makes its functions known.
func (c *script) alias(s *gstorm.TableStep) {
	for _, function := range plan.Names(s.Options["functions"]) {
		c.env.Functions = append(c.env.Functions, function)
		if s.Code != "" {
			c.functions[function] = gstorm.Config{gstorm.CallCode: []string{s.Code}}
		}
	}
	for i, name := range plan.Names(s.Options["names"]) {
		in := c.relation(s.From[i])
		if in.name == syntax.Quote(name) || c.aliases[name] == in.name {
			continue
		}
		if c.topology.Component(name) != nil || c.aliases[name] != "" {
			fail(s, "sql: %s is the name of a component or of another flow already: pass this flow under another name", name)
		}
		c.aliases[name] = in.name
		c.generate(s, "CREATE VIEW %s AS SELECT * FROM %s", syntax.Quote(name), in.name)
	}
}

// selection translates a step sql that other steps follow.
func (c *script) selection(s *gstorm.TableStep) *relation {
	c.alias(s)
	text := fmt.Sprint(s.Options["text"])
	statements, err := syntax.Parse(text)
	if err != nil {
		c.add(job.Origin{At: s.At}, text)
		c.compile() // it reports the error with its line
	}
	runs := func(statement *syntax.Statement) bool { return statement.Query != nil || statement.Insert != nil }
	if len(statements) == 0 || slices.IndexFunc(statements, runs) != len(statements)-1 || statements[len(statements)-1].Query == nil {
		fail(s, "sql only returns a flow if it ends with a SELECT, and has no other query or INSERT: move these to a call of their own")
	}
	last := statements[len(statements)-1]
	c.add(job.Origin{At: s.At}, text[:last.At])
	line := gstorm.Position{File: s.At.File, Line: s.At.Line + strings.Count(text[:last.At], "\n")}
	c.add(job.Origin{At: s.At, Step: s.Op}, "CREATE VIEW "+syntax.Quote(s.ID)+" AS")
	c.text = strings.TrimSuffix(c.text, ";\n") // the user's query is the rest of that statement
	c.add(job.Origin{At: line}, text[last.At:last.End])
	r := c.describe(s, s.ID)
	for i, name := range plan.Names(s.Options["names"]) {
		if in := c.relation(s.From[i]); r.key == nil && in.key != nil && r.hasAll(in.key) && keepsRows(last.Query, name, in.key) {
			r.key, r.trustsKey = in.key, in.trustsKey
		}
	}
	return r
}

// keepsRows reports whether a query makes at most one row of each row of a table, and selects the columns of its key as they are.
func keepsRows(q *syntax.Query, table string, key []string) bool {
	s := q.Select
	if s == nil || q.With != nil || s.From == nil || s.From.Columns != nil || s.Group != nil || s.Sets != nil {
		return false
	}
	if len(s.From.Table) != 1 || s.From.Table[0].Text != table {
		return false
	}
	var selected []string
	for _, item := range s.Items {
		switch e := item.Expr; {
		case e.Op == "UNNEST" || syntax.ReturnsSet(e.Op):
			return false
		case e.Kind == syntax.Star && e.Args == nil:
			selected = append(selected, key...)
		case e.Kind == syntax.Path && item.Name == "":
			selected = append(selected, e.Names[len(e.Names)-1].Text)
		}
	}
	return containsAll(selected, key)
}
