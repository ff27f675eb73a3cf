package bucket

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/state"
	"github.com/gstorm/gstorm/state/disk"
)

// commitSorted gives the directory a checkpoint, and makes a table of it. A large value that is deleted at once makes the state worth a first one.
func (r *running) commitSorted(number uint64, changes []state.Change) {
	if !r.store.HasTables() {
		large := state.Change{Component: "c", Key: "large", Value: json.RawMessage(strings.Repeat("1", 4<<20))}
		changes = slices.Concat(changes, []state.Change{large, {Component: "c", Key: "large"}})
	}
	inPlace := disk.InPlace{Selects: func(*spill.Section) bool { return false }}
	if _, err := r.store.LoadSections(inPlace, func(*state.Change) error { return nil }); err != nil {
		r.t.Error(err)
	}
	if err := r.store.Commit(number, changes); err != nil {
		r.t.Error(err)
	}
	r.store.SortLast()
}

// metered notes which tables are uploaded and downloaded.
type metered struct {
	*memory
	uploaded, downloaded int
}

func (m *metered) Put(ctx context.Context, key string, content io.Reader, size int64, match string) (string, error) {
	if strings.HasSuffix(key, ".table") || strings.HasSuffix(key, ".base") {
		m.uploaded++
	}
	return m.memory.Put(ctx, key, content, size, match)
}

func (m *metered) Get(ctx context.Context, key string) (io.ReadCloser, string, error) {
	if key != headKey && strings.HasPrefix(key, dataDir) {
		m.downloaded++
	}
	return m.memory.Get(ctx, key)
}

// scheduledRun stores one more value as a short run does, and returns the values that it has found.
func scheduledRun(t *testing.T, objects Objects, cache Cache, key string) map[string]string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "state")
	m, err := Acquire(t.Context(), objects, Options{Topology: "job", Host: "host", Dir: dir, Cache: cache, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	store, err := m.TakeStore()
	if err != nil {
		t.Fatal(err)
	}
	r, found := &running{m, t, store}, valuesIn(t, dir)
	last, _ := store.Last()
	changes := []state.Change{{Component: "c", Key: key, Value: json.RawMessage(strings.Repeat("7", 10_000))}}
	r.must(r.Commit(last+1, state.Pieces(changes)))
	r.commitSorted(last+1, changes)
	r.must(r.Close())
	r.must(store.Close())
	return found
}

func TestEachTableIsUploadedOnceAndDownloadedOnceOnEachMachine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		objects, cache := &metered{memory: newMemory()}, OpenCache(t.TempDir(), "s3://b/p")
		const runs = 20 // enough for merges
		for i := range runs {
			if found := scheduledRun(t, objects, cache, fmt.Sprint(i)); len(found) != i {
				t.Fatalf("run %d has found the keys %q", i, slices.Sorted(maps.Keys(found)))
			}
		}
		h, _, err := readHead(t.Context(), objects)
		if err != nil {
			t.Fatal(err)
		}
		if objects.uploaded != runs || objects.downloaded != 0 || len(h.Logs) > 0 {
			t.Errorf("%d runs have uploaded %d tables, downloaded %d objects and left %d logs", runs, objects.uploaded, objects.downloaded, len(h.Logs))
		}
		cached, _ := filepath.Glob(filepath.Join(string(cache), "*"))
		if keys, _ := objects.List(t.Context(), dataDir); len(cached) != len(h.Tables) || len(keys) > len(h.Tables)+1 {
			t.Errorf("head has %d tables, the cache %q, and the bucket %q", len(h.Tables), cached, keys)
		}

		if err := os.Truncate(cached[0], 100); err != nil {
			t.Fatal(err)
		}
		if found := scheduledRun(t, objects, cache, "after damage"); len(found) != runs || objects.downloaded != 1 {
			t.Errorf("with a damaged table in the cache, a run has found %d keys and downloaded %d objects", len(found), objects.downloaded)
		}
		if found := scheduledRun(t, objects, "", "elsewhere"); len(found) != runs+1 {
			t.Errorf("a run on another machine has found %d keys", len(found))
		}
	})
}

func TestOnlyAHeadWithTablesNeedsANewVersion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		objects := newMemory()
		r := mustStart(t, objects)
		r.must(r.put("first", "1"))
		r.must(r.rebase())
		r.must(r.put("padding", strings.Repeat("1", 4<<20)))
		r.must(r.Close())
		refused := mustStart(t, objects) // it stores no checkpoint
		_, err := refused.store.LoadSections(disk.InPlace{}, func(*state.Change) error { return nil })
		if refused.store.SortLast(); err != nil || !refused.store.HasTables() {
			t.Fatalf("the directory has no tables: %v", err)
		}
		refused.must(refused.Close())
		if h, _, err := readHead(t.Context(), objects); err != nil || h.Format != 1 {
			t.Fatalf("without tables, head is %+v: %v", h, err)
		}
		scheduledRun(t, objects, "", "second")
		if h, _, err := readHead(t.Context(), objects); err != nil || h.Format != 2 || h.Base != nil {
			t.Fatalf("with tables, head is %+v: %v", h, err)
		}
		if found := scheduledRun(t, objects, "", "third"); len(found) != 3 || found["first"] != "1" {
			t.Errorf("the tables have the keys %q", slices.Sorted(maps.Keys(found)))
		}
	})
}

func TestACacheThatOthersCanWriteIsNotUsed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cache := OpenCache(t.TempDir(), "s3://b/p")
		if err := os.Mkdir(string(cache), 0o700); err != nil || os.Chmod(string(cache), 0o777) != nil {
			t.Fatal(err)
		}
		scheduledRun(t, newMemory(), cache, "key")
		if cached, _ := filepath.Glob(filepath.Join(string(cache), "*")); cached != nil {
			t.Errorf("it has %q", cached)
		}
	})
}
