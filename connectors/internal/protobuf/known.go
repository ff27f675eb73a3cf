package protobuf

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"strings"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/gstorm/gstorm/connectors/internal/schema"
)

const structType = "google.protobuf.Struct"

// known is a message type whose values are not objects of its fields.
type known struct {
	kinds []protoreflect.Kind // of the fields 1, 2 and so on; 0: any
	value func(m protoreflect.Message) (any, error)
	fill  func(m protoreflect.Message, value any, depth int) error
}

var knownTypes map[protoreflect.FullName]*known

func init() { // the functions refer to the map
	const i32, i64 = protoreflect.Int32Kind, protoreflect.Int64Kind
	wrapper := &known{[]protoreflect.Kind{0}, wrappedValue, fillWrapped}
	knownTypes = map[protoreflect.FullName]*known{
		"google.protobuf.Timestamp": {[]protoreflect.Kind{i64, i32}, timestampValue, fillTimestamp},
		"google.protobuf.Duration":  {[]protoreflect.Kind{i64, i32}, durationValue, fillDuration},
		"google.protobuf.Value":     {make([]protoreflect.Kind, 6), dynamicValue, fillDynamic},
		"google.type.Date":          {[]protoreflect.Kind{i32, i32, i32}, dateValue, fillDate},
		"google.type.TimeOfDay":     {[]protoreflect.Kind{i32, i32, i32, i32}, clockValue, fillClock},
		"confluent.type.Decimal":    {[]protoreflect.Kind{protoreflect.BytesKind, protoreflect.Uint32Kind, i32}, decimalValue, fillDecimal},
	}
	for name := range strings.FieldsSeq("Struct ListValue DoubleValue FloatValue Int64Value UInt64Value Int32Value UInt32Value BoolValue StringValue BytesValue") {
		knownTypes[protoreflect.FullName("google.protobuf."+name)] = wrapper
	}
}

// knownType returns nil for an ordinary type, also if it only has the name of a known one.
func knownType(of protoreflect.MessageDescriptor) *known {
	k := knownTypes[of.FullName()]
	if k == nil {
		return nil
	}
	for i, kind := range k.kinds {
		if f := of.Fields().ByNumber(protoreflect.FieldNumber(i + 1)); f == nil || kind != 0 && (f.Kind() != kind || f.IsList()) {
			return nil
		}
	}
	return k
}

func field(m protoreflect.Message, number int) protoreflect.FieldDescriptor {
	return m.Descriptor().Fields().ByNumber(protoreflect.FieldNumber(number))
}

func integer(m protoreflect.Message, number int) int64 { return m.Get(field(m, number)).Int() }

// setAll sets the fields 1, 2 and so on.
func setAll(m protoreflect.Message, values ...any) error {
	for i, value := range values {
		if err := setField(m, field(m, i+1), value, 0); err != nil {
			return err
		}
	}
	return nil
}

func wrappedValue(m protoreflect.Message) (any, error) { return fieldValue(m, field(m, 1)) }

func fillWrapped(m protoreflect.Message, value any, depth int) error {
	return setField(m, field(m, 1), value, depth)
}

// The fields of google.protobuf.Value.
const (
	nullField = iota + 1
	numberField
	stringField
	boolField
	structField
	listField
)

func dynamicValue(m protoreflect.Message) (any, error) {
	for number := numberField; number <= listField; number++ {
		if f := field(m, number); m.Has(f) {
			return fieldValue(m, f)
		}
	}
	return nil, nil
}

func fillDynamic(m protoreflect.Message, value any, depth int) error {
	number := numberField
	switch value.(type) {
	case nil:
		number, value = nullField, 0
	case string:
		number = stringField
	case bool:
		number = boolField
	case map[string]any:
		number = structField
	case []any:
		number = listField
	}
	return setField(m, field(m, number), value, depth)
}

func timestampValue(m protoreflect.Message) (any, error) {
	t := time.Unix(integer(m, 1), integer(m, 2)).UTC()
	if t.Year() < 1 || t.Year() > 9999 {
		return nil, fmt.Errorf("a timestamp of %d seconds is outside the years 1 to 9999", integer(m, 1))
	}
	return t.Format(time.RFC3339Nano), nil
}

func fillTimestamp(m protoreflect.Message, value any, _ int) error {
	text, isText := value.(string)
	text = strings.Replace(text, " ", "T", 1)
	t, err := time.Parse(time.RFC3339Nano, text)
	if err != nil {
		t, err = time.Parse("2006-01-02T15:04:05.999999999", text)
	}
	if milliseconds, ok := signed(value, 64); ok && !isText {
		t, err = time.UnixMilli(milliseconds).UTC(), nil
	}
	if err != nil || t.Year() < 1 || t.Year() > 9999 {
		return mismatch(value, "a timestamp such as 2026-03-02T10:00:00Z, or milliseconds since 1970")
	}
	return setAll(m, t.Unix(), t.Nanosecond())
}

func durationValue(m protoreflect.Message) (any, error) {
	seconds := new(big.Rat).Add(big.NewRat(integer(m, 1), 1), big.NewRat(integer(m, 2), int64(time.Second)))
	places, _ := seconds.FloatPrec()
	return json.Number(seconds.FloatString(places)), nil
}

func fillDuration(m protoreflect.Message, value any, _ int) error {
	n := exact(strings.TrimSuffix(numeral(value), "s"))
	if n == nil {
		return mismatch(value, "a number of seconds")
	}
	seconds, rest := new(big.Int).QuoRem(n.Num(), n.Denom(), new(big.Int))
	nanos := rest.Quo(rest.Mul(rest, big.NewInt(int64(time.Second))), n.Denom())
	return setAll(m, seconds.String(), nanos.Int64())
}

const dateFormat = "%04d-%02d-%02d" // package time refuses the zeros of partial dates

func dateValue(m protoreflect.Message) (any, error) {
	return fmt.Sprintf(dateFormat, integer(m, 1), integer(m, 2), integer(m, 3)), nil
}

func fillDate(m protoreflect.Message, value any, _ int) error {
	text, _ := value.(string)
	var year, month, day int
	if _, err := fmt.Sscanf(text, dateFormat, &year, &month, &day); err != nil || len(text) != len(time.DateOnly) || min(year, month, day) < 0 || month > 12 || day > 31 {
		return mismatch(value, "a date such as 2026-03-02")
	}
	return setAll(m, year, month, day)
}

func clockValue(m protoreflect.Message) (any, error) {
	fraction := strings.TrimRight(fmt.Sprintf(".%09d", integer(m, 4)), "0")
	return fmt.Sprintf("%02d:%02d:%02d%s", integer(m, 1), integer(m, 2), integer(m, 3), strings.TrimSuffix(fraction, ".")), nil
}

func fillClock(m protoreflect.Message, value any, _ int) error {
	text, _ := value.(string)
	t, err := time.Parse(time.TimeOnly, text)
	if err != nil {
		return mismatch(value, "a time such as 10:00:00")
	}
	return setAll(m, t.Hour(), t.Minute(), t.Second(), t.Nanosecond())
}

func decimalValue(m protoreflect.Message) (any, error) {
	return schema.Decimal(m.Get(field(m, 1)).Bytes(), integer(m, 3))
}

func fillDecimal(m protoreflect.Message, value any, _ int) error {
	text := numeral(value)
	n := exact(text)
	if n == nil {
		return mismatch(value, "a decimal number")
	}
	scale, _ := n.FloatPrec()
	if _, fraction, _ := strings.Cut(text, "."); !strings.ContainsAny(text, "eE") {
		scale = len(fraction) // 1.50 keeps its zero
	}
	unscaled, ok := new(big.Int).SetString(strings.Replace(n.FloatString(scale), ".", "", 1), 10)
	if !ok {
		return errors.New("it has no decimal digits")
	}
	precision, bits := len(new(big.Int).Abs(unscaled).String()), unscaled.BitLen()
	if unscaled.Sign() < 0 {
		bits = new(big.Int).Not(unscaled).BitLen()
	}
	size := bits/8 + 1
	complement := unscaled.Mod(unscaled, new(big.Int).Lsh(big.NewInt(1), uint(8*size)))
	return setAll(m, complement.FillBytes(make([]byte, size)), precision, scale)
}
