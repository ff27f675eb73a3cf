package launch

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/adapters"
	"github.com/gstorm/gstorm/connectors/builtin"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/testkit/cases"
	testlibraries "github.com/gstorm/gstorm/spec/libraries"
)

const (
	// killEvery is the time from one death to the next.
	killEvery = 100 * time.Millisecond
	// deathsOfEach is how often each component is killed.
	deathsOfEach = 3
	// pending keeps the spout near the bolts. Otherwise it could end while one of them starts again, and the others would then do all
	// their work between two deaths.
	pending = 50
)

// TestWindowsOutliveComponents: while one process after the other is killed, the windows have each event once, whatever language the
// bolts before and behind them and their own code are in. If the spout is killed too, it emits some events again, and none is missing.
func TestWindowsOutliveComponents(t *testing.T) {
	cases.Slow(t, "many restarts")
	for _, test := range []struct{ name, file, interpreter, spared string }{
		{"ruby", "killed.rb", "ruby", "events"}, {"python", "killed.py", "python3", "events"}, {"javascript", "killed.mjs", "node", "events"},
		{"spout", "killed.py", "python3", ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			testlibraries.Programs(t, test.interpreter)
			got := runKilled(t, test.file, test.spared)
			want := map[int64][]int64{}
			for id := range int64(1000) {
				start := (1_000_000_000 + id/10 - id%2) / 10 * 10 // as the spout says
				want[start] = append(want[start], id)
			}
			for start, ids := range got {
				slices.Sort(ids)
				if test.spared == "" {
					got[start] = slices.Compact(ids)
				}
			}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("events of the windows (-want +got):\n%s", diff)
			}
		})
	}
}

// runKilled runs a topology while its components are killed, but for a spared one. It returns the events of each window.
func runKilled(t *testing.T, file, spared string) map[int64][]int64 {
	var mu sync.Mutex
	windows := map[int64][]int64{}
	w := workerOf(t, "testdata/killed", file, func(tuple *gstorm.Tuple) {
		if tuple.Source.Component != "behind" {
			return
		}
		var start int64
		var ids []int64
		if err := json.Unmarshal(tuple.JSON, &[]any{&start, &ids}); err != nil {
			t.Error(err)
		}
		mu.Lock()
		defer mu.Unlock()
		windows[start] = append(windows[start], ids...)
	})
	ended := make(chan struct{})
	var killer sync.WaitGroup
	killer.Go(func() { killInTurn(t, w, spared, ended) })
	if err := w.Run(t.Context()); err != nil {
		t.Error(err)
	}
	close(ended)
	killer.Wait()
	return windows
}

// workerOf returns a worker for a topology in a copy of a folder, so that its components can write there. observe gets all tuples.
func workerOf(t *testing.T, from, file string, observe func(*gstorm.Tuple)) *Worker {
	t.Helper()
	folder := t.TempDir()
	if err := os.CopyFS(folder, os.DirFS(from)); err != nil {
		t.Fatal(err)
	}
	loader := Loader{Adapters: Adapters(), Builtins: builtin.All()}
	l, err := loader.Load(t.Context(), Selection{Request: adapters.Request{File: filepath.Join(folder, file)}, Settings: gstorm.Config{gstorm.RestartMax: 0, gstorm.TopologyMaxSpoutPending: pending}})
	if err == nil {
		err = l.Invalid()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := l.Close(); err != nil {
			t.Error(err)
		}
	})
	w, err := newWorker(t, l, Options{Observe: observe})
	if err != nil {
		t.Fatal(err)
	}
	return w
}

// killInTurn kills one process after the other until the run has ended, first those that have died least. A component that has done nothing since its last death is left
// alone, so that the run goes on however slow the machine is.
func killInTurn(t *testing.T, w *Worker, spared string, ended <-chan struct{}) {
	every := time.NewTicker(killEvery)
	defer every.Stop()
	deaths, done := map[string]int{spared: deathsOfEach}, map[string]uint64{}
	for {
		select {
		case <-ended:
			for _, id := range []string{"events", "before", "together", "behind"} {
				if deaths[id] == 0 {
					t.Errorf("%s was never killed", id)
				}
			}
			return
		case <-every.C:
		}
		tasks := slices.DeleteFunc(w.Snapshot().Tasks, func(task stats.Task) bool {
			return task.PID == 0 || deaths[task.Component] >= deathsOfEach || task.Acked <= done[task.Component]
		})
		if len(tasks) == 0 {
			continue
		}
		task := slices.MinFunc(tasks, func(a, b stats.Task) int { return deaths[a.Component] - deaths[b.Component] })
		deaths[task.Component]++
		done[task.Component] = task.Acked
		if err := syscall.Kill(task.PID, syscall.SIGKILL); err != nil && !errors.Is(err, syscall.ESRCH) { // it may have ended by itself
			t.Error(err)
		}
	}
}
