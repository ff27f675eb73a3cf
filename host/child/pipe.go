package child

import (
	"errors"
	"io"
	"os"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/gstorm/gstorm/internal/sys/rawpipe"
)

// pipeEnd is the reading end of one of a child's pipes. It ends when every process that holds the other end has ended. A process
// that left the child's group could hold it open for ever, so after the child's end the pipe has a deadline. Data that is in the
// pipe at the deadline is still read, so everything that the child wrote arrives.
type pipeEnd struct {
	file  *os.File
	raw   *rawpipe.Pipe // of file
	began time.Time
	heard atomic.Int64 // when the last byte came, as nanoseconds after began

	// Only the reader uses these.
	linger linger
	wide   bool // the pipe was enlarged
	rest   int  // bytes still to be taken after the deadline
}

// pipeCapacity is at least the capacity of any pipe, and so limits the data that can be in it at the deadline.
const pipeCapacity = 1 << 20

func newPipeEnd(f *os.File) *pipeEnd {
	return &pipeEnd{file: f, raw: rawpipe.New(f), began: time.Now(), rest: pipeCapacity}
}

// Read is for one goroutine.
func (p *pipeEnd) Read(b []byte) (n int, err error) {
	if p.linger.due {
		p.linger.due = false
		n = p.linger.look(p, b)
	}
	if n == 0 {
		n, err = p.raw.Read(b)
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		n, err = p.readRest(b)
	}
	if n > 0 {
		p.heard.Store(int64(time.Since(p.began)))
	}
	return n, err
}

// readRest reads what is there without waiting. A file whose deadline has passed refuses Read even if it has data.
func (p *pipeEnd) readRest(b []byte) (n int, err error) {
	conn, err := p.file.SyscallConn()
	if err != nil {
		return 0, err
	}
	cerr := conn.Control(func(fd uintptr) {
		n, err = unix.Read(int(fd), b[:min(len(b), p.rest)])
	})
	if cerr != nil || err != nil || n <= 0 {
		return 0, io.EOF
	}
	p.rest -= n
	return n, nil
}

// endAt sets the deadline, after the child has ended.
func (p *pipeEnd) endAt(t time.Time) {
	// this fails only if the pipe is closed, which is an end as well
	_ = p.file.SetReadDeadline(t)
}

// large is called for a message with a large tuple, because more of them will probably come.
func (p *pipeEnd) large() {
	if !p.wide {
		p.wide = true
		widen(p.file)
	}
}

// lingers lets the next Read poll for a moment before it sleeps.
func (p *pipeEnd) lingers() { p.linger.due = true }

// Close closes it. What was not read is lost.
func (p *pipeEnd) Close() error { return p.file.Close() }

func (p *pipeEnd) lastHeard() time.Time { return p.began.Add(time.Duration(p.heard.Load())) }

// pipes are the four pipes to and from one child, as both sides see them.
type pipes struct {
	in                  *os.File
	out, stderr, prints *os.File
	child               []*os.File // in the order of the child's descriptors
}

func openPipes() (*pipes, error) {
	p := new(pipes)
	open := func(host **os.File, childReads bool) error {
		r, w, err := os.Pipe()
		if err != nil {
			return err
		}
		if childReads {
			r, w = w, r
		}
		*host = r
		p.child = append(p.child, w)
		return nil
	}
	err := open(&p.in, true)
	for _, end := range []**os.File{&p.out, &p.stderr, &p.prints} {
		if err == nil {
			err = open(end, false)
		}
	}
	if err != nil {
		p.closeChildEnds()
		p.closeHostEnds()
		return nil, err
	}
	return p, nil
}

func (p *pipes) closeChildEnds() {
	for _, f := range p.child {
		_ = f.Close()
	}
}

func (p *pipes) closeHostEnds() {
	for _, f := range []*os.File{p.in, p.out, p.stderr, p.prints} {
		if f != nil {
			_ = f.Close()
		}
	}
}
