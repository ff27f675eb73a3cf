package sink

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/gstorm/gstorm/host/internal/notify"
)

// batching holds the tuples that are stored and have no name yet: those behind groups that the sink has not written, and those that
// become one group with the tuples of later checkpoints, for a gstorm.GroupSizer. Each checkpoint stores what has come since the one before as
// parts, once. A part looks like the group of another folder's sink, so earlier versions would write it by itself.
type batching struct {
	age     int64 // in milliseconds; 0: each checkpoint has groups of its own
	bytes   int
	parts   []part
	size    int   // of the parts
	since   int64 // when the first part was stored, in milliseconds since 1970; 0: by an earlier run
	stamp   int64 // with which the newest key begins; it only grows, because keys are the order of the parts
	backlog bool  // the parts are due, and wait for the sink
	portion int   // bytes of a backlog that one checkpoint hands over, beyond groupBytes
	hurry   bool  // the run ends
}

// part is a group that is stored, and has no name yet.
type part struct {
	key string
	*Group
	withdrawn bool // it has had a name, so it comes before those that have had none
	retry     bool // the sink has left its tuples unwritten, so it comes before all others
}

// prepend adds groups that have lost their names.
func (b *batching) prepend(groups []*Group) {
	for _, g := range slices.Backward(groups) {
		b.parts = slices.Insert(b.parts, len(b.retryParts()), part{Group: g, withdrawn: true})
		b.size += g.TextLen()
	}
}

func (b *batching) add(p part) {
	b.parts = append(b.parts, p)
	b.size += p.TextLen()
}

// sort orders the parts of an earlier run, which are restored in any order.
func (b *batching) sort() {
	slices.SortFunc(b.parts, func(x, y part) int { return cmp.Compare(x.key, y.key) })
	if len(b.parts) > 0 {
		stamp, _, _ := strings.Cut(strings.TrimPrefix(b.parts[len(b.parts)-1].key, `["`), ".")
		b.stamp, _ = strconv.ParseInt(stamp, 10, 64) // any order will do for a key that is none of ours
	}
}

// batch leaves in o.next the groups that get a name with this checkpoint, and stores the other new tuples as parts. The caller holds the lock.
func (o *Outbox) batch(now int64, add func(sealedValue)) {
	b := &o.batching
	if len(b.parts) == 0 {
		b.since = now
	}
	for _, g := range o.next {
		b.add(part{Group: g})
	}
	o.next = nil
	due := now-b.since >= b.age || b.size >= b.bytes || b.hurry
	if len(o.sealed) > 0 {
		b.portion /= 2
	} else if b.backlog {
		b.portion = min(2*b.portion+groupBytes, mostKept)
	}
	if due && !o.blocked() {
		o.release(add)
	}
	b.backlog, b.stamp = due && len(b.parts) > 0, max(now, b.stamp+1)
	for i := range b.parts {
		if p := &b.parts[i]; p.key == "" {
			prefix := fmt.Sprintf(`["%013d.`, b.stamp)
			if p.retry {
				prefix = retryPrefix
			} else if p.withdrawn {
				prefix = fmt.Sprintf(`["%013d.`, 0)
			}
			p.key = fmt.Sprintf(`%s%06d.%s/%s/%d"]`, prefix, i, rand.Text()[:8], o.component, o.index)
			add(sealedValue{key: p.key, next: 2, open: true, groups: []*Group{p.Group}})
		}
	}
}

// release makes groups of the oldest parts. It takes only as much of a backlog as the sink has lately written between two checkpoints,
// because each one stores the unwritten groups again.
func (o *Outbox) release(add func(sealedValue)) {
	b := &o.batching
	retries, retried := len(b.retryParts()), o.retrySize()
	taken, size := 0, 0
	for _, p := range b.parts {
		if p.key != "" && size-retried >= groupBytes+b.portion && b.age == 0 && !b.hurry {
			break
		}
		if p.key != "" {
			add(sealedValue{key: p.key, deleted: true})
		}
		if last := len(o.next) - 1; last >= 0 && (b.age > 0 || taken <= retries || o.next[last].Len()+p.Len() <= o.most && !o.next[last].full(o.most)) {
			o.next[last].Append(p.List)
		} else {
			o.next = append(o.next, p.Group)
		}
		taken, size = taken+1, size+p.TextLen()
	}
	b.parts, b.size = slices.Delete(b.parts, 0, taken), b.size-size
	o.earlier = nil
	if retries > 0 {
		o.next[0].retried = retried
	}
}

// hurry has the next checkpoints keep no parts. There are none while a bolt ends, so a backlog no longer makes the outbox full.
func (o *Outbox) hurry() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.batching.hurry = true
	notify.Send(o.Room)
}
