package trial

import (
	"context"

	"github.com/gstorm/gstorm"
)

// Emission is one tuple that a spout is to emit.
type Emission struct {
	Stream string
	Values gstorm.Values
}

// FixedTuples is a spout that emits given tuples, each once and with a message ID, like Storm's FixedTupleSpout. It doesn't emit
// failed tuples again, because a test should see that they failed.
type FixedTuples struct {
	left []Emission
}

// NewFixedTuples returns a spout for one task.
func NewFixedTuples(emissions []Emission) *FixedTuples { return &FixedTuples{left: emissions} }

// Next emits the next tuple. After the last one it returns gstorm.ErrFinished.
func (s *FixedTuples) Next(_ context.Context, out *gstorm.SpoutCollector) error {
	if len(s.left) == 0 {
		return gstorm.ErrFinished
	}
	e := s.left[0]
	s.left = s.left[1:]
	out.EmitID(len(s.left), e.Stream, e.Values...)
	return nil
}
