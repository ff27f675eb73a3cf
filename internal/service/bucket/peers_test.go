package bucket

import (
	"maps"
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"
)

// TestResyncAfterALostAnswer: a topology that restarts in the same run must not give the number of a checkpoint that counts to other changes.
func TestResyncAfterALostAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var loses atomic.Bool
		objects := newMemory()
		r := mustStart(t, &faulty{objects, func(do func() error) error {
			if err := do(); err != nil || !loses.Load() {
				return err
			}
			return errNetwork
		}})
		r.must(r.put("a", "1"))
		loses.Store(true)
		if r.put("b", "2") == nil || r.Resync(r.store) == nil {
			t.Fatal("a write without an answer has not failed")
		}
		loses.Store(false)
		r.must(r.Resync(r.store))
		r.must(r.put("c", "3"))
		copied := filepath.Join(t.TempDir(), "copy")
		r.must(Download(t.Context(), objects, copied))
		want := map[string]string{"a": "1", "b": "2", "c": "3"}
		if stored, own := valuesIn(t, copied), valuesIn(t, r.options.Dir); !maps.Equal(stored, want) || !maps.Equal(own, want) {
			t.Errorf("the bucket has %v, and the directory %v", stored, own)
		}
	})
}
