package report

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/internal/tree"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/observe/latency"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// Counters are the counts of one task that belong to no stream (emit.Stream) and no input (intake.Input). They are exact, and any
// goroutine may read them.
type Counters struct {
	Restarts, Errors, Lost atomic.Uint64

	mu      sync.Mutex              // guards the two below
	latency *hdrhistogram.Histogram // microseconds
	spent   spent
	_       [2*64 - 80]byte // fills two cache lines, so that no two tasks share one
}

// spent is the sum of the times that a bolt's tuples spent in each step; see stats.Spent.
type spent struct {
	queued, answered   uint64
	queue, pipe, child time.Duration
}

func newCounters() *Counters {
	return &Counters{latency: latency.New()}
}

// Took records the ages of trees at their ends.
func (c *Counters) Took(ends []acker.Outcome[tree.Message]) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for len(ends) > 0 {
		n, more := 0, 0 // trees that were opened in the same microsecond mostly end together, too
		for ; n < len(ends) && ends[n].Age == ends[0].Age; n++ {
			more += int(ends[n].More)
		}
		c.record(time.Duration(ends[0].Age)*time.Microsecond, n+more)
		ends = ends[n:]
	}
}

// record adds n equal times to the histogram. mu is held.
func (c *Counters) record(d time.Duration, n int) {
	us := min(max(d.Microseconds(), 1), latency.Longest)
	_ = c.latency.RecordValues(us, int64(n)) // us is always within the histogram's range
}

// QueuedFor returns the mean time that a batch's tuples spent in the queue. now is the time of Env.Clock.
func QueuedFor(b *transfer.Batch, now time.Duration) time.Duration {
	return max(now-time.Duration(b.Queued())*time.Microsecond, 0)
}

// Waited records that n tuples left the queue after the given time each.
func (c *Counters) Waited(each time.Duration, n int) {
	c.mu.Lock()
	c.spent.waited(each, n)
	c.mu.Unlock()
}

func (s *spent) waited(each time.Duration, n int) {
	s.queued += uint64(n)
	s.queue += each * time.Duration(n)
}

// answered records that a process answered n tuples at once that were written at once: the time between the two, and the part of it
// during which the process was still busy with earlier tuples. The rest is the process's time for all n.
func (c *Counters) answered(n int, took, pipe time.Duration) {
	c.mu.Lock()
	c.record(took, n)
	c.spent.answered += uint64(n)
	c.spent.pipe += pipe + took*time.Duration(n-1)
	c.spent.child += took - pipe
	c.mu.Unlock()
}

// Handled records that n tuples took the given time each in this process, and that queued of them had waited for the given mean
// time.
func (c *Counters) Handled(each time.Duration, n int, waited time.Duration, queued int) {
	c.mu.Lock()
	c.record(each, n)
	c.spent.waited(waited, queued)
	c.spent.answered += uint64(n)
	c.spent.child += each * time.Duration(n)
	c.mu.Unlock()
}

// Measured returns the latencies and the times of each step.
func (c *Counters) Measured() (stats.Latency, stats.Spent) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return latency.Of(c.latency), stats.Spent{
		Queued: c.spent.queued, Queue: c.spent.queue.Seconds(),
		Answered: c.spent.answered, Pipe: c.spent.pipe.Seconds(), Child: c.spent.child.Seconds(),
	}
}

// MergeLatency adds the task's latencies to a histogram of the same shape.
func (c *Counters) MergeLatency(into *hdrhistogram.Histogram) {
	c.mu.Lock()
	into.Merge(c.latency)
	c.mu.Unlock()
}
