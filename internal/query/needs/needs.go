// Package needs finds the tuples that a standing query can do without, from the constants in its conditions.
package needs

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// Need says which tuples of a stream a standing query needs at one place. The others do not change its result.
type Need struct {
	Component, Stream string
	// Equal must all hold; empty: it needs every tuple. The query still checks its conditions.
	Equal []Equal
}

// Equal says that the Key of a field is one of some values: strings, booleans, or numbers as float64.
type Equal struct {
	Field      string
	Comparison Comparison
	Values     []any
}

// Comparison says how a field of any type is compared with some constants. The zero value converts nothing.
type Comparison int

// The comparisons, by the type of their constants.
const (
	withStrings Comparison = iota + 1
	withNumbers
	withDigits // strings that are numbers, and so can equal one
	withBooleans
	// WithNumerals compares with numbers, and never fails: a string counts as the number in it, and other values equal none.
	WithNumerals
)

// Key returns what to look for among Equal.Values, as a string, boolean or number; nil: the value equals no constant. comparable is false if
// the comparison may fail, and the query has to get the tuple to report that.
func (c Comparison) Key(v any) (key any, comparable bool) {
	if text, is := v.(string); is && c == WithNumerals {
		return c.parse(text), true
	}
	if c == 0 || c == WithNumerals {
		return v, true
	}
	switch given := v.(type) {
	case nil:
		return nil, true
	case int, int64, float64, json.Number:
		return v, c == withNumbers || c == withDigits
	case bool:
		return v, c == withBooleans
	case string:
		if c == withStrings {
			return v, true
		}
		key = c.parse(given)
		return key, key != nil || c == withDigits
	}
	return c.keyOfOther(v)
}

// parse returns the key of a string, or nil.
func (c Comparison) parse(text string) (key any) {
	_ = value.Catch(func() { // key stays nil
		if c == withBooleans {
			to := value.Boolean.Type()
			key = value.Cast(text, &to)
		} else if n, is := value.ParseNumber(strings.TrimSpace(text)); is {
			key = value.ToFloat(n)
		}
	})
	return key
}

// keyOfOther is Key for the other types of Go.
func (c Comparison) keyOfOther(v any) (key any, comparable bool) {
	if value.Catch(func() { v = value.Export(value.Import(v)) }) != nil || value.KindOf(value.Import(v)) >= value.Array {
		return nil, false
	}
	return c.Key(v)
}

// Condition is an operand of AND in a WHERE that compares a column of a table with constants.
type Condition struct {
	column    string
	constants []*syntax.Expr
}

// mostCombinations is how many combinations of values a Need has at most.
const mostCombinations = 1000

// Of returns the need of a place with some conditions. isField reports whether a column is a field of the stream's tuples as they are.
func Of(component, stream string, conditions []Condition, isField func(column string) bool) Need {
	need, combinations := Need{Component: component, Stream: stream}, 1
	for _, c := range conditions {
		if !isField(c.column) || combinations*len(c.constants) > mostCombinations {
			continue
		}
		if e, ok := equalOf(c); ok {
			need.Equal, combinations = append(need.Equal, e), combinations*len(e.Values)
		}
	}
	return need
}

// equalOf returns false unless all constants are strings, or numbers, or booleans.
func equalOf(c Condition) (e Equal, ok bool) {
	e.Field = c.column
	for _, constant := range c.constants {
		v, with := constant.Value, withStrings
		switch kind := value.KindOf(v); {
		case kind.Numeric():
			v, with = value.ToFloat(v), withNumbers
		case kind == value.Boolean:
			with = withBooleans
		case kind != value.Text:
			return e, false
		}
		if e.Comparison != 0 && e.Comparison != with {
			return e, false
		}
		e.Comparison, e.Values = with, append(e.Values, v)
	}
	if e.Comparison == withStrings && !slices.ContainsFunc(e.Values, func(v any) bool { return withDigits.parse(v.(string)) == nil }) {
		e.Comparison = withDigits
		for i, v := range e.Values {
			e.Values[i] = withDigits.parse(v.(string))
		}
	}
	return e, true
}

// NoteConditions adds the comparisons with constants in a WHERE to the tables whose rows can be left out by them.
func NoteConditions(sel *syntax.Select, where map[*syntax.From][]Condition) {
	var visit func(e *syntax.Expr)
	visit = func(e *syntax.Expr) {
		if e == nil || e.Kind != syntax.Call {
			return
		}
		args := e.Args
		switch {
		case e.Op == "AND":
			visit(args[0])
			visit(args[1])
			return
		case e.Op == "=" && len(args) == 2 && args[0].Kind == syntax.Literal:
			args = []*syntax.Expr{args[1], args[0]}
		case e.Op != "=" && e.Op != "IN" || len(args) < 2:
			return
		}
		names := args[0].Names
		if args[0].Kind != syntax.Path || len(names) > 2 || slices.ContainsFunc(args[1:], func(e *syntax.Expr) bool { return e.Kind != syntax.Literal }) {
			return
		}
		table, column := "", names[len(names)-1].Text
		if len(names) == 2 {
			table = names[0].Text
		}
		for _, f := range filtered(sel.From, table, column) {
			where[f] = append(where[f], Condition{column, args[1:]})
		}
	}
	visit(sel.Where)
}

// filtered returns the tables of a FROM whose column a name stands for, if they have one, and whose other rows have no effect on the rows
// that a condition on it keeps. table is "" if the name has none before it.
func filtered(f *syntax.From, table, column string) []*syntax.From {
	switch {
	case f == nil, f.Columns != nil, f.AsOf != nil: // AS OF would find older versions
		return nil
	case f.Join != nil:
		if table == "" && (f.Join.Natural || slices.ContainsFunc(f.Join.Using, func(n syntax.Name) bool { return strings.EqualFold(n.Text, column) })) {
			return nil
		}
		return append(filtered(f.Join.Left, table, column), filtered(f.Join.Right, table, column)...)
	case table != "" && f.Alias != "":
		if !strings.EqualFold(f.Alias, table) {
			return nil
		}
		table = ""
	}
	if call := f.Function; call != nil {
		partitions := slices.ContainsFunc(call.Partition, func(e *syntax.Expr) bool {
			return e.Kind == syntax.Path && len(e.Names) == 1 && e.Names[0].Text == column
		})
		if strings.HasPrefix(column, "window_") || call.Name == "SESSION" && !partitions || call.Table.Join != nil {
			return nil
		}
		return filtered(call.Table, table, column)
	}
	if f.Table == nil || table != "" && !strings.EqualFold(f.Table[len(f.Table)-1].Text, table) {
		return nil
	}
	return []*syntax.From{f}
}
