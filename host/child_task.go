package host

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
	"github.com/gstorm/gstorm/host/intake"
	"github.com/gstorm/gstorm/host/session"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/sys/backoff"
	"github.com/gstorm/gstorm/multilang"
)

// childTask is the common part of spout and bolt tasks whose component is a child process.
type childTask struct {
	*task
	current  atomic.Pointer[childSession] // session of the newest process; nil: there was none yet
	restarts child.Restarts
	starts   int            // number of starts so far
	reported reportedErrors // used by the reader of the current session
}

// newChildTask returns the processes of a task, and the function that runs them one after the other.
func newChildTask(t *task) (*childTask, func(context.Context) error) {
	c := &childTask{task: t, restarts: child.Restarts{Max: t.settings.restartMax}}
	if t.component.Kind == gstorm.SpoutKind {
		return c, (&childSpout{childTask: c, loop: newSpoutLoop(t)}).run
	}
	t.inFlight = intake.NewInFlight(t.settings.messageTimeout, t.busy)
	return c, (&childBolt{childTask: c, cursor: t.newCursor()}).run
}

// errNotNeeded ends the start of a process that would have nothing to do.
var errNotNeeded = errors.New("the run ends, and there is nothing for it to do")

// startUnlessEnding is start, but gives up after stopGrace with errNotNeeded when the task is to end and idle reports that it has
// nothing to do. A start may take long, for example when the process waits for a debugger.
func (c *childTask) startUnlessEnding(ctx context.Context, idle func() bool) (*childSession, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	started := make(chan struct{})
	var watch sync.WaitGroup
	defer watch.Wait()
	defer close(started)
	watch.Go(func() {
		select {
		case <-c.end:
		case <-started:
			return
		}
		limit := time.NewTimer(stopGrace)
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
func (c *childTask) start(ctx context.Context) (*childSession, error) {
	spec, err := c.spec()
	if err != nil {
		return nil, err
	}
	c.starts++
	c.current.Store(nil)
	p, err := c.worker.starter.Start(ctx, spec)
	if err != nil {
		return nil, err
	}
	if extension := p.Extension(); c.memory.table != nil && !extension.Has(multilang.FeatureState) {
		p.Kill("it can't have state")
		<-p.Done()
		return nil, &FailedError{Component: c.component.ID, Task: c.id, Final: true, Cause: fmt.Errorf(
			"component %q has the setting %s, but its library can't keep state: use one of gstorm's libraries", c.component.ID, gstorm.States)}
	}
	c.process.begin(p)
	c.reported = reportedErrors{}
	s := &childSession{childTask: c, p: p, generation: c.starts, started: time.Now(), lifetime: newLifetime(c.task)}
	s.keepsEarly = p.Extension() == nil && child.KeepsEarly(spec.Command, spec.Dir)
	s.idsAhead = s.taskIDsAhead()
	c.current.Store(s)
	return s, nil
}

func (c *childTask) spec() (child.Spec, error) {
	launch, err := c.worker.launch(c.component)
	if err != nil {
		return child.Spec{}, err
	}
	env := map[string]string{}
	for _, from := range []map[string]string{launch.Env, c.settings.environment} {
		for name, value := range from {
			env[name] = value
		}
	}
	greeting := session.NewHandshake(c.worker.plan, c.component, c.id)
	if env, greeting.Conf, err = c.worker.secrets.Process(env, c.component.Config); err != nil {
		return child.Spec{}, err
	}
	if launch.Packed {
		greeting.Extension = multilang.OfferPacked()
	}
	if feature := c.stateFeature(); feature != "" {
		greeting.Extension = greeting.Extension.With(feature)
	}
	return child.Spec{
		Component: c.component.ID, Task: c.id,
		Command: launch.Command, Dir: launch.Dir, Env: env, Inherit: launch.Inherit, Link: launch.Link, Wire: c.wire(),
		Bolt:         c.inputs != nil,
		Storm:        c.component.Implementation.Type == gstorm.ShellImplementation,
		Handshake:    greeting,
		StartTimeout: c.settings.startTimeout,
		StopGrace:    stopGrace,
	}, nil
}

// wire returns the encoding that the child uses. gstorm's own libraries only use JSON.
func (c *childTask) wire() child.Wire {
	if c.component.Implementation.Type == gstorm.ShellImplementation && c.settings.serializer == gstorm.MessagePackSerializer {
		return child.MessagePack
	}
	return child.JSON
}

// awaitRestart waits before the next start after a session has ended, or returns a *FailedError if there must be none. cause is
// why the session ended or the process could not start.
func (c *childTask) awaitRestart(ctx context.Context, progressed bool, cause error) error {
	if !c.settings.restart {
		return &FailedError{
			Component: c.component.ID, Task: c.id, Final: true, Cause: fmt.Errorf("%w; not started again, as %s is never", cause, gstorm.Restart),
		}
	}
	wait, open := c.restarts.Died(time.Now(), progressed, c.out.Random.Fraction())
	if open {
		return &FailedError{Component: c.component.ID, Task: c.id, Cause: fmt.Errorf(
			"%w; given up after %d deaths in a row with nothing done in between (limit: %s)", cause, c.restarts.Fruitless(), gstorm.RestartMax)}
	}
	c.count.restarts.Add(1)
	return backoff.Sleep(ctx, wait)
}

// died reports the end of a child, which tuples fail with it, and returns the cause for their trees.
func (c *childTask) died(err error, tuples int) *acker.Cause {
	cause := c.cause(c.hide(err.Error()))
	record := stats.ComponentError{Message: err.Error()}
	var death *child.Death
	if errors.As(err, &death) {
		cause.PID, record.PID = death.PID, death.PID
		cause.Death = c.reported.describeDeath(death, c.inputs != nil)
		record.Message, record.Ended, record.Reason = death.Report(), death.How(), c.hide(cmp.Or(summaryLine(death.Reason), death.LastWords()))
		if death.Reported != "" {
			cause.File, cause.Line = c.reported.lastPlace()
			record.File, record.Line = cause.File, cause.Line
			record.Reason = cmp.Or(c.reported.lastReason(), record.Reason)
		}
		if tuples > 0 {
			record.Message += fmt.Sprintf("  failed with it: %d tuples\n", tuples)
		}
		if n := len(death.StderrTail); n > 0 {
			cause.Stderr = c.hide(death.StderrTail[n-1])
		}
	}
	if s := c.current.Load(); death != nil && s != nil && s.worksOn.Load() {
		record.Message += "  cut off with it: work in the background for tuples that it had acked\n"
		c.reportError(record)
		c.lose(1, cause.Death+" while it worked in the background on what it had acked")
		return cause
	}
	c.reportError(record)
	return cause
}
