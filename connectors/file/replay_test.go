package file

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/testkit/cases"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// take runs a spout with checkpoints for up to n tuples, and returns their values.
func (s stored) take(t *testing.T, spout gstorm.Spout, n int) (values []string) {
	t.Helper()
	task := connectortest.Task(t, 0, 1)
	task.Commits = true
	emitted, err := s.runAs(t, spout, n, task)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range emitted {
		values = append(values, fmt.Sprint(e.Values...))
	}
	return values
}

func replayOf(t *testing.T, spout gstorm.Spout, cut stored) history.Source {
	t.Helper()
	source := spout.(history.Source)
	if err := source.Replay(history.Range{Cut: cut}); err != nil {
		t.Fatal(err)
	}
	return source
}

func TestAReplayEmitsWhatWasReadAtAnyCut(t *testing.T) {
	for name, c := range map[string]struct{ spout, text string }{
		"lines":  {"lines", "one\ntwo\r\n\nfour\nfive"},
		"a byte": {"lines", "a"},
		"CR":     {"lines", "one\rtwo\rthree\r"},
		"gzip":   {"lines", gzipped(t, "one\ntwo\n\nfour")},
		"UTF-16": {"lines", "\xff\xfea\x00\n\x00b\x00\n\x00c\x00\n\x00"},
		"table":  {"csv", "a;name\n1;a\n2;\"b\nb\"\n\n3;c\n5;e\n"},
		"JSON":   {"json_lines", `{"a":1}` + "\n{\n \"a\": [2,\n 3]\n}\n" + `{"a":4} {"a":5}` + "\n{\"a\":6}\n"},
		"list":   {"json_lines", `[{"a":1},{"a":2},{"a":3},{"a":4}]` + "\n"},
	} {
		for _, follow := range []bool{false, true} {
			options := map[string]any{"path": write(t, t.TempDir(), "f", c.text), "follow": follow}
			if c.spout != "lines" {
				options["fields"] = "a"
			}
			begin := build(t, gstorm.SpoutKind, c.spout, options).NewSpout
			for n := range 7 {
				cut := stored{}
				want := cut.take(t, begin(), n)
				for stop := range n + 1 {
					own := stored{}
					got := own.take(t, replayOf(t, begin(), cut), stop)
					last := replayOf(t, begin(), cut)
					got = append(got, own.take(t, last, -1)...)
					if diff := cmp.Diff(want, got); diff != "" || last.Replayed() != 1 {
						t.Fatalf("%s, follow %v, cut at %d, restart at %d, progress %v: %s", name, follow, n, stop, last.Replayed(), diff)
					}
				}
			}
		}
	}
}

func TestAReplayFindsItsFilesOrNamesThem(t *testing.T) {
	const text = "one\ntwo\n"
	for name, c := range map[string]struct {
		follow  bool
		renamed string
		written map[string]string
		missing string
	}{
		"grown":        {written: map[string]string{"a.log": text + "three\n", "b.log": "new\n"}},
		"renamed":      {renamed: "b.log"},
		"rotated":      {follow: true, renamed: "a.log.1", written: map[string]string{"a.log": "new\n"}},
		"compressed":   {follow: true, written: map[string]string{"a.log": "", "a.log.1.gz": gzipped(t, text+"three\n")}},
		"copytruncate": {follow: true, written: map[string]string{"a.log": "new\n", "a.log.1": text}},
		"gone":         {renamed: "../gone", missing: "is gone"},
		"truncated":    {written: map[string]string{"a.log": "one\n"}, missing: "truncated"},
		"replaced":     {follow: true, written: map[string]string{"a.log": "uno\ndos\ntres\n"}, missing: "replaced"},
	} {
		t.Run(name, func(t *testing.T) {
			dir, cut := t.TempDir(), stored{}
			path := write(t, dir, "a.log", text)
			begin := build(t, gstorm.SpoutKind, "lines", map[string]any{"path": dir + "/*.log", "follow": c.follow}).NewSpout
			want := cut.take(t, begin(), -1)
			if c.renamed != "" {
				if err := os.Rename(path, filepath.Join(dir, c.renamed)); err != nil {
					t.Fatal(err)
				}
			}
			for name, text := range c.written {
				write(t, dir, name, text)
			}
			extent, err := replayOf(t, begin(), cut).Survey(t.Context(), nil)
			if err != nil || (len(extent.Missing) > 0) != (c.missing != "") {
				t.Fatalf("survey: %v, %v", extent, err)
			}
			if c.missing != "" {
				_, err := stored{}.run(t, replayOf(t, begin(), cut), -1, 0, 1)
				if !strings.Contains(fmt.Sprint(err), c.missing) {
					t.Fatalf("the error is %v", err)
				}
			} else if diff := cmp.Diff(want, stored{}.take(t, replayOf(t, begin(), cut), -1)); diff != "" {
				t.Fatal(diff)
			}
		})
	}
}

func TestAReplayContinuesInTheCopyOfATruncatedFile(t *testing.T) {
	cases.Heavy(t)
	var text strings.Builder
	for i := range 3000 {
		fmt.Fprintf(&text, "%0100d\n", i)
	}
	dir, cut := t.TempDir(), stored{}
	begin := build(t, gstorm.SpoutKind, "lines", map[string]any{"path": write(t, dir, "a.log", text.String()), "follow": true}).NewSpout
	want := cut.take(t, begin(), -1)
	spout := replayOf(t, begin(), cut)
	err := spout.(gstorm.Opener).Open(t.Context(), connectortest.Task(t, 0, 1))
	defer connectortest.Close(t, spout)
	var out connectortest.Recorder
	for i := 0; err == nil; i++ {
		if i == 5 {
			write(t, dir, "a.log.1", text.String())
			write(t, dir, "a.log", strings.Repeat("other\n", 100_000))
		}
		err = spout.Next(t.Context(), gstorm.NewSpoutCollector(&out))
	}
	same := func(e connectortest.Emission, line string) bool { return e.Values[0] == line }
	if !errors.Is(err, gstorm.ErrFinished) || !slices.EqualFunc(out.Emitted(), want, same) {
		t.Fatalf("%d lines, %v", len(out.Emitted()), err)
	}
}

func TestAForgottenFileIsMissingInAReplay(t *testing.T) {
	dir, cut := t.TempDir(), stored{}
	path := write(t, dir, "a.log", "one\ntwo\n")
	begin := build(t, gstorm.SpoutKind, "lines", map[string]any{"path": path, "follow": true}).NewSpout
	cut.take(t, begin(), -1)
	write(t, dir, "a.log", "new\n")
	task := connectortest.Task(t, 0, 1)
	task.Commits, task.Config = true, gstorm.Config{gstorm.AcceptLoss: true}
	if _, err := cut.runAs(t, begin(), -1, task); err != nil {
		t.Fatal(err)
	}
	cut.take(t, begin(), -1)
	extent, err := replayOf(t, begin(), cut).Survey(t.Context(), nil)
	if err != nil || !slices.Equal(extent.Missing, []string{"2 lines of " + path + " were read, and then removed"}) {
		t.Fatalf("%v, %v", extent, err)
	}
}

func TestFollowedFilesAreLoadedAtTheirEnds(t *testing.T) {
	dir := t.TempDir()
	write(t, dir, "a", "one\ntwo\nthree\n")
	write(t, dir, "b", "four\n")
	spout := build(t, gstorm.SpoutKind, "lines", map[string]any{"path": dir + "/*", "follow": true}).NewSpout().(followingSpout)
	err := spout.Open(t.Context(), connectortest.Task(t, 0, 1))
	defer connectortest.Close(t, spout)
	var out connectortest.Recorder
	for err == nil && !spout.Loaded() {
		err = spout.Next(t.Context(), gstorm.NewSpoutCollector(&out))
	}
	if err != nil || len(out.Emitted()) != 4 {
		t.Fatalf("%v, %v", out.Emitted(), err)
	}
}

func TestAReplayPacksRowsUpToTheCut(t *testing.T) {
	path, cut := write(t, t.TempDir(), "f", strings.Repeat(`{"a":1}`+"\n", 100)), stored{}
	begin := build(t, gstorm.SpoutKind, "json_lines", map[string]any{"path": path, "fields": "a", "follow": true}).NewSpout
	cut.take(t, begin(), 60)
	spout := replayOf(t, begin(), cut).(followingSpout)
	err := spout.Open(t.Context(), connectortest.Task(t, 0, 1))
	defer connectortest.Close(t, spout)
	var out connectortest.Recorder
	rows := 0
	for err == nil {
		var block packed.Block
		spout.NextRows(t.Context(), &block, 256)
		rows += block.Len()
		err = spout.Next(t.Context(), gstorm.NewSpoutCollector(&out))
	}
	if !errors.Is(err, gstorm.ErrFinished) || rows == 0 || rows+len(out.Emitted()) != 60 {
		t.Fatalf("%d packed rows and %d others: %v", rows, len(out.Emitted()), err)
	}
}
