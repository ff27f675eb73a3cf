// Package port serves two protocols on the agent's single port: requests (HTTP), and connections for the replicated log. They are
// distinguished by the first byte, because no HTTP method begins with a lower-case letter.
package port

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"sync"
	"syscall"
	"time"
)

// prelude is the beginning of a connection for the log. The version of the format and a line end follow. The answer is a line
// too: accepted, or the reason for a refusal.
const (
	prelude  = "gstorm-log/"
	form     = "1"
	accepted = "ok"
	maxLine  = 512
)

// tlsRecord is the first byte of a TLS connection.
const tlsRecord = 0x16

// greetTimeout is how long a connection may take to say what it is for.
const greetTimeout = 10 * time.Second

// Port accepts connections and separates those for requests from those for the log.
type Port struct {
	listener net.Listener
	tls      *tls.Config // nil if connections are not encrypted
	member   func(tls.ConnectionState) bool
	refused  func(from net.Addr, err error)
	requests *queue
	log      *queue
}

// New returns a Port for a listener, which it then owns. The caller has to call Run. If config is not nil, all connections are
// encrypted, and only those for which member returns true may be for the log. refused is called for each connection that is
// refused, from any goroutine.
func New(l net.Listener, config *tls.Config, member func(tls.ConnectionState) bool, refused func(from net.Addr, err error)) *Port {
	return &Port{listener: l, tls: config, member: member, refused: refused, requests: newQueue(l.Addr()), log: newQueue(l.Addr())}
}

// Requests returns a listener for the HTTP connections.
func (p *Port) Requests() net.Listener { return p.requests }

// Log returns a listener for the connections of the replicated log.
func (p *Port) Log() net.Listener { return p.log }

// Run accepts connections until ctx ends or the listener fails.
func (p *Port) Run(ctx context.Context) error {
	stop := context.AfterFunc(ctx, func() { _ = p.listener.Close() })
	defer stop()
	defer func() { _ = p.requests.Close() }()
	defer func() { _ = p.log.Close() }()
	var sorting sync.WaitGroup
	defer sorting.Wait()
	for {
		conn, err := p.listener.Accept()
		if errors.Is(err, net.ErrClosed) || ctx.Err() != nil {
			return nil
		}
		if err != nil { // for example, too many open files
			select {
			case <-ctx.Done():
			case <-time.After(10 * time.Millisecond):
			}
			continue
		}
		sorting.Go(func() { p.sort(ctx, conn) })
	}
}

// sort passes a connection to the right listener, or closes it.
func (p *Port) sort(ctx context.Context, conn net.Conn) {
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	c, queue, err := p.meet(ctx, conn)
	if err == nil {
		err = conn.SetDeadline(time.Time{})
	}
	if err == nil && queue.put(c) {
		return
	}
	_ = conn.Close()
	if err != nil && !gone(err) && ctx.Err() == nil {
		p.refused(conn.RemoteAddr(), err)
	}
}

// gone reports whether an error only says that the other side has closed the connection or sends nothing. Programs that check
// whether a port is open do that.
func gone(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, os.ErrDeadlineExceeded) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, net.ErrClosed)
}

// meet finds out what a connection is for.
func (p *Port) meet(ctx context.Context, conn net.Conn) (*Conn, *queue, error) {
	if err := conn.SetDeadline(time.Now().Add(greetTimeout)); err != nil {
		return nil, nil, err
	}
	c := &Conn{Conn: conn}
	if p.tls != nil {
		secure := tls.Server(conn, p.tls)
		if err := secure.HandshakeContext(ctx); err != nil {
			return nil, nil, explain(err)
		}
		state := secure.ConnectionState()
		c.Conn, c.State = secure, &state
	}
	c.from = bufio.NewReader(c.Conn)
	first, err := c.from.Peek(1)
	switch {
	case err != nil && c.State != nil && !gone(err): // a client that rejects the certificate says so only after the handshake
		return nil, nil, explain(err)
	case err != nil:
		return nil, nil, err
	case first[0] == tlsRecord && p.tls == nil:
		return nil, nil, errors.New("it uses TLS, but this agent has no certificate: give certificates to all agents, or to none (settings ca, cert and key)")
	case first[0] != prelude[0]:
		return c, p.requests, nil
	}
	said, err := readLine(c.from)
	if err != nil {
		return nil, nil, err
	}
	answer := accepted
	if why := p.unfit(c, said); why != "" {
		answer, err = why, errors.New("it wants to take part in the cluster's log: "+why)
	}
	_, failed := io.WriteString(c.Conn, answer+"\n")
	return c, p.log, errors.Join(err, failed)
}

// unfit returns why a connection can't be for the log, or "" if it can.
func (p *Port) unfit(c *Conn, said string) string {
	spoken, ok := strings.CutPrefix(said, prelude)
	switch {
	case !ok:
		return "it does not begin like a connection of an agent"
	case spoken != form:
		return fmt.Sprintf("this agent uses version %s of the log's protocol, and the other one %.20q: install the same version of gstorm on all machines", form, spoken)
	case c.State != nil && !p.member(*c.State):
		return "its certificate is not that of a member of the cluster (settings ca, cert, key and peer-name)"
	}
	return ""
}

// explain adds the usual cause of a failed TLS handshake, and what to do.
func explain(err error) error {
	var plain tls.RecordHeaderError
	var unknown x509.UnknownAuthorityError
	switch {
	case errors.As(err, &plain):
		if plain.Conn != nil {
			tellPlainly(plain.Conn)
		}
		return errors.New("it does not use TLS, but this agent has certificates: give certificates to all agents, or to none (settings ca, cert and key; --ca for users)")
	case errors.As(err, &unknown):
		return fmt.Errorf("its certificate was not issued by this agent's authority (setting ca): %w", err)
	case strings.Contains(err.Error(), "remote error: tls:"):
		return fmt.Errorf("it rejects this agent's certificate: were both issued by the same authority (setting ca), and is this one still valid? %w", err)
	}
	return err
}

// tellPlainly answers an HTTP request without TLS, which people often make by mistake. Errors are ignored.
func tellPlainly(conn net.Conn) {
	_, _ = io.WriteString(conn, "HTTP/1.0 400 Bad Request\r\nConnection: close\r\n\r\nthis agent takes connections by TLS only (gstorm's own commands: --ca FILE)")
	if half, ok := conn.(interface{ CloseWrite() error }); ok && half.CloseWrite() == nil {
		// Unread data would make the system reset the connection, and the answer would be lost.
		_ = conn.SetDeadline(time.Now().Add(time.Second))
		_, _ = io.CopyN(io.Discard, conn, 64<<10)
	}
}

// readLine reads a short line.
func readLine(r *bufio.Reader) (string, error) {
	var line []byte
	for len(line) < maxLine {
		b, err := r.ReadByte()
		if err != nil {
			return "", err
		}
		if b == '\n' {
			return string(line), nil
		}
		line = append(line, b)
	}
	return "", errors.New("it begins with a line that is too long")
}

// RefusedError is the other agent's reason for refusing a connection for the log.
type RefusedError struct{ Reason string }

// Error returns the reason.
func (e *RefusedError) Error() string { return "the other agent refuses the connection: " + e.Reason }

// Begin tells a Port that a new connection is for the log. The error is a *RefusedError if the other agent refuses it.
func Begin(ctx context.Context, conn net.Conn) error {
	deadline, ok := ctx.Deadline()
	if !ok {
		deadline = time.Now().Add(greetTimeout)
	}
	if err := conn.SetDeadline(deadline); err != nil {
		return err
	}
	if _, err := io.WriteString(conn, prelude+form+"\n"); err != nil {
		return err
	}
	// The other side sends nothing after the answer until this side has sent something, so the buffered reader loses no data.
	answer, err := readLine(bufio.NewReaderSize(conn, maxLine))
	switch {
	case err != nil:
		return fmt.Errorf("it does not answer a connection for the log: %w", err)
	case answer != accepted:
		return &RefusedError{answer}
	}
	return conn.SetDeadline(time.Time{})
}

// Conn is a connection whose first bytes were read already.
type Conn struct {
	net.Conn
	from *bufio.Reader
	// State is the TLS state, or nil if the connection is not encrypted.
	State *tls.ConnectionState
}

// Read returns the bytes that were read already, and then those of the connection.
func (c *Conn) Read(p []byte) (int, error) { return c.from.Read(p) }

// queue is a net.Listener for connections that were accepted elsewhere.
type queue struct {
	address net.Addr
	conns   chan *Conn
	once    sync.Once
	closed  chan struct{}
}

func newQueue(a net.Addr) *queue {
	return &queue{address: a, conns: make(chan *Conn), closed: make(chan struct{})}
}

func (q *queue) put(c *Conn) bool {
	select {
	case q.conns <- c:
		return true
	case <-q.closed:
		return false
	}
}

// Accept waits for the next connection.
func (q *queue) Accept() (net.Conn, error) {
	select {
	case c := <-q.conns:
		return c, nil
	case <-q.closed:
		return nil, net.ErrClosed
	}
}

// Close makes Accept return net.ErrClosed.
func (q *queue) Close() error {
	q.once.Do(func() { close(q.closed) })
	return nil
}

// Addr returns the port's address.
func (q *queue) Addr() net.Addr { return q.address }
