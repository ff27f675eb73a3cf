// Package memlimit makes the garbage collector follow the memory limit of a container, and the load.
package memlimit

import (
	"os"
	"runtime/debug"
	"runtime/metrics"

	"github.com/gstorm/gstorm/internal/sys/cgroup"
)

// Follow has this process collect garbage early enough to stay within 60 % of its cgroup's limit, which leaves the rest to its children.
// Without it the heap grows to twice its live size. It does nothing without a limit, or if GOMEMLIMIT is set.
func Follow() {
	if limit := cgroup.MemoryLimit(os.DirFS("/")); limit > 0 && os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(limit / 10 * 6)
	}
}

// Available returns the bytes of memory of the machine, or the limit of this process or its cgroup if that is lower; 0: none is known.
func Available() (bytes int64) {
	for _, limit := range []int64{physical(), cgroup.MemoryLimit(os.DirFS("/")), ulimit()} {
		if limit > 0 && (bytes == 0 || limit < bytes) {
			bytes = limit
		}
	}
	return bytes
}

// Used returns the bytes of memory that Go's runtime holds for this process.
func Used() uint64 {
	samples := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
	metrics.Read(samples)
	return samples[0].Value.Uint64() - samples[1].Value.Uint64()
}
