package transfer

import (
	"sync"
	"sync/atomic"

	"github.com/gstorm/gstorm/host/stopwatch"
)

// Queue holds the tuples that wait for one task. Many tasks put, one takes.
type Queue struct {
	// TakesRows says that the receiver takes runs of packed rows, although Outbox.TakesRuns is false for it. It is set before the queue is used.
	TakesRows bool

	ready chan struct{} // holds one element while there may be something to take
	now   func() int64  // see Time; nil: times are not recorded

	isQuick atomic.Bool // see SetQuick

	mu       sync.Mutex // guards all below
	space    *sync.Cond // signalled when the queue has room again or closes
	batches  []*Batch
	head     int // batches[:head] were taken
	tuples   int
	bytes    int
	limit    int
	maxBytes int
	closed   bool
	watch    func(full bool) // see Watch; nil: not used
	told     bool            // argument of the last call of watch
}

// NewQueue returns a queue that is full at limit tuples or maxBytes bytes of values, whichever comes first. Because batches are
// never split, each producer may exceed the limits by one batch.
func NewQueue(limit, maxBytes int) *Queue {
	q := &Queue{ready: make(chan struct{}, 1), limit: limit, maxBytes: maxBytes}
	q.space = sync.NewCond(&q.mu)
	return q
}

// Put takes over a batch. It waits while the queue is full, unless feedback is set: producer and consumer are then part of a
// cycle, where waiting could last for ever. It returns false if the queue is closed; the batch then still belongs to the caller.
// held (may be nil) runs while Put waits. at is the time by the queue's clock if the caller has just read it, otherwise 0.
func (q *Queue) Put(b *Batch, at int64, feedback bool, held *stopwatch.Watch) bool {
	ok, _ := q.put(b, at, feedback, held, nil)
	return ok
}

// put is Put, but stops waiting when interrupted returns true; nil: never. forced reports that the queue was full then.
func (q *Queue) put(b *Batch, at int64, feedback bool, held *stopwatch.Watch, interrupted func() bool) (ok, forced bool) {
	if at == 0 && q.now != nil {
		at = q.now()
	}
	q.mu.Lock()
	if !feedback && q.full() {
		forced = !q.wait(held, interrupted)
		if q.now != nil {
			at = q.now() // the time of waiting does not count as time in the queue
		}
	}
	if q.closed {
		q.mu.Unlock()
		return false, false
	}
	b.queued = at
	q.tuples += b.Len()
	q.bytes += b.bytes
	// a producer that sends tuples one by one, such as a spout, does not need a batch for each
	joined := q.head < len(q.batches) && q.batches[len(q.batches)-1].join(b)
	if !joined {
		q.batches = append(q.batches, b)
	}
	q.tell()
	q.mu.Unlock()
	if joined {
		b.Release()
	}
	select {
	case q.ready <- struct{}{}:
	default:
	}
	return true, forced
}

// wait waits until the queue has room or is closed. It returns false if it is interrupted before. The caller holds the lock.
func (q *Queue) wait(held *stopwatch.Watch, interrupted func() bool) bool {
	held.Start()
	defer held.Stop()
	for q.full() && !q.closed {
		if interrupted != nil && interrupted() {
			return false
		}
		q.space.Wait()
	}
	return true
}

// Interrupt has the outboxes that wait for room check whether they are to stop waiting; see Outbox.Interrupted.
func (q *Queue) Interrupt() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.space.Broadcast()
}

func (q *Queue) full() bool { return q.tuples >= q.limit || q.bytes >= q.maxBytes }

// Take returns the oldest batch, or nil if there is none. It does not wait; see Ready.
func (q *Queue) Take() *Batch {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.head == len(q.batches) {
		return nil
	}
	wasFull := q.full()
	b := q.batches[q.head]
	q.batches[q.head] = nil
	q.head++
	if q.head == len(q.batches) {
		q.batches, q.head = q.batches[:0], 0
	} else if q.head >= 1024 && q.head*2 >= len(q.batches) {
		// otherwise the slice of a queue that never becomes empty would grow for ever
		n := copy(q.batches, q.batches[q.head:])
		clear(q.batches[n:])
		q.batches, q.head = q.batches[:n], 0
	}
	q.tuples -= b.Len()
	q.bytes -= b.bytes
	if wasFull && !q.full() {
		q.space.Broadcast()
	}
	q.tell()
	return b
}

// Each calls f with all batches, oldest first. They stay in the queue. f must not call the queue.
func (q *Queue) Each(f func(*Batch)) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, b := range q.batches[q.head:] {
		f(b)
	}
}

// SetQuick tells the producers whether the receiver is so quick that the handover of a batch matters. Then their batches of runs may exceed BatchSize.
func (q *Queue) SetQuick(isQuick bool) {
	if q.isQuick.Load() != isQuick {
		q.isQuick.Store(isQuick)
	}
}

// Time sets a monotonic clock for the times that Batch.Queued returns. It must be called before the queue is used.
func (q *Queue) Time(clock func() int64) { q.now = clock }

// Watch sets a function that is called whenever the queue becomes full or has room again, for producers on other workers, which
// cannot wait in Put. f must not call the queue. Watch must be called before the queue is used.
func (q *Queue) Watch(f func(full bool)) { q.watch = f }

func (q *Queue) tell() {
	if full := q.full(); q.watch != nil && full != q.told {
		q.told = full
		q.watch(full)
	}
}

// Ready yields when there may be something to take. The receiver then calls Take until it returns nil.
func (q *Queue) Ready() <-chan struct{} { return q.ready }

// Len returns the number of waiting tuples.
func (q *Queue) Len() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.tuples
}

// Close releases all waiting producers and rejects further batches. Waiting tuples can still be taken.
func (q *Queue) Close() {
	q.mu.Lock()
	q.closed = true
	q.mu.Unlock()
	q.space.Broadcast()
}
