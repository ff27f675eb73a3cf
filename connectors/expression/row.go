package expression

import (
	"encoding/json"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/value/badtuple"
)

// Row computes expressions for one tuple. It decodes the tuple's fields once, when the first expression needs them.
type Row struct {
	Tuple  *gstorm.Tuple
	fields map[string]any
}

// Value returns the value of an expression, in a form that tuples can have. An expression that is only a field name keeps the value
// exactly.
func (r *Row) Value(e *Expression) (any, error) {
	if e.typed != nil {
		return e.typed.run(r.Tuple, nil)
	}
	e = e.of(r.Tuple)
	value, err := r.value(e)
	if _, rounded := value.(float64); e.exact != nil && (rounded || err != nil) {
		if exact, _ := e.exact.run(r.Tuple, nil); exact != nil { // otherwise the first error stands
			return exact, nil
		}
	}
	return value, err
}

func (r *Row) value(e *Expression) (any, error) {
	if e.field != nil {
		if value, known := e.field.value(r.Tuple); known {
			return value, nil
		}
	}
	if e.Field != "" && r.Tuple.Source.Fields.Contains(e.Field) {
		return r.Tuple.Value(e.Field)
	}
	if e.output != nil {
		if _, err := r.Tuple.Decode(); err != nil {
			return nil, err
		}
		if value, ok := e.output(r.Tuple); ok {
			return value, e.finite(value)
		}
	}
	if r.fields == nil {
		var err error
		if r.fields, err = Environment(r.Tuple); err != nil {
			return nil, err
		}
	}
	value, err := e.Value(r.fields)
	if err != nil {
		return nil, err
	}
	if err := e.finite(value); err != nil {
		return nil, err
	}
	value, err = carried(value)
	return value, badtuple.Mark(err)
}

// finite returns an error if the result of the expression is infinite or NaN, which no format can encode.
func (e *Expression) finite(result any) error {
	if f, ok := result.(float64); ok && (math.IsInf(f, 0) || math.IsNaN(f)) {
		return badtuple.Mark(fmt.Errorf("the expression %q gives %v: it divides by zero, or overflows", e.program.Source().String(), f))
	}
	return nil
}

// carried converts the result of an expression to a value that a tuple can have, also in another process. Times become strings, other
// types their JSON form.
func carried(value any) (any, error) {
	var err error
	switch value := value.(type) {
	case nil, bool, string, int, int64, float64, json.Number:
		return value, nil
	case time.Duration:
		return value.String(), nil
	case []any:
		list := make([]any, len(value))
		for i := range value {
			if list[i], err = carried(value[i]); err != nil {
				return nil, err
			}
		}
		return list, nil
	case map[string]any:
		mapping := make(map[string]any, len(value))
		for name := range value {
			if mapping[name], err = carried(value[name]); err != nil {
				return nil, err
			}
		}
		return mapping, nil
	}
	text, err := json.Marshal(value)
	if err != nil {
		return nil, fmt.Errorf("the result %v can't be a value of a tuple: %w", value, err)
	}
	d := json.NewDecoder(strings.NewReader(string(text)))
	d.UseNumber()
	var result any
	err = d.Decode(&result)
	return result, err
}
