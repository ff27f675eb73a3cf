package task

import (
	"context"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/intake"
	"github.com/gstorm/gstorm/host/internal/notify"
	"github.com/gstorm/gstorm/host/internal/redelivery"
	"github.com/gstorm/gstorm/host/progress"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/multilang"
)

const (
	// never is the tick interval of a stepped task by the system's clock.
	never = 100 * 365 * 24 * time.Hour
	// heartbeatGap is the time between two heartbeats for a process that is not quiescent. Libraries round the age of a running
	// handler to milliseconds, so only the second of two answers proves that none runs.
	heartbeatGap = 2 * time.Millisecond
)

// Stepping is the part of a task that a stepped worker adds (Env.Manual). Only the goroutine that steps the worker calls its
// methods.
type Stepping struct {
	Interval time.Duration // between ticks, by the manual clock; 0: there are none

	task  *Task
	ticks chan time.Time

	floor    uint64    // heartbeats up to this ID are older than the current step
	asked    time.Time // when the last heartbeat was asked for
	askedFor uint64    // the newest tuple, or floor, at that time
	held     struct {  // see keepsTuples
		newest, second uint64
		tuples         int
		since          time.Time
	}

	failing atomic.Pointer[Failing]
}

// prepareStepping takes the ticks of a new task from the system's clock.
func (t *Task) prepareStepping() {
	t.Stepping, t.Probes = &Stepping{task: t, ticks: make(chan time.Time)}, make(chan struct{})
	if t.Settings.Tick > 0 && t.Queue != nil {
		t.Stepping.Interval, t.Settings.Tick = t.Settings.Tick, never
	}
	if t.Redeliveries != nil {
		t.Redeliveries.UseClock(t.Env.Manual)
	}
}

// Ticks returns the ticks for a bolt in Go; nil: it gets none. The caller must call stop.
func (t *Task) Ticks() (ticks <-chan time.Time, stop func()) {
	switch {
	case t.Settings.Tick <= 0:
		return nil, func() {}
	case t.Stepping != nil:
		return t.Stepping.ticks, func() {}
	}
	ticker := time.NewTicker(t.Settings.Tick)
	return ticker.C, ticker.Stop
}

// Tick gives a quiescent bolt a tick.
func (s *Stepping) Tick(ctx context.Context) {
	t := s.task
	if InProcess(t.Component) {
		select {
		case s.ticks <- t.Env.Manual.Now():
		case <-t.Done:
		case <-ctx.Done():
		}
	} else if p := t.Process.running(); p != nil {
		id := t.InFlight.Add(intake.Tuple{Input: t.Inputs.Ticks(), Since: time.Now()})
		_ = p.Write(multilang.AppendTick(nil, id, t.Settings.TickSecs)) // the session reports a process that has died
	}
}

// FlushUntimed has a bolt handle the tuples that it gathers by a clock of its own, which can't be advanced.
func (s *Stepping) FlushUntimed() {
	if s.Interval == 0 {
		s.Flush()
	}
}

// Flush has a bolt handle the tuples that it gathers.
func (s *Stepping) Flush() {
	if t := s.task; t.Flushing.Possible.Load() && t.InFlight.Waiting() {
		t.flush()
	}
}

// Begin is called at the start of a wait for quiescence. A process that holds tuples may have been told something since it was
// asked last.
func (s *Stepping) Begin() {
	if t := s.task; t.InFlight != nil && t.InFlight.Len() > 0 {
		s.floor = t.InFlight.HeartbeatID()
	}
}

// Quiescent reports whether the task has done, and sent, all that it can do without another tuple or a later time. It does not
// block; the caller repeats it.
func (s *Stepping) Quiescent() bool {
	switch t := s.task; {
	case notify.Closed(t.Done):
		return true
	case t.Status() != Running || !t.Env.Checkpoints.Started() || t.Redeliveries.Due():
		return false
	case InProcess(t.Component):
		return s.goIsQuiescent()
	default: // in the order in which a tuple moves, so that none slips between two checks
		return t.Queue.Len() == 0 && !t.Memory.Timers.Left() && !t.Flushing.wanted.Load() && t.Gate.Idle() && s.processIsQuiescent() && t.Gate.Idle()
	}
}

func (s *Stepping) goIsQuiescent() bool {
	t := s.task
	select {
	case t.Probes <- struct{}{}: // only succeeds while the task is blocked with nothing else to receive
	default:
		return false
	}
	switch {
	case t.Queue == nil:
		return true
	case t.Memory.Outbox != nil:
		return s.hasWritten()
	case t.InFlight.Len() == 0:
		return true
	}
	return Concurrency(t.Component) == 1 && s.mayGather()
}

// mayGather reports whether the bolt can be expected to keep tuples until a tick or a flush. Others answer them in the background.
func (s *Stepping) mayGather() bool { return s.Interval > 0 || s.task.Flushing.Possible.Load() }

// hasWritten reports whether a sink has written what the last checkpoint has for it, or has failed to.
func (s *Stepping) hasWritten() bool {
	w := s.task.Env
	_, failure := s.task.Memory.Outbox.Waiting()
	return !w.Sinks.Busy() || failure != "" || w.Plan.LeadsTo(s.task.Component.ID, func(c *plan.Component) bool {
		return slices.ContainsFunc(c.TaskIDs, func(id int) bool { return w.Tasks[id].Redeliveries.Len() > 0 })
	})
}

func (s *Stepping) processIsQuiescent() bool {
	t := s.task
	p := t.Process.running()
	if p == nil {
		return false
	}
	newest, handled, idle := t.InFlight.Marks()
	newest = max(newest, s.floor)
	switch {
	case !p.Extension().Has(multilang.FeatureEnd) && p.Usage().Threads != 1: // its answer to a heartbeat proves nothing
		return !t.InFlight.Waiting()
	case handled <= newest:
	case t.InFlight.Len() == 0 || idle > newest:
		return true
	case s.mayGather():
		return s.keepsTuples(newest, handled)
	}
	s.askHeartbeat(newest)
	return false
}

// keepsTuples reports whether a process with unanswered tuples has said twice that no handler runs.
func (s *Stepping) keepsTuples(newest, handled uint64) bool {
	switch h, tuples := &s.held, s.task.InFlight.Len(); {
	case h.newest != newest || h.tuples != tuples: // the end of a handler can have started another one
		h.newest, h.tuples, h.second, h.since = newest, tuples, 0, time.Now()
	case time.Since(h.since) < heartbeatGap:
	case h.second == 0:
		h.second = s.task.InFlight.NextID()
	case handled >= h.second:
		return true
	default:
		s.askHeartbeat(h.second)
	}
	return false
}

func (s *Stepping) askHeartbeat(after uint64) {
	if after != s.askedFor || time.Since(s.asked) >= heartbeatGap {
		s.askedFor, s.asked = after, time.Now()
		s.task.HeartbeatWanted.Store(true)
		s.task.WakeUp()
	}
}

// NextTimer returns the watermark of the task's timers, and how far it has to move for the next one to fire; 0: there is none.
func (s *Stepping) NextTimer() (watermark int64, after time.Duration) {
	m := s.task.Memory
	m.Mutex.Lock()
	defer m.Mutex.Unlock()
	timers := m.Timers
	if timers == nil || timers.reached == math.MinInt64 || timers.reached == progress.End {
		return 0, 0
	}
	_, at, waits := timers.table.Next(progress.End)
	if !waits {
		return 0, 0
	}
	return timers.reached, time.Duration(min(max(at+1-timers.reached, 1), never.Milliseconds())) * time.Millisecond
}

// FailNext has a tuple fail before the component gets it. The tasks of the component share failing.
func (s *Stepping) FailNext(failing *Failing) { s.failing.Store(failing) }

// failChosen removes the tuple that FailNext has chosen from a batch, and has it redelivered. It returns nil if no other is left.
func (s *Stepping) failChosen(batch *transfer.Batch) *transfer.Batch {
	t, failing := s.task, s.failing.Load()
	i := slices.IndexFunc(batch.Deliveries, func(d transfer.Delivery) bool {
		return failing != nil && !acker.IsCall(d.Lineage.Time()) && !t.Redeliveries.Blocks(t.KeyOf(d.Tuple)) && failing.take(t, d.Failures)
	})
	if i < 0 {
		return batch
	}
	d := batch.Deliveries[i]
	d.Failures++
	t.Inputs.Of(d.Tuple.Source).CountFailed()
	t.Redeliver(d, t.Cause("the test has failed the tuple"))
	if batch.Deliveries = slices.Delete(batch.Deliveries, i, i+1); batch.Len() == 0 {
		return nil
	}
	return batch
}

// Failing chooses the next tuple that any task of a component takes, and follows it by its task and its number of failures.
type Failing struct {
	Times int // how often it is still to fail

	mu       sync.Mutex // guards all, once a task has it
	task     *Task
	failures int
}

// take reports whether a tuple that has failed so often is the chosen one, and has to fail once more.
func (f *Failing) take(t *Task, failures int) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.Times == 0 || f.task != nil && (f.task != t || f.failures != failures) {
		return false
	}
	f.task, f.failures, f.Times = t, failures+1, f.Times-1
	if redelivery.Exhausted(f.failures, t.Settings.RetryMax, false) {
		f.Times = 0
	}
	return true
}
