// Package socket carries many GET requests over one WebSocket. Browsers open at most six HTTP/1.1 connections to a server, for all windows
// together, and an answer that goes on, such as a live log, takes one of them for as long as it lasts. WebSockets do not count.
//
// The client sends {"id": 1, "get": "/v1/live?overview=1", "token": "..."}, and {"id": 1, "stop": true} when it needs no more. The server sends
// {"id": 1, "status": 200}, then the body in binary messages, which begin with the id as four bytes, the highest first, and {"id": 1, "end": true}.
package socket

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"net/http"
	"net/url"
	"runtime/debug"
	"strings"
	"sync"
	"time"

	"github.com/gorilla/websocket"
)

const (
	// mostRequests is how many requests a client can make at the same time.
	mostRequests = 50
	// longestRequest is the maximum size of a message of the client in bytes.
	longestRequest = 64 << 10
	// writeLimit is how long a message may take. A client that takes longer is gone.
	writeLimit = 10 * time.Second
	// full is the number of bytes at which a part of a body is sent without being flushed.
	full = 32 << 10
)

// Handler answers the requests of each WebSocket as next does. The requests have the address, the TLS state, the cookies and the context of the connection,
// and the token that the client gives. Only pages of the same host are accepted.
func Handler(next http.Handler) http.Handler {
	upgrader := websocket.Upgrader{CheckOrigin: SameOrigin}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		conn, err := upgrader.Upgrade(w, r, nil)
		if err != nil {
			return // the client has its answer
		}
		ctx, cancel := context.WithCancel(r.Context())
		s := &session{next: next, opened: r, conn: conn, stops: map[uint32]context.CancelFunc{}}
		closing := context.AfterFunc(ctx, func() { _ = conn.Close() })
		s.read(ctx)
		cancel()
		closing()
		s.running.Wait()
		_ = conn.Close() // it may be closed already
	})
}

// SameOrigin reports whether a request has no Origin, or that of its own host. Behind a proxy that host is in X-Forwarded-Host, which
// pages of other origins can't set.
func SameOrigin(r *http.Request) bool {
	origin := r.Header.Get("Origin")
	if origin == "" {
		return true
	}
	from, err := url.Parse(origin)
	forwarded, _, _ := strings.Cut(r.Header.Get("X-Forwarded-Host"), ",")
	return err == nil && from.Host != "" && (strings.EqualFold(from.Host, r.Host) || strings.EqualFold(from.Host, strings.TrimSpace(forwarded)))
}

// session is one WebSocket.
type session struct {
	next    http.Handler
	opened  *http.Request
	conn    *websocket.Conn
	running sync.WaitGroup

	writing sync.Mutex // held while a message is written

	mu    sync.Mutex // guards stops
	stops map[uint32]context.CancelFunc
}

type request struct {
	ID    uint32 `json:"id"`
	Get   string `json:"get"`
	Token string `json:"token"`
	Stop  bool   `json:"stop"`
}

type notice struct {
	ID     uint32 `json:"id"`
	Status int    `json:"status,omitempty"`
	End    bool   `json:"end,omitempty"`
}

// read carries out what the client asks for, until the connection ends.
func (s *session) read(ctx context.Context) {
	s.conn.SetReadLimit(longestRequest)
	for {
		var r request
		if s.conn.ReadJSON(&r) != nil {
			return
		}
		s.mu.Lock()
		stop, known := s.stops[r.ID]
		most := len(s.stops) >= mostRequests
		s.mu.Unlock()
		switch {
		case r.Stop && known:
			stop()
		case r.Stop: // it has ended meanwhile
		case known || most:
			return // no page of gstorm does that
		default:
			s.start(ctx, &r)
		}
	}
}

func (s *session) start(ctx context.Context, r *request) {
	ctx, cancel := context.WithCancel(ctx)
	s.mu.Lock()
	s.stops[r.ID] = cancel
	s.mu.Unlock()
	s.running.Go(func() {
		defer func() {
			cancel()
			s.mu.Lock()
			delete(s.stops, r.ID)
			s.mu.Unlock()
		}()
		s.answer(ctx, r)
	})
}

// answer has next answer a request.
func (s *session) answer(ctx context.Context, r *request) {
	to := &response{session: s, id: r.ID, header: http.Header{}}
	address, err := url.ParseRequestURI(r.Get)
	if err != nil || address.Host != "" {
		to.WriteHeader(http.StatusBadRequest)
		to.end()
		return
	}
	inner := (&http.Request{
		Method: http.MethodGet, URL: address, Proto: "HTTP/1.1", ProtoMajor: 1, ProtoMinor: 1, Header: http.Header{"Sec-Fetch-Site": {"same-origin"}}, Body: http.NoBody,
		Host: s.opened.Host, RemoteAddr: s.opened.RemoteAddr, RequestURI: r.Get, TLS: s.opened.TLS,
	}).WithContext(ctx)
	for _, name := range []string{"Cookie", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Prefix", "X-Forwarded-Proto"} {
		if values := s.opened.Header[name]; values != nil {
			inner.Header[name] = values
		}
	}
	if r.Token != "" {
		inner.Header.Set("Authorization", "Bearer "+r.Token)
	}
	defer func() {
		if failed := recover(); failed != nil {
			_ = s.conn.Close() // the client must not take a part of an answer for all of it
			if err, ok := failed.(error); !ok || !errors.Is(err, http.ErrAbortHandler) {
				s.report(failed)
			}
		}
	}()
	s.next.ServeHTTP(to, inner)
	to.end()
}

// report logs a panic of a handler, as the server does for its own requests. The program goes on.
func (s *session) report(failed any) {
	if server, ok := s.opened.Context().Value(http.ServerContextKey).(*http.Server); ok && server.ErrorLog != nil {
		server.ErrorLog.Printf("panic while answering %s: %v\n%s", s.opened.RemoteAddr, failed, debug.Stack())
	}
}

// write sends a message.
func (s *session) write(kind int, message []byte) error {
	s.writing.Lock()
	defer s.writing.Unlock()
	if err := s.conn.SetWriteDeadline(time.Now().Add(writeLimit)); err != nil {
		return err
	}
	return s.conn.WriteMessage(kind, message)
}

func (s *session) notify(n notice) error {
	s.writing.Lock()
	defer s.writing.Unlock()
	if err := s.conn.SetWriteDeadline(time.Now().Add(writeLimit)); err != nil {
		return err
	}
	return s.conn.WriteJSON(n)
}

// response is the http.ResponseWriter of one request. Only the goroutine of the request uses it, or one that it waits for.
type response struct {
	session *session
	id      uint32
	header  http.Header

	mu     sync.Mutex // guards all below: a proxy flushes in a goroutine of its own
	status int
	body   bytes.Buffer
}

// Header implements http.ResponseWriter.
func (r *response) Header() http.Header { return r.header }

// WriteHeader implements http.ResponseWriter. The client gets the status only.
func (r *response) WriteHeader(status int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.begin(status)
}

func (r *response) begin(status int) {
	if r.status == 0 && status >= http.StatusOK { // 1xx are not the answer
		r.status = status
		_ = r.session.notify(notice{ID: r.id, Status: status}) // what is written next fails, too
	}
}

// Write implements http.ResponseWriter.
func (r *response) Write(p []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.begin(http.StatusOK)
	if r.body.Len() == 0 {
		r.body.Write(binary.BigEndian.AppendUint32(nil, r.id))
	}
	r.body.Write(p)
	if r.body.Len() >= full {
		return len(p), r.flush()
	}
	return len(p), nil
}

// FlushError is for http.ResponseController.
func (r *response) FlushError() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.begin(http.StatusOK)
	return r.flush()
}

// Flush implements http.Flusher.
func (r *response) Flush() { _ = r.FlushError() }

func (r *response) flush() error {
	if r.body.Len() == 0 {
		return nil
	}
	defer r.body.Reset()
	return r.session.write(websocket.BinaryMessage, r.body.Bytes())
}

// SetWriteDeadline is for http.ResponseController. Each message has a limit of its own.
func (r *response) SetWriteDeadline(time.Time) error { return nil }

func (r *response) end() {
	if r.FlushError() == nil {
		_ = r.session.notify(notice{ID: r.id, End: true}) // the client may be gone
	}
}
