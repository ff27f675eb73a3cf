package worker

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gstorm/gstorm/adapters"
	"github.com/gstorm/gstorm/cluster/agent"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/message"
	"github.com/gstorm/gstorm/connectors/builtin"
	"github.com/gstorm/gstorm/host/hosttest"
	"github.com/gstorm/gstorm/internal/load/launch"
)

// TestMain makes the test binary its own guard, as gstorm is.
func TestMain(m *testing.M) { hosttest.Main(m, launch.GuardCommand) }

// numbers is a topology whose spout emits ten numbers. Its tasks are 1 and 2.
const numbers = `name: numbers
spouts: [{id: numbers, builtin: generate, options: {count: 10}}]
bolts: [{id: odd, builtin: filter, options: {when: n % 2 == 1}}]
streams: [{from: numbers, to: odd, grouping: {type: SHUFFLE}}]
`

var loader = launch.Loader{Adapters: launch.Adapters(), Builtins: builtin.All()}

// cluster plays the leader and the agent of a worker. It grants a lease, and ends the worker when its spouts have finished.
type cluster struct {
	refusal string // is the answer to the first question; "": a lease

	mu        sync.Mutex // guards all below
	questions []message.Question
	reports   []api.WorkerStats
}

func (c *cluster) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c.mu.Lock()
	defer c.mu.Unlock()
	var answer any
	var err error
	switch r.URL.Path {
	case "/v1/internal/ask":
		var q message.Question
		err = json.NewDecoder(r.Body).Decode(&q)
		c.questions = append(c.questions, q)
		a := message.Answer{Lease: time.Minute, Begin: true}
		if c.refusal != "" {
			a = message.Answer{End: c.refusal}
		} else if q.Finished {
			a.End = "its spouts have finished"
		}
		answer = a
	case "/v1/internal/stats":
		var s api.WorkerStats
		err = json.NewDecoder(r.Body).Decode(&s)
		c.reports = append(c.reports, s)
		answer = api.Wanted{}
	default:
		http.NotFound(w, r)
		return
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	_ = json.NewEncoder(w).Encode(answer)
}

// order makes the folder of a worker that runs all tasks of numbers. It returns the folder and that of the logs.
func order(t *testing.T, c *cluster) (folder, logs string) {
	t.Helper()
	t.Chdir(t.TempDir()) // and back at the end, because Run changes the directory
	root := t.TempDir()
	put := func(name string, text []byte) string {
		path := filepath.Join(root, name)
		if err := os.WriteFile(path, text, 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	encode := func(v any) []byte {
		text, err := json.Marshal(v)
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	loaded, err := loader.Load(t.Context(), launch.Selection{Request: adapters.Request{File: put("numbers.yaml", []byte(numbers))}})
	if err != nil {
		t.Fatal(err)
	}
	defer loaded.Close()
	server := httptest.NewServer(c)
	t.Cleanup(server.Close)
	logs = filepath.Join(root, "logs")
	put("spec.json", encode(agent.Spec{
		Topology: &fsm.Topology{
			ID: "numbers-1", Name: "numbers", Status: fsm.Active, Source: fsm.Source{File: "numbers.yaml", Description: encode(loaded.Topology)},
			Placement: fsm.Placement{Epoch: 1, Shape: 1, Workers: []fsm.Worker{{ID: 1, Node: "a", Tasks: []int{1, 2}}}},
		},
		Worker: 1, Node: "a", Host: "127.0.0.1", Folder: root, Logs: logs,
		Agents: put("agents.json", encode([]string{strings.TrimPrefix(server.URL, "http://")})),
	}))
	return root, logs
}

// TestAWorkerRunsItsTasks checks that a worker runs while it has a lease, and that its agent gets all counts before the leader hears of
// the end.
func TestAWorkerRunsItsTasks(t *testing.T) {
	c := &cluster{}
	folder, logs := order(t, c)
	if err := Run(t.Context(), folder, loader); err != nil {
		t.Fatal(err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if last := c.questions[len(c.questions)-1]; !last.Over || last.Failed != "" || !slices.Equal(last.Tasks, []int{1, 2}) {
		t.Errorf("the last that the leader hears is %+v", last)
	}
	if n := len(c.reports); n == 0 || c.reports[n-1].Part.Stats.Trees.Acked != 10 {
		t.Errorf("the agent has %+v", c.reports)
	}
	if files, err := filepath.Glob(filepath.Join(logs, "*", "*")); err != nil || len(files) == 0 {
		t.Errorf("%v, the logs are %v", err, files)
	}
}

// TestAWorkerHasNoPlace checks that a worker that is not part of its topology ends without an error, because its agent must not start it
// again.
func TestAWorkerHasNoPlace(t *testing.T) {
	c := &cluster{refusal: "the topology was killed"}
	folder, _ := order(t, c)
	if err := Run(t.Context(), folder, loader); err != nil || len(c.reports) > 0 {
		t.Errorf("%v, the agent has %+v", err, c.reports)
	}
}
