package cell

import (
	"bytes"
	"encoding"
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"fmt"
	"reflect"
	"sync"
)

// Inexact says what would be different if a value or Cell were decoded from its text, which Marshal has returned, and how to avoid that;
// "": nothing. It trusts types that write and read themselves.
func Inexact(value any, text []byte) string {
	if bytes.Contains(text, []byte("\ufffd")) && hasInvalidText(value) {
		return "JSON replaces the bytes of a string that are not UTF-8: use []byte"
	}
	c, ok := value.(Cell)
	if !ok { // the type of its state is an interface
		return inAny(value)
	}
	return inValue(reflect.ValueOf(c.Pointer()).Elem())
}

// hasInvalidText reports whether Marshal has replaced bytes of a value, rather than copied a valid U+FFFD.
func hasInvalidText(value any) bool {
	_, err := jsonv2.Marshal(pointerTo(value), json.DefaultOptionsV1(), jsontext.AllowInvalidUTF8(false))
	return err != nil
}

// inAny is Inexact for a value that is decoded into an empty interface.
func inAny(value any) string {
	switch v := value.(type) {
	case nil, bool, string, json.Number:
	case []any:
		for _, element := range v {
			if change := inAny(element); change != "" {
				return change
			}
		}
	case map[string]any:
		for _, member := range v {
			if change := inAny(member); change != "" {
				return change
			}
		}
	default:
		return fmt.Sprintf("JSON does not keep the type %T behind an interface: declare the state or field with that type", value)
	}
	return ""
}

func inValue(v reflect.Value) (change string) {
	if known := typeOf(v.Type()); known.change != "" || !known.hasInterface {
		return known.change
	}
	switch v.Kind() {
	case reflect.Interface:
		switch {
		case v.IsNil():
		case v.NumMethod() > 0 || !v.CanInterface():
			return fmt.Sprintf("JSON can't be decoded into the interface %s: declare the state or field with the type %s", v.Type(), v.Elem().Type())
		default:
			return inAny(v.Interface())
		}
	case reflect.Pointer:
		if !v.IsNil() { // Marshal has found no cycle
			return inValue(v.Elem())
		}
	case reflect.Slice, reflect.Array:
		for i := 0; i < v.Len() && change == ""; i++ {
			change = inValue(v.Index(i))
		}
	case reflect.Map:
		for it := v.MapRange(); change == "" && it.Next(); {
			change = inValue(it.Value())
		}
	case reflect.Struct:
		for i := 0; i < v.NumField() && change == ""; i++ {
			change = inValue(v.Field(i))
		}
	}
	return change
}

// facts are what holds for all values of a type.
type facts struct {
	change       string // see Inexact
	hasInterface bool
}

var known sync.Map // facts by reflect.Type

func typeOf(t reflect.Type) facts {
	stored, ok := known.Load(t)
	f, _ := stored.(facts)
	if !ok {
		f.learn(t, map[reflect.Type]bool{})
		known.Store(t, f)
	}
	return f
}

func (f *facts) learn(t reflect.Type, seen map[reflect.Type]bool) {
	if seen[t] {
		return
	}
	seen[t] = true
	p := reflect.PointerTo(t)
	if p.Implements(reflect.TypeFor[json.Marshaler]()) || p.Implements(reflect.TypeFor[encoding.TextMarshaler]()) {
		if !p.Implements(reflect.TypeFor[json.Unmarshaler]()) && !p.Implements(reflect.TypeFor[encoding.TextUnmarshaler]()) {
			f.change = fmt.Sprintf("the type %s writes itself, but does not read itself: give it the method UnmarshalJSON", t)
		}
		return
	}
	switch t.Kind() {
	case reflect.Interface:
		f.hasInterface = true
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
		f.learn(t.Elem(), seen)
	case reflect.Struct:
		for field := range t.Fields() {
			if promotes := field.Anonymous && field.Type.Kind() == reflect.Struct; !field.IsExported() && !promotes || field.Tag.Get("json") == "-" {
				f.change = fmt.Sprintf("JSON leaves out the field %s.%s: export it, or give its type the methods MarshalJSON and UnmarshalJSON", t, field.Name)
				return
			}
			f.learn(field.Type, seen)
		}
	}
}
