package host

import (
	"context"
	"math"
	"os"
	"runtime"
	"syscall"
	"time"

	"github.com/gstorm/gstorm/host/internal/process"
)

const (
	// busyShare is the share of a core from which on children get the whole core. It is less than a half, because they use less while
	// the threads of this process take their core.
	busyShare = 0.4
	// spareShare is how much more than its cores this process may have used. It needs that much less with fewer threads.
	spareShare = 0.25
	// bottleneck is the ratio of this process's CPU use to that of its children above which it limits the rate.
	bottleneck = 1.6
)

// threads returns how many threads this process should use for Go code, from the cores that its children and it itself use. It leaves the children
// their cores unless it needs these itself. With more threads, the kernel moves busy children from their core, which costs a topology up to a
// quarter of its speed.
func threads(cores int, children, own float64) int {
	left := cores - int(children+1-busyShare)
	needed := own - spareShare
	if own > bottleneck*children { // own can't exceed the number of threads, so add one before it does
		needed = own + spareShare
	}
	return min(cores, max(1, left, int(math.Ceil(needed))))
}

// adaptThreads adapts the number of threads to the load of the children until ctx ends.
func (w *Worker) adaptThreads(ctx context.Context) {
	if os.Getenv("GOMAXPROCS") != "" {
		return // the user has decided
	}
	cores := runtime.GOMAXPROCS(0)
	defer runtime.SetDefaultGOMAXPROCS()
	look := time.NewTicker(process.WatchEvery)
	defer look.Stop()
	var own process.CoreLoad
	current, before := cores, cores
	for {
		select {
		case <-ctx.Done():
			return
		case <-look.C:
		}
		wanted := threads(cores, w.childrenLoad(), own.Cores(ownCPUTime(), time.Now()))
		if wanted == before && wanted != current { // twice in a row
			runtime.GOMAXPROCS(wanted)
			current = wanted
		}
		before = wanted
	}
}

// childrenLoad returns how many cores the child processes have used lately.
func (w *Worker) childrenLoad() (cores float64) {
	for _, t := range w.env.Own {
		cores += w.children[t.ID].Inspect().Load
	}
	return cores
}

// ownCPUTime returns the processor time of this process so far.
func ownCPUTime() time.Duration {
	var used syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &used) // it never fails for the own process
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}
