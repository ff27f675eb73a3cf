// Package webhooktest has a receiver of alerts on loopback.
package webhooktest

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// Secret is in the URL of each Receiver.
const Secret = "s3cr3t-of-the-hook"

// Alert is a message in the form json.
type Alert struct {
	ID, Status, Cluster, Diagnosis, Topology, Component, Node, Severity, Summary, Detail, Advice, Why string

	Received time.Time `json:"-"`
}

// Receiver is a webhook that keeps what it gets. Its methods may be called from any goroutine.
type Receiver struct {
	URL     string
	Down    atomic.Bool  // it answers with status 503
	Refused atomic.Int64 // number of such answers

	mu  sync.Mutex // guards got
	got []Alert
}

// New starts a Receiver, which ends with the test.
func New(t testing.TB) *Receiver {
	r := &Receiver{}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		a := Alert{Received: time.Now()}
		if r.Down.Load() {
			r.Refused.Add(1)
			w.WriteHeader(http.StatusServiceUnavailable)
		} else if json.NewDecoder(request.Body).Decode(&a) == nil { // otherwise the sender was killed
			r.mu.Lock()
			defer r.mu.Unlock()
			r.got = append(r.got, a)
		}
	}))
	t.Cleanup(server.Close)
	r.URL = server.URL + "/" + Secret
	return r
}

// Alerts returns the messages about a topology in their order, without those that were repeated with the same ID.
func (r *Receiver) Alerts(topology string) (list []Alert) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, a := range r.got {
		if a.Topology == topology && !slices.ContainsFunc(list, func(o Alert) bool { return o.ID == a.ID }) {
			list = append(list, a)
		}
	}
	return list
}

// Of returns the Alerts of one diagnosis.
func (r *Receiver) Of(topology, diagnosis string) []Alert {
	return slices.DeleteFunc(r.Alerts(topology), func(a Alert) bool { return a.Diagnosis != diagnosis })
}

// File writes a file for --webhooks, and returns its path.
func File(t testing.TB, receivers ...*Receiver) string {
	t.Helper()
	path, text := filepath.Join(t.TempDir(), "webhooks"), ""
	for _, r := range receivers {
		text += "json " + r.URL + "\n"
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}
