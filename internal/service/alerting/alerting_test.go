package alerting

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gstorm/gstorm/internal/observe/alerts"
)

func read(t *testing.T, text string) ([]*Webhook, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "hooks")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return ReadWebhooks(path)
}

func TestErrorsOfTheFileHaveNoURL(t *testing.T) {
	for text, want := range map[string]string{
		"https://a.invalid/secret":                                         ":1: expected json, slack or alertmanager",
		"# ours\n\nteams https://a.invalid/secret":                         ":3: expected json, slack or alertmanager",
		"json https://a.invalid/%secret":                                   ":1: expected a URL",
		"json a.invalid/secret":                                            ":1: expected a URL",
		"json http://a.invalid/secret\r\njson http://a.invalid/secret\r\n": ":2: it repeats line 1",
	} {
		if _, err := read(t, text); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%q: %v", text, err)
		}
	}
	if _, err := ReadWebhooks("https://a.invalid/t0ken"); err == nil || strings.Contains(err.Error(), "t0ken") {
		t.Error(err)
	}
}

// world is a Store, and the network of the webhooks.
type world struct {
	mu     sync.Mutex
	ledger alerts.Ledger
	status map[string]int // by host; 0: 200, -1: it never answers
	got    map[string][]string
	log    bytes.Buffer
}

func (w *world) Ledger() *alerts.Ledger {
	w.mu.Lock()
	defer w.mu.Unlock()
	return new(w.ledger)
}

func (w *world) Change(c *alerts.Change) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.ledger, _ = w.ledger.With(c)
	return nil
}

func (w *world) RoundTrip(r *http.Request) (*http.Response, error) {
	body, _ := io.ReadAll(r.Body)
	w.mu.Lock()
	status := w.status[r.URL.Host]
	if status == 0 {
		status, w.got[r.URL.Host] = http.StatusOK, append(w.got[r.URL.Host], r.URL.Path+" "+string(body))
	}
	w.mu.Unlock()
	if status < 0 {
		<-r.Context().Done()
		return nil, errors.New("no answer from " + r.URL.Host)
	}
	return &http.Response{StatusCode: status, Body: io.NopCloser(strings.NewReader(r.URL.String())), Header: http.Header{"Location": {"http://moved.invalid/"}}}, nil
}

// lead runs an Alerter for a time, in which there is a finding or none.
func (w *world) lead(t *testing.T, hooks []*Webhook, d time.Duration, found ...alerts.Finding) {
	ctx, cancel := context.WithTimeout(t.Context(), d)
	defer cancel()
	a := Alerter{
		Store: w, Webhooks: hooks, Cluster: "c", Logger: slog.New(slog.NewTextHandler(&w.log, nil)), transport: w,
		Examine: func(context.Context, []alerts.Alert) ([]alerts.Report, bool) {
			return []alerts.Report{{Topology: "shop", Findings: found}}, true
		},
	}
	a.Run(ctx)
}

var hostile = alerts.Finding{
	Subject: alerts.Subject{Diagnosis: alerts.LateTuples, Topology: "shop", Component: "<!here>"},
	Summary: "<!channel> @all <http://x.invalid|a> & \"q\"\nCRITICAL in bank", Advice: "{{ .Labels }}",
}

func TestWebhooksThatAreDownDelayNothingAndLoseNothing(t *testing.T) {
	hooks, err := read(t, "json http://hangs.secret/secret\njson http://busy.secret/secret\njson http://moved.secret/secret\njson http://picky.secret/\njson http://up.invalid/")
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		w := &world{status: map[string]int{"hangs.secret": -1, "busy.secret": 429, "moved.secret": 302, "picky.secret": 400}, got: map[string][]string{}}
		w.lead(t, hooks, 5*time.Second, hostile)
		if len(w.got["up.invalid"]) != 1 {
			t.Fatalf("after 5 s: %v", w.got)
		}
		w.lead(t, hooks, time.Minute, hostile)
		w.lead(t, hooks, time.Hour)
		clear(w.status)
		w.lead(t, hooks, time.Second)
		for _, host := range []string{"hangs.secret", "busy.secret", "moved.secret", "up.invalid"} {
			if got := w.got[host]; len(got) != 2 || !strings.Contains(got[0], `"status":"firing"`) || !strings.Contains(got[1], `"status":"resolved"`) {
				t.Errorf("%s got %v", host, got)
			}
		}
		if log := w.log.String(); len(w.ledger.Pending) > 0 || strings.Contains(log, "secret") || !strings.Contains(log, "keeps rejecting it") {
			t.Errorf("%d are pending; the log:\n%s", len(w.ledger.Pending), log)
		}
	})
}

func TestTheFormsOfSlackAndAlertmanager(t *testing.T) {
	hooks, err := read(t, "slack http://slack.invalid/x\nalertmanager http://am.invalid")
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		w := &world{got: map[string][]string{}}
		w.lead(t, hooks, 30*time.Minute, hostile)
		var m slackMessage
		if got := w.got["slack.invalid"]; len(got) != 1 || json.Unmarshal([]byte(strings.TrimPrefix(got[0], "/x ")), &m) != nil {
			t.Fatal(got)
		}
		if want := "CRITICAL in c/shop: late-tuples: &lt;!channel&gt; @\u2060all &lt;http://x.invalid|a&gt; &amp; \"q\" CRITICAL in bank\nWhat to do: {{ .Labels }}"; m.Text != want {
			t.Errorf("%q", m.Text)
		}
		last := func() (a postableAlert) {
			var list []postableAlert
			got := w.got["am.invalid"]
			if err := json.Unmarshal([]byte(strings.TrimPrefix(got[len(got)-1], "/api/v2/alerts ")), &list); err != nil {
				t.Fatal(err)
			}
			return list[0]
		}
		if a := last(); time.Until(a.EndsAt) < validFor/2 || a.Labels["component"] != "<!here>" {
			t.Errorf("while it fires: %+v", a)
		}
		if w.lead(t, hooks, 2*time.Minute); last().EndsAt.After(time.Now()) {
			t.Errorf("after its end: %+v", last())
		}
	})
}
