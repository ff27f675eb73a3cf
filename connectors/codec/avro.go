package codec

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/twmb/avro"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/gstorm/gstorm/connectors/catalog"
)

// avroOptions returns the options for messages in Avro.
func avroOptions() []catalog.Option {
	return []catalog.Option{
		{Name: "schema", Type: catalog.Text, Doc: "with `format: avro`: the schema of all messages in JSON, or the name of a file that has it"},
		{Name: "registry", Type: catalog.Text, Doc: "with `format: avro`: URL of the schema registry that has the schemas of the messages. They begin with the number of their schema, as Confluent's libraries write them"},
	}
}

// schemas are the schemas of messages in Avro.
type schemas struct {
	given    *avro.Schema // nil: they are in the registry
	registry *sr.Client
	subject  string // of tuples that are encoded
	mu       sync.Mutex
	known    map[int]registered // by id
}

// newSchemas returns the schemas that the options configure.
func newSchemas(v catalog.Values) (*schemas, error) {
	s := &schemas{subject: v.Text("schema_subject"), known: map[int]registered{}}
	switch {
	case v.Has("schema") == v.Has("registry"):
		return s, errors.New("format avro needs either the option schema or the option registry")
	case v.Has("schema"):
		text := v.Text("schema")
		if !strings.ContainsAny(text, `{["`) {
			content, err := os.ReadFile(text)
			if err != nil {
				return s, fmt.Errorf("option schema: %w", err)
			}
			text = string(content)
		}
		var err error
		if s.given, err = avro.Parse(text, readable); err != nil {
			return s, fmt.Errorf("option schema: %w", err)
		}
		return s, nil
	}
	address, err := url.Parse(v.Text("registry"))
	if err != nil || address.Host == "" || address.Scheme != "http" && address.Scheme != "https" {
		return s, errors.New("option registry: a URL such as http://localhost:8081 is expected") // without the value, which can have a password
	}
	options := []sr.ClientOpt{sr.HTTPClient(&http.Client{Timeout: answerLimit, CheckRedirect: redirect})}
	if user := address.User; user != nil {
		password, _ := user.Password()
		options = append(options, sr.BasicAuth(user.Username(), password))
		address.User = nil
	}
	s.registry, err = sr.NewClient(append(options, sr.URLs(address.String()))...)
	return s, err
}

// readable decodes days as text, because they would look like times otherwise.
var readable = avro.CustomType{LogicalType: "date", Decode: func(v any, _ *avro.SchemaNode) (any, error) {
	days, isDays := v.(int32)
	if !isDays {
		return nil, avro.ErrSkipCustomType
	}
	return time.Unix(0, 0).UTC().AddDate(0, 0, int(days)).Format(time.DateOnly), nil
}}

// decode returns the value of a message.
func (s *schemas) decode(ctx context.Context, message []byte) (any, error) {
	schema := s.given
	if schema == nil {
		id, body, err := new(sr.ConfluentHeader).DecodeID(message)
		if err != nil {
			return nil, errors.New("it does not begin with the number of a schema in the registry")
		}
		found, err := s.find(ctx, id, func() (sr.SubjectSchema, error) {
			schema, err := s.registry.SchemaByID(ctx, id)
			return sr.SubjectSchema{ID: id, Schema: schema}, err
		})
		if err != nil {
			return nil, err
		}
		schema, message = found.schema, body
	}
	var value any
	rest, err := schema.Decode(message, &value)
	if err != nil {
		return nil, fmt.Errorf("it does not fit its schema: %w", err)
	}
	if len(rest) > 0 {
		return nil, fmt.Errorf("it does not fit its schema: %d bytes are left", len(rest))
	}
	return plain(value, 0)
}

// append appends a value as a message.
func (s *schemas) append(ctx context.Context, message []byte, value any) ([]byte, error) {
	schema := s.given
	if schema == nil {
		latest, err := s.find(ctx, latest, func() (sr.SubjectSchema, error) { return s.registry.SchemaByVersion(ctx, s.subject, -1) })
		if err != nil {
			return nil, fmt.Errorf("subject %q: %w", s.subject, unavailable(err))
		}
		schema = latest.schema
		if message, err = new(sr.ConfluentHeader).AppendEncode(message, latest.id, nil); err != nil {
			return nil, err
		}
	}
	message, err := schema.AppendEncode(message, value)
	if err != nil {
		return nil, fmt.Errorf("the tuple does not fit the schema: %w", err)
	}
	return message, nil
}

// latest is the key of the latest schema of the subject.
const latest = -1

// registered is a schema of a registry.
type registered struct {
	schema *avro.Schema
	id     int
}

// find returns a schema that the registry has. It asks for each one once.
func (s *schemas) find(ctx context.Context, key int, ask func() (sr.SubjectSchema, error)) (registered, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if known, ok := s.known[key]; ok {
		return known, nil
	}
	var types avro.SchemaCache
	found, err := patiently(ctx, ask)
	if err == nil {
		err = s.refer(ctx, &types, found.References)
	}
	if err != nil {
		return registered{}, err
	}
	schema, err := types.Parse(found.Schema.Schema, readable)
	if err != nil {
		return registered{}, fmt.Errorf("schema %d of the registry: %w", found.ID, err)
	}
	s.known[key] = registered{schema, found.ID}
	return s.known[key], nil
}

// refer adds the types of other schemas that a schema refers to.
func (s *schemas) refer(ctx context.Context, types *avro.SchemaCache, to []sr.SchemaReference) error {
	for _, r := range to {
		found, err := patiently(ctx, func() (sr.SubjectSchema, error) { return s.registry.SchemaByVersion(ctx, r.Subject, r.Version) })
		if err == nil {
			err = s.refer(ctx, types, found.References)
		}
		if err == nil {
			_, err = types.Parse(found.Schema.Schema, readable)
		}
		if err != nil {
			return fmt.Errorf("%s, to which the schema refers: %w", r.Subject, unavailable(err))
		}
	}
	return nil
}
