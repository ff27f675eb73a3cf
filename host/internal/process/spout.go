package process

import (
	"context"
	"errors"
	"sync"

	"github.com/gstorm/gstorm/host/child"
	"github.com/gstorm/gstorm/host/internal/task"
	"github.com/gstorm/gstorm/host/session"
	"github.com/gstorm/gstorm/multilang"
)

// errSpoutExited ends the session of a spout that exited with code 0 and without an error, which means that it has finished.
var errSpoutExited = errors.New("the spout has ended")

// childSpout is a spout task whose component is a child process.
type childSpout struct {
	*Child
	loop *task.SpoutLoop
	// answering belongs to the program, so it survives restarts.
	answering session.AnsweredCommands
	positions bool // the last process has told offsets
}

// run starts one process after the other until the spout has finished, or the task ends or must not be restarted.
func (c *childSpout) run(ctx context.Context) error {
	defer c.Enter(task.Stopped)
	for {
		c.Enter(task.Starting)
		c.loop.Finished, c.loop.Replaced = false, false // a process that died in the meantime is replaced anyway
		s, err := c.startUnlessEnding(ctx, func() bool { return true })
		if errors.Is(err, errNotNeeded) {
			return c.loop.Await(ctx)
		}
		if err == nil {
			c.loop.Generation = int32(s.generation)
			err = c.session(ctx, s)
			c.Process.End()
		}
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case err == nil && c.loop.Replaced && !c.Ending():
			c.answering = session.AnsweredCommands{} // the next process may run another program
			continue
		case err == nil, errors.Is(err, errSpoutExited):
			return c.loop.Await(ctx) // its last emits are still on their way
		}
		if c.positions { // the next process resumes at the last offset
			c.died(err, 0)
		} else {
			c.loop.Tracker.Restart(c.died(err, c.loop.Tracker.Pending()))
		}
		c.loop.Collect()
		if c.Ending() {
			c.loop.Crashed = true
			return c.loop.Await(ctx) // no new tuples are wanted, so it is not started again
		}
		if err := c.awaitRestart(ctx, s != nil && s.progress.Load(), err); err != nil {
			return err
		}
	}
}

func (c *childSpout) session(ctx context.Context, s *childSession) error {
	ss := &spoutSession{
		childSession: s, loop: c.loop, protocol: multilang.NewSession(multilang.Spout, multilang.Offer().With(multilang.FeaturePosition)),
		synced: make(chan struct{}, 1), answering: &c.answering,
		batches: s.p.Extension().Has(multilang.FeatureBatch), positions: s.p.Extension().Has(multilang.FeaturePosition),
	}
	c.positions = ss.positions
	handlesFails := s.p.Extension() == nil || s.p.Extension().Has(multilang.FeatureFail) // in the classic protocol, a message ID says so
	ss.takesFails = handlesFails && !ss.positions && c.RetriesForever()
	if s.mayGetAhead(s.Settings.CommandsAhead) {
		ss.ahead = session.NewCommandsAhead()
	}
	var readers sync.WaitGroup
	err := ss.begin()
	s.flush()
	if err == nil {
		readers.Go(func() { ss.receive(ss.handle, func() {}) })
		readers.Go(func() { ss.watch(nil, ss.owes) })
		err = c.Env.WhenReady(ctx, c.Task, s.p.Done())
	}
	if err == nil {
		err = ss.seek(ctx)
	}
	if err == nil {
		c.Enter(task.Running)
		err = c.loop.Run(ctx, ss)
	}
	if err == nil {
		c.Enter(task.Draining)
		ss.logLastAcks()
		limit := c.EndLimit()
		ss.stop(ctx, limit)
		limit.Stop()
	} else {
		s.p.Kill(err.Error())
	}
	readers.Wait()
	return ss.result(ctx, err)
}

// result translates the end of a session: nil for an end that was asked for, errSpoutExited for a spout that has finished by
// exiting, else its death.
func (s *spoutSession) result(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	death := s.p.Death()
	if err == nil {
		if death.Phase == child.PhaseStop {
			s.reportEnd(death, !s.loop.Replaced)
		}
		return nil // all of its trees had ended, so nothing is lost
	}
	if death.Phase == child.PhaseRun && death.Signal == "" && death.ExitCode == 0 && !s.failed.Load() {
		return errSpoutExited
	}
	return death
}
