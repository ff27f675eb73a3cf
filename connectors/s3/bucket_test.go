package s3

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
)

// cutOnce answers like S3, but ends the first answer with an object in its middle.
type cutOnce struct {
	http.Handler
	cut atomic.Bool
}

func (c *cutOnce) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodGet || !strings.HasSuffix(r.URL.Path, "/rows") || c.cut.Swap(true) {
		c.Handler.ServeHTTP(w, r)
		return
	}
	whole := httptest.NewRecorder()
	c.Handler.ServeHTTP(whole, r)
	for name, values := range whole.Header() {
		w.Header()[name] = values
	}
	w.Header().Set("Content-Length", strconv.Itoa(whole.Body.Len()))
	w.WriteHeader(whole.Code)
	_, _ = w.Write(whole.Body.Bytes()[:whole.Body.Len()/2])
	panic(http.ErrAbortHandler)
}

func TestACutObjectLosesNoRows(t *testing.T) {
	backend := s3mem.New()
	s := httptest.NewServer(&cutOnce{Handler: gofakes3.New(backend).Server()})
	defer s.Close()
	if err := backend.CreateBucket("bucket"); err != nil {
		t.Fatal(err)
	}
	var text strings.Builder
	const rows = 20_000
	for i := range rows {
		_, _ = fmt.Fprintf(&text, "row %d\n", i)
	}
	put(t, s.URL, "bucket", "rows", []byte(text.String()))
	spout := connectortest.NewSpout(t, spoutDefinition(), login(map[string]any{"url": s.URL, "bucket": "bucket", "stop_at_end": true}))
	connectortest.Open(t, spout)
	var r connectortest.Recorder
	for err := error(nil); err == nil; {
		err = spout.Next(t.Context(), gstorm.NewSpoutCollector(&r))
	}
	if got := r.Emitted(); len(got) != rows || got[rows-1].Values[0] != fmt.Sprintf("row %d", rows-1) {
		t.Errorf("%d rows came, not %d", len(got), rows)
	}
	connectortest.Close(t, spout)
}

// emitAll returns what the spout emits of an object, and the error with which it ends.
func emitAll(t *testing.T, text string, options map[string]any) ([]connectortest.Emission, error) {
	t.Helper()
	s, backend := service(t)
	if err := backend.CreateBucket("bucket"); err != nil {
		t.Fatal(err)
	}
	put(t, s.URL, "bucket", "rows", []byte(text))
	options["url"], options["bucket"], options["stop_at_end"] = s.URL, "bucket", true
	spout := connectortest.NewSpout(t, spoutDefinition(), login(options))
	connectortest.Open(t, spout)
	var r connectortest.Recorder
	var err error
	for err == nil {
		err = spout.Next(t.Context(), gstorm.NewSpoutCollector(&r))
	}
	connectortest.Close(t, spout)
	return r.Emitted(), err
}

func TestALongLineEndsTheTopology(t *testing.T) {
	if _, err := emitAll(t, "a\nlong\n", map[string]any{"long_lines": "fail", "max_line_bytes": 3}); err == nil || !strings.HasSuffix(err.Error(), "line 2: it is longer than max_line_bytes (3)") {
		t.Error(err)
	}
}

// An invalid row comes on the stream errors in every format, and the rows after it are read.
func TestInvalidRowsAreEmittedAsErrors(t *testing.T) {
	for format, text := range map[string]string{"csv": "a,b\n1,2\n3,4,5\n6,7\n", "json": "{\"a\":1}\nx\n{}\n", "text": "a\ngr\xFCn\nb\n"} {
		got, err := emitAll(t, text, map[string]any{"format": format})
		if len(got) != 3 || got[1].Stream != "errors" || !errors.Is(err, gstorm.ErrFinished) {
			t.Errorf("%s: %v %v", format, got, err)
		}
	}
}
