package memlimit

import (
	"math"
	"os"
	"runtime/debug"
	"runtime/metrics"
)

// Heap returns a function that reports the bytes that were live at the last garbage collection, and how many may be: 70 % of Available.
// Without a memory limit the heap would grow to twice that, so Heap sets one. It returns nil if Available is not known, or if GOMEMLIMIT is set
// to off.
func Heap() func() (live, limit int64) {
	available := Available()
	if available == 0 || os.Getenv("GOMEMLIMIT") == "off" {
		return nil
	}
	if debug.SetMemoryLimit(-1) == math.MaxInt64 {
		debug.SetMemoryLimit(available / 10 * 8)
	}
	return func() (live, limit int64) {
		sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
		metrics.Read(sample)
		return int64(sample[0].Value.Uint64()), available / 10 * 7
	}
}
