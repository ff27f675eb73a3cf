package kafka

import (
	"encoding/hex"
	"errors"
	"log/slog"
	"math/rand/v2"
	"os"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
	"github.com/gstorm/gstorm/internal/sys/gcfloor"
)

// BenchmarkSpout reads messages of 100 bytes by the client library alone and by the spout, from a cluster within this process or the one
// at GSTORM_BENCH_KAFKA.
func BenchmarkSpout(b *testing.B) {
	gcfloor.Set(gcfloor.Host) // as in gstorm
	address := os.Getenv("GSTORM_BENCH_KAFKA")
	if address == "" {
		c, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "bench"))
		if err != nil {
			b.Fatal(err)
		}
		defer c.Close()
		address = c.ListenAddrs()[0]
	}
	const messages = 500_000
	writer, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.DefaultProduceTopic("bench"), kgo.AllowAutoTopicCreation(), kgo.MaxBufferedRecords(messages))
	if err != nil {
		b.Fatal(err)
	}
	defer writer.Close()
	text := make([]byte, 50)
	random := rand.NewChaCha8([32]byte{})
	for range messages {
		_, _ = random.Read(text) // it never fails
		writer.Produce(b.Context(), &kgo.Record{Value: hex.AppendEncode(nil, text)}, nil)
	}
	if err := writer.Flush(b.Context()); err != nil {
		b.Fatal(err)
	}
	b.Run("client", func(b *testing.B) {
		before := cpu()
		for b.Loop() {
			client, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.ConsumeTopics("bench"), kgo.ConsumeStartOffset(kgo.NewOffset().AtStart()))
			if err != nil {
				b.Fatal(err)
			}
			for n := 0; n < messages; {
				n += client.PollFetches(b.Context()).NumRecords()
			}
			client.Close()
		}
		b.ReportMetric(float64(cpu()-before)/float64(messages*b.N), "cpu-ns/message")
	})
	runs := 0 // each has a group of its own
	b.Run("spout", func(b *testing.B) {
		before := cpu()
		options := map[string]any{"brokers": address, "topics": "bench", "stop_at_end": true}
		for b.Loop() {
			runs++
			spout := connectortest.NewSpout(b, spoutDefinition(), options)
			task := &gstorm.TaskContext{Topology: b.Name(), Component: strconv.Itoa(runs), Tasks: 1, Logger: slog.New(slog.DiscardHandler), Metrics: &connectortest.Metrics{}}
			if err := spout.(gstorm.Opener).Open(b.Context(), task); err != nil {
				b.Fatal(err)
			}
			acker := &acking{spout: spout.(gstorm.Acknowledger)}
			out := gstorm.NewSpoutCollector(acker)
			var err error
			for err == nil {
				err = spout.Next(b.Context(), out)
				acker.ack()
			}
			if !errors.Is(err, gstorm.ErrFinished) || acker.n != messages {
				b.Fatal(acker.n, err)
			}
			if err := spout.(gstorm.Closer).Close(b.Context(), nil); err != nil {
				b.Fatal(err)
			}
		}
		b.ReportMetric(float64(cpu()-before)/float64(messages*b.N), "cpu-ns/message")
	})
}

// cpu returns how long the processors have worked for this process, which other programs do not change.
func cpu() time.Duration {
	var used syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &used) // it never fails for the own process
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}

// acking acks all that it gets after the call that emits it.
type acking struct {
	connectortest.Recorder
	spout gstorm.Acknowledger
	ids   []any
	n     int
}

func (a *acking) EmitID(id any, _ string, _ gstorm.Values) { a.ids = append(a.ids, id) }

func (a *acking) ack() {
	for _, id := range a.ids {
		a.spout.Ack(id)
	}
	a.n += len(a.ids)
	a.ids = a.ids[:0]
}
