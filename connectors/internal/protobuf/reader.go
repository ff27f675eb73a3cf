package protobuf

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/gstorm/gstorm/connectors/internal/schema"
)

// resolved decodes the messages of a registry's schema as the reader's type, whose fields are matched by their numbers.
type resolved struct {
	*indexed
	reader protoreflect.MessageDescriptor
}

// Resolve implements schema.Reader.
func (s single) Resolve(writer schema.Schema) (schema.Schema, error) {
	r := resolved{writer.(*indexed), s.of}
	for _, written := range named(nil, r.file.Messages(), string(s.of.FullName())) {
		if written.FullName() == s.of.FullName() {
			return r, checkReadable(written, s.of, map[[2]protoreflect.FullName]bool{})
		}
	}
	return r, nil // Decode names the type of each message
}

func (r resolved) Decode(message []byte, only []string) (any, error) {
	of, body, err := r.typeOf(message)
	if err != nil {
		return nil, err
	}
	if of.FullName() != r.reader.FullName() {
		return nil, fmt.Errorf("it is a %s, not a %s: remove the options schema and message_type to read all types", of.FullName(), r.reader.FullName())
	}
	return decode(r.reader, body, only)
}

// widenings are the other kinds that read the values of a kind unchanged.
var widenings = map[protoreflect.Kind][]protoreflect.Kind{
	protoreflect.BoolKind:   {protoreflect.Int32Kind, protoreflect.Int64Kind, protoreflect.Uint32Kind, protoreflect.Uint64Kind},
	protoreflect.EnumKind:   {protoreflect.Int32Kind, protoreflect.Int64Kind},
	protoreflect.Int32Kind:  {protoreflect.Int64Kind, protoreflect.EnumKind},
	protoreflect.Uint32Kind: {protoreflect.Int64Kind, protoreflect.Uint64Kind},
	protoreflect.Sint32Kind: {protoreflect.Sint64Kind},
	protoreflect.StringKind: {protoreflect.BytesKind},
	protoreflect.BytesKind:  {protoreflect.StringKind}, // each value is checked for UTF-8
}

// checkReadable returns an error if the reader would change the value of a field. seen ends the recursion of types that contain themselves.
func checkReadable(writer, reader protoreflect.MessageDescriptor, seen map[[2]protoreflect.FullName]bool) error {
	pair := [2]protoreflect.FullName{writer.FullName(), reader.FullName()}
	if seen[pair] {
		return nil
	}
	seen[pair] = true
	for i := range reader.Fields().Len() {
		to := reader.Fields().Get(i)
		from := writer.Fields().ByNumber(to.Number())
		mismatch := func(written, read any) error {
			return fmt.Errorf("the field %s (number %d) was written as %s, and can't be read as %s", to.Name(), to.Number(), written, read)
		}
		switch {
		case from == nil:
		case from.Cardinality() == protoreflect.Repeated && to.Cardinality() != protoreflect.Repeated:
			return mismatch("repeated", "a single value")
		case from.Kind() != to.Kind() && !slices.Contains(widenings[from.Kind()], to.Kind()):
			return mismatch(from.Kind(), to.Kind())
		case to.Message() == nil:
		case knownType(from.Message()) != nil && knownType(to.Message()) != nil && from.Message().FullName() != to.Message().FullName():
			return mismatch(from.Message().FullName(), to.Message().FullName())
		default:
			if err := checkReadable(from.Message(), to.Message(), seen); err != nil {
				return err
			}
		}
	}
	return nil
}
