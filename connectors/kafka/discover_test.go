package kafka

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/testkit/cases"
	"github.com/gstorm/gstorm/local"
)

// When the first window has closed, the topic gets a partition, and both get records of the same time.
func TestANewPartitionMakesNoRowsLate(t *testing.T) {
	cases.Heavy(t)
	c, admin := cluster(t)
	fill(t, admin, "posts", 1)
	produce := func(partition int32, from, to int) {
		for second := from; second <= to; second++ {
			add(t, c, "posts", partition, fmt.Sprintf(`{"at":%d,"User":1}`, 1_700_000_000+second))
		}
	}
	produce(0, 99, 100)
	ctx, stop := context.WithTimeout(t.Context(), 3*time.Minute)
	defer stop()
	b := gstorm.NewBuilder("posts").Set(gstorm.TopologyMessageTimeout, 180) // the first call of check produces 200 messages
	b.BuiltinSpout("posts", "kafka", map[string]any{"brokers": c.ListenAddrs()[0], "topics": "posts", "format": "json", "fields": []any{"at", "user"}}).EventTime("at", 0)
	b.BuiltinBolt("count", "window", map[string]any{"length": 100, "fields": []any{map[string]any{"n": "count()"}}}).From("posts", "", gstorm.Global)
	var counts []any
	b.BoltFunc("check", func(ctx context.Context, tuple *gstorm.Tuple, _ *gstorm.Collector) error {
		n, err := tuple.Int("n")
		counts = append(counts, n)
		if len(counts) > 1 {
			stop()
			return err
		}
		_, err = kadm.NewClient(admin).CreatePartitions(ctx, 1, "posts")
		produce(0, 101, 200)
		produce(1, 100, 200)
		return err
	}).From("count", "", gstorm.Global)
	var log strings.Builder
	_, err := local.Run(ctx, b.Topology(), local.Options{Connectors: Definitions(), Logger: slog.New(slog.NewTextHandler(&log, nil))})
	if err != nil || !strings.HasPrefix(fmt.Sprint(counts), "[1 200") || strings.Count(log.String(), `did you mean \"User\"`) != 1 {
		t.Errorf("the windows have %v tuples, want 1 and 200: %v\n%s", counts, err, &log)
	}
}
