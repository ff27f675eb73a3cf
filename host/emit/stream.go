package emit

import (
	"sync/atomic"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/route"
)

// Stream is one output stream of a task.
type Stream struct {
	source *gstorm.Source
	route  *route.Stream
	direct bool
	json   bool // a consumer is a child that reads JSON, so Go values are encoded

	// newEmitted and newTransferred are added to the public counts by Flush.
	newEmitted, newTransferred uint64
	emitted, transferred       atomic.Uint64
	taps                       atomic.Pointer[[]Tap] // nil: no tap is open. This field fills the cache line, so that tasks share none
}

// Tap looks at emitted tuples. The emitting task calls Offer, which must not block. The tuple's values belong to the receivers
// afterwards, and targets and lineages are only valid during the call.
type Tap interface {
	Offer(source *gstorm.Source, t *gstorm.Tuple, targets []route.Target, lineages []acker.Lineage)
}

// SetTaps sets the taps that get the stream's tuples. Any goroutine may call it.
func (s *Stream) SetTaps(taps []Tap) {
	if len(taps) == 0 {
		s.taps.Store(nil)
	} else {
		s.taps.Store(&taps)
	}
}

// Source returns the source of the stream's tuples.
func (s *Stream) Source() *gstorm.Source { return s.source }

// Counts returns how many tuples were emitted, and how many were sent to tasks. Any goroutine may call it.
func (s *Stream) Counts() (emitted, transferred uint64) {
	return s.emitted.Load(), s.transferred.Load()
}
