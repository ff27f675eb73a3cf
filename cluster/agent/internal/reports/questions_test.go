package reports

import (
	"encoding/json"
	"net/url"
	"slices"
	"testing"

	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/monitor/operations"
)

// TestWorkersAreAskedOnce checks that a worker gets one command for all open requests, and none when it has answered, and that a request
// only takes answers to commands that include it.
func TestWorkersAreAskedOnce(t *testing.T) {
	var q nodeQuestions
	all := operations.Table()
	o := all[slices.IndexFunc(all, func(o *operations.Operation) bool { return o.Name == "failures" })]
	key := questionKey{o.Name, "words-1"}
	last := func(n string) url.Values { return url.Values{"last": {n}} }
	command := func(worker int, want string) {
		t.Helper()
		got, err := q.command(o, key.topology, worker)
		if err != nil || string(got) != want {
			t.Errorf("worker %d is told %s (%v), want %s", worker, got, err, want)
		}
	}
	answered := func(number uint64, want int, wantAll bool) {
		t.Helper()
		if parts, all, _ := q.answers(key, number, []int{1, 2}); len(parts) != want || all != wantAll {
			t.Errorf("request %d has %d answers, all: %v", number, len(parts), all)
		}
	}
	answer, err := json.Marshal(stats.Failures{Total: 1})
	if err != nil {
		t.Fatal(err)
	}

	command(1, "")
	first := q.begin(key, last("5"))
	command(1, "5")
	second := q.begin(key, last("20"))
	q.add(key, 1, answer) // to the first command, which was too narrow for the second request
	answered(first, 1, false)
	answered(second, 0, false)
	command(1, "20")
	command(2, "20")
	q.add(key, 2, answer)
	answered(first, 2, true)
	answered(second, 1, false)
	q.add(key, 1, answer)
	answered(second, 2, true)
	command(1, "")
	q.end(key, first)
	q.end(key, second)
	q.add(key, 1, answer) // late
	if len(q.open) > 0 {
		t.Errorf("%v is kept", q.open)
	}
}
