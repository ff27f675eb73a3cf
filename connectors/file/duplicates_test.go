package file

import (
	"fmt"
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

// orders returns rows with the IDs from first to last. A hundred have 2 KB.
func orders(first, last int) string {
	var text strings.Builder
	for id := first; id <= last; id++ {
		fmt.Fprintf(&text, "%04d,a customer,%03d\n", id, id)
	}
	return text.String()
}

// logOfRun runs a spout to the end of its files, and returns its log.
func logOfRun(t *testing.T, s stored, builtin string, options map[string]any) string {
	t.Helper()
	var log strings.Builder
	task := connectortest.Task(t, 0, 1)
	task.Commits, task.Logger = true, slog.New(slog.NewTextHandler(&log, nil))
	if _, err := s.runAs(t, build(t, gstorm.SpoutKind, builtin, options).NewSpout(), -1, task); err != nil {
		t.Fatal(err)
	}
	return log.String()
}

func TestAnUploadThatRepeatsRowsIsNamed(t *testing.T) {
	const header = "id,customer,amount\n"
	corrected := func(id string) string { return strings.Replace(orders(1, 200), id+",a customer", id+",another", 1) }
	for _, c := range []struct {
		name, first, second string
		warns               bool
	}{
		{"the month to date", orders(1, 200), orders(1, 300), true},
		{"a short month to date", orders(1, 3), orders(1, 5), true},
		{"a correction at the beginning", orders(1, 200), corrected("0009"), true},
		{"a correction in the middle", orders(1, 200), corrected("0100"), true},
		{"a correction at the end", orders(1, 200), corrected("0199"), true},
		{"other rows", orders(1, 200), orders(201, 400), false},
		{"a few other rows", orders(1, 3), orders(4, 6), false},
		{"the same first row", orders(1, 200), orders(1, 1) + orders(201, 400), false},
	} {
		for _, follow := range []bool{false, true} {
			dir, s := t.TempDir(), stored{}
			options := map[string]any{"path": filepath.Join(dir, "*.csv"), "fields": []string{"id", "customer", "amount"}, "follow": follow}
			write(t, dir, "march.csv", header+c.first)
			logOfRun(t, s, "csv", options)
			write(t, dir, "again.csv", header+c.second)
			for _, want := range []bool{c.warns, false} {
				if log := logOfRun(t, s, "csv", options); strings.Contains(log, "repeats rows of one that was read") != want {
					t.Errorf("%s, follow=%t: want a warning: %t, and the log has %q", c.name, follow, want, log)
				}
			}
		}
	}
}

func TestAShortUploadThatIsCorrectedUnderAnotherNameIsNamed(t *testing.T) {
	dir, s := t.TempDir(), stored{}
	options := map[string]any{"path": filepath.Join(dir, "*.txt")}
	write(t, dir, "b.txt", orders(1, 8))
	logOfRun(t, s, "lines", options)
	write(t, dir, "b_v2.txt", strings.Replace(orders(1, 8), "0005,a customer", "0005,another", 1))
	if log := logOfRun(t, s, "lines", options); !strings.Contains(log, "repeats rows of one that was read") {
		t.Errorf("the log is %q", log)
	}
}

func TestAFormerExportThatKeepsDeletedRowsIsNamed(t *testing.T) {
	for _, c := range []struct{ name, second, want string }{
		{"the next export", orders(3, 12), "kept=2"},
		{"an export without deletes", orders(1, 12), ""},
		{"another part of the table", orders(11, 20), ""},
		{"a correction", orders(4, 5), ""},
	} {
		dir := t.TempDir()
		j := newTableJob(t, map[string]any{"path": filepath.Join(dir, "*.csv"), "fields": []string{"id", "plan", "seats"}, history.ReloadOption: true})
		var log strings.Builder
		j.log = &log
		for day, rows := range []string{orders(1, 10), c.second} {
			path := write(t, dir, fmt.Sprint("users-", day, ".csv"), "id,plan,seats\n"+rows)
			j.must(os.Chtimes(path, time.Time{}, time.Now().Add(-time.Hour)))
			j.load()
		}
		if _, kept, _ := strings.Cut(strings.TrimSpace(log.String()), "users-1.csv "); kept != c.want {
			t.Errorf("%s: the log is %q", c.name, &log)
		}
	}
}
