package builtin_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/builtin"
	"github.com/gstorm/gstorm/connectors/connectortest"
)

// emitted has what a spout has emitted. It implements gstorm.SpoutSink.
type emitted struct {
	tuples []string
	ids    []any
	of     []string // the tuples of ids; "": that of the stream live
	live   bool     // the live part has begun
}

func (e *emitted) Emit(stream string, _ int, values gstorm.Values) { e.EmitID(nil, stream, values) }

func (e *emitted) EmitID(id any, stream string, values gstorm.Values) {
	text := ""
	if stream == gstorm.LiveStream {
		e.live = true
	} else {
		encoded, _ := json.Marshal(values)
		text = string(encoded)
		e.tuples = append(e.tuples, text)
	}
	if id != nil {
		e.ids, e.of = append(e.ids, id), append(e.of, text)
	}
}

// TestArchiveThenLive: an archive that ends anywhere, and then the live source, give each tuple once, also if some fail, or the spout dies and goes on
// at its last commit. The live source can have several parts, which are not equally far. Tuples can have the same time and values, and come later than
// others by the lag.
func TestArchiveThenLive(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		const lag = 3
		var lines []string
		latest := 1_700_000_000
		for range rapid.IntRange(0, 12).Draw(r, "tuples") {
			at := latest + rapid.IntRange(-lag, 2).Draw(r, "time")
			latest = max(latest, at)
			lines = append(lines, fmt.Sprintf(`{"at":%d,"user":%d}`, at, rapid.IntRange(0, 1).Draw(r, "user")))
		}
		cut := rapid.IntRange(0, len(lines)).Draw(r, "cut")
		dir, err := os.MkdirTemp(t.TempDir(), "")
		if err != nil {
			r.Fatal(err)
		}
		write := func(name string, lines []string) {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(strings.Join(append(lines, ""), "\n")), 0o666); err != nil {
				r.Fatal(err)
			}
		}
		write("archive", lines[:cut:cut])
		parts := make([][]string, rapid.IntRange(1, 3).Draw(r, "parts"))
		for _, l := range lines {
			part := rapid.IntRange(0, len(parts)-1).Draw(r, "part")
			parts[part] = append(parts[part], l)
		}
		for i, lines := range parts {
			write(fmt.Sprint("live", i), lines)
		}
		options := map[string]any{"time": "at", "lag": lag, "sources": []any{
			map[string]any{"builtin": "json_lines", "options": map[string]any{"path": filepath.Join(dir, "archive"), "fields": []any{"at", "user"}}},
			map[string]any{"builtin": "json_lines", "options": map[string]any{"path": filepath.Join(dir, "live*"), "fields": []any{"at", "user"}, "follow": true}},
		}}
		begin := func(commits bool) gstorm.Spout {
			made, _, err := builtin.All().New(gstorm.SpoutKind, &gstorm.Implementation{Name: gstorm.HistorySpout, Options: options})
			if err != nil {
				r.Fatal(err)
			}
			s := made()
			task := connectortest.Task(t, 0, 1)
			task.Commits = commits
			if err := s.(gstorm.Opener).Open(t.Context(), task); err != nil {
				r.Fatal(err)
			}
			return s
		}
		commits := rapid.Bool().Draw(r, "commits")
		s, e := begin(commits), &emitted{}
		positions, stored := map[string]json.RawMessage{}, emitted{}
		failures := 4 // with commits, the host repeats tuples itself
		for idle := 0; idle < 20; {
			before := len(e.tuples)
			if err := s.Next(t.Context(), gstorm.NewSpoutCollector(e)); err != nil && !errors.Is(err, gstorm.ErrFinished) {
				r.Fatal(err)
			}
			if idle++; len(e.tuples) > before || !e.live {
				idle = 0
			}
			if !e.live && rapid.Bool().Draw(r, "under way") && !commits {
				continue // so that several fail together
			}
			ids, of := e.ids, e.of
			e.ids, e.of = nil, nil
			for i, id := range ids {
				if commits || failures == 0 || rapid.Bool().Draw(r, "ack") {
					s.(gstorm.Acknowledger).Ack(id)
					continue
				}
				failures--
				s.(gstorm.Acknowledger).Fail(id)
				if at := slices.Index(e.tuples, of[i]); at >= 0 {
					e.tuples = slices.Delete(e.tuples, at, at+1)
				}
			}
			if !commits {
				continue
			}
			if rapid.Bool().Draw(r, "commit") {
				changed, err := s.(gstorm.Positioned).Positions()
				if err != nil {
					r.Fatal(err)
				}
				for name, at := range changed {
					if positions[name] = at; at == nil {
						delete(positions, name)
					}
				}
				stored = emitted{tuples: e.tuples[:len(e.tuples):len(e.tuples)], live: e.live}
			} else if rapid.IntRange(0, 9).Draw(r, "death") == 0 {
				again := stored
				s, e, idle = begin(true), &again, 0
				if len(positions) > 0 {
					if err := s.(gstorm.Positioned).Seek(positions); err != nil {
						r.Fatal(err)
					}
				}
			}
		}
		want, got := map[string]int{}, map[string]int{}
		for _, l := range lines {
			var v struct{ At, User int }
			_ = json.Unmarshal([]byte(l), &v)
			want[fmt.Sprintf("[%d,%d]", v.At, v.User)]++
		}
		for _, text := range e.tuples {
			got[text]++
		}
		if fmt.Sprint(want) != fmt.Sprint(got) {
			r.Fatalf("cut %d of %v: got %v", cut, lines, got)
		}
		if closer, ok := s.(gstorm.Closer); ok {
			_ = closer.Close(context.Background(), nil)
		}
	})
}

// The same file reads an archive first, also if several tasks read its live source.
func TestOneTaskReadsTheArchive(t *testing.T) {
	b := gstorm.NewBuilder("t").Set(gstorm.TimeField, "at").Set(gstorm.First, map[string]any{
		"posts": map[string]any{"builtin": "json_lines", "options": map[string]any{"path": "archive"}},
	})
	b.BuiltinSpout("posts", "json_lines", map[string]any{"path": "live", "fields": []any{"at"}, "follow": true}).Parallelism(4)
	topology := b.Topology()
	topology.ReplaceSpouts(builtin.All().Outline)
	if c := topology.Component("posts"); len(topology.Problems) > 0 || c.Implementation.Name != gstorm.HistorySpout || c.TaskCount() != 1 {
		t.Errorf("%d tasks of %s, %v", c.TaskCount(), c.Implementation.Name, topology.Problems)
	}
}

// TestPositionsOfEarlierVersions: they had the tuples themselves, and nothing when the live source had passed the end of the archive.
func TestPositionsOfEarlierVersions(t *testing.T) {
	path := filepath.Join(t.TempDir(), "live")
	const lines = `{"at":1,"user":1}` + "\n" + `{"at":5,"user":1}` + "\n" + `{"at":5,"user":1}` + "\n" + `{"at":5,"user":2}` + "\n" + `{"at":6,"user":1}` + "\n"
	if err := os.WriteFile(path, []byte(lines), 0o600); err != nil {
		t.Fatal(err)
	}
	source := map[string]any{"builtin": "json_lines", "options": map[string]any{"path": path, "fields": []any{"at", "user"}, "follow": true}}
	for archive, want := range map[string]string{
		`{"stage":3,"until":5000,"had":{"[5,1]":1}}`: "[5,1] [5,2] [6,1]",
		``: "[1,1] [5,1] [5,1] [5,2] [6,1]",
	} {
		made, _, err := builtin.All().New(gstorm.SpoutKind, &gstorm.Implementation{Name: gstorm.HistorySpout, Options: map[string]any{"time": "at", "sources": []any{source, source}}})
		if err != nil {
			t.Fatal(err)
		}
		positions := connectortest.Positions{}
		if archive != "" {
			positions["archive"] = json.RawMessage(archive)
		}
		e := &emitted{}
		for range 2 { // the second time with what this version has stored
			s := made()
			task := connectortest.Task(t, 0, 1)
			task.Commits = true
			if err := errors.Join(s.(gstorm.Opener).Open(t.Context(), task), s.(gstorm.Positioned).Seek(positions)); err != nil {
				t.Fatal(err)
			}
			for range 3 {
				if err := s.Next(t.Context(), gstorm.NewSpoutCollector(e)); err != nil {
					t.Fatal(err)
				}
			}
			positions.Add(t, s)
		}
		if got := strings.Join(e.tuples, " "); got != want {
			t.Errorf("%s: got %s, want %s", archive, got, want)
		}
	}
}

// Earlier versions stored the digest of a tuple with an id above int64 as that of a float.
func TestOverlapOfAnEarlierVersionWithLargeIDs(t *testing.T) {
	path := filepath.Join(t.TempDir(), "live")
	if err := os.WriteFile(path, []byte(`{"at":5,"user":18446744073709551615}`+"\n"+`{"at":6,"user":1}`+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	source := map[string]any{"builtin": "json_lines", "options": map[string]any{"path": path, "fields": []any{"at", "user"}, "follow": true}}
	made, _, err := builtin.All().New(gstorm.SpoutKind, &gstorm.Implementation{Name: gstorm.HistorySpout, Options: map[string]any{"time": "at", "sources": []any{source, source}}})
	if err != nil {
		t.Fatal(err)
	}
	s, task, e := made(), connectortest.Task(t, 0, 1), &emitted{}
	task.Commits = true
	err = errors.Join(s.(gstorm.Opener).Open(t.Context(), task),
		s.(gstorm.Positioned).Seek(connectortest.Positions{"archive": json.RawMessage(`{"stage":3,"until":5000,"had":{"[5,18446744073709552000]":1}}`)}))
	for range 3 {
		err = errors.Join(err, s.Next(t.Context(), gstorm.NewSpoutCollector(e)))
	}
	if got := strings.Join(e.tuples, " "); err != nil || got != "[6,1]" {
		t.Errorf("got %s, %v", got, err)
	}
}
