package web

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/connectortest"
	"github.com/gstorm/gstorm/internal/value/badrecord"
	"github.com/gstorm/gstorm/internal/value/badtuple"
)

func build(t *testing.T, d catalog.Definition, options map[string]any) catalog.Made {
	t.Helper()
	made, err := d.Build(options, nil)
	if err != nil {
		t.Fatal(err)
	}
	return made
}

// A request is answered when its message is handled, and the answer says what became of it.
func TestServer(t *testing.T) {
	spout := build(t, serverDefinition(), map[string]any{
		"listen": "127.0.0.1:0", "path": "/orders", "token": "secret-word", "format": "json", "fields": []string{"n"}, "metadata": "query", "max_bytes": 100,
	}).NewSpout()
	spout.(badrecord.Checker).SetCheck(func(values []any) error {
		if values[0] == "mistyped" {
			return errors.New("no integer")
		}
		return nil
	})
	task := connectortest.Task(t, 0, 1)
	if err := spout.(gstorm.Opener).Open(t.Context(), task); err != nil {
		t.Fatal(err)
	}
	address := "http://" + task.Metrics.(*connectortest.Metrics).Value("address").(string) + "/orders?a=b"
	var r connectortest.Recorder
	send := func(method, token, body string) string {
		request, err := http.NewRequestWithContext(t.Context(), method, address, strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		request.Header.Set("Authorization", "Bearer "+token)
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = response.Body.Close() }()
		text, _ := io.ReadAll(response.Body)
		return fmt.Sprint(response.StatusCode, " ", strings.TrimSpace(string(text)))
	}
	for _, c := range []struct{ method, token, body, want string }{
		{"POST", "secret-word", `{"n": 1}`, "200 "},
		{"POST", "secret-word", `[{"n": 2}, {"n": 3}]`, "200 "},
		{"POST", "secret-word", `{"n": "fail"}`, "500 " + errFailed.Error()},
		{"POST", "secret-word", `[{"n": 4}, {"n": "mistyped"}]`, "400 row 2: no integer"},
		{"POST", "other", `{}`, "401 the header Authorization does not have the right token"},
		{"GET", "secret-word", ``, "405 send messages with POST"},
		{"POST", "secret-word", strings.Repeat("x", 200), "413 the body is longer than 100 bytes (option max_bytes)"},
		{"POST", "secret-word", `{"n": `, "400 "},
	} {
		answer := make(chan string, 1)
		go func() { answer <- send(c.method, c.token, c.body) }()
		for seen := len(r.Emitted()); ; {
			select {
			case got := <-answer:
				if !strings.HasPrefix(got, c.want) {
					t.Errorf("%s %s: %s, want %s", c.method, c.body, got, c.want)
				}
			default:
				if err := spout.Next(t.Context(), gstorm.NewSpoutCollector(&r)); err != nil {
					t.Fatal(err)
				}
				for _, e := range r.Emitted()[seen:] {
					seen++
					if a := spout.(gstorm.Acknowledger); e.Values[0] == "fail" {
						a.Fail(e.ID)
					} else {
						a.Ack(e.ID)
					}
				}
				continue
			}
			break
		}
	}
	connectortest.Close(t, spout)
	query := map[string]any{"a": "b"}
	want := [][]any{{json.Number("1"), query}, {json.Number("2"), query}, {json.Number("3"), query}, {"fail", query}}
	var got [][]any
	for _, e := range r.Emitted() {
		got = append(got, e.Values)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("emitted (-want +got):\n%s", diff)
	}
}

func TestSinkByTheKit(t *testing.T) {
	connectortest.Sink(t, func(t *testing.T) connectortest.Target {
		var mu sync.Mutex
		var texts []string
		seen := map[string]bool{}
		broken := false
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			mu.Lock()
			defer mu.Unlock()
			body, err := io.ReadAll(r.Body)
			if err != nil || broken {
				w.WriteHeader(http.StatusServiceUnavailable)
				return
			}
			if key := r.Header.Get(keyHeader); key == "" || !seen[key] {
				seen[key] = true
				texts = append(texts, connectortest.First(t, body))
			}
		}))
		t.Cleanup(s.Close)
		proxy := connectortest.NewProxy(t, s.Listener.Addr().String())
		set := func(to bool) {
			mu.Lock()
			defer mu.Unlock()
			broken = to
		}
		return connectortest.Target{
			New: func() gstorm.Bolt {
				return build(t, clientDefinition(), map[string]any{"url": "http://" + proxy.Address, "format": "list", "tries": 1, "committed": true}).NewBolt()
			},
			Read: func() []string {
				mu.Lock()
				defer mu.Unlock()
				return append([]string(nil), texts...)
			},
			Break: func() func() {
				set(true)
				return func() { set(false) }
			},
			CutAfter: proxy.CutAfter,
		}
	})
}

// Values stay in their places of the URL, and what the server can't do now is asked again.
func TestClient(t *testing.T) {
	var calls atomic.Int32
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if calls.Add(1) == 1 {
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		if r.URL.Path == "/missing" {
			http.Error(w, "who is that?", http.StatusNotFound)
			return
		}
		_, _ = fmt.Fprintf(w, "%s %s %s", r.Method, r.URL.EscapedPath(), r.Header.Get("X-For"))
	}))
	defer s.Close()
	fields := gstorm.Fields{"user"}
	bolt := build(t, clientDefinition(), map[string]any{"url": s.URL + "/users/{user}/orders", "method": "GET", "keep": "user", "headers": map[string]any{"X-For": "{user}"}}).NewBolt()
	connectortest.Open(t, bolt)
	got := connectortest.Execute(t, bolt, connectortest.Tuple(fields, "a/../b ?"))
	want := connectortest.Default([]any{"a/../b ?", int64(200), "GET /users/a%2F..%2Fb%20%3F/orders a/../b ?"})
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	if err := bolt.Execute(t.Context(), connectortest.Tuple(fields, "a\r\nX-Evil: 1"), gstorm.NewCollector(&connectortest.Recorder{})); !badtuple.Is(err) {
		t.Errorf("a line break in a header: %v", err)
	}
	whole := build(t, clientDefinition(), map[string]any{"url": "{user}", "method": "GET"}).NewBolt()
	connectortest.Open(t, whole)
	err := whole.Execute(t.Context(), connectortest.Tuple(fields, s.URL+"/missing"), gstorm.NewCollector(&connectortest.Recorder{}))
	if err == nil || !strings.Contains(err.Error(), "404 Not Found: who is that?") {
		t.Errorf("%v", err)
	}
}

// After a lost connection, events go on behind the last whole one.
func TestServerSentEvents(t *testing.T) {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "text/event-stream")
		switch r.Header.Get("Last-Event-ID") {
		case "":
			_, _ = fmt.Fprint(w, "\uFEFF: hello\n\nid: 1\ndata: a\ndata: b\n\nevent: other\nid: 2\r\ndata: c\r\n\r\nid: 3\ndata: cut")
		case "2":
			_, _ = fmt.Fprint(w, "\uFEFFid: 3\ndata: d\n\n")
		default:
			w.WriteHeader(http.StatusNoContent)
		}
	}))
	defer s.Close()
	spout := build(t, eventsDefinition(), map[string]any{"url": s.URL, "metadata": []string{"event", "id"}}).NewSpout()
	connectortest.Open(t, spout)
	var r connectortest.Recorder
	var err error
	for err == nil {
		err = spout.Next(t.Context(), gstorm.NewSpoutCollector(&r))
	}
	if !errors.Is(err, gstorm.ErrFinished) {
		t.Error(err)
	}
	var got [][]any
	for _, e := range r.Emitted() {
		got = append(got, e.Values)
	}
	if diff := cmp.Diff([][]any{{"a\nb", "message", "1"}, {"c", "other", "2"}, {"d", "message", "3"}}, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	connectortest.Close(t, spout)
}

func TestAnOutageOfTheRegistryIsNoFaultOfTheTuple(t *testing.T) {
	registry := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) }))
	defer registry.Close()
	options := map[string]any{"url": registry.URL, "format": "avro", "registry": registry.URL, "schema_subject": "users", "tries": 1}
	bolt := build(t, clientDefinition(), options).NewBolt()
	connectortest.Open(t, bolt)
	err := bolt.Execute(t.Context(), connectortest.Tuple(gstorm.Fields{"user"}, "ann"), gstorm.NewCollector(&connectortest.Recorder{}))
	if !errors.As(err, new(*temporaryError)) || badtuple.Is(err) {
		t.Errorf("the request must be repeated later: %v", err)
	}
}
