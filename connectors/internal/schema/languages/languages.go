// Package languages adds the formats protobuf and json_schema to package codec. The connectors for messages import it for this effect.
package languages

import (
	"github.com/gstorm/gstorm/connectors/internal/jsonschema"
	"github.com/gstorm/gstorm/connectors/internal/protobuf"
	"github.com/gstorm/gstorm/connectors/internal/schema"
)

func init() { schema.Protobuf, schema.JSON = protobuf.Language{}, jsonschema.Language{} }
