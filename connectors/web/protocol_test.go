package web

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/codec"
	"github.com/gstorm/gstorm/connectors/connectortest"
)

// network answers the requests for all hosts in memory.
type network http.HandlerFunc

func (n network) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	n(w, r)
	return w.Result(), nil
}

// post has the bolt send a tuple, and returns the body of the answer.
func post(t *testing.T, task *gstorm.TaskContext, options map[string]any, n network) (any, error) {
	t.Helper()
	bolt := build(t, clientDefinition(), options).NewBolt().(*client)
	bolt.http.Transport = n
	if err := bolt.Open(t.Context(), task); err != nil {
		t.Fatal(err)
	}
	var r connectortest.Recorder
	if err := bolt.Execute(t.Context(), connectortest.Tuple(gstorm.Fields{"n"}, "order"), gstorm.NewCollector(&r)); err != nil {
		return nil, err
	}
	return r.Emitted()[0].Values[1], nil
}

// hops redirects along steps of a status and a location, and then answers with what it has received.
func hops(steps string) network {
	left := strings.Fields(steps)
	return func(w http.ResponseWriter, r *http.Request) {
		var body []byte
		if r.Body != nil {
			body, _ = io.ReadAll(r.Body)
		}
		if len(left) > 0 {
			status, _ := strconv.Atoi(left[0])
			w.Header().Set("Location", left[1])
			w.WriteHeader(status)
			left = left[2:]
			return
		}
		w.Header().Set("Content-Type", "text/event-stream")
		secrets := strings.Count(fmt.Sprint(r.Header.Values("X-Key"), r.Header.Values("Authorization")), "secret")
		if r.URL.Hostname() != "a.test" && r.Referer() != "" {
			secrets++
		}
		_, _ = fmt.Fprintf(w, "data: %s %s, typed %v, %d secrets\n\n", r.Method, body, r.Header.Get("Content-Type") != "", secrets)
	}
}

var secretHeaders = map[string]any{"x-key": "secret", "Authorization": "secret"}

func TestRedirectsKeepTheBodyAndTheSecrets(t *testing.T) {
	for steps, want := range map[string]string{
		"301 /a/":                               `POST ["order"], typed true, 2 secrets`,
		"301 https://a.test/ 307 /b":            `POST ["order"], typed true, 2 secrets`,
		"308 http://b.test/":                    `POST ["order"], typed true, 0 secrets`,
		"301 http://sub.a.test/":                `POST ["order"], typed true, 0 secrets`,
		"307 http://a.test:81/":                 `POST ["order"], typed true, 0 secrets`,
		"307 http://b.test/ 307 http://a.test/": `POST ["order"], typed true, 0 secrets`,
		"303 /result 302 /other":                `GET , typed false, 2 secrets`,
		"302 /login?token=1":                    `302 Found, a redirect to "/login"`,
		strings.Repeat("307 /again ", 11):       "stopped after 10 redirects",
	} {
		options := map[string]any{"url": "http://a.test/?token=secret", "format": "list", "headers": secretHeaders, "tries": 1}
		got, err := post(t, connectortest.Task(t, 0, 1), options, hops(steps))
		if !strings.Contains(fmt.Sprint(got, err), want) {
			t.Errorf("%s: %q, %v, want %s", steps, got, err, want)
		}
	}
}

func TestRedirectsOfEventsKeepTheSecrets(t *testing.T) {
	for steps, want := range map[string]string{"302 /b": "2 secrets", "302 https://b.test/": "0 secrets", "302 http://a.test/": "0 secrets"} {
		e := newEvents(catalog.Values{"url": "https://a.test/", "headers": map[string]string{"x-key": "secret", "Authorization": "secret"}})
		e.http.Transport = hops(steps)
		if err := e.Connect(t.Context(), connectortest.Task(t, 0, 1)); err != nil {
			t.Fatal(err)
		}
		if got, err := e.Receive(t.Context()); err != nil || !bytes.HasSuffix(got[0].Data, []byte(want)) {
			t.Errorf("%s: %v, %v, want %s", steps, got, err, want)
		}
	}
}

func TestRetryAfter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		date := func(d time.Duration) string { return time.Now().Add(d).UTC().Format(http.TimeFormat) }
		for _, c := range []struct {
			after, date string
			want        time.Duration
		}{
			{date(20 * time.Second), "", 20 * time.Second}, {date(time.Hour + 5*time.Second), date(time.Hour), 5 * time.Second},
			{"7", "", 7 * time.Second}, {"3600", "", longestPause}, {date(-time.Hour), "", firstPause}, {"soon", "", firstPause},
		} {
			began := time.Now()
			_, err := post(t, connectortest.Task(t, 0, 1), map[string]any{"url": "http://a.test/", "tries": 2}, func(w http.ResponseWriter, _ *http.Request) {
				w.Header().Set("Retry-After", c.after)
				w.Header().Set("Date", c.date)
				w.WriteHeader(http.StatusTooManyRequests)
			})
			if err == nil || time.Since(began) != c.want {
				t.Errorf("%s: %v after %v, want %v", c.after, err, time.Since(began), c.want)
			}
		}
	})
}

func TestAnswersThatAreNotUTF8(t *testing.T) {
	for kind, want := range map[string][]any{"text/html; charset=ISO-8859-1": {"grün", nil}, "text/html": {"gr\uFFFDn", int64(1)}, "text/html; charset=utf-8": {"gr\uFFFDn", int64(1)}} {
		task := connectortest.Task(t, 0, 1)
		got, err := post(t, task, map[string]any{"url": "http://a.test/"}, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", kind)
			_, _ = io.WriteString(w, "gr\xFCn")
		})
		if diff := cmp.Diff(want, []any{got, task.Metrics.(*connectortest.Metrics).Value(invalidMetric)}); diff != "" || err != nil {
			t.Errorf("%s: %v (-want +got):\n%s", kind, err, diff)
		}
	}
}

func TestEventsWaitAsTheServerAsks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var waits []time.Duration
		last, task := time.Now(), connectortest.Task(t, 0, 1)
		e := newEvents(catalog.Values{"url": "http://a.test/", "metadata": []string{"event"}})
		e.http.Transport = network(func(w http.ResponseWriter, _ *http.Request) {
			if waits, last = append(waits, time.Since(last)), time.Now(); len(waits) == 2 {
				w.Header().Set("Retry-After", "9")
				w.WriteHeader(http.StatusServiceUnavailable)
				return
			}
			w.Header().Set("Content-Type", "text/event-stream")
			_, _ = io.WriteString(w, "retry: 2500\nretry: -1\nevent: gr\xFCn\ndata: a\n\n")
		})
		for range 4 {
			if e.Connect(t.Context(), task) != nil {
				continue
			}
			if got, err := e.Receive(t.Context()); err != nil || !errors.Is(got[0].Err, errMetadata) {
				t.Errorf("an event whose type is not UTF-8: %v, %v", got, err)
			}
		}
		if diff := cmp.Diff([]time.Duration{0, 2500 * time.Millisecond, 9 * time.Second, 2500 * time.Millisecond}, waits); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
	})
}

func TestRequestsToTheSpout(t *testing.T) {
	compressed := func(text string) string {
		var b bytes.Buffer
		w := gzip.NewWriter(&b)
		_, err := io.WriteString(w, text)
		if err := errors.Join(err, w.Close()); err != nil {
			t.Fatal(err)
		}
		return b.String()
	}
	for name, c := range map[string]struct{ target, encoding, body, want string }{
		"gzip":              {"/", "GZIP", compressed("a"), "200 [[a / map[] map[Content-Encoding:GZIP]]]"},
		"too long":          {"/", "gzip", compressed(strings.Repeat("a", 101)), "413 "},
		"truncated":         {"/", "gzip", compressed("a")[:15], "400 "},
		"not gzip":          {"/", "gzip", "a", "400 "},
		"other compression": {"/", "br", "a", "415 "},
		"an invalid query":  {"/?a=%FC", "", "a", "400 "},
		"an invalid path":   {"/%FC", "", "a", "400 "},
		"an invalid header": {"/", "\xFC", "a", "400 "},
	} {
		v := catalog.Values{"format": "text", "token": "word", "max_bytes": 100, "timeout": time.Minute, "metadata": []string{"path", "query", "headers"}}
		decoder, err := codec.NewDecoder(v)
		if err != nil {
			t.Fatal(err)
		}
		s := &server{values: v, decoder: decoder, arrived: make(chan *request, 1)}
		r, w := httptest.NewRequest(http.MethodPost, c.target, strings.NewReader(c.body)), httptest.NewRecorder()
		r.Header = http.Header{"Authorization": {"Bearer word"}, "Content-Encoding": {c.encoding}}
		go func() {
			defer close(s.arrived)
			s.handle(w, r)
		}()
		var rows [][]any
		for arrived := range s.arrived {
			rows = arrived.rows
			arrived.done <- nil
		}
		if got := fmt.Sprint(w.Code, " ", rows); !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: %s %s, want %s", name, got, w.Body, c.want)
		}
	}
}
