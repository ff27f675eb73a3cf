// Package liveness notices connections to databases on which nothing will arrive any more.
//
// After a failover, a proxy or a firewall may keep such a connection open. TCP's keepalives don't notice that, because the proxy answers them.
// A time limit for each statement would also end those that are only slow, such as the creation of a replication slot, which waits for all open
// transactions. So when a connection has been silent for a while, a second one asks the server whether it is working.
package liveness

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// SilenceLimit is how long a connection may wait for its server before a Probe, and between two of them.
	SilenceLimit = 15 * time.Second
	// AnswerLimit is how long a Probe may take.
	AnswerLimit = 10 * time.Second
	// lookEvery is the interval at which the silence is measured.
	lookEvery = time.Second
	// progressBytes is the size from which a finished write ends the silence, as on a slow link. Small ones succeed on a dead connection too.
	progressBytes = 64 << 10
)

// Probe reports whether the server may still be working for a session. It uses a connection of its own. A refusal, such as for too many
// connections, says nothing about that session, so it counts as yes. No answer counts as no.
type Probe func(ctx context.Context, session uint32) bool

// ErrSilent is the error of a connection that has been given up.
var ErrSilent = errors.New("the server has stopped answering on this connection")

// Conn is a socket that closes itself when it waits for a server that is not working. Close ends its goroutine.
type Conn struct {
	net.Conn
	stop     context.CancelFunc
	watching sync.WaitGroup
	session  atomic.Uint32 // see SetSession
	waiting  atomic.Int32  // the number of running reads and writes
	silence  atomic.Int64  // for how long they have waited since bytes last arrived
	isDead   atomic.Bool
}

// Watch starts to watch a socket. The caller must close the result.
func Watch(socket net.Conn, isWorking Probe) *Conn {
	ctx, stop := context.WithCancel(context.Background())
	c := &Conn{Conn: socket, stop: stop}
	c.watching.Go(func() { c.watch(ctx, isWorking) })
	return c
}

// SetSession sets the ID by which the server knows the connection. It is 0 before.
func (c *Conn) SetSession(id uint32) { c.session.Store(id) }

func (c *Conn) watch(ctx context.Context, isWorking Probe) {
	looks := time.NewTicker(lookEvery)
	defer looks.Stop()
	for {
		select {
		case <-looks.C:
		case <-ctx.Done():
			return
		}
		if c.waiting.Load() == 0 || c.silence.Add(int64(lookEvery)) < int64(SilenceLimit) {
			continue
		}
		limited, cancel := context.WithTimeout(ctx, AnswerLimit)
		working := isWorking(limited, c.session.Load())
		cancel()
		hasAnsweredMeanwhile := c.silence.Swap(0) == 0
		if !working && !hasAnsweredMeanwhile && ctx.Err() == nil {
			c.isDead.Store(true)
			_ = c.Conn.Close() // reads and writes report ErrSilent
			return
		}
	}
}

// Read implements net.Conn.
func (c *Conn) Read(p []byte) (int, error) {
	c.waiting.Add(1)
	n, err := c.Conn.Read(p)
	c.waiting.Add(-1)
	if n > 0 {
		c.silence.Store(0)
	}
	return n, c.explain(err)
}

// Write implements net.Conn.
func (c *Conn) Write(p []byte) (written int, err error) {
	c.waiting.Add(1)
	defer c.waiting.Add(-1)
	for piece := range slices.Chunk(p, progressBytes) {
		n, err := c.Conn.Write(piece)
		if written += n; err != nil {
			return written, c.explain(err)
		}
		if n == progressBytes {
			c.silence.Store(0)
		}
	}
	return written, nil
}

func (c *Conn) explain(err error) error {
	if err != nil && c.isDead.Load() {
		return ErrSilent
	}
	return err
}

// Close implements net.Conn.
func (c *Conn) Close() error {
	c.stop()
	err := c.Conn.Close()
	c.watching.Wait()
	return err
}
