package redelivery

import (
	"cmp"
	"container/heap"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm/internal/sys/clock"
)

// Queue holds values until their delay is over: failed tuples, failed results, and failures that a spout is not notified of yet.
// Values that are due at the same time keep their order. Any goroutine may use it. A nil queue is empty.
type Queue[T any] struct {
	timer *time.Timer
	clock *clock.Manual // nil: the system's clock
	size  atomic.Int64

	mu      sync.Mutex // guards all below
	entries delayHeap[T]
	added   uint64
}

type delayed[T any] struct {
	due   time.Time
	order uint64
	value T
}

func (a delayed[T]) compare(b delayed[T]) int {
	return cmp.Or(a.due.Compare(b.due), cmp.Compare(a.order, b.order))
}

// NewQueue returns an empty queue.
func NewQueue[T any]() *Queue[T] {
	q := &Queue[T]{timer: time.NewTimer(time.Hour)}
	q.timer.Stop()
	return q
}

// Ready returns a channel that yields when a value may be due. It yields again only after the queue has been changed or taken from.
func (q *Queue[T]) Ready() <-chan time.Time {
	if q == nil {
		return nil
	}
	return q.timer.C
}

// Len returns the number of values.
func (q *Queue[T]) Len() int {
	if q == nil {
		return 0
	}
	return int(q.size.Load())
}

// Add adds a value that is due at a time.
func (q *Queue[T]) Add(value T, due time.Time) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.added++
	heap.Push(&q.entries, delayed[T]{due, q.added, value})
	q.changed()
}

// next returns when the first value is due; the zero time: there is none.
func (q *Queue[T]) next() time.Time {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.entries) == 0 {
		return time.Time{}
	}
	return q.entries[0].due
}

// Hurry makes the values due for which chosen returns true.
func (q *Queue[T]) Hurry(chosen func(T) bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for i, now := 0, q.clock.Now(); i < len(q.entries); i++ {
		if e := &q.entries[i]; e.due.After(now) && chosen(e.value) {
			e.due = now
		}
	}
	heap.Init(&q.entries)
	q.changed()
}

// Take removes the values that are due, or with all set every value, and returns them in order.
func (q *Queue[T]) Take(all bool) (values []T) {
	if q.Len() == 0 {
		return nil
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	for now := q.clock.Now(); len(q.entries) > 0 && (all || !q.entries[0].due.After(now)); {
		values = append(values, heap.Pop(&q.entries).(delayed[T]).value)
	}
	q.changed()
	return values
}

// Values returns all values in no particular order, without removing them.
func (q *Queue[T]) Values() (values []T) {
	if q.Len() == 0 {
		return nil
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	for i := range q.entries {
		values = append(values, q.entries[i].value)
	}
	return values
}

func (q *Queue[T]) changed() {
	if q.size.Store(int64(len(q.entries))); len(q.entries) > 0 {
		q.timer.Reset(q.entries[0].due.Sub(q.clock.Now()))
	}
}

// delayHeap implements heap.Interface.
type delayHeap[T any] []delayed[T]

func (h delayHeap[T]) Len() int           { return len(h) }
func (h delayHeap[T]) Less(i, j int) bool { return h[i].compare(h[j]) < 0 }
func (h delayHeap[T]) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *delayHeap[T]) Push(x any)        { *h = append(*h, x.(delayed[T])) }

func (h *delayHeap[T]) Pop() any {
	last := len(*h) - 1
	entry := (*h)[last]
	(*h)[last], *h = delayed[T]{}, (*h)[:last] // do not keep the value alive
	return entry
}
