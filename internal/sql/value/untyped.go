package value

import (
	"cmp"
	"encoding/json"
	"math"
	"strconv"
	"strings"

	"github.com/gstorm/gstorm/internal/value/eventtime"
)

// This file is for streams that nobody has declared. There, decimals and times come as strings, and floats stand for decimals.

// Numeral returns the number in a string, as libraries send decimals. An exponent needs a sign, because 12e3 is more often an id.
func Numeral(text string) (_ any, ok bool) {
	if n, ok := shortOf(text); ok && n.scale > 0 {
		return n.decimal(), true
	} else if ok {
		return n.digits, true
	}
	if strings.ContainsAny(text, "eE") && !strings.ContainsAny(text[1:], "+-") || strings.Count(text, ".") > 1 {
		return nil, false
	}
	return ParseNumber(text)
}

// LooksLikeTime reports whether a string begins as a date of ISO 8601 does.
func LooksLikeTime(text string) bool {
	return len(text) >= len("2026-01-31") && text[4] == '-' && text[7] == '-' && text[0]-'0' <= 9 && text[9]-'0' <= 9
}

// ISOTime returns the time in a string of ISO 8601. Without a time zone it is in UTC.
func ISOTime(text string) (_ Timestamp, ok bool) {
	if !LooksLikeTime(text) {
		return 0, false
	}
	if t, ok := parseISO(text); ok {
		return Timestamp(t.UnixMicro()), true
	}
	millis, err := new(eventtime.Format).Parse(text)
	return Timestamp(millis * Millisecond), err == nil
}

// FromFloat returns the number that a float is in JSON, so that a result does not depend on whether a tuple has left its process.
// Infinity, NaN, and what has too many digits for a Decimal stay floats.
func FromFloat(f float64) any {
	n, ok := shortOfFloat(f, 0)
	switch size := math.Abs(f); {
	case ok:
		return n.decimal()
	case size >= 1e-20 && size < 1e21:
		return ToDecimal(f)
	}
	return f
}

// Plain converts a Decimal for a tuple: to a float64 if JSON spells that as the same number, and otherwise to a json.Number.
func Plain(d *Decimal) any {
	if n, ok := small(d); ok {
		return float64(n.digits) / float64(powers[n.scale])
	}
	reduced, _ := new(Decimal).Reduce(d)
	if f, err := reduced.Float64(); err == nil && (reduced.NumDigits() > MostDigits || ToDecimal(f).Cmp(reduced) == 0) {
		return f
	}
	return json.Number(reduced.Text('f'))
}

// small returns a Decimal whose digits and scale a float64 has exactly.
func small(d *Decimal) (n short, ok bool) {
	if d.Exponent > 0 || d.Exponent < -shortDigits || !d.Coeff.IsUint64() {
		return n, false
	}
	digits := d.Coeff.Uint64()
	if digits >= floatDigits {
		return n, false
	}
	n = short{int64(digits), int(-d.Exponent)}
	if d.Negative {
		n.digits = -n.digits
	}
	return n, true
}

// smallNumber is small for a value, which may also be an integer.
func smallNumber(v any) (n short, ok bool) {
	switch v := v.(type) {
	case int64:
		return short{v, 0}, -floatDigits < v && v < floatDigits
	case *Decimal:
		return small(v)
	}
	return n, false
}

// Ratio returns the float64 that is nearest to the quotient of two exact numbers. The divisor is not 0.
func Ratio(a, b any) float64 {
	x, y := ToDecimal(a), ToDecimal(b)
	n, isSmall := small(x)
	if m, both := small(y); isSmall && both {
		if n, m, ok := aligned(n, m); ok && max(n.digits, -n.digits, m.digits, -m.digits) < 1<<53 {
			return float64(n.digits)/float64(m.digits) + 0
		}
	}
	r := new(Decimal)
	_, _ = exact.WithPrecision(40).Quo(r, x, y) // the exponents of floats are far from its limits
	f, _ := strconv.ParseFloat(r.String(), 64)  // infinite if it is too large
	return f
}

// CompareNumerals orders two numbers as text without an allocation. ok is false if Compare has to do it.
func CompareNumerals(a, b string) (order int, ok bool) {
	x, isShort := shortOf(a)
	y, both := shortOf(b)
	if !isShort || !both {
		return 0, false
	}
	x, y, ok = aligned(x, y)
	return cmp.Compare(x.digits, y.digits), ok
}

// IsNumber reports whether Sum.AddText finds a number in a text.
func IsNumber(text string) bool {
	if _, ok := shortOf(text); ok {
		return true
	}
	return new(Sum).AddText(text)
}

// Int returns the integer in a text. Unlike strconv it needs no memory if there is none.
func Int(text string) (_ int64, ok bool) {
	if n, ok := shortOf(text); ok || strings.Contains(text, ".") {
		return n.digits, ok && n.scale == 0
	}
	n, err := strconv.ParseInt(text, 10, 64)
	return n, err == nil
}

// Meaning returns the number or the time in a string, or the interval if it is in the canonical form of seconds. Otherwise it returns the string.
func Meaning(text string) any {
	if seconds, is := strings.CutPrefix(text, "PT"); is && strings.HasSuffix(seconds, "S") {
		var interval Interval
		if _, ok := Numeral(seconds[:len(seconds)-1]); ok && Catch(func() { interval = toInterval(text) }) == nil {
			return interval
		}
	}
	if text == "" || text[0] > '9' {
		return text
	}
	if t, ok := ISOTime(text); ok {
		return t
	}
	if n, ok := Numeral(text); ok {
		return n
	}
	return text
}

// AppendMeaningKey is AppendSortKey for a value that is not null. It orders strings by Meaning, and then as text.
func AppendMeaningKey(dst []byte, v any, descending bool) []byte {
	if text, is := v.(string); is {
		dst = AppendSortKey(dst, Meaning(text), descending, false)
	}
	return AppendSortKey(dst, v, descending, false)
}

// Alike reports whether two results of Meaning are of one kind, or both numbers.
func Alike(a, b any) bool {
	return KindOf(a) == KindOf(b) || KindOf(a).Numeric() && KindOf(b).Numeric()
}

// CompareMeanings orders two strings if their meanings are alike, and no text. Otherwise ok is false.
func CompareMeanings(a, b string) (order int, ok bool) {
	if order, ok := CompareNumerals(a, b); ok {
		return order, true
	}
	x := Meaning(a)
	if KindOf(x) == Text {
		return 0, false
	}
	y := Meaning(b)
	if !Alike(x, y) {
		return 0, false
	}
	return Compare(x, y), true
}

// CompareTexts orders two strings whose type nobody has declared: as CompareMeanings does, or else as text.
func CompareTexts(a, b string) int {
	if order, ok := CompareMeanings(a, b); ok {
		return order
	}
	return strings.Compare(a, b)
}

// CompareUntyped is Compare for values whose type nobody has declared. It orders two strings as CompareTexts does.
func CompareUntyped(a, b any) int {
	x, isText := a.(string)
	if y, both := b.(string); isText && both {
		return CompareTexts(x, y)
	}
	return Compare(a, b)
}

// IsDecimalText reports whether a value is a string with a number that has a point. Such a string is hardly ever meant as text.
func IsDecimalText(v any) bool {
	text, _ := v.(string)
	return strings.Contains(text, ".") && KindOf(Meaning(text)).Numeric()
}

// Sortable returns an untyped value that is about to become a stored sort key. It fails for a decimal in a string: such keys order strings as
// text, and can't know whether all other values of the column are numbers too.
func Sortable(v any) any {
	if IsDecimalText(v) {
		Fail("%s is a string, so it would be sorted as text: declare the type of its field, or CAST it to DECIMAL or STRING", Show(v))
	}
	return v
}
