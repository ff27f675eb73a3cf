package gstorm

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm/internal/value/eventtime"
)

// Types are the types of fields by their names, as SQL writes them: "DECIMAL(10, 2)", "TIMESTAMP". A field that is missing has no type.
// docs/concepts/types.md lists the types.
type Types map[string]string

// TypesOption is the option of every built-in component that declares the Types of its default stream. If it is true, those that the component
// knows from a schema count as declared.
const TypesOption = "types"

// TypesOf returns the types of the exported fields of a struct, by their names in JSON. A tag such as `gstorm:"DECIMAL(10, 2)"` overrides a
// field's type. Any type with the name Decimal, and json.Number, are DECIMAL. T must be a struct; otherwise there are no types.
func TypesOf[T any]() Types {
	types := Types{}
	if reflect.TypeFor[T]().Kind() != reflect.Struct {
		return types
	}
	for _, f := range reflect.VisibleFields(reflect.TypeFor[T]()) {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		if !f.IsExported() || f.Anonymous || name == "-" {
			continue
		}
		if name == "" {
			name = f.Name
		}
		types[name] = f.Tag.Get("gstorm")
		if types[name] == "" {
			types[name] = typeOf(f.Type, 0)
		}
	}
	return types
}

// typeOf returns the type of SQL for one of Go. depth ends the recursion of a type that contains itself.
func typeOf(t reflect.Type, depth int) string {
	switch kind := t.Kind(); {
	case depth > 16:
	case t == reflect.TypeFor[time.Time]():
		return "TIMESTAMP"
	case t == reflect.TypeFor[json.Number]() || t.Name() == "Decimal":
		return "DECIMAL"
	case kind == reflect.Pointer:
		return typeOf(t.Elem(), depth+1)
	case t.Implements(reflect.TypeFor[json.Marshaler]()): // its kind does not tell its form
	case kind == reflect.Bool:
		return "BOOLEAN"
	case kind == reflect.Uint || kind == reflect.Uint64:
		return "DECIMAL(20, 0)"
	case kind >= reflect.Int && kind <= reflect.Uint32:
		return "BIGINT"
	case kind == reflect.Float32 || kind == reflect.Float64:
		return "DOUBLE"
	case kind == reflect.String:
		return "STRING"
	case kind == reflect.Slice && t.Elem().Kind() == reflect.Uint8:
		return "BYTES"
	case kind == reflect.Slice || kind == reflect.Array:
		return "ARRAY<" + typeOf(t.Elem(), depth+1) + ">"
	case kind == reflect.Map:
		return "MAP<STRING, " + typeOf(t.Elem(), depth+1) + ">"
	}
	return "ANY"
}

// Time returns the value of a TIMESTAMP field with its UTC offset, or the midnight in UTC of a DATE field. It also reads other fields with the
// spellings of event times.
func (t *Tuple) Time(field string) (time.Time, error) {
	v, err := t.portable(field)
	if err != nil {
		return time.Time{}, err
	}
	text, _ := v.(string)
	if at, err := time.Parse(time.RFC3339Nano, text); err == nil {
		return at, nil
	}
	if at, _, ok := eventtime.ISO(text); ok {
		return at, nil
	}
	millis, err := ReadTime(v)
	if err != nil {
		return time.Time{}, fmt.Errorf("field %q of a tuple of %s: %w", field, t.Source.Component, err)
	}
	return time.UnixMilli(millis).UTC(), nil
}

// Bytes returns the value of a BYTES field.
func (t *Tuple) Bytes(field string) ([]byte, error) {
	v, err := t.portable(field)
	if err != nil {
		return nil, err
	}
	if given, is := v.([]byte); is {
		return given, nil
	}
	object, _ := v.(map[string]any)
	text, isText := object["__b64"].(string)
	decoded, err := base64.StdEncoding.DecodeString(text)
	if !isText || err != nil {
		return nil, fmt.Errorf("field %q of a tuple of %s is %v, not bytes", field, t.Source.Component, v)
	}
	return decoded, nil
}

// readTypeOrder sets TypeOrder from the text of the topology's description. Its maps have lost the order.
func (t *Topology) readTypeOrder(description io.Reader) {
	if !slices.ContainsFunc(t.Components, func(c Component) bool { return c.onlyHasTypes() }) {
		return
	}
	var described struct {
		Components []struct {
			Run struct {
				Options struct{ Types json.RawMessage }
			}
		}
	}
	_ = json.NewDecoder(description).Decode(&described) // it was read before
	t.TypeOrder = map[string]Fields{}
	for i, c := range described.Components {
		d, id := json.NewDecoder(bytes.NewReader(c.Run.Options.Types)), t.Components[i].ID
		if brace, _ := d.Token(); brace != json.Delim('{') {
			continue
		}
		for d.More() {
			name, _ := d.Token()
			t.TypeOrder[id] = append(t.TypeOrder[id], fmt.Sprint(name))
			_ = d.Decode(new(json.RawMessage))
		}
	}
}

// onlyHasTypes reports whether the component is a built-in spout with the option types, and without the option fields.
func (c *Component) onlyHasTypes() bool {
	options := c.Implementation.Options
	return c.Kind == SpoutKind && options[TypesOption] != nil && options["fields"] == nil
}

// declareFieldsByTypes gives such a spout the option fields, if it would otherwise emit each record as one value.
func (t *Topology) declareFieldsByTypes(c *Component, builtins Builtins) {
	types := reflect.ValueOf(c.Implementation.Options[TypesOption])
	if !c.onlyHasTypes() || types.Kind() != reflect.Map || len(c.Outputs) > 0 {
		return
	}
	names := slices.Clone(t.TypeOrder[c.ID])
	if namesAllColumns := names != nil && c.Implementation.Options["header"] == false; namesAllColumns {
		c.Implementation.Options, c.KeepsTypes = merged(c.Implementation.Options, map[string]any{"fields": anyOf(names)}), true
		return
	}
	if names == nil {
		for _, name := range types.MapKeys() {
			names = append(names, name.String())
		}
		slices.Sort(names)
	}
	outline, err := builtins(c.Kind, &c.Implementation, nil)
	own := outline.Outputs[DefaultStream].Fields
	if err != nil || !own.Contains("value") {
		return
	}
	columns := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return name != "value" && own.Contains(name) })
	typesWholeRecord := slices.Equal(columns, Fields{"value"}) && !c.hasColumnCalledValue()
	if len(columns) > 0 && !typesWholeRecord {
		c.Implementation.Options = merged(c.Implementation.Options, map[string]any{"fields": anyOf(columns)})
		c.KeepsTypes = true
	}
}

// typeOfRecord matches the types that a whole row of CSV can have.
var typeOfRecord = regexp.MustCompile(`(?i)^\s*(ROW|MAP|ARRAY|ANY|JSON|VARIANT|STRUCT)\b`)

// hasColumnCalledValue reports whether a spout of CSV declares a type for the name value that only a cell can have.
func (c *Component) hasColumnCalledValue() bool {
	options := c.Implementation.Options
	declared := reflect.ValueOf(options[TypesOption]).MapIndex(reflect.ValueOf("value"))
	if readsCSV := c.Implementation.Name == "csv" || options["format"] == "csv"; !readsCSV || !declared.IsValid() {
		return false
	}
	text, isText := declared.Interface().(string)
	return isText && !typeOfRecord.MatchString(text)
}
