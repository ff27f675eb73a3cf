package box

import (
	"strings"
	"unsafe"
)

// Slab hands out zeroed slices from blocks, so that many share one allocation. A slice keeps its whole block alive. The zero value is
// ready. One goroutine at a time uses it.
type Slab[T any] struct {
	block, free []T
}

// Take returns n elements. Blocks grow up to the size most, so a slab that is used once wastes nothing.
func (s *Slab[T]) Take(n, most int) []T {
	if n > len(s.free) {
		s.block = make([]T, max(n, min(2*len(s.block), most)))
		s.free = s.block
	}
	taken := s.free[:n:n]
	s.free = s.free[n:]
	return taken
}

// Ints boxes integers, eight for each allocation. The zero value is ready. One goroutine at a time uses it.
type Ints struct {
	block *[8]int64
	used  uint
}

// Boxed returns any(n).
func Boxed[T ~int64](s *Ints, n T) any {
	if uint64(n) < 256 { // the runtime has a table of these, which stays in the CPU's cache
		return n
	}
	if s.used%8 == 0 {
		s.block = new([8]int64)
	}
	place := &s.block[s.used%8]
	*place, s.used = int64(n), s.used+1
	return at(T(0), unsafe.Pointer(place))
}

// Texts makes short strings that are not kept for long: one keeps up to a kilobyte alive. The zero value is ready. One goroutine at a
// time uses it.
type Texts struct {
	bytes  Slab[byte]
	places Slab[string]
}

// Copy returns a copy of a text, in a place for Text or Number.
func (t *Texts) Copy(text []byte) *string {
	place := &t.places.Take(1, 16)[0]
	*place = String(t.bytes.Take(len(text), 384), text)
	return place
}

// Reuse ends the life of all copies so far: later ones overwrite them.
func (t *Texts) Reuse() {
	if Poisons && len(t.places.free) < len(t.places.block) {
		t.bytes.block = Recycled(t.bytes.block, PoisonByte)[:len(t.bytes.block)]
		t.places.block = Recycled(t.places.block, PoisonText)[:len(t.places.block)]
	}
	t.bytes.free, t.places.free = t.bytes.block, t.places.block
}

// String copies a text into memory of the same length, which nobody may change afterwards, and returns that as a string.
func String(memory, text []byte) string {
	return unsafe.String(unsafe.SliceData(memory), copy(memory, text))
}

// View returns bytes as a string without a copy. Nobody may change them while the string is in use.
func View(text []byte) string { return unsafe.String(unsafe.SliceData(text), len(text)) }

// Bytes returns the bytes of a string without a copy. Nobody may change them.
func Bytes(text string) []byte { return unsafe.Slice(unsafe.StringData(text), len(text)) }

// Room returns an empty slice with a capacity of at least n. Unlike make it does not clear the memory, which for megabytes takes as long as
// filling it. Only what was appended may be read.
func Room(n int) []byte {
	var b strings.Builder
	b.Grow(n + 1)
	b.WriteByte(0) // an empty string may point anywhere
	return unsafe.Slice(unsafe.StringData(b.String()), b.Cap())[:0]
}
