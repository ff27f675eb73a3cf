package process

import (
	"math"
	"time"

	"github.com/gstorm/gstorm/host/internal/report"
	"github.com/gstorm/gstorm/multilang"
)

// Status is what is known about the current process of a task.
type Status struct {
	Stuck    time.Duration // how long it has been in one call, or has not answered
	Busy     time.Duration // how long its current handler has been running; 0: unknown
	Load     float64       // how many cores it has used lately, as far as it competes with this process for them
	Closing  string        // what it does after its input was closed; "": the input is open
	Profiles bool          // it can take samples
	Started  bool          // there has been a process
}

// classicShare is the load below which a child with the classic protocol does not count. It then mostly takes turns with this process,
// because it waits for task IDs, and gets them later if there is only one thread.
const classicShare = 0.8

// Inspect returns the status of the task's newest process; the zero value for nil. Any goroutine may call it.
func (c *Child) Inspect() (status Status) {
	if c == nil {
		return status
	}
	s := c.current.Load()
	if s == nil {
		return status
	}
	status = Status{
		Started: true, Stuck: time.Duration(s.stuck.Load()), Busy: time.Duration(s.busy.Load()), Profiles: s.p.Extension().Has(multilang.FeatureProfile),
	}
	if load := math.Float64frombits(s.load.Load()); s.p.Extension() != nil || load >= classicShare {
		status.Load = load
	}
	if s.inputClosed.Load() {
		status.Closing = s.endingState()
	}
	return status
}

// computing is task.Task.Computing: the process uses or waits for a core, in one long call or at its end. While a last checkpoint waits for its
// tuples, any call within its limit counts, because the next process gets these tuples if this one hangs.
func (c *Child) computing() bool {
	s := c.current.Load()
	if s == nil {
		return false
	}
	if s.inputClosed.Load() { // some classic libraries spin at the end of their input, and a thread may never end
		return s.runnable.Load() && s.p.Extension() != nil && s.awaiting.Load() == nil
	}
	if hangsAgain := s.generation > 1 && !s.progress.Load(); hangsAgain {
		return false
	}
	inLongCall := time.Duration(s.stuck.Load()) >= WatchEvery
	awaited := c.Env.Checkpoints.AwaitsAllTuples() && c.InFlight != nil && c.InFlight.Waiting()
	if inLongCall && awaited && c.CallLimit() > 0 {
		return true
	}
	return s.runnable.Load() && (c.Ending() || inLongCall)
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

// CoreLoad measures how many cores a process uses.
type CoreLoad struct {
	used time.Duration
	at   time.Time
}

// Cores returns how many cores the process has used since the last call; 0 at the first one. used is its processor time so far.
func (l *CoreLoad) Cores(used time.Duration, at time.Time) float64 {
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
	name := s.Task.Level.Load()
	if name == nil || *name == s.level || !s.p.Extension().Has(multilang.FeatureLevel) {
		return dst
	}
	s.level = *name
	return multilang.AppendLevel(dst, s.level)
}

// appendProfile appends the command that has the child take samples, if a caller wants some. The goroutine that writes to the child calls it.
func (s *childSession) appendProfile(dst []byte) []byte {
	if !s.p.Extension().Has(multilang.FeatureProfile) || !s.Task.Profile.Take() {
		return dst
	}
	return multilang.AppendProfile(dst, report.ProfileSeconds)
}
