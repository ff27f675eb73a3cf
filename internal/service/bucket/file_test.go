package bucket

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
)

func TestAFileIsChangedOnlyWhileNoRunIsAlive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		objects, seen := newMemory(), ""
		add := func(suffix string) error {
			return WithFile(t.Context(), objects, "job", "letters", func(path string) error {
				text, err := os.ReadFile(path)
				seen = string(text)
				return errors.Join(err, os.WriteFile(path, []byte(seen+suffix), 0o600))
			})
		}
		r := mustStart(t, objects)
		r.must(os.WriteFile(filepath.Join(r.options.Dir, "letters"), []byte("a"), 0o600))
		r.must(r.put("k", "1"))
		if err := add(""); err != nil || seen != "a" {
			t.Errorf("beside a run, the file is %q: %v", seen, err)
		}
		if err := add("x"); !errors.Is(err, ErrInUse) {
			t.Errorf("a change beside a run: %v", err)
		}
		r.must(r.put("k", "2"))
		r.must(r.Close())
		r.must(add("b"))

		killed := mustStart(t, objects)
		killed.cancel()
		r.must(add("c"))
		if err := killed.put("k", "3"); err == nil {
			t.Error("a silent run has stored a checkpoint after the change")
		}

		next := mustStart(t, objects)
		text, _ := os.ReadFile(filepath.Join(next.options.Dir, "letters"))
		if values := valuesIn(t, next.options.Dir); string(text) != "abc" || !maps.Equal(values, map[string]string{"k": "2"}) {
			t.Errorf("the next run has the file %q and the values %v", text, values)
		}
	})
}
