package kafka

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
	"github.com/gstorm/gstorm/local"
)

// One task reads the backlog of several partitions, one long stretch after the other. No window closes before all of them have come as far, and
// windows close although the spout does not finish.
func TestWindowsWaitForTheSlowestPartition(t *testing.T) {
	const partitions, seconds, length = 3, 3000, 100
	c, admin := cluster(t)
	fill(t, admin, "posts", partitions+1) // the last one stays empty
	client, err := kgo.NewClient(kgo.SeedBrokers(c.ListenAddrs()...), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	var records []*kgo.Record
	for partition := range int32(partitions) {
		for second := range seconds + 1 {
			records = append(records, &kgo.Record{Topic: "posts", Partition: partition, Value: fmt.Appendf(nil, `{"at":%d}`, 1_700_000_000+second)})
		}
	}
	if err := client.ProduceSync(t.Context(), records...).FirstErr(); err != nil {
		t.Fatal(err)
	}

	ctx, stop := context.WithTimeout(t.Context(), 2*time.Minute)
	defer stop()
	b := gstorm.NewBuilder("posts").Set(gstorm.TopologyMaxSpoutPending, 1) // so that time is looked at between the partitions
	b.BuiltinSpout("posts", "kafka", map[string]any{"brokers": c.ListenAddrs()[0], "topics": "posts", "format": "json", "fields": []any{"at"}}).
		EventTime("at", 0)
	b.BuiltinBolt("count", "window", map[string]any{"length": length, "fields": []any{map[string]any{"n": "count()"}}}).From("posts", "", gstorm.Global)
	windows := 0
	b.BoltFunc("check", func(_ context.Context, tuple *gstorm.Tuple, _ *gstorm.Collector) error {
		n, err := tuple.Int("n")
		if windows++; windows <= seconds/length && n != partitions*length {
			t.Errorf("window %d has %d tuples, want %d", windows, n, partitions*length)
		}
		if windows == seconds/length {
			stop()
		}
		return err
	}).From("count", "", gstorm.Global)
	if _, err := local.Run(ctx, b.Topology(), local.Options{Connectors: Definitions(), Logger: slog.New(slog.DiscardHandler)}); err != nil {
		t.Fatal(err)
	}
	if ctx.Err() != context.Canceled {
		t.Errorf("the windows did not close while the topology ran")
	}
}

// The consumer retries in silence during an outage. The spout notices it all the same, so that it does not count as idle.
func TestTheSpoutNoticesAnOutage(t *testing.T) {
	var proxy *connectortest.Proxy
	_, client := cluster(t, kfake.ListenFn(func(network, address string) (net.Listener, error) {
		l, err := net.Listen(network, address)
		if err != nil {
			return nil, err
		}
		proxy = connectortest.NewProxy(t, l.Addr().String())
		return proxied{l, proxy}, nil
	}))
	fill(t, client, "quiet", 1)
	spout := connectortest.NewSpout(t, spoutDefinition(), map[string]any{"brokers": proxy.Address, "topics": "quiet"})
	if err := spout.(gstorm.Opener).Open(t.Context(), connectortest.Task(t, 0, 1)); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = spout.(gstorm.Closer).Close(t.Context(), nil) }()
	becomes := func(reachable bool) {
		t.Helper()
		for limit := time.Now().Add(time.Minute); spout.(gstorm.Remote).Reachable() != reachable; {
			if err := spout.Next(t.Context(), nil); err != nil || time.Now().After(limit) { // it waits a little
				t.Fatalf("Reachable does not become %v: %v", reachable, err)
			}
		}
	}
	becomes(true)
	restore := proxy.Cut()
	becomes(false)
	restore()
	becomes(true)
}
