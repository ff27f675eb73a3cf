package parquet

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
)

func newSpout(t testing.TB, options map[string]any) gstorm.Spout {
	return connectortest.NewSpout(t, spoutDefinition(), options)
}

func newSink(t *testing.T, options map[string]any) *sink {
	s := connectortest.NewBolt(t, boltDefinition(), options).(*sink)
	connectortest.Open(t, s)
	return s
}

// readAll returns the rows and losses of a spout. It resumes at offsets, and updates them; nil: there are none.
func readAll(t *testing.T, p connectortest.Positions, options map[string]any) (rows [][]any, lost []error) {
	t.Helper()
	return readSome(t, p, options, math.MaxInt)
}

// readSome is readAll for at most n rows.
func readSome(t *testing.T, p connectortest.Positions, options map[string]any, n int) (rows [][]any, lost []error) {
	t.Helper()
	if p == nil {
		p = connectortest.Positions{}
	}
	s := newSpout(t, options)
	err := p.Open(t, s, 0, 1)
	var r connectortest.Recorder
	for out := gstorm.NewSpoutCollector(&r); err == nil && n > 0; n-- {
		err = s.Next(t.Context(), out)
	}
	if err != nil && !errors.Is(err, gstorm.ErrFinished) {
		t.Fatal(err)
	}
	p.Add(t, s)
	connectortest.Close(t, s)
	for _, e := range r.Emitted() {
		rows = append(rows, e.Values)
	}
	return rows, r.Losses()
}

func tuplesOf(texts ...string) (tuples []*gstorm.Tuple) {
	for _, text := range texts {
		tuples = append(tuples, connectortest.Tuple(gstorm.Fields{"value"}, text))
	}
	return tuples
}

// write makes a file with the column value.
func write(t *testing.T, path string, texts ...string) {
	folder := t.TempDir()
	check(t, newSink(t, map[string]any{"path": folder, "columns": "value STRING"}).Write(t.Context(), gstorm.Commit{Writer: "w", Number: 1}, tuplesOf(texts...), nil))
	files, err := list([]string{folder})
	check(t, errors.Join(err, os.MkdirAll(filepath.Dir(path), 0o777)))
	check(t, os.Rename(files[0], path))
}

func texts(t *testing.T, p connectortest.Positions, path string) (all []string, lost []error) {
	t.Helper()
	rows, lost := readAll(t, p, map[string]any{"path": path, "fields": []string{"value"}})
	for _, row := range rows {
		all = append(all, row[0].(string))
	}
	return all, lost
}

func expect(t *testing.T, p connectortest.Positions, path string, want ...string) {
	t.Helper()
	if got, lost := texts(t, p, path); !slices.Equal(got, want) || lost != nil {
		t.Errorf("the rows are %q, not %q; lost: %v", got, want, lost)
	}
}

func TestSpoutByTheKit(t *testing.T) {
	folder := t.TempDir()
	write(t, folder+"/day=1/a.parquet", "a", "b")
	write(t, folder+"/day=2/a.parquet", "c", "d")
	write(t, folder+"/_temporary/a.parquet", "unfinished")
	check(t, os.WriteFile(folder+"/_SUCCESS", nil, 0o666))
	connectortest.Spout(t, connectortest.SpoutKit{
		New: func(t *testing.T) gstorm.Spout {
			return newSpout(t, map[string]any{"path": folder, "fields": []string{"VALUE", "day", "added"}})
		},
		Want: connectortest.Default([]any{"a", "1", nil}, []any{"b", "1", nil}, []any{"c", "2", nil}, []any{"d", "2", nil}),
	})
}

func TestSinkByTheKit(t *testing.T) {
	connectortest.Sink(t, func(t *testing.T) connectortest.Target {
		folder := filepath.Join(t.TempDir(), "out")
		check(t, os.Mkdir(folder, 0o777))
		return connectortest.Target{
			New: func() gstorm.Bolt {
				return connectortest.NewBolt(t, boltDefinition(), map[string]any{"path": folder, "columns": "value STRING", "max_bytes": 1})
			},
			Read: func() []string {
				all, _ := texts(t, nil, folder)
				journals, _ := filepath.Glob(folder + "/.gstorm/*.journal")
				for _, name := range journals {
					content, _ := os.ReadFile(name)
					for text := range bytes.Lines(content) {
						var row struct{ Value string }
						check(t, json.Unmarshal(text, &row))
						all = append(all, row.Value)
					}
				}
				return all
			},
			Refuses: func(text string) bool { return strings.ToValidUTF8(text, "") != text },
			Break: func() func() {
				check(t, errors.Join(os.Rename(folder, folder+".away"), os.WriteFile(folder, nil, 0o666)))
				return func() { check(t, errors.Join(os.Remove(folder), os.Rename(folder+".away", folder))) }
			},
		}
	})
}

func TestAckedRowsSurviveACrash(t *testing.T) {
	options := map[string]any{"path": t.TempDir(), "columns": "value STRING"}
	folder := options["path"].(string)
	crashed, running := newSink(t, options), newSink(t, options)
	check(t, crashed.ExecuteBatch(t.Context(), tuplesOf("a", "b"), nil))
	check(t, running.ExecuteBatch(t.Context(), tuplesOf("c"), nil))
	_, err := crashed.journal.file.WriteAt([]byte(`{"value":"cu`), crashed.journal.size)
	check(t, errors.Join(err, crashed.journal.file.Close()))

	changed := connectortest.NewBolt(t, boltDefinition(), map[string]any{"path": folder, "columns": "value BIGINT"}).(*sink)
	if err := changed.Open(t.Context(), connectortest.Task(t, 0, 1)); err == nil || !strings.Contains(err.Error(), "line 1 does not fit the columns") {
		t.Errorf("with other columns: %v", err)
	}
	newSink(t, options)
	expect(t, nil, folder, "a", "b")

	check(t, running.Tick(t.Context(), nil))
	expect(t, nil, folder, "a", "b")
	running.task.Clock = func() time.Time { return time.Now().Add(time.Minute) }
	check(t, running.Tick(t.Context(), nil))
	expect(t, nil, folder, "a", "b", "c")
}

func TestARepeatedGroupReplacesThoseOfOtherPartitions(t *testing.T) {
	folder := t.TempDir()
	tuples := []*gstorm.Tuple{connectortest.Tuple(gstorm.Fields{"value", "k", "j"}, "a", 1, 1), connectortest.Tuple(gstorm.Fields{"value", "k", "j"}, "b", 2, 1)}
	for _, by := range []string{"k", "j"} {
		s := newSink(t, map[string]any{"path": folder, "columns": "value STRING, k INT, j INT", "partition_by": by})
		check(t, s.Write(t.Context(), gstorm.Commit{Writer: "w", Number: 4}, tuples, nil))
		expect(t, nil, folder, "a", "b")
	}
}

func TestABadTupleFailsAlone(t *testing.T) {
	fields := gstorm.Fields{"value", "n", "list", "k"}
	for want, row := range map[string][]any{
		"column n: 1.5 is not a whole number":   {"x", 1.5, nil, "k"},
		"column n: 300 is too large":            {"x", 300, nil, "k"},
		"column value: it is null":              {nil, 1, nil, "k"},
		"column value: a string is not UTF-8":   {"\xff", 1, nil, "k"},
		"column list: 1000 is too large":        {"x", 1, []any{1, 1000}, "k"},
		"column k: its value is too long for t": {"x", 1, nil, strings.Repeat("/", 90)},
	} {
		options := map[string]any{"path": t.TempDir(), "columns": "value STRING NOT NULL, n TINYINT, list ARRAY<DECIMAL(3, 1)>, k STRING", "partition_by": "k"}
		tuples := []*gstorm.Tuple{connectortest.Tuple(fields, "a", 1, []any{1}, "k"), connectortest.Tuple(fields, row...), connectortest.Tuple(fields, "b", 2, nil, "k")}
		connectortest.Refused(t, func() gstorm.Bolt { return connectortest.NewBolt(t, boltDefinition(), options) }, 1, tuples...)
		s := newSink(t, options)
		if err := s.ExecuteBatch(t.Context(), tuples, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
		connectortest.Close(t, s)
		expect(t, nil, options["path"].(string), "a", "b", "a", "b", "a", "b")
	}
}

func TestWrongOptionsAreNamed(t *testing.T) {
	for want, options := range map[string]map[string]any{
		"file needs the names and types":     {},
		"a is there twice":                   {"columns": "a INT, a INT"},
		"a: a DECIMAL in Parquet needs":      {"columns": "a ARRAY<DECIMAL>"},
		"the type STRNG is not supported":    {"columns": "a STRNG"},
		"and nothing else":                   {"columns": "a INT); CREATE TABLE u (b INT"},
		"the option time has to name":        {"columns": "a TIMESTAMP, b TIMESTAMP", "partition_by": "day"},
		"week is none of the columns":        {"columns": "a TIMESTAMP", "partition_by": "week"},
		"a column that is not in partition_": {"columns": "a INT", "partition_by": "a"},
		"is no time zone":                    {"columns": "a INT", "zone": "Berlin"},
		`its input has no field "c"`:         {"columns": "c INT"},
	} {
		options["path"] = "out"
		if _, err := new(boltDefinition()).Build(options, []gstorm.Fields{{"a", "b"}}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestATruncatedFileIsReadWhenItIsWhole(t *testing.T) {
	folder, p := t.TempDir(), connectortest.Positions{}
	write(t, folder+"/1", "a")
	write(t, folder+"/2", "b")
	check(t, errors.Join(os.Truncate(folder+"/1", 50), os.WriteFile(folder+"/3", []byte("id,name\n"), 0o666)))
	got, lost := texts(t, p, folder)
	if !slices.Equal(got, []string{"b"}) || len(lost) != 2 || !strings.Contains(lost[0].Error(), "/1, line 1: it ends at byte 50") || !strings.Contains(lost[1].Error(), "it is not Parquet") {
		t.Errorf("the rows are %q, and the losses %v", got, lost)
	}
	connectortest.SpoutFails(t, newSpout(t, map[string]any{"path": folder, "on_error": "fail"}), "truncated or still being written")
	write(t, folder+"/1", "a")
	check(t, os.Remove(folder+"/3"))
	expect(t, p, folder, "a")
}

func TestOffsetsFollowTheirFiles(t *testing.T) {
	folder, p := t.TempDir(), connectortest.Positions{}
	write(t, folder+"/old/day=1/x", "a", "b", "c")
	options := map[string]any{"path": folder, "fields": []string{"value"}}
	readSome(t, p, options, 1)
	check(t, os.Rename(folder+"/old", folder+"/new"))
	expect(t, p, folder, "b", "c")

	check(t, os.Rename(folder+"/new/day=1", folder+"/new/day=2")) // the same bytes are other rows
	readSome(t, p, options, 1)
	write(t, folder+"/new/day=2/x", "d", "e")
	connectortest.SpoutGap(t, func() gstorm.Spout { return newSpout(t, options) }, p, "read up to row 1 of 3, and is another file now", "d")
}

// Damage anywhere gives a loss or rows, and never ends the run. What was written with checksums gives no wrong values.
func TestDamagedFiles(t *testing.T) {
	name, r := filepath.Join(t.TempDir(), "a"), rand.New(rand.NewPCG(1, 1))
	var want []string
	for i := range 50 {
		want = append(want, fmt.Sprint("row ", i%20))
	}
	write(t, name, want...)
	whole, err := os.ReadFile(name)
	check(t, err)
	losses := 0
	for at := range whole {
		damaged := slices.Clone(whole)
		damaged[at] ^= byte(1 + r.IntN(255))
		check(t, os.WriteFile(name, damaged, 0o666))
		rows, lost := readAll(t, nil, map[string]any{"path": name, "fields": []string{"value"}})
		losses += len(lost)
		for i, row := range rows[:min(len(rows), len(want))] {
			if text, is := row[0].(string); is && text != want[i] {
				t.Errorf("damage at byte %d: %s", at, cmp.Diff(want[i], text))
			}
		}
	}
	if losses < len(whole)/4 {
		t.Errorf("only %d of %d changes were noticed", losses, len(whole))
	}
}
