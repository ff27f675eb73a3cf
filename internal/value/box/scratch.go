package box

import "unsafe"

// mostScratch is how many places of each kind a Scratch keeps.
const mostScratch = 1024

// scratchBytes is the size of a block of Scratch.Bytes.
const scratchBytes = 4 << 10

// Scratch boxes values that live for a short time. The zero value is ready. One goroutine at a time uses it.
type Scratch struct {
	// Reuse has Reset end the life of the values so far. Without it they stay valid, and a few share an allocation.
	Reuse bool

	ints  []int64
	texts []string
	bytes []byte
}

// Reset lets later values overwrite those so far, if Reuse is set.
func (s *Scratch) Reset() {
	if s.Reuse {
		s.ints, s.texts = Recycled(s.ints, PoisonInt), Recycled(s.texts, PoisonText)
		s.bytes = Recycled(s.bytes, PoisonByte)
	}
}

// ScratchInt returns any(n).
func ScratchInt[T ~int64](s *Scratch, n T) any {
	if len(s.ints) == cap(s.ints) {
		s.ints = make([]int64, 0, s.next(cap(s.ints)))
	}
	s.ints = append(s.ints, int64(n))
	return at(T(0), unsafe.Pointer(&s.ints[len(s.ints)-1]))
}

// Ints returns n places for Int, which live as long as a value. That is quicker than n calls of ScratchInt.
func (s *Scratch) Ints(n int) []int64 {
	if n > cap(s.ints)-len(s.ints) {
		s.ints = make([]int64, 0, max(n, s.next(cap(s.ints))))
	}
	from := len(s.ints)
	s.ints = s.ints[:from+n]
	return s.ints[from : from+n : from+n]
}

// Text returns any(text).
func (s *Scratch) Text(text string) any {
	if len(s.texts) == cap(s.texts) {
		s.texts = make([]string, 0, s.next(cap(s.texts)))
	}
	s.texts = append(s.texts, text)
	return Text(&s.texts[len(s.texts)-1])
}

// Bytes returns n bytes with any content, which live as long as a value.
func (s *Scratch) Bytes(n int) []byte {
	if n > cap(s.bytes)-len(s.bytes) {
		s.bytes = make([]byte, 0, max(n, scratchBytes))
	}
	from := len(s.bytes)
	s.bytes = s.bytes[:from+n]
	return s.bytes[from : from+n : from+n]
}

// next returns the size of the block after one that is full.
func (s *Scratch) next(full int) int {
	if !s.Reuse {
		return 8
	}
	return min(2*full+8, mostScratch)
}

// Same reports whether two values are the very same, without reading them. Equal ones need not be.
func Same(a, b any) bool { return *(*eface)(unsafe.Pointer(&a)) == *(*eface)(unsafe.Pointer(&b)) }
