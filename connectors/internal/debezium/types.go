package debezium

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gstorm/gstorm/connectors/internal/convert"
	"github.com/gstorm/gstorm/connectors/internal/schema"
)

// Type is what a schema of Kafka Connect says about values. nil leaves them as they are.
type Type struct {
	name   string // of a logical type, such as io.debezium.time.Date
	binary bool
	scale  int64
	length int64            // of bits
	fields map[string]*Type // of a struct
	items  *Type            // of an array
}

// TypeOf returns the type for a decoded schema, as one of Connect's converters writes it: in the wrapper of JSON, in Avro, or in JSON Schema.
func TypeOf(document any) *Type { return typeOf(document, map[string]*Type{}) }

// typeOf adds the records of Avro to defined, by their short names, because later fields refer to them.
func typeOf(document any, defined map[string]*Type) *Type {
	switch node := document.(type) {
	case string:
		return defined[node[strings.LastIndex(node, ".")+1:]]
	case []any: // a union, which makes a type optional
		for _, branch := range node {
			if object, _ := branch.(map[string]any); branch != "null" && object["type"] != "null" {
				return typeOf(branch, defined)
			}
		}
	case map[string]any:
		if node["oneOf"] != nil {
			return typeOf(node["oneOf"], defined)
		}
		return objectType(node, defined)
	}
	return nil
}

func objectType(node map[string]any, defined map[string]*Type) *Type {
	t := &Type{binary: node["type"] == "bytes" || node["connect.type"] == "bytes", items: typeOf(node["items"], defined), fields: map[string]*Type{}}
	for _, key := range []string{"title", "name", "connect.name"} {
		if name, is := node[key].(string); is {
			t.name = name
		}
	}
	for _, key := range []string{"parameters", "connect.parameters"} {
		parameters, _ := node[key].(map[string]any)
		if scale, is := parameters["scale"].(string); is {
			t.scale, _ = strconv.ParseInt(scale, 10, 32) // Connect writes it, and has parsed it
		}
		if length, is := parameters["length"].(string); is {
			t.length, _ = strconv.ParseInt(length, 10, 32) // 0: unknown
		}
	}
	if name, is := node["name"].(string); is && node["type"] == "record" {
		defined[name[strings.LastIndex(name, ".")+1:]] = t
	}
	list, _ := node["fields"].([]any)
	for _, item := range list {
		field, _ := item.(map[string]any)
		if name, is := field["field"].(string); is {
			t.fields[name] = typeOf(field, defined)
		} else if name, is := field["name"].(string); is {
			t.fields[name] = typeOf(field["type"], defined)
		}
	}
	properties, _ := node["properties"].(map[string]any)
	for name, property := range properties {
		t.fields[name] = typeOf(property, defined)
	}
	return t
}

const (
	decimal         = "org.apache.kafka.connect.data.Decimal"
	variableDecimal = "io.debezium.data.VariableScaleDecimal"
	bits            = "io.debezium.data.Bits"
	clock           = "15:04:05.999999999"
	local           = time.DateOnly + "T" + clock
	day             = 24 * time.Hour
)

// times are the logical types that count units since 1970 or midnight. Debezium's timestamps are those of columns without a time zone.
var times = map[string]struct {
	unit   time.Duration
	layout string
}{
	"org.apache.kafka.connect.data.Date":      {day, time.DateOnly},
	"org.apache.kafka.connect.data.Time":      {time.Millisecond, clock},
	"org.apache.kafka.connect.data.Timestamp": {time.Millisecond, time.RFC3339Nano},
	"io.debezium.time.Date":                   {day, time.DateOnly},
	"io.debezium.time.Time":                   {time.Millisecond, clock},
	"io.debezium.time.MicroTime":              {time.Microsecond, clock},
	"io.debezium.time.NanoTime":               {time.Nanosecond, clock},
	"io.debezium.time.Timestamp":              {time.Millisecond, local},
	"io.debezium.time.MicroTimestamp":         {time.Microsecond, local},
	"io.debezium.time.NanoTimestamp":          {time.Nanosecond, local},
}

// durations are the logical types of intervals, with the decimals of a second that their unit is.
var durations = map[string]int32{"io.debezium.time.MicroDuration": 6, "io.debezium.time.NanoDuration": 9}

// convert returns a value with its decimals as numbers and its times as text. It changes lists and objects in place. What the format has converted
// already stays as it is. connector is the name of the one that has sent it.
func (t *Type) convert(value any, connector string) (_ any, err error) {
	if t == nil || value == nil || unavailable(value) {
		return value, nil
	}
	switch v := value.(type) {
	case map[string]any:
		if t.name == variableDecimal {
			scale, _ := integer(v["scale"])
			return decimalOf(v["value"], scale)
		}
		for name, inner := range v {
			if v[name], err = t.fields[name].convert(inner, connector); err != nil {
				return nil, fmt.Errorf("column %s: %w", name, err)
			}
		}
	case []any:
		for i := range v {
			if v[i], err = t.items.convert(v[i], connector); err != nil {
				return nil, err
			}
		}
	case string, []byte:
		if t.name == decimal {
			return decimalOf(v, t.scale)
		} else if t.name == bits {
			return t.bitsOf(v, connector)
		} else if t.binary {
			return binary(v)
		}
	default:
		if decimals, isDuration := durations[t.name]; isDuration {
			return durationText(v, decimals)
		}
		if kind, isTime := times[t.name]; isTime {
			if n, ok := integer(v); ok {
				return timeText(n, kind.unit, kind.layout), nil
			}
		}
	}
	return value, nil
}

func timeText(n int64, unit time.Duration, layout string) string {
	const mostDays = 1 << 32
	var t time.Time
	if unit == day {
		t = time.Unix(max(-mostDays, min(n, mostDays))*int64(day/time.Second), 0).UTC()
	} else {
		perSecond := int64(time.Second / unit)
		t = time.Unix(n/perSecond, n%perSecond*int64(unit)).UTC()
	}
	switch {
	case layout == clock: // MySQL's TIME is a duration, which can be negative or longer than a day
		sign, seconds := "", t.Unix()
		if n < 0 {
			t = time.Unix(-seconds, -int64(t.Nanosecond())).UTC()
			sign, seconds = "-", t.Unix()
		}
		return fmt.Sprintf("%s%02d:%s", sign, seconds/3600, t.Format("04:05.999999999"))
	case t.Year() > 9999: // Debezium sends PostgreSQL's infinities as the extremes of a type
		return "infinity"
	case t.Year() < -9999:
		return "-infinity"
	}
	return t.Format(layout)
}

// durationText returns a duration in ISO 8601. Old versions of Debezium send it as a float.
func durationText(count any, decimals int32) (any, error) {
	seconds, ok := convert.Decimal(count)
	if !ok {
		return nil, errors.New("its schema says duration, but it is no number")
	}
	seconds.Exponent -= decimals
	seconds.Reduce(seconds)
	return "PT" + seconds.Text('f') + "S", nil
}

// mostBits is the length up to which bits are padded with zeros. Debezium gives the largest integer for a column without a length.
const mostBits = 1 << 16

// bitsOf returns bits, which come with the lowest byte first, as the spout for the same database has them: a number for MySQL, and otherwise a
// string of 0 and 1.
func (t *Type) bitsOf(value any, connector string) (any, error) {
	data, err := binary(value)
	if err != nil {
		return nil, err
	}
	data = slices.Clone(data)
	slices.Reverse(data)
	n := new(big.Int).SetBytes(data)
	switch {
	case connector == "mysql" || connector == "mariadb":
		return json.Number(n.String()), nil
	case t.length <= mostBits:
		return fmt.Sprintf("%0*b", int(t.length), n), nil
	}
	return n.Text(2), nil
}

func decimalOf(value any, scale int64) (any, error) {
	unscaled, err := binary(value)
	if err != nil {
		return nil, err
	}
	return schema.Decimal(unscaled, scale)
}

func binary(value any) ([]byte, error) {
	switch value := value.(type) {
	case []byte:
		return value, nil
	case string:
		if b, err := base64.StdEncoding.DecodeString(value); err == nil {
			return b, nil
		}
	}
	return nil, errors.New("its schema says bytes, but it is not in base64")
}

func integer(value any) (n int64, ok bool) {
	switch value := value.(type) {
	case int64:
		return value, true
	case int32:
		return int64(value), true
	case json.Number:
		n, err := value.Int64()
		return n, err == nil
	}
	return 0, false
}
