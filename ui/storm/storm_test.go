package storm_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/internal/testkit/generated"
	"github.com/gstorm/gstorm/ui/uitest"
)

// aboutStorm is the text of docs/reference/storm-rest.md before the table.
const aboutStorm = `# Storm's REST API

` + "`gstorm run --ui`" + ` and every agent (unless it has ` + "`ui: false`" + `) serve the REST API of Storm UI under ` + "`/api/v1`" + `, so exporters, dashboards and
` + "`sparse stats`" + ` continue to work. Responses have all fields of Storm 2.8, with the same types. A test compares them with
[a table](../../ui/storm/testdata/storm-rest.txt) made from Storm's source, and writes this page (` + "`make docs`" + `).
[openapi.json](../../ui/openapi.json) has the parameters.

The differences:

- Counts are exact, not sampled (samplingPct is 100), and begin when the topology is submitted. In a cluster they survive the loss of
  workers, agents and the leader.
- Every task is an executor of its own. A window covers up to a 60th less than its name says.
- executeLatency and processLatency are the same: the time from the delivery of a tuple to its ack or fail. Each input of a component
  has the latency of the whole component. If a spout has several streams, acks and fails are only known for the spout, not for each stream.
- capacity is the part of the last 10 s in which the busiest task was busy.
- gstorm does not assign memory, CPU, generic resources, guarantees or replication. Their fields have the value that Storm gives if
  nothing is set: 0, -1, "N/A" or an empty string.
- metrics answers as Storm documents it. Storm 2 itself answers with the page of the topology.
- In visualization, :transferred is null for tasks with several output streams, because tasks do not count them separately.
- A topology is found by its name or its id. Errors have a fitting status (404, 400, 409), in Storm's form. Storm always answers 500.
- A rebalance uses its body, as Storm documents it. Storm itself ignores the body.
- The loggers of logconfig are the components. ROOT, or an empty name, stands for all of them. TRACE and ALL become debug, FATAL and OFF
  become error. After its timeout a logger has its earlier level again, whatever reset_level says.
- debug is not supported. Logs are at /v1/topologies/NAME/logs, because there is no separate log viewer.
- Profiling answers as Storm does if it is switched off. Only restartworker works: it replaces the processes of the worker's tasks one
  after the other, without losing tuples, and the worker itself continues. These requests must be POST, because any web page can make its
  readers send a GET.
- No spout reports the lag of a Kafka spout.
- Pages of other origins can't use a callback (JSONP), and no CORS header lets them read answers.
- If tokens are configured, requests need ` + "`Authorization: Bearer TOKEN`" + ` with the role read, or operate if they change something.

| Storm | gstorm |
|---|---|
`

// lookUp finds the values of a field: of a list, those of each object in it. None are found where one of them lacks it.
func lookUp(v any, name string) []any {
	found := []any{v}
	for part := range strings.SplitSeq(name, ".") {
		var next []any
		for _, v := range found {
			list, ok := v.([]any)
			if !ok {
				list = []any{v}
			}
			for _, each := range list {
				o, _ := each.(map[string]any)
				value, ok := o[part]
				if !ok {
					return nil
				}
				next = append(next, value)
			}
		}
		found = next
	}
	return found
}

// stormType is the type of a JSON value, by the words of testdata/storm-rest.txt.
func stormType(v any) string {
	switch v.(type) {
	case nil:
		return "null"
	case string:
		return "text"
	case float64:
		return "number"
	case bool:
		return "bool"
	case []any:
		return "list"
	}
	return "object"
}

// stormRoute is a route of Storm with the fields of its answer.
type stormRoute struct {
	method, path string
	fields       []struct{ name, kind string }
}

func stormsRoutes(t *testing.T) (routes []*stormRoute) {
	t.Helper()
	text, err := os.ReadFile("testdata/storm-rest.txt")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		words := strings.Fields(line)
		switch {
		case len(words) == 0 || strings.HasPrefix(line, "#"):
		case words[0] == http.MethodGet || words[0] == http.MethodPost:
			routes = append(routes, &stormRoute{method: words[0], path: words[1]})
		default:
			last := routes[len(routes)-1]
			for _, name := range words[1:] {
				last.fields = append(last.fields, struct{ name, kind string }{name, words[0]})
			}
		}
	}
	return routes
}

// TestMakeDocsStormsREST compares fields and types of what Storm answers with what gstorm does, and writes the result into the page.
func TestMakeDocsStormsREST(t *testing.T) {
	server := uitest.NewServer(t)
	document := strings.Builder{}
	document.WriteString(aboutStorm)
	for _, r := range stormsRoutes(t) {
		status, answer := server.Ask(t, r.method, "/api/v1"+r.path, "")
		var v any
		if err := json.Unmarshal([]byte(answer), &v); err != nil {
			t.Errorf("%s %s: %s", r.method, r.path, answer)
			continue
		}
		ours, fields := "yes", r.fields
		switch {
		case slices.Equal(lookUp(v, "status"), []any{"disabled"}):
			ours, fields = "as where it is switched off", []struct{ name, kind string }{{"status", "text"}, {"message", "text"}}
		case status == http.StatusConflict && strings.Contains(r.path, "activate"): // the fake is active already
			fields = nil
		case status == http.StatusConflict:
			ours, fields = "an error that says why not", []struct{ name, kind string }{{"error", "text"}, {"errorMessage", "text"}}
		case status != http.StatusOK:
			t.Errorf("%s %s: %d %s", r.method, r.path, status, answer)
		}
		for _, f := range fields {
			values := lookUp(v, f.name)
			if len(values) == 0 {
				t.Errorf("%s %s has no %s", r.method, r.path, f.name)
			}
			kind, nullable := strings.CutSuffix(f.kind, "?")
			for _, value := range values {
				if got := stormType(value); got != kind && (got != "null" || !nullable) {
					t.Errorf("%s %s: %s is %v, which is no %s", r.method, r.path, f.name, value, f.kind)
				}
			}
		}
		fmt.Fprintf(&document, "| `%s %s` | %s |\n", r.method, r.path, ours)
	}
	generated.File(t, "../../docs/reference/storm-rest.md", document.String())
}

func TestWhatStormTells(t *testing.T) {
	server := uitest.NewServer(t)
	for path, want := range map[string]map[string]any{
		"/topology/words": {"name": "words", "id": "words-1", "status": "ACTIVE", "tasksTotal": 4.0, "msgTimeout": 30.0, "spouts.acked": 99.0, "spouts.completeLatency": "1.500",
			"topologyStats.windowPretty": "10m 0s", "topologyStats.acked": 99.0, "bolts.boltId": "split", "bolts.executed": 100.0, "workers.host": "node1", "workers.port": 40000.0},
		"/topology/words/component/count":          {"executorStats.id": "[1-1]", "inputStats.component": "split", "inputStats.executed": 700.0, "componentErrors.errorHost": "node1"},
		"/topology/words/component/lines":          {"outputStats.stream": "default", "outputStats.acked": 99.0, "componentType": "spout"},
		"/topology/words/metrics":                  {"spouts.emitted.value": 100.0, "bolts.executed.value": 700.0, "bolts.executed.component_id": "split", "window": ":all-time"},
		"/cluster/summary":                         {"slotsTotal": 4.0, "slotsUsed": 1.0, "slotsFree": 3.0, "executorsTotal": 4.0},
		"/nimbus/summary":                          {"nimbuses.status": "Leader", "nimbuses.port": 7760.0},
		"/topology/words?window=600&sys=1&_=12345": {"window": "600", "windowHint": "10m 0s"},
		"/topology/words/visualization":            {"count.:type": "bolt", "count.:inputs.:grouping": "fields", "split.:transferred": 700.0, "lines.:stats.:transferred.:all-time.default": 100.0},
	} {
		status, text := server.Ask(t, http.MethodGet, "/api/v1"+path, "")
		var v any
		if err := json.Unmarshal([]byte(text), &v); err != nil || status != http.StatusOK {
			t.Errorf("%s: %d %s", path, status, text)
			continue
		}
		for name, value := range want {
			if got := lookUp(v, name); len(got) == 0 || got[0] != value {
				t.Errorf("%s: %s is %v, want %v", path, name, got, value)
			}
		}
	}
	_, text := server.Ask(t, http.MethodGet, "/api/v1/topology/words", "")
	var v struct {
		Bolts []struct{ LastError string }
	}
	if err := json.Unmarshal([]byte(text), &v); err != nil || v.Bolts[1].LastError != strings.Repeat("é", 200) {
		t.Errorf("the last error is not its first 200 letters: %v", v)
	}
}
