package sql

import (
	"math"
	"reflect"
	"slices"
	"time"

	"github.com/gstorm/gstorm/internal/sql/dialect"
	sqlvalue "github.com/gstorm/gstorm/internal/sql/value"
)

// Need says which tuples of a stream a query needs. The others change nothing for it.
type Need struct {
	Component, Stream string  // Stream is "" for the default one
	Equal             []Equal // what a tuple must have, all of it; empty: the query needs every tuple
}

// Equal says that a field has one of some values: texts, truth values, and numbers as float64. If the first is a number, all are,
// and a string counts as the number in it.
type Equal struct {
	Field  string
	Values []any
}

// mostCombinations is how many combinations of values a Need has at most.
const mostCombinations = 1000

// Extract returns which tuples a query needs. It needs a tuple if one of the needs fits. Where there is only one, Extract removes what it says from
// the conditions of the query, so that queries with other constants become the same components. The error is an *Error.
func (q *Query) Extract(streams Streams) (needs []Need, err error) {
	defer catch(&err)
	p := &parser{query: q.text}
	all := slices.ContainsFunc(q.steps, func(s step) bool { return s.next }) // also tuples that fit no step come in between
	for _, s := range q.steps {
		for _, c := range s.choices {
			in := p.find(c.source, streams)
			need := Need{Component: in.component, Stream: in.stream}
			switch {
			case q.pattern && !all:
				need.Equal, _ = in.extract(c.when, 1)
			case !q.pattern && len(q.joins) == 0:
				need.Equal, q.where = in.extract(q.where, 1)
			}
			need.respell()
			needs = append(needs, need)
		}
	}
	return needs, nil
}

// respell adds the values of other types that equal the constants, such as the number 5 for the string, because tuples are found by
// their values as they are.
func (n *Need) respell() {
	combinations := 1
	for _, e := range n.Equal {
		combinations *= len(e.Values)
	}
	for i, e := range n.Equal {
		all := slices.Clone(e.Values)
		for _, v := range e.Values {
			all = append(all, dialect.Spellings(v)...)
		}
		if combinations = combinations / len(e.Values) * len(all); combinations > 10*mostCombinations {
			return
		}
		n.Equal[i].Values = all
	}
}

// extract returns the comparisons of fields with constants without which a condition is not true, and the rest of the condition, nil if there is none.
// combinations is how many the values before it have.
func (in *input) extract(when *node, combinations int) (found []Equal, rest *node) {
	if when == nil || when.form != binaryForm || when.op != "and" {
		if e := in.equal(when); e != nil && combinations*len(e.Values) <= mostCombinations {
			return []Equal{*e}, nil
		}
		return nil, when
	}
	left, restLeft := in.extract(when.args[0], combinations)
	for _, e := range left {
		combinations *= len(e.Values)
	}
	right, restRight := in.extract(when.args[1], combinations)
	found = append(left, right...)
	switch {
	case restLeft == nil:
		return found, restRight
	case restRight == nil:
		return found, restLeft
	}
	return found, compared("and", restLeft, restRight)
}

// equal returns a comparison of a field with constants, or nil if the condition is something else.
func (in *input) equal(when *node) *Equal {
	if when == nil || when.form != binaryForm {
		return nil
	}
	left, right := when.args[0], when.args[1]
	switch {
	case when.op == "==":
		if left.form != nameForm {
			left, right = right, left
		}
		right = &node{form: listForm, args: []*node{right}}
	case when.op != "in" || when.not || right.form != listForm:
		return nil
	}
	e := &Equal{Field: in.own(left)}
	for _, arg := range right.args {
		value := constant(arg)
		if value == nil || len(e.Values) > 0 && reflect.TypeOf(value) != reflect.TypeOf(e.Values[0]) {
			return nil
		}
		if !slices.Contains(e.Values, value) {
			e.Values = append(e.Values, value)
		}
	}
	if e.Field == "" {
		return nil
	}
	return e
}

// own returns the field of the stream that an expression is, or "".
func (in *input) own(n *node) string {
	if n.form != nameForm {
		return ""
	}
	parts := n.parts
	if len(parts) == 2 && parts[0] == in.name {
		parts = parts[1:]
	}
	if len(parts) != 1 || !in.fields.Contains(parts[0]) {
		return ""
	}
	return parts[0]
}

// exact is below the numbers of which floats have all.
const exact = 1 << 53

// constant returns the value that an expression always has, or nil. It returns nil for numbers that equal others as floats, and for times, which
// have many spellings.
func constant(n *node) any {
	switch {
	case n.form == textForm && !sqlvalue.LooksLikeTime(n.op):
		return n.op
	case n.form == minusForm && n.args[0].form == valueForm:
		if f, isNumber := constant(n.args[0]).(float64); isNumber {
			return -f
		}
	case n.form == valueForm && (n.op == "true" || n.op == "false"):
		return n.op == "true"
	case n.form == valueForm && n.op != "nil":
		if f := parseNumber(n.op); f < exact {
			return f
		}
	}
	return nil
}

// Span returns how much later than its last tuple a query may have results.
func (q *Query) Span() time.Duration {
	seconds := 2*q.within.seconds + q.once.seconds // a join can need twice the time
	for _, s := range q.steps {
		seconds += s.seconds
	}
	if q.window["tuples"] != nil {
		return maxTime // such windows don't go by time, and the last ones come at the end
	}
	if q.window["calendar"] != nil {
		seconds += 367 * units["d"]
	}
	for _, name := range []string{"length", "gap"} {
		length, _ := q.window[name].(float64)
		seconds += length
	}
	return time.Duration(seconds * float64(time.Second))
}

// TimedSources returns those of Sources on whose event time the results depend.
func (q *Query) TimedSources() []string {
	switch {
	case len(q.joins) > 0 && q.joins[0].table && q.window == nil:
		return nil // a lookup also works without times
	case len(q.joins) > 0 && q.joins[0].table:
		return q.Sources()[:1]
	case q.pattern || len(q.joins) > 0 || q.once.seconds != 0 || q.window != nil && q.window["tuples"] == nil:
		return q.Sources()
	}
	return nil
}

// Zone returns the time zone of the query's window; "": it has none.
func (q *Query) Zone() string {
	zone, _ := q.window["zone"].(string)
	return zone
}

// Period returns the time between two moments at which windows of the query can close; 0: something can happen at any time.
func (q *Query) Period() time.Duration {
	if q.pattern || len(q.joins) > 0 || q.once.seconds != 0 || q.window["zone"] != nil || q.window["offset"] != nil {
		return 0
	}
	length, _ := q.window["length"].(float64)
	slide, slides := q.window["slide"].(float64)
	switch {
	case !slides:
		return time.Duration(length * float64(time.Second))
	case math.Mod(length, slide) != 0:
		return 0 // windows begin at multiples of the slide, and end between them
	}
	return time.Duration(slide * float64(time.Second))
}
