package leading

import (
	"sync"
)

// verifier asks the majority whether this agent still leads. Callers that come while a request is running share the next one.
type verifier struct {
	verify func() error

	mu      sync.Mutex // guards all below
	running bool
	next    *verification // for callers that come while a request is running; nil if there are none
}

type verification struct {
	done chan struct{}
	err  error
}

func newVerifier(verify func() error) *verifier { return &verifier{verify: verify} }

// wait returns nil if a majority has confirmed, since wait was called, that this agent leads.
func (v *verifier) wait() error {
	v.mu.Lock()
	if v.next == nil {
		v.next = &verification{done: make(chan struct{})}
	}
	mine := v.next
	if v.running {
		v.mu.Unlock()
		<-mine.done
		return mine.err
	}
	v.running = true
	for v.next != nil {
		current := v.next
		v.next = nil
		v.mu.Unlock()
		current.err = v.verify()
		close(current.done)
		v.mu.Lock()
	}
	v.running = false
	v.mu.Unlock()
	return mine.err
}
