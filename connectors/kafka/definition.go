package kafka

import (
	"errors"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/codec"
	"github.com/gstorm/gstorm/internal/value/stability"
	"github.com/gstorm/gstorm/internal/value/trait"
)

// fields are those that the option metadata can add.
var fields = []string{"key", "topic", "partition", "offset", "timestamp", "headers", "header_list", "tombstone"}

var label = stability.Label{Level: stability.Stable, TestedAgainst: "Apache Kafka 4.4; not against a managed service"}

// Definitions returns the components of the package.
func Definitions() []catalog.Definition {
	return []catalog.Definition{spoutDefinition(), boltDefinition()}
}

func spoutDefinition() catalog.Definition {
	return catalog.Definition{
		Name: "kafka", Kind: gstorm.SpoutKind, Doc: "reads messages from Apache Kafka",
		Stability: label,
		Traits:    trait.Set{trait.Scales, trait.Loads, trait.Grouped, trait.Rewinds},
		Details:   "The tasks divide the partitions among themselves; new topics and partitions are found within 30 seconds. The metric `partitions` is how many a task reads, `arrived` how many messages they have from where it began, and `lag` is the number of unprocessed messages. Only messages of committed transactions are read. If `metadata` has `key`, `headers` or `header_list`, a message whose key or header does not have its format is invalid; the stream `errors` has that key or header as a binary value.",
		Options: slices.Concat(connectionOptions(), []catalog.Option{
			{Name: "topics", Type: catalog.Texts, Required: true, Doc: "names of topics, or one pattern between slashes, such as `/orders-.*/`"},
			{Name: "group", Type: catalog.Text, Doc: "the consumer group; the default is `TOPOLOGY-COMPONENT`. Other runs and programs must not use it at the same time: the log warns of that within about a minute"},
			startOption(),
			startTimeOption(),
			{Name: "stop_at_end", Type: catalog.Truth, Default: false, Doc: "finish at the offsets that were the latest at the start"},
			broker.MetadataOption(fields, ". `timestamp` is in milliseconds since 1970. `headers` is an object with the last value of each name, and the log warns once if that hides another. `header_list` has all headers in their order, as objects of `key` and `value`. With `tombstone`, a message without a value is emitted with `tombstone` true and null in the fields of the value; without it, it is read as an empty message, or skipped with `format: protobuf`"),
			{Name: "header_format", Type: catalog.Text, Default: asText, Choices: []string{asText, asBytes}, Doc: "format of the values in the fields `headers` and `header_list`: `text`, or `bytes`, as for `format`"},
		}, keyOptions(), codec.Options()),
		Streams: codec.Streams(", then those of `metadata`"),
		Promise: "At least once. Failed messages are replayed from memory. Without checkpoints, the spout commits the offsets of the processed messages " +
			"to its group, and a restart reads from there." + broker.LogPromise + broker.GapPromise +
			" Also without `--state`, it is such an error if unread messages are removed during a run, or a topic is deleted and created again. Without `--state`, messages that were removed between two runs are reported as lost, and a topic that was created again between them counts as a new one, because Kafka deletes its offsets with it. All offsets are committed every 10 seconds, so they don't expire during a run.",
		Example: `{brokers: "k1:9092", topics: orders, format: json, fields: [user, amount]}`,
		Make: func(v catalog.Values, _ []gstorm.Fields) (catalog.Made, error) {
			pattern, err := topics(v)
			records, ofRecords := newRecordDecoder(v)
			_, ofTime := startTime(v)
			err = errors.Join(err, ofRecords, ofTime, checkConnection(v))
			made, wrong := broker.Make(v, v.Texts("metadata"), func() broker.Client { return newClient(v, pattern, records) })
			return made, errors.Join(err, wrong)
		},
	}
}

func boltDefinition() catalog.Definition {
	return catalog.Definition{
		Name: "kafka", Kind: gstorm.BoltKind, Doc: "writes each tuple as a message to Apache Kafka",
		Stability: label,
		Traits:    trait.Set{trait.Sink, trait.ParallelSink},
		Details:   "A message that the broker refuses becomes a dead letter, for example one that is too large, or has no key for a compacted topic.",
		Options: slices.Concat(connectionOptions(), []catalog.Option{
			{Name: "topic", Type: catalog.Text, Required: true, Doc: "name of the topic"},
			{Name: "topic_field", Type: catalog.Text, Doc: "field with the name of each message's topic, or null for `topic`. A message for a topic that does not exist becomes a dead letter"},
			{Name: "key", Type: catalog.Text, Doc: "field whose value is the message's key; messages with the same key go to the same partition, in order"},
			{Name: "headers", Type: catalog.Texts, Doc: "fields whose values are sent as headers of these names"},
			{Name: "header_format", Type: catalog.Text, Default: asText, Choices: []string{asText, asBytes}, Doc: "format of the headers: `text` or `bytes`, as for `format`"},
			{Name: "tombstone", Type: catalog.Text, Doc: "field that is true if the message is a tombstone: it has no value, and deletes its key from a compacted topic"},
			{Name: "max_message_bytes", Type: catalog.Size, Least: leastBatchBytes, Doc: "maximum size of a message or batch, up to 100MB; without it, `max.message.bytes` of the topic, or 1,000,012 bytes if the user has no right to describe the topic's configuration"},
			compressionOption(),
			{Name: "transactions", Type: catalog.Truth, Default: false, Doc: "write all waiting tuples in one transaction, so that consumers with `read_committed` see all of them or none"},
			{Name: "timeout", Type: catalog.Seconds, Default: 30, Doc: "time without a response from the cluster after which a tuple fails and is retried"},
		}, keyOptions(), []catalog.Option{
			{Name: "key_schema_subject", Type: catalog.Text, Doc: "with a `key_format` that has schemas, and `registry`: write keys by the latest schema of this subject; without it, the topic's name followed by `-key`"},
		}, codec.EncoderOptions()),
		Promise: "At least once. Acks a tuple when all in-sync replicas have its message." + broker.WriterPromise +
			", for consumers with `read_committed`. After a failure, the next run must begin within a week (`offsets.retention.minutes` of the cluster). If the cluster uses ACLs, the user also needs permission to read the topic, and to use groups and transactional ids that start with `gstorm/`.",
		Example: `{brokers: "k1:9092", topic: totals, key: word, format: json}`,
		Make: func(v catalog.Values, inputs []gstorm.Fields) (catalog.Made, error) {
			encoder, err := newRecordEncoder(v, inputs)
			err = errors.Join(err, checkConnection(v))
			if v.Duration("timeout") <= 0 {
				err = errors.Join(err, errors.New("option timeout must be more than 0"))
			}
			return catalog.Made{NewBolt: func() gstorm.Bolt { return newSink(v, encoder) }}, err
		},
	}
}
