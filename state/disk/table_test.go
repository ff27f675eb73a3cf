package disk

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/value/base64text"
	"github.com/gstorm/gstorm/internal/value/entrykey"
	"github.com/gstorm/gstorm/state"
)

// ofQuery returns the change of an entry in a query's table; an empty row deletes it.
func ofQuery(table int, hash uint16, name, row string) state.Change {
	key := entrykey.Key{Hash: hash, Format: entrykey.Usual, Table: table, Name: []byte(name)}
	c := state.Change{Component: "query", Key: string(key.Append(nil)), Written: 1700000000000}
	if row != "" {
		c.Value = base64text.Append(nil, []byte(row))
	}
	return c
}

// randomOfQuery returns a change among few keys, some of which differ only in their hashes or after their first 16 bytes.
func randomOfQuery(random *rand.Rand) state.Change {
	name := []string{"", "a", "a\x00", strings.Repeat("k", 16), strings.Repeat("k", 17), "\xff"}[random.IntN(6)]
	row := ""
	if random.IntN(4) > 0 {
		row = fmt.Sprint(random.IntN(1000))
	}
	return ofQuery(127+random.IntN(2), []uint16{0, 7, 65535}[random.IntN(3)], "x"+name, row)
}

// sortAlways has a store make tables of any state, and read all sections in place.
func sortAlways(s *Store) { s.large, s.smallSection, s.leastMemory = 0, 0, 64<<10 }

// loadSections calls f with all values as LoadSections and its sections give them, except for those whose name is that of the first in their
// section. A query has no two such entries, so it returns the names of these in place of their values.
func loadSections(s *Store, f func(*state.Change) error) (number uint64, firsts map[string]bool, err error) {
	var sections []*spill.Section
	var readers []spill.Reader
	var last entrykey.Key
	firsts = map[string]bool{}
	note := func(section *spill.Section) {
		sections, readers = append(sections, section), append(readers, section.NewReader())
		firsts[fmt.Sprint(last.Table, last.Name)] = true
	}
	number, err = s.LoadSections(InPlace{Selects: (*spill.Section).IsOfQuery, Section: note}, func(c *state.Change) error {
		last.Parse([]byte(c.Key))
		return f(c)
	})
	for i, section := range sections {
		err = errors.Join(err, readSection(section, readers[i], f))
		readers[i].Release()
	}
	return number, firsts, err
}

// readSection calls f with the entries of a section, and checks that their numbers differ and that Get finds them.
func readSection(section *spill.Section, r spill.Reader, f func(*state.Change) error) (err error) {
	rows, numbers := map[string][]string{"unknown": nil, "xa": nil, "x\xff": nil}, map[int]bool{}
	failed := r.Scan("", func(e *spill.Entry) bool {
		if numbers[e.Number] || e.Number >= section.Numbers || len(numbers) >= section.Most {
			err = fmt.Errorf("%q has the number %d in %+v", e.Key, e.Number, section)
		}
		numbers[e.Number], rows[string(e.Key)] = true, append(rows[string(e.Key)], string(e.Row))
		err = errors.Join(err, f(new(ofQuery(section.Table, e.Hash, string(e.Key), string(e.Row)))))
		return err == nil
	})
	for key, want := range rows {
		got := ""
		err = errors.Join(err, r.Get(key, func(e *spill.Entry) { got = string(e.Row) }))
		if isRight := slices.Contains(want, got) || got == "" && want == nil; !isRight && failed == nil && err == nil {
			err = fmt.Errorf("Get finds %q for %q, and Scan %q", got, key, want)
		}
	}
	return errors.Join(failed, err)
}

// checkSections compares what a start reads in place with some values.
func checkSections(t *testing.T, s *Store, values map[string]string) {
	t.Helper()
	found := map[string]string{}
	_, firsts, err := loadSections(s, func(c *state.Change) error {
		found[name(c)] = string(c.Value)
		return nil
	})
	if errors.Is(err, errCrash) {
		return
	}
	want := maps.Clone(values)
	maps.DeleteFunc(want, func(name, _ string) bool {
		var key entrykey.Key
		_, isFound := found[name]
		return !isFound && key.Parse([]byte(strings.TrimPrefix(name, "query  "))) && firsts[fmt.Sprint(key.Table, key.Name)]
	})
	if err != nil || !maps.Equal(found, want) {
		t.Errorf("in place: %v, want %v: %v", found, want, err)
	}
}

// sortedDirectory returns a directory with a table for each list of changes, and its values by their keys.
func sortedDirectory(t *testing.T, commits ...[]state.Change) (dir string, values map[string]string) {
	t.Helper()
	dir = t.TempDir()
	for i, changes := range commits {
		s := mustOpen(t, dir)
		sortAlways(s)
		if _, _, err := loadSections(s, func(*state.Change) error { return nil }); err != nil {
			t.Fatal(err)
		}
		mustCommit(t, s, uint64(i+1), changes...)
		mustClose(t, s)
	}
	return dir, items(t, dir)
}

func threeCommits() [][]state.Change {
	return [][]state.Change{
		{put(`["u1"]`, `["a"]`), ofQuery(1, 5, "ann", "1"), ofQuery(1, 6, "bob", "2"), ofQuery(1, 7, "cem", "3"), ofQuery(1, 8, "dan", "4")},
		{ofQuery(1, 6, "bob", "20"), ofQuery(1, 7, "cem", "")},
		{put(`["u2"]`, `2`), ofQuery(1, 9, "eve", "5")},
	}
}

// Whichever byte of a table is damaged, a read fails and names a file, or it has the right values. Verify misses no damage that a read finds.
func TestADamagedTableGivesNoWrongValue(t *testing.T) {
	dir, want := sortedDirectory(t, threeCommits()...)
	file := filepath.Join(dir, "1-2.table")
	whole, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	for at := len("gstorm-state 3\n"); at < len(whole); at++ {
		text := bytes.Clone(whole)
		text[at] ^= 1 << (at % 8)
		if err := os.WriteFile(file, text, 0o600); err != nil {
			t.Fatal(err)
		}
		got := map[string]string{}
		s, err := Open(dir, "carts")
		if err == nil {
			sortAlways(s)
			_, _, err = loadSections(s, func(c *state.Change) error { got[c.Key] = string(c.Value); return nil })
			mustClose(t, s)
		}
		if isRight := err == nil && maps.Equal(got, want); !isRight && !errors.As(err, new(*DamagedError)) {
			t.Errorf("byte %d: %v, %v", at, got, err)
		}
		if _, found := Verify(dir); err != nil && !errors.As(found, new(*DamagedError)) {
			t.Errorf("byte %d: a read returns %v, and Verify %v", at, err, found)
		}
	}
}

func TestTheCommitsBeforeALostTableAreIntact(t *testing.T) {
	dir, _ := sortedDirectory(t, threeCommits()...)
	if err := os.Remove(filepath.Join(dir, "1-2.table")); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(dir, "carts"); !errors.As(err, new(*DamagedError)) || !strings.Contains(err.Error(), "2-3.table") {
		t.Fatalf("Open returns %v", err)
	}
	found, _, err := Salvage(dir, func(*state.Change) bool { return true })
	if got := items(t, dir); err != nil || found != (Intact{Last: 1, Stored: 3}) || len(got) != 5 {
		t.Errorf("%+v has %v: %v", found, got, err)
	}
}

func TestDamageIsFoundInTheBackground(t *testing.T) {
	dir, _ := sortedDirectory(t, threeCommits()...)
	s := mustOpen(t, dir)
	damaged := s.files.tables[0]
	if _, err := damaged.WriteAt([]byte("?"), damaged.begin+10); err != nil {
		t.Fatal(err)
	}
	s.start = func(job func()) { job() }
	mustCommit(t, s, fewestUnverified-1, put("[1]", "1"))
	before := s.Fault()
	mustCommit(t, s, fewestUnverified, put("[1]", "2"))
	if err := s.Close(); before != nil || !errors.As(err, new(*DamagedError)) {
		t.Errorf("the fault is %v, and then %v", before, err)
	}
}

// Savepoints and replicas get all values of a sorted directory, and a copy has a format that earlier versions read.
func TestASortedDirectoryIsLinkedAndCopied(t *testing.T) {
	dir, want := sortedDirectory(t, threeCommits()...)
	linked, received := filepath.Join(t.TempDir(), "link"), filepath.Join(t.TempDir(), "replica")
	var copied bytes.Buffer
	_, err := Copy(dir, nil, &copied)
	if !strings.HasPrefix(copied.String(), "gstorm-state 2\n") {
		t.Errorf("a copy begins with %.20q", copied.String())
	}
	_, failed := Receive(received, &copied)
	if err := errors.Join(err, failed, Link(dir, linked, "link", 3), Remove(dir)); err != nil {
		t.Fatal(err)
	}
	if !Has(linked) || !maps.Equal(items(t, linked), want) || !maps.Equal(items(t, received), want) {
		t.Errorf("the link has %v, and the replica %v", items(t, linked), items(t, received))
	}
}

// The sections of a start stay as they were while later commits are merged into their tables. The tables stay few, and the estimate is near.
func TestSectionsOutlastMerges(t *testing.T) {
	const keys = 40_000
	entries := func(from, to int, row string) (changes []state.Change) {
		for i := from; i < to; i++ {
			changes = append(changes, ofQuery(1, uint16(i), fmt.Sprintf("%06d", i), row))
		}
		return changes
	}
	dir, _ := sortedDirectory(t, entries(0, keys, "a"), entries(0, keys/2, "b"), entries(keys/2, keys, ""))
	s := mustOpen(t, dir)
	sortAlways(s)
	s.sortedLog, s.start = 1, func(job func()) { job() }
	var section *spill.Section
	var reader spill.Reader
	note := func(s *spill.Section) { section, reader = s, s.NewReader() }
	if _, err := s.LoadSections(InPlace{Selects: (*spill.Section).IsOfQuery, Section: note}, func(*state.Change) error { return nil }); err != nil {
		t.Fatal(err)
	}
	for i := range 60 {
		mustCommit(t, s, uint64(4+i), entries(0, keys/10, "c")...)
	}
	rows := map[string]int{}
	err := reader.Scan("", func(e *spill.Entry) bool { rows[string(e.Row)]++; return true })
	if err != nil || !maps.Equal(rows, map[string]int{"b": keys/2 - 1}) || section.Entries < keys*4/10 || section.Entries > keys*6/10 {
		t.Errorf("the section has %v, and an estimate of %d: %v", rows, section.Entries, err)
	}
	mustClose(t, s)
	if tables, _ := filepath.Glob(filepath.Join(dir, "*"+tableSuffix)); len(tables) > fewestMergedAtClose || slices.Contains(tables, filepath.Join(dir, "0-1.table")) {
		t.Errorf("the tables are %v", tables)
	}
}

func TestADeclaredStateIsASectionWithItsTexts(t *testing.T) {
	dir, _ := sortedDirectory(t, threeCommits()...)
	s := mustOpen(t, dir)
	sortAlways(s)
	var reader spill.Reader
	var loaded, unread []string
	o := InPlace{Selects: func(s *spill.Section) bool { return s.State == "items" }, Section: func(s *spill.Section) { reader = s.NewReader() }}
	_, err := s.LoadSections(o, func(c *state.Change) error { loaded = append(loaded, c.Key); return nil })
	if err == nil {
		err = reader.Get(`["u2"]`, func(e *spill.Entry) { unread = append(unread, string(e.Row), fmt.Sprint(e.Written)) })
	}
	if mustClose(t, s); err != nil || len(loaded) != 5 || !slices.Equal(unread, []string{"2", "1700000000000"}) {
		t.Errorf("it loads %v, and reads %v: %v", loaded, unread, err)
	}
}

// A directory of an earlier format keeps it until the first commit, so that a version which does not start can be rolled back.
func TestEarlierFormatsAreSortedAfterACommit(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("testdata/format1")); err != nil {
		t.Fatal(err)
	}
	want := items(t, dir)
	for _, commits := range []bool{false, true} {
		s := mustOpen(t, dir)
		sortAlways(s)
		if _, _, err := loadSections(s, func(*state.Change) error { return nil }); err != nil {
			t.Fatal(err)
		}
		if commits {
			mustCommit(t, s, 4, put(`["u4"]`, `4`))
			want[`["u4"]`] = "4"
		}
		mustClose(t, s)
		log, _ := os.ReadFile(filepath.Join(dir, "4.log"))
		tables, _ := filepath.Glob(filepath.Join(dir, "*"+tableSuffix))
		if isSorted := bytes.HasPrefix(log, []byte("gstorm-state 3\n")); isSorted != commits || (tables != nil) != commits || !maps.Equal(items(t, dir), want) {
			t.Errorf("with a commit %v: %v have %v", commits, tables, items(t, dir))
		}
	}
}

// TestFormat3 opens files that gstorm has written of threeCommits when format 3 was new. Do not change them: later versions must read them, too.
func TestFormat3(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("testdata/format3")); err != nil {
		t.Fatal(err)
	}
	want := map[string]string{}
	for _, c := range slices.Concat(threeCommits()...) {
		if want[name(&c)] = string(c.Value); c.Value == nil {
			delete(want, name(&c))
		}
	}
	s := mustOpen(t, dir)
	sortAlways(s)
	checkSections(t, s, want)
	mustClose(t, s)
}

// The keys of a user's Keeper may look like those of a query, and its values need not.
func TestAnyValueComesBackFromATable(t *testing.T) {
	var changes []state.Change
	for i, value := range []string{`"YQ=="`, `"YR=="`, `"Y Q=="`, `"\u0059Q=="`, `""`, `"`, `[1]`, `0`} {
		changes = append(changes, state.Change{Component: "own", Key: fmt.Sprintf(`[%d,2,1,"YQ=="]`, i), Value: json.RawMessage(value), Written: int64(i - 3)})
	}
	dir, _ := sortedDirectory(t, changes)
	var got []state.Change
	_, _, err := Read(dir, func(c *state.Change) error { got = append(got, *c); return nil })
	if slices.Reverse(got); err != nil || fmt.Sprint(got) != fmt.Sprint(changes) {
		t.Errorf("got %v: %v", got, err)
	}
}

// A bolt looks up canonical keys, so it would miss one that a released version has spelled in another way, or rounded.
func TestASectionTellsOfOldSpellings(t *testing.T) {
	for key, isOld := range map[string]bool{
		`["a\"b"]`: false, `["fe80::1e",1234]`: false, `["12345678901234567890"]`: false,
		`["\u003c"]`: true, `[1e+21]`: true, `["a",18446744073709552000]`: true,
	} {
		count := func(key string) state.Change { return state.Change{Component: "count", Key: key, Value: []byte("1")} }
		dir, _ := sortedDirectory(t, []state.Change{count(key)}, []state.Change{count(`[""]`), count(`["z"]`)})
		s := mustOpen(t, dir)
		sortAlways(s)
		var told []bool
		selects := func(section *spill.Section) bool { told = append(told, section.HasOldSpellings); return false }
		_, err := s.LoadSections(InPlace{Selects: selects}, func(*state.Change) error { return nil })
		if mustClose(t, s); err != nil || !slices.Equal(told, []bool{isOld}) {
			t.Errorf("with the key %s, HasOldSpellings is %v: %v", key, told, err)
		}
	}
}

func TestManyDeletesShrinkTheTables(t *testing.T) {
	var added, deleted []state.Change
	for i := range 20_000 {
		name := fmt.Sprintf("%06d", i)
		added, deleted = append(added, ofQuery(1, 0, name, "row")), append(deleted, ofQuery(1, 0, name, ""))
	}
	dir, values := sortedDirectory(t, added, deleted[1:])
	tables, _ := filepath.Glob(filepath.Join(dir, "*"+tableSuffix))
	if info, err := os.Stat(tables[0]); err != nil || len(tables) != 1 || info.Size() > 4<<10 || len(values) != 1 {
		t.Errorf("%d values are in the tables %v: %v", len(values), tables, err)
	}
}

// Pebble would search a large block for a flipped bit for many minutes.
func TestDamageInALargeValueIsFound(t *testing.T) {
	dir, _ := sortedDirectory(t, []state.Change{put(`["u1"]`, strings.Repeat("7", 8<<20))})
	if _, err := Verify(dir); err != nil {
		t.Fatal(err)
	}
	file, err := os.OpenFile(filepath.Join(dir, "0-1.table"), os.O_WRONLY, 0)
	if err == nil {
		_, err = file.WriteAt(make([]byte, 64), 4<<20)
	}
	if err := errors.Join(err, file.Close()); err != nil {
		t.Fatal(err)
	}
	if _, err := Verify(dir); !errors.As(err, new(*DamagedError)) {
		t.Errorf("the error is %v", err)
	}
}
