package codec

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/internal/debezium"
	"github.com/gstorm/gstorm/connectors/internal/schema"
)

// The formats whose messages have schemas.
const (
	formatAvro       = "avro"
	formatProtobuf   = "protobuf"
	formatJSONSchema = "json_schema"
)

// formats are the formats for the types of schemas in a registry.
var formats = map[sr.SchemaType]string{sr.TypeAvro: formatAvro, sr.TypeProtobuf: formatProtobuf, sr.TypeJSON: formatJSONSchema}

// schemaOptions returns the options for messages that have schemas.
func schemaOptions() []catalog.Option {
	return append([]catalog.Option{
		{Name: "schema", Type: catalog.Text, File: catalog.Support, Doc: "with `format: avro`, `protobuf` or `json_schema`: the [schema](docs/guides/schemas.md) of all messages, or the name of a file that has it. For Protobuf, that is a `.proto` file or a descriptor set"},
		{Name: "registry", Type: catalog.Text, Doc: "URL of the schema registry that has the schemas of the messages. They begin with the number of their schema, as Confluent's libraries write them. If a spout also has `schema`, that is the [reader's schema](docs/guides/schemas.md#schema-evolution)"},
		{Name: "message_type", Type: catalog.Text, Doc: "with `format: protobuf`: the type of the messages, such as `shop.Order`, if the schema has several. Messages that are read with `registry` name their own"},
		{Name: "import_paths", Type: catalog.Texts, File: catalog.Support, Doc: "directories with the files that a `.proto` file imports, besides its own"},
	}, registryOptions()...)
}

// checkUnusedSchema returns an error for options that the format would ignore.
func checkUnusedSchema(v catalog.Values) error {
	if v.Has("message_type") && v.Text("format") != formatProtobuf {
		return errors.New("option message_type needs format: protobuf")
	}
	return checkUnusedRegistry(v)
}

// schemas are the schemas of the messages of a component.
type schemas struct {
	format   string
	language schema.Language
	choice   schema.Choice
	changes  bool           // the messages are events of Debezium
	given    *typed         // of the option schema; nil: there is none
	reader   schema.Reader  // given, if the messages have their own schemas in the registry
	options  catalog.Values // for the connection to the registry; nil: there is none
	registry *sr.Client     // nil before the first request
	subject  string         // of tuples that are encoded
	mu       sync.Mutex
	known    map[int]*typed // by id
}

// typed is a schema that has been read.
type typed struct {
	schema.Schema
	id      int            // in the registry
	connect *debezium.Type // nil: unknown, or not needed
	err     error          // why the registry's schema is of no use
}

// newSchemas returns the schemas that the options configure.
func newSchemas(v catalog.Values) (*schemas, error) {
	s := &schemas{
		format: v.Text("format"), choice: schema.Choice{MessageType: v.Text("message_type"), ImportPaths: v.Texts("import_paths")},
		changes: v.Has("envelope"), subject: v.Text("schema_subject"), known: map[int]*typed{},
	}
	s.language = map[string]schema.Language{formatAvro: avroLanguage{}, formatProtobuf: schema.Protobuf, formatJSONSchema: schema.JSON}[s.format]
	switch {
	case s.language == nil:
		return s, fmt.Errorf("this program lacks the format %s: import a connector for messages, such as connectors/kafka", s.format)
	case !v.Has("schema") && !v.Has("registry"):
		return s, fmt.Errorf("format %s needs either the option schema or the option registry", s.format)
	case v.Has("schema"):
		given, err := s.language.Given(v.Text("schema"), s.choice)
		if err != nil {
			return s, fmt.Errorf("option schema: %w", err)
		}
		if s.given = (&typed{Schema: given}); s.changes {
			text, _ := jsonText(v.Text("schema")) // it has just been read
			s.given.connect = connectType(text)
		}
	}
	if !v.Has("registry") {
		return s, nil
	}
	s.options = v
	if s.given != nil {
		s.reader, _ = s.given.Schema.(schema.Reader)
		if s.reader == nil {
			return s, fmt.Errorf("format %s has no reader's schema: remove the option schema or the option registry", s.format)
		}
	}
	if catalog.Unresolved(v.Text("registry")) {
		return s, nil
	}
	_, err := registryAddress(v)
	return s, err
}

// connectType returns what a schema says about Connect's logical types; nil if it is not in JSON.
func connectType(text string) *debezium.Type {
	var document any
	if json.Unmarshal([]byte(text), &document) != nil {
		return nil
	}
	return debezium.TypeOf(document)
}

// checkFields returns an error if it is known before the start that the messages can't have a field.
func (s *schemas) checkFields(names []string) error {
	if record, is := s.reader.(avroSchema); is { // without a registry, a field that Avro lacks is null, with a warning
		return record.checkFields(names)
	}
	if s.given != nil {
		if closed, is := s.given.Schema.(schema.Closed); is {
			return closed.CheckFields(names)
		}
	}
	return nil
}

// decode returns the value of a message, and its type for Debezium. only is as for schema.Schema.
func (s *schemas) decode(ctx context.Context, message []byte, only []string) (any, *debezium.Type, error) {
	found := s.given
	if s.options != nil {
		id, body, err := new(sr.ConfluentHeader).DecodeID(message)
		if err != nil {
			return nil, nil, errors.New("it does not begin with the number of a schema in the registry")
		}
		found, err = s.find(ctx, id, func() (sr.SubjectSchema, error) {
			schema, err := s.registry.SchemaByID(ctx, id)
			return sr.SubjectSchema{ID: id, Schema: schema}, err
		})
		if err != nil {
			return nil, nil, err
		}
		message = body
	}
	value, err := found.Decode(message, only)
	return value, found.connect, err
}

// append appends a value as a message.
func (s *schemas) append(ctx context.Context, message []byte, value any) (_ []byte, err error) {
	found := s.given
	if found == nil {
		found, err = s.find(ctx, latest, func() (sr.SubjectSchema, error) { return s.registry.SchemaByVersion(ctx, s.subject, -1) })
		if partial, is := found.Schema.(schema.Partial); is && err == nil {
			err = partial.Usable()
		}
		if err != nil {
			return nil, fmt.Errorf("subject %q: %w", s.subject, unavailable(err))
		}
		if message, err = new(sr.ConfluentHeader).AppendEncode(message, found.id, nil); err != nil {
			return nil, err
		}
	}
	if message, err = found.Append(message, value); err != nil {
		return nil, fmt.Errorf("the tuple does not fit the schema: %w", err)
	}
	if s.format == formatJSONSchema && hasInvalidText(value) { // after Append, which refuses values with cycles
		return nil, errNotText
	}
	return message, nil
}

// latest is the key of the latest schema of the subject.
const latest = -1

// find returns a schema that the registry has, and never nil. It asks for each one once.
func (s *schemas) find(ctx context.Context, key int, ask func() (sr.SubjectSchema, error)) (*typed, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if known, ok := s.known[key]; ok {
		return known, known.err
	}
	if s.registry == nil {
		client, err := newRegistryClient(s.options)
		if err != nil {
			return &typed{}, unavailable(err)
		}
		s.registry = client
	}
	found, err := patiently(ctx, ask)
	t := &typed{id: found.ID}
	if err != nil {
		return t, err
	}
	references, err := s.refer(ctx, nil, found.References, map[sr.SchemaReference]bool{})
	if err != nil {
		return t, err
	}
	if format := formats[found.Type]; format != s.format {
		t.err = fmt.Errorf("schema %d of the registry is not for the format %s: set the option format to %s", found.ID, s.format, format)
	} else if t.Schema, err = s.language.Registered(found.Schema.Schema, references, s.choice); err != nil {
		t.err = fmt.Errorf("schema %d of the registry: %w", found.ID, err)
	} else if s.reader != nil {
		t.connect = s.given.connect
		if t.Schema, err = s.reader.Resolve(t.Schema); err != nil {
			t.err = fmt.Errorf("schema %d of the registry does not fit the option schema: %w", found.ID, err)
		}
	} else if s.changes {
		t.connect = connectType(found.Schema.Schema)
	}
	if t.err == nil || key != latest { // the subject may get a better one
		s.known[key] = t
	}
	return t, t.err
}

// refer appends the schemas that a schema refers to, each once and after its own references.
func (s *schemas) refer(ctx context.Context, all []schema.Reference, to []sr.SchemaReference, seen map[sr.SchemaReference]bool) ([]schema.Reference, error) {
	for _, r := range to {
		if seen[r] {
			continue
		}
		seen[r] = true
		found, err := patiently(ctx, func() (sr.SubjectSchema, error) { return s.registry.SchemaByVersion(ctx, r.Subject, r.Version) })
		if err == nil {
			all, err = s.refer(ctx, all, found.References, seen)
		}
		if err != nil {
			return nil, fmt.Errorf("%s, to which the schema refers: %w", r.Subject, unavailable(err))
		}
		all = append(all, schema.Reference{Name: r.Name, Text: found.Schema.Schema})
	}
	return all, nil
}
