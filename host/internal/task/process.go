package task

import (
	"context"
	"strings"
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
func (t *Task) StopsAtBugs() bool { return t.Env.StopAtBugs && t.Settings.retryMax == 0 }
