//go:build !linux

package reaper

// Run returns false, because only on Linux can gstorm be the first process of a container.
func Run() (code int, ran bool) { return 0, false }

// Supervised returns false, because only Linux has containers whose process 1 is gstorm.
func Supervised() bool { return false }
