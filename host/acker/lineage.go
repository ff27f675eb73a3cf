package acker

import (
	"cmp"
	"iter"
	"math/rand/v2"
	"slices"
)

// Edge is the delivery of a tuple to a task, as one of its trees sees it. The ack of the tuple removes the ID from the root's
// entry.
type Edge struct {
	Root Root
	ID   uint64
}

// Lineage has the edges of a delivered tuple, one for each tree that it belongs to (Storm: MessageId). The zero value is that of
// a tuple without a tree. A Lineage is never changed and may be copied. Only tuples of several trees need memory of their own for
// it.
type Lineage struct {
	first Edge    // Root 0: none
	more  *[]Edge // other roots, each once; a pointer, because few tuples have any and every lineage is copied
	time  int64   // see Time
	mark  int64   // see Watermark
	place int64   // see Place
}

// Place returns the position of the tuple's message in a shared tree, as given to First. An anchored tuple has that of its first anchor.
func (l *Lineage) Place() int64 { return l.place }

// The places of tuples that have no position.
const (
	PlaceUnreliable = -1 // its spout has neither a message ID nor an offset for it
	PlaceCarried    = -2 // only checkpoints have it. The places below count those whose position was stored
)

// Unreliable reports whether the tuple would have no tree on Storm, and so would need no ack.
func (l *Lineage) Unreliable() bool {
	markedUnreliable := l.place == PlaceUnreliable && l.more == nil
	unanchored := !l.Tracked() && l.place == 0
	return markedUnreliable || unanchored
}

// Time returns the event time of the tuple, in the caller's unit: that which At has set for its anchor, the latest if it has
// several. 0: none of them has any.
func (l *Lineage) Time() int64 { return l.time }

// Watermark returns the watermark that the tuple's source partition had when it emitted the tuple: that which Marked has set for
// the anchor whose event time it has. 0: it has none.
func (l *Lineage) Watermark() int64 { return l.mark }

// Later returns the later of two event times, each of which may be missing (0). For two calls it returns SeveralCalls.
func Later(a, b int64) int64 {
	if a == 0 || b == 0 {
		return a + b
	}
	if a != b && IsCall(a) && IsCall(b) {
		return SeveralCalls
	}
	return max(a, b)
}

// At returns the lineage with an event time.
func (l Lineage) At(time int64) Lineage {
	l.time = time
	return l
}

// Marked returns the lineage with a watermark.
func (l Lineage) Marked(watermark int64) Lineage {
	l.mark = watermark
	return l
}

// First returns the lineage of a tuple that begins a tree: its edge, and what Time, Watermark and Place return.
func First(e Edge, time, watermark, place int64) Lineage {
	return Lineage{first: e, time: time, mark: watermark, place: place}
}

// Stamp is what differs between tuples that share their edges: the results of Lineage.Time, Watermark and Place.
type Stamp struct{ Time, Watermark, Place int64 }

// Stamp returns the stamp of the tuple.
func (l *Lineage) Stamp() Stamp { return Stamp{l.time, l.mark, l.place} }

// Restamp gives the lineage a stamp. It is for a copy that the caller owns.
func (l *Lineage) Restamp(s Stamp) { l.time, l.mark, l.place = s.Time, s.Watermark, s.Place }

// NewLineage returns the lineage with the given edges, of which no two have the same root. It copies edges.
func NewLineage(edges ...Edge) Lineage {
	var l Lineage
	if len(edges) > 0 {
		l.first = edges[0]
	}
	if len(edges) > 1 {
		more := slices.Clone(edges[1:])
		l.more = &more
	}
	return l
}

// Anchor is a tuple that new tuples can be anchored to. Acc is the XOR of the IDs of their edges until the anchor is acked; it
// starts at zero.
type Anchor struct {
	Lineage *Lineage
	Acc     *uint64
}

// Extend returns the lineage of a tuple that is emitted with these anchors to one task. It is called for each task that gets the
// tuple. As in Storm's BoltOutputCollectorImpl, it makes one random ID for each anchor with a tree. The ID goes into the anchor's
// accumulator and into the new edges of all roots of the anchor. The same anchor may be given twice.
func Extend(anchors []Anchor, random rand.Source) Lineage {
	if len(anchors) == 1 && anchors[0].Lineage.more == nil { // the usual case
		a := anchors[0]
		if a.Lineage.first.Root == 0 {
			return Lineage{}
		}
		id := random.Uint64()
		*a.Acc ^= id
		return Lineage{first: Edge{a.Lineage.first.Root, id}, time: a.Lineage.time, mark: a.Lineage.mark, place: a.Lineage.place}
	}
	var child Lineage
	edges := 0
	for _, a := range anchors {
		edges += a.Lineage.Len()
	}
	for _, a := range anchors {
		if !a.Lineage.Tracked() {
			continue
		}
		id := random.Uint64()
		*a.Acc ^= id
		if !child.Tracked() {
			child.place = a.Lineage.place
		}
		if later := Later(child.time, a.Lineage.time); later != child.time {
			child.time, child.mark = later, a.Lineage.mark
		}
		child.add(a.Lineage.first.Root, id, edges)
		for _, e := range a.Lineage.others() {
			child.add(e.Root, id, edges)
		}
	}
	child.merge()
	return child
}

// Tracked reports whether the tuple belongs to a tree.
func (l *Lineage) Tracked() bool { return l.first.Root != 0 }

// Traced reports whether any of the tuple's trees is traced.
func (l *Lineage) Traced() bool {
	return l.first.Root.Traced() || l.more != nil && l.othersTraced()
}

// othersTraced is a function of its own, so that Traced can be inlined. Traced is called several times for each tuple, and most
// have one root.
//
//go:noinline
func (l *Lineage) othersTraced() bool {
	return slices.ContainsFunc(*l.more, func(e Edge) bool { return e.Root.Traced() })
}

func (l *Lineage) others() []Edge {
	if l.more == nil {
		return nil
	}
	return *l.more
}

// Len returns the number of the tuple's trees.
func (l *Lineage) Len() int {
	if !l.Tracked() {
		return 0
	}
	return 1 + len(l.others())
}

// Edges yields each edge once.
func (l *Lineage) Edges() iter.Seq[Edge] {
	return func(yield func(Edge) bool) {
		if !l.Tracked() || !yield(l.first) {
			return
		}
		for _, e := range l.others() {
			if !yield(e) {
				return
			}
		}
	}
}

// AppendTraced appends the edges that belong to traced trees.
func (l *Lineage) AppendTraced(dst []Edge) []Edge {
	for e := range l.Edges() {
		if e.Root.Traced() {
			dst = append(dst, e)
		}
	}
	return dst
}

// Ack adds the ack of the tuple to u. For each root, one update removes the tuple's own edge and adds the edges of the tuples
// that were anchored to it (acc, see Anchor). Ack must be called only once for a tuple, because a second call would add its edge
// again.
func (l *Lineage) Ack(acc uint64, u *Updates) {
	for e := range l.Edges() {
		u.Add(e.Root, e.ID^acc)
	}
}

// Fail adds the failure of the tuple to u, which fails all of its trees.
func (l *Lineage) Fail(cause *Cause, u *Updates) {
	for e := range l.Edges() {
		u.Fail(e.Root, cause)
	}
}

// few is the number of roots up to which a linear search costs less than sorting later.
const few = 8

// add XORs an ID into the edge of a root. With more than a few roots, a root may have several edges until merge is called. edges
// is the maximum number of calls.
func (l *Lineage) add(r Root, id uint64, edges int) {
	if l.first.Root == 0 {
		l.first = Edge{r, id}
		return
	}
	if l.first.Root == r {
		l.first.ID ^= id
		return
	}
	if l.more == nil {
		more := make([]Edge, 0, min(few, edges-1))
		l.more = &more
	}
	more := *l.more
	for i := range more[:min(few, len(more))] {
		if more[i].Root == r {
			more[i].ID ^= id
			return
		}
	}
	*l.more = append(more, Edge{r, id})
}

// merge combines the edges of the same root. It takes O(n log n), because the result of a window may have thousands of anchors.
func (l *Lineage) merge() {
	more := l.others()
	if len(more) <= few {
		return
	}
	slices.SortFunc(more, func(a, b Edge) int { return cmp.Compare(a.Root, b.Root) })
	kept := more[:1]
	for _, e := range more[1:] {
		if last := &kept[len(kept)-1]; last.Root == e.Root {
			last.ID ^= e.ID
		} else {
			kept = append(kept, e)
		}
	}
	*l.more = kept
}
