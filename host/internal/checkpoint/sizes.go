package checkpoint

import (
	"math/bits"

	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/state"
)

const (
	// mostSampled is how many small values of a component are tracked. Beyond that their number and size are estimated.
	mostSampled = 1 << 14
	// largeValue is the size from which on a value is always tracked, because a few of these may be most of a state.
	largeValue = 4 << 10
)

// stateSize follows the size of one component's stored values through their changes. Tables hold Go values and windows hold their
// own, so only a checkpoint knows how large they are. Tracking every key would add much to the memory of a large state.
type stateSize struct {
	small, large           map[uint64]int // sizes, by the hash of state and key
	smallBytes, largeBytes int
	level                  int // small has the hashes that begin with so many zeros
}

func newStateSize() *stateSize { return &stateSize{small: map[uint64]int{}, large: map[uint64]int{}} }

// apply records that a value was written or deleted.
func (s *stateSize) apply(c *state.Change) {
	hash := spill.SampleHash(c.State, c.Key)
	sampled := bits.LeadingZeros64(hash) >= s.level
	if size, ok := s.large[hash]; ok {
		s.largeBytes -= size
		delete(s.large, hash)
	}
	if sampled {
		s.smallBytes -= s.small[hash]
		delete(s.small, hash)
	}
	switch size := len(c.Key) + len(c.Value); {
	case c.Value == nil:
	case size >= largeValue:
		s.large[hash] = size
		s.largeBytes += size
	case sampled:
		s.small[hash] = size
		s.smallBytes += size
		for len(s.small) > mostSampled {
			s.halve()
		}
	}
}

// assume records the values that are read in place, of which only a sample is known.
func (s *stateSize) assume(section *spill.Section) {
	for s.level < section.SampleZeros {
		s.halve()
	}
	for _, value := range section.Sample {
		if _, isKnown := s.large[value.Hash]; !isKnown && bits.LeadingZeros64(value.Hash) >= s.level {
			s.smallBytes += value.Size - s.small[value.Hash]
			s.small[value.Hash] = value.Size
		}
		for len(s.small) > mostSampled {
			s.halve()
		}
	}
}

func (s *stateSize) halve() {
	s.level++
	for hash, size := range s.small {
		if bits.LeadingZeros64(hash) < s.level {
			s.smallBytes -= size
			delete(s.small, hash)
		}
	}
}

// total returns the number of values, and the size of their keys and values in bytes.
func (s *stateSize) total() (values, bytes uint64) {
	return uint64(len(s.small))<<s.level + uint64(len(s.large)), uint64(s.smallBytes)<<s.level + uint64(s.largeBytes)
}

// measure records changes of components' states. Tuples, watermarks and ends are no state.
func (c *statistics) measure(changes ...state.Change) {
	c.sizesMu.Lock()
	defer c.sizesMu.Unlock()
	var component string
	var size *stateSize
	for i := range changes {
		change := &changes[i]
		switch change.State {
		case state.Outbox, state.Carried, state.Time, state.Version, state.Ended:
			continue
		}
		if size == nil || change.Component != component {
			if component, size = change.Component, c.sizes[change.Component]; size == nil {
				if size = newStateSize(); c.sizes == nil {
					c.sizes = map[string]*stateSize{}
				}
				c.sizes[component] = size
			}
		}
		size.apply(change)
	}
}

// measureSection records a section. Its first value was measured before.
func (c *statistics) measureSection(section *spill.Section) {
	c.sizesMu.Lock()
	defer c.sizesMu.Unlock()
	if size := c.sizes[section.Component]; size != nil {
		size.assume(section)
	}
}

// StateSize returns how many values a component had in this worker at the last checkpoint, and the size of their keys and values.
// Both are estimates for a large state. known is false if it has never had a value, or the run takes no checkpoints.
func (c *Coordinator) StateSize(component string) (values, bytes uint64, known bool) {
	if c == nil {
		return 0, 0, false
	}
	c.last.sizesMu.Lock()
	defer c.last.sizesMu.Unlock()
	size := c.last.sizes[component]
	if size != nil {
		values, bytes = size.total()
	}
	return values, bytes, size != nil
}
