package host

import (
	"sync"
	"sync/atomic"
	"time"
)

const (
	// idleLook is the time between two checks whether components have become idle.
	idleLook = 20 * time.Millisecond
	// stopGrace limits each step of stopping a child process.
	stopGrace = 5 * time.Second
	// leaveWithin limits how long a leaving worker waits for pending trees and calls, because no other worker can take over its tasks
	// before it ends.
	leaveWithin = 3 * time.Second
)

// runEnd is why a run ends, and how long that may take. Any goroutine may use it.
type runEnd struct {
	requested chan struct{} // closed by request
	left      chan struct{} // closed by leave
	overdue   atomic.Bool   // the drain has taken longer than its limit

	limit       time.Duration
	checkpoints bool
	requestOnce sync.Once
	leaveOnce   sync.Once
	discarded   atomic.Bool  // forget was called
	finished    atomic.Bool  // because all spouts of the topology have finished
	deadline    atomic.Int64 // of the current step of the drain, in ns since 1970; 0: none
}

// newRunEnd returns the state of a run that is not draining yet. limit is the drain limit.
func newRunEnd(limit time.Duration, checkpoints bool) *runEnd {
	return &runEnd{limit: limit, checkpoints: checkpoints, requested: make(chan struct{}), left: make(chan struct{})}
}

// request calls first and starts the drain. Later calls do nothing.
func (e *runEnd) request(first func()) {
	e.requestOnce.Do(func() {
		first()
		close(e.requested)
	})
}

// draining reports whether a drain was requested.
func (e *runEnd) draining() bool { return closed(e.requested) }

// leave records that the worker's tasks move to another worker. It is called before the drain is requested.
func (e *runEnd) leave() { e.leaveOnce.Do(func() { close(e.left) }) }

// leaving reports whether the worker's tasks move to another worker.
func (e *runEnd) leaving() bool { return closed(e.left) }

// forget records that the topology ends for good; with finished set, because all its spouts have finished.
func (e *runEnd) forget(finished bool) {
	e.finished.Store(finished)
	e.discarded.Store(true)
}

// forgotten reports whether the topology ends for good, so that no later run resumes from its state.
func (e *runEnd) forgotten() bool { return e.discarded.Load() }

// continues reports whether the run is draining, and the next one resumes from its last checkpoint. Windows then stay open.
func (e *runEnd) continues() bool { return e.checkpoints && e.draining() && !e.forgotten() }

// atEndOfInput reports whether the run ends, if it does, because all spouts have finished and not on request.
func (e *runEnd) atEndOfInput() bool { return !e.draining() || e.finished.Load() && !e.leaving() }

// drainLimit returns how long the run waits for pending trees.
func (e *runEnd) drainLimit() time.Duration {
	if e.leaving() {
		return leaveWithin
	}
	return e.limit
}

// leaveLimit returns how long a component may take to end by itself.
func (e *runEnd) leaveLimit() time.Duration {
	if e.overdue.Load() {
		return min(e.drainLimit(), stopGrace)
	}
	return e.drainLimit()
}

// setDeadline sets the deadline of the current step of the drain, for the log.
func (e *runEnd) setDeadline(limit time.Duration) { e.deadline.Store(time.Now().Add(limit).UnixNano()) }

// remaining returns the time until that deadline. ok is false if there is none.
func (e *runEnd) remaining() (left time.Duration, ok bool) {
	until := e.deadline.Load()
	return time.Until(time.Unix(0, until)), until > 0
}
