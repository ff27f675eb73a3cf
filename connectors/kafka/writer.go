package kafka

import (
	"context"
	"errors"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/internal/sinkcore"
	"github.com/gstorm/gstorm/internal/model/sinkorder"
	"github.com/gstorm/gstorm/internal/value/badtuple"
)

// Limits for the bytes of a batch.
const (
	leastBatchBytes   = 1 << 10   // that the library takes
	defaultBatchBytes = 1_000_012 // that Kafka takes if it is not configured
	mostBatchBytes    = 100 << 20 // that a request may have if socket.request.max.bytes is not configured
)

// transactionBackoff is the first wait for a broker that is still ending the last transaction. Each batch has one of its own.
const transactionBackoff = 5 * time.Millisecond

// writer implements broker.Writer.
type writer struct {
	values  catalog.Values
	encoder *recordEncoder
	client  *kgo.Client // nil: not connected
	name    string      // of its transactions; "": it has none
	topic   topicLimits
	others  map[string]topicLimits // of the topics that the option topic_field has named
	memory  *batchMemory           // during Write
}

func newSink(v catalog.Values, encoder *recordEncoder) gstorm.Bolt {
	kind := sinkorder.Appends
	if v.Has("key") {
		kind = sinkorder.Keyed
	}
	return &sink{broker.NewRecordSink(&writer{values: v, encoder: encoder}), sinkcore.Log(kind), v, encoder}
}

// topicLimits say which records a topic takes.
type topicLimits struct {
	batchBytes int  // a larger batch would be refused with all its records
	compacted  bool // records need a key
}

// Connect implements broker.Writer.
func (w *writer) Connect(ctx context.Context, task *gstorm.TaskContext) error {
	if w.client != nil {
		return nil // it reconnects by itself
	}
	if w.values.Bool("transactions") && w.name == "" {
		w.name = fmt.Sprintf("%s-%s-%d", task.Topology, task.Component, task.Index)
	}
	options, err := connection(w.values)
	if err != nil {
		return broker.Permanent(err)
	}
	if w.topic, err = w.look(ctx, options, w.values.Text("topic")); err != nil {
		return err
	}
	w.others = map[string]topicLimits{}
	if w.values.Has("max_message_bytes") {
		w.topic.batchBytes = w.values.Int("max_message_bytes")
	}
	timeout, batch := w.values.Duration("timeout"), min(max(w.topic.batchBytes, leastBatchBytes), mostBatchBytes)
	options = append(options, kgo.RecordDeliveryTimeout(timeout), kgo.ProduceRequestTimeout(timeout), kgo.ProducerBatchMaxBytes(int32(batch)),
		kgo.ProducerBatchCompression(codecs[w.values.Text("compression")]), kgo.ManualFlushing(), kgo.MaxBufferedRecords(math.MaxInt32)) // see produce
	if w.name != "" {
		options = append(options, kgo.TransactionalID(w.name), kgo.ConcurrentTransactionsBackoff(transactionBackoff))
	} else {
		options = append(options, kgo.AllowIdempotentProduceCancellation()) // records that were given up are written again
	}
	if w.client, err = kgo.NewClient(options...); err != nil {
		return broker.Permanent(err)
	}
	return nil
}

// look returns the limits of a topic, or an error if there is none.
func (w *writer) look(ctx context.Context, options []kgo.Opt, topic string) (topicLimits, error) {
	limits := topicLimits{batchBytes: defaultBatchBytes}
	client, err := kgo.NewClient(options...)
	if err != nil {
		return limits, broker.Permanent(err)
	}
	defer client.Close()
	admin := kadm.NewClient(client)
	if _, err := describe(ctx, admin, topic); err != nil {
		return limits, err
	}
	configs, _ := admin.DescribeTopicConfigs(ctx, topic) // the user may have no right to see them
	segmentBytes := math.MaxInt                          // a broker also refuses a batch that is larger than a segment
	for _, c := range configs {
		for _, entry := range c.Configs {
			n, err := strconv.Atoi(entry.MaybeValue())
			switch {
			case entry.Key == "max.message.bytes" && err == nil:
				limits.batchBytes = n
			case entry.Key == "segment.bytes" && err == nil:
				segmentBytes = n
			case entry.Key == "cleanup.policy":
				limits.compacted = strings.Contains(entry.MaybeValue(), "compact")
			}
		}
	}
	limits.batchBytes = min(limits.batchBytes, segmentBytes)
	return limits, nil
}

// check returns an error for a record that the topic is known to refuse. That is much faster than isolate.
func (l topicLimits) check(r *kgo.Record) error {
	switch {
	case size(r) > l.batchBytes:
		return refusal(r, kerr.MessageTooLarge)
	case l.compacted && r.Key == nil:
		return refusal(r, kerr.InvalidRecord)
	}
	return nil
}

// Write implements broker.Writer.
func (w *writer) Write(ctx context.Context, c gstorm.Commit, tuples []*gstorm.Tuple) error {
	records := make([]*kgo.Record, len(tuples))
	m := batchMemories.Get().(*batchMemory)
	m.encoded, m.values = resized(m.encoded, len(tuples)), m.values[:0]
	w.memory = m
	defer func() { w.memory = nil }()
	failed, err := broker.Prepare(tuples, func(i int, t *gstorm.Tuple) error {
		records[i] = &m.encoded[i]
		if err := w.encoder.encode(ctx, t, records[i], &m.values); err != nil {
			return err
		}
		if records[i].Topic != w.encoder.topic {
			return nil
		}
		return w.topic.check(records[i])
	})
	if err == nil && w.encoder.topicField != "" {
		err = w.checkOtherTopics(ctx, records, failed)
	}
	if err != nil {
		return err
	}
	switch {
	case c.Writer != "":
		err = w.writeOnce(ctx, c, records, failed)
	case w.name != "":
		err = w.transact(ctx, records, failed, w.commit)
	default:
		err = isolate(ctx, w.produce, records, sinkcore.Remaining(len(records), failed), failed)
	}
	// Only a new client knows what has become of a transaction, or writes to a topic that was created again.
	if err != nil && w.name != "" || errors.Is(err, kerr.UnknownTopicID) {
		return errors.Join(err, w.Close())
	}
	if err != nil {
		return err
	}
	batchMemories.Put(m) // the library has answered for all records
	return broker.Refused(failed)
}

// topicName matches the names that Kafka allows.
var topicName = regexp.MustCompile(`^[\w.-]{1,249}$`)

// checkOtherTopics adds the records to failed that the option topic_field sends to a topic which would refuse them, or does not exist.
func (w *writer) checkOtherTopics(ctx context.Context, records []*kgo.Record, failed gstorm.TupleErrors) error {
	missing := map[string]error{}
	for i, r := range records {
		if failed[i] != nil || r.Topic == w.encoder.topic {
			continue
		}
		if _, isKnown := w.others[r.Topic]; !isKnown && missing[r.Topic] == nil {
			var err error
			if missing[r.Topic], err = w.addTopic(ctx, r.Topic); err != nil {
				return err
			}
		}
		if err := missing[r.Topic]; err != nil {
			failed[i] = badtuple.Mark(fmt.Errorf("option topic_field: %w", err))
		} else if err := w.others[r.Topic].check(r); err != nil {
			failed[i] = badtuple.Mark(err)
		}
	}
	return nil
}

// addTopic adds a topic to others, or returns why it can't be written. err is an outage.
func (w *writer) addTopic(ctx context.Context, topic string) (refusal, err error) {
	if !topicName.MatchString(topic) {
		return fmt.Errorf("%.60q is no name of a topic", topic), nil
	}
	options, _ := connection(w.values) // Connect has checked them
	limits, err := w.look(ctx, options, topic)
	for _, cause := range []error{kerr.UnknownTopicOrPartition, kerr.InvalidTopicException, kerr.TopicAuthorizationFailed} {
		if errors.Is(err, cause) {
			return fmt.Errorf("topic %q: %w", topic, cause), nil
		}
	}
	if err == nil {
		limits.batchBytes = min(limits.batchBytes, w.topic.batchBytes) // the client has that limit
		w.others[topic] = limits
	}
	return nil, err
}

// transact produces records in a transaction, and ends it by commit. If some are rejected, it finds the refused ones in transactions that
// it aborts, and begins again without them.
func (w *writer) transact(ctx context.Context, records []*kgo.Record, failed gstorm.TupleErrors, commit func(context.Context) error) error {
	defer context.AfterFunc(ctx, w.client.Close)() // the library waits for records of a transaction as long as the client is open
	for len(failed) < len(records) {
		rejected, err := w.inTransaction(commit)(ctx, records, sinkcore.Remaining(len(records), failed))
		if err != nil || len(rejected) == 0 {
			return err
		}
		before := len(failed)
		if err := isolate(ctx, w.inTransaction(w.abort), records, positions(rejected), failed); err != nil {
			return err
		}
		if len(failed) == before { // the same batches would be refused again
			return fmt.Errorf("topic %q refuses messages only together: if they are too large, lower the option max_message_bytes: %w", w.values.Text("topic"), rejected[0].err)
		}
	}
	return nil
}

// inTransaction returns the sender that writes records in a transaction of their own. It calls end if all were written, and aborts otherwise.
func (w *writer) inTransaction(end func(context.Context) error) sender {
	return func(ctx context.Context, records []*kgo.Record, some []int) ([]rejection, error) {
		if err := w.client.BeginTransaction(); err != nil {
			return nil, fmt.Errorf("begin a transaction: %w", err)
		}
		rejected, err := w.produce(ctx, records, some)
		switch {
		case len(rejected) > 0: // a refused batch ends the producer's epoch, which may be the cause of err
			return rejected, w.abort(ctx)
		case err != nil:
			return nil, errors.Join(err, w.abort(ctx))
		}
		return nil, end(ctx)
	}
}

// commit commits the transaction.
func (w *writer) commit(ctx context.Context) error {
	if err := w.client.EndTransaction(ctx, kgo.TryCommit); err != nil {
		return explain(fmt.Errorf("commit a transaction: %w", err))
	}
	return nil
}

// abort leaves nothing of the transaction.
func (w *writer) abort(ctx context.Context) error {
	return errors.Join(w.client.AbortBufferedRecords(ctx), w.client.EndTransaction(ctx, kgo.TryAbort))
}

// Close implements broker.Writer. Nothing is under way then.
func (w *writer) Close() error {
	if w.client != nil {
		w.client.Close()
		w.client = nil
	}
	return nil
}
