package codec

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/gstorm/gstorm/connectors/catalog"
)

func TestColumnTypes(t *testing.T) {
	proto := filepath.Join(t.TempDir(), "order.proto")
	must(t, os.WriteFile(proto, []byte(`syntax = "proto3"; import "google/protobuf/timestamp.proto"; import "google/protobuf/wrappers.proto";
		message Order { uint64 id = 1; repeated google.protobuf.Timestamp at = 2; map<string, google.protobuf.Int32Value> n = 3; Order next = 4; }`), 0o600))
	const avro = `{"type":"record","name":"Order","fields":[{"name":"amount","type":["null",{"type":"bytes","logicalType":"decimal","precision":9,"scale":2}]},
		{"name":"days","type":{"type":"array","items":{"type":"int","logicalType":"date"}}},{"name":"id","type":"long"},{"name":"either","type":["int","string"]}]}`
	for want, options := range map[string]catalog.Values{
		"map[at:ARRAY<TIMESTAMP> id:DECIMAL(20, 0) n:MAP<STRING, INT>]": {"format": formatProtobuf, "schema": proto},
		"map[amount:DECIMAL(9, 2) days:ARRAY<DATE> id:BIGINT]":          {"format": formatAvro, "schema": avro},
		"map[id:BIGINT]": {"format": formatAvro, "schema": avro, "fields": []string{"id"}},
		"map[]":          {"format": formatProtobuf, "schema": proto + ".missing"},
	} {
		if got := fmt.Sprint(ColumnTypes(options)); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}
