package typed

import (
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/box"
	"github.com/gstorm/gstorm/internal/value/eventtime"
	"github.com/gstorm/gstorm/internal/value/jsontext"
	"github.com/gstorm/gstorm/internal/value/packed"
	"github.com/gstorm/gstorm/internal/value/rowkind"
	"github.com/gstorm/gstorm/multilang"
)

// Converter converts the typed fields of the tuples of one stream for one bolt. Any goroutine may use it.
type Converter struct {
	fields []field
	guard  *guard // nil: it has none
}

// guard refuses tuples by the value of one field.
type guard struct {
	name  string
	check func(value any) error
}

// field is a typed field.
type field struct {
	at   int // in the tuple
	name string
	to   value.Type
	form Form
	time *eventtime.Format // of its times without a UTC offset; nil: the usual spellings, in UTC
}

// NewConverter returns the converter for tuples with these fields, or nil if none of them has a type. keys are the fields that the bolt uses
// as keys, and builtin is as in Form.
func NewConverter(fields gstorm.Fields, types gstorm.Types, keys gstorm.Fields, builtin bool) *Converter {
	var c Converter
	for at, name := range fields {
		if to := Of(types, name); !IsAny(to) {
			c.fields = append(c.fields, field{at: at, name: name, to: to, form: Form{Builtin: builtin, Key: keys.Contains(name)}})
		}
	}
	if c.fields == nil {
		return nil
	}
	return &c
}

// ReadTimesBy sets the format of a TIMESTAMP field, so that it has the time that its spout has read as the event time. It is called before the
// converter is used.
func (c *Converter) ReadTimesBy(name string, format *eventtime.Format) {
	for i := range c.fields {
		if c.fields[i].name == name {
			c.fields[i].time = format
		}
	}
}

// KeepOffsets leaves the times in keys their UTC offsets, except in the result of OfKeys. It is called before the converter is used.
func (c *Converter) KeepOffsets() {
	for i := range c.fields {
		c.fields[i].form.KeepsOffset = true
	}
}

// WithGuard returns a converter that also refuses the tuples for whose value of a field check has an error. c may be nil.
func (c *Converter) WithGuard(name string, check func(value any) error) *Converter {
	guarded := &Converter{guard: &guard{name, check}}
	if c != nil {
		guarded.fields = c.fields
	}
	return guarded
}

// Tuple converts a tuple. The memory of its values is not changed, because other tasks share it, and untyped values keep their bytes. After
// an error, which is an *Error unless the tuple is damaged or a guard has refused it, the tuple has the values that it had.
func (c *Converter) Tuple(t *gstorm.Tuple) error {
	if c.guard != nil {
		value, _ := new(*t).Value(c.guard.name) // a tuple without the field passes
		if err := c.guard.check(value); err != nil {
			return err
		}
	}
	if t.JSON != nil {
		text, err := c.text(t.JSON)
		if err == nil {
			t.JSON, t.Values, t.Packed = text, nil, nil
		}
		return err
	}
	values, err := t.Decode()
	if err != nil {
		return err
	}
	if first := c.firstToConvert(values); first < len(c.fields) {
		values = slices.Clone(values)
		if err := convertAll(c.fields[first:], values); err != nil {
			return err
		}
	}
	t.Values, t.Packed = values, nil
	return nil
}

// Check returns the error of Tuple, and changes nothing.
func (c *Converter) Check(t *gstorm.Tuple) error {
	if t.Values == nil || c.guard != nil {
		return c.Tuple(new(*t))
	}
	for i := c.firstToConvert(t.Values); i < len(c.fields) && c.fields[i].at < len(t.Values); i++ {
		if _, err := c.fields[i].convert(t.Values[c.fields[i].at]); err != nil {
			return err
		}
	}
	return nil
}

// IsCanonical reports whether the values of a tuple need no change. It may say no to some that need none.
func (c *Converter) IsCanonical(values []any) bool {
	return c.guard == nil && c.firstToConvert(values) == len(c.fields)
}

// firstToConvert returns the index of the first typed field that may need a change, or the number of typed fields.
func (c *Converter) firstToConvert(values []any) int {
	for i := range c.fields {
		f := &c.fields[i]
		if f.at < len(values) && (f.time != nil || !isCanonicalValue(values[f.at], &f.to, f.form)) {
			return i
		}
	}
	return len(c.fields)
}

// Values converts the values of a tuple in place.
func (c *Converter) Values(values []any) error { return convertAll(c.fields, values) }

func convertAll(fields []field, values []any) error {
	for i := range fields {
		f := &fields[i]
		if f.at >= len(values) {
			break
		}
		converted, err := f.convert(values[f.at])
		if err != nil {
			return err
		}
		values[f.at] = converted
	}
	return nil
}

func (f *field) convert(v any) (any, error) {
	if f.time != nil {
		v = f.withOffset(packed.Portable(v))
	}
	if f.name == rowkind.Old && f.to.Kind == value.Struct {
		if object, _ := packed.Portable(v).(map[string]any); rowkind.IsNote(object) { // a column may have the name of its member
			return v, nil
		}
	}
	converted, err := Convert(v, &f.to, f.form)
	if err != nil {
		return nil, &Error{Field: f.name, Type: f.to, Cause: err}
	}
	return converted, nil
}

// withOffset returns a time of the field's format in RFC 3339. Other values stay as they are: they were converted before, or are refused next.
func (f *field) withOffset(v any) any {
	text, _ := v.(string)
	if _, zoned, _ := eventtime.ISO(text); zoned || v == nil {
		return v
	}
	t, err := f.time.Time(v)
	if err != nil {
		return v
	}
	return t.Format(time.RFC3339Nano)
}

// text converts a JSON array. It returns its argument if nothing changes.
func (c *Converter) text(array []byte) (converted []byte, err error) {
	text := box.View(array) // results and errors have copies
	copied, at, from := 0, 0, 1+strings.IndexByte(text, '[')
	for i := range c.fields {
		f := &c.fields[i]
		for ; at < f.at; at++ {
			from = jsontext.ElementEnd(text, from) + 1
		}
		if from >= len(text) {
			break
		}
		end := jsontext.ElementEnd(text, from)
		element := strings.TrimSpace(text[from:end])
		if f.isCanonical(element) {
			continue
		}
		if converted == nil {
			converted = make([]byte, 0, len(text)+8)
		}
		converted, err = f.appendConverted(append(converted, text[copied:from]...), element)
		if err != nil {
			return nil, err
		}
		copied = end
	}
	if converted == nil {
		return array, nil
	}
	return append(converted, text[copied:]...), nil
}

// isCanonical reports whether the JSON text of a value needs no change.
func (f *field) isCanonical(element string) bool {
	switch {
	case element == "null" || element == "":
		return true
	case element == "true" || element == "false":
		return f.to.Kind == value.Boolean
	case element[0] == '"':
		return len(element) > 1 && isCanonicalString(element[1:len(element)-1], &f.to, f.form)
	}
	return element[0] <= '9' && isCanonicalNumber(element, &f.to, f.form)
}

// appendConverted appends the canonical form of a value's JSON text.
func (f *field) appendConverted(dst []byte, element string) ([]byte, error) {
	content := strings.Trim(element, `"`)
	switch f.to.Kind {
	case value.Exact:
		if isCanonicalDecimal(content, &f.to, f.form) && f.form.Builtin {
			return append(dst, content...), nil
		}
	case value.TimestampKind:
		if seconds, fraction, zone, ok := quickTimestamp(content, &f.to, f.form); ok && f.time == nil {
			dst = append(append(dst, '"'), seconds...)
			return append(append(append(dst, fraction...), zone...), '"'), nil
		}
	}
	v, ok := jsontext.Decode(element, deepest)
	if !ok {
		return nil, &Error{Field: f.name, Type: f.to, Cause: &value.Error{Message: "its value is no valid JSON"}}
	}
	converted, err := f.convert(v)
	if err != nil {
		return nil, err
	}
	list, err := multilang.AppendValues(nil, []any{converted})
	if err != nil {
		return nil, &Error{Field: f.name, Type: f.to, Cause: err}
	}
	return append(dst, list[1:len(list)-1]...), nil
}

// deepest is the nesting up to which a typed value is read.
const deepest = 1000

// OfKeys returns a converter for only the keys, or nil if there are none. c may be nil.
func (c *Converter) OfKeys() *Converter {
	if c == nil {
		return nil
	}
	keys := slices.DeleteFunc(slices.Clone(c.fields), func(f field) bool { return !f.form.Key })
	if len(keys) == 0 {
		return nil
	}
	for i := range keys {
		keys[i].form.KeepsOffset = false
	}
	return &Converter{fields: keys}
}
