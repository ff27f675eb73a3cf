package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/gstorm/gstorm/bench/internal/broker"
	"github.com/gstorm/gstorm/bench/internal/process"
)

// kafkaQueries are those of -kafka: one without state, a window, an aggregate and two joins.
const kafkaQueries = "q1,q4,q5,q17,q20"

// inputPartitions lets two tasks read each table.
const inputPartitions = 2

// kafka is a broker that has the tables and the results in place of files.
type kafka struct {
	*process.Process
	address string
}

// startKafka installs Kafka if it is missing.
func startKafka(ctx context.Context, scratch string) (*kafka, error) {
	libraries, err := process.Output(ctx, ".", "scripts/setup-libraries", "kafka")
	if err != nil {
		return nil, err
	}
	address, p, err := broker.Start(ctx, libraries+"/kafka/lib", scratch)
	return &kafka{p, address}, err
}

// topicOf returns the topic that stands for a table's file in a directory.
func topicOf(directory, table string) string { return filepath.Base(directory) + "-" + table }

// load copies the events in a directory into topics. It does nothing for nil.
func (k *kafka) load(data string) error {
	if k == nil {
		return nil
	}
	for _, t := range tables {
		file, err := os.Open(filepath.Join(data, t.name+".json"))
		if err != nil {
			return err
		}
		if err := errors.Join(broker.Fill(k.Alive, k.address, topicOf(data, t.name), inputPartitions, file), file.Close()); err != nil {
			return err
		}
	}
	return nil
}

// script returns the statements of a run in a directory, which reads the topics of data to their ends. sink has further options of the result.
func (k *kafka) script(q *query, data, directory, sink string) []string {
	const common = "'connector' = 'kafka', 'properties.bootstrap.servers' = '%s', 'topic' = '%s', "
	return q.script(func(table string) string {
		if table == "answer" {
			return fmt.Sprintf(common, k.address, topicOf(directory, table)) + sink
		}
		return fmt.Sprintf(common+"'properties.group.id' = '%s', 'format' = 'json', 'scan.startup.mode' = 'earliest-offset', 'scan.bounded.mode' = 'latest-offset'",
			k.address, topicOf(data, table), topicOf(directory, table))
	})
}

// engine returns one whose runs each get a new topic for their result, which is copied into a file afterwards.
func (k *kafka) engine(name string, run func(q *query, directory string) (cost, error)) engine {
	return engine{name: name, run: func(q *query, directory string) (cost, []string, error) {
		topic := topicOf(directory, "answer")
		if err := broker.Fill(k.Alive, k.address, topic, 1, strings.NewReader("")); err != nil {
			return cost{}, nil, err
		}
		c, err := run(q, directory)
		if err != nil {
			return c, nil, err
		}
		file, err := os.Create(filepath.Join(directory, answerFile(q)))
		if err != nil {
			return c, nil, err
		}
		return c, []string{file.Name()}, errors.Join(broker.Drain(k.Alive, k.address, topic, file), file.Close())
	}}
}

// gstormEngine is the function gstormEngine from Kafka to Kafka.
func (k *kafka) gstormEngine(program, data string) engine {
	return k.engine(gstorm, func(q *query, directory string) (cost, error) {
		if err := writeScript(directory, q, k.script(q, data, directory, "'format' = 'json'")); err != nil {
			return cost{}, err
		}
		return runGstorm(k.Alive, program, q.name+".sql", directory)
	})
}

// flinkEngine is flinkCluster.engine from Kafka to Kafka.
func (k *kafka) flinkEngine(f *flinkCluster, data string, parallelism int) engine {
	return k.engine(fmt.Sprintf("%s %d", flink, parallelism), func(q *query, directory string) (cost, error) {
		format := "json"
		if q.key != "" {
			format = "upsert-json"
		}
		// The batches are compressed as gstorm's are, and about as large.
		sink := fmt.Sprintf("'format' = '%s', 'sink.delivery-guarantee' = 'exactly-once', 'sink.transactional-id-prefix' = '%s', "+
			"'properties.transaction.timeout.ms' = '600000', 'properties.batch.size' = '500000', 'properties.compression.type' = 'snappy'", format, filepath.Base(directory))
		return f.run(k.script(q, data, directory, sink), parallelism, directory)
	})
}
