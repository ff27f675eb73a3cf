package codec

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/avro"

	"github.com/gstorm/gstorm/connectors/internal/schema"
)

// Resolve implements schema.Reader by Avro's rules of schema resolution.
func (s avroSchema) Resolve(writer schema.Schema) (schema.Schema, error) {
	written := writer.(avroSchema).parsed
	resolved, err := avro.Resolve(written, s.parsed)
	if err != nil {
		return nil, err
	}
	return avroSchema{resolved}, checkLogicalTypes("the value", written.Root().ExpandReferences(), s.parsed.Root().ExpandReferences())
}

// checkFields returns an error if the schema is a record without one of the fields.
func (s avroSchema) checkFields(names []string) error {
	root := s.parsed.Root()
	var all []string
	for _, f := range root.Fields {
		all = append(all, f.Name)
	}
	for _, name := range names {
		if root.Type == "record" && !slices.Contains(all, name) {
			return fmt.Errorf("the record %s has no field %s, but %s", root.Name, name, strings.Join(all, ", "))
		}
	}
	return nil
}

// checkLogicalTypes returns an error if two compatible schemas give a value different meanings. Avro's rules only compare the underlying types,
// so they would read milliseconds as microseconds.
func checkLogicalTypes(what string, writer, reader *avro.SchemaNode) error {
	var err error
	switch {
	case writer.Branches != nil:
		for i := range writer.Branches {
			err = cmp.Or(err, checkLogicalTypes(what, &writer.Branches[i], reader))
		}
	case reader.Branches != nil:
		if i := branchFor(writer, reader.Branches); i >= 0 {
			err = checkLogicalTypes(what, writer, &reader.Branches[i])
		}
	case writer.Items != nil && reader.Items != nil:
		err = checkLogicalTypes(what, writer.Items, reader.Items)
	case writer.Values != nil && reader.Values != nil:
		err = checkLogicalTypes(what, writer.Values, reader.Values)
	case writer.Type == "record":
		for _, f := range writer.Fields {
			i := slices.IndexFunc(reader.Fields, func(r avro.SchemaField) bool { return r.Name == f.Name })
			if i < 0 {
				i = slices.IndexFunc(reader.Fields, func(r avro.SchemaField) bool { return slices.Contains(r.Aliases, f.Name) })
			}
			if i >= 0 {
				err = cmp.Or(err, checkLogicalTypes("the field "+reader.Fields[i].Name, &f.Type, &reader.Fields[i].Type))
			}
		}
	default:
		if from, to := logicalType(writer), logicalType(reader); from != "" && to != "" && from != to {
			err = fmt.Errorf("%s was written as %s, and can't be read as %s", what, from, to)
		}
	}
	return err
}

// branchFor returns the index of the branch of a union that reads a type; -1 if there is none that can have a logical type.
func branchFor(writer *avro.SchemaNode, branches []avro.SchemaNode) int {
	isName := func(name string) bool {
		return strings.HasSuffix("."+name, "."+writer.Name[strings.LastIndex(writer.Name, ".")+1:])
	}
	i := slices.IndexFunc(branches, func(b avro.SchemaNode) bool {
		return b.Type == writer.Type && (isName(b.Name) || slices.ContainsFunc(b.Aliases, isName))
	})
	if i >= 0 {
		return i
	}
	promoted := map[string]string{"int": "long", "string": "bytes", "bytes": "string"}[writer.Type]
	return slices.IndexFunc(branches, func(b avro.SchemaNode) bool { return b.Type == promoted })
}

// logicalType returns Avro's or Kafka Connect's logical type; "" if there is none.
func logicalType(n *avro.SchemaNode) string {
	connect, _ := n.Props["connect.name"].(string)
	return cmp.Or(n.LogicalType, connect)
}
