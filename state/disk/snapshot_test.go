package disk

import (
	"maps"
	"path/filepath"
	"testing"

	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/state"
)

// A snapshot has the commit of its link, also if that is in the log and later ones follow. Its sections outlast its directory, and the original is unharmed.
func TestASnapshotIsReadInPlace(t *testing.T) {
	dir, _ := sortedDirectory(t, threeCommits()...)
	original := mustOpen(t, dir)
	original.SortFor(true)
	mustCommit(t, original, 4, ofQuery(1, 6, "bob", ""), ofQuery(1, 8, "dan", "40"))
	want := items(t, dir)
	mustCommit(t, original, 5, ofQuery(1, 8, "dan", "400"))
	linked := filepath.Join(t.TempDir(), "snapshot")
	if err := Link(dir, linked, original.files.topology, 4); err != nil {
		t.Fatal(err)
	}
	snapshot, err := OpenSnapshot(linked, original.files.topology)
	if err != nil {
		t.Fatal(err)
	}
	sortAlways(snapshot.store)
	got, readers := map[string]string{}, map[*spill.Section]spill.Reader{}
	add := func(c *state.Change) error {
		got[c.Key] = string(c.Value)
		return nil
	}
	number, err := snapshot.LoadSections(InPlace{Selects: (*spill.Section).IsOfQuery, Section: func(s *spill.Section) { readers[s] = s.NewReader() }}, add)
	if err != nil || number != 4 || len(readers) != 1 {
		t.Fatalf("commit %d with %d sections: %v", number, len(readers), err)
	}
	if err := snapshot.Remove(); err != nil || Has(linked) {
		t.Errorf("the directory is not removed: %v", err)
	}
	for section, reader := range readers {
		if err := readSection(section, reader, add); err != nil {
			t.Error(err)
		}
		reader.Release()
	}
	if !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}

	mustClose(t, original)
	original = mustOpen(t, dir)
	if last, before := original.Last(); last != 5 || before != 4 {
		t.Errorf("the original has commit %d after %d", last, before)
	}
	mustClose(t, original)
}
