package sink

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"slices"

	"github.com/gstorm/gstorm/state"
)

// batching lets the tuples of several checkpoints become one group, for a gstorm.GroupSizer. Each checkpoint stores what has come since
// the one before as a part. A part looks like the group of another folder's sink, so earlier versions would write it by itself.
type batching struct {
	age   int64 // in milliseconds; 0: each checkpoint has groups of its own
	bytes int
	parts []part
	size  int   // of the parts
	since int64 // when the first part was stored, in milliseconds since 1970; 0: by an earlier run
	hurry bool  // the run ends
}

// part is a group that is stored, and has no name yet.
type part struct {
	key string
	*Group
}

// batch stores the tuples since the last checkpoint as parts. When the parts are old or large enough, it makes one group of them
// instead. The caller holds the lock.
func (o *Outbox) batch(now int64, add func(state.Change)) {
	b := &o.batching
	if len(b.parts) == 0 {
		b.since = now
	}
	for _, g := range o.next {
		b.size += len(g.text)
	}
	if now-b.since < b.age && b.size < b.bytes && !b.hurry {
		for _, g := range o.next {
			key := fmt.Sprintf(`["%013d.%06d.%s/%s/%d"]`, b.since, len(b.parts), rand.Text()[:8], o.component, o.index)
			value := fmt.Appendf(nil, `{"next":2,"tuples":%d,"open":true,"groups":[[%s]]}`, len(g.rows), g.text)
			add(state.Change{State: state.Outbox, Key: key, Value: value, Written: now})
			b.parts = append(b.parts, part{key, g})
		}
		o.next = nil
		return
	}
	if b.size = 0; b.age == 0 && len(b.parts) == 0 {
		return
	}
	slices.SortFunc(b.parts, func(x, y part) int { return cmp.Compare(x.key, y.key) }) // they are restored in any order
	whole := &Group{}
	for _, p := range b.parts {
		add(state.Change{State: state.Outbox, Key: p.key, Written: now})
		whole.append(p.Group)
	}
	for _, g := range o.next {
		whole.append(g)
	}
	if b.parts, o.next = nil, nil; len(whole.rows) > 0 {
		o.next = []*Group{whole}
	}
}

// hurry has the next checkpoints keep no parts.
func (o *Outbox) hurry() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.batching.hurry = true
}
