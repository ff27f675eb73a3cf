package typed

import (
	"encoding/json"
	"math"
	"strings"
	"time"

	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// Form says for whom a value is converted. The zero value is for the user's code.
type Form struct {
	// Builtin makes decimals numbers. The user's code gets strings, because most parsers of JSON would round numbers.
	Builtin bool
	// Key gives equal values the same spelling: times are in UTC, and decimals have no trailing zeros.
	Key bool
	// KeepsOffset exempts times from Key.
	KeepsOffset bool
}

// Convert returns a value of a tuple in the canonical form of a type. Unlike a CAST it loses nothing but the digits beyond a scale: 1.5 is no
// integer, and a time of day is no date. An empty string is null, except as a STRING or as BYTES. The error names the value.
func Convert(v any, to *value.Type, form Form) (converted any, err error) {
	if isCanonicalValue(v, to, form) {
		return v, nil
	}
	if decimal, ok := quickDecimal(v, to, form); ok {
		return decimal, nil
	}
	err = value.Catch(func() { converted = form.convert(v, to) })
	return converted, err
}

func (f Form) convert(v any, to *value.Type) any {
	if IsAny(*to) {
		return v
	}
	v = packed.Portable(v)
	if object, is := v.(map[string]any); is && len(object) == 1 { // a named step has tagged a decimal
		v = Untag(v)
	}
	switch {
	case v == nil:
		return nil
	case to.Binary:
		return value.Bytes(v)
	case v == "" && to.Kind != value.Text:
		return nil
	}
	switch to.Kind {
	case value.Boolean:
		return toBoolean(v, to)
	case value.Integer:
		return toInteger(v, to)
	case value.Exact:
		return f.toDecimal(v, to)
	case value.Double:
		return toDouble(v, to)
	case value.Text:
		return toText(v)
	case value.TimestampKind:
		return f.toTimestamp(v, to)
	case value.DateKind:
		return toDate(v, to)
	case value.ClockKind:
		return value.String(value.Cast(value.Import(v), to))
	case value.IntervalKind:
		return value.Cast(value.Import(v), to).(value.Interval).ISO()
	}
	return f.toComposite(v, to)
}

func refuse(v any, to *value.Type) {
	value.Fail("%s is not a valid %s", value.Show(value.Import(v)), to)
}

// digitsOf returns the text of a number, or of a string that should have one.
func digitsOf(v any, to *value.Type) string {
	switch v := v.(type) {
	case string:
		return strings.TrimSpace(v)
	case json.Number:
		return string(v)
	case bool, []byte, []any, map[string]any:
		refuse(v, to)
	}
	text, err := json.Marshal(v)
	if err != nil {
		value.Fail("%v is not a valid %s", v, to)
	}
	return string(text)
}

func toBoolean(v any, to *value.Type) any {
	if _, is := v.(bool); is {
		return v
	}
	return value.Cast(digitsOf(v, to), to)
}

func toInteger(v any, to *value.Type) any {
	text := digitsOf(v, to)
	n := value.Cast(text, to)
	if _, plain := value.Int(text); !plain && value.Compare(n, value.Cast(text, &value.Type{Kind: value.Exact})) != 0 {
		value.Fail("%s is not a whole number", text)
	}
	return n
}

func (f Form) inUTC() bool { return f.Key && !f.KeepsOffset }

// trims reports whether decimals lose their trailing zeros. As numbers, those of one scale are equal keys anyway.
func (f Form) trims(to *value.Type) bool { return f.Key && (to.Precision == 0 || !f.Builtin) }

func (f Form) toDecimal(v any, to *value.Type) any {
	text := value.String(value.Cast(digitsOf(v, to), to))
	if f.trims(to) && strings.Contains(text, ".") {
		text = strings.TrimSuffix(strings.TrimRight(text, "0"), ".")
	}
	if f.Builtin {
		return json.Number(text)
	}
	return text
}

func toDouble(v any, to *value.Type) any {
	text := digitsOf(v, to)
	f := value.Cast(text, to).(float64)
	if f == 0 && strings.HasPrefix(text, "-") {
		return math.Copysign(0, -1)
	}
	return f
}

func toText(v any) any {
	switch v := v.(type) {
	case string:
		return v
	case json.Number:
		return string(v)
	case []byte, []any, map[string]any:
		refuse(v, &value.Type{Kind: value.Text})
	}
	return value.String(value.Import(v))
}

// offsetOf returns the UTC offset with which a time is written, in seconds; 0 if it has none.
func offsetOf(v any) int {
	text, _ := v.(string)
	if len(text) <= len(time.DateOnly+"T15:04") {
		return 0
	}
	for _, layout := range []string{"-07:00", "-0700", "-07"} {
		t, err := time.Parse(layout, text[len(text)-len(layout):])
		if err == nil {
			_, offset := t.Zone()
			return offset
		}
	}
	return 0
}

// localTime returns a timestamp with the UTC offset of the value that it was read from.
func localTime(t value.Timestamp, v any) time.Time {
	return t.Time().In(time.FixedZone("", offsetOf(v)))
}

func (f Form) toTimestamp(v any, to *value.Type) any {
	text, _ := v.(string)
	if seconds, fraction, zone, ok := quickTimestamp(text, to, f); ok {
		return seconds + fraction + zone
	}
	t := value.Cast(value.DateOrEpoch(value.Import(v)), to).(value.Timestamp)
	local := localTime(t, v)
	if f.inUTC() || local.Year() < 1 || local.Year() > 9999 {
		local = local.UTC()
	}
	return local.Format(time.RFC3339Nano)
}

func toDate(v any, to *value.Type) any {
	given := value.Import(v)
	day := value.Cast(given, to)
	if text := value.String(given); len(text) == len("20260302") && !strings.ContainsAny(text, "-.") {
		return value.String(day)
	}
	local := localTime(value.ToTimestamp(given), v)
	if local.Format("15:04:05.999999") != "00:00:00" {
		value.Fail("%s has a time of day, which a DATE would lose", value.Show(given))
	}
	return local.Format(time.DateOnly)
}

// toComposite converts the members of a list or an object. A row is an object, or a list in the order of its fields; members that its type
// does not name stay as they are.
func (f Form) toComposite(v any, to *value.Type) any {
	if text, isText := v.(string); isText { // as in a cell of CSV
		parsed, ok := value.ParseJSON(text)
		if !ok {
			refuse(v, to)
		}
		v = value.Export(parsed)
	}
	inner := to.Inner()
	if list, is := v.([]any); is && (to.Kind == value.Array || to.Kind == value.Struct && len(list) == len(to.Fields)) {
		converted := make([]any, len(list))
		for i, element := range list {
			if to.Kind == value.Struct {
				inner = to.Fields[i].Type
			}
			converted[i] = f.convert(element, &inner)
		}
		return converted
	}
	object, isObject := v.(map[string]any)
	if !isObject || to.Kind == value.Array {
		refuse(v, to)
	}
	converted := make(map[string]any, len(object))
	for name, member := range object {
		converted[name] = f.convert(member, &inner)
	}
	for i := range to.Fields {
		name := to.Fields[i].Name
		if member, has := object[name]; has {
			converted[name] = f.convert(member, &to.Fields[i].Type)
		}
	}
	return converted
}
