// Package gcfloor makes garbage collections rarer in programs with little memory in use and much garbage.
package gcfloor

import (
	"os"
)

// The sizes in bytes for gstorm itself and for a component in Go, of which there can be many processes.
const (
	Host      = 16 << 20
	Component = 8 << 20
)

// Set allocates a block of this size that is never released. So the next garbage collection begins when there is at least as much
// garbage, instead of after 4 MB, which is hundreds of times a second and takes a fifth of the time of a word count. Set does
// nothing if the user has set GOGC or GOMEMLIMIT. The block takes only addresses and no memory, because nothing is written to it.
// But the program uses more memory for garbage than before.
func Set(size int) {
	if len(kept) >= size || os.Getenv("GOGC") != "" || os.Getenv("GOMEMLIMIT") != "" {
		return
	}
	floor := make([]byte, size)
	kept = floor
}

// kept is never read. It only keeps the block reachable.
var kept []byte
