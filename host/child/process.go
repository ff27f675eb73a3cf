package child

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/gstorm/gstorm/internal/sys/cgroup"
	"github.com/gstorm/gstorm/internal/sys/forkserver"
	"github.com/gstorm/gstorm/internal/value/packed"
	"github.com/gstorm/gstorm/multilang"
	"github.com/gstorm/gstorm/multilang/msgpack"
)

const (
	// drainBound is how long after a child's end its pipes may stay open, held by processes that left its group.
	drainBound = 500 * time.Millisecond
	// closedBound is how long a child that was not asked to end may continue to run after it has closed its stdout.
	closedBound = time.Second
	// largeTuple is the size of values from which a child's stdout gets a larger pipe.
	largeTuple = 4 << 10
)

// Process is one child process of a task. Launcher.Start returns it.
//
// One goroutine calls Recv, and one at a time Write and TryWrite. Any goroutine may call the other methods. The host must call
// Recv until it returns a *Death, which releases the last resources of the process. Launcher.Close releases those of the others.
type Process struct {
	charged atomic.Uint64 // see Footprint

	launcher *Launcher
	spec     Spec
	proc     *os.Process       // nil: it was forked
	forked   *forkserver.Child // nil: it was started
	pid      int
	path     string        // PATH as the child has it
	mark     string        // value of markEnv
	cgroup   *cgroup.Group // nil: no limit is enforced
	log      *slog.Logger

	in                     *input
	out                    source
	lifeline               io.Closer // the child's stdin, where that is not what messages go over; else nil
	stdout, stderr, prints *pipeEnd
	reader                 *multilang.Reader
	packer                 packer
	early                  []multilang.Message // what Start has read; Recv gives it out first
	extension              *multilang.Extension
	tail                   tail
	queue                  *logQueue
	noise                  noise
	done                   chan struct{}
	told                   atomic.Bool // reported is set: looked at with every message

	mu         sync.Mutex // guards all below
	phase      Phase
	late       bool // the pid message did not come in time
	claimedPID int  // by the child's pid message
	reaped     bool
	overLimit  bool // it was killed for exceeding its memory limit
	exit       exit
	spent      time.Duration // processor time at the last measurement
	reason     string
	reported   string
	lastOut    string
}

// Recv waits for the next message. It begins with those that Start has read, up to and including the pid message. Errors:
//   - *multilang.FrameError: a message was invalid; the next call continues after it;
//   - *Death: the process has ended, and everything that it wrote was received. A child is killed if it closes its stdout and
//     continues to run, if it writes a message larger than Spec.MaxFrame, or if it uses another wire than Spec.Wire.
func (p *Process) Recv(m *multilang.Message) error {
	var err error
	if len(p.early) > 0 {
		*m = p.early[0]
		p.early = p.early[1:]
	} else {
		err = p.reader.Next(m)
	}
	if err == nil {
		p.outlive(m)
		if len(m.Tuple) > largeTuple {
			p.stdout.large() // a child with a Link sends no JSON
		}
		return nil
	}
	if frame := (*multilang.FrameError)(nil); errors.As(err, &frame) {
		return err
	}
	return p.receivedAll(err)
}

// outlive forgets the error that the component has reported, because it has worked since then and so did not die of it.
func (p *Process) outlive(m *multilang.Message) {
	if !p.told.Load() || m.Command != multilang.Emit && m.Command != multilang.Ack {
		return
	}
	p.told.Store(false)
	p.mu.Lock()
	p.reported = ""
	p.mu.Unlock()
}

// Buffered reports whether the next message is already in memory, so that the caller can handle it before it flushes.
func (p *Process) Buffered() bool { return len(p.early) > 0 || p.reader.Buffered() }

// Linger is called when the child has just got what it was waiting for and will soon send more. The next Recv may then poll for a
// moment before it sleeps, if no other work needs the processor. The goroutine that calls Recv calls it.
func (p *Process) Linger() { p.out.lingers() }

// receivedAll waits for the end of a child that has nothing more to say and releases its stdout.
func (p *Process) receivedAll(cause error) error {
	p.mu.Lock()
	p.lastOut = strings.ToValidUTF8(string(bytes.TrimSpace(p.reader.Last())), "\uFFFD")
	p.mu.Unlock()
	if errors.Is(cause, multilang.ErrFrameTooLarge) {
		p.Kill(fmt.Sprintf("a message from it is larger than the limit (%d MiB): send a reference to large data instead of the data",
			cmp.Or(p.spec.MaxFrame, DefaultMaxFrame)>>20))
	}
	if errors.Is(cause, packed.ErrMalformed) {
		p.Kill("it sent an invalid packed frame")
	}
	if bad := (*msgpack.SyntaxError)(nil); errors.As(cause, &bad) {
		p.Kill(fmt.Sprintf("%s says msgpack, but its output is %v", serializerKey, bad))
	}
	p.letGo()
	if !p.endsWithin(closedBound) {
		if p.atPhase() != PhaseStop {
			p.Kill("it closed its stdout and continued to run")
		}
		<-p.done
	}
	_ = p.out.Close()
	p.launcher.forget(p)
	return p.Death()
}

// endsWithin waits for the end of the child, and reports whether it came in time.
func (p *Process) endsWithin(limit time.Duration) bool {
	select {
	case <-p.done:
		return true
	case <-time.After(limit):
		return false
	}
}

// source is where a child's messages are read from.
type source interface {
	io.ReadCloser
	lastHeard() time.Time
	// endAt sets until when the output of a child that has ended is read.
	endAt(t time.Time)
	// lingers lets the next Read poll for a moment before it sleeps.
	lingers()
}

// letGo tells a child to end by closing its stdin, if messages do not go over it.
func (p *Process) letGo() {
	if p.lifeline != nil {
		_ = p.lifeline.Close() // a second time does no harm
	}
}

// Write sends frames and blocks while the child does not read. It returns an error that wraps ErrGone after the child has ended,
// or after Kill or CloseInput. These also end a blocked call, CloseInput only when the child reads. Write does not keep frames.
func (p *Process) Write(frames []byte) error {
	p.in.note(frames)
	if err := p.send(frames); err != nil {
		return fmt.Errorf("write to component %q task %d (pid %d): %w", p.spec.Component, p.spec.Task, p.pid, err)
	}
	return nil
}

// TryWrite is Write, but never waits. It returns false if it has written nothing, because the child has not read enough, the
// frames are longer than AtOnce, or the child takes no more input.
func (p *Process) TryWrite(frames []byte) bool {
	packed, err := p.packer.pack(frames)
	if err != nil || !p.in.tryWrite(packed) {
		return false // Write will find the fault
	}
	p.in.note(frames)
	return true
}

// send writes frames in the encoding of the child's wire.
func (p *Process) send(frames []byte) error {
	packed, err := p.packer.pack(frames)
	if err != nil {
		p.Kill(err.Error()) // a fault of the host's; but nobody may wait for an answer to what was never sent
		return ErrGone
	}
	return p.in.write(packed)
}

// Extension returns the protocol extension that host and child have agreed on; nil: the child speaks the classic protocol.
func (p *Process) Extension() *multilang.Extension { return p.extension }

// PID returns the ID of the started process and of its group. The child's pid message may have another one, for example if a
// wrapper script started it.
func (p *Process) PID() int { return p.pid }

// LastHeard returns when the last byte came from the child's stdout, or when the child was started if none has come.
func (p *Process) LastHeard() time.Time { return p.out.lastHeard() }

// Reported records the last error that the component has reported, for the death report. A later emit or ack makes it forgotten.
// file and line may be zero.
func (p *Process) Reported(text, file string, line int) {
	if at := fmt.Sprintf("%s:%d:", file, line); file != "" && !strings.HasPrefix(text, at) {
		text = at + " " + text
	}
	p.mu.Lock()
	p.reported = text
	p.mu.Unlock()
	p.told.Store(true)
}

// CloseInput closes the child's stdin, after the current write if there is one. That asks the child to finish its work and to
// end. It returns at once and may be called again.
func (p *Process) CloseInput() error {
	p.asked()
	return p.in.end()
}

// Terminate closes the child's input and sends SIGTERM to its group at once, for a child whose current work is not needed.
func (p *Process) Terminate() {
	_ = p.CloseInput() // as in Stop
	p.signal(syscall.SIGTERM)
}

// Stop ends the child in steps: it closes its input, sends SIGTERM to its group, and then SIGKILL. It waits for Spec.StopGrace
// after each step. If ctx ends, SIGKILL follows at once. Recv must still be called meanwhile, because a child that cannot write
// its output cannot end by itself. Stop returns how the child has ended, never nil.
func (p *Process) Stop(ctx context.Context) *Death {
	// if this fails, the input is broken, and the child sees its end as well
	_ = p.CloseInput()
	if !p.waitDone(ctx) {
		p.signal(syscall.SIGTERM)
		if ctx.Err() != nil || !p.waitDone(ctx) {
			p.Kill("it did not end when asked to: neither with its input nor at SIGTERM")
			<-p.done
		}
	}
	return p.Death()
}

// waitDone waits for the end of the child for one grace period.
func (p *Process) waitDone(ctx context.Context) bool {
	grace := time.NewTimer(max(cmp.Or(p.spec.StopGrace, DefaultStopGrace), 0))
	defer grace.Stop()
	select {
	case <-p.done:
		return true
	case <-grace.C:
	case <-ctx.Done():
	}
	return false
}

// Kill kills the child and its group. The first reason that is given appears in the death report. Kill does not wait for the end;
// see Done.
func (p *Process) Kill(reason string) {
	p.mu.Lock()
	if p.reason == "" && !p.reaped {
		p.reason = reason
	}
	p.mu.Unlock()
	p.signal(syscall.SIGKILL)
	p.in.cut()
}

// Done returns a channel that is closed when the process was reaped and its stderr and prints were read completely. If a process
// outside of its group holds these open, that takes half a second longer. Recv still returns the remaining messages.
func (p *Process) Done() <-chan struct{} { return p.done }

// Death returns how the process has ended; nil before Done. Death.Reported is only final after Recv has returned the *Death.
func (p *Process) Death() *Death {
	select {
	case <-p.done:
		return p.describe()
	default:
		return nil
	}
}

// signal sends a signal to the group, unless the child was reaped, because its PID may have been reused since.
func (p *Process) signal(sig syscall.Signal) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.reaped {
		// this fails only if the group has ended
		_ = syscall.Kill(-p.pid, sig)
	}
}

// greeted records that the handshake is complete, even if the child has ended since. It returns false if the child was killed
// before.
func (p *Process) greeted(claimedPID int) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.claimedPID = claimedPID
	if p.reason != "" {
		return false
	}
	p.phase = PhaseRun
	return true
}

// asked records that the child was asked to end, unless it has ended already.
func (p *Process) asked() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.reaped {
		p.phase = PhaseStop
	}
}

func (p *Process) atPhase() Phase {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.phase
}

// Usage is the resources that a process uses.
type Usage struct {
	CPU    time.Duration // processor time since its start; it stays known when the process has ended
	Memory uint64        // resident, in bytes
	// Threads of the process; 0: not known, or it has ended.
	Threads int
}
