// Package jsonschema decodes and encodes messages in JSON, and validates them by a JSON Schema.
package jsonschema

import (
	"errors"
	"fmt"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	library "github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/internal/schema"
	"github.com/gstorm/gstorm/connectors/line"
)

// Language implements schema.Language. A schema without $schema is of draft 7, as in Confluent's registry.
type Language struct{}

// Given implements schema.Language. The schema can refer to files, but not to the network.
func (Language) Given(option string, _ schema.Choice) (schema.Schema, error) {
	name := "schema.json"
	if !strings.Contains(option, "{") {
		content, err := os.ReadFile(option)
		if err != nil {
			return nil, err
		}
		name, option = option, string(content)
	}
	name, err := filepath.Abs(name)
	if err != nil {
		return nil, err
	}
	return compile(name, option, library.SchemeURLLoader{"file": library.FileLoader{}})
}

// Registered implements schema.Language. The schema can only refer to its references, not to files or the network.
func (Language) Registered(text string, all []schema.Reference, _ schema.Choice) (schema.Schema, error) {
	return compile("registry:///-", text, references(all))
}

// references loads the references of a registered schema.
type references []schema.Reference

// Load implements library.URLLoader. The library has resolved the name against $id, so the longest name that ends the address is taken.
func (all references) Load(address string) (any, error) {
	if plain, err := url.PathUnescape(address); err == nil {
		address = plain
	}
	var found schema.Reference
	for _, r := range all {
		if (r.Name == address || strings.HasSuffix(address, path.Clean("/"+r.Name))) && len(r.Name) > len(found.Name) {
			found = r
		}
	}
	if found.Name == "" {
		return nil, errors.New("it is not among the references of the schema: register the schema with it")
	}
	return library.UnmarshalJSON(strings.NewReader(found.Text))
}

func compile(name, text string, loader library.URLLoader) (schema.Schema, error) {
	document, err := library.UnmarshalJSON(strings.NewReader(text))
	if err != nil {
		return nil, fmt.Errorf("it is not JSON: %w", err)
	}
	c := library.NewCompiler()
	c.DefaultDraft(library.Draft7)
	c.UseLoader(loader)
	if err := c.AddResource(name, document); err != nil {
		return nil, err
	}
	compiled, err := c.Compile(name)
	if err != nil {
		return nil, err
	}
	parse, _ := line.JSON(catalog.Values{"on_error": "fail"})
	return &validated{compiled, parse}, nil
}

// validated implements schema.Schema.
type validated struct {
	schema *library.Schema
	parse  line.Shape
}

func (v *validated) Decode(message []byte, _ []string) (any, error) {
	if !utf8.Valid(message) {
		return nil, errors.New("it is not UTF-8")
	}
	if len(message) > 0 && message[0] == 0 {
		return nil, errors.New("it begins like a message of a schema registry: use the option registry instead of schema")
	}
	e, err := v.parse(line.Line{Text: string(message)})
	if err != nil {
		return nil, err
	}
	if len(e.Values) == 0 {
		return nil, errors.New("it is empty")
	}
	if err := v.validate(e.Values[0]); err != nil {
		return nil, fmt.Errorf("it does not fit its schema: %w", err)
	}
	return e.Values[0], nil
}

func (v *validated) Append(dst []byte, value any) ([]byte, error) {
	encoded, err := line.AppendJSON(dst, value)
	if err != nil {
		return nil, err
	}
	e, err := v.parse(line.Line{Text: string(encoded[len(dst):])}) // what readers will get, whichever types of Go the value has
	if err != nil {
		return nil, err
	}
	return encoded, v.validate(e.Values[0])
}

// mostCauses is how many violations an error names.
const mostCauses = 3

// validate returns the violations of a value in one line.
func (v *validated) validate(value any) error {
	err := v.schema.Validate(value)
	var invalid *library.ValidationError
	if !errors.As(err, &invalid) {
		return err
	}
	all := causes(nil, invalid)
	slices.Sort(all)
	return errors.New(strings.Join(all[:min(len(all), mostCauses)], "; "))
}

func causes(all []string, e *library.ValidationError) []string {
	if len(e.Causes) == 0 {
		return append(all, strings.TrimPrefix(e.Error(), "at '': "))
	}
	for _, cause := range e.Causes {
		all = causes(all, cause)
	}
	return all
}
