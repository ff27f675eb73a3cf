package operator

import (
	"github.com/gstorm/gstorm/internal/sql/keyed"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/box"
)

// Most rows live for one step of a Flow: a Push, or an Emit. They get memory that the next step uses again. transfer.Block explains
// the lifetimes of reused memory.

// mostScratch is the largest block of a scratch, in elements.
const mostScratch = 1024

// scratch hands out slices that are valid until reset. They have what was in them before. The zero value is ready, and grows as needed.
type scratch[T any] struct {
	block []T
	used  int
	// full has the blocks that the current step has used up, and spare those of the step before. Large steps follow each other in a flush.
	full, spare [][]T
}

func (s *scratch[T]) take(n int) []T {
	if s.used += n; s.used > len(s.block) || s.block == nil {
		s.nextBlock(n)
	}
	return s.block[s.used-n : s.used : s.used]
}

// nextBlock begins a block, of which n elements are used.
func (s *scratch[T]) nextBlock(n int) {
	if len(s.block) == mostScratch && !box.Poisons {
		s.full = append(s.full, s.block)
	}
	if s.used = n; len(s.spare) > 0 && n <= mostScratch {
		s.block, s.spare = s.spare[0], s.spare[1:]
		return
	}
	s.block = make([]T, max(n, min(2*len(s.block)+n, mostScratch)))
}

// reset ends the life of the slices. With box.Poisons, values become box.PoisonText, and other elements zero.
func (s *scratch[T]) reset() {
	if box.Poisons && s.used > 0 {
		poison, _ := any(box.PoisonText).(T)
		s.block = box.Recycled(s.block[:s.used:s.used], poison)[:s.used]
	}
	if s.used = 0; len(s.block) > mostScratch {
		s.block = nil
	}
	if s.full != nil || s.spare != nil {
		s.full, s.spare = nil, s.full
	}
}

// row returns a row for the result of Operator.Apply. The operator must set all its values, and must not keep it.
func (c *Context) row(width int) value.Row {
	if c.transient {
		return c.rows.take(width)
	}
	return make(value.Row, width)
}

// copyOf is row for a copy of another.
func (c *Context) copyOf(from value.Row) value.Row {
	row := c.row(len(from))
	copy(row, from)
	return row
}

// mostViews is how often an entry is decoded into scratch memory before it caches its row, which takes three times the memory.
const mostViews = 16

// counted returns the parts of an entry that has a count, a row and perhaps one more integer. The row is only valid during the step.
func (c *Context) counted(e *keyed.Entry) (count int64, row value.Row, more int64) {
	if e.Row != nil || !c.Values.Reuse || e.Views == mostViews {
		parts := e.Value()
		if len(parts) > 2 {
			more = parts[2].(int64)
		}
		return parts[0].(int64), parts[1].([]any), more
	}
	e.Views++
	view := value.ViewOf(e.Packed)
	parts := view.Row()
	count = view.Int()
	row = c.rows.take(view.Row())
	if view.Values(row, &c.Values); parts > 2 {
		more = view.Int()
	}
	return count, row, more
}

// room returns no changes, with room for some, for the result of Operator.Apply.
func (c *Context) room(n int) []Change { return c.changes.take(n)[:0] }

// enter precedes a call of the operator of a node.
func (c *Context) enter(n *Node) { c.node, c.transient = n, n.transient }

// beginStep ends the life of the rows and changes of the step before.
func (c *Context) beginStep() {
	c.rows.reset()
	c.changes.reset()
	c.Values.Reset()
}

// inputsAreTransient reports whether the operator of a node is done with the rows of its inputs at the end of a step.
func (n *Node) inputsAreTransient() bool {
	switch o := n.Operator.(type) {
	case *Project, *Expand, *Windows, *Panes, *Group, *Top, *Sessions, *Analytic, *Final:
		return true
	case *Filter, *Check, Pass:
		return n.transient
	case *Join:
		return !o.Semi || n.transient // its tables pack rows
	}
	return false
}

// keepsValues reports whether the operator of a node may keep values of its input in its tables, without a copy by Store.Own.
func (n *Node) keepsValues() bool {
	switch o := n.Operator.(type) {
	case *Project, *Map, *ViewRows, *Calls, *Expand, *Windows, *Filter, *Check, Pass, *Values, *Join, *Group, *Panes, *Sessions, *Final, *CurrentTime, *Latest:
		return false
	case *Top:
		return !o.Rows.Packs
	}
	return true
}
