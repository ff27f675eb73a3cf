package ui_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/load/plan"
	"github.com/gstorm/gstorm/ui/uitest"
)

// TestSuspendedQueries: who adds one again is told why it does not run, and it can be resumed.
func TestSuspendedQueries(t *testing.T) {
	server := uitest.NewServer(t)
	asks := gstorm.Topology{Version: gstorm.DescriptionVersion, Name: "words", Components: []gstorm.Component{
		{ID: "lines", Kind: gstorm.SpoutKind, Parallelism: 1, Outputs: map[string]gstorm.Stream{"default": {Fields: gstorm.Fields{"line"}}}},
		{ID: "queries", Kind: gstorm.BoltKind, Parallelism: 1, Implementation: gstorm.Implementation{Type: "builtin", Name: "queries"},
			Inputs: []gstorm.Input{{From: "lines", Grouping: gstorm.Global}}},
	}}
	built, err := plan.Build(&asks, "", nil)
	if err != nil {
		t.Fatal(err)
	}
	server.Source.Plan = built
	const adds = `"add": [{"text": "SELECT line FROM lines INTO all"}, {"text": "SELECT line FROM lines INTO some"}]`
	for _, c := range []struct{ suspend, body, want string }{
		{"", `{` + adds + `}`, `[{"name":"all","done":"added"},{"name":"some","done":"added"}]`},
		{"", `{` + adds + `}`, `[{"name":"all","done":"runs already"},{"name":"some","done":"runs already"}]`},
		{"all", `{` + adds + `}`, `[{"name":"all","done":"suspended","reason":"it took too long"},{"name":"some","done":"runs already"}]`},
		{"", `{"resume": ["al"]}`, `{"kind":"not_found","error":"there is no query \"al\", but [all some]"}`},
		{"", `{"resume": ["all", "all", "some"]}`, `[{"name":"all","done":"resumed"},{"name":"all","done":"resumed"},{"name":"some","done":"runs already"}]`},
		{"", `{"resume": ["all"]}`, `[{"name":"all","done":"runs already"}]`},
		{"all", `{"resume": ["all"], "add": [{"name": "all", "text": "SELECT line FROM lines"}]}`, `[{"name":"all","done":"changed"},{"name":"all","done":"resumed"}]`},
		{"", `{"add": [{"name": "all", "text": "SELECT line AS a FROM lines"}, {"name": "all", "text": "SELECT line AS b FROM lines"}]}`, `[{"name":"all","done":"changed"},{"name":"all","done":"changed"}]`},
	} {
		if c.suspend != "" {
			server.Source.Suspend(c.suspend)
		}
		if _, text := server.Ask(t, http.MethodPost, "/v1/topologies/words/queries", c.body); strings.TrimSpace(text) != c.want {
			t.Errorf("%s:\n got %s\nwant %s", c.body, text, c.want)
		}
	}
	if all := server.Source.Queries(nil); len(all) != 2 || all[0].Text != "SELECT line AS b FROM lines" {
		t.Errorf("the queries are %v", all)
	}
}
