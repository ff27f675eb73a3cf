package redelivery

import (
	"sync"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/emit"
	"github.com/gstorm/gstorm/internal/service/deadletters"
)

// Stream emits the dead letters of one task in the name of the spouts dead_letters. Any goroutine may use it.
//
// The tuples have no tree. They are sent in the same stay inside the task's gate in which their letters are stored, so a checkpoint has both
// or neither. A spout that read the queue would miss the letters of other workers, those beyond the queue's limit, and those of the run's end.
type Stream struct {
	turn     chan struct{} // has an element while the emitters are used; a mutex would stop a virtual clock
	emitters func() []*emit.Emitter
	count    func(letters int)
}

// NewStream returns a stream that calls connect before its first letter, and count with the number of those that it has emitted.
func NewStream(connect func() []*emit.Emitter, count func(letters int)) *Stream {
	return &Stream{turn: make(chan struct{}, 1), emitters: sync.OnceValue(connect), count: count}
}

// Emit sends letters, and waits while a consumer's queue is full. The error is that of a custom grouping.
func (s *Stream) Emit(letters []*deadletters.Letter) (err error) {
	s.turn <- struct{}{}
	defer func() { <-s.turn }()
	for _, out := range s.emitters() {
		for _, l := range letters {
			t := gstorm.Tuple{Values: l.StreamValues()}
			targets, refusal := out.Route(gstorm.DefaultStream, 0, &t, len(t.Values))
			if refusal != nil {
				err = refusal
				continue
			}
			out.Send(&t, targets, nil)
		}
		out.Flush()
	}
	s.count(len(letters))
	return err
}
