package protobuf

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/big"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"
)

var errDeep = errors.New("its values are nested too deep")

// encode appends a value as a message. Equal values give equal bytes, so that keys go to the same partition.
func encode(dst []byte, of protoreflect.MessageDescriptor, value any) ([]byte, error) {
	m := dynamicpb.NewMessage(of)
	value, err := plain(value)
	if err == nil {
		err = fill(m, value, 0)
	}
	if err != nil {
		return nil, err
	}
	return proto.MarshalOptions{Deterministic: true}.MarshalAppend(dst, m)
}

// plain returns a value of any type of Go as one of those that decoding gives. It leaves the items of lists and objects alone.
func plain(value any) (any, error) {
	switch v := value.(type) {
	case nil, bool, string, []byte, int64, float64, json.Number, []any, map[string]any:
		return value, nil
	case int:
		return int64(v), nil
	}
	text, err := json.Marshal(value)
	if err != nil {
		return nil, err
	}
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	var decoded any
	err = d.Decode(&decoded)
	return decoded, err
}

// fill sets the fields of an empty message from a plain value. Null leaves a field unset.
func fill(m protoreflect.Message, value any, depth int) error {
	if depth > deepest {
		return errDeep
	}
	of := m.Descriptor()
	if known := knownType(of); known != nil {
		return known.fill(m, value, depth)
	}
	object, is := value.(map[string]any)
	if !is {
		return mismatch(value, "an object for "+string(of.FullName()))
	}
	for name, inner := range object {
		f := of.Fields().ByName(protoreflect.Name(name))
		if f == nil {
			return noField(of, name)
		}
		if err := setField(m, f, inner, depth); errors.Is(err, errDeep) {
			return err
		} else if err != nil {
			return fmt.Errorf("field %s: %w", name, err)
		}
	}
	return nil
}

func noField(of protoreflect.MessageDescriptor, name string) error {
	all := make([]string, of.Fields().Len())
	for i := range all {
		all[i] = string(of.Fields().Get(i).Name())
	}
	return fmt.Errorf("%s has no field %s, but %s", of.FullName(), name, strings.Join(all, ", "))
}

func mismatch(value any, want string) error {
	switch value.(type) {
	case nil:
		value = "null"
	case string:
		value = fmt.Sprintf("%.40q", value)
	case []any:
		value = "a list"
	case map[string]any:
		value = "an object"
	case []byte:
		value = "a binary value"
	}
	return fmt.Errorf("%v is not %s", value, want)
}

func setField(m protoreflect.Message, f protoreflect.FieldDescriptor, value any, depth int) error {
	value, err := plain(value)
	switch {
	case err != nil || value == nil:
		return err
	case f.IsMap():
		object, is := value.(map[string]any)
		if !is {
			return mismatch(value, "an object")
		}
		entries := m.Mutable(f).Map()
		for name, inner := range object {
			key, err := scalar(f.MapKey(), name)
			if err != nil {
				return err
			}
			v, err := item(f.MapValue(), entries.NewValue, inner, depth)
			if err != nil {
				return err
			}
			entries.Set(key.MapKey(), v)
		}
		return nil
	case f.IsList():
		list, is := value.([]any)
		if !is {
			return mismatch(value, "a list")
		}
		items := m.Mutable(f).List()
		for _, inner := range list {
			v, err := item(f, items.NewElement, inner, depth)
			if err != nil {
				return err
			}
			items.Append(v)
		}
		return nil
	}
	if one := f.ContainingOneof(); one != nil && m.WhichOneof(one) != nil {
		return fmt.Errorf("%s is set too, and the oneof %s has only one", m.WhichOneof(one).Name(), one.Name())
	}
	v, err := item(f, func() protoreflect.Value { return m.NewField(f) }, value, depth)
	if err == nil {
		m.Set(f, v)
	}
	return err
}

// item converts a single value of a field. empty returns a new message of its type.
func item(f protoreflect.FieldDescriptor, empty func() protoreflect.Value, value any, depth int) (v protoreflect.Value, err error) {
	if value, err = plain(value); err != nil {
		return v, err
	}
	if f.Message() == nil {
		return scalar(f, value)
	}
	v = empty()
	return v, fill(v.Message(), value, depth+1)
}

// scalar converts a plain value. Numbers and booleans may be strings, as the keys of maps are.
func scalar(f protoreflect.FieldDescriptor, value any) (none protoreflect.Value, _ error) {
	text, isText := value.(string)
	switch f.Kind() {
	case protoreflect.BoolKind:
		if b, is := value.(bool); is || text == "true" || text == "false" {
			return protoreflect.ValueOfBool(b || text == "true"), nil
		}
	case protoreflect.StringKind:
		if isText {
			return protoreflect.ValueOfString(text), nil
		}
	case protoreflect.BytesKind:
		if b, is := value.([]byte); is {
			return protoreflect.ValueOfBytes(b), nil
		}
		if b, err := base64.StdEncoding.Strict().DecodeString(text); isText && err == nil {
			return protoreflect.ValueOfBytes(b), nil
		}
		return none, mismatch(value, "a binary value or a string in base64")
	case protoreflect.EnumKind:
		if named := f.Enum().Values().ByName(protoreflect.Name(text)); named != nil {
			return protoreflect.ValueOfEnum(named.Number()), nil
		}
		if n, ok := signed(value, 32); ok {
			return protoreflect.ValueOfEnum(protoreflect.EnumNumber(n)), nil
		}
		return none, mismatch(value, "a value of the enum "+string(f.Enum().FullName()))
	case protoreflect.FloatKind:
		if x, ok := float(value); ok && math.IsInf(float64(float32(x)), 0) == math.IsInf(x, 0) {
			return protoreflect.ValueOfFloat32(float32(x)), nil
		}
	case protoreflect.DoubleKind:
		if x, ok := float(value); ok {
			return protoreflect.ValueOfFloat64(x), nil
		}
	case protoreflect.Int32Kind, protoreflect.Sint32Kind, protoreflect.Sfixed32Kind:
		if n, ok := signed(value, 32); ok {
			return protoreflect.ValueOfInt32(int32(n)), nil
		}
	case protoreflect.Uint32Kind, protoreflect.Fixed32Kind:
		if n, err := strconv.ParseUint(digits(value), 10, 32); err == nil {
			return protoreflect.ValueOfUint32(uint32(n)), nil
		}
	case protoreflect.Uint64Kind, protoreflect.Fixed64Kind:
		if n, err := strconv.ParseUint(digits(value), 10, 64); err == nil {
			return protoreflect.ValueOfUint64(n), nil
		}
	default:
		if n, ok := signed(value, 64); ok {
			return protoreflect.ValueOfInt64(n), nil
		}
	}
	return none, mismatch(value, "a valid "+f.Kind().String())
}

// numeral returns a number or a string as text; "" for other values.
func numeral(value any) string {
	switch v := value.(type) {
	case int64:
		return strconv.FormatInt(v, 10)
	case float64:
		return strconv.FormatFloat(v, 'f', -1, 64)
	case json.Number:
		return string(v)
	case string:
		return v
	}
	return ""
}

// longestNumber limits the digits and the exponent of exact numbers, because 1e999999 would take long to expand.
const longestNumber = 1000

// exact returns the value of a number in JSON's syntax; nil for other texts.
func exact(text string) *big.Rat {
	_, exponent, _ := strings.Cut(strings.ToLower(text), "e")
	if len(text) > longestNumber || len(strings.TrimLeft(exponent, "+-0")) > 3 || !json.Valid([]byte(text)) {
		return nil
	}
	n, _ := new(big.Rat).SetString(text)
	return n
}

// digits is numeral, but gives whole numbers such as 2.0 and 1e3 as integers.
func digits(value any) string {
	text := numeral(value)
	if strings.ContainsAny(text, ".eE") {
		if n := exact(text); n != nil {
			return n.RatString()
		}
	}
	return text
}

func signed(value any, bits int) (n int64, ok bool) {
	if n, is := value.(int64); is && bits == 64 {
		return n, true
	}
	n, err := strconv.ParseInt(digits(value), 10, bits)
	return n, err == nil
}

func float(value any) (x float64, ok bool) {
	if x, is := value.(float64); is {
		return x, true
	}
	x, err := strconv.ParseFloat(numeral(value), 64)
	return x, err == nil
}
