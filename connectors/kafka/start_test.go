package kafka

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/connectortest"
)

func TestASpoutStartsAtATime(t *testing.T) {
	c, client := cluster(t)
	fill(t, client, name(t), 1)
	produce := func(value string, hour int) {
		r := &kgo.Record{Topic: name(t), Value: []byte(value), Timestamp: time.Date(2026, 3, 2, hour, 0, 0, 0, time.UTC)}
		check(t, client.ProduceSync(t.Context(), r).FirstErr())
	}
	reads := func(start, at string, want ...any) {
		t.Helper()
		got, _, err := run(t, map[string]any{"brokers": c.ListenAddrs(), "topics": name(t), "group": start, "start": start, "start_time": at, "stop_at_end": true})
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("start %s at %s: %v, %v; want %v", start, at, got, err, want)
		}
	}
	produce("a", 8)
	produce("b", 9)
	produce("c", 10)
	reads("earliest", "2026-03-02T10:00:00+01:00", "b", "c")
	reads("earliest", "2026-03-02 09:00:01", "c")
	reads("earliest", "2026-03-02", "a", "b", "c")
	reads("first", "2026-03-03")
	produce("late", 7)
	reads("first", "2026-03-03", "late") // the group has its offset now
}

func TestAWrongStartTimeIsNamed(t *testing.T) {
	for want, v := range map[string]catalog.Values{
		`"yesterday" is no time`: {"start_time": "yesterday"}, "start: new": {"start_time": "2026-03-02", "start": "new"},
	} {
		if _, err := startTime(v); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: %v", v, err)
		}
	}
}

func TestASinkCompressesAsItIsTold(t *testing.T) {
	c, client := cluster(t)
	for codec, want := range map[string]kgo.CompressionCodecType{
		"": kgo.CodecSnappy, "none": kgo.CodecNone, "gzip": kgo.CodecGzip, "lz4": kgo.CodecLz4, "zstd": kgo.CodecZstd,
	} {
		topic := name(t) + codec
		fill(t, client, topic, 1)
		options := map[string]any{"brokers": c.ListenAddrs(), "topic": topic, "format": "json"}
		if codec != "" {
			options["compression"] = codec
		}
		sink := connectortest.NewBolt(t, boltDefinition(), options)
		connectortest.Open(t, sink)
		check(t, sink.Execute(t.Context(), connectortest.Tuple([]string{"value"}, strings.Repeat("long ", 100)), nil))
		connectortest.Close(t, sink)
		consumer, err := kgo.NewClient(kgo.SeedBrokers(c.ListenAddrs()...), kgo.ConsumeTopics(topic))
		check(t, err)
		if got := consumer.PollRecords(t.Context(), 1).Records()[0].Attrs.CompressionType(); kgo.CompressionCodecType(got) != want {
			t.Errorf("compression %q has written the codec %d", codec, got)
		}
		consumer.Close()
	}
}
