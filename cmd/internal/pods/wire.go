package pods

import (
	"context"
	"crypto/ed25519"
	"crypto/hkdf"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/big"
	"net"
	"sync"
	"time"

	"github.com/hashicorp/yamux"
)

const (
	// A connection is closed when a ping, which is sent every pingEvery, has no answer for answerWithin.
	pingEvery    = 500 * time.Millisecond
	answerWithin = 3 * time.Second
	// requestWithin limits a request that only needs the disk of the other side.
	requestWithin = 30 * time.Second
)

// credentials returns the configuration with which both sides of a connection prove that they know a key and a token.
func credentials(key, token string) (*tls.Config, error) {
	const name = "gstorm-pod"
	seed, err := hkdf.Key(sha256.New, []byte(token), []byte(key), name, ed25519.SeedSize)
	if err != nil {
		return nil, err
	}
	private := ed25519.NewKeyFromSeed(seed)
	template := &x509.Certificate{SerialNumber: big.NewInt(1), DNSNames: []string{name}, NotBefore: time.Unix(0, 0), NotAfter: time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)}
	der, err := x509.CreateCertificate(nil, template, template, private.Public(), private)
	if err != nil {
		return nil, err
	}
	leaf, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, err
	}
	trusted := x509.NewCertPool()
	trusted.AddCert(leaf)
	return &tls.Config{
		Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: private}}, MinVersion: tls.VersionTLS13,
		ServerName: name, RootCAs: trusted, ClientCAs: trusted, ClientAuth: tls.RequireAndVerifyClientCert,
	}, nil
}

func dialer(config *tls.Config) func(ctx context.Context, address string) (net.Conn, error) {
	d := &tls.Dialer{NetDialer: &net.Dialer{Timeout: answerWithin}, Config: config}
	return func(ctx context.Context, address string) (net.Conn, error) { return d.DialContext(ctx, "tcp", address) }
}

func sessionConfig() *yamux.Config {
	c := yamux.DefaultConfig()
	c.KeepAliveInterval, c.ConnectionWriteTimeout, c.LogOutput = pingEvery, answerWithin, io.Discard
	return c
}

// method is the first value of a stream, and says what follows.
type method string

const (
	// Of a member.
	joinMethod    method = "join"    // a presence, again after each change
	entriesMethod method = "entries" // this and the next are the methods of deadletters.Store
	applyMethod   method = "apply"
	// Of the leader.
	workMethod    method = "work" // the member sends an address and gets an order; then it gets controls and sends statuses
	askMethod     method = "ask"
	restartMethod method = "restart"
	finishMethod  method = "finish"
	tapMethod     method = "tap" // a reply, and then the lines
)

// stream carries JSON values in both directions. One goroutine may send while another one receives.
type stream struct {
	conn net.Conn
	in   *json.Decoder
	stop func() bool
}

// newStream returns a stream that is closed when ctx ends.
func newStream(ctx context.Context, conn net.Conn) *stream {
	s := &stream{conn: conn, in: json.NewDecoder(conn)}
	s.stop = context.AfterFunc(ctx, s.abort)
	return s
}

func open(ctx context.Context, session *yamux.Session, m method) (*stream, error) {
	conn, err := session.Open()
	if err != nil {
		return nil, err
	}
	s := newStream(ctx, conn)
	if err := s.send(m); err != nil {
		s.close()
		return nil, err
	}
	return s, nil
}

func (s *stream) send(v any) error {
	out := json.NewEncoder(s.conn)
	out.SetEscapeHTML(false) // the values of dead letters stay as they are
	return out.Encode(v)
}

func (s *stream) receive(v any) error { return s.in.Decode(v) }

func (s *stream) abort() {
	_ = s.conn.SetDeadline(time.Unix(1, 0)) // Close does not interrupt a read
	_ = s.conn.Close()
}

func (s *stream) close() {
	s.stop()
	s.abort()
}

// handlers serve the streams that the other side opens. A stream is closed when its handler returns.
type handlers map[method]func(ctx context.Context, s *stream)

// serve returns when the session has ended, and all handlers too. It closes the session when ctx ends.
func (h handlers) serve(ctx context.Context, session *yamux.Session) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	defer func() { _ = session.Close() }()
	for {
		conn, err := session.AcceptStreamWithContext(ctx)
		if err != nil {
			return
		}
		running.Go(func() {
			s := newStream(ctx, conn)
			defer s.close()
			var m method
			if s.receive(&m) == nil && h[m] != nil {
				h[m](ctx, s)
			}
		})
	}
}

// reply is the answer to a request. It can have both a value and an error.
type reply[T any] struct {
	Value T
	Error string
}

func replyOf[T any](value T, err error) reply[T] {
	if err != nil {
		return reply[T]{value, err.Error()}
	}
	return reply[T]{Value: value}
}

// answering returns the handler of a method with one request and one reply.
func answering[Request, Value any](f func(Request) (Value, error)) func(context.Context, *stream) {
	return func(_ context.Context, s *stream) {
		var request Request
		if s.receive(&request) == nil {
			_ = s.send(replyOf(f(request))) // the caller notices
		}
	}
}

// exchange sends a request and returns its reply.
func exchange[Value any](s *stream, request any) (Value, error) {
	var r reply[Value]
	err := s.send(request)
	if err == nil {
		err = s.receive(&r)
	}
	if err != nil {
		return r.Value, fmt.Errorf("the other pod does not answer: %w", err)
	}
	if r.Error != "" {
		return r.Value, errors.New(r.Error)
	}
	return r.Value, nil
}

// call is exchange with a stream of its own.
func call[Value any](ctx context.Context, session *yamux.Session, m method, request any) (v Value, err error) {
	ctx, cancel := context.WithTimeout(ctx, requestWithin)
	defer cancel()
	s, err := open(ctx, session, m)
	if err != nil {
		return v, fmt.Errorf("the other pod does not answer: %w", err)
	}
	defer s.close()
	return exchange[Value](s, request)
}
