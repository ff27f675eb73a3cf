package child

import (
	"errors"
	"io"
	"os"
	"sync"

	"golang.org/x/sys/unix"

	"github.com/gstorm/gstorm/internal/sys/rawpipe"
	"github.com/gstorm/gstorm/multilang"
)

// ErrGone is in the error of Write when the child takes no more input: it has ended, is being killed, or its input
// was closed. Process.Death returns the reason.
var ErrGone = errors.New("the process takes no more input")

// input is the writing end of a child's stdin. It can be closed in two ways: end lets the current write complete, so
// that the child gets only whole frames and can finish its work. cut does not wait for anything, because the child is
// being killed.
type input struct {
	mu      sync.Mutex     // guards all below; not held while writing
	file    io.WriteCloser // nil: not connected yet
	raw     *rawpipe.Pipe  // writes to file; nil: that is no pipe
	writing bool
	ended   bool // no further write
	whole   bool // file must not be closed during a write, which fails by itself when the child ends
	closed  bool // the file is closed
	packed  bool // frames may be packed
	wide    bool // the pipe was enlarged
	last    []byte
}

// open sets the file of an input that had none. If the input was closed meanwhile, open closes the file.
func (in *input) open(file io.WriteCloser) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.file = file
	if in.ended {
		_ = file.Close() // errors do not matter, because the child has ended or will end
	}
}

// largeWrite is the size of a write that has a large tuple: small ones are gathered up to 32 KiB.
const largeWrite = 36 << 10

// write blocks until the child has read everything, or the input is cut.
func (in *input) write(frames []byte) error {
	in.mu.Lock()
	if in.ended {
		in.mu.Unlock()
		return ErrGone
	}
	in.writing = true
	if file, ok := in.file.(*os.File); ok && len(frames) > largeWrite && !in.wide {
		in.wide = true
		widen(file)
	}
	in.mu.Unlock()

	var to io.Writer = in.file
	if in.raw != nil {
		to = in.raw
	}
	_, err := to.Write(frames)

	in.mu.Lock()
	defer in.mu.Unlock()
	in.writing = false
	if in.ended {
		_ = in.closeLocked() // end has returned already and left closing to this call
	}
	if err != nil {
		in.ended = true
		return ErrGone
	}
	return nil
}

// AtOnce is the maximum size of frames for Process.TryWrite: the size that a pipe accepts completely or not at all on
// every POSIX system.
const AtOnce = 512

// tryWrite writes all frames if the pipe has room, and nothing otherwise.
func (in *input) tryWrite(frames []byte) (written bool) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if len(frames) > AtOnce || in.ended || in.writing {
		return false
	}
	file, ok := in.file.(*os.File)
	if !ok {
		return false
	}
	conn, err := file.SyscallConn()
	if err != nil {
		return false
	}
	err = conn.Write(func(fd uintptr) bool {
		n, err := unix.Write(int(fd), frames)
		written = err == nil && n == len(frames)
		return true // do not wait and try again
	})
	return err == nil && written
}

// end closes the input after the current write.
func (in *input) end() error {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.ended = true
	if in.writing {
		return nil
	}
	return in.closeLocked()
}

// cut closes the input now. A current write fails.
func (in *input) cut() {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.ended = true
	if in.writing && in.whole {
		return // the write closes it
	}
	_ = in.closeLocked() // errors do not matter, because the child has ended or will end
}

func (in *input) closeLocked() error {
	if in.closed || in.file == nil {
		return nil
	}
	in.closed = true
	return in.file.Close()
}

// note keeps the last message in frames for lastWritten.
func (in *input) note(frames []byte) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.packed {
		in.last = append(in.last[:0], frames...)
		return
	}
	in.last = appendLastFrame(in.last[:0], frames)
}

// lastWritten returns the last message to the child, shortened for a report.
func (in *input) lastWritten() string {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.packed {
		return string(appendShort(nil, []byte(multilang.LastPacked(in.last))))
	}
	return string(in.last)
}

// packs records that frames may be packed from now on.
func (in *input) packs() {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.packed = true
}
