package file

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
	"github.com/gstorm/gstorm/internal/model/history"
)

var padding = strings.Repeat(".", 200)

// numbered returns lines of one length, which are many times longer than the fingerprints.
func numbered(count int) string {
	var b strings.Builder
	for n := range count {
		fmt.Fprintf(&b, "%sline %06d\n", padding, n+1)
	}
	return b.String()
}

// runStored takes up to n lines in a run with checkpoints, as stored.run does.
func runStored(t *testing.T, s stored, options map[string]any, n int, config gstorm.Config) ([]connectortest.Emission, error) {
	t.Helper()
	task := connectortest.Task(t, 0, 1)
	task.Commits, task.Config = true, task.Config.Merge(config)
	return s.runAs(t, build(t, gstorm.SpoutKind, "lines", options).NewSpout(), n, task)
}

func TestEditBeforeTheOffsetIsNoticed(t *testing.T) {
	const lines = 1000
	for name, c := range map[string]struct {
		follow bool
		encode func(string) string
		edited int // the line
	}{
		"plain":                       {false, strings.Clone, 500},
		"followed":                    {true, strings.Clone, 500},
		"last line with a mark first": {false, func(text string) string { return "\uFEFF" + text }, lines},
	} {
		t.Run(name, func(t *testing.T) {
			dir, s := t.TempDir(), stored{}
			options := map[string]any{"path": write(t, dir, "events", c.encode(numbered(lines))), "follow": c.follow}
			if _, err := runStored(t, s, options, -1, nil); err != nil {
				t.Fatal(err)
			}
			line := fmt.Sprintf("line %06d\n", c.edited)
			write(t, dir, "events", c.encode(strings.Replace(numbered(lines+1), line, line[:len(line)-2]+"x\n", 1)))
			_, err := runStored(t, s, options, -1, nil)
			if !errors.As(err, new(*history.ChangedError)) || !strings.Contains(err.Error(), "events was read up to line 1000") {
				t.Fatalf("the error is %v", err)
			}
			got, err := runStored(t, s, options, -1, gstorm.Config{gstorm.AcceptLoss: true})
			if diff := cmp.Diff(emissions(padding+"line 001001"), got); diff != "" || err != nil {
				t.Fatalf("with --accept-loss: %v (-want +got):\n%s", err, diff)
			}
			if got, err := runStored(t, s, options, -1, nil); len(got) > 0 || err != nil {
				t.Errorf("the run after that has emitted %v, and %v", got, err)
			}
		})
	}
}

func TestEditorThatReplacesAFollowedFileRepeatsNothing(t *testing.T) {
	for _, edited := range []string{"line 000001", "line 000002", "line 000500"} {
		dir, s := t.TempDir(), stored{}
		options := map[string]any{"path": write(t, dir, "events", numbered(1000)), "follow": true}
		if _, err := runStored(t, s, options, -1, nil); err != nil {
			t.Fatal(err)
		}
		next := write(t, t.TempDir(), "next", strings.Replace(numbered(1001), edited, "a longer line than before", 1))
		if err := os.Rename(next, options["path"].(string)); err != nil {
			t.Fatal(err)
		}
		if _, err := runStored(t, s, options, -1, nil); !errors.As(err, new(*history.ChangedError)) {
			t.Fatalf("the error is %v", err)
		}
		got, err := runStored(t, s, options, -1, gstorm.Config{gstorm.AcceptLoss: true})
		if diff := cmp.Diff(emissions(padding+"line 001001"), got); diff != "" || err != nil {
			t.Errorf("with --accept-loss: %v (-want +got):\n%s", err, diff)
		}
	}
}

func TestEditAfterTheOffsetIsRead(t *testing.T) {
	for _, follow := range []bool{false, true} {
		dir, s := t.TempDir(), stored{}
		options := map[string]any{"path": write(t, dir, "events", numbered(1000)), "follow": follow}
		if _, err := runStored(t, s, options, 500, nil); err != nil {
			t.Fatal(err)
		}
		text := strings.Replace(numbered(1000), "line 000501", "line 000xxx", 1)
		if follow { // its fingerprint ends with what was buffered
			text = numbered(1001)
		}
		write(t, dir, "events", text)
		got, err := runStored(t, s, options, 1, nil)
		if diff := cmp.Diff(emissions(strings.Split(text, "\n")[500]), got); diff != "" || err != nil {
			t.Errorf("follow=%t: %v (-want +got):\n%s", follow, err, diff)
		}
	}
}

// An edit that keeps the size and the time is the only way to see from outside that a file is not read.
func TestUnchangedFileIsNotReadAgain(t *testing.T) {
	dir, s, old := t.TempDir(), stored{}, time.Now().Add(-time.Hour)
	for _, text := range []string{numbered(1000), strings.Replace(numbered(1000), "line 000500", "line 000xxx", 1)} {
		path := write(t, dir, "events", text)
		if err := os.Chtimes(path, old, old); err != nil {
			t.Fatal(err)
		}
		if _, err := runStored(t, s, map[string]any{"path": path}, -1, nil); err != nil {
			t.Fatal(err)
		}
	}
}

func TestNewLinesOfALogThatAnEditHasShortenedAreRead(t *testing.T) {
	for _, follow := range []bool{false, true} {
		dir, s := t.TempDir(), stored{}
		options := map[string]any{"path": write(t, dir, "app.log", numbered(100)), "follow": follow}
		if _, err := runStored(t, s, options, -1, nil); err != nil {
			t.Fatal(err)
		}
		scrubbed := numbered(30) + strings.TrimPrefix(numbered(101), numbered(34))
		if err := os.Rename(write(t, dir, ".sed", scrubbed), options["path"].(string)); err != nil {
			t.Fatal(err)
		}
		if _, err := runStored(t, s, options, -1, nil); !strings.Contains(fmt.Sprint(err), "after the last KB that was read") {
			t.Fatalf("follow %t: the error is %v", follow, err)
		}
		got, err := runStored(t, s, options, -1, gstorm.Config{gstorm.AcceptLoss: true})
		if diff := cmp.Diff(emissions(padding+"line 000101"), got); diff != "" || err != nil {
			t.Errorf("follow %t, with --accept-loss: %v (-want +got):\n%s", follow, err, diff)
		}
	}
}

func TestTheGapOfAReplacedLogNamesItsLinkAndWhatTheFlagDoes(t *testing.T) {
	for _, follow := range []bool{false, true} {
		first, second, link, s := t.TempDir(), t.TempDir(), filepath.Join(t.TempDir(), "current"), stored{}
		write(t, first, "app.log", numbered(100))
		write(t, second, "app.log", strings.ToUpper(numbered(110)))
		options := map[string]any{"path": filepath.Join(link, "app.log"), "follow": follow}
		if err := os.Symlink(first, link); err != nil {
			t.Fatal(err)
		}
		_, err := runStored(t, s, options, -1, nil)
		if err := errors.Join(err, os.Remove(link), os.Symlink(second, link)); err != nil {
			t.Fatal(err)
		}
		_, err = runStored(t, s, options, -1, nil)
		for _, want := range []string{"is another file now", "counts the lines of an edited one again", "The link " + link} {
			if !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("follow %t: the error is %v, want %q", follow, err, want)
			}
		}
	}
}
