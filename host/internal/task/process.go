package task

import (
	"context"
	"time"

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
