package window

import (
	"strings"

	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/stream/saved"
)

// recentBytes is the memory of a key of Counting besides its text and samples.
const recentBytes = 160

// spilledCounting are the keys that are on disk, each as a whole.
type spilledCounting struct {
	*spilled
	space *spill.Space
	only  int // number of keys
}

func (c *Counting) spillTo(d *spilled) {
	c.spilled, c.changed = &spilledCounting{spilled: d, space: d.disk.NewSpace()}, nil
	if d.checkpointed {
		c.changed = map[string]bool{}
	}
}

func (c *Counting) measure(pick int) {
	for key, r := range c.keys {
		item := 0
		if s := r.samples.pick(pick); s != nil {
			item = 44 + saved.ListSize(s.values)
		}
		c.spilled.measured(recentBytes+len(key), item)
		return
	}
}

// count accounts for keys and samples that have come into memory.
func (c *Counting) count(keys, samples int) {
	if d := c.spilled; d != nil {
		d.all.rows, d.all.items = d.all.rows+keys, d.all.items+samples
	}
}

// evict implements spillable.
func (c *Counting) evict(target int64) {
	for key, r := range c.keys { // from a random place on
		if c.spilled.resident() <= target {
			return
		}
		c.evictKey(key, r)
	}
}

func (c *Counting) evictKey(key string, r *recent) {
	d := c.spilled
	if c.changed[key] || !d.complete(key) {
		return
	}
	d.head.restart()
	d.head.whole(int64(r.samples.storedParts()))
	d.head.whole(int64(r.fresh))
	for i := range r.samples.items {
		if saveSample(&d.head, &r.samples.items[i]) != nil {
			return
		}
	}
	spill.Check(d.space.Set(d.keyOf(key), d.head.list()))
	d.written, d.only = true, d.only+1
	c.remove(key, r)
}

// of returns the values of a key, which it moves from the disk if they are there; nil: there are none.
func (c *Counting) of(key string) *recent {
	r, d := c.keys[key], c.spilled
	if r != nil || d == nil || d.only == 0 {
		return r
	}
	in := d.get(d.space, d.keyOf(key))
	if in == nil {
		return nil
	}
	spill.Check(d.space.Delete(d.key))
	parts := int(in.whole())
	r = &recent{fresh: int(in.whole())}
	for len(in.elements) > 0 {
		r.samples.add(c.loadSample(in))
	}
	d.check(in.end())
	r.samples.resumeParts(parts)
	c.keys[strings.Clone(key)], d.only = r, d.only-1
	c.count(1, r.samples.len())
	return r
}

// eachSpilled calls f with each key that is on disk at the time of the call.
func (c *Counting) eachSpilled(f func(key string)) {
	if c.spilled != nil {
		spill.Check(c.spilled.space.Scan(nil, nil, func(name, _ []byte) bool {
			key, _ := spill.Text(name)
			f(key)
			return true
		}))
	}
}

// finishSpilled is finish for the keys on disk. It emits their windows at once.
func (c *Counting) finishSpilled(emit func(*Closed)) {
	n := 0
	c.eachSpilled(func(key string) {
		r := c.of(key)
		c.finish(key, r)
		c.emitReady(emit)
		if c.changed[key] {
			c.spilled.check(c.saveKey(&c.spilled.early, key))
		}
		if c.keys[key] != nil {
			c.evictKey(key, r)
		}
		if n++; n%256 == 0 {
			c.spilled.disk.Pace()
		}
	})
}
