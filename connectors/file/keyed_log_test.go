package file

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
	"github.com/gstorm/gstorm/internal/model/history"
)

func keyedOptions(path string) map[string]any {
	return map[string]any{"path": path, "header": false, "fields": []string{"plan", "id"}, history.LogKeyOption: []string{"id"}}
}

func TestFollowedFilesWithAKeyAreReadInTheOrderOfTheirNames(t *testing.T) {
	files := map[string]string{"1.csv": "a,1\nb,2\nc,3\n", "2.csv.gz": gzipped(t, "d,3\ne,2\n"), "3.csv": "f,3\ng,1\n"}
	followWith(t, "csv", files, keyedOptions("*"), func(f *follower) {
		f.pass(2 * time.Second)
		f.has("a", "b", "c", "d", "e", "f", "g")
		add(f.T, f.path("1.csv"), "h,1\n")
		f.has("h")
	})
}

func TestACorrectionThatLosesToItsOriginalIsNamed(t *testing.T) {
	for _, c := range []struct {
		name, file, text string
		age              time.Duration
		warns            bool
	}{
		{"it sorts first", "gw1-corrected.csv", "team,2\n", 0, true},
		{"it sorts last", "gw1_corrected.csv", "team,2\n", 0, false},
		{"it has other keys", "gw0.csv", "team,3\n", 0, false},
		{"it has the same row", "gw0.csv", "free,2\n", 0, false},
		{"it is older", "gw0.csv", "team,2\n", 2 * time.Hour, false},
	} {
		for _, follows := range []bool{false, true} {
			dir := t.TempDir()
			upload := func(name, text string, age time.Duration) {
				if err := os.Chtimes(write(t, dir, name, text), time.Time{}, time.Now().Add(-age)); err != nil {
					t.Fatal(err)
				}
			}
			upload("gw1.csv", "free,1\nfree,2\n", time.Hour)
			upload(c.file, c.text, c.age)
			options := keyedOptions(filepath.Join(dir, "*.csv"))
			options["follow"] = follows
			var log strings.Builder
			task := connectortest.Task(t, 0, 1)
			task.Logger = slog.New(slog.NewTextHandler(&log, nil))
			if rows, err := (stored{}).runAs(t, build(t, gstorm.SpoutKind, "csv", options).NewSpout(), -1, task); err != nil || len(rows) != 3 {
				t.Fatalf("%s: rows %v, error %v", c.name, rows, err)
			}
			if warns := strings.Contains(log.String(), "gw1.csv line=2 key=2 newer="); warns != c.warns {
				t.Errorf("%s, follow %v: the log is %q", c.name, follows, &log)
			}
		}
	}
}
