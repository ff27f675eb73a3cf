package host

import (
	"context"
	"errors"
	"sync"

	"github.com/gstorm/gstorm/host/child"
	"github.com/gstorm/gstorm/host/session"
	"github.com/gstorm/gstorm/multilang"
)

// errSpoutExited ends the session of a spout that exited with code 0 and without an error, which means that it has finished.
var errSpoutExited = errors.New("the spout has ended")

// childSpout is a spout task whose component is a child process.
type childSpout struct {
	*childTask
	loop *spoutLoop
	// answering belongs to the program, so it survives restarts.
	answering session.AnsweredCommands
	positions bool // the last process has told positions
}

// run starts one process after the other until the spout has finished, or the task ends or must not be restarted.
func (c *childSpout) run(ctx context.Context) error {
	defer c.enter(stopped)
	for {
		c.enter(starting)
		c.loop.finished, c.loop.replaced = false, false // a process that died in the meantime is replaced anyway
		s, err := c.startUnlessEnding(ctx, func() bool { return true })
		if errors.Is(err, errNotNeeded) {
			return c.loop.await(ctx)
		}
		if err == nil {
			c.loop.generation = int32(s.generation)
			err = c.session(ctx, s)
			c.process.end()
		}
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case err == nil && c.loop.replaced && !c.ending():
			c.answering = session.AnsweredCommands{} // the next process may run another program
			continue
		case err == nil, errors.Is(err, errSpoutExited):
			return c.loop.await(ctx) // its last emits are still on their way
		}
		if c.positions { // the next process goes on behind what the topology has
			c.died(err, 0)
		} else {
			c.loop.tracker.restart(c.died(err, c.loop.tracker.pending()))
		}
		c.loop.collect()
		if c.ending() {
			c.loop.crashed = true
			return c.loop.await(ctx) // no new tuples are wanted, so it is not started again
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
	if s.mayGetAhead(s.settings.commandsAhead) {
		ss.ahead = session.NewCommandsAhead()
	}
	var readers sync.WaitGroup
	err := ss.begin()
	ss.leave()
	if err == nil {
		readers.Go(func() {
			defer ss.leave()
			ss.receive(ss.handle, ss.leave)
		})
		readers.Go(func() { ss.watch(nil, ss.owes) })
		err = c.worker.whenReady(ctx, c.task, s.p.Done())
	}
	if err == nil {
		err = ss.seek(ctx)
	}
	if err == nil {
		c.enter(running)
		err = c.loop.run(ctx, ss)
	}
	if err == nil {
		c.enter(draining)
		limit := c.endLimit()
		ss.stop(ctx, limit)
		limit.stop()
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
			s.reportEnd(death)
		}
		return nil // all of its trees had ended, so nothing is lost
	}
	if death.Phase == child.PhaseRun && death.Signal == "" && death.ExitCode == 0 && !s.failed.Load() {
		return errSpoutExited
	}
	return death
}
