package broker

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// Fill creates a topic, and deals some lines to its partitions in turn, uncompressed.
func Fill(ctx context.Context, address, topic string, partitions int32, text io.Reader) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.MetadataMinAge(100*time.Millisecond))
	if err != nil {
		return err
	}
	defer client.Close()
	// Flink gives a result its event time as timestamp, which is older than the default retention.
	config := map[string]*string{"retention.ms": new("-1")}
	if _, err := kadm.NewClient(client).CreateTopic(ctx, partitions, 1, config, topic); err != nil {
		return fmt.Errorf("create the topic %s: %w", topic, err)
	}
	written := kgo.AbortingFirstErrPromise(client)
	lines := bufio.NewScanner(text)
	for i := int32(0); lines.Scan(); i++ {
		client.Produce(ctx, &kgo.Record{Topic: topic, Partition: i % partitions, Value: bytes.Clone(lines.Bytes())}, written.Promise())
	}
	return errors.Join(lines.Err(), client.Flush(ctx), written.Err())
}

// Drain writes the committed messages of a topic with one partition as lines, and deletes the topic. Its producers must have ended.
func Drain(ctx context.Context, address, topic string, to io.Writer) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute) // an open transaction hides what follows it
	defer cancel()
	client, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.FetchMaxWait(100*time.Millisecond))
	if err != nil {
		return err
	}
	defer client.Close()
	end := &kgo.Record{Topic: topic}
	if err := client.ProduceSync(ctx, end).FirstErr(); err != nil {
		return fmt.Errorf("mark the end of the topic %s: %w", topic, err)
	}
	w := bufio.NewWriterSize(to, 1<<20)
	for {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return fmt.Errorf("read the topic %s: %w", topic, err)
		}
		for r := range fetches.RecordsAll() {
			if r.Offset == end.Offset {
				_, err := kadm.NewClient(client).DeleteTopic(ctx, topic)
				return errors.Join(err, w.Flush())
			}
			_, _ = fmt.Fprintf(w, "%s\n", r.Value) // Flush returns the first error
		}
	}
}
