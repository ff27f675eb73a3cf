package native

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/intake"
	"github.com/gstorm/gstorm/host/internal/notify"
	"github.com/gstorm/gstorm/host/internal/task"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/gosdk/guard"
)

// A task takes no more batches while the tuples that wait for their turn have the weight mostWaiting. A tuple weighs 1, and 1 more for
// each weightBytes of its encoded values.
const (
	mostWaiting = 10_000
	weightBytes = 2048
)

// concurrentBolt is the task of a Go bolt whose Execute runs in several goroutines (gstorm.Concurrency). With state, the tuples of a key run
// one at a time, in the order of arrival.
//
// A call only records its effects. The task's goroutine applies them together with the ack, inside its gate. Until then the tuple is
// in InFlight, so checkpoints carry it and never wait for a call.
type concurrentBolt struct {
	*nativeBolt
	limit   int
	ordered bool // calls are answered in the order in which they began

	lanes   map[string][]*call // the unanswered calls of each key, oldest first
	ready   []*call            // they can start
	weight  int                // of the calls that have not started
	running int
	started []*call // with ordered: the running calls, oldest first

	calls    sync.WaitGroup
	returned chan struct{} // holds one element when ended may have calls
	mu       sync.Mutex    // guards ended
	ended    []*call
}

// newConcurrentBolt returns the task of a bolt with concurrency. It fails if the bolt is of a kind whose calls can't overlap.
func newConcurrentBolt(b *nativeBolt) (*concurrentBolt, error) {
	_, writes := b.bolt.(gstorm.Writer)
	if b.batches != nil || b.time != nil || b.sink.reads != nil || !b.interruptible || writes || b.Component.ToldCalls() {
		return nil, fmt.Errorf("bolt %q has the setting %s, so it can't get batches or watermarks, read the state of another bolt, or be a Keeper or Writer",
			b.Component.ID, gstorm.Concurrency)
	}
	c := &concurrentBolt{nativeBolt: b, limit: task.Concurrency(b.Component), lanes: map[string][]*call{}, returned: make(chan struct{}, 1)}
	c.ordered, _, _ = b.Component.Config.Bool(gstorm.ConcurrencyOrdered) // Validate has checked it
	b.portions, b.CloseSome = nil, nil                                   // the state of such a bolt does not spill
	b.Memory.Shared, b.Ordered, b.concurrent = true, b.Memory.Table != nil || b.Component.OrdersCalls(), c
	return c, nil
}

// run is the whole life of the task.
func (c *concurrentBolt) run(ctx context.Context) error { return c.live(ctx, c.serve) }

// serve handles what comes until the task ends.
func (c *concurrentBolt) serve(ctx context.Context) error {
	defer func() { c.Drop(c.RedeliveryLineages(), task.AbortedInput) }()
	defer c.Memory.Timers.Abandon()
	calls, cancel := context.WithCancel(ctx)
	defer cancel()
	ticks, stopTicks := c.Ticks()
	defer stopTicks()
	c.ticks = ticks
	var results <-chan struct{}
	if tracker := c.Env.Trackers[c.ID]; c.replays() {
		results = tracker.Wake
		tracker.BeginWait()
		defer tracker.EndWait()
	}
	for ending := false; !ending; {
		select {
		case <-ctx.Done():
			ending = true
		case <-c.End:
			c.Enter(task.Draining)
			ending = true
		case <-c.ticks:
			c.act(func() { c.tick(ctx) })
		case <-results:
			c.act(func() { c.settleTrees(ctx) })
		case <-c.Probes:
			continue
		case <-c.inspection.due:
		case <-c.Queue.Ready():
		case <-c.Redeliveries.Ready():
		case <-c.Wake:
		case <-c.returned:
		}
		c.act(func() { c.work(calls) })
	}
	c.drain(calls)
	c.act(c.Memory.Timers.Finish)
	c.drain(calls)
	c.awaitReplays(ctx)
	c.drain(calls)
	cancel()
	c.calls.Wait()
	if ctx.Err() != nil {
		c.Drop(c.InFlight.Unhandled(true), task.AbortedInput)
		return ctx.Err()
	}
	return c.finish(ctx)
}

// drain handles all that is left, unless the last checkpoint has carried it.
func (c *concurrentBolt) drain(ctx context.Context) {
	for c.act(func() { c.work(ctx) }); c.running > 0 && !c.stops(ctx); c.act(func() { c.work(ctx) }) {
		select {
		case <-c.returned:
		case <-c.Wake:
		case <-ctx.Done():
		}
	}
}

// stops reports whether the effects of calls no longer count.
func (c *concurrentBolt) stops(ctx context.Context) bool {
	return ctx.Err() != nil || c.Env.Drain.State().Carried()
}

// work answers the calls that have ended, and starts others. It takes batches only while a further call could start and few tuples wait
// for their key.
func (c *concurrentBolt) work(ctx context.Context) {
	if c.stops(ctx) {
		return
	}
	c.answerEnded()
	for c.start(ctx); c.running < c.limit && c.weight < mostWaiting; c.start(ctx) {
		batch := c.TakeBatch(c.Ending())
		if batch == nil {
			return
		}
		c.admit(batch)
	}
}

// admit puts the tuples of a batch in flight, each behind the others of its key.
func (c *concurrentBolt) admit(batch *transfer.Batch) {
	cursor, now := &c.cursor, time.Now()
	for cursor.Begin(batch); cursor.NextPart(0); { // each part has one tuple: see Env.Connect
		d := batch.Again(cursor.Part, &gstorm.Tuple{})
		cursor.Next(&d.Tuple)
		if c.Redeliveries.Blocking() && c.Withhold(d, func() acker.Lineage { return *cursor.Lineage }) {
			cursor.Uncount()
			continue
		}
		held := intake.Tuple{Lineage: *cursor.Lineage, Input: cursor.Input, Since: now}
		if c.Redeliveries != nil {
			held.Again = &d
		}
		next := &call{task: c.Task, id: c.InFlight.Add(held), key: c.KeyOf(d.Tuple), tuple: d.Tuple, lineage: held.Lineage, admitted: now}
		c.weight += next.weight()
		if len(c.lanes[next.key]) == 0 {
			c.ready = append(c.ready, next)
		}
		if next.key != "" {
			c.lanes[next.key] = append(c.lanes[next.key], next)
		}
	}
	c.Inputs.PublishExecuted()
	cursor.Release()
}

// start starts the calls that can run.
func (c *concurrentBolt) start(ctx context.Context) {
	for ; len(c.ready) > 0 && c.running < c.limit; c.ready = c.ready[1:] {
		next := c.ready[0]
		c.ready[0] = nil
		c.weight -= next.weight()
		if c.running++; c.running == 1 {
			c.Busy.Start()
		}
		if c.ordered {
			c.started = append(c.started, next)
		}
		c.calls.Go(func() {
			next.began = time.Now()
			next.err = guard.Call(func() error { return c.handler.Execute(ctx, &next.tuple, gstorm.NewCollector(next)) })
			next.took = time.Since(next.began)
			c.mu.Lock()
			c.ended = append(c.ended, next)
			c.mu.Unlock()
			notify.Send(c.returned)
		})
	}
}

// answerEnded answers the calls that have ended and whose turn it is.
func (c *concurrentBolt) answerEnded() {
	c.mu.Lock()
	ended := c.ended
	c.ended = nil
	c.mu.Unlock()
	for _, e := range ended {
		if e.ended = true; !c.ordered {
			c.answer(e)
		}
	}
	for ; len(c.started) > 0 && c.started[0].ended; c.started = c.started[1:] {
		c.answer(c.started[0])
		c.started[0] = nil
	}
}

// answer applies the effects of a call and acks its tuple, or fails it. Then the next call of its key can start.
func (c *concurrentBolt) answer(e *call) {
	if c.running--; c.running == 0 {
		c.Busy.Stop()
	}
	c.Count.Handled(e.took, 1, e.began.Sub(e.admitted), 1)
	err := e.err
	if err == nil && c.InFlight.Has([]uint64{e.id}) { // otherwise its tree has timed out long ago
		err = e.apply()
	}
	var cause *acker.Cause
	if err != nil {
		c.reportFailure(err, &e.lineage)
		cause = c.causeOf(err)
	}
	final := cause == nil || c.replays() && c.IsReplay(&e.lineage) // a replay that fails stays a dead letter
	c.InFlight.Answer(e.id, e.id, func(_ uint64, f *intake.Tuple) {
		if final {
			c.Answers.Answer(f, cause)
		} else {
			c.FailTuple(f, cause, 0)
		}
	})
	if e.key != "" {
		c.advance(e.key)
	}
}

// advance removes the first call of a key. If that has blocked the key, the later tuples wait for their redelivery behind it.
func (c *concurrentBolt) advance(key string) {
	lane := c.lanes[key]
	lane[0], lane = nil, lane[1:]
	if c.Redeliveries.Blocks(key) {
		var rest []*call
		for _, later := range lane {
			if !c.InFlight.Redeliverable([]uint64{later.id}) { // the call of a function
				rest = append(rest, later)
				continue
			}
			c.weight -= later.weight()
			c.InFlight.Answer(later.id, later.id, func(_ uint64, f *intake.Tuple) { c.Again(f, nil) })
		}
		lane = rest
	}
	if len(lane) == 0 {
		delete(c.lanes, key)
		return
	}
	c.lanes[key], c.ready = lane, append(c.ready, lane[0])
}
