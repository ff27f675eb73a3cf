package host

import "github.com/gstorm/gstorm/host/acker"

// backlog is a queue of ended trees that the spout has not been told of yet. Its zero value is empty. Taking costs the same for
// any length, because taken entries are only cut off when they are at least half of the list.
type backlog struct {
	list  []acker.Outcome[message]
	taken int
}

// fetch appends the trees that have ended since the last call and returns them. They are valid until the next fetch.
func (b *backlog) fetch(t *tracker) []acker.Outcome[message] {
	if 2*b.taken >= len(b.list) {
		n := copy(b.list, b.list[b.taken:])
		clear(b.list[n:]) // do not keep the IDs alive
		b.list, b.taken = b.list[:n], 0
	}
	before := len(b.list)
	b.list = t.outcomes(b.list)
	return b.list[before:]
}

// len returns the number of entries.
func (b *backlog) len() int { return len(b.list) - b.taken }

// take removes the n oldest entries. They are valid until the next fetch.
func (b *backlog) take(n int) []acker.Outcome[message] {
	b.taken += n
	return b.list[b.taken-n : b.taken]
}
