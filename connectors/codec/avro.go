package codec

import (
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/twmb/avro"

	"github.com/gstorm/gstorm/connectors/internal/schema"
)

// avroLanguage implements schema.Language.
type avroLanguage struct{}

func (avroLanguage) Given(option string, _ schema.Choice) (schema.Schema, error) {
	text, err := jsonText(option)
	if err != nil {
		return nil, err
	}
	parsed, err := avro.Parse(text, readable)
	return avroSchema{parsed}, err
}

// jsonText returns the schema in JSON that an option has or names.
func jsonText(option string) (string, error) {
	if strings.ContainsAny(option, `{["`) {
		return option, nil
	}
	content, err := os.ReadFile(option)
	return string(content), err
}

func (avroLanguage) Registered(text string, references []schema.Reference, _ schema.Choice) (schema.Schema, error) {
	var types avro.SchemaCache
	for _, r := range references {
		if _, err := types.Parse(r.Text, readable); err != nil {
			return nil, fmt.Errorf("%s, to which the schema refers: %w", r.Name, unavailable(err))
		}
	}
	parsed, err := types.Parse(text, readable)
	return avroSchema{parsed}, err
}

// readable decodes days as text, because they would look like times otherwise.
var readable = avro.CustomType{LogicalType: "date", Decode: func(v any, _ *avro.SchemaNode) (any, error) {
	days, isDays := v.(int32)
	if !isDays {
		return nil, avro.ErrSkipCustomType
	}
	return time.Unix(0, 0).UTC().AddDate(0, 0, int(days)).Format(time.DateOnly), nil
}}

// avroSchema implements schema.Schema.
type avroSchema struct{ parsed *avro.Schema }

func (s avroSchema) Decode(message []byte, _ []string) (any, error) {
	var value any
	rest, err := s.parsed.Decode(message, &value)
	if err != nil {
		return nil, fmt.Errorf("it does not fit its schema: %w", err)
	}
	if len(rest) > 0 {
		return nil, fmt.Errorf("it does not fit its schema: %d bytes are left", len(rest))
	}
	return plain(value, 0)
}

func (s avroSchema) Append(dst []byte, value any) ([]byte, error) {
	return s.parsed.AppendEncode(dst, value)
}
