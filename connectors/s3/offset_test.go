package s3

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
)

// logs is a bucket in which each object has its name as its only row.
type logs struct {
	*testing.T
	url      string
	backend  gofakes3.Backend
	listings atomic.Int64
	losses   []error // of the last run
	clock    *lateClock
}

// lateClock gives objects their times. It is behind by a delay.
type lateClock struct{ delay atomic.Int64 }

func (c *lateClock) Now() time.Time { return time.Now().Add(-time.Duration(c.delay.Load())) }

func (c *lateClock) Since(t time.Time) time.Duration { return c.Now().Sub(t) }

// newLogs returns a bucket with objects. refuse returns the code of the service's error for a request; "": none.
func newLogs(t *testing.T, refuse func(*http.Request) string, objects ...string) *logs {
	l := &logs{T: t, clock: &lateClock{}}
	l.backend = s3mem.New(s3mem.WithTimeSource(l.clock))
	handler := gofakes3.New(l.backend).Server()
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Has("list-type") {
			l.listings.Add(1)
		}
		if refuse != nil && refuse(r) != "" {
			w.WriteHeader(http.StatusForbidden)
			_, _ = fmt.Fprintf(w, "<Error><Code>%s</Code><Message>refused</Message></Error>", refuse(r))
			return
		}
		handler.ServeHTTP(w, r)
	}))
	t.Cleanup(s.Close)
	if l.url = s.URL; l.backend.CreateBucket("logs") != nil {
		t.Fatal("no bucket")
	}
	for _, name := range objects {
		l.put(name, name)
	}
	return l
}

func (l *logs) put(name, text string) {
	meta := map[string]string{"Last-Modified": "Mon, 02 Jan 2006 15:04:05 GMT"}
	if _, err := l.backend.PutObject("logs", name, meta, strings.NewReader(text), int64(len(text)), nil); err != nil {
		l.Fatal(err)
	}
}

// run reads to the end, and returns the rows and the error as one text. With positions, it is a run with checkpoints.
func (l *logs) run(p connectortest.Positions, options map[string]any) string {
	l.Helper()
	options["url"], options["bucket"], options["stop_at_end"] = l.url, "logs", true
	spout, task := connectortest.NewSpout(l.T, spoutDefinition(), login(options)), connectortest.Task(l.T, 0, 1)
	task.Commits = p != nil
	err := p.OpenAs(l.T, spout, task)
	var r connectortest.Recorder
	for err == nil {
		err = spout.Next(l.Context(), gstorm.NewSpoutCollector(&r))
	}
	var got []string
	for _, e := range r.Emitted() {
		got = append(got, e.Values[0].(string))
		spout.(gstorm.Acknowledger).Ack(e.ID)
	}
	if !errors.Is(err, gstorm.ErrFinished) {
		got = append(got, err.Error())
	}
	if l.losses = r.Losses(); p != nil {
		p.Add(l.T, spout)
	}
	connectortest.Close(l.T, spout)
	return strings.Join(got, " ")
}

func (l *logs) expect(p connectortest.Positions, options map[string]any, want string) {
	l.Helper()
	got := l.run(p, options)
	if prefix, open := strings.CutSuffix(want, "..."); got != want && !(open && strings.HasPrefix(got, prefix)) {
		l.Errorf("got %q, want %q", got, want)
	}
}

func withAndWithoutState(t *testing.T, test func(t *testing.T, p connectortest.Positions)) {
	t.Run("group", func(t *testing.T) { test(t, nil) })
	t.Run("state", func(t *testing.T) { test(t, connectortest.Positions{}) })
}

func TestABadObjectIsLostAlone(t *testing.T) {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	_, err := io.WriteString(w, "2\n")
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	withAndWithoutState(t, func(t *testing.T, p connectortest.Positions) {
		l := newLogs(t, func(r *http.Request) string { return map[string]string{"/logs/4": archived}[r.URL.Path] }, "1", "4", "5")
		l.put("2", b.String()[:b.Len()-4])
		l.put("3", "\x1f\x8bno header of gzip")
		l.put("6", b.String()[:5])
		l.expect(p, map[string]any{}, "1 2 5")
		if len(l.losses) != 4 || !strings.Contains(l.losses[0].Error(), "object 2, line 2: the rest of the object can't be read") {
			t.Errorf("losses: %q", l.losses)
		}
		if l.expect(p, map[string]any{}, ""); len(l.losses) > 0 {
			t.Errorf("losses of the next run: %q", l.losses)
		}
		l.expect(nil, map[string]any{"group": "strict", "on_error": "fail"}, "1 read object 2 after line 1: unexpected EOF")
	})
}

func TestAClosedConnectionIsNotAnEmptyObject(t *testing.T) {
	var requests atomic.Int64
	l := newLogs(t, func(r *http.Request) string {
		if r.URL.Path == "/logs/1" && requests.Add(1) <= 3 { // net/http itself retries on other connections
			panic(http.ErrAbortHandler)
		}
		return ""
	}, "1", "2")
	l.expect(nil, map[string]any{}, "1 2")
}

func TestAChangedPrefixTakesEffectOrIsRefused(t *testing.T) {
	withAndWithoutState(t, func(t *testing.T, p connectortest.Positions) {
		l := newLogs(t, nil, "a/1", "b/1", "b/2", "c/1")
		l.expect(p, map[string]any{"prefix": "c/"}, "c/1")
		l.expect(p, map[string]any{"prefix": "b/1"}, "b/1")
		l.expect(p, map[string]any{"prefix": "b/"}, "b/2")
		l.expect(p, map[string]any{}, `option prefix has changed to "", and objects such as a/1 are before the stored offset...`)
		l.expect(p, map[string]any{"prefix": "b/1"}, "")
		l.expect(p, map[string]any{"prefix": "b/"}, "")
	})
}

func TestOffsetsWithoutAPrefixStillLoad(t *testing.T) {
	const offset = `{"object":"b/1","end":2}`
	withAndWithoutState(t, func(t *testing.T, p connectortest.Positions) {
		l := newLogs(t, nil, "a/1", "b/2")
		if l.put("b/1", "x\ny\n"); p != nil {
			p["logs"] = json.RawMessage(offset)
		} else {
			l.put(folder+"test-component", offset)
		}
		l.expect(p, map[string]any{"prefix": "a/"}, `option prefix has changed to "a/"...`)
		l.expect(p, map[string]any{"prefix": "b/"}, "y b/2")
	})
}

func TestStartNewStoresWhereItBegan(t *testing.T) {
	for _, before := range [][]string{nil, {"1"}} {
		withAndWithoutState(t, func(t *testing.T, p connectortest.Positions) {
			l := newLogs(t, nil, before...)
			l.expect(p, map[string]any{"start": "new"}, "")
			l.put("2", "2")
			clear(p) // as after a crash before the first checkpoint
			l.expect(p, map[string]any{"start": "new"}, "2")
		})
	}
}

func TestReadOnlyKeys(t *testing.T) {
	for _, denied := range []func(r *http.Request) bool{
		func(r *http.Request) bool { return r.Method == http.MethodPut },
		func(r *http.Request) bool { // a key for one prefix
			return !strings.HasPrefix(r.URL.Path, "/logs/a/") && r.URL.Query().Get("prefix") != "a/"
		},
	} {
		l := newLogs(t, func(r *http.Request) string { return map[bool]string{true: accessDenied}[denied(r)] }, "a/1")
		l.expect(nil, map[string]any{"prefix": "a/"}, "the access key may not store the offset in the object .gstorm/test-component; allow it to read and write that object, or run with --state...")
		p := connectortest.Positions{}
		l.expect(p, map[string]any{"prefix": "a/"}, "a/1")
		l.put("a/2", "a/2")
		l.expect(p, map[string]any{"prefix": "a/"}, "a/2")
	}
}

func TestOneListingServesManyObjects(t *testing.T) {
	objects := strings.Fields("a b c d e f g h")
	l := newLogs(t, nil, objects...)
	if l.expect(nil, map[string]any{}, strings.Join(objects, " ")); l.listings.Load() != 2 { // the second one finds the end
		t.Errorf("%d listings", l.listings.Load())
	}
}
