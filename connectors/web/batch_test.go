package web

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/connectortest"
	"github.com/gstorm/gstorm/connectors/internal/sinktest"
)

// collector is a server that takes batches, and skips those whose key it has seen.
type collector struct {
	mu       sync.Mutex
	values   []string
	keys     map[string]bool
	requests int
}

func (c *collector) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c.mu.Lock()
	defer c.mu.Unlock()
	var batch struct{ Events []struct{ Value string } }
	if c.requests++; json.NewDecoder(r.Body).Decode(&batch) != nil {
		w.WriteHeader(http.StatusInternalServerError)
		return
	}
	var accepted []string
	var results []map[string]any
	for _, e := range batch.Events {
		switch e.Value {
		case "spoils all", sinktest.Bad:
			http.Error(w, "invalid event", http.StatusUnprocessableEntity)
			return
		case "refused":
			results = append(results, map[string]any{"error": map[string]any{"code": 7}})
		default:
			accepted, results = append(accepted, e.Value), append(results, map[string]any{"error": nil})
		}
	}
	if key := r.Header.Get(keyHeader); key == "" || !c.keys[key] {
		c.keys[key], c.values = true, append(c.values, accepted...)
	}
	_ = json.NewEncoder(w).Encode(map[string]any{"results": results})
}

func (c *collector) read() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.values)
}

func invalidText(text string) bool { return strings.ToValidUTF8(text, "") != text }

func listen(t *testing.T, h http.Handler) string {
	s := httptest.NewServer(h)
	t.Cleanup(s.Close)
	return s.URL
}

func valueTuples(values ...any) (tuples []*gstorm.Tuple) {
	for _, v := range values {
		tuples = append(tuples, connectortest.Tuple(gstorm.Fields{"value"}, v))
	}
	return tuples
}

// refusedOf returns the places of the tuples that an error names.
func refusedOf(t *testing.T, err error) []int {
	t.Helper()
	failed, is := errors.AsType[gstorm.TupleErrors](err)
	if err != nil && !is {
		t.Fatal(err)
	}
	return slices.Sorted(maps.Keys(failed))
}

func openWriter(t *testing.T, b gstorm.Bolt) gstorm.Writer {
	t.Helper()
	if err := openCommitted(t, b); err != nil {
		t.Fatal(err)
	}
	return b.(gstorm.Writer)
}

func openCommitted(t *testing.T, b gstorm.Bolt) error {
	task := connectortest.Task(t, 0, 1)
	task.Commits = true
	t.Cleanup(func() { connectortest.Close(t, b) })
	return b.(gstorm.Opener).Open(t.Context(), task)
}

func TestBatchesByTheKit(t *testing.T) {
	connectortest.Sink(t, func(t *testing.T) connectortest.Target {
		c := &collector{keys: map[string]bool{}}
		proxy := connectortest.NewProxy(t, strings.TrimPrefix(listen(t, c), "http://"))
		return connectortest.Target{
			New: func() gstorm.Bolt {
				return connectortest.NewBolt(t, batchDefinition(), map[string]any{"url": "http://" + proxy.Address, "wrap": "events", "item_error": "results.*.error"})
			},
			Read: c.read, Refuses: invalidText, Break: proxy.Cut, Freeze: proxy.Freeze, CutAfter: proxy.CutAfter,
		}
	})
}

func TestRefusalsByTheKit(t *testing.T) {
	c := &collector{keys: map[string]bool{}}
	proxy := connectortest.NewProxy(t, strings.TrimPrefix(listen(t, c), "http://"))
	sinktest.Refusals(t, sinktest.Target{
		New: func() gstorm.Bolt {
			return connectortest.NewBolt(t, batchDefinition(), map[string]any{"url": "http://" + proxy.Address, "wrap": "events"})
		},
		Read: c.read, Block: proxy.Cut,
	})
}

func TestItemsOfABatchFailAlone(t *testing.T) {
	c := &collector{keys: map[string]bool{}}
	w := openWriter(t, connectortest.NewBolt(t, batchDefinition(), map[string]any{"url": listen(t, c), "wrap": "events", "item_error": "results.*.error", "max_items": 64}))
	var values []any
	var want []string
	for i := range 200 {
		if bad := map[int]string{3: "refused", 70: "spoils all", 71: "refused", 199: "\xff"}[i]; bad != "" {
			values = append(values, bad)
		} else {
			values, want = append(values, fmt.Sprint(i)), append(want, fmt.Sprint(i))
		}
	}
	for range 2 {
		if refused := refusedOf(t, w.Write(t.Context(), gstorm.Commit{Writer: "w", Number: 1}, valueTuples(values...), nil)); !slices.Equal(refused, []int{3, 70, 71, 199}) {
			t.Errorf("refused: %v", refused)
		}
	}
	if !slices.Equal(c.read(), want) || c.requests != 2*(4+2*6) {
		t.Errorf("after %d requests the server has %q", c.requests, c.read())
	}
}

// No tuple may count as written, or as bad, unless the server has said so.
func TestUnclearResponsesFailTheWholeBatch(t *testing.T) {
	for want, respond := range map[string]func(w http.ResponseWriter){
		"302 Found":             func(w http.ResponseWriter) { w.Header().Set("Location", "/login"); w.WriteHeader(http.StatusFound) },
		"401 Unauthorized":      func(w http.ResponseWriter) { w.WriteHeader(http.StatusUnauthorized) },
		"429 Too Many Requests": func(w http.ResponseWriter) { w.WriteHeader(http.StatusTooManyRequests) },
		"<html>":                func(w http.ResponseWriter) { _, _ = io.WriteString(w, "<html>") },
		`{"items": [{}]}`:       func(w http.ResponseWriter) { _, _ = io.WriteString(w, `{"items": [{}]}`) },
	} {
		url := listen(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodPost {
				respond(w)
			}
		}))
		for _, b := range []gstorm.Bolt{
			connectortest.NewBolt(t, batchDefinition(), map[string]any{"url": url, "body": "lines", "item_error": "items.*"}),
			connectortest.NewBolt(t, searchDefinition("opensearch", "", ""), map[string]any{"url": url, "index": "i"}),
		} {
			err := openWriter(t, b).Write(t.Context(), gstorm.Commit{}, valueTuples("a", "b"), nil)
			if err == nil || errors.As(err, new(gstorm.TupleErrors)) || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want %s", err, want)
			}
		}
	}
}

// BenchmarkBatches reports the rate of each bolt relative to that of net/http with encoding/json, against a server that only reads.
func BenchmarkBatches(b *testing.B) {
	const rows = 1000
	bulk := `{"items":[` + strings.Repeat(`{"create":{"status":201}},`, rows-1) + `{"create":{"status":201}}]}`
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		query, _ := io.ReadAll(io.LimitReader(r.Body, 200))
		_, _ = io.Copy(io.Discard, r.Body)
		if strings.HasSuffix(r.URL.Path, "_bulk") {
			_, _ = io.WriteString(w, bulk)
		} else if bytes.Contains(query, []byte("system.tables")) {
			_, _ = io.WriteString(w, `{"engine": "ReplacingMergeTree"}`)
		} else if bytes.Contains(query, []byte("system.columns")) {
			_, _ = io.WriteString(w, "ID\nUser\nPage\nAmount\n")
		}
	}))
	defer s.Close()
	type order struct {
		ID         int64
		User, Page string
		Amount     float64
	}
	var orders []order
	var tuples []*gstorm.Tuple
	for id := range int64(rows) {
		o := order{id, fmt.Sprint("user ", id), fmt.Sprint("/items/", id*7919), float64(id) / 4}
		orders, tuples = append(orders, o), append(tuples, connectortest.Tuple(gstorm.Fields{"ID", "User", "Page", "Amount"}, o.ID, o.User, o.Page, o.Amount))
	}
	bare := func(path string) error {
		var body bytes.Buffer
		for i, e := 0, json.NewEncoder(&body); i < rows; i++ {
			if path != "" {
				fmt.Fprintf(&body, `{"create":{"_id":"w/1/%d"}}`+"\n", i)
			}
			_ = e.Encode(&orders[i])
		}
		response, err := http.Post(s.URL+path, ndjson, &body)
		if err != nil {
			return err
		}
		var results struct {
			Items []struct{ Create outcome }
		}
		_ = json.NewDecoder(response.Body).Decode(&results)
		return response.Body.Close()
	}
	for _, c := range []struct {
		catalog.Definition
		path    string
		options map[string]any
	}{
		{batchDefinition(), "", map[string]any{"url": s.URL}},
		{clickHouseDefinition(), "", map[string]any{"url": s.URL, "table": "t"}},
		{searchDefinition("opensearch", "", ""), "/_bulk", map[string]any{"url": s.URL, "index": "i"}},
	} {
		b.Run(c.Name, func(b *testing.B) {
			w := connectortest.NewBolt(b, c.Definition, c.options).(gstorm.Writer)
			err := w.(gstorm.Opener).Open(b.Context(), &gstorm.TaskContext{})
			var ours, theirs time.Duration
			for b.Loop() {
				begin := time.Now()
				err = errors.Join(err, w.Write(b.Context(), gstorm.Commit{Writer: "w", Number: 1}, tuples, nil))
				between := time.Now()
				if err = errors.Join(err, bare(c.path)); err != nil {
					b.Fatal(err)
				}
				ours, theirs = ours+between.Sub(begin), theirs+time.Since(between)
			}
			b.ReportMetric(theirs.Seconds()/ours.Seconds(), "rate/library")
		})
	}
}
