package gotask

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/gosdk/guard"
	"github.com/gstorm/gstorm/multilang"
)

// A task takes no more frames while the tuples that wait for their turn have the weight mostWaiting. A tuple weighs 1, and 1 more for
// each weightBytes of its values.
const (
	mostWaiting = 10_000
	weightBytes = 2048
)

// concurrentBolt is the task of a bolt whose Execute runs in several goroutines (gstorm.Concurrency). The effects of a call go out together
// with its ack, or not at all. With state, the tuples of a key run one at a time, in the order of arrival.
type concurrentBolt struct {
	*boltTask
	limit    int
	longest  callLimit
	ordered  bool   // calls are answered in the order in which they began
	declared states // the bolt's states before their first use; each slot has a copy for the changes of its calls

	// For the component's goroutine: tuples that are in no lane yet, their IDs, and the fields of their keys.
	arrived []gstorm.Tuple
	ids     []uint64
	by      gstorm.Fields

	mu      sync.Mutex // guards all below, the lanes, and boltTask.blocked
	change  sync.Cond
	lanes   map[string]*lane // by key; only with state
	ready   []*lane          // their first tuple can start
	weight  int
	running map[*slot]time.Time // with the start of the call
	free    []*slot
	last    chan struct{} // with ordered: closed when the call that began last is answered
}

// lane is the unanswered tuples of one key, oldest first. Without state, each tuple has its own.
type lane struct {
	key    *keyState // nil without state
	tuples []laneTuple
}

type laneTuple struct {
	gstorm.Tuple
	id uint64
}

func (t *laneTuple) weight() int { return 1 + (len(t.JSON)+len(t.Packed))/weightBytes }

// slot is what one call at a time uses.
type slot struct {
	sink    boltSink
	emitter *gstorm.Collector
	effects multilang.PackedBatch
	limited limitedContext
}

// withConcurrency returns the runner for the concurrency that a bolt is declared with.
func withConcurrency(b *boltTask) (runner, error) {
	limit, _, err := b.task.Config.Int(gstorm.Concurrency)
	if err != nil || limit <= 1 {
		return b, err
	}
	c := &concurrentBolt{boltTask: b, limit: limit, lanes: map[string]*lane{}, running: map[*slot]time.Time{}}
	c.change.L = &c.mu
	if c.longest, err = callLimitOf(b.task.Config); err != nil {
		return nil, err
	}
	c.ordered, _, err = b.task.Config.Bool(gstorm.ConcurrencyOrdered)
	switch {
	case err != nil:
		return nil, err
	case b.batches != nil:
		return nil, errors.New("a bolt with concurrency gets one tuple in each call, so it can't have the method ExecuteBatch")
	case b.sink.states != nil && b.blocked == nil:
		return nil, errOtherVersion
	case b.sink.states != nil:
		c.declared, b.sink.states.inUse = *b.sink.states, c.inUse
	}
	b.concurrent = c
	return c, nil
}

// handle collects the tuples of a frame for awaitRoom, and handles ticks and commands at once.
func (c *concurrentBolt) handle(ctx context.Context, f *frame) error {
	if f.tuples == nil {
		if err := c.admit(ctx); err != nil {
			return err
		}
		if f.command.Command != resumeCommand {
			return c.single(ctx, &f.command)
		}
		id, err := f.command.tupleID()
		c.mu.Lock()
		defer c.mu.Unlock()
		// Failures with lower IDs stay, because gstorm may not have read them yet.
		maps.DeleteFunc(c.blocked, func(_ string, failed uint64) bool { return failed == id })
		return err
	}
	if err := c.readBatch(f); err != nil {
		return err
	}
	if by := c.shaken.Context.SourceGroupings[c.tuples.Comp][c.tuples.Stream].Fields; !slices.Equal(by, c.by) {
		if err := c.admit(ctx); err != nil {
			return err
		}
		c.by = by
	}
	for i := range c.batch {
		c.arrived, c.ids = append(c.arrived, c.batch[i]), append(c.ids, c.tuples.First+uint64(i))
	}
	return nil
}

// awaitRoom starts the tuples of the frames that were taken together, and returns when a further call could start and few tuples wait for
// their key. The states of all these frames are asked for at once, because more frames arrive ahead of each answer.
func (c *concurrentBolt) awaitRoom(ctx context.Context) error {
	if err := c.admit(ctx); err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for len(c.running) >= c.limit || c.weight >= mostWaiting {
		c.change.Wait()
	}
	return nil
}

// admit puts the tuples that have arrived into lanes.
func (c *concurrentBolt) admit(ctx context.Context) error {
	s := c.sink.states
	if s != nil {
		if err := s.load(c.arrived, c.by); err != nil {
			return err
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for i, id := range c.ids {
		l := &lane{}
		if s != nil {
			if l.key = s.batch[i]; c.blocked[l.key.key] != 0 {
				c.out.add(func(p *multilang.PackedBatch) { p.Fail(id) })
				continue
			}
			if c.lanes[l.key.key] == nil {
				c.lanes[l.key.key] = l
			}
			l = c.lanes[l.key.key]
		}
		t := laneTuple{c.arrived[i], id}
		c.weight += t.weight()
		if l.tuples = append(l.tuples, t); len(l.tuples) == 1 {
			c.ready = append(c.ready, l)
		}
	}
	clear(c.arrived)
	c.arrived, c.ids = c.arrived[:0], c.ids[:0]
	c.start(ctx)
	return nil
}

// start starts the calls that can run. mu is held.
func (c *concurrentBolt) start(ctx context.Context) {
	for ; len(c.ready) > 0 && len(c.running) < c.limit; c.ready = c.ready[1:] {
		l, s := c.ready[0], c.takeSlot()
		t := l.tuples[0]
		c.weight -= t.weight()
		c.running[s] = time.Now()
		earlier, answered := c.last, chan struct{}(nil)
		if c.ordered {
			answered = make(chan struct{})
			c.last = answered
		}
		go func() {
			err := c.execute(ctx, s, l.key, &t)
			if earlier != nil {
				<-earlier
			}
			c.answer(ctx, s, l, t.id, err)
			if answered != nil {
				close(answered)
			}
		}()
	}
}

// takeSlot returns a slot that no call uses. mu is held.
func (c *concurrentBolt) takeSlot() *slot {
	if n := len(c.free); n > 0 {
		s := c.free[n-1]
		c.free = c.free[:n-1]
		return s
	}
	s := &slot{}
	s.sink = boltSink{conversation: c.conversation, whole: &s.effects}
	if c.sink.states != nil {
		own := c.declared
		own.now, own.changed = slices.Clone(own.now), slices.Clone(own.changed)
		s.sink.states = &own
	}
	s.emitter = gstorm.NewCollector(&s.sink)
	return s
}

// execute calls the bolt, and leaves the effects in the slot.
func (c *concurrentBolt) execute(ctx context.Context, s *slot, key *keyState, t *laneTuple) error {
	s.sink.beginCall(t.id)
	states := s.sink.states
	if states != nil {
		states.batch = append(states.batch[:0], key)
		states.begin(0)
	}
	err := s.limited.call(ctx, c.longest, func(ctx context.Context) error {
		return guard.Call(func() error { return c.called.Execute(ctx, &t.Tuple, s.emitter) })
	})
	if err == nil {
		err = s.sink.err
	}
	if err == nil && states != nil {
		err = states.end(&s.effects, t.id)
	}
	return err
}

// answer answers the first tuple of a lane. If its call has failed, the later ones go back unhandled.
func (c *concurrentBolt) answer(ctx context.Context, s *slot, l *lane, id uint64, err error) {
	if err == nil {
		s.effects.Ack(id)
		c.out.addCall(&s.effects)
	} else {
		s.effects.Reset()
		_ = c.failed(err, id)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if err != nil { // with the lock, so that the key is blocked before its resume can be handled
		c.out.add(func(p *multilang.PackedBatch) { p.Fail(id) })
	}
	l.tuples[0] = laneTuple{}
	if l.tuples = l.tuples[1:]; err != nil && l.key != nil {
		c.blocked[l.key.key] = id
		for _, t := range l.tuples {
			c.weight -= t.weight()
			c.out.add(func(p *multilang.PackedBatch) { p.Fail(t.id) })
		}
		l.tuples = nil
	}
	if len(l.tuples) > 0 {
		c.ready = append(c.ready, l)
	} else if l.key != nil {
		delete(c.lanes, l.key.key)
	}
	delete(c.running, s)
	c.free = append(c.free, s)
	c.start(ctx)
	c.change.Signal()
}

// inUse returns the states of a key that has unanswered tuples, or nil.
func (c *concurrentBolt) inUse(key []byte) *keyState {
	c.mu.Lock()
	defer c.mu.Unlock()
	if l := c.lanes[string(key)]; l != nil {
		return l.key
	}
	return nil
}

// oldestCall returns for how long the oldest call has been running, as the host is told it; 0: there is none.
func (c *concurrentBolt) oldestCall() (longest time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, since := range c.running {
		longest = max(longest, time.Since(since), time.Millisecond)
	}
	return c.longest.shown(longest)
}

func (c *concurrentBolt) finish(ctx context.Context) error {
	c.mu.Lock()
	for len(c.running) > 0 {
		c.change.Wait()
	}
	c.mu.Unlock()
	return c.boltTask.finish(ctx)
}
