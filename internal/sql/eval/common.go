package eval

import "github.com/gstorm/gstorm/internal/sql/value"

// Common computes each common subexpression of an expression once for a row, when it is first needed. The zero value is ready.
type Common struct {
	row    uint64 // counts the calls of the whole expression
	values map[string]*commonValue
}

type commonValue struct {
	row   uint64 // of which it is the value
	value any
}

// Part returns an expression that shares its value with the other parts of the same key. It is only for use within Whole.
func (c *Common) Part(key string, e Expr) Expr {
	if c.values == nil {
		c.values = map[string]*commonValue{}
	}
	if c.values[key] == nil {
		c.values[key] = &commonValue{}
	}
	last, compute := c.values[key], e.Eval
	e.Eval = func(row value.Row) any {
		if last.row != c.row {
			last.value = compute(row)
			last.row = c.row
		}
		return last.value
	}
	return e
}

// Whole returns the function of the expression that has the parts. It is called after Part.
func (c *Common) Whole(f Func) Func {
	if c.values == nil {
		return f
	}
	return func(row value.Row) any {
		c.row++
		return f(row)
	}
}
