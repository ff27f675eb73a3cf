package codec

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/internal/schema"
)

// ColumnTypes returns the types of the fields that a spout with the values of Options emits, in SQL's spelling, as far as the option schema gives them
// in Avro or Protobuf. Without the option fields, they are those of the members of its field value. Nested records are left out. It is nil if there
// is no such schema, if it can't be read, or with the option envelope. It does not ask a registry.
func ColumnTypes(options catalog.Values) (types map[string]string) {
	if !options.Has("schema") || options.Has("envelope") {
		return nil
	}
	switch options.Text("format") {
	case formatAvro:
		types = avroTypes(options.Text("schema"))
	case formatProtobuf:
		if s, err := newSchemas(options); err == nil {
			if typed, is := s.given.Schema.(schema.Typed); is {
				types = typed.Types()
			}
		}
	}
	fields := options.Texts("fields")
	maps.DeleteFunc(types, func(name, declared string) bool {
		return declared == "" || len(fields) > 0 && !slices.Contains(fields, name)
	})
	return types
}

func avroTypes(option string) map[string]string {
	var record struct {
		Fields []struct {
			Name string
			Type any
		}
	}
	text, err := jsonText(option)
	if err != nil || json.Unmarshal([]byte(text), &record) != nil {
		return nil
	}
	types := map[string]string{}
	for _, f := range record.Fields {
		types[f.Name] = avroType(f.Type)
	}
	return types
}

var (
	avroPrimitives = map[string]string{
		"boolean": "BOOLEAN", "int": "INT", "long": "BIGINT", "float": "DOUBLE", "double": "DOUBLE", "string": "STRING", "enum": "STRING", "bytes": "BYTES", "fixed": "BYTES",
	}
	avroLogicalTypes = map[string]string{
		"date": "DATE", "time-millis": "TIME", "time-micros": "TIME", "timestamp-millis": "TIMESTAMP", "timestamp-micros": "TIMESTAMP", "timestamp-nanos": "TIMESTAMP",
		"local-timestamp-millis": "TIMESTAMP", "local-timestamp-micros": "TIMESTAMP", "local-timestamp-nanos": "TIMESTAMP",
	}
)

// avroType returns the type for a decoded schema; "": it has none.
func avroType(document any) string {
	switch node := document.(type) {
	case string:
		return avroPrimitives[node]
	case []any:
		if branches := slices.DeleteFunc(node, func(branch any) bool { return branch == "null" }); len(branches) == 1 {
			return avroType(branches[0])
		}
	case map[string]any:
		logical, _ := node["logicalType"].(string)
		switch {
		case logical == "decimal" && node["precision"] != nil:
			return fmt.Sprintf("DECIMAL(%v, %v)", node["precision"], cmp.Or(node["scale"], 0))
		case logical != "":
			return avroLogicalTypes[logical]
		case node["type"] == "array":
			return schema.ArrayOf(avroType(node["items"]))
		case node["type"] == "map":
			return schema.MapOf(avroType(node["values"]))
		}
		return avroType(node["type"])
	}
	return ""
}
