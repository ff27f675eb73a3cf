// Package process runs components that are child processes: it starts and restarts them, and speaks the multilang protocol with each one.
// A task owns the goroutines that read from its process, write to it and watch it. Package child owns the pipes.
package process

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/child"
	"github.com/gstorm/gstorm/host/emit"
	"github.com/gstorm/gstorm/host/intake"
	"github.com/gstorm/gstorm/host/internal/ending"
	"github.com/gstorm/gstorm/host/internal/report"
	"github.com/gstorm/gstorm/host/internal/steps"
	"github.com/gstorm/gstorm/host/internal/task"
	"github.com/gstorm/gstorm/host/session"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/sys/backoff"
	"github.com/gstorm/gstorm/multilang"
)

// Child is the common part of spout and bolt tasks whose component is a child process.
type Child struct {
	*task.Task
	current  atomic.Pointer[childSession] // session of the newest process; nil: there was none yet
	restarts child.Restarts
	starts   int                // number of starts so far
	reported report.ChildErrors // used by the reader of the current session

	steps      *steps.Totals // nil: no process has agreed to report the steps of a flow
	publishing sync.Mutex    // keeps older figures from replacing newer ones
}

// New returns the processes of a task, and the function that runs them one after the other.
func New(t *task.Task) (*Child, func(context.Context) error) {
	c := &Child{Task: t, restarts: child.Restarts{Max: t.Settings.RestartMax}}
	t.AwaitsInitialization()
	t.Computing = c.computing
	if t.Component.Kind == gstorm.SpoutKind {
		return c, (&childSpout{Child: c, loop: task.NewSpoutLoop(t)}).run
	}
	t.InFlight = intake.NewInFlight(t.Timeout(), t.Busy)
	t.Initializing = func() bool {
		s := c.current.Load()
		return s == nil || s.initializing()
	}
	t.AnswersAtOnce = t.Env.TakesBlocks(t.Component)
	b := &childBolt{Child: c, random: emit.NewRandom(^t.Env.Seed, uint64(t.ID))}
	t.UseCursor(&b.cursor)
	return c, b.run
}

// errNotNeeded ends the start of a process that would have nothing to do.
var errNotNeeded = errors.New("the run ends, and there is nothing for it to do")

// startUnlessEnding is start, but gives up after StopGrace with errNotNeeded when the task is to end and idle reports that it has
// nothing to do. A start may take long, for example when the process waits for a debugger.
func (c *Child) startUnlessEnding(ctx context.Context, idle func() bool) (*childSession, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	started := make(chan struct{})
	var watch sync.WaitGroup
	defer watch.Wait()
	defer close(started)
	watch.Go(func() {
		select {
		case <-c.End:
		case <-started:
			return
		}
		limit := time.NewTimer(ending.StopGrace)
		defer limit.Stop()
		select {
		case <-limit.C:
			if idle() {
				cancel(errNotNeeded)
			}
		case <-started:
		}
	})
	s, err := c.start(ctx)
	if err != nil && context.Cause(ctx) == errNotNeeded {
		return nil, errNotNeeded
	}
	return s, err
}

// start starts the child and waits for its answer to the handshake.
func (c *Child) start(ctx context.Context) (*childSession, error) {
	spec, err := c.spec()
	if err != nil {
		return nil, err
	}
	c.starts++
	c.current.Store(nil)
	p, err := c.Env.Starter.Start(ctx, spec)
	if err != nil {
		return nil, err
	}
	if extension := p.Extension(); c.Memory.Table != nil && !extension.Has(multilang.FeatureState) {
		p.Kill("it can't have state")
		<-p.Done()
		return nil, &task.FailedError{Component: c.Component.ID, Task: c.ID, Final: true, Cause: fmt.Errorf(
			"component %q has the setting %s, but its library can't keep state: use one of gstorm's libraries", c.Component.ID, gstorm.States)}
	}
	c.Process.Begin(p)
	if p.Extension().Has(multilang.FeatureSteps) {
		c.beginSteps(spec.Dir)
	}
	c.reported = report.ChildErrors{}
	s := &childSession{Child: c, p: p, generation: c.starts, started: time.Now(), lifetime: newLifetime(c.Task)}
	s.keepsEarly = p.Extension() == nil && child.KeepsEarly(spec.Command, spec.Dir)
	s.idsAhead = s.taskIDsAhead()
	c.current.Store(s)
	return s, nil
}

// declarations returns the features by which the component can say how it behaves.
func (c *Child) declarations() []string {
	switch {
	case c.Component.Kind == gstorm.BoltKind:
		return []string{
			multilang.FeatureStorm, multilang.FeatureAutoAck, multilang.FeatureManualAck, multilang.FeatureSerial,
			multilang.FeatureBatching, multilang.FeatureHold, multilang.FeatureBackpressure,
		}
	case c.RetriesForever():
		return []string{multilang.FeatureFail}
	}
	return nil
}

func (c *Child) spec() (child.Spec, error) {
	launch, err := c.Env.Launch(c.Component.Visible())
	if err != nil {
		return child.Spec{}, err
	}
	env := map[string]string{}
	for _, from := range []map[string]string{launch.Env, c.Settings.Environment} {
		for name, value := range from {
			env[name] = value
		}
	}
	visible := c.Env.Plan.Visible()
	greeting := session.NewHandshake(visible, visible.Component(c.Component.Visible().ID), c.Component.VisibleTask(c.ID))
	if env, greeting.Conf, err = c.Env.Secrets.Process(env, greeting.Conf); err != nil {
		return child.Spec{}, err
	}
	if launch.Packed {
		greeting.Extension = multilang.OfferPacked()
	}
	if feature := c.StateFeature(); feature != "" {
		greeting.Extension = greeting.Extension.With(feature)
	}
	if c.Component.Kind == gstorm.BoltKind {
		greeting.Extension = greeting.Extension.With(multilang.FeatureColumns).With(multilang.FeatureStarted)
	}
	if c.Memory.Table != nil {
		greeting.Extension = greeting.Extension.With(multilang.FeatureEvict).With(multilang.FeatureRecords)
	}
	computesBlocks := c.AnswersAtOnce && c.Component.OnlyComputes()
	isSerialFunction := c.Component.IsSQLFunction() && task.Concurrency(c.Component) == 1
	if c.Settings.Acks && (computesBlocks || isSerialFunction) {
		greeting.Extension = greeting.Extension.With(multilang.FeatureBlock)
	}
	if c.Settings.Acks && isSerialFunction {
		greeting.Extension = greeting.Extension.With(multilang.FeatureIntegers)
	}
	if len(c.Component.MeasuredSteps()) > 0 {
		greeting.Extension = greeting.Extension.With(multilang.FeatureSteps)
	}
	for _, feature := range c.declarations() {
		greeting.Extension = greeting.Extension.With(feature)
	}
	if c.Ordered && !c.Component.OrdersCalls() {
		greeting.Extension = greeting.Extension.With(multilang.FeatureOrder)
	}
	return child.Spec{
		Component: c.Component.Visible().ID, Task: c.ID,
		Command: launch.Command, Dir: launch.Dir, Env: env, Inherit: launch.Inherit, Link: launch.Link, Wire: c.wire(),
		Preload:      launch.Preload,
		Bolt:         c.Inputs != nil,
		Storm:        c.Component.Implementation.Type == gstorm.ShellImplementation,
		Handshake:    greeting,
		StartTimeout: c.Settings.StartTimeout,
		StopGrace:    ending.StopGrace,
		Resources:    c.resources(),
	}, nil
}

// wire returns the encoding that the child uses. gstorm's own libraries only use JSON.
func (c *Child) wire() child.Wire {
	if c.Component.Implementation.Type == gstorm.ShellImplementation && c.Settings.Serializer == gstorm.MessagePackSerializer {
		return child.MessagePack
	}
	return child.JSON
}

// awaitRestart waits before the next start after a session has ended, or returns a *FailedError if there must be none. cause is
// why the session ended or the process could not start. An excused end does not count against the limit of restarts.
func (c *Child) awaitRestart(ctx context.Context, excused bool, cause error) error {
	if !c.Settings.Restart {
		return &task.FailedError{
			Component: c.Component.ID, Task: c.ID, Final: true, Cause: fmt.Errorf("%w; not started again, as %s is never", cause, gstorm.Restart),
		}
	}
	wait, open := c.restarts.Died(time.Now(), excused, c.Out.Random.Fraction())
	if open {
		return &task.FailedError{Component: c.Component.ID, Task: c.ID, Cause: fmt.Errorf(
			"%w; given up after %d deaths in a row with nothing done in between (limit: %s)", cause, c.restarts.Fruitless(), gstorm.RestartMax)}
	}
	c.Count.Restarts.Add(1)
	return backoff.Sleep(ctx, wait)
}

// died reports the end of a child, which tuples fail with it, and returns the cause for their trees.
func (c *Child) died(err error, tuples int) *acker.Cause {
	cause := c.Cause(c.Hide(err.Error()))
	record := stats.ComponentError{Message: err.Error()}
	var death *child.Death
	if errors.As(err, &death) {
		cause.PID, record.PID = death.PID, death.PID
		cause.Death = c.reported.DescribeDeath(death, c.Inputs != nil)
		record.Message, record.Ended, record.Reason = death.Report(), death.How(), c.Hide(cmp.Or(report.SummaryLine(death.Reason), death.LastWords()))
		if death.Reported != "" {
			cause.File, cause.Line = c.reported.LastPlace()
			record.File, record.Line = cause.File, cause.Line
			record.Reason = cmp.Or(c.reported.LastReason(), record.Reason)
		}
		if tuples > 0 {
			record.Message += fmt.Sprintf("  failed with it: %d tuples\n", tuples)
		}
		if n := len(death.StderrTail); n > 0 {
			cause.Stderr = c.Hide(death.StderrTail[n-1])
		}
	}
	if s := c.current.Load(); death != nil && s != nil && s.worksOnAcked() {
		record.Message += "  cut off with it: work in the background for tuples that it had acked\n"
		c.ReportError(record)
		c.Lose(1, cause.Death+" while it worked in the background on what it had acked")
		return cause
	}
	c.ReportError(record)
	return cause
}

// worksOnAcked reports whether the process has background work that nobody would repeat. A bolt of Storm's API that acks by itself does such
// work for its unanswered tuples, which are redelivered.
func (s *childSession) worksOnAcked() bool {
	acksLater := s.Habits().StormAPI && !s.p.Extension().Has(multilang.FeatureAutoAck)
	repeated := acksLater && s.Env.Atomic && s.InFlight.Waiting()
	return s.worksOn.Load() && !repeated
}
