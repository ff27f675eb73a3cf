package host

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/task"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/internal/sys/backoff"
	"github.com/gstorm/gstorm/state"
)

// Stepper moves the time of a worker with Options.Clock, and waits for the results. One goroutine calls its methods while the worker
// runs. Those with a context return when the worker is quiescent: no task can do anything without another tuple or a later time.
// If the context ends before, the error has its cause and names the busy component.
type Stepper struct {
	worker  *Worker
	env     *task.Env
	ticks   map[*task.Task]time.Time // the next one of each bolt that has ticks
	queries []*task.Task             // they go by the system's clock, and get a tick whenever the worker is at rest
	stored  uint64                   // what sinks had taken at the last checkpoint
}

// errEnded is the error of a step during which the worker has ended.
var errEnded = errors.New("the topology has ended")

// stepPolling is how long a stepper sleeps before it checks a busy task again.
var stepPolling = backoff.Policy{First: 20 * time.Microsecond, Max: time.Millisecond}

// stepSpin is how long a stepper only yields before it sleeps. A sleep takes a millisecond, and a process often answers sooner.
const stepSpin = 500 * time.Microsecond

// NewStepper returns the stepper of a worker with Options.Clock and Options.Commits. It is called once, before Run.
func NewStepper(w *Worker) *Stepper {
	s := &Stepper{worker: w, env: w.env, ticks: map[*task.Task]time.Time{}}
	for _, t := range w.env.Own {
		switch every := t.Stepping.Interval; {
		case every == 0:
		case t.Component.Implementation.Type == gstorm.BuiltinImplementation && t.Component.Implementation.Name == "sql":
			s.queries = append(s.queries, t)
		default:
			s.ticks[t] = w.env.Manual.Now().Add(every)
		}
	}
	w.env.Sinks.EndBatching()
	return s
}

// Settle has the spouts asked for tuples, and waits until these are handled, with all that their watermarks cause.
func (s *Stepper) Settle(ctx context.Context) error {
	for _, l := range s.env.Loops {
		l.Tracker.Signal()
	}
	for {
		if err := s.flushQueries(ctx); err != nil {
			return err
		}
		var taken uint64
		for _, t := range s.env.Own {
			if t.Memory.Outbox != nil {
				taken += t.Inputs.Progress()
			}
		}
		if taken == s.stored && (!s.env.Sinks.Behind() || s.env.Sinks.Busy()) {
			return nil
		}
		s.stored = taken
		s.env.Checkpoints.Await(ctx) // sinks only write what a checkpoint has
	}
}

// flushQueries is rest, and also has queries emit the results that they defer until their input pauses.
func (s *Stepper) flushQueries(ctx context.Context) error {
	err := s.rest(ctx)
	for moves := s.queries != nil; moves && err == nil; {
		before := s.moved()
		for _, t := range s.queries {
			t.Stepping.Tick(ctx)
		}
		err = s.rest(ctx)
		moves = s.moved() != before
	}
	return err
}

// rest waits until nothing moves during two passes over all tasks. One is not enough, because a task may have counted an emit before
// it, and send the tuple to a task that the pass has already checked.
func (s *Stepper) rest(ctx context.Context) error {
	for _, t := range s.env.Own {
		t.Stepping.Begin()
	}
	for still := 0; still < 2; {
		before := s.moved()
		for _, t := range s.env.Own {
			if err := s.await(ctx, t); err != nil {
				return err
			}
		}
		switch {
		case s.moved() != before:
			still = 0
		case s.env.Watermarks.Step():
			still = 0
		default:
			still++
		}
		if ctx.Err() != nil {
			return fmt.Errorf("tuples are still moving: %w", context.Cause(ctx))
		}
	}
	return nil
}

func (s *Stepper) await(ctx context.Context, t *task.Task) error {
	for began, sleeps := time.Now(), 0; !t.Stepping.Quiescent(); {
		if time.Since(began) < stepSpin {
			runtime.Gosched()
		} else if sleeps++; backoff.Sleep(ctx, stepPolling.Delay(sleeps)) != nil {
			return fmt.Errorf("%s: %w", s.busy(t), context.Cause(ctx))
		}
	}
	select {
	case <-s.worker.over:
		return errEnded
	default:
		return nil
	}
}

// busy says why a task is not quiescent.
func (s *Stepper) busy(t *task.Task) string {
	for _, other := range s.env.Own { // the others wait for it
		if other.Status() == task.Starting && other.Queue != nil {
			return fmt.Sprintf("component %q has not started", other.Component.ID)
		}
	}
	if t.InFlight != nil && t.InFlight.Waiting() {
		return fmt.Sprintf("component %q has neither acked nor failed a tuple", t.Component.ID)
	}
	return fmt.Sprintf("component %q is still busy", t.Component.ID)
}

// moved returns a number that grows when a task handles or emits a tuple.
func (s *Stepper) moved() (n uint64) {
	for _, t := range s.env.Own {
		if n += t.Out.Emitted(); t.Inputs != nil {
			n += t.Inputs.Progress()
		}
	}
	return n
}

// AdvanceClock moves the clock forward to a time. It stops at each tick, timer, redelivery and idle timeout on the way, so that they
// happen in order. each is called with a function that does the work of one stop, and returns its error.
func (s *Stepper) AdvanceClock(to time.Time, each func(stop func(context.Context) error) error) error {
	for _, t := range s.env.Own {
		t.Stepping.FlushUntimed()
	}
	tried := map[*task.Task]int64{}
	for first := true; first || s.env.Manual.Now().Before(to); first = false {
		s.env.Manual.Set(s.nextStop(to, tried))
		if err := each(s.arrive); err != nil {
			return err
		}
	}
	return nil
}

// nextStop returns the next time at which something happens, at most limit. tried has the watermarks at which the clock was advanced
// for the timers of a task. If one is still the same, it does not follow the clock.
func (s *Stepper) nextStop(limit time.Time, tried map[*task.Task]int64) time.Time {
	now, next := s.env.Manual.Now(), limit
	consider := func(at time.Time) bool {
		if at = at.Add(time.Millisecond - 1).Truncate(time.Millisecond); !at.After(now) || !at.Before(next) {
			return false
		}
		next = at
		return true
	}
	consider(s.env.Watermarks.NextIdle())
	for _, t := range s.env.Own {
		consider(s.ticks[t])
		consider(t.Redeliveries.Next())
	}
	other := next
	for _, t := range s.env.Own {
		watermark, after := t.Stepping.NextTimer()
		if last, ok := tried[t]; after > 0 && (!ok || last != watermark) && consider(now.Add(after)) {
			tried[t] = watermark
		}
	}
	if next.Equal(other) { // what happens then may let watermarks move
		clear(tried)
	}
	return next
}

// arrive lets all happen that is due at the current time.
func (s *Stepper) arrive(ctx context.Context) error {
	for _, t := range s.env.Own {
		if t.Redeliveries.Due() {
			t.WakeUp()
		}
	}
	if err := s.Settle(ctx); err != nil {
		return err
	}
	for _, t := range s.env.Own {
		for at, has := s.ticks[t]; has && !at.After(s.env.Manual.Now()); at = s.ticks[t] {
			s.ticks[t] = at.Add(t.Stepping.Interval)
			t.Stepping.Tick(ctx)
			if err := s.Settle(ctx); err != nil {
				return err
			}
		}
	}
	return nil
}

// SetWatermark raises the watermark of a spout, in ms since 1970. Settle delivers it. It returns false, and does nothing, if the spout
// has no event time that a bolt depends on.
func (s *Stepper) SetWatermark(spout string, at int64) (ok bool) {
	for _, l := range s.env.Loops {
		if l.Component.ID == spout {
			ok = l.Time.SetWatermark(at)
		}
	}
	return ok
}

// FailNext has the next tuple or timer of a bolt fail so many times before the bolt gets it. It replaces an earlier call. It returns
// false for a transactional sink, which takes all tuples.
func (s *Stepper) FailNext(bolt string, times int) bool {
	failing := &task.Failing{Times: times}
	for _, id := range s.env.Plan.Component(bolt).TaskIDs {
		t := s.env.Tasks[id]
		if t.Memory.Outbox != nil {
			return false
		}
		t.Stepping.FailNext(failing)
	}
	return true
}

// Checkpoint takes checkpoints until one has all that the worker has done. A checkpoint has bolts handle the tuples that they gather.
func (s *Stepper) Checkpoint(ctx context.Context) error {
	for {
		before := s.moved()
		s.env.Checkpoints.Await(ctx)
		if ctx.Err() != nil {
			return fmt.Errorf("the checkpoint is not complete: %w", context.Cause(ctx))
		}
		if err := s.Settle(ctx); err != nil || s.moved() == before {
			return err
		}
	}
}

// mostFinalStops limits how often EndTime advances the clock, because a bolt may keep or fail a tuple for ever.
const mostFinalStops = 100

// EndTime ends the time of all spouts, which must emit nothing more, so that all windows close and all timers fire. It then advances
// the clock while tuples wait for a tick or a redelivery, because the run can't end before. each is as for AdvanceClock.
func (s *Stepper) EndTime(each func(stop func(context.Context) error) error) error {
	for _, l := range s.env.Loops {
		l.Time.End()
	}
	for range mostFinalStops {
		if err := each(s.Settle); err != nil {
			return err
		}
		var waits []time.Time
		for _, t := range s.env.Own {
			if at, has := s.ticks[t]; has && t.InFlight.Waiting() {
				waits = append(waits, at)
			}
			if at := t.Redeliveries.Next(); !at.IsZero() {
				waits = append(waits, at)
			}
		}
		if waits == nil {
			break
		}
		if err := s.AdvanceClock(slices.MinFunc(waits, time.Time.Compare).Add(time.Millisecond-1).Truncate(time.Millisecond), each); err != nil {
			return err
		}
	}
	return nil
}

// Finish waits until Run has returned, after EndTime and after all spouts were made to finish. The clock jumps over the delays of redeliveries.
func (s *Stepper) Finish(ctx context.Context) error {
	s.env.Checkpoints.ServeRequests()
	for _, l := range s.env.Loops {
		l.Tracker.Signal()
	}
	for look := 1; ; look++ {
		select {
		case <-s.worker.over:
			return nil
		default:
		}
		s.env.Watermarks.Step()
		for _, t := range s.env.Own {
			t.Stepping.Flush()
			if due := t.Redeliveries.Next(); due.After(s.env.Manual.Now()) {
				s.env.Manual.Set(due.Add(time.Millisecond - 1))
			}
			if t.Redeliveries.Due() {
				t.WakeUp()
			}
		}
		if backoff.Sleep(ctx, stepPolling.Delay(look)) != nil {
			return fmt.Errorf("the topology has not ended: %w", context.Cause(ctx))
		}
	}
}

// State returns the JSON text of a state of a bolt for a key; nil: it has no value. The name gstorm.Timers gives the key's timers.
// A gstorm.Teller has one state, whatever the name. ok is false if the bolt has no state that can be read.
func (s *Stepper) State(bolt, name string, key json.RawMessage) (value json.RawMessage, ok bool, err error) {
	canonical, err := state.Key(nil, key)
	if err != nil {
		return nil, false, fmt.Errorf("the key %s: %w", key, err)
	}
	for _, id := range s.env.Plan.Component(bolt).TaskIDs {
		switch m := s.env.Tasks[id].Memory; {
		case m.Table != nil:
			value, err = m.Text(name, canonical)
		case m.Teller != nil:
			value, err = told(m.Teller, key)
		default:
			return nil, false, nil
		}
		if value != nil || err != nil {
			break
		}
	}
	return value, true, err
}

func told(teller gstorm.Teller, key json.RawMessage) (json.RawMessage, error) {
	values, err := (&gstorm.Tuple{Source: &gstorm.Source{}, JSON: key}).Decode()
	if err != nil {
		return nil, err
	}
	value, err := teller.Tell(values)
	if value == nil || err != nil {
		return nil, err
	}
	return json.Marshal(value)
}

// DeadLetters returns the dead letters of a worker with Options.Commits and Options.Letters, the oldest first, without waiting for a checkpoint.
func (s *Stepper) DeadLetters() []deadletters.Letter { return s.env.Journal.All() }
