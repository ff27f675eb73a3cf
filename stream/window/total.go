package window

import (
	"encoding/json"
	"fmt"
	"math"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/stream/saved"
)

// total is an exact sum of numbers, so it does not depend on their order.
type total struct {
	n     int64
	whole int64     // sum of the integers, as far as 64 bits have room
	rest  *fraction // nil: there were no others
}

// fraction is the part of a total that is no int64.
type fraction struct {
	value.Sum
	infinite float64 // sum of the floats that are not finite
}

func (t *total) fraction() *fraction {
	if t.rest == nil {
		t.rest = &fraction{}
	}
	return t.rest
}

func (t *total) addWhole(n int64) {
	if sum := t.whole + n; (sum > t.whole) == (n > 0) {
		t.whole = sum
		return
	}
	t.fraction().AddInt(n)
}

func (t *total) addFloat(f float64) {
	if math.IsInf(f, 0) || math.IsNaN(f) {
		t.fraction().infinite += f
	} else {
		t.fraction().AddFloat(f)
	}
}

func (t *total) addText(text string) {
	if n, ok := value.Int(text); ok {
		t.addWhole(n)
	} else {
		t.fraction().AddText(text) // check has seen it
	}
}

func (t *total) decimal() *value.Decimal {
	var sum value.Sum
	if t.rest != nil {
		sum = t.rest.Sum
	}
	sum.AddInt(t.whole)
	return sum.Decimal()
}

// numbers takes numbers, and strings that have one: that is how Ruby's BigDecimal and Python's Decimal arrive.
type numbers struct{}

func (numbers) check(v any) error {
	ok := false
	switch v := v.(type) {
	case nil, int, int64, uint, uint64, float64:
		ok = true
	case json.Number:
		ok = value.IsNumber(string(v))
	case string:
		ok = value.IsNumber(v)
	case fmt.Stringer: // decimals in Go
		ok = value.IsNumber(v.String())
	default:
		switch normal(v).(type) {
		case int64, float64:
			ok = true
		}
	}
	if !ok {
		return fmt.Errorf("%s is not a number", described(v))
	}
	return nil
}

func (n numbers) add(t *total, _ int64, v any) {
	switch v := v.(type) {
	case nil:
		return
	case int:
		t.addWhole(int64(v))
	case int64:
		t.addWhole(v)
	case float64:
		t.addFloat(v)
	case json.Number:
		t.addText(string(v))
	case string:
		t.addText(v)
	default:
		if text := spelled(v); value.IsNumber(text) { // a float32 has fewer digits than its float64
			t.addText(text)
		} else {
			n.add(t, 0, normal(v))
			return
		}
	}
	t.n++
}

func spelled(number any) string {
	if s, is := number.(fmt.Stringer); is {
		return s.String()
	}
	return fmt.Sprint(number)
}

func (numbers) merge(t, other *total) {
	t.n += other.n
	t.addWhole(other.whole)
	if other.rest != nil {
		t.fraction().Merge(&other.rest.Sum)
		t.rest.infinite += other.rest.infinite
	}
}

// save saves the numbers' count, the sum of the whole ones, and either null or the sum of the others and a correction. Only versions
// that added floats have written another correction than 0.
func (numbers) save(out *saver, t *total) error {
	out.whole(t.n)
	out.whole(t.whole)
	if t.rest == nil {
		return out.value(appendNormal, nil)
	}
	var rest any = t.rest.infinite
	if t.rest.infinite == 0 {
		text := value.String(t.rest.Decimal())
		if !strings.Contains(text, ".") {
			text += ".0"
		}
		rest = json.Number(text)
	}
	if err := out.value(appendNormal, rest); err != nil {
		return err
	}
	return out.value(appendNormal, 0.0)
}

func (numbers) load(t *total, in *reader) {
	t.n, t.whole = in.whole(), in.whole()
	rest := in.exact()
	if rest == nil {
		return
	}
	lost, isFloat := in.normal().(float64)
	if text, is := rest.(json.Number); is && isFloat && lost == 0 && t.fraction().AddText(string(text)) {
		return
	}
	rounded, both := normal(rest).(float64)
	if !isFloat || !both {
		in.fail(saved.ErrMalformed)
	}
	rounded, _ = strconv.ParseFloat(strconv.FormatFloat(rounded+lost, 'g', 15, 64), 64) // further digits are the error of the floats
	t.addFloat(rounded)
}

type summing struct {
	numbers
	none any // the sum of no values
}

func (s summing) result(t *total) any {
	switch {
	case t.n == 0:
		return s.none
	case t.rest == nil:
		return t.whole
	case t.rest.infinite != 0:
		return t.rest.infinite
	}
	return value.Plain(t.decimal())
}

type averaging struct {
	numbers
	exact *atomic.Bool // see Aggregate
}

func (a averaging) result(t *total) any {
	switch {
	case t.n == 0:
		return nil
	case t.rest != nil && t.rest.infinite != 0:
		return t.rest.infinite
	case a.exact != nil && a.exact.Load():
		return value.Export(value.Compute('/', t.decimal(), t.n))
	}
	return value.Ratio(t.decimal(), t.n)
}
