package kafka

import _ "github.com/gstorm/gstorm/connectors/internal/schema/languages" // the formats protobuf and json_schema
