package host

import (
	"math"
	"time"

	"github.com/gstorm/gstorm/multilang"
)

// childStatus is what is known about the current process of a task.
type childStatus struct {
	stuck    time.Duration // how long it has been in one call, or has not answered
	busy     time.Duration // how long its current handler has been running; 0: unknown
	load     float64       // how many cores it has used lately, as far as it competes with this process for them
	closing  string        // what it does after its input was closed; "": the input is open
	profiles bool          // it can take samples
	started  bool          // there has been a process
}

// classicShare is the load below which a child with the classic protocol does not count. It then mostly takes turns with this process,
// because it waits for task IDs, and gets them later if there is only one thread.
const classicShare = 0.8

// inspect returns the status of the task's newest process; the zero value for nil. Any goroutine may call it.
func (c *childTask) inspect() (status childStatus) {
	if c == nil {
		return status
	}
	s := c.current.Load()
	if s == nil {
		return status
	}
	status = childStatus{
		started: true, stuck: time.Duration(s.stuck.Load()), busy: time.Duration(s.busy.Load()), profiles: s.p.Extension().Has(multilang.FeatureProfile),
	}
	if load := math.Float64frombits(s.load.Load()); s.p.Extension() != nil || load >= classicShare {
		status.load = load
	}
	if s.inputClosed.Load() {
		status.closing = s.endingState()
	}
	return status
}

// endingState describes what a child does after its input was closed.
func (s *childSession) endingState() string {
	awaits := s.awaiting.Load()
	switch {
	case awaits == nil:
		return "it has been closing"
	case *awaits != "":
		return "it has closed, and has waited for " + *awaits
	}
	return "it has ended, but its process has not"
}

// coreLoad measures how many cores a process uses.
type coreLoad struct {
	used time.Duration
	at   time.Time
}

// cores returns how many cores the process has used since the last call; 0 at the first one. used is its processor time so far.
func (l *coreLoad) cores(used time.Duration, at time.Time) float64 {
	more, passed, first := used-l.used, at.Sub(l.at), l.at.IsZero()
	l.used, l.at = used, at
	if first || passed <= 0 {
		return 0
	}
	return float64(more) / float64(passed)
}

// appendLevel appends the command that sets the child's log level, unless the child has it already. The goroutine that writes to
// the child calls it.
func (s *childSession) appendLevel(dst []byte) []byte {
	name := s.task.level.Load()
	if name == nil || *name == s.level || !s.p.Extension().Has(multilang.FeatureLevel) {
		return dst
	}
	s.level = *name
	return multilang.AppendLevel(dst, s.level)
}

// appendProfile appends the command that has the child take samples, if somebody wants some. The goroutine that writes to the child calls it.
func (s *childSession) appendProfile(dst []byte) []byte {
	if !s.p.Extension().Has(multilang.FeatureProfile) || !s.task.profile.take() {
		return dst
	}
	return multilang.AppendProfile(dst, profileFor)
}
