package child

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"
)

// Link connects to a child that does not use its stdin and stdout for messages. It calls Start of the Birth once and returns the
// connection. If it returns an error, the Launcher ends what was started. It should give up when the child ends (Birth.Done) or
// ctx does.
type Link func(ctx context.Context, b *Birth) (Conn, error)

// Conn is the connection of a Link. One goroutine calls Read and one Write; any may call the others.
type Conn interface {
	// Read returns everything that the child has sent, and then io.EOF or another error.
	io.Reader
	// Write blocks while the child does not read, and fails once the child has ended. It does not keep its argument.
	io.Writer
	// CloseWrite tells the child that nothing more will come. It is not called during a Write.
	CloseWrite() error
	// Close ends the connection at once and releases its resources. It is called once, last.
	Close() error
}

// Birth is a child that a Link is to start. Methods other than Start and Kill may only be called after Start.
type Birth struct {
	launcher *Launcher
	spec     Spec
	begun    *start

	mu        sync.Mutex // guards all below
	p         *Process
	givenUp   bool
	becauseOf string
}

// Start starts the process with additional environment variables. The error is a *Death.
func (b *Birth) Start(env map[string]string) error {
	p, err := b.launcher.spawn(b.spec, env, b.begun)
	if err != nil {
		return err
	}
	b.mu.Lock()
	b.p = p
	givenUp, reason := b.givenUp, b.becauseOf
	b.mu.Unlock()
	if givenUp {
		p.Kill(reason)
	}
	return nil
}

// process returns the started process, or nil.
func (b *Birth) process() *Process {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.p
}

// Stdout returns the process's output. It ends with the process.
func (b *Birth) Stdout() io.Reader { return b.process().stdout }

// Print passes on a line that the component has printed.
func (b *Birth) Print(line string) {
	b.launcher.options.Print(b.spec.Component, b.spec.Task, line)
}

// Kill ends the process as soon as it is started. The reason appears in its report.
func (b *Birth) Kill(reason string) {
	b.mu.Lock()
	p := b.p
	if !b.givenUp {
		b.givenUp, b.becauseOf = true, reason
	}
	b.mu.Unlock()
	if p != nil {
		p.Kill(reason)
	}
}

// Done is closed when the process has ended.
func (b *Birth) Done() <-chan struct{} { return b.process().done }

// PID returns the process's ID.
func (b *Birth) PID() int { return b.process().pid }

// Dir returns a directory for files of the connection. The Launcher removes it.
func (b *Birth) Dir() string { return b.launcher.pidDir }

// Command returns the command to be started.
func (b *Birth) Command() []string { return b.spec.Command }

// link starts a child and connects to it.
func (l *Launcher) link(ctx context.Context, s Spec, begun *start) (*Process, error) {
	b := &Birth{launcher: l, spec: s, begun: begun}
	if limit := cmp.Or(s.StartTimeout, DefaultStartTimeout); limit > 0 {
		defer whenLate(limit, b.process, func() {
			b.Kill(fmt.Sprintf("no connection to it within %s of its start (limit: gstorm.start.timeout.secs)", limit))
		})()
	}
	given := context.AfterFunc(ctx, func() { b.Kill("its start was given up: " + context.Cause(ctx).Error()) })
	defer given()
	conn, err := s.Link(ctx, b)
	p := b.process()
	switch {
	case err == nil:
		p.over(conn)
		return p, nil
	case p == nil:
		var death *Death
		if errors.As(err, &death) {
			return nil, death
		}
		return nil, notStarted(&s, "", err)
	}
	p.Kill(err.Error())
	<-p.done
	_ = p.stdout.Close()
	l.forget(p)
	death := p.Death()
	death.Reason = cmp.Or(death.Reason, err.Error()) // it may have ended before it could be killed for that reason
	return nil, death
}

// over sends the messages over a connection. The child's stdin stays open as long as the connection.
func (p *Process) over(conn Conn) {
	p.in.open(half{conn})
	p.out = &connEnd{conn: conn, began: time.Now()}
	p.reader = newReader(p.out, &p.spec, p.noise.add)
}

// half is the direction to the child, which can be closed alone.
type half struct{ conn Conn }

func (h half) Write(b []byte) (int, error) { return h.conn.Write(b) }
func (h half) Close() error                { return h.conn.CloseWrite() }

// connEnd is the reading side of a connection.
type connEnd struct {
	conn  Conn
	began time.Time
	heard atomic.Int64
}

func (c *connEnd) Read(b []byte) (int, error) {
	n, err := c.conn.Read(b)
	if n > 0 {
		c.heard.Store(int64(time.Since(c.began)))
	}
	return n, err
}

func (c *connEnd) lastHeard() time.Time { return c.began.Add(time.Duration(c.heard.Load())) }

// endAt does nothing: a connection ends with the process.
func (c *connEnd) endAt(time.Time) {}

// lingers does nothing: a connection has a reader of its own, so polling is for pipes only.
func (c *connEnd) lingers() {}

func (c *connEnd) Close() error { return c.conn.Close() }
