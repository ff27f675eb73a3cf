package operator

import "github.com/gstorm/gstorm/internal/sql/value"

// Most rows live for one step of a Flow: a Push, or an Emit. They get memory that the next step uses again.

// mostScratch is the largest block of a scratch, in elements.
const mostScratch = 1024

// scratch hands out zeroed slices that are valid until reset. The zero value is ready, and grows as needed.
type scratch[T any] struct{ block, free []T }

func (s *scratch[T]) take(n int) []T {
	if n > len(s.free) || s.block == nil {
		s.block = make([]T, max(n, min(2*len(s.block)+n, mostScratch)))
		s.free = s.block
	}
	taken := s.free[:n:n]
	s.free = s.free[n:]
	return taken
}

func (s *scratch[T]) reset() {
	if len(s.block) > mostScratch {
		*s = scratch[T]{}
	}
	clear(s.block[:len(s.block)-len(s.free)])
	s.free = s.block
}

// row returns a row of nulls for the result of Operator.Apply. The operator must not keep it.
func (c *Context) row(width int) value.Row {
	if c.transient {
		return c.rows.take(width)
	}
	return make(value.Row, width)
}

// room returns no changes, with room for some, for the result of Operator.Apply.
func (c *Context) room(n int) []Change { return c.changes.take(n)[:0] }

// beginStep ends the life of the rows and changes of the step before.
func (c *Context) beginStep() {
	c.rows.reset()
	c.changes.reset()
}

// inputsAreTransient reports whether the operator of a node is done with the rows of its inputs at the end of a step.
func (n *Node) inputsAreTransient() bool {
	switch o := n.Operator.(type) {
	case *Project, *Expand, *Windows, *Panes, *Group, *Top, *Sessions:
		return true
	case *Filter, *Check, Pass:
		return n.transient
	case *Join:
		return !o.Semi || n.transient // its tables pack rows
	}
	return false
}

// keepsValues reports whether the operator of a node may keep values of its input in its tables.
func (n *Node) keepsValues() bool {
	switch o := n.Operator.(type) {
	case *Project, *Map, *Expand, *Windows, *Filter, *Check, Pass, *Values, *Join:
		return false
	case *Top:
		return !o.Rows.packs
	}
	return true
}
