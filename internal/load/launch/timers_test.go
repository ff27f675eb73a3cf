package launch

import (
	"encoding/json"
	"fmt"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/testkit/cases"
	testlibraries "github.com/gstorm/gstorm/spec/libraries"
)

// TestTimersOutliveComponents: a bolt saves numbers for each key, and pays them out by a timer. Each number is paid out once, in every
// language, although all processes are killed again and again.
func TestTimersOutliveComponents(t *testing.T) {
	cases.Slow(t, "many restarts")
	for _, test := range []struct{ file, interpreter string }{{"purses.rb", "ruby"}, {"purses.py", "python3"}, {"purses.mjs", "node"}} {
		t.Run(test.file, func(t *testing.T) {
			t.Parallel()
			testlibraries.Programs(t, test.interpreter)
			var mu sync.Mutex
			sums, payments := map[string]int{}, 0
			w := workerOf(t, "testdata/timers", test.file, func(tuple *gstorm.Tuple) {
				if tuple.Source.Component != "purses" {
					return
				}
				var key string
				var sum int
				if err := json.Unmarshal(tuple.JSON, &[]any{&key, &sum}); err != nil {
					t.Error(err)
				}
				mu.Lock()
				defer mu.Unlock()
				sums[key] += sum
				payments++
			})
			ended := make(chan struct{})
			var killer sync.WaitGroup
			killer.Go(func() {
				every := time.NewTicker(3 * killEvery)
				defer every.Stop()
				for range deathsOfEach {
					for _, task := range w.Snapshot().Tasks {
						select {
						case <-ended:
							return
						case <-every.C:
						}
						if task.PID != 0 {
							_ = syscall.Kill(task.PID, syscall.SIGKILL) // it may have ended by itself
						}
					}
				}
			})
			if err := w.Run(t.Context()); err != nil {
				t.Error(err)
			}
			close(ended)
			killer.Wait()
			want := map[string]int{}
			for n := range 1000 {
				want[fmt.Sprint("k", n%7)] += n
			}
			if diff := cmp.Diff(want, sums); diff != "" {
				t.Errorf("sums (-want +got):\n%s", diff)
			}
			if payments <= len(want) {
				t.Errorf("%d payments: none was made by the time of the events", payments)
			}
		})
	}
}
