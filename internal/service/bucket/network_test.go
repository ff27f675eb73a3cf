package bucket

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/gstorm/gstorm/internal/sys/backoff"
	"github.com/gstorm/gstorm/internal/sys/s3client"
	"github.com/gstorm/gstorm/internal/testkit/cases"
)

// simulated is S3 without sockets, so that the real client runs in simulated time.
type simulated struct {
	backend *s3mem.Backend
	late    sync.WaitGroup // requests that are on their way

	mu      sync.Mutex // one request has its effect at a time
	handler http.Handler
}

func newSimulated(t *testing.T) *simulated {
	s := &simulated{backend: s3mem.New()}
	if err := s.backend.CreateBucket("bin"); err != nil {
		t.Fatal(err)
	}
	s.handler = gofakes3.New(s.backend, gofakes3.WithTimeSkewLimit(0)).Server()
	t.Cleanup(s.late.Wait)
	return s
}

// fault is what happens to one request. The zero value is nothing.
type fault struct {
	status      int           // is the answer, and the request has no effect
	refused     bool          // the connection fails before the request
	delay       time.Duration // until the request has its effect, also if its client has given up
	lost        bool          // the connection fails after the effect
	answerDelay time.Duration
	cut         float64       // the answer's body ends after this share; 0: it does not
	hangs       bool          // the connection stays open after the cut
	ignoreRange bool          // the whole object is the answer
	perKilobyte time.Duration // the speed of the link, in both directions
}

// link is the connection of one client.
type link struct {
	store *simulated
	fault func(*http.Request) fault // nil: there are none
}

// open returns the prefix p over a link.
func (s *simulated) open(faults func(*http.Request) fault) Objects {
	return &s3{bucket: "bin", prefix: "p", options: s3client.Options{
		Endpoint: &url.URL{Scheme: "https", Host: "store.invalid"}, Region: "eu-west-1", Keys: credentials.NewStaticV4("dummy", "dummy", ""),
		Attempts: attempts, Transport: link{s, faults},
	}}
}

func (l link) RoundTrip(r *http.Request) (*http.Response, error) {
	var f fault
	if l.fault != nil {
		f = l.fault(r)
	}
	ctx := r.Context()
	if f.refused || ctx.Err() != nil {
		return nil, errNetwork
	}
	var body bytes.Buffer
	if r.Body != nil {
		if _, err := body.ReadFrom(&wire{ctx, r.Body, f.perKilobyte, io.EOF}); err != nil {
			return nil, err
		}
	}
	arrived := httptest.NewRequest(r.Method, r.URL.String(), &body)
	arrived.Header = r.Header.Clone()
	arrived.Header.Set("Content-Length", fmt.Sprint(body.Len()))
	if f.ignoreRange {
		arrived.Header.Del("Range")
	}
	answer, handled := httptest.NewRecorder(), make(chan struct{})
	l.store.late.Go(func() {
		defer close(handled)
		<-time.After(f.delay)
		if f.status != 0 {
			answer.WriteHeader(f.status)
			return
		}
		l.store.mu.Lock()
		defer l.store.mu.Unlock()
		l.store.handler.ServeHTTP(answer, arrived)
	})
	select {
	case <-handled:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if backoff.Sleep(ctx, f.answerDelay) != nil || f.lost {
		return nil, errNetwork
	}
	response := answer.Result()
	content := &wire{ctx, answer.Body, f.perKilobyte, io.EOF}
	if f.cut > 0 && answer.Body.Len() > 0 {
		content.from, content.end = io.LimitReader(answer.Body, int64(f.cut*float64(answer.Body.Len()))), io.ErrUnexpectedEOF
		if f.hangs {
			content.end = nil
		}
	}
	response.Body, response.Request = io.NopCloser(content), r
	return response, nil
}

// wire is a body on a link.
type wire struct {
	ctx         context.Context
	from        io.Reader
	perKilobyte time.Duration
	end         error // nil: it hangs at its end
}

func (w *wire) Read(p []byte) (int, error) {
	n, err := w.from.Read(p[:min(len(p), 4<<10)])
	if err := backoff.Sleep(w.ctx, time.Duration(n)*w.perKilobyte/1000); err != nil {
		return 0, err
	}
	switch {
	case n > 0:
		return n, nil
	case !errors.Is(err, io.EOF):
		return 0, err
	case w.end == nil:
		<-w.ctx.Done()
		return 0, w.ctx.Err()
	}
	return 0, w.end
}

func isHead(r *http.Request) bool { return strings.HasSuffix(r.URL.Path, "/"+headKey) }

// TestAHealthyOwnerIsNotDeposed: another run waits for the state, while some requests of the owner are slow or fail.
func TestAHealthyOwnerIsNotDeposed(t *testing.T) {
	for name, faults := range map[string]func(r *http.Request, n int64) fault{
		"writes of head land late": func(r *http.Request, n int64) (f fault) {
			if isHead(r) && n%3 != 0 {
				f.delay = 12 * time.Second
			}
			return f
		},
		"answers come late": func(_ *http.Request, n int64) (f fault) {
			if n%5 < 2 {
				f.answerDelay = time.Minute
			}
			return f
		},
		"all requests are slow": func(*http.Request, int64) fault { return fault{delay: 2500 * time.Millisecond} },
		"uploads take minutes": func(r *http.Request, _ int64) (f fault) {
			if !isHead(r) {
				f.perKilobyte = time.Second / 2
			}
			return f
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				store := newSimulated(t)
				var requests atomic.Int64
				var faulty atomic.Bool
				owner := mustStart(t, store.open(func(r *http.Request) fault {
					if !faulty.Load() {
						return fault{}
					}
					return faults(r, requests.Add(1))
				}))
				faulty.Store(true)
				var rival sync.WaitGroup
				defer rival.Wait()
				rival.Go(func() {
					if _, err := start(t, store.open(nil), "job"); err == nil || !strings.Contains(err.Error(), "is in use") {
						t.Errorf("the other run gets %v", err)
					}
				})
				for _, size := range []int{1, 200_000, 1, 1} {
					owner.must(owner.put("a", strings.Repeat("1", size)))
					<-time.After(10 * time.Second)
				}
			})
		})
	}
}

// TestDownloadsResume: each request gets only a part of an object, over a link on which the whole takes many minutes.
func TestDownloadsResume(t *testing.T) {
	for _, f := range []fault{{cut: 0.3}, {cut: 0.3, hangs: true}} {
		synctest.Test(t, func(t *testing.T) {
			store, value := newSimulated(t), strings.Repeat("1", 300_000)
			r := mustStart(t, store.open(nil))
			r.must(errors.Join(r.put("a", value), r.rebase(), r.put("b", value), r.Close()))
			var requests atomic.Int64
			dir := filepath.Join(t.TempDir(), "copy")
			r.must(Download(t.Context(), store.open(func(r *http.Request) fault {
				if isHead(r) {
					return fault{}
				}
				if requests.Add(1)%8 == 0 {
					return fault{ignoreRange: true}
				}
				return fault{cut: f.cut, hangs: f.hangs, perKilobyte: time.Second / 4}
			}), dir))
			if got := valuesIn(t, dir); got["a"] != value || got["b"] != value {
				t.Error("the values differ")
			}
		})
	}
}

func TestRequestsWithoutProgressEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		objects, ctx := newSimulated(t).open(func(*http.Request) fault { return fault{answerDelay: 1000 * time.Hour} }), t.Context()
		_, _, get := objects.Get(ctx, "k")
		_, put := objects.Put(ctx, "k", strings.NewReader("1"), 1, "")
		_, stream := objects.Put(ctx, "k", strings.NewReader("1"), -1, "")
		_, conditional := objects.Put(ctx, "k", strings.NewReader("1"), 1, Absent)
		_, list := objects.List(ctx, "")
		for i, err := range []error{get, put, stream, conditional, list, objects.Delete(ctx, "k")} {
			if err == nil || !strings.Contains(err.Error(), "has stalled") {
				t.Errorf("request %d ends with %v", i, err)
			}
		}
	})
}

// TestAnUploadInParts: each part is sent again after a failure. If the source fails, there is no object.
func TestAnUploadInParts(t *testing.T) {
	cases.Heavy(t)
	synctest.Test(t, func(t *testing.T) {
		var parts atomic.Int64
		objects := newSimulated(t).open(func(r *http.Request) fault { return fault{lost: r.Method == http.MethodPut && parts.Add(1)%2 == 1} })
		text := bytes.Repeat([]byte("0123456"), partSize/7+1)
		if _, err := objects.Put(t.Context(), "broken", io.MultiReader(strings.NewReader("1"), iotest.ErrReader(io.ErrUnexpectedEOF)), -1, ""); err == nil {
			t.Error("the failure of a source is taken for its end")
		}
		if _, err := objects.Put(t.Context(), "whole", bytes.NewReader(text), -1, ""); err != nil {
			t.Fatal(err)
		}
		got, err := readAll(t.Context(), objects, object{Key: "whole", Size: int64(len(text)), Sum: crc32.Checksum(text, castagnoli)})
		keys, _ := objects.List(t.Context(), "")
		if err != nil || !bytes.Equal(got, text) || len(keys) != 1 {
			t.Errorf("the objects are %v, and the error is %v", keys, err)
		}
	})
}

// TestOneWriteASecond: R2 refuses faster writes to one key.
func TestOneWriteASecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var mu sync.Mutex
		written := map[string]time.Time{}
		r := mustStart(t, newSimulated(t).open(func(r *http.Request) (f fault) {
			mu.Lock()
			defer mu.Unlock()
			if r.Method == http.MethodPut && time.Since(written[r.URL.Path]) < time.Second {
				f.status = http.StatusTooManyRequests
			} else if r.Method == http.MethodPut {
				written[r.URL.Path] = time.Now()
			}
			return f
		}))
		r.must(errors.Join(r.put("a", "1"), r.put("a", "2"), r.Close()))
	})
}
