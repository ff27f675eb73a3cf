package bucket

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gstorm/gstorm/internal/testkit/cases"
	"github.com/gstorm/gstorm/state"
	"github.com/gstorm/gstorm/state/disk"
)

// running is a mirror with its directory, as gstorm run has them.
type running struct {
	*Mirror
	t     *testing.T
	store *disk.Store
}

func start(t *testing.T, objects Objects, topology string) (*running, error) {
	t.Helper()
	return startWith(t, objects, topology, slog.New(slog.DiscardHandler))
}

func startWith(t *testing.T, objects Objects, topology string, log *slog.Logger) (*running, error) {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "state")
	m, err := Acquire(t.Context(), objects, Options{Topology: topology, Host: "host", Dir: dir, Files: []string{"letters"}, Logger: log})
	if err != nil {
		return nil, err
	}
	store, err := m.TakeStore()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = m.Close(), store.Close() })
	return &running{m, t, store}, nil
}

func mustStart(t *testing.T, objects Objects) *running {
	t.Helper()
	r, err := start(t, objects, "job")
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func (r *running) put(key, value string) error {
	last, _ := r.store.Last()
	changes := state.Pack([]state.Change{{Component: "c", Key: key, Value: json.RawMessage(value)}})
	if err := r.Commit(last+1, whole(changes)); err != nil {
		return err
	}
	return r.store.CommitPacked(last+1, changes)
}

func whole(changes []byte) iter.Seq[[]byte] { return slices.Values([][]byte{changes}) }

func (r *running) must(err error) {
	if r.t.Helper(); err != nil {
		r.t.Fatal(err)
	}
}

func valuesIn(t *testing.T, dir string) map[string]string {
	t.Helper()
	values := map[string]string{}
	if _, _, err := disk.Read(dir, func(c *state.Change) error {
		values[c.Key] = string(c.Value)
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	return values
}

func TestTheNextRunHasAllAndTheBucketStaysSmall(t *testing.T) {
	cases.Heavy(t)
	synctest.Test(t, func(t *testing.T) {
		objects, want := newMemory(), map[string]string{}
		for round := range 3 {
			began := time.Now()
			r := mustStart(t, objects)
			if waited := time.Since(began); waited > 0 {
				t.Errorf("it has waited %v for a run that had ended", waited)
			}
			if text, _ := os.ReadFile(filepath.Join(r.options.Dir, "letters")); round > 0 && (string(text) != fmt.Sprint(round-1) || !maps.Equal(want, valuesIn(t, r.options.Dir))) {
				t.Fatalf("run %d has other values, or the letters %q", round, text)
			}
			for i := range 150 {
				key, value := fmt.Sprint(i%7), strings.Repeat(fmt.Sprint(1+round, i%10), 10+i%3*30_000)
				want[key] = strings.ReplaceAll(value, " ", "")
				r.must(r.put(key, want[key]))
				synctest.Wait()
			}
			r.must(os.WriteFile(filepath.Join(r.options.Dir, "letters"), fmt.Append(nil, round), 0o600))
			copied := filepath.Join(t.TempDir(), "copy")
			if r.must(Download(t.Context(), objects, copied)); !maps.Equal(want, valuesIn(t, copied)) {
				t.Error("a reader gets other values")
			}
			r.must(r.Close())
		}
		size := 0
		for _, text := range objects.objects {
			size += len(text)
		}
		if size > smallLogs+2<<20 {
			t.Errorf("the bucket has %d bytes", size)
		}
	})
}

func TestASilentOwnerIsReplacedAndFenced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		objects := newMemory()
		var down atomic.Bool
		first := mustStart(t, &faulty{objects, func(do func() error) error {
			if down.Load() {
				return errNetwork
			}
			return do()
		}})
		first.must(first.put("a", "1"))
		if _, err := start(t, objects, "job"); err == nil || !strings.Contains(err.Error(), "is in use by the run "+first.owner.id) {
			t.Fatalf("a second run beside an idle one: %v", err)
		}
		down.Store(true)
		if err := first.put("a", "2"); !errors.Is(err, errNetwork) {
			t.Fatal(err)
		}
		second := mustStart(t, objects)
		second.must(second.put("b", "3"))
		down.Store(false)
		if err := first.put("a", "2"); !errors.As(err, new(*FencedError)) || !first.Fenced() {
			t.Errorf("the former owner: %v", err)
		}
		first.must(first.Close())
		second.must(second.put("c", "4"))
		if got := valuesIn(t, second.options.Dir); !maps.Equal(got, map[string]string{"a": "1", "b": "3", "c": "4"}) {
			t.Error(got)
		}
	})
}

// TestRequestsInAnHour has the figures of the manual.
func TestRequestsInAnHour(t *testing.T) {
	cases.Heavy(t)
	for _, c := range []struct {
		size, every       int // bytes, seconds
		writes, megabytes int // at most
	}{{0, 1, 1800, 1}, {200, 1, 3800, 15}, {1000, 1, 4400, 25}, {1000, 60, 1900, 6}, {20_000, 1, 4500, 400}} {
		synctest.Test(t, func(t *testing.T) {
			objects := newMemory()
			r := mustStart(t, objects)
			r.copyTo = func(io.Writer) (uint64, error) { return r.owner.known.Load().Number, nil }
			synctest.Wait()
			writesBefore, bytesBefore := objects.counts()
			for number, tick := 1, time.Tick(time.Duration(c.every)*time.Second); number <= 3600/c.every; number++ {
				<-tick
				if c.size > 0 {
					r.must(r.Commit(uint64(number), whole(make([]byte, c.size))))
				}
				synctest.Wait()
			}
			writes, bytes := objects.counts()
			writes, bytes = writes-writesBefore, bytes-bytesBefore
			t.Logf("%d bytes every %d s: %d writes, %.1f MB", c.size, c.every, writes, float64(bytes)/1e6)
			if writes > c.writes || bytes > c.megabytes*1e6 {
				t.Errorf("that exceeds %d writes or %d MB", c.writes, c.megabytes)
			}
		})
	}
}

// TestTheObjectsOfARelease: testdata has what commit 8c4acec5 has written, with a base, logs, a tail and a file.
func TestTheObjectsOfARelease(t *testing.T) {
	objects, stored := newMemory(), os.DirFS("testdata/8c4acec5")
	if err := fs.WalkDir(stored, ".", func(key string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			objects.objects[key], err = fs.ReadFile(stored, key)
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
	want := map[string]string{}
	for i := range 13 {
		want[fmt.Sprint("key", i%9)] = fmt.Sprint(i)
	}
	for range 2 {
		r := mustStart(t, objects)
		letters, _ := os.ReadFile(filepath.Join(r.options.Dir, "letters"))
		if got := valuesIn(t, r.options.Dir); !maps.Equal(got, want) || string(letters) != "a dead letter\n" {
			t.Fatalf("the values are %v, and the letters %q", got, letters)
		}
		want["new"] = strings.Repeat("1", 2*mostMerged)
		r.must(errors.Join(r.put("new", want["new"]), r.Close()))
	}
	scheduledRun(t, objects, "", "sorted")
	got := scheduledRun(t, objects, "", "last")
	if delete(got, "sorted"); !maps.Equal(got, want) {
		t.Errorf("as tables, the objects have the keys %q", slices.Sorted(maps.Keys(got)))
	}
}

// TestALostHeadIsNoticed: a small state has all its checkpoints in head.
func TestALostHeadIsNoticed(t *testing.T) {
	objects := newMemory()
	r := mustStart(t, objects)
	r.must(errors.Join(r.put("a", "1"), r.Close()))
	delete(objects.objects, headKey)
	if _, err := start(t, objects, "job"); err == nil || !strings.Contains(err.Error(), "s3://b/p/head is missing") {
		t.Errorf("the next run gets %v", err)
	}
}

func TestADamagedCopyIsDownloadedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		objects := newMemory()
		r := mustStart(t, objects)
		r.must(errors.Join(r.put("a", strings.Repeat("1", 1000)), r.rebase(), r.put("b", "2"), r.Close()))
		h, _, err := readHead(t.Context(), objects)
		r.must(err)
		standby := &follower{objects: objects, dir: filepath.Join(t.TempDir(), "copy")}
		r.must(standby.follow(t.Context(), h))
		base := filepath.Join(standby.dir, "1.base")
		text, err := os.ReadFile(base)
		r.must(err)
		text[500]++
		r.must(os.WriteFile(base, text, 0o600))
		<-time.After(time.Hour)
		r.must(errors.Join(standby.complete(t.Context(), h), standby.close()))
		if got := valuesIn(t, standby.dir); !maps.Equal(got, valuesIn(t, r.options.Dir)) {
			t.Error(got)
		}
	})
}

func TestBadStoresAreLeftAsTheyAre(t *testing.T) {
	logOf := func(m *memory) string {
		keys, _ := m.List(t.Context(), dataDir+"1-1-")
		return keys[0]
	}
	for want, spoil := range map[string]func(m *memory){
		"ignores the condition If-None-Match": func(m *memory) { m.ignores = Absent },
		"ignores the condition If-Match":      func(m *memory) { m.ignores = "match" },
		`has the state of topology "other"`: func(m *memory) {
			fields, _, _ := strings.Cut(string(m.objects[headKey]), sumField)
			m.objects[headKey] = withSum([]byte(strings.Replace(fields, "job", "other", 1)))
		},
		"s3://b/p/head is missing": func(m *memory) { delete(m.objects, headKey) },
		"s3://b/p/head is damaged": func(m *memory) { m.objects[headKey] = []byte("{}") },
		"head is damaged, or": func(m *memory) {
			m.objects[headKey] = []byte(strings.Replace(string(m.objects[headKey]), `"epoch":1`, `"epoch":0`, 1))
		},
		"a newer gstorm": func(m *memory) { m.objects[headKey] = []byte(`{"gstorm_bucket":3,"logs":7}`) },
		".log: there is no such object, and the last checkpoint needs it: restore the object, or": func(m *memory) { delete(m.objects, logOf(m)) },
		".log: it is damaged: it has another size or checksum: restore the object, or":            func(m *memory) { m.objects[logOf(m)][99]++ },
	} {
		objects := newMemory()
		r := mustStart(t, objects)
		r.must(errors.Join(r.put("a", strings.Repeat("1", 200_000)), r.put("b", "2"), r.Close()))
		spoil(objects)
		before := maps.Clone(objects.objects)
		if _, err := start(t, objects, "job"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("the error is %v, and should have %q", err, want)
		}
		if h, _, err := readHead(t.Context(), objects); err == nil && h.Number != 2 || !maps.EqualFunc(before, objects.objects, func(a, b []byte) bool { return a[0] == '{' || string(a) == string(b) }) {
			t.Errorf("%s: the objects have changed", want)
		}
	}
}
