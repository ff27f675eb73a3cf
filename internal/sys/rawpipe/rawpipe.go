// Package rawpipe reads and writes the pipes of os.Pipe without waking the monitor thread of the Go runtime.
//
// The first usual system call after an idle moment wakes that thread, which then polls every 20 µs for at least a millisecond. A worker
// that waits for its children is idle between most messages, and spent a tenth of its CPU time on that. These pipes are non-blocking, so
// the runtime need not know of the calls. Deadlines and Close work as usual.
package rawpipe

import (
	"io"
	"os"
	"syscall"
)

// Pipe is one end of a pipe. One goroutine at a time may read or write.
type Pipe struct {
	file *os.File
	conn syscall.RawConn // nil: the file's own methods are used

	// The arguments and results of the current call are fields, because a closure would be allocated each time.
	buffer      []byte
	done        int
	errno       syscall.Errno
	read, write func(fd uintptr) (finished bool)
}

// New returns the pipe of a file, on which nobody may call Fd afterwards.
func New(file *os.File) *Pipe {
	p := &Pipe{file: file}
	p.read, p.write = p.readOnce, p.writeRest
	if conn, err := file.SyscallConn(); err == nil && takesRawCalls(conn) {
		p.conn = conn
	}
	return p
}

// Read is os.File.Read.
func (p *Pipe) Read(b []byte) (int, error) {
	if p.conn == nil || len(b) == 0 {
		return p.file.Read(b)
	}
	n, err := p.call("read", p.conn.Read, p.read, b)
	if n == 0 && err == nil {
		err = io.EOF
	}
	return n, err
}

// Write is os.File.Write.
func (p *Pipe) Write(b []byte) (int, error) {
	if p.conn == nil || len(b) == 0 {
		return p.file.Write(b)
	}
	return p.call("write", p.conn.Write, p.write, b)
}

func (p *Pipe) call(op string, repeat func(func(uintptr) bool) error, try func(uintptr) bool, b []byte) (int, error) {
	p.buffer, p.done, p.errno = b, 0, 0
	err := repeat(try)
	p.buffer = nil
	if err == nil && p.errno != 0 {
		err = p.errno
	}
	if err != nil {
		return p.done, &os.PathError{Op: op, Path: p.file.Name(), Err: err}
	}
	return p.done, nil
}

func (p *Pipe) readOnce(fd uintptr) (finished bool) {
	for {
		if p.done, p.errno = rawRead(fd, p.buffer); p.errno != syscall.EINTR {
			return p.errno != syscall.EAGAIN
		}
	}
}

func (p *Pipe) writeRest(fd uintptr) (finished bool) {
	for p.done < len(p.buffer) {
		var n int
		n, p.errno = rawWrite(fd, p.buffer[p.done:])
		p.done += n
		if p.errno != 0 && p.errno != syscall.EINTR {
			return p.errno != syscall.EAGAIN
		}
	}
	return true
}
