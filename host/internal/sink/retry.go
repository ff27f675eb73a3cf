package sink

import (
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/stored"
)

// A sink that upserts (package sinkorder) has to get refused tuples again before all newer ones. A round is the groups that got their names
// with one checkpoint. What a round leaves unwritten is stored as the first parts, and begins the first group of the next round. Until then
// the sink has the tuples of the same keys wait, which join these parts.
//
// That first group has all of them and some new tuples, however large it gets: a new change may replace a refused one, or complete its
// source transaction.

// retryPrefix begins the keys of these parts. It sorts before all others.
const retryPrefix = `["0000000000000.-`

// isRetry reports whether a stored part has refused tuples.
func isRetry(key string) bool { return strings.HasPrefix(key, retryPrefix) }

// retryParts returns the parts with refused tuples.
func (b *batching) retryParts() []part {
	n := 0
	for n < len(b.parts) && b.parts[n].retry {
		n++
	}
	return b.parts[:n]
}

// Unwritten is a tuple of the first group that the sink has not written.
type Unwritten struct {
	*gstorm.Tuple
	Failures int
	Dead     bool // it is a dead letter now, or lost
}

// Retry keeps tuples for a later group. It is called before Written, with the tuples in the order of their group.
func (o *Outbox) Retry(list []Unwritten) error {
	again := &Group{List: stored.NewList(stored.Size{})}
	for _, u := range list {
		var err error
		switch {
		case u.Dead:
		case o.ordered:
			err = again.Add(u.Tuple, u.Failures)
		default:
			err = o.Keep(u.Tuple, u.Failures, "")
		}
		if err != nil {
			return err
		}
	}
	if !o.ordered {
		return nil
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, u := range list { // also dead letters: after a crash before the next checkpoint they are refused tuples again
		o.earlier = append(o.earlier, u.Tuple)
	}
	if b := &o.batching; again.Len() > 0 {
		b.parts = slices.Insert(b.parts, len(b.retryParts()), part{Group: again, retry: true})
		b.size += again.TextLen()
	}
	return nil
}

// Earlier returns the unwritten tuples that those of the first group must not overtake.
func (o *Outbox) Earlier() []*gstorm.Tuple {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Clip(o.earlier)
}

// EachUnwritten calls f with all tuples that are not written yet, in any order. f must not use the outbox, or keep a tuple.
func (o *Outbox) EachUnwritten(f func(*gstorm.Tuple)) {
	o.mu.Lock()
	defer o.mu.Unlock()
	groups := slices.Concat(o.sealed, o.next)
	for _, p := range o.batching.parts {
		groups = append(groups, p.Group)
	}
	for _, g := range groups {
		for _, t := range g.Tuples() {
			f(t)
		}
	}
}

// retrySize returns the bytes of the refused tuples, whether or not they are in a group again. The caller holds the lock.
func (o *Outbox) retrySize() (size int) {
	if len(o.sealed) > 0 {
		size = o.sealed[0].retried
	}
	for _, p := range o.batching.retryParts() {
		size += p.TextLen()
	}
	return size
}
