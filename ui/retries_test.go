package ui_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/monitor"
	"github.com/gstorm/gstorm/ui/uitest"
)

func TestFailuresAndDeadLetters(t *testing.T) {
	server := uitest.NewServer(t)
	const base = "/v1/topologies/"
	for _, path := range []string{"words/failures", "words/dead-letters?last=5", "once/dead-letters"} {
		server.Role = monitor.Operate
		status, text := server.Ask(t, http.MethodGet, base+path, "")
		if status != http.StatusOK || !strings.Contains(text, `m-1`) || !strings.Contains(text, "secret") {
			t.Errorf("%s: %d %s", path, status, text)
		}
		server.Role = monitor.Read
		status, text = server.Ask(t, http.MethodGet, base+path, "")
		if status != http.StatusOK || strings.Contains(text, `m-1`) || strings.Contains(text, "secret") || !strings.Contains(text, `"values":null`) {
			t.Errorf("%s: who may only read gets %d %s", path, status, text)
		}
	}
	for _, c := range []struct {
		path, body string
		status     int
		want       string
	}{
		{"words/dead-letters/replay", `{"ids":["l1"]}`, 200, `{"done":1}`},
		{"words/dead-letters/drop", `{"all":true}`, 200, `{"done":1}`},
		{"once/dead-letters/drop", `{"ids":["l1"]}`, 200, `{"done":1}`},
		{"once/dead-letters/replay", `{"ids":["l1"]}`, 404, `there is no topology`},
		{"words/dead-letters/drop", `{"ids":["l2"]}`, 404, `there is no dead letter`},
		{"words/dead-letters/drop", `{}`, 400, `say which`},
		{"words/dead-letters/drop", `{"all":true,"ids":["l1"]}`, 400, `say which`},
		{"words/dead-letters/drop", `{"al":true}`, 400, `can't be read`},
		{"words/failures/give-up", `{}`, 400, `say which`},
		{"words/failures/give-up", `{"ids":["s1"]}`, 404, `there is no stuck tuple`},
		{"words/failures/give-up", `{"all":true}`, 200, `{"tuples":[]}`},
		{"wrods/dead-letters/drop", `{"ids":["l1"]}`, 404, `did you mean`},
	} {
		if status, text := server.Ask(t, http.MethodPost, base+c.path, c.body); status != c.status || !strings.Contains(text, c.want) {
			t.Errorf("%s %s: %d %s", c.path, c.body, status, text)
		}
	}
	if got := strings.Join(server.Source.Changes(), ", "); got != "words replay l1, words drop l1, once drop l1" {
		t.Error(got)
	}
	for path, want := range map[string]string{"wrods/failures": "did you mean", "wrods/dead-letters": "did you mean", "words/failures?lst=1": "did you mean", "words/dead-letters?last=0": "from 1 to 1000"} {
		if status, text := server.Ask(t, http.MethodGet, base+path, ""); status/100 != 4 || !strings.Contains(text, want) {
			t.Errorf("%s: %d %s", path, status, text)
		}
	}
	status, text := server.Ask(t, http.MethodPost, base+"words/dead-letters/drop", `{"all":true}`, "Origin: http://elsewhere.example")
	if status != http.StatusForbidden {
		t.Errorf("a foreign page: %d %s", status, text)
	}
}
