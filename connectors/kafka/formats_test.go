package kafka

import (
	"maps"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
)

// A tombstone and a message of default values both have no bytes, but only the second is a row.
func TestProtobufKeysAndTombstones(t *testing.T) {
	c, client := cluster(t)
	fill(t, client, "stock", 1)
	const schema = `syntax = "proto3"; message Key { int32 id = 1; } message Stock { int32 n = 1; }`
	with := func(options map[string]any) map[string]any {
		maps.Copy(options, map[string]any{"brokers": c.ListenAddrs()[0], "fields": "n",
			"format": asProtobuf, "schema": schema, "message_type": "Stock", "key_format": asProtobuf, "key_schema": schema, "key_message_type": "Key"})
		return options
	}
	bolt := connectortest.NewBolt(t, boltDefinition(), with(map[string]any{"topic": "stock", "key": "key", "tombstone": "gone"}))
	connectortest.Open(t, bolt)
	key, fields := map[string]any{"id": int64(7)}, gstorm.Fields{"n", "key", "gone"}
	connectortest.Execute(t, bolt, connectortest.Tuple(fields, 0, key, false), connectortest.Tuple(fields, 0, key, true), connectortest.Tuple(fields, 5, key, false))
	connectortest.Close(t, bolt)
	r := connectortest.Begin(t, connectortest.NewSpout(t, spoutDefinition(), with(map[string]any{"topics": "stock", "metadata": "key"})), nil, connectortest.Task(t, 0, 1))
	if diff := cmp.Diff([][]any{{int64(0), key}, {int64(5), key}}, [][]any{r.Take().Values, r.Take().Values}); diff != "" {
		t.Error(diff)
	}
}
