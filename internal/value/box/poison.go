package box

// The values that a build with Poisons leaves in recycled memory.
const (
	PoisonByte = '~' // no tag of a packed value
	PoisonInt  = -0x7e7e7e7e7e7e7e7e
	PoisonText = "~used after its memory was recycled~"
)

// Recycled ends the life of the elements of a slice, and returns an empty one with the same capacity. Usually that has the same memory.
// With the race detector or the build tag poison, the elements are overwritten and never used again. A value that is kept too long is then
// always wrong, and not only if another one happens to replace it.
func Recycled[T any](used []T, poison T) []T {
	if !Poisons || len(used) == 0 {
		return used[:0]
	}
	for i := range used {
		used[i] = poison
	}
	return make([]T, 0, cap(used))
}
