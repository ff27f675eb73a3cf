package run

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm/host"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// trialGrace is how long a component may only fail. It is for bad tuples that the last checkpoint has carried, which come first.
const trialGrace = time.Second

// errUntried ends a run whose checkpoints were held, and which is stopped before they are admitted.
var errUntried = errors.New("the run was stopped during its trial, and has stored nothing")

// trial decides after a handover whether the new run works. Its time begins when all components have started, and it is passed only if the
// topology is ready. A nil trial counts as passed.
type trial struct {
	length time.Duration
	// holds says that no checkpoint is stored before the trial is passed: the former version might not be able to resume from it, or it would have the
	// failures of a broken component.
	holds   atomic.Bool
	over    chan struct{} // closed when failure is final
	failure error
}

func newTrial(length time.Duration, holds bool) *trial {
	t := &trial{length: length, over: make(chan struct{})}
	t.holds.Store(holds)
	return t
}

// judge watches a run, and reports whether it has passed. It aborts one that fails, which loses nothing: the next run resumes from the last checkpoint.
func (t *trial) judge(ctx context.Context, e *Execution) bool {
	defer close(t.over)
	look := time.NewTicker(100 * time.Millisecond)
	defer look.Stop()
	began, healthy := time.Now(), time.Now()
	for t.length > 0 {
		select {
		case <-ctx.Done():
			t.failure = errUntried
			return false
		case <-look.C:
		}
		s := e.tasks.Snapshot()
		starts := s.State == stats.Starting || slices.ContainsFunc(s.Tasks, func(t stats.Task) bool { return t.Unstarted })
		if starts {
			began = time.Now()
		}
		over, unready := time.Since(began) >= t.length, s.Unready()
		broken, crashed := s.Broken()
		if broken == "" && over && !starts {
			broken = unready
		}
		if broken == "" {
			healthy = time.Now()
		} else {
			t.holds.Store(true)
		}
		switch holds := t.holds.Load(); {
		case crashed || time.Since(healthy) >= trialGrace:
			t.failure = failedTrial(errors.New(e.worker.Secrets.Hide(broken)))
		case holds && e.asked.Load():
			t.failure = errUntried
		case broken == "" && !starts && unready == "" && !slices.ContainsFunc(s.Sinks, retries) && (over || holds && allWork(&s)):
			return true
		default:
			continue
		}
		e.cut()
		return false
	}
	return true
}

func failedTrial(cause error) error {
	return fmt.Errorf("this version has failed its trial, and gives the state back: %w (--trial 0 takes over regardless)", cause)
}

// admit blocks until a checkpoint may be stored. The error says that it must not.
func (t *trial) admit() error {
	if t == nil || !t.holds.Load() {
		return nil
	}
	<-t.over
	return t.failure
}

// conclude returns the error of a run that has ended with err.
func (t *trial) conclude(err error) error {
	switch {
	case t != nil && t.failure != nil && t.failure != errUntried:
		return t.failure
	case t != nil && t.failure != nil && errors.As(err, new(*host.FailedError)): // the run has ended before judge saw why
		return failedTrial(err)
	case errors.Is(err, errUntried):
		return nil
	}
	return err
}

// retries reports whether a transactional sink has written nothing, and repeats a write that has failed. The trial lasts until that has a result, because
// a few timeouts take longer than the trial.
func retries(s stats.Sink) bool { return !s.Wrote && s.Error != "" }

func allWork(s *stats.Snapshot) bool {
	return !slices.ContainsFunc(s.Components, func(c stats.Component) bool { return s.Successes(&c) == 0 })
}
