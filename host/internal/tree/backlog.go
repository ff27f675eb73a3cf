package tree

import "github.com/gstorm/gstorm/host/acker"

// Backlog is a queue of ended trees that the spout has not been told of yet. Its zero value is empty. Taking costs the same for
// any length, because taken entries are only cut off when they are at least half of the list.
type Backlog struct {
	list  []acker.Outcome[Message]
	taken int
}

// Fetch appends the trees that have ended since the last call and returns them. They are valid until the next fetch.
func (b *Backlog) Fetch(t *Tracker) []acker.Outcome[Message] {
	if 2*b.taken >= len(b.list) {
		n := copy(b.list, b.list[b.taken:])
		clear(b.list[n:]) // do not keep the IDs alive
		b.list, b.taken = b.list[:n], 0
	}
	before := len(b.list)
	b.list = t.Outcomes(b.list)
	return b.list[before:]
}

// Len returns the number of entries.
func (b *Backlog) Len() int { return len(b.list) - b.taken }

// Take removes the n oldest entries. They are valid until the next fetch.
func (b *Backlog) Take(n int) []acker.Outcome[Message] {
	b.taken += n
	return b.list[b.taken-n : b.taken]
}
