package s3

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/local"
)

func TestObjectsOfTheSameHoursArePartitions(t *testing.T) {
	l := newLogs(t, nil)
	var text []byte
	for second := range 1200 {
		text = fmt.Appendf(text, `{"at":%d,"User":1}`+"\n", 1_700_000_000+second)
	}
	l.put("a", string(text))
	l.put("b", "")
	l.put("c", string(text))
	b := gstorm.NewBuilder("logs").Set(gstorm.TopologyMaxSpoutPending, 10)
	b.BuiltinSpout("in", "s3", login(map[string]any{"url": l.url, "bucket": "logs", "format": "json", "fields": []any{"at", "user"}, "stop_at_end": true})).EventTime("at", 0)
	b.BuiltinBolt("count", "window", map[string]any{"length": 60, "fields": []any{map[string]any{"n": "count()"}}}).From("in", "", gstorm.Global)
	total := 0
	b.BoltFunc("sum", func(_ context.Context, tuple *gstorm.Tuple, _ *gstorm.Collector) error {
		n, err := tuple.Int("n")
		total += int(n)
		return err
	}).From("count", "", gstorm.Global)
	var log strings.Builder
	_, err := local.Run(t.Context(), b.Topology(), local.Options{Connectors: Definitions(), Logger: slog.New(slog.NewTextHandler(&log, nil))})
	if err != nil || total != 2400 || strings.Count(log.String(), `did you mean \"User\"`) != 1 {
		t.Errorf("%d of 2400 rows were counted: %v\n%s", total, err, &log)
	}
}
