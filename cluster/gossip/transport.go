package gossip

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/gstorm/gstorm/internal/observe/loglimit"
)

// handshakeTimeout is how long a handshake may take.
const handshakeTimeout = 10 * time.Second

// transport is memberlist's transport with a handshake at the beginning of each stream. This is enough to protect packets too,
// because an agent joins by a stream, and nobody sends packets to one that has not joined.
type transport struct {
	*memberlist.NetTransport
	gossip  *Gossip
	streams chan net.Conn
	over    chan struct{} // closed by Shutdown
	ended   sync.WaitGroup
	once    sync.Once
	err     error // result of Shutdown
}

// portTries is how often New looks for a port that is free for both TCP and UDP.
const portTries = 10

// listen creates the transport. memberlist owns it once Create has succeeded.
func (g *Gossip) listen(host string, port int) (*transport, error) {
	c := &memberlist.NetTransportConfig{BindAddrs: []string{host}, BindPort: port, Logger: slog.NewLogLogger(lineHandler{g.logWriter()}, slog.LevelInfo)}
	inner, err := memberlist.NewNetTransport(c)
	for try := 1; err != nil && port == 0 && try < portTries; try++ {
		inner, err = memberlist.NewNetTransport(c)
	}
	if err != nil {
		return nil, err
	}
	t := &transport{NetTransport: inner, gossip: g, streams: make(chan net.Conn), over: make(chan struct{})}
	t.ended.Go(t.accept)
	return t, nil
}

// Shutdown ends the transport, including all handshakes.
func (t *transport) Shutdown() error {
	t.once.Do(func() {
		t.err = t.NetTransport.Shutdown() // it waits until its streams are received
		close(t.over)
		t.ended.Wait()
	})
	return t.err
}

// StreamCh returns the channel with the streams that have passed the handshake.
func (t *transport) StreamCh() <-chan net.Conn { return t.streams }

func (t *transport) accept() {
	for {
		select {
		case conn := <-t.NetTransport.StreamCh():
			t.ended.Go(func() { t.welcome(conn) })
		case <-t.over:
			return
		}
	}
}

// welcome makes the handshake on a stream, and forwards the stream if the agent is accepted.
func (t *transport) welcome(conn net.Conn) {
	handshake := make(chan struct{})
	defer close(handshake)
	t.ended.Go(func() {
		select {
		case <-t.over:
			_ = conn.Close()
		case <-handshake:
		}
	})
	from, err := t.answer(conn)
	if err != nil {
		_ = conn.Close()
		return
	}
	select {
	case t.streams <- &bufferedConn{conn, from}:
	case <-t.over:
		_ = conn.Close()
	}
}

// answer reads the handshake of the agent that connects, and replies.
func (t *transport) answer(conn net.Conn) (*bufio.Reader, error) {
	g := t.gossip
	if err := conn.SetDeadline(time.Now().Add(handshakeTimeout)); err != nil {
		return nil, err
	}
	from := bufio.NewReader(conn)
	var it handshake
	err := readLine(from, &it)
	g.mu.Lock()
	answer := reply{ID: g.options.ID, Name: g.options.Meta.Name, Address: g.announcement.Address, Cluster: g.announcement.Cluster}
	g.mu.Unlock()
	var strange *formatError
	switch {
	case errors.As(err, &strange):
		answer.Refusal = &Refusal{OtherForm, strange.Error()}
	case err != nil: // the agent has closed the stream, or sends nothing
		return nil, err
	default:
		if answer.Refusal = g.check(&it); answer.Refusal != nil && answer.Refusal.Kind == Recovered {
			g.reportLeftBehind(it.Announcement.Meta)
		}
	}
	err = writeLine(conn, answer)
	if r := answer.Refusal; r != nil {
		name := orSomebody(it.Announcement.Name)
		if g.logLimit.Allow("refused " + loglimit.Host(conn.RemoteAddr()) + " " + name + " " + r.Kind) {
			g.log.Warn("an agent that wants to join was refused", slog.String("name", name), slog.String("from", conn.RemoteAddr().String()),
				slog.String("because", r.Reason))
		}
		err = errors.Join(errors.New(r.Reason), err)
	} else if it.ID == g.options.ID { // a name in Join includes this agent, which closes the stream, and memberlist would log an error
		err = errors.Join(errors.New("it is this agent itself"), err)
	}
	return from, errors.Join(err, conn.SetDeadline(time.Time{}))
}

func orSomebody(name string) string { return cmp.Or(name, "somebody") }

// DialTimeout connects and makes the handshake.
func (t *transport) DialTimeout(address string, timeout time.Duration) (net.Conn, error) {
	return t.DialAddressTimeout(memberlist.Address{Addr: address}, timeout)
}

// DialAddressTimeout connects and makes the handshake.
func (t *transport) DialAddressTimeout(a memberlist.Address, timeout time.Duration) (net.Conn, error) {
	conn, err := t.NetTransport.DialAddressTimeout(a, timeout)
	if err != nil {
		return nil, err
	}
	from, err := t.greet(conn, a.Addr, timeout)
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return &bufferedConn{conn, from}, nil
}

// greet sends this agent's handshake, and reads the reply.
func (t *transport) greet(conn net.Conn, address string, timeout time.Duration) (*bufio.Reader, error) {
	if err := conn.SetDeadline(time.Now().Add(timeout)); err != nil {
		return nil, err
	}
	if err := writeLine(conn, t.gossip.handshake()); err != nil {
		return nil, err
	}
	from := bufio.NewReader(conn)
	var answer reply
	err := readLine(from, &answer)
	var strange *formatError
	switch {
	case errors.As(err, &strange): // the other agent has read ours, because it has answered
		answer.Refusal = &Refusal{OtherForm, strange.Error()}
	case err != nil:
		return nil, fmt.Errorf("it accepts connections but does not answer an agent's handshake: is it the gossip port of an agent of this version? %w", err)
	}
	if r := answer.Refusal; r != nil {
		t.gossip.refused(address, answer.Name, r)
		if r.Kind == Recovered {
			t.gossip.reportLeftBehind(Meta{Address: answer.Address, Cluster: answer.Cluster})
		}
		return nil, fmt.Errorf("%s refuses this agent, because %s", orSomebody(answer.Name), r.Reason)
	}
	if answer.ID == t.gossip.options.ID {
		t.gossip.foundSelf()
		return nil, errors.New("it is this agent itself")
	}
	return from, conn.SetDeadline(time.Time{})
}

// lineHandler receives the log lines of memberlist's transport.
type lineHandler struct{ logWriter }

// Enabled returns true, because the level is part of the line.
func (lineHandler) Enabled(context.Context, slog.Level) bool { return true }

// Handle logs a line.
func (h lineHandler) Handle(_ context.Context, r slog.Record) error {
	_, err := h.Write([]byte(strings.TrimSpace(r.Message)))
	return err
}

// WithAttrs does nothing, because the transport adds no attributes.
func (h lineHandler) WithAttrs([]slog.Attr) slog.Handler { return h }

// WithGroup does nothing, because the transport adds no groups.
func (h lineHandler) WithGroup(string) slog.Handler { return h }
