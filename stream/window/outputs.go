package window

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/expression"
)

const usage = "count(), sum(e), min(e), max(e), mean(e), first(e), last(e), list(e), distinct(e), top(e, n)"

// output is an item of the option fields: an aggregate, or an expression that contains aggregates.
type output struct {
	name    string
	first   int                    // index of its first aggregate
	formula *expression.Expression // computes the output from the results of its aggregates; nil: the output is its only aggregate
	single  bool                   // it is only an aggregate
	query   bool                   // the formula is that of a query, which knows what to do with null
	names   []string               // of the aggregates in the formula
	calls   []call
	types   gstorm.Types // of the aggregates in the formula, as far as their fields have declared ones
	texts   []string     // of the aggregates, as the user has written them
}

// call is an aggregate in the text of an output.
type call struct {
	kind     Kind
	from, to int    // its place in the text
	inner    string // what is between its brackets
}

// readOutputs reads the option fields. values are the expressions of the aggregates' values; nil: the aggregate has none.
func readOutputs(fields []catalog.Pair, sql expression.SQL, inputs []gstorm.Fields) (aggregates []Aggregate, values []*expression.Expression, outputs []output, err error) {
	var errs []error
	for _, f := range fields {
		text := fmt.Sprint(f.Value)
		o := output{name: f.Name, first: len(aggregates), query: sql.Has("field " + f.Name)}
		calls := callsIn(text)
		o.calls = calls
		for _, c := range calls {
			a, value, err := c.read(sql, fmt.Sprint("aggregate ", len(aggregates)), inputs)
			if o.query && a.Kind == Sum {
				a.Kind = sumOrNull
			}
			if err != nil {
				errs = append(errs, fmt.Errorf("option fields, %s: %w", f.Name, err))
			}
			aggregates, values = append(aggregates, a), append(values, value)
		}
		if err := o.combine(text, calls, sql); err != nil {
			errs = append(errs, fmt.Errorf("option fields, %s: %w", f.Name, err))
		}
		outputs = append(outputs, o)
	}
	return aggregates, values, outputs, errors.Join(errs...)
}

// token matches the parts of an expression that callsIn needs: quoted texts, names and brackets.
var token = regexp.MustCompile("(?s)'(?:[^'\\\\]|\\\\.)*'|\"(?:[^\"\\\\]|\\\\.)*\"|`[^`]*`|[\\pL_$.][\\pL\\pN_$.]*|[()]")

// callsIn returns the outermost aggregates in a text.
func callsIn(text string) (calls []call) {
	var c call
	inner := 0         // where the text between the brackets of c begins
	depth := 0         // of the brackets in c; 0: outside of aggregates
	name, end := "", 0 // the last token before, and its end
	for _, at := range token.FindAllStringIndex(text, -1) {
		switch part := text[at[0]:at[1]]; {
		case part == "(" && depth > 0:
			depth++
		case part == "(" && slices.Contains(Kinds, Kind(name)) && strings.TrimSpace(text[end:at[0]]) == "":
			c = call{kind: Kind(name), from: end - len(name)}
			inner, depth = at[1], 1
		case part == ")" && depth > 0:
			if depth--; depth == 0 {
				c.to, c.inner = at[1], text[inner:at[0]]
				calls = append(calls, c)
			}
		default:
			name, end = part, at[1]
		}
	}
	return calls
}

func (c call) read(sql expression.SQL, key string, inputs []gstorm.Fields) (a Aggregate, value *expression.Expression, err error) {
	a.Kind = c.kind
	if a.Kind == Mean {
		a.exact = new(atomic.Bool)
	}
	inner := strings.TrimSpace(c.inner)
	if a.Kind == Count {
		if inner != "" {
			return a, nil, errors.New("count() has nothing in its brackets; sum(CONDITION ? 1 : 0) counts some tuples")
		}
		return a, nil, nil
	}
	if a.Kind == Top {
		comma := strings.LastIndexByte(inner, ',')
		if comma < 0 {
			return a, nil, errors.New("top needs how many values it has, such as top(url, 3)")
		}
		if a.Most, err = strconv.Atoi(strings.TrimSpace(inner[comma+1:])); err != nil || a.Most < 1 {
			return a, nil, fmt.Errorf("top needs an integer after the comma, such as top(url, 3), not %q", strings.TrimSpace(inner[comma+1:]))
		}
		inner = inner[:comma]
	}
	value, err = sql.Compile(key, inner, inputs)
	value.MakeExact()
	return a, value, err
}

// combine sets the formula of an output whose text is more than a single aggregate. In the formula each aggregate is replaced by a name
// of the same length, so that errors name the right column.
func (o *output) combine(text string, calls []call, sql expression.SQL) (err error) {
	if len(calls) == 0 {
		return fmt.Errorf("%q is not an aggregate: one of %s", text, usage)
	}
	o.single = strings.TrimSpace(text) == strings.TrimSpace(text[calls[0].from:calls[0].to])
	if o.query {
		for i := range calls {
			o.names = append(o.names, fmt.Sprint("aggregate ", o.first+i))
		}
		o.formula, err = sql.Formula("field "+o.name, text, o.names)
		return err
	}
	if o.single {
		return nil
	}
	formula, end := "", 0
	for i, c := range calls {
		name := "_" + strconv.Itoa(i)
		name += strings.Repeat("_", max(1, c.to-c.from-len(name)))
		formula += text[end:c.from] + name
		o.names, o.texts, end = append(o.names, name), append(o.texts, text[c.from:c.to]), c.to
	}
	o.formula, err = expression.Compile(formula+text[end:], []gstorm.Fields{o.names})
	o.formula.MakeExact()
	return o.explain(err)
}

// explain returns an error of the formula in which the aggregates are as the user has written them.
func (o *output) explain(err error) error {
	if err == nil {
		return nil
	}
	message := err.Error()
	for i, text := range o.texts {
		message = strings.ReplaceAll(message, o.names[i], text)
	}
	return errors.New(message)
}

// resultsOf returns the value of each output, from the results of all aggregates. The value of a formula is nil if one of its aggregates is
// nil (unless it is that of a query), if it divides by zero, or if it can't be computed. Only the last is also an error.
func resultsOf(outputs []output, results []any) ([]any, error) {
	if !slices.ContainsFunc(outputs, func(o output) bool { return o.formula != nil }) {
		return results, nil
	}
	var errs []error
	values := make([]any, len(outputs))
	for i, o := range outputs {
		if o.formula == nil || o.single && results[o.first] != nil {
			values[i] = results[o.first]
			continue
		}
		of := results[o.first : o.first+len(o.names)]
		if !o.query && slices.Contains(of, nil) {
			continue
		}
		row := expression.Row{Tuple: &gstorm.Tuple{Source: &gstorm.Source{Fields: o.names, Types: o.types}, Values: of}}
		value, err := row.Value(o.formula)
		if err != nil {
			errs = append(errs, o.explain(err))
			continue
		}
		if n, isInt := value.(int); isInt && o.single {
			value = int64(n) // as all sums
		}
		if f, isFloat := value.(float64); !isFloat || !math.IsNaN(f) && !math.IsInf(f, 0) {
			values[i] = value
		}
	}
	return values, errors.Join(errs...)
}
