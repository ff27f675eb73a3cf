package line

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/value/jsontext"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// Format appends a tuple, or some of its fields, to a text as a line without a line break.
type Format func(text []byte, t *gstorm.Tuple, fields []string) ([]byte, error)

// FormatOption returns the option for the format of lines. Its explanation begins with what.
func FormatOption(name, what string) catalog.Option {
	return catalog.Option{Name: name, Type: catalog.Text, Default: "text", Choices: []string{"text", "json", "list"}, Doc: what + ": `text`, the values separated by tabs, with \\, tabs and line breaks in them written as `\\\\`, `\\t`, `\\n` and `\\r`; `json`, an object of the fields; `list`, a JSON list of the values"}
}

// FormatOf returns the format that the option's value names.
func FormatOf(name string) Format {
	return map[string]Format{"text": appendText, "json": new(objects).append, "list": appendList}[name]
}

// escapes replaces the characters that would end a line or column.
var escapes = strings.NewReplacer(`\`, `\\`, "\n", `\n`, "\r", `\r`, "\t", `\t`)

// Named returns the names and values of a tuple's fields that are written; without fields, all. A tuple that has not as many values as
// names is an error.
func Named(t *gstorm.Tuple, fields []string) (names []string, values []any, err error) {
	names, values, err = chosen(t, fields)
	if err == nil && len(values) != len(names) {
		err = fmt.Errorf("tuple of %s has %d values for its %d fields", t.Source.Component, len(values), len(names))
	}
	return names, values, err
}

// chosen is like Named, but values may have no name.
func chosen(t *gstorm.Tuple, fields []string) (names []string, values []any, err error) {
	if len(fields) == 0 {
		values, err := t.Decode()
		return t.Source.Fields, packed.PortableValues(values), err
	}
	values = make([]any, len(fields))
	for i, name := range fields {
		if values[i], err = t.Value(name); err != nil {
			return nil, nil, err
		}
	}
	return fields, packed.PortableValues(values), nil
}

func appendText(text []byte, t *gstorm.Tuple, fields []string) ([]byte, error) {
	if t.Values == nil && t.JSON == nil && len(fields) == 0 {
		if text, ok := packed.AppendColumns(text, t.Packed); ok {
			return text, nil
		}
	}
	_, values, err := chosen(t, fields)
	if err != nil {
		return nil, err
	}
	for i, value := range values {
		if i > 0 {
			text = append(text, '\t')
		}
		if s, isText := value.(string); isText {
			text = append(text, escapes.Replace(s)...)
		} else if text, err = AppendJSON(text, value); err != nil {
			return nil, err
		}
	}
	return text, nil
}

// AppendOnly is the Format of messages that have the text of a single field, with its line breaks.
func AppendOnly(text []byte, t *gstorm.Tuple, fields []string) ([]byte, error) {
	names, values, err := chosen(t, fields)
	if err != nil {
		return nil, err
	}
	if len(values) != 1 {
		return nil, fmt.Errorf("a text has one value, but the tuple has %d fields: %s", len(values), names)
	}
	if s, isText := values[0].(string); isText {
		return append(text, s...), nil
	}
	return AppendJSON(text, values[0])
}

// objects is the Format of JSON objects. It keeps the encoded keys of the last tuple, because the next one mostly has the same.
type objects struct{ last atomic.Pointer[objectKeys] }

type objectKeys struct {
	source  *gstorm.Source
	encoded packed.Keys
}

func (o *objects) append(text []byte, t *gstorm.Tuple, fields []string) ([]byte, error) {
	if t.Values == nil && t.JSON == nil && t.Packed != nil && (len(fields) == 0 || slices.Equal(fields, t.Source.Fields)) {
		keys := o.last.Load()
		if keys == nil || keys.source != t.Source && !slices.Equal(keys.source.Fields, t.Source.Fields) {
			keys = &objectKeys{t.Source, packed.KeysOf(t.Source.Fields)}
			o.last.Store(keys)
		}
		if text, ok := packed.AppendObject(text, t.Packed, keys.encoded); ok {
			return text, nil
		}
	}
	names, values, err := Named(t, fields)
	if err != nil {
		return nil, err
	}
	text = append(text, '{')
	for i, value := range values {
		if i > 0 {
			text = append(text, ',')
		}
		text = append(jsontext.AppendString(text, names[i]), ':')
		if text, err = AppendJSON(text, value); err != nil {
			return nil, err
		}
	}
	return append(text, '}'), nil
}

func appendList(text []byte, t *gstorm.Tuple, fields []string) ([]byte, error) {
	_, values, err := chosen(t, fields)
	if err != nil {
		return nil, err
	}
	return AppendJSON(text, values)
}

// AppendJSON appends a value to a text as JSON. Characters such as < stay as they are.
func AppendJSON(text []byte, value any) ([]byte, error) {
	if text, ok := jsontext.AppendScalar(text, value); ok {
		return text, nil
	}
	b := bytes.NewBuffer(text)
	e := json.NewEncoder(b)
	e.SetEscapeHTML(false)
	if err := e.Encode(value); err != nil {
		return nil, fmt.Errorf("a value can't be encoded as JSON: %w", err)
	}
	return bytes.TrimSuffix(b.Bytes(), []byte("\n")), nil
}
