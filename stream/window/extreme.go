package window

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/stream/saved"
)

// extreme is the state of min and max. Strings are ordered as numbers if all are numbers, as times if all are times, and otherwise as
// text. That is only known at the end, so there is a candidate for each case.
type extreme struct {
	number  any         // int64, float64, or a json.Number that neither has room for; nil: there was none
	strings *candidates // nil: there was none
}

// candidates are the best of some strings.
type candidates struct {
	asText, asMeant string
	meant           any // the number or time in asMeant; nil: the strings are not all numbers, or all times
}

// meaning returns the number or time in a string, or nil.
func meaning(text string) any {
	if meant := value.Meaning(text); value.KindOf(meant) != value.Text {
		return meant
	}
	return nil
}

// ordered is min or max.
type ordered struct {
	better int // the order of a new value that replaces the best one
}

func (ordered) check(v any) error {
	switch normal(v).(type) {
	case nil, int64, float64, string:
		return nil
	}
	return fmt.Errorf("%s is neither a number nor a string", described(v))
}

func (o ordered) add(s *extreme, _ int64, v any) {
	if text, is := v.(string); is {
		o.addStrings(s, candidates{text, text, meaning(text)})
	} else {
		o.addNumber(s, unrounded(v))
	}
}

func (o ordered) merge(s, other *extreme) {
	if o.addNumber(s, other.number); other.strings != nil {
		o.addStrings(s, *other.strings)
	}
}

func (o ordered) addNumber(s *extreme, n any) {
	if n != nil && (s.number == nil || compareNumbers(n, s.number) == o.better) {
		s.number = n
	}
}

func (o ordered) addStrings(s *extreme, c candidates) {
	best := s.strings
	if best == nil {
		s.strings = new(c)
		return
	}
	if strings.Compare(c.asText, best.asText) == o.better {
		best.asText = c.asText
	}
	switch {
	case best.meant == nil || c.meant == nil || !value.Alike(best.meant, c.meant):
		best.asMeant, best.meant = "", nil
	case cmp.Or(value.Compare(c.meant, best.meant), strings.Compare(c.asMeant, best.asMeant)) == o.better:
		best.asMeant, best.meant = c.asMeant, c.meant
	}
}

func (o ordered) result(s *extreme) any {
	c := s.strings
	switch {
	case c == nil:
		return s.number
	case s.number == nil:
	case value.KindOf(c.meant).Numeric():
		if compareNumbers(c.meant, s.number) != o.better {
			return s.number
		}
	default: // a placeholder such as n/a is not the largest amount
		return s.number
	}
	if c.meant == nil {
		return c.asText
	}
	return c.asMeant
}

// unrounded is normal for a number, but keeps one whose digits a float would lose.
func unrounded(v any) any {
	n := normal(v)
	if _, rounded := n.(float64); !rounded {
		return n
	}
	switch given := v.(type) {
	case json.Number:
		if len(given) > 15 {
			if d, is := value.Import(given).(*value.Decimal); is {
				return value.Plain(d)
			}
		}
	case uint, uint64:
		return json.Number(fmt.Sprint(v))
	}
	return n
}

// compareNumbers orders what unrounded and value.Numeral return.
func compareNumbers(a, b any) int {
	x, isFloat := a.(float64)
	y, both := b.(float64)
	switch {
	case isFloat && both:
		return cmp.Compare(x, y)
	case isFloat && (math.IsNaN(x) || math.IsInf(x, 0)):
		return cmp.Compare(x, 0)
	case both && (math.IsNaN(y) || math.IsInf(y, 0)):
		return cmp.Compare(0, y)
	}
	return value.Compare(exactNumber(a), exactNumber(b))
}

func exactNumber(v any) any {
	switch v := v.(type) {
	case float64:
		return value.FromFloat(v)
	case json.Number:
		return value.Import(v)
	}
	return v
}

// save saves the best value. If there are several candidates, it saves the list of them.
func (ordered) save(out *saver, s *extreme) error {
	c := s.strings
	switch {
	case c == nil:
		return out.value(appendNormal, s.number)
	case s.number == nil && (c.meant != nil && c.asMeant == c.asText || c.meant == nil && meaning(c.asText) == nil):
		return out.value(appendNormal, c.asText)
	}
	return out.value(saved.AppendValue, []any{s.number, c.asText, c.asMeant})
}

func (o ordered) load(s *extreme, in *reader) {
	best := in.exact()
	if list, is := best.([]any); is && len(list) == 3 {
		asText, isText := list[1].(string)
		asMeant, both := list[2].(string)
		if isText && both {
			best, s.strings = list[0], &candidates{asText, asMeant, meaning(asMeant)}
		}
	}
	if err := o.check(best); err != nil {
		in.fail(err)
		return
	}
	o.add(s, 0, best)
}
