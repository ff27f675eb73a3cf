// Package harness lets a test drive the real operators of a topology step by step. The test sends tuples in place of the spouts,
// and moves the watermark and the clock. Sinks are captured. All else runs in a host.Worker with checkpoints, as with
// `gstorm run --state`.
//
// Package gstormtest uses a Harness directly. The libraries of other languages reach it through Serve.
package harness

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host"
	"github.com/gstorm/gstorm/internal/load/launch"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/secrets"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/internal/sys/clock"
)

// defaultTimeout is the default of Options.Timeout.
const defaultTimeout = 30 * time.Second

// Options configure a Harness. Logger and Print are required.
type Options struct {
	// Start is the processing time at the start. Zero: the next midnight in UTC, so that windows begin with the test, and no event
	// time of today is ahead of the clock.
	Start time.Time
	// Run names sinks that run instead of being captured, and Capture other bolts that are captured.
	Run, Capture []string
	// AllowErrors has errors of components only recorded. Otherwise the step during which they occur returns a *ComponentError.
	AllowErrors bool
	// Timeout limits each wait for quiescence, by the system's clock; 0: 30 s.
	Timeout time.Duration
	Logger  *slog.Logger
	Print   func(line string) // receives what components print, from any goroutine
}

// Harness is a running topology under test. One goroutine calls its methods. Those that take a context are steps: they return when
// the topology is quiescent. An unknown name is a *NameError, and any other wrong argument a *UsageError.
type Harness struct {
	options  Options
	loaded   *launch.Loaded
	topology *rigged
	plan     *plan.Plan
	clock    *clock.Manual
	store    store
	folder   string // of the dead letters
	letters  *deadletters.List

	stepper *host.Stepper
	running context.Context // ends with the worker, whose error is its cause
	kill    func()          // ends the worker and waits for it
	ended   bool            // all spouts have finished, and the worker has ended

	mu        sync.Mutex // guards all below
	emitted   map[[2]string][]gstorm.Tuple
	cleared   map[string][]gstorm.Tuple // the changes of tables that Clear has removed from emitted
	received  map[string][]gstorm.Tuple
	errors    []stats.ComponentError
	returned  int                           // number of errors that steps have returned
	interrupt func(e *stats.ComponentError) // of the current step; nil: there is none
	muted     bool                          // the worker is being killed
}

// errFinished is the cause of Harness.running after an orderly end.
var errFinished = errors.New("the topology has finished")

// Start starts a topology, and returns when all its components are ready. The caller must call Close, and then close l.
func Start(ctx context.Context, l *launch.Loaded, o Options) (_ *Harness, err error) {
	if err := l.Invalid(); err != nil {
		return nil, err
	}
	if o.Timeout < 0 {
		return nil, usagef("the timeout is %s, expected more than 0", o.Timeout)
	}
	if o.Start.IsZero() {
		o.Start = time.Now().Truncate(24 * time.Hour).Add(24 * time.Hour)
	}
	o.Timeout = cmp.Or(o.Timeout, defaultTimeout)
	h := &Harness{options: o, loaded: l, clock: clock.NewManual(o.Start), kill: func() {}}
	h.Clear()
	if h.topology, err = rig(l.Topology, o.Run, o.Capture, h.receive); err != nil {
		return nil, err
	}
	if h.plan, err = plan.Build(h.topology.Topology, "", nil); err != nil {
		return nil, err
	}
	if h.folder, err = os.MkdirTemp("", "gstorm-harness-"); err != nil {
		return nil, fmt.Errorf("create a directory for dead letters: %w", err)
	}
	h.letters = deadletters.In(h.folder, h.plan.Topology)
	if err := h.run(ctx); err != nil {
		return nil, errors.Join(err, h.Close())
	}
	return h, nil
}

// run starts a worker from the last checkpoint.
func (h *Harness) run(ctx context.Context) error {
	w, err := launch.New(ctx, h.loaded, h.plan, launch.Options{
		Logger: h.options.Logger, Secrets: secrets.Given(os.Getenv, ""), MissingSecret: secrets.HowToGive,
		Letters: func(string) (*deadletters.List, error) { return h.letters, nil },
		State:   func(string) (host.Commits, error) { return &h.store, nil },
		Print:   func(_ string, _ int, line string) { h.options.Print(line) }, PrintInProcess: true,
		Observe: h.observe, OnError: h.record, Clock: h.clock,
	})
	if err != nil {
		return err
	}
	h.stepper = host.NewStepper(w.Worker)
	life, cut := context.WithCancel(context.WithoutCancel(ctx))
	running, end := context.WithCancelCause(context.WithoutCancel(ctx))
	go func() { end(cmp.Or(w.Run(life), errFinished)) }()
	h.running, h.kill = running, func() {
		h.mute(true)
		defer h.mute(false)
		cut()
		<-running.Done()
	}
	return h.attempt(ctx, hasDied, h.stepper.Settle)
}

// Close kills the topology: no component is told to end. A second call does nothing.
func (h *Harness) Close() error {
	h.kill()
	h.ended = true
	return errors.Join(h.letters.Close(), os.RemoveAll(h.folder))
}

func (h *Harness) mute(muted bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.muted = muted
}

func hasDied(e *stats.ComponentError) bool { return e.Ended != "" }

// step is attempt for a topology that has started.
func (h *Harness) step(ctx context.Context, do func(context.Context) error) error {
	return h.attempt(ctx, func(e *stats.ComponentError) bool { return !h.options.AllowErrors && hasDied(e) }, do)
}

// attempt calls do with a context that ends at the timeout, with the worker, or at an error for which fatal returns true, because
// quiescence may never come then.
func (h *Harness) attempt(ctx context.Context, fatal func(*stats.ComponentError) bool, do func(context.Context) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	ctx, stop := context.WithTimeoutCause(ctx, h.options.Timeout, fmt.Errorf("the timeout of %s has passed", h.options.Timeout))
	defer stop()
	running := h.running
	defer context.AfterFunc(running, func() {
		if cause := context.Cause(running); cause != errFinished {
			cancel(cause)
		}
	})()
	interrupted := false
	h.mu.Lock()
	h.interrupt = func(e *stats.ComponentError) {
		if fatal(e) {
			interrupted = true
			cancel(nil)
		}
	}
	h.mu.Unlock()

	err := do(ctx)

	h.mu.Lock()
	defer h.mu.Unlock()
	fresh := slices.Clone(h.errors[h.returned:])
	h.interrupt, h.returned = nil, len(h.errors)
	if cause := context.Cause(running); cause != nil && cause != errFinished {
		err = cause
	}
	if len(fresh) > 0 && (interrupted || err != nil || !h.options.AllowErrors) {
		failure := &ComponentError{Errors: fresh}
		if !interrupted {
			failure.Then = err
		}
		return failure
	}
	return err
}

// checkRuns returns an error if the topology takes no more steps.
func (h *Harness) checkRuns() error {
	if h.ended {
		return usagef("the topology has ended, so the test can only read its results")
	}
	return nil
}

func (h *Harness) record(e stats.ComponentError) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.muted {
		return
	}
	if h.errors = append(h.errors, e); h.interrupt != nil {
		h.interrupt(&e)
	}
}

func (h *Harness) observe(t *gstorm.Tuple) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if at := [2]string{t.Source.Component, t.Source.Stream}; !h.muted {
		h.emitted[at] = append(h.emitted[at], kept(t))
	}
}

func (h *Harness) receive(bolt string, t *gstorm.Tuple) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.muted {
		h.received[bolt] = append(h.received[bolt], kept(t))
	}
}

// kept returns a copy of a tuple that is only valid during a call.
func kept(t *gstorm.Tuple) gstorm.Tuple {
	return gstorm.Tuple{Source: t.Source, Values: slices.Clone(t.Values), JSON: slices.Clone(t.JSON), Packed: slices.Clone(t.Packed)}
}
