package intake

import (
	"math/rand/v2"
	"slices"

	"github.com/gstorm/gstorm/host/acker"
)

// A component gets the rows of a numbered Block as single tuples with an ID each, and does not know of the block. The table has it at the ID of its
// first unanswered row. So whoever uses the ID of a row for more than the methods of this file has to call SplitNumbered first.

// IDs returns how many IDs t takes.
func (t *Tuple) IDs() int {
	if t.Block == nil || !t.Block.Numbered {
		return 1
	}
	return t.Len()
}

// NumberedRows are the unanswered rows of a numbered block.
type NumberedRows struct {
	First  uint64 // the ID of the first one, and of the block
	Stamps []acker.Stamp
	Traced bool
}

// Has reports whether one of the rows has an ID.
func (r *NumberedRows) Has(id uint64) bool { return id-r.First < uint64(len(r.Stamps)) }

// FindRows sets rows to a copy of the numbered block with a row, and reports whether there is one.
func (f *InFlight) FindRows(id uint64, rows *NumberedRows) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	after, _ := slices.BinarySearch(f.numbered, id+1)
	if after == 0 {
		return false
	}
	e := f.tuples.get(f.numbered[after-1])
	if id-e.id >= uint64(e.Len()) {
		return false
	}
	*rows = NumberedRows{First: e.id, Stamps: append(rows.Stamps[:0], e.Block.stamps...), Traced: e.Lineage.Traced()}
	return true
}

// NextNumbered returns the lowest ID of a numbered block that has a row from an ID on; 0: there is none.
func (f *InFlight) NextNumbered(from uint64) uint64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, id := range f.numbered {
		if from < id+uint64(f.tuples.get(id).Len()) {
			return id
		}
	}
	return 0
}

// AnswerRows removes the rows first to last from the numbered block that begins with first, as far as it has them, and returns their number. It
// calls answered with the block and that number, as Answer does. If the block is empty then, answered has to ack its edge.
func (f *InFlight) AnswerRows(first, last uint64, answered func(e *Tuple, rows int)) (rows int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	e := f.tuples.get(first)
	if e == nil { // it was dropped after its timeout
		return 0
	}
	rows = int(min(last-first+1, uint64(e.Len())))
	next := first + uint64(rows)
	f.takeRows(e.Block, rows)
	f.timeouts.answer(next - 1)
	f.ticks = 0
	if f.oldest == first {
		f.oldest = next
	}
	answered(e, rows)
	if e.Len() == 0 {
		f.drop(e)
		return rows
	}
	rest := *e
	f.tuples.remove(e)
	f.tuples.add(next, &rest)
	f.numbered[slices.Index(f.numbered, first)] = next
	return rows
}

// SplitNumbered replaces each numbered block by a tuple for each of its rows. answers gets the acks of the blocks' own edges.
func (f *InFlight) SplitNumbered(answers *Answers, random rand.Source) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, id := range f.numbered {
		e := f.tuples.get(id)
		block := *e
		f.tuples.remove(e)
		f.counted, f.more = f.counted+block.Len()-1, f.more-(block.Len()-1)
		answers.Split(&block, random, func(t *Tuple) {
			f.tuples.add(id, t)
			id++
		})
		block.Block.release()
	}
	f.numbered = f.numbered[:0]
}
