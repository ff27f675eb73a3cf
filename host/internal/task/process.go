package task

import (
	"context"
	"strings"
	"sync"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/child"
	"github.com/gstorm/gstorm/multilang"
)

// Launch says how the tasks of a component are started as processes; see child.Spec.
type Launch struct {
	Command []string
	Dir     string
	Env     map[string]string
	Inherit func(variable string) bool
	Link    child.Link
	// Packed: the processes exchange packed values (multilang.FeaturePacked), as components in Go do.
	Packed  bool
	Preload *child.Preload
}

// Starter starts children. Close stops the remaining ones.
type Starter interface {
	Start(ctx context.Context, s child.Spec) (Process, error)
	Close() error
}

// Process is a started child that has answered the handshake. child.Process documents the methods.
type Process interface {
	Recv(m *multilang.Message) error
	Buffered() bool
	Linger()
	Write(frames []byte) error
	TryWrite(frames []byte) bool
	Extension() *multilang.Extension
	PID() int
	CloseInput() error
	Stop(ctx context.Context) *child.Death
	Kill(reason string)
	Done() <-chan struct{}
	Death() *child.Death
	LastHeard() time.Time
	CPUTime() (child.CPUTime, bool)
	Usage() child.Usage
	Reported(text, file string, line int)
}

// CurrentProcess is the current process of a task, and the CPU time of the earlier ones.
type CurrentProcess struct {
	mu      sync.Mutex // guards all below
	process Process    // nil: there is none
	since   time.Time  // when it began; zero: it has not begun or has ended
	spent   time.Duration
}

// Begin records that the task runs, in a process of its own, or as Go code in this process (nil).
func (p *CurrentProcess) Begin(process Process) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.process, p.since = process, time.Now()
}

// End records that it has ended.
func (p *CurrentProcess) End() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.process != nil {
		p.spent += p.process.Usage().CPU
	}
	p.process, p.since = nil, time.Time{}
}

// running returns the current process; nil: there is none.
func (p *CurrentProcess) running() Process {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.process
}

// Footprint returns child.Process.Footprint of the current process; 0: there is none.
func (p *CurrentProcess) Footprint() (charged, private uint64) {
	if process, ok := p.running().(interface{ Footprint() (uint64, uint64) }); ok {
		return process.Footprint()
	}
	return 0, 0
}

// Current returns the current process. usage includes the CPU time of the earlier ones.
func (p *CurrentProcess) Current() (pid int, since time.Time, usage child.Usage) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.process != nil {
		pid, usage = p.process.PID(), p.process.Usage()
	}
	usage.CPU += p.spent
	return pid, p.since, usage
}

// FailedError says that the topology could not continue, because a component's task died too often in a row or could not be
// started. It wraps a *child.Death if a process died.
type FailedError struct {
	Component string
	Task      int
	Cause     error
	// the topology must not be started again, because gstorm.restart is never
	Final bool
}

// Error returns the text of the cause, which names component and task.
func (e *FailedError) Error() string {
	return "the topology failed: " + e.Cause.Error()
}

// Unwrap returns the cause.
func (e *FailedError) Unwrap() error { return e.Cause }

// BugError is the Cause of a FailedError if a bolt keeps failing with an error of its program; see Env.StopAtBugs.
type BugError struct {
	Bolt     string // with its kind
	Message  string // of the error, with its backtrace
	Tuple    string // the fields and values of one that has failed
	Position string // of that tuple's origin in its source; "": unknown
}

// Error returns several lines.
func (e *BugError) Error() string {
	message := strings.ReplaceAll(strings.TrimSpace(e.Message), "\n", "\n         ")
	text := e.Bolt + " keeps failing with an error of the program\n  error: " + message + "\n  tuple: " + e.Tuple
	if e.Position != "" {
		text += "\n  from:  " + e.Position
	}
	return text + "\n  Fix the program, or set " + gstorm.RetryMax + " to make dead letters of such tuples. Without a terminal they are retried forever."
}

// StopsAtBugs reports whether the run ends with a BugError when the task keeps failing with an error of its program. It does not if
// the user has said what becomes of such tuples.
func (t *Task) StopsAtBugs() bool { return t.Env.StopAtBugs && t.Settings.RetryMax == 0 }
