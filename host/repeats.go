package host

import (
	"slices"
	"sync"
	"time"

	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/intake"
	"github.com/gstorm/gstorm/host/transfer"
)

const (
	// firstRetry is the wait before a component gets a failed tuple again, or a bolt's failed result is emitted again. It doubles with
	// each failure up to lastRetry.
	firstRetry = 100 * time.Millisecond
	lastRetry  = 10 * time.Second
)

// retryPause returns the wait after a number of failures in a row.
func retryPause(failures int) time.Duration {
	return min(firstRetry<<min(max(failures, 1)-1, 10), lastRetry)
}

// repeats are the tuples that a bolt's component gets again, because it has failed them or has died with them. Their trees stay open
// meanwhile, and their spouts hear nothing. Only topologies with state have them (Worker.whole), because a spout that emits a message
// again repeats everything that came of it. Any goroutine may use them. nil: failed tuples fail their trees.
type repeats struct {
	due *time.Timer // fires when there is something to take

	mu   sync.Mutex // guards list
	list []repeat   // sorted by time
}

type repeat struct {
	at       time.Time
	delivery transfer.Delivery
}

func newRepeats() *repeats {
	r := &repeats{due: time.NewTimer(time.Hour)}
	r.due.Stop()
	return r
}

// ready returns the channel of due; nil if there are no repeats.
func (r *repeats) ready() <-chan time.Time {
	if r == nil {
		return nil
	}
	return r.due.C
}

func (r *repeats) add(d transfer.Delivery, at time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	i, _ := slices.BinarySearchFunc(r.list, at, func(e repeat, at time.Time) int {
		if e.at.After(at) {
			return 1
		}
		return -1 // behind those of the same time
	})
	r.list = slices.Insert(r.list, i, repeat{at, d})
	r.set()
}

func (r *repeats) set() {
	if len(r.list) > 0 {
		r.due.Reset(time.Until(r.list[0].at))
	}
}

// take removes and returns the tuples that are due; nil if there are none. With all set, it takes those that are not due, too.
func (r *repeats) take(now func() int64, all bool) *transfer.Batch {
	if r == nil {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.list) == 0 {
		return nil
	}
	var taken []transfer.Delivery
	for present := time.Now(); len(taken) < len(r.list) && (all || !r.list[len(taken)].at.After(present)); {
		taken = append(taken, r.list[len(taken)].delivery)
	}
	r.list = slices.Delete(r.list, 0, len(taken))
	r.set()
	if len(taken) == 0 {
		return nil
	}
	return transfer.NewBatch(taken, now())
}

func (r *repeats) len() int {
	if r == nil {
		return 0
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.list)
}

// lineages returns the lineages of the tuples, for those that give them up.
func (r *repeats) lineages() (list []acker.Lineage) {
	if r == nil {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for i := range r.list {
		list = append(list, r.list[i].delivery.Lineage)
	}
	return list
}

// takeBatch returns the repeated tuples that are due, or else the calls for timers, or the oldest batch in the queue; nil: there is
// none of that.
func (t *task) takeBatch(all bool) *transfer.Batch {
	timers := t.memory.timers
	if batch := timers.repeat(t.repeats.take(t.worker.now, all)); batch != nil {
		return batch
	}
	if timers != nil {
		return timers.take()
	}
	return t.queue.Take()
}

// failTuple answers a tuple in flight that its component has failed.
func (t *task) failTuple(f *intake.Tuple, cause *acker.Cause) {
	if f.Again == nil || f.Input.Tick || acker.IsCall(f.Lineage.Time()) {
		t.answers.Answer(f, cause)
		return
	}
	f.Input.CountFailed()
	if !t.again(t.answers, f, true) {
		if !t.ending() {
			cause.GivenUp = f.Again.Failures
		}
		t.answers.GiveUp(f.Input, &f.Lineage, cause)
	}
}

// failedOften reports whether a tuple that its component has now failed once more must not be given to it again (gstorm.retry.max).
func (t *task) failedOften(failures int) bool {
	if t.ending() && (t.memory.timers == nil || failures >= lastFailures) {
		return true
	}
	return t.settings.retryMax > 0 && failures >= t.settings.retryMax
}

// again has the component get a tuple again that was in flight. failed says that the component has failed it. It returns false if the
// tuple can't be given to it again.
func (t *task) again(answers *intake.Answers, f *intake.Tuple, failed bool) bool {
	if f.Again == nil || f.Input.Tick || acker.IsCall(f.Lineage.Time()) {
		return false
	}
	at := time.Now()
	if failed {
		f.Again.Failures++
		if t.failedOften(f.Again.Failures) {
			return false
		}
		at = at.Add(retryPause(f.Again.Failures))
	}
	t.memory.timers.failed(&f.Again.Tuple)
	t.repeats.add(answers.Postpone(f, t.out.Random), at)
	return true
}
