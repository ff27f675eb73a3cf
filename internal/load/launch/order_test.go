package launch

import (
	"encoding/json"
	"fmt"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gstorm/gstorm"
	testlibraries "github.com/gstorm/gstorm/spec/libraries"
)

// TestFailuresDoNotReorderAKey runs a bolt whose state depends on the order of its tuples and timers. Some of both fail once, and one
// kills the process. Each key has the results of a run without faults, in every language.
func TestFailuresDoNotReorderAKey(t *testing.T) {
	want, sums, due := map[string][]int{}, map[string]int{}, map[string]int{}
	for n := range 1000 {
		key := fmt.Sprint("k", n%7)
		if sums[key] != 0 && due[key] < n {
			want[key], sums[key] = append(want[key], -sums[key]), 0
		}
		if sums[key] == 0 {
			due[key] = n + 100
		}
		sums[key] = (sums[key]*31+n)%1_000_003 + 1
		want[key] = append(want[key], sums[key])
	}
	for key, sum := range sums {
		want[key] = append(want[key], -sum)
	}
	for _, test := range []struct{ file, interpreter string }{{"ledger.rb", "ruby"}, {"ledger.py", "python3"}, {"ledger.mjs", "node"}} {
		t.Run(test.file, func(t *testing.T) {
			t.Parallel()
			testlibraries.Programs(t, test.interpreter)
			var mu sync.Mutex
			got := map[string][]int{}
			w := workerOf(t, "testdata/order", test.file, func(tuple *gstorm.Tuple) {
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
				got[key] = append(got[key], sum)
			})
			if err := w.Run(t.Context()); err != nil {
				t.Error(err)
			}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("results by key (-want +got):\n%s", diff)
			}
			if purses := w.Snapshot().Components[1]; purses.Failed < 11 || purses.Failed > 40 || purses.Restarts != 1 {
				t.Errorf("%d failures and %d restarts, want one for each fault, and none for the tuples that waited", purses.Failed, purses.Restarts)
			}
		})
	}
}
