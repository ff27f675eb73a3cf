package disk

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/state"
)

// A linked directory keeps its commit, whatever the original does with the files that they share.
func TestLinksKeepTheirCommit(t *testing.T) {
	root := t.TempDir()
	from := filepath.Join(root, "from")
	s := mustOpen(t, from)
	s.small, s.few = 200, 0 // so that logs grow after a link, and bases replace them
	want := map[string]map[string]string{}
	for i := range uint64(60) {
		mustCommit(t, s, i+1, put(fmt.Sprintf("[%d]", i%7), fmt.Sprint(i)))
		name := fmt.Sprint("link", i)
		if err := Link(from, filepath.Join(root, name), name, i+1); err != nil {
			t.Fatal(err)
		}
		want[name] = items(t, from)
	}
	mustClose(t, s)
	if err := Link(from, filepath.Join(root, "late"), "late", 1); err == nil || !strings.Contains(err.Error(), "no longer has checkpoint 1") {
		t.Errorf("a link to a commit that a base has replaced: %v", err)
	}
	if err := Remove(from); err != nil {
		t.Fatal(err)
	}
	for name, values := range want {
		dir := filepath.Join(root, name)
		linked, err := Open(dir, name)
		if err != nil {
			t.Fatal(err)
		}
		if linked.Commit(100, []state.Change{put("[0]", "0")}) == nil {
			t.Errorf("%s takes a commit", name)
		}
		mustClose(t, linked)
		if got := items(t, dir); !maps.Equal(got, values) {
			t.Errorf("%s has %v, want %v", name, got, values)
		}
	}
}

// The end of a log may be a commit that a crash has cut, but not if it is the commit of a link.
func TestADamagedLinkIsNoEarlierCommit(t *testing.T) {
	from, to := t.TempDir(), filepath.Join(t.TempDir(), "link")
	s := mustOpen(t, from)
	mustCommit(t, s, 1, put("[1]", "1"))
	mustCommit(t, s, 2, put("[1]", "2"))
	_, size := s.Stored()
	mustClose(t, s)
	if err := Link(from, to, "link", 2); err != nil {
		t.Fatal(err)
	}
	if err := os.Truncate(filepath.Join(to, "0.log"), int64(size)-1); err != nil {
		t.Fatal(err)
	}
	if _, _, err := Read(to, func(*state.Change) error { return nil }); err == nil || !strings.Contains(err.Error(), "checkpoint 2 is missing") {
		t.Errorf("the error is %v", err)
	}
}
