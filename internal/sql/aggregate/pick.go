package aggregate

import (
	"cmp"
	"slices"

	"github.com/gstorm/gstorm/internal/sql/keyed"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// Pick is the first or last of the values: by their own order, or with Positional by Input.Order and then by arrival.
// Untyped says that the values have the type ANY. If they can be retracted, strings are then ordered as text, unless ByMeaning is set.
type Pick struct{ Last, Positional, Untyped, ByMeaning bool }

func (in *Input) position() []byte {
	if in.Arrival != 0 {
		return value.AppendInt(in.Order, in.Arrival)
	}
	return value.AppendKey(in.Order, in.Value)
}

// Keeps reports whether an integer, a time or a typed string leaves the minimum or maximum so far as it is, as most do. false also means that it is not known.
func (p Pick) Keeps(accumulator, v any) bool {
	row, _ := accumulator.([]any)
	if len(row) == 0 || p.Positional {
		return false
	}
	switch v := v.(type) {
	case int64:
		return isNoBetter(v, row[0], p.Last)
	case value.Date:
		return isNoBetter(v, row[0], p.Last)
	case value.Timestamp:
		return isNoBetter(v, row[0], p.Last)
	case string:
		return !p.Untyped && isNoBetter(v, row[0], p.Last)
	}
	return false
}

// isNoBetter reports whether best has the type of v, and stays the minimum, or with highest the maximum.
func isNoBetter[T cmp.Ordered](v T, best any, highest bool) bool {
	other, sameType := best.(T)
	return sameType && (v == other || v < other == highest)
}

// Add implements Function.
func (p Pick) Add(accumulator value.Row, in *Input) value.Row {
	direction := -1
	if p.Last {
		direction = 1
	}
	switch {
	case in.Retracts && p.Positional:
		return List{}.Add(nil, in)
	case in.Retracts && p.ByMeaning:
		in.Table.Count(string(value.AppendMeaningKey([]byte(in.prefix()), in.Value, false)), value.Row{in.kept()}, in.Sign)
	case in.Retracts:
		if p.Untyped && in.Sign > 0 {
			value.Sortable(in.Value)
		}
		in.Table.Count(string(value.AppendKey([]byte(in.prefix()), in.Value)), value.Row{in.kept()}, in.Sign)
	case p.Positional:
		if at := string(in.position()); accumulator == nil || value.Compare(at, accumulator[1])*direction > 0 {
			return value.Row{in.kept(), at}
		}
	case p.Untyped && accumulator != nil && value.KindOf(in.Value) == value.Text && value.KindOf(accumulator[0]) == value.Text:
		return pickString(accumulator, in, direction)
	case accumulator == nil || value.Compare(in.Value, accumulator[0])*direction > 0:
		return value.Row{in.kept()}
	}
	return accumulator
}

// Merge implements Merger, unless the function is Positional or Untyped.
func (p Pick) Merge(accumulator, other value.Row) value.Row {
	return p.Add(accumulator, &Input{Value: other[0]})
}

func pickString(accumulator value.Row, in *Input, direction int) value.Row {
	before := stringsOfRow(accumulator)
	best := before
	best.Merge(OneString(in.Value.(string)), direction)
	if best.AsText == before.AsText && (best.AsMeant == before.AsMeant || value.KindOf(before.Meaning()) == value.Text) {
		return accumulator
	}
	return value.Own(best.Row()).([]any)
}

// Result implements Function.
func (p Pick) Result(accumulator value.Row, in *Input) any {
	if in.Retracts {
		_, found := in.Table.First(in.prefix())
		if p.Last {
			_, found = in.Table.Last(in.prefix(), keyed.AfterAll)
		}
		if accumulator = nil; found != nil {
			accumulator = found[1].([]any)
		}
	}
	if accumulator == nil {
		return nil
	}
	return accumulator[0]
}

// List is a function of all values, by Input.Order and then by arrival. If they can be retracted, equal ones are in their own order.
type List struct {
	// Finish gets at least one value.
	Finish func(values []any) any
}

// Add implements Function.
func (List) Add(_ value.Row, in *Input) value.Row {
	in.Table.Count(in.prefix()+string(in.position()), value.Row{in.kept()}, in.Sign)
	return nil
}

// Result implements Function.
func (l List) Result(_ value.Row, in *Input) any {
	var values []any
	in.Table.Scan(in.prefix(), "", func(_ string, counted value.Row) bool {
		values = append(values, slices.Repeat(counted[1].([]any), int(counted[0].(int64)))...)
		return true
	})
	if values == nil {
		return nil
	}
	return l.Finish(values)
}
