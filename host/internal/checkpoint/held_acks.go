package checkpoint

import (
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/internal/tree"
)

// HeldAcks are the acks that a spout does not get yet, because no checkpoint has the effects of their trees. The zero value is empty.
type HeldAcks struct {
	ends  []acker.Outcome[tree.Message]
	after []uint64 // for each, the checkpoint that stores its effects
}

// Exchange holds the acks among some outcomes, and returns the others together with the acks whose checkpoint is complete by now.
// Without a coordinator it holds nothing.
func (u *HeldAcks) Exchange(c *Coordinator, ends []acker.Outcome[tree.Message]) []acker.Outcome[tree.Message] {
	if c == nil || len(u.ends) == 0 && !anyAckIsTold(ends) {
		return ends
	}
	sealed, decided := c.sealed.Load(), c.decided.Load()
	var now []acker.Outcome[tree.Message]
	for i := range ends {
		if ends[i].Kind == acker.Acked && !ends[i].Owner.Silent() {
			u.ends, u.after = append(u.ends, ends[i]), append(u.after, sealed+1)
		} else {
			now = append(now, ends[i])
		}
	}
	n := 0
	for n < len(u.after) && u.after[n] <= decided {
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

// anyAckIsTold reports whether the spout gets the ack of any of the trees.
func anyAckIsTold(ends []acker.Outcome[tree.Message]) bool {
	for i := range ends {
		if o := &ends[i]; o.Kind == acker.Acked && !o.Owner.Silent() {
			return true
		}
	}
	return false
}

// Len returns the number of held acks.
func (u *HeldAcks) Len() int { return len(u.ends) }
