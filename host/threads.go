package host

import (
	"context"
	"math"
	"os"
	"runtime"
	"syscall"
	"time"
)

const (
	// busyShare is the share of a core from which on children get the whole core. It is less than a half, because they use less while
	// the threads of this process take their core.
	busyShare = 0.4
	// classicShare is the load below which a child with the classic protocol does not count. It then mostly takes turns with this process,
	// because it waits for task IDs, and gets them later if there is only one thread.
	classicShare = 0.8
	// spareShare is how much more than its cores this process may have used. It needs that much less with fewer threads.
	spareShare = 0.25
)

// coreLoad measures how many cores a process uses.
type coreLoad struct {
	used time.Duration
	at   time.Time
}

// cores returns how many cores the process has used since the last call; 0 at the first one. used is its processor time so far.
func (l *coreLoad) cores(used time.Duration, at time.Time) float64 {
	more, passed, first := used-l.used, at.Sub(l.at), l.at.IsZero()
	l.used, l.at = used, at
	if first || passed <= 0 {
		return 0
	}
	return float64(more) / float64(passed)
}

// threads returns how many threads this process should use for Go code, from the cores that its children and it itself use. It leaves the children
// their cores unless it needs these itself. With more threads, the kernel moves busy children from their core, which costs a topology up to a
// quarter of its speed.
func threads(cores int, children, own float64) int {
	left := cores - int(children+1-busyShare)
	return min(cores, max(1, left, int(math.Ceil(own-spareShare))))
}

// adaptThreads adapts the number of threads to the load of the children until ctx ends.
func (w *Worker) adaptThreads(ctx context.Context) {
	if os.Getenv("GOMAXPROCS") != "" {
		return // the user has decided
	}
	cores := runtime.GOMAXPROCS(0)
	defer runtime.SetDefaultGOMAXPROCS()
	look := time.NewTicker(watchEvery)
	defer look.Stop()
	var own coreLoad
	current, before := cores, cores
	for {
		select {
		case <-ctx.Done():
			return
		case <-look.C:
		}
		wanted := threads(cores, w.childrenLoad(), own.cores(ownCPUTime(), time.Now()))
		if wanted == before && wanted != current { // twice in a row
			runtime.GOMAXPROCS(wanted)
			current = wanted
		}
		before = wanted
	}
}

// childrenLoad returns how many cores the child processes have used lately.
func (w *Worker) childrenLoad() (cores float64) {
	for _, t := range w.own {
		s := t.session.Load()
		if s == nil {
			continue
		}
		if load := math.Float64frombits(s.load.Load()); s.p.Extension() != nil || load >= classicShare {
			cores += load
		}
	}
	return cores
}

// ownCPUTime returns the processor time of this process so far.
func ownCPUTime() time.Duration {
	var used syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &used) // it never fails for the own process
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}
