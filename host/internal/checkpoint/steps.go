package checkpoint

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/gstorm/gstorm/host/commit"
	"github.com/gstorm/gstorm/host/internal/drain"
	"github.com/gstorm/gstorm/host/internal/ending"
	"github.com/gstorm/gstorm/internal/sys/backoff"
	"github.com/gstorm/gstorm/internal/sys/durable"
	"github.com/gstorm/gstorm/state"
)

// logRestAfter is how long a checkpoint waits for a component before that is logged.
const logRestAfter = 10 * time.Second

// restPolling is the time between two checks whether tuples are in flight.
var restPolling = backoff.Policy{First: 50 * time.Microsecond, Max: 5 * time.Millisecond}

// follow carries out the orders of the leading worker. It returns false if there are no more checkpoints.
func (c *Coordinator) follow(ctx context.Context) bool {
	for {
		order := c.group.next()
		if c.Drain.State().Carried() {
			return false
		}
		if order.Carry && order.Step != commit.End {
			if !c.carry(ctx, order) {
				return false
			}
			continue
		}
		switch order.Step {
		case 0:
			return true
		case commit.Settle:
			c.draining.Store(true)
			if c.Sinks.Busy() && !c.Drain.State().Overdue() {
				c.last.begin()
			}
			written := !c.Drain.State().Overdue() && c.Sinks.Await(ctx, false, c.last.waits)
			if !written && (ctx.Err() != nil || c.leavesOthers()) {
				return false // the others begin again without this worker
			}
			c.group.done(commit.Message{Step: order.Step, Stop: !written})
		case commit.Pause:
			c.draining.Store(true)
			c.last.pause()
			c.Sinks.Admit()
			c.pause(ctx)
			var watermarks map[string]int64
			if !c.group.alone() || c.holdsWatermarks() { // other workers may have later ones
				watermarks = c.Watermarks.Suspend()
			}
			c.group.done(commit.Message{Step: order.Step, Times: watermarks})
		case commit.Rest:
			c.Watermarks.Agree(order.Times)
			release, err := c.rest(ctx)
			if errors.Is(err, errOverdue) {
				c.group.done(commit.Message{Step: order.Step, Stop: true})
				continue
			} else if err != nil {
				return false
			}
			release()
			moved := c.Tasks.Moved()
			c.group.done(commit.Message{Step: order.Step, Moved: moved != c.moved && !c.group.alone()})
			c.moved = moved
		case commit.Seal:
			release, err := c.rest(ctx) // no tuple is in flight, but a bolt may handle a tick
			if errors.Is(err, errOverdue) {
				c.group.done(commit.Message{Step: order.Step, Stop: true})
				continue
			} else if err != nil {
				return false
			}
			gather, err := c.seal(false)
			release()
			if err != nil {
				c.group.fail(err)
				<-ctx.Done() // the spouts stay paused
				return false
			}
			if c.Drain.State().Carried() { // tasks may have ended before they were sealed
				return false
			}
			gather(c.add) // it has no tuples, and deletes those of an earlier checkpoint
			c.last.carries(0, c.changes)
			if c.group.giveChanges(c.changes) {
				c.forget()
			}
			c.group.done(commit.Message{Step: order.Step, More: c.Sinks.MoreToWrite(c.IsEnding())})
		case commit.Go:
			if !c.begun.Swap(true) {
				c.Tasks.Begin()
			}
			c.draining.Store(false)
			c.resume()
			c.last.goesOn()
		case commit.Write:
			c.changes = c.group.takeChanges(c.changes)
			c.write()
		case commit.Tell:
			c.tell()
		case commit.Proceed:
			close(c.stage.may)
		case commit.End:
			if c.Network != nil && !c.Drain.State().Requested() { // another worker leaves, and this one must not continue without checkpoints
				c.group.fail(commit.ErrAnew)
				<-ctx.Done()
				return false
			}
			c.cutShort = order.Stop && c.Drain.State().AtEndOfInput()
			if c.finished = !order.Stop; order.Carry {
				c.Drain.Apply(ending.Carry)
				c.Tasks.Interrupt()
			}
			return false
		case commit.Want:
			c.Request()
		}
	}
}

// pause stops the spouts, for a checkpoint that carries nothing.
func (c *Coordinator) pause(ctx context.Context) {
	c.waited = true
	spouts := slices.DeleteFunc(slices.Clone(c.gates), func(g *Gate) bool { return !g.spout })
	for c.stop(spouts); len(spouts) > 0 && ctx.Err() == nil && !c.Drain.State().Overdue(); {
		spouts = c.awaitEmpty(ctx, spouts, slowAfter)
	}
}

func (c *Coordinator) resume() {
	for _, g := range c.gates {
		g.open()
	}
	if !c.holdsWatermarks() {
		c.Watermarks.Resume()
	}
}

// holdsWatermarks reports whether bolts get no later watermarks, because they are about to end and the next run resumes. A task that
// has ended could not follow the others of its bolt, and the stored watermark would be past windows that it has not emitted.
func (c *Coordinator) holdsWatermarks() bool { return c.IsEnding() && c.Drain.State().Resumes() }

// errOverdue prevents checkpoints after the drain limit, because bolts then give up tuples. The next run has to get those again.
var errOverdue = errors.New("the drain limit is over")

// unconfirmed is what a checkpoint waits for while tuples are between workers.
const unconfirmed = "another worker has not got what was sent to it"

// overdue reports whether the drain limit is over, or a task has left work to the next run. It starts the limit when the run ends; the
// caller must stop it.
func (c *Coordinator) overdue(limit **drain.Limit) bool {
	if *limit == nil && (c.Drain.State().Requested() || c.IsEnding()) {
		*limit = c.Tasks.StartLimit()
	}
	if *limit != nil && (*limit).IsExpired() {
		c.Drain.Apply(ending.Expire)
	}
	return c.Drain.State().GaveUp()
}

// rest waits until no tuple is in flight, and then keeps the bolts from doing anything until release is called.
func (c *Coordinator) rest(ctx context.Context) (release func(), err error) {
	var limit *drain.Limit
	defer func() {
		if limit != nil {
			limit.Stop()
		}
	}()
	release = func() {
		for _, g := range c.gates {
			if !g.spout {
				g.open()
			}
		}
		c.Watermarks.Unlock()
	}
	for look := 1; !c.overdue(&limit); look++ {
		c.Watermarks.Lock()
		var busy *Obstacle
		if i := slices.IndexFunc(c.gates, func(g *Gate) bool { return !g.closeIfEmpty() }); i >= 0 {
			busy = &Obstacle{c.gates[i].task, "it handles tuples"}
		} else if busy = c.Tasks.Busy(); busy == nil && (c.Network == nil || c.Network.Flushed()) {
			return release, nil
		}
		release()
		c.Tasks.AskToFlush()
		if busy == nil {
			c.last.waits(func() string { return unconfirmed })
		} else {
			c.waitsFor(busy)
		}
		if err := backoff.Sleep(ctx, restPolling.Delay(look)); err != nil {
			return nil, err
		}
	}
	return nil, errOverdue
}

// waitsFor tells snapshots, and after a while the log, what the current checkpoint waits for.
func (c *Coordinator) waitsFor(o *Obstacle) {
	took := c.last.waits(func() string { return o.Task.Component.ID + ": " + o.Why })
	if took > logRestAfter && !c.logged {
		c.logged = true
		o.Task.Log.Warn(fmt.Sprintf("a checkpoint has waited %s for this component: %s", took.Round(time.Second), o.Why))
	}
}

func (c *Coordinator) add(change state.Change) {
	if len(c.changes) == cap(c.changes) { // append would grow a long list by a quarter, and so copy it five times over
		c.changes = slices.Grow(c.changes, len(c.changes))
	}
	c.changes = append(c.changes, change)
}

// seal gathers what has changed. After an error the checkpoint must not be written: it would lack an offset or a value.
func (c *Coordinator) seal(carry bool) (Gather, error) {
	now, written := time.Now(), c.Manual.Now().UnixMilli()
	c.last.firstOwn = len(c.changes)
	select { // this checkpoint fulfils the requests so far; one more at once would store the sinks' unwritten tuples twice
	case <-c.wanted:
	default:
	}
	sealed, err := c.Tasks.Seal(c.sealed.Load()+1, written, carry, c.add)
	if err != nil {
		return nil, err
	}
	c.attempts.mayEmit = sealed.MayEmit
	c.Watermarks.NoteBehind(written, c.add)
	if len(c.changes)+len(sealed.Later) > 0 || c.Watermarks.LacksFloor() { // watermarks alone are no reason to write
		c.Watermarks.Changes(written, c.add)
	}
	c.Tasks.LimitPending(now.Sub(c.sealedAt), c.Interval, c.waited, c.kept)
	c.sealedAt, c.awaited = now, false
	c.last.sealed(now)
	c.sealed.Add(1)
	return func(add func(state.Change)) (int, *Obstacle) {
		for _, encode := range sealed.Later {
			encode()
		}
		return sealed.Gather(add)
	}, nil
}

// write stores the changes. If that fails, they stay, and the next checkpoint begins with them.
func (c *Coordinator) write() {
	if p, ok := c.Store.(Pender); len(c.changes) > 0 || ok && p.Pending() {
		if err := c.Store.Commit(c.number+1, c.changes); err != nil {
			if errors.As(err, new(*durable.MovedError)) { // no later attempt would be found again
				c.group.fail(err)
				return
			}
			if !c.failing {
				c.Log.Error("the state can't be stored; gstorm tries again, and spouts get no acks until then", slog.Any("error", err))
			}
			c.failing = true
			c.last.failed(err)
			// The next run or worker continues from the last checkpoint. If the whole topology ends, the cluster limits how long this one may try again.
			c.group.failed(err, c.IsEnding() && (c.Network == nil || c.Drain.State().Leaving()))
			return
		}
		c.number++
		c.forget()
	}
	if c.failing {
		c.failing = false
		c.Log.Info("the state is stored again")
	}
	c.group.done(commit.Message{Step: commit.Write})
}

// forget drops the changes, because they are stored, or another worker stores them.
func (c *Coordinator) forget() {
	clear(c.changes) // do not keep the values alive
	c.changes = c.changes[:0]
}

// tell releases the acks and the sinks' tuples that have waited for the last checkpoint.
func (c *Coordinator) tell() {
	c.decided.Store(c.sealed.Load())
	c.noteStored()
	c.endAttempts()
	c.Sinks.Decide()
	c.Tasks.Completed()
	next := make(chan struct{})
	close(*c.told.Swap(&next)) // last, so that a harness finds the bolts asked to flush
	if c.awaited {
		c.Request()
	}
}
