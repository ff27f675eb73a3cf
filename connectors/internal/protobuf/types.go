package protobuf

import (
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/gstorm/gstorm/connectors/internal/schema"
)

// Types implements schema.Typed.
func (s single) Types() map[string]string {
	if knownType(s.of) != nil {
		return nil
	}
	types := map[string]string{}
	for i := range s.of.Fields().Len() {
		f := s.of.Fields().Get(i)
		declared := typeOf(f)
		if f.IsMap() {
			declared = schema.MapOf(typeOf(f.MapValue()))
		} else if f.IsList() {
			declared = schema.ArrayOf(declared)
		}
		types[string(f.Name())] = declared
	}
	return types
}

// sqlTypes has the types of kinds and of known messages. An enum has none, because a number without a name stays a number.
var sqlTypes = map[string]string{
	"bool": "BOOLEAN", "string": "STRING", "bytes": "BYTES", "float": "DOUBLE", "double": "DOUBLE",
	"int32": "INT", "sint32": "INT", "sfixed32": "INT", "uint32": "BIGINT", "fixed32": "BIGINT",
	"int64": "BIGINT", "sint64": "BIGINT", "sfixed64": "BIGINT", "uint64": "DECIMAL(20, 0)", "fixed64": "DECIMAL(20, 0)",
	"google.protobuf.Timestamp": "TIMESTAMP", "google.type.Date": "DATE", "google.type.TimeOfDay": "TIME", "confluent.type.Decimal": "DECIMAL",
}

// typeOf returns the type of what singleValue returns.
func typeOf(f protoreflect.FieldDescriptor) string {
	m := f.Message()
	switch {
	case m == nil:
		return sqlTypes[f.Kind().String()]
	case knownType(m) == nil:
		return ""
	case strings.HasSuffix(string(m.Name()), "Value") && m.Fields().ByName("value") != nil: // a wrapper
		return typeOf(m.Fields().ByName("value"))
	}
	return sqlTypes[string(m.FullName())]
}
