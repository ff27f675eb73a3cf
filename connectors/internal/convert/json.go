package convert

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/value/jsontext"
)

const jsonTag = "__json"

// TagOption is the name of the option by which a spout uses AppendTagged.
const TagOption = "tag_json"

// TagDefinition returns the option TagOption.
func TagDefinition() catalog.Option {
	return catalog.Option{Name: TagOption, Type: catalog.Truth, Doc: "emit JSON's `null`, and JSON strings such as `\"12345\"` whose content is JSON itself, as `{\"" + jsonTag + "\": TEXT}`. " +
		"The bolts `postgres`, `mysql` and `sqlite` then [copy them exactly](docs/guides/change-data-capture.md#json-columns). Without it, it is on if only these get the rows, with `changes`"}
}

// AppendTagged appends a valid JSON document. One that a sink would take for another, or for SQL's NULL, is appended as {"__json": TEXT}.
func AppendTagged(dst []byte, document string) []byte {
	if !isAmbiguous(strings.TrimSpace(document)) {
		return append(dst, document...)
	}
	dst = append(dst, `{"`+jsonTag+`":`...)
	return append(jsontext.AppendString(dst, document), '}')
}

func isAmbiguous(document string) bool {
	if !strings.HasPrefix(document, `"`) {
		return document == "null" || strings.Contains(document, `"`+jsonTag+`"`)
	}
	var content string
	return json.Unmarshal([]byte(document), &content) == nil && json.Valid([]byte(content))
}

// Document returns the JSON text in a value that AppendTagged has tagged.
func Document(v any) (document string, ok bool) {
	document, ok = tagged(v, jsonTag)
	return document, ok && json.Valid([]byte(document))
}

// Untagged returns the value that a spout would have emitted without tags, for a column that is not JSON. v is not changed.
func Untagged(v any) any {
	if list, is := v.([]any); is { // of an array of JSON
		list = slices.Clone(list)
		for i, element := range list {
			list[i] = Untagged(element)
		}
		return list
	}
	document, ok := Document(v)
	if !ok {
		return v
	}
	d := json.NewDecoder(strings.NewReader(document))
	d.UseNumber()
	var decoded any
	_ = d.Decode(&decoded) // it is valid
	return decoded
}
