package protobuf

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/gstorm/gstorm/connectors/line"
)

// deepest limits the nesting of messages. Each can add two levels to a value: a list and an object.
const deepest = line.Deepest/2 - 1

// decode returns the value of a message. If only is not nil, an object has no other fields.
func decode(of protoreflect.MessageDescriptor, message []byte, only []string) (any, error) {
	m := dynamicpb.NewMessage(of)
	// The library would look for required fields in a pass of its own.
	err := proto.UnmarshalOptions{Merge: true, AllowPartial: true, RecursionLimit: deepest}.Unmarshal(message, m)
	var value any
	if err == nil {
		value, err = messageValue(m, only)
	}
	if err != nil {
		return nil, fmt.Errorf("it is no valid %s: %w; check that it is whole, and that the producer has a compatible schema", of.FullName(), err)
	}
	return value, nil
}

func messageValue(m protoreflect.Message, only []string) (any, error) {
	fields := m.Descriptor().Fields()
	// The library takes a field with another wire type for an unknown one, so its value would silently be the default.
	for unknown := m.GetUnknown(); len(unknown) > 0; {
		number, _, n := protowire.ConsumeField(unknown)
		if n < 0 {
			return nil, protowire.ParseError(n)
		}
		if f := fields.ByNumber(number); f != nil {
			return nil, fmt.Errorf("the field %s (number %d) was not written as %s", f.Name(), number, f.Kind())
		}
		unknown = unknown[n:]
	}
	if known := knownType(m.Descriptor()); known != nil {
		return known.value(m)
	}
	size := fields.Len()
	if only != nil {
		size = len(only)
	}
	object := make(map[string]any, size)
	for i := range fields.Len() {
		f := fields.Get(i)
		if f.Cardinality() == protoreflect.Required && !m.Has(f) {
			return nil, fmt.Errorf("the required field %s is missing", f.Name())
		}
		if name := string(f.Name()); only == nil || slices.Contains(only, name) {
			value, err := fieldValue(m, f)
			if err != nil {
				return nil, err
			}
			object[name] = value
		}
	}
	return object, nil
}

// fieldValue returns null for a field that is not set, if that differs from its default and the schema declares none.
func fieldValue(m protoreflect.Message, f protoreflect.FieldDescriptor) (_ any, err error) {
	switch {
	case f.IsMap():
		entries := m.Get(f).Map()
		object := make(map[string]any, entries.Len())
		entries.Range(func(key protoreflect.MapKey, v protoreflect.Value) bool {
			object[key.String()], err = singleValue(f.MapValue(), v)
			return err == nil
		})
		return object, err
	case f.IsList():
		items := m.Get(f).List()
		list := make([]any, items.Len())
		for i := 0; i < len(list) && err == nil; i++ {
			list[i], err = singleValue(f, items.Get(i))
		}
		return list, err
	case f.HasPresence() && !m.Has(f) && (!f.HasDefault() || f.ContainingOneof() != nil):
		return nil, nil
	}
	return singleValue(f, m.Get(f))
}

func singleValue(f protoreflect.FieldDescriptor, v protoreflect.Value) (any, error) {
	switch f.Kind() {
	case protoreflect.BoolKind:
		return v.Bool(), nil
	case protoreflect.StringKind:
		if f.Syntax() != protoreflect.Proto3 && !utf8.ValidString(v.String()) { // in proto3 the library has checked it
			return nil, fmt.Errorf("the field %s is not UTF-8", f.Name())
		}
		return v.String(), nil
	case protoreflect.BytesKind:
		return append([]byte{}, v.Bytes()...), nil // not nil, which JSON would write as null
	case protoreflect.EnumKind:
		if named := f.Enum().Values().ByNumber(v.Enum()); named != nil {
			return string(named.Name()), nil
		}
		return int64(v.Enum()), nil
	case protoreflect.FloatKind: // 0.1, not 0.10000000149011612
		short, err := strconv.ParseFloat(strconv.FormatFloat(v.Float(), 'g', -1, 32), 64)
		return floatValue(short), err
	case protoreflect.DoubleKind:
		return floatValue(v.Float()), nil
	case protoreflect.Uint32Kind, protoreflect.Fixed32Kind, protoreflect.Uint64Kind, protoreflect.Fixed64Kind:
		if v.Uint() > math.MaxInt64 {
			return json.Number(strconv.FormatUint(v.Uint(), 10)), nil
		}
		return int64(v.Uint()), nil
	case protoreflect.MessageKind, protoreflect.GroupKind:
		return messageValue(v.Message(), nil)
	default:
		return v.Int(), nil
	}
}

// floatValue returns the floats that JSON lacks as Protobuf's JSON mapping spells them.
func floatValue(f float64) any {
	switch {
	case math.IsNaN(f):
		return "NaN"
	case math.IsInf(f, 1):
		return "Infinity"
	case math.IsInf(f, -1):
		return "-Infinity"
	}
	return f
}
