package kafka

import (
	"bytes"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/internal/sinktest"
)

func TestRefusalsByTheKit(t *testing.T) {
	c, client := cluster(t)
	var blocked atomic.Bool
	c.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Produce}, Err: kerr.TopicAuthorizationFailed, Count: -1, When: func(kmsg.Request) bool { return blocked.Load() }})
	c.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Produce}, Err: kerr.InvalidRecord, Count: -1, When: func(r kmsg.Request) bool {
		var batch kmsg.RecordBatch
		if err := batch.ReadFrom(r.(*kmsg.ProduceRequest).Topics[0].Partitions[0].Records); err != nil {
			t.Error(err)
		}
		const codecBits = 7
		records, err := kgo.DefaultDecompressor().Decompress(batch.Records, kgo.CompressionCodecType(batch.Attributes&codecBits))
		if err != nil {
			t.Error(err)
		}
		return bytes.Contains(records, []byte(sinktest.Bad))
	}})
	topic := createTopic(t, c.ListenAddrs()[0], client, nil)
	sinktest.Refusals(t, sinktest.Target{
		New: func() gstorm.Bolt {
			return topic.bolt(map[string]any{"format": "json", "fields": "value", "key": "id"})
		},
		Read: func() []string { return read(t, topic.address, topic.name) },
		Block: func() func() {
			blocked.Store(true)
			return func() { blocked.Store(false) }
		},
	})
}
