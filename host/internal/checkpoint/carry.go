package checkpoint

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/gstorm/gstorm/host/commit"
	"github.com/gstorm/gstorm/host/internal/drain"
	"github.com/gstorm/gstorm/host/internal/ending"
	"github.com/gstorm/gstorm/internal/sys/backoff"
)

const (
	// patience is how long a checkpoint waits for a task while all others are stopped. After that it lets them continue, and stops that
	// task first.
	patience = 10 * time.Millisecond
	// slowAfter is how long a checkpoint waits for a task before it sets Gate.Slow.
	slowAfter = 250 * time.Millisecond
)

// attemptDelay is the time between two attempts at a checkpoint that waits for tuples to be answered.
var attemptDelay = backoff.Policy{First: 500 * time.Microsecond, Max: 50 * time.Millisecond}

// attempts is what a coordinator knows of the attempts at a checkpoint that carries tuples.
type attempts struct {
	slow     []*Gate      // of the tasks that are stopped before the others
	failed   int          // attempts before the current one
	obstacle *Obstacle    // of the last attempt; nil: there was none in this worker
	limit    *drain.Limit // nil until the run ends
	gather   Gather       // of the current attempt
	mayEmit  bool         // its Sealed.MayEmit
}

// carry executes a step of a checkpoint that carries tuples. It returns false if ctx has ended, or the run can't continue.
func (c *Coordinator) carry(ctx context.Context, order commit.Message) bool {
	done := commit.Message{Step: order.Step}
	switch order.Step {
	case commit.Settle:
		err := c.prepare(ctx, order)
		if done.Stop = errors.Is(err, errOverdue); err != nil && !done.Stop {
			return false
		}
	case commit.Pause:
		done.Times = c.Watermarks.Suspend()
	case commit.Rest:
		c.Watermarks.Agree(order.Times)
		done.Busy = !c.freeze(ctx)
		done.Throttle, done.Keeps = c.attempts.obstacle != nil, c.Tasks.KeepsTuples()
	case commit.Seal:
		c.kept = order.Keeps
		c.Watermarks.Lock()
		gather, err := c.seal(true)
		c.Watermarks.Unlock()
		if err != nil {
			c.group.fail(err)
			<-ctx.Done() // the tasks stay stopped
			return false
		}
		if c.Drain.State().Carried() { // tasks may have ended before they were sealed
			return false
		}
		c.attempts.gather, done.More = gather, c.Sinks.MoreToWrite(c.IsEnding())
	case commit.Gather:
		tuples, obstacle := c.attempts.gather(c.add)
		c.attempts.gather, c.attempts.obstacle = nil, obstacle
		done.Busy, done.Throttle, done.Carry = obstacle != nil, obstacle != nil, tuples > 0 || c.Sinks.Behind()
		if c.IsEnding() {
			done.Close = c.Tasks.UnclosedStage()
			done.Carry = done.Carry || c.attempts.mayEmit
		}
		c.last.carries(tuples, c.changes)
		if c.group.giveChanges(c.changes) {
			c.forget()
		}
	}
	c.group.done(done)
	return ctx.Err() == nil
}

// prepare waits until an attempt can succeed, and stops the slow tasks. All others continue meanwhile.
func (c *Coordinator) prepare(ctx context.Context, order commit.Message) error {
	a, throttle := &c.attempts, order.Throttle
	c.last.begin()
	if a.failed++; a.failed == 1 && order.Last {
		a.slow = nil // other workers may wait for what these tasks do
		c.awaitIdle(ctx)
		if order.Close > 0 {
			c.Tasks.CloseStage(order.Close)
		}
	}
	if throttle {
		c.throttled.Store(true)
		c.waited = true
	}
	if o := a.obstacle; o != nil {
		c.Tasks.AskToFlush()
		c.waitsFor(o)
	}
	if a.obstacle != nil || throttle {
		if err := backoff.Sleep(ctx, attemptDelay.Delay(a.failed)); err != nil {
			return err
		}
	}
	a.obstacle = nil
	began := time.Now()
	for c.stop(a.slow); ; {
		if c.overdue(&a.limit) {
			return errOverdue
		}
		busy := c.awaitEmpty(ctx, a.slow, slowAfter)
		if len(busy) == 0 || ctx.Err() != nil {
			break
		}
		for _, g := range busy {
			g.Slow.Store(true)
		}
		c.waitsFor(&Obstacle{busy[0].task, "it is in a call that a checkpoint can't interrupt"})
	}
	if a.failed == 1 && time.Since(began) < patience/10 {
		a.slow = nil // their gates stay closed for this attempt
	}
	return ctx.Err()
}

// awaitIdle gives the tuples and the sinks of a stopping run a moment, so that the last checkpoint mostly carries nothing.
func (c *Coordinator) awaitIdle(ctx context.Context) {
	c.awaitTasks(ctx)
	c.Sinks.Await(ctx, true, c.last.waits)
	c.awaitTasks(ctx) // a sink may have emitted dead letters
}

func (c *Coordinator) awaitTasks(ctx context.Context) {
	var delayed time.Time
	began := time.Now()
	for look := 1; ; look++ {
		hasTime := c.Drain.UntilCarrying() > 0 || time.Since(delayed) < ending.CarryAfter // what a delaying task emits needs its moment too
		mayFlush := time.Since(began) < ending.CarryAfter && c.Tasks.Defers()
		if c.Tasks.DelaysStop() {
			delayed = time.Now()
		} else if !hasTime || !mayFlush && c.Tasks.Busy() == nil {
			break
		}
		c.Tasks.AskToFlush()
		if backoff.Sleep(ctx, restPolling.Delay(look)) != nil {
			return
		}
	}
}

// freeze stops all tasks, and waits until what they have sent has arrived. It returns false if a task does not stop, or can't be stored.
func (c *Coordinator) freeze(ctx context.Context) bool {
	a := &c.attempts
	c.last.pause()
	c.stop(c.gates)
	if busy := c.awaitEmpty(ctx, c.gates, patience); len(busy) > 0 {
		a.slow = append(slices.DeleteFunc(a.slow, func(g *Gate) bool { return slices.Contains(busy, g) }), busy...)
		return false
	}
	if a.obstacle = c.Tasks.Prepare(); a.obstacle != nil {
		return false
	}
	for look := 1; c.Network != nil && !c.Network.Flushed(); look++ {
		c.last.waits(func() string { return unconfirmed })
		if backoff.Sleep(ctx, restPolling.Delay(look)) != nil || c.overdue(&a.limit) {
			return false
		}
	}
	return true
}

// stop closes gates, and interrupts the tasks that are blocked on a full queue.
func (c *Coordinator) stop(gates []*Gate) {
	for _, g := range gates {
		g.close()
	}
	if len(gates) > 0 {
		c.Tasks.Interrupt()
	}
}

// awaitEmpty waits until closed gates are empty, up to a limit or the end of ctx. It returns those that are not.
func (c *Coordinator) awaitEmpty(ctx context.Context, gates []*Gate, limit time.Duration) []*Gate {
	timer := time.NewTimer(limit)
	defer timer.Stop()
	for i, g := range gates {
		for !g.empty() {
			select {
			case <-g.left:
				continue
			case <-timer.C:
			case <-ctx.Done():
			}
			return slices.DeleteFunc(slices.Clone(gates[i:]), (*Gate).empty)
		}
	}
	return nil
}

// endAttempts is called when a checkpoint is stored, or there are no more.
func (c *Coordinator) endAttempts() {
	if c.attempts.limit != nil {
		c.attempts.limit.Stop()
	}
	c.attempts = attempts{slow: c.attempts.slow}
	c.throttled.Store(false)
	c.waited, c.logged = false, false
}
