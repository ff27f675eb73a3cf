//go:build !race && !poison

package box

// Poisons reports whether this build poisons recycled memory; see Recycled.
const Poisons = false
