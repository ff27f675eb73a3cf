package kafka

import (
	"context"
	"errors"
	"fmt"
	"iter"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/codec"
	"github.com/gstorm/gstorm/connectors/internal/sinkcore"
	"github.com/gstorm/gstorm/internal/model/history"
)

// sink is the bolt kafka. It implements history.Pruner.
type sink struct {
	*broker.RecordSink
	sinkcore.Log
	values  catalog.Values
	encoder *recordEncoder
}

// PruneKey implements history.Pruner.
func (s *sink) PruneKey() []string {
	if s.encoder.tombstone == "" {
		return nil
	}
	return []string{s.encoder.keyField}
}

// storedKey is a key in a partition. After partitions were added to a topic, several can have the same key.
type storedKey struct {
	partition int32
	key       string
}

// Prune implements history.Pruner. It writes each tombstone to the partition that has the key.
func (s *sink) Prune(ctx context.Context, _ *gstorm.TaskContext, keep iter.Seq2[*gstorm.Tuple, error], from *history.Bound) (int64, error) {
	if from != nil {
		return 0, errors.New("the keys of a topic have no range")
	}
	kept, err := s.keysOf(ctx, keep)
	if err != nil {
		return 0, err
	}
	topic := s.encoder.topic
	client, err := dial(s.values, append(consumerOptions(), kgo.RecordPartitioner(kgo.ManualPartitioner()))...)
	if err != nil {
		return 0, err
	}
	defer client.Close()
	defer context.AfterFunc(ctx, client.Close)() // the library waits for records in flight as long as the client is open
	obsolete := map[storedKey]bool{}
	err = scan(ctx, client, topic, func(r *kgo.Record) {
		switch {
		case r.Key == nil || kept[string(r.Key)]:
		case r.Value == nil:
			delete(obsolete, storedKey{r.Partition, string(r.Key)})
		default:
			obsolete[storedKey{r.Partition, string(r.Key)}] = true
		}
	})
	if err != nil {
		return 0, fmt.Errorf("read the keys of topic %q: %w", topic, err)
	}
	var written kgo.FirstErrPromise
	for k := range obsolete {
		client.Produce(ctx, &kgo.Record{Topic: topic, Partition: k.partition, Key: []byte(k.key)}, written.Promise())
	}
	if err := written.Err(); err != nil {
		return 0, explain(fmt.Errorf("write tombstones to topic %q: %w", topic, err))
	}
	return int64(len(obsolete)), nil
}

// keysOf returns the encoded keys of tuples.
func (s *sink) keysOf(ctx context.Context, tuples iter.Seq2[*gstorm.Tuple, error]) (map[string]bool, error) {
	keys := map[string]bool{}
	for t, err := range tuples {
		if err != nil {
			return nil, err
		}
		if _, err := t.Value(s.encoder.keyField); err != nil {
			return nil, err
		}
		key, err := s.encoder.key.encode(ctx, t, s.encoder.keyField)
		if errors.Is(err, codec.ErrRegistry) {
			return nil, err
		}
		if err == nil && key != nil { // the topic can't have another key
			keys[string(key)] = true
		}
	}
	return keys, nil
}

// scan calls visit with the committed records that a topic has now. A missing topic has none.
func scan(ctx context.Context, client *kgo.Client, topic string, visit func(*kgo.Record)) error {
	admin := kadm.NewClient(client)
	topics, err := describe(ctx, admin, topic)
	if errors.Is(err, kerr.UnknownTopicOrPartition) {
		return nil
	}
	if err != nil {
		return err
	}
	b, err := listBounds(ctx, admin, topic)
	if err != nil {
		return err
	}
	from, ends := map[int32]kgo.Offset{}, map[int32]int64{}
	for number := range topics[topic].Partitions {
		low, high, err := b.of(topic, number)
		if err != nil {
			return err
		}
		if low < high {
			from[number], ends[number] = kgo.NewOffset().At(low), high
		}
	}
	client.AddConsumePartitions(map[string]map[int32]kgo.Offset{topic: from})
	for len(ends) > 0 {
		limited, cancel := context.WithTimeout(ctx, lookEvery) // the consumer retries in silence
		fetches := client.PollFetches(limited)
		cancel()
		if err := fetches.Err(); err != nil {
			return explain(err)
		}
		fetches.EachRecord(func(r *kgo.Record) {
			if !r.Attrs.IsControl() {
				visit(r)
			}
			if r.Offset+1 >= ends[r.Partition] {
				delete(ends, r.Partition)
			}
		})
	}
	return nil
}
