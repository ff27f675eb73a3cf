package builtin_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/local"
)

// writeLogs writes files with a row for each of the same seconds, and returns their pattern.
func writeLogs(t *testing.T, files, seconds int, header, row string) string {
	dir, text := t.TempDir(), []byte(header)
	for second := range seconds {
		text = fmt.Appendf(text, row, 1_700_000_000+second)
	}
	for i := range files {
		if err := os.WriteFile(filepath.Join(dir, fmt.Sprint(i)), text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return filepath.Join(dir, "*")
}

// countByWindow runs a window over the spout "in", after a bolt that fails some tuples once. It returns the sum of the counts, and the warnings.
func countByWindow(t *testing.T, b *gstorm.Builder) (total int64, warnings string) {
	seen := 0
	b.BoltFunc("flaky", func(_ context.Context, _ *gstorm.Tuple, out *gstorm.Collector) error {
		seen++
		if seen%1000 == 0 {
			return errors.New("try again")
		}
		out.Emit(1)
		return nil
	}).Output(gstorm.DefaultStream, "one").From("in", "", gstorm.Global)
	b.BuiltinBolt("count", "window", map[string]any{"length": 60, "fields": []any{map[string]any{"n": "count()"}}}).From("flaky", "", gstorm.Global)
	b.BoltFunc("sum", func(_ context.Context, tuple *gstorm.Tuple, _ *gstorm.Collector) error {
		n, err := tuple.Int("n")
		total += int64(n)
		return err
	}).From("count", "", gstorm.Global)
	var log strings.Builder
	if _, err := local.Run(t.Context(), b.Topology(), local.Options{Logger: slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelWarn}))}); err != nil {
		t.Fatal(err)
	}
	return total, log.String()
}

func TestFilesOfTheSameHoursArePartitions(t *testing.T) {
	for name, options := range map[string]map[string]any{
		"json_lines": {"path": writeLogs(t, 3, 3000, "", `{"at":%d}`+"\n"), "fields": "at"},
		"csv":        {"path": writeLogs(t, 3, 3000, "at\n", "%d\n"), "fields": "at"},
		"lines":      {"path": writeLogs(t, 90, 100, "", "at %d\n"), "regex": `at (?<at>\d+)`},
	} {
		b := gstorm.NewBuilder("logs")
		b.BuiltinSpout("in", name, options).EventTime("at", 0)
		if total, log := countByWindow(t, b); total != 9000 || strings.Contains(log, "processing time") {
			t.Errorf("%s: %d of 9000 rows were counted\n%s", name, total, log)
		}
	}
}

func TestMistakesAboutFieldsAreNamed(t *testing.T) {
	path := writeLogs(t, 1, 5, "", `{"at":%d,"User":"ann","meta":{"time":1}}`+"\n")
	b := gstorm.NewBuilder("logs")
	b.BuiltinSpout("in", "json_lines", map[string]any{"path": path, "fields": []any{"at", "user"}})
	_, log := countByWindow(t, b)
	b = gstorm.NewBuilder("logs")
	b.BuiltinSpout("in", "json_lines", map[string]any{"path": path, "fields": "meta"}).EventTime("meta.Time", 0)
	_, nested := countByWindow(t, b)
	for _, want := range []string{`did you mean \"User\"`, `the field \"at\" looks like a time`} {
		if strings.Count(log, want) != 1 {
			t.Errorf("the log does not have %s once:\n%s", want, log)
		}
	}
	if !strings.Contains(nested, `did you mean \"time\"`) {
		t.Errorf("the log does not name the key of the event time:\n%s", nested)
	}
}

func TestAnArchiveHasTheFieldsOfABuiltinSpout(t *testing.T) {
	archive := map[string]any{"builtin": "json_lines", "options": map[string]any{"path": writeLogs(t, 1, 5, "", `{"at":%d}`+"\n")}}
	b := gstorm.NewBuilder("logs").Set(gstorm.Spouts, map[string]any{"in": archive})
	b.BuiltinSpout("in", "csv", map[string]any{"path": "live.csv", "fields": "at"}).EventTime("at", 0)
	if total, log := countByWindow(t, b); total != 5 {
		t.Errorf("%d of 5 rows were counted\n%s", total, log)
	}
}

// Nothing else than the times of the files lets the windows close, because the idle timeout is an hour.
func TestOldFollowedFilesAreReadInTheOrderOfTime(t *testing.T) {
	const days, rows = 5, 3000
	dir, old := t.TempDir(), time.Now().Add(-2*time.Hour)
	for day := range days {
		name, text := filepath.Join(dir, fmt.Sprint("day", days-day)), []byte(nil)
		for second := range rows {
			text = fmt.Appendf(text, `{"at":%d}`+"\n", 1_700_001_000+day*rows+second)
		}
		if err := errors.Join(os.WriteFile(name, text, 0o600), os.Chtimes(name, old, old)); err != nil {
			t.Fatal(err)
		}
	}
	ctx, stop := context.WithTimeout(t.Context(), time.Minute)
	defer stop()
	b := gstorm.NewBuilder("logs").Set(gstorm.TimeIdle, 3600)
	b.BuiltinSpout("in", "json_lines", map[string]any{"path": filepath.Join(dir, "*"), "fields": "at", "follow": true}).EventTime("at", 0)
	b.BuiltinBolt("count", "window", map[string]any{"length": rows, "fields": []any{map[string]any{"n": "count()"}}}).From("in", "", gstorm.Global)
	windows := 0
	b.BoltFunc("check", func(_ context.Context, tuple *gstorm.Tuple, _ *gstorm.Collector) error {
		n, err := tuple.Int("n")
		windows++
		if n != rows && windows < days { // the stop closes the last one with the rows that were read by then
			t.Errorf("window %d has %d rows", windows, n)
		}
		if windows == days-1 {
			stop()
		}
		return err
	}).From("count", "", gstorm.Global)
	if _, err := local.Run(ctx, b.Topology(), local.Options{Logger: slog.New(slog.DiscardHandler)}); err != nil || !errors.Is(ctx.Err(), context.Canceled) {
		t.Errorf("the windows did not close while the topology ran: %v", err)
	}
}
