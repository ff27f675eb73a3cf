package planner

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/logical"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// canon gives terms and columns their logical.Expr.ID. It visits each node after its inputs.
type canon struct {
	columns map[*column]string
	terms   map[*term]string
	// node tells the current node from the others of its kind, such as the two scans of a self-join. It is "" for a projection or call.
	node string
	// stateful counts the nodes with state so far. Rows wait in them, so the clock has another value afterwards.
	stateful int
}

// synonyms has the canonical names of functions that have several.
var synonyms = map[string]string{
	"VARIANCE": "VAR_SAMP", "STDDEV": "STDDEV_SAMP", "STRING_AGG": "LISTAGG", "IFNULL": "COALESCE", "CEILING": "CEIL", "CURRENT_TIMESTAMP": "NOW",
}

// fact returns a term that is never computed, and only describes a column or a clause. It must have no names of the user in op.
func fact(op, text string, args ...*term) *term { return &term{op: op, text: text, args: args} }

// setting returns the fact of a text without columns.
func setting(format string, args ...any) *term {
	text := fmt.Sprintf(format, args...)
	return fact(text, text)
}

// field returns the fact of a source's column. The width of an integer only decides which rows fail.
func field(c syntax.Column) *term {
	if c.Type.Kind == value.Integer {
		c.Type = value.Integer.Type()
	}
	return fact(fmt.Sprintf("%q %s", cmp.Or(c.Metadata, c.Name.Text), c.Type), c.Name.Text)
}

// ordering returns the items of ORDER BY as facts.
func ordering(terms []*term, order []syntax.Order) (items []*term) {
	for i, t := range terms {
		direction := ""
		if order[i].Descending {
			direction = " DESC"
		}
		if order[i].NullsFirst {
			direction += " NULLS FIRST"
		}
		items = append(items, fact(fmt.Sprint(i, direction), t.text+direction, t))
	}
	return items
}

func (k *canon) column(c *column) string {
	if k.columns[c] == "" {
		id := k.term(c.definition)
		if k.node != "" {
			id = logical.ID(k.node, id)
		}
		k.columns[c] = id
	}
	return k.columns[c]
}

func (k *canon) term(t *term) string {
	switch {
	case t.column != nil:
		return k.column(t.column)
	case t.subquery != nil && t.subquery.values != nil:
		return k.term(t.subquery.values[0])
	case k.terms[t] != "":
		return k.terms[t]
	}
	op, args := cmp.Or(synonyms[t.op], t.op), t.args
	switch {
	case t.function != nil:
		op = fmt.Sprint("function ", strings.ToLower(t.op), " ", t.function.Returns)
	case t.aggregate != nil: // its node has the window
		arguments, filter, order, _, _ := t.parts()
		op, args = fmt.Sprint(op, t.aggregate.Distinct, len(arguments)), slices.Concat(arguments, filter, ordering(order, t.aggregate.Order))
	case t.volatile:
		op = fmt.Sprint(op, k.stateful)
	case op == "AND" || op == "OR":
		args = operands(t, op)
	}
	ids := make([]string, len(args))
	for i, arg := range args {
		ids[i] = k.term(arg)
	}
	switch op {
	case ">", ">=":
		op = mirrored[op]
		slices.Reverse(ids)
	case "AND", "OR", "=", "<>", "+", "*", "set":
		slices.Sort(ids)
	case "IN":
		slices.Sort(ids[1:])
	}
	k.terms[t] = logical.ID(op, ids...)
	return k.terms[t]
}

// operands returns those of an associative operator.
func operands(t *term, op string) []*term { return appendOperands(nil, t, op) }

func appendOperands(all []*term, t *term, op string) []*term {
	if t.op != op {
		return append(all, t)
	}
	for _, arg := range t.args {
		all = appendOperands(all, arg, op)
	}
	return all
}

// nullable gives new IDs to columns that an outer join fills with nulls. COALESCE(x, 0) before such a join differs from the same after it.
func (k *canon) nullable(columns []*column) {
	for _, c := range columns {
		k.columns[c] = logical.ID("nullable", k.node, k.column(c))
	}
	clear(k.terms)
}

func (k *canon) clause(name string, terms ...*term) logical.Clause {
	c := logical.Clause{Name: name}
	for _, t := range terms {
		c.Items = append(c.Items, logical.Expr{ID: k.term(t), Text: t.text})
	}
	return c
}

// row returns the columns of a stored row.
func (k *canon) row(layout []*column) []logical.Expr {
	row := make([]logical.Expr, len(layout))
	for i, c := range layout {
		if c.compute == nil {
			row[i] = logical.Expr{ID: k.column(c), Text: c.label}
		}
	}
	return row
}

// aggregates returns those that compute some columns.
func (k *canon) aggregates(columns []*column) (list []logical.Expr) {
	for _, c := range columns {
		e := logical.Expr{ID: k.column(c), Text: c.text(), Name: c.alias}
		if t := c.definition; t.aggregate != nil {
			arguments, _, order, _, _ := t.parts()
			e.Form = fmt.Sprint(t.op, " ", t.aggregate.Distinct)
			for _, arg := range arguments {
				e.Form += " " + arg.shape.Type.Loose().String()
			}
			for _, item := range ordering(order, t.aggregate.Order) {
				e.Form += " " + k.term(item)
			}
		}
		list = append(list, e)
	}
	return list
}

// text returns what computes a column, for messages.
func (c *column) text() string {
	t := c.definition
	if t == nil {
		return c.label
	}
	if t.aggregate == nil {
		return t.text
	}
	text := t.text
	_, filter, order, _, _ := t.parts()
	if t.aggregate.Distinct {
		text = strings.Replace(text, "(", "(DISTINCT ", 1)
	}
	if len(order) > 0 {
		text = strings.TrimSuffix(text, ")") + " ORDER BY " + nameTerms(ordering(order, t.aggregate.Order)) + ")"
	}
	if filter != nil {
		text += " FILTER (WHERE " + filter[0].text + ")"
	}
	return text
}

func nameTerms(terms []*term) string {
	texts := make([]string, len(terms))
	for i, t := range terms {
		texts[i] = t.text
	}
	return strings.Join(texts, ", ")
}

// nameAggregate notes the first name that the user gives to an aggregate, or to a function of it and of constants.
func nameAggregate(item binding) {
	t := item.term
	for len(t.args) > 0 && !slices.ContainsFunc(t.args[1:], func(arg *term) bool { return !arg.shape.Constant }) {
		t = t.args[0]
	}
	c := t.column
	if c != nil && c.alias == "" && c.definition != nil && !strings.EqualFold(item.name, c.definition.op) && !strings.EqualFold(item.name, item.term.op) {
		c.alias = item.name
	}
}
