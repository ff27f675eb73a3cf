package checkpoint

import (
	"sync"
	"sync/atomic"

	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/internal/tree"
)

// HeldAcks are the acks that a spout does not get yet, because no checkpoint has the effects of their trees. The zero value is empty.
type HeldAcks struct {
	ends      []acker.Outcome[tree.Message]
	after     []uint64                 // for each, the checkpoint that stores its effects
	more      int                      // the sum of their Outcome.More
	failures  int                      // how many of them are no acks
	exchanged int                      // number of outcomes that Exchange has got
	covered   atomic.Pointer[coverage] // of the last checkpoint; nil: there was none

	mu      sync.Mutex // guards carried
	carried []carriedAcks
	some    atomic.Bool // carried is not empty
}

// coverage says that a checkpoint has the effects of so many of a spout's first outcomes.
type coverage struct {
	checkpoint uint64
	outcomes   int
}

// Cover records how many outcomes the spout had when a checkpoint was sealed. A busy spout exchanges them later, when no other checkpoint
// may follow. Any goroutine may call it.
func (u *HeldAcks) Cover(checkpoint uint64, outcomes int) {
	u.covered.Store(&coverage{checkpoint, outcomes})
}

// carriedAcks are the acks of the open trees that a checkpoint has carried.
type carriedAcks struct {
	checkpoint uint64
	acks       []acker.Outcome[tree.Message]
}

// Carry adds the acks of trees that the checkpoint with a number carries. Any goroutine may call it.
func (u *HeldAcks) Carry(checkpoint uint64, acks []acker.Outcome[tree.Message]) {
	if len(acks) > 0 {
		u.mu.Lock()
		defer u.mu.Unlock()
		u.carried = append(u.carried, carriedAcks{checkpoint, acks})
		u.some.Store(true)
	}
}

// Carried removes and returns those of these acks whose checkpoint is complete.
func (u *HeldAcks) Carried(c *Coordinator) (acks []acker.Outcome[tree.Message]) {
	if !u.some.Load() {
		return nil
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	for len(u.carried) > 0 && u.carried[0].checkpoint <= c.decided.Load() {
		acks, u.carried = append(acks, u.carried[0].acks...), u.carried[1:]
	}
	u.some.Store(len(u.carried) > 0)
	return acks
}

// Exchange holds the acks among some outcomes, and returns the others together with the acks whose checkpoint is complete by now.
// It must get all outcomes of the spout, in order. Without a coordinator it holds nothing.
func (u *HeldAcks) Exchange(c *Coordinator, ends []acker.Outcome[tree.Message]) []acker.Outcome[tree.Message] {
	first := u.exchanged
	u.exchanged += len(ends)
	if c == nil || len(u.ends) == 0 && !anyAckIsTold(ends) {
		return ends
	}
	sealed, decided, covered := c.sealed.Load(), c.decided.Load(), u.covered.Load()
	var now []acker.Outcome[tree.Message]
	for i := range ends {
		if isTold(&ends[i]) {
			after := sealed + 1
			if covered != nil && first+i < covered.outcomes {
				after = covered.checkpoint
			}
			u.ends, u.after = append(u.ends, ends[i]), append(u.after, after)
			u.count(&ends[i], 1)
		} else {
			now = append(now, ends[i])
		}
	}
	n := 0
	for n < len(u.after) && u.after[n] <= decided {
		u.count(&u.ends[n], -1)
		n++
	}
	if n == 0 {
		return now
	}
	now = append(now, u.ends[:n]...)
	rest := copy(u.ends, u.ends[n:])
	clear(u.ends[rest:]) // do not keep the IDs alive
	u.ends, u.after = u.ends[:rest], append(u.after[:0], u.after[n:]...)
	return now
}

func (u *HeldAcks) count(o *acker.Outcome[tree.Message], sign int) {
	if u.more += sign * int(o.More); o.Kind != acker.Acked {
		u.failures += sign
	}
}

// Counts returns how many checkpoints of this run were sealed, and how many of those are stored. Any goroutine may call it.
func (c *Coordinator) Counts() (sealed, stored uint64) { return c.sealed.Load(), c.decided.Load() }

// anyAckIsTold reports whether the spout gets the ack of any of the trees.
func anyAckIsTold(ends []acker.Outcome[tree.Message]) bool {
	for i := range ends {
		if isTold(&ends[i]) {
			return true
		}
	}
	return false
}

func isTold(o *acker.Outcome[tree.Message]) bool {
	// A failure waits for the checkpoint that drops its tuple, or a restart could bring both that tuple and its replay.
	waits := o.Kind == acker.Acked || o.Owner.Returnable
	return waits && (!o.Owner.Silent() || o.Owner.Block != nil) && !o.Owner.Carried && !o.Owner.Replay()
}

// Len returns the number of held acks of ended trees, one for each message.
func (u *HeldAcks) Len() int { return len(u.ends) + u.more }

// Empty reports whether no acks are held, not even those of carried trees.
func (u *HeldAcks) Empty() bool { return len(u.ends) == 0 && !u.some.Load() }

// HasFailures reports whether any of the held outcomes is a failure.
func (u *HeldAcks) HasFailures() bool { return u.failures > 0 }
