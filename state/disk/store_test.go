package disk

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/state"
)

func mustOpen(t *testing.T, dir string) *Store {
	t.Helper()
	s, err := Open(dir, "carts")
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func mustCommit(t *testing.T, s *Store, number uint64, changes ...state.Change) {
	t.Helper()
	if err := s.Commit(number, changes); err != nil {
		t.Fatal(err)
	}
}

func mustClose(t *testing.T, s *Store) {
	t.Helper()
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}

func put(key, value string) state.Change {
	return state.Change{Component: "cart", State: "items", Key: key, Value: json.RawMessage(value), Written: 1700000000000}
}

// items returns the values of a folder by their keys.
func items(t *testing.T, dir string) map[string]string {
	t.Helper()
	all := map[string]string{}
	if _, _, err := Read(dir, func(c *state.Change) error {
		all[c.Key] = string(c.Value)
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	return all
}

func TestCommitsAreThereInTheNextRun(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "new", "folder")
	s := mustOpen(t, dir)
	if number, err := s.Load(func(*state.Change) error { return errors.New("a value") }); number != 0 || err != nil {
		t.Errorf("a new folder: commit %d, %v", number, err)
	}
	mustCommit(t, s, 1, put(`["u1"]`, `[]`), put(`["u2"]`, `["a"]`))
	mustCommit(t, s, 2, put(`["u1"]`, `["b"]`), state.Change{Component: "cart", State: "items", Key: `["u2"]`})
	if got := items(t, dir); !maps.Equal(got, map[string]string{`["u1"]`: `["b"]`}) {
		t.Errorf("read during the run: %v", got)
	}
	mustClose(t, s)
	s = mustOpen(t, dir)
	var got []state.Change
	number, err := s.Load(func(c *state.Change) error {
		got = append(got, *c)
		return nil
	})
	if want := put(`["u1"]`, `["b"]`); number != 2 || err != nil || len(got) != 1 || fmt.Sprint(got[0]) != fmt.Sprint(want) {
		t.Errorf("commit %d, %v, %v", number, got, err)
	}
	if err := s.Commit(2, nil); err == nil {
		t.Error("commit 2 was done twice")
	}
	mustClose(t, s)
}

// TestTheFolderStaysSmall: old values make place while the topology runs.
func TestTheFolderStaysSmall(t *testing.T) {
	dir := t.TempDir()
	s := mustOpen(t, dir)
	value := `"` + strings.Repeat("x", 100_000) + `"`
	for i := range 100 {
		mustCommit(t, s, uint64(i+1), put(fmt.Sprintf("[%d]", i%5), value))
	}
	mustClose(t, s)
	size := int64(0)
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range entries {
		info, err := entry.Info()
		if err != nil {
			t.Fatal(err)
		}
		size += info.Size()
	}
	if size > 5_000_000 || len(items(t, dir)) != 5 {
		t.Errorf("%d bytes for %d values of 100,000 bytes", size, len(items(t, dir)))
	}
}

func TestFoldersThatCannotBeUsed(t *testing.T) {
	used := t.TempDir()
	s := mustOpen(t, used)
	mustCommit(t, s, 1, put(`["u1"]`, `[1]`))
	if !IsInUse(used) || IsInUse(t.TempDir()) {
		t.Error("IsInUse does not tell the open directory from another")
	}
	if _, err := Open(used, "carts"); !errors.As(err, new(*InUseError)) {
		t.Errorf("a folder in use: %v", err)
	}
	mustClose(t, s)
	if _, err := Open(used, "prices"); !errors.As(err, new(*TopologyError)) || !strings.Contains(err.Error(), `"carts", not of "prices"`) {
		t.Errorf("a folder of another topology: %v", err)
	}
	file := filepath.Join(used, "0.log")
	if _, err := Open(filepath.Join(file, "below"), "carts"); err == nil {
		t.Error("a folder below a file was opened")
	}
	write := func(text string) {
		t.Helper()
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for text, want := range map[string]string{
		"gstorm-state 4 1.4.0\nanything": "0.log has format 4, but this gstorm reads formats 1 to 3: gstorm 1.4.0 is needed",
		"gstorm-state 4\n":               "a newer gstorm is needed",
		"2026-01-01 started\n":           "0.log is damaged: it is not a file with gstorm's state",
		"":                               "0.log is damaged: it is not a file with gstorm's state",
	} {
		write(text)
		if _, err := Open(used, "carts"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
}

// TestDamagedFiles changes every byte of a log with three commits. The last one is no exception.
func TestDamagedFiles(t *testing.T) {
	dir := t.TempDir()
	s := mustOpen(t, dir)
	file := filepath.Join(dir, "0.log")
	var ends []int64
	for i := range 3 {
		mustCommit(t, s, uint64(i+1), put(fmt.Sprintf("[%d]", i), `"value"`))
		ends = append(ends, s.files.logs[0].size)
	}
	begin := s.files.logs[0].begin
	mustClose(t, s)
	whole, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	for at := begin; at < ends[2]; at++ {
		text := append([]byte(nil), whole...)
		text[at] ^= 1 << (at % 8)
		if err := os.WriteFile(file, text, 0o600); err != nil {
			t.Fatal(err)
		}
		var damage *DamagedError
		_, _, err := Read(dir, func(*state.Change) error { return nil })
		if !errors.As(err, &damage) || damage.File != file || damage.At > at || at-damage.At > ends[2]-ends[1] {
			t.Errorf("byte %d: %v", at, err)
		}
	}
}

// TestFormat1 opens files that gstorm has written when format 1 was new. Do not change them: later versions must read them, too.
func TestFormat1(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("testdata/format1")); err != nil {
		t.Fatal(err)
	}
	want := map[string]string{`["u1"]`: `["a","b"]`, `["é",2]`: `{"n":1}`, `a.txt`: `1024`}
	if got := items(t, dir); !maps.Equal(got, want) {
		t.Errorf("format 1: %v, want %v", got, want)
	}
	s := mustOpen(t, dir)
	mustCommit(t, s, 4, put(`["u4"]`, `4`))
	mustClose(t, s)
	if got := items(t, dir); len(got) != 4 {
		t.Errorf("after another commit: %v", got)
	}
}

func TestImport(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "new")
	one := put(`["u1"]`, `1`)
	err := Import(dir, func(add func(*state.Change) error) error { return errors.Join(add(&one), add(&one)) })
	if err == nil {
		t.Error("the same value was imported twice")
	}
	if _, _, err := Read(dir, func(*state.Change) error { return nil }); err == nil {
		t.Error("a failed import has left state")
	}
	for _, done := range []bool{false, true} {
		if err := Import(dir, func(add func(*state.Change) error) error { return add(&one) }); (err != nil) != done {
			t.Errorf("import after an import %v: %v", done, err)
		}
	}
	s := mustOpen(t, dir)
	mustClose(t, s)
	if got := items(t, dir); got[`["u1"]`] != "1" {
		t.Errorf("after an import: %v", got)
	}
}

// FuzzRead opens folders whose log has any bytes behind its first lines.
func FuzzRead(f *testing.F) {
	var e encoder
	records := []byte{}
	for number := range uint64(3) {
		e.begin()
		change := put(fmt.Sprintf("[%d]", number), `"value"`)
		e.Add(&change)
		change.Value = nil
		e.Add(&change)
		records = append(records, e.end(number+1)...)
	}
	f.Add(records, false)
	f.Add(records[:len(records)-7], false)
	f.Add(records[headSize:60], true)
	f.Add([]byte{}, true)
	f.Fuzz(func(t *testing.T, text []byte, sum bool) {
		if sum { // the content of a valid record
			e := encoder{state.Packer{Text: append(make([]byte, headSize), text...)}}
			text = e.end(1)
		}
		m := newMachine(nil)
		m.steps, m.room = 1<<30, 1<<30
		m.files["0.log"] = &memory{on: m, data: append(header{1, "t"}.text(), text...)}
		s, err := open(m, "t")
		if err != nil {
			if !errors.As(err, new(*DamagedError)) {
				t.Fatalf("Open: %v", err)
			}
			return
		}
		number, err := s.Load(func(*state.Change) error { return nil })
		if err != nil {
			t.Fatalf("Load after Open: %v", err)
		}
		change := put(`["new"]`, `1`)
		if err := s.Commit(number+1, []state.Change{change}); err != nil && number < 1<<64-1 {
			t.Fatalf("Commit: %v", err)
		}
	})
}

// BenchmarkStore measures a state of a million keys: a commit with a tenth of them, and what it takes to load it.
func BenchmarkStore(b *testing.B) {
	const keys = 1_000_000
	dir := b.TempDir()
	err := Import(dir, func(add func(*state.Change) error) error {
		for i := range keys {
			c := put(fmt.Sprintf(`["user-%07d"]`, i), `4711`)
			if err := add(&c); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		b.Fatal(err)
	}
	s, err := Open(dir, "carts")
	if err != nil {
		b.Fatal(err)
	}
	changes := make([]state.Change, keys/10)
	for i := range changes {
		changes[i] = put(fmt.Sprintf(`["user-%07d"]`, i*10), `4712`)
	}
	number := uint64(1)
	b.Run("commit", func(b *testing.B) {
		for b.Loop() {
			number++
			if err := s.Commit(number, changes); err != nil {
				b.Fatal(err)
			}
		}
	})
	b.Run("load", func(b *testing.B) {
		for b.Loop() {
			if _, err := s.Load(func(*state.Change) error { return nil }); err != nil {
				b.Fatal(err)
			}
		}
	})
	if err := s.Close(); err != nil {
		b.Fatal(err)
	}
}

// Earlier versions read a directory and its copies until it has values that they would lose. From then on its format is 2.
func TestTheFormatRisesWithTheValues(t *testing.T) {
	dir := t.TempDir()
	s, err := Open(dir, "t")
	if err != nil {
		t.Fatal(err)
	}
	s.small, s.few = 0, 0 // each commit makes a base
	for i, step := range []struct{ state, want string }{{"total", "1"}, {state.Carried, "2"}, {"total", "2"}, {"total", "2"}} {
		change := state.Change{Component: "c", State: step.state, Key: "[0]", Value: []byte(strings.Repeat("1", 1000<<i))}
		if err := s.CommitPacked(uint64(i+1), state.Pack([]state.Change{change})); err != nil {
			t.Fatal(err)
		}
		s.finish(true)
		var copied strings.Builder
		if _, err := Copy(dir, nil, &copied); err != nil || !strings.HasPrefix(copied.String(), "gstorm-state "+step.want+"\n") {
			t.Fatalf("after commit %d a copy begins with %.20q: %v", i+1, copied.String(), err)
		}
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	values := 0
	if _, _, err := Read(dir, func(*state.Change) error { values++; return nil }); err != nil || values != 2 {
		t.Errorf("%d values: %v", values, err)
	}
}

// A busy sink replaces megabytes with each commit. They are not compacted each time, and do not pile up either.
func TestLargeCommitsAreCompactedTogether(t *testing.T) {
	s, err := Open(t.TempDir(), "t")
	if err != nil {
		t.Fatal(err)
	}
	value, bases := []byte(strings.Repeat("1", smallLog+1)), 0
	s.start = func(job func()) { bases++; job() }
	for number := range uint64(3*fewCommits + 1) {
		if err := s.Commit(number+1, []state.Change{{Component: "sink", State: state.Outbox, Key: `["a"]`, Value: value}}); err != nil {
			t.Fatal(err)
		}
	}
	s.finish(true)
	if _, size := s.Stored(); bases != 3 || size > 3*smallLog {
		t.Errorf("%d bases were made, and the files have %d bytes", bases, size)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
}
