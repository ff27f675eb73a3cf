// Package cacheline allocates small values that a task writes for each tuple.
//
// Go puts small objects of one size side by side. If another core uses a neighbour, the cache line moves between the cores at each write
// (false sharing). Which objects are neighbours differs from run to run, and an unlucky run of a word count loses 40% of its rate.
package cacheline

import "unsafe"

// Size is the size of a processor's cache line in bytes.
const Size = 64

// New returns a pointer to a copy of v that shares no cache line with another object.
func New[T any](v T) *T {
	padded := &struct {
		_ [Size]byte
		v T
		_ [Size]byte
	}{v: v}
	return &padded.v
}

// Slice is make([]T, length, capacity) for memory that shares no cache line with another object, until the slice outgrows it.
func Slice[T any](length, capacity int) []T {
	var element T
	padding := Size/max(int(unsafe.Sizeof(element)), 1) + 1
	return make([]T, padding+capacity+padding)[padding : padding+length : padding+capacity]
}
