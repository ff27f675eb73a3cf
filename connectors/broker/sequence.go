package broker

// Sequence follows the messages of a log in which only one position is kept: that before which all was handled. The zero value is ready.
type Sequence[P comparable] struct {
	array   []P            // open is a part of it, and moves to its start when it has reached its end
	open    []P            // in order, from the first one that is not handled
	handled map[P]struct{} // those of them that were handled before the first one
	reached P
	any     bool
}

// Receive notes a message that follows all before it.
func (s *Sequence[P]) Receive(at P) {
	if n := len(s.open); n == cap(s.open) {
		if 2*n >= len(s.array) {
			s.array = make([]P, 2*n+1)
		}
		s.open = s.array[:copy(s.array, s.open)]
	}
	s.open = append(s.open, at)
}

// Handle notes that a message was handled. It may be called again for the same one.
func (s *Sequence[P]) Handle(at P) {
	if len(s.open) == 0 {
		return
	}
	if at != s.open[0] {
		if s.handled == nil {
			s.handled = map[P]struct{}{}
		}
		s.handled[at] = struct{}{}
		return
	}
	for done := true; done; {
		s.reached, s.any = s.open[0], true
		if s.open = s.open[1:]; len(s.open) == 0 {
			clear(s.handled) // what is left was handled twice
			return
		}
		if _, done = s.handled[s.open[0]]; done {
			delete(s.handled, s.open[0])
		}
	}
}

// Reached returns the last message up to which all was handled. ok is false if there is none.
func (s *Sequence[P]) Reached() (at P, ok bool) { return s.reached, s.any }
