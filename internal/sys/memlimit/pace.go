package memlimit

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"time"
)

const (
	// The values of GOGC: Go's own, the highest of Pace, and that of CollectEarly.
	usualPercent, mostPercent, earlyPercent = 100, 300, 30
	// collectorCores is how much of a core the garbage collector may use before the heap gets more room.
	collectorCores = 0.05
	// mostExtra is the most bytes by which Pace lets the heap grow further.
	mostExtra = 512 << 20
)

// pacer has the state of the collector's settings, which belong to the process.
var pacer struct {
	sync.Mutex
	begun, fixed bool
	percent      int
	extra        float64   // bytes
	at           time.Time // of the last collection
	spent        float64   // CPU seconds of all collections until then
}

// Pace trades memory for CPU time while the garbage collector is busy: the heap may then grow to four times its live size instead of twice that,
// but by at most extra bytes or 512 MB more. It does nothing if GOGC is set, or after CollectEarly.
func Pace(extra int64) {
	pacer.Lock()
	defer pacer.Unlock()
	if pacer.extra = float64(min(mostExtra, extra)); pacer.begun || os.Getenv("GOGC") != "" {
		return
	}
	pacer.begun, pacer.percent, pacer.at = true, usualPercent, time.Now()
	afterCollection()
}

// CollectEarly has the heap grow to 1.3 times its live size instead of twice that. It does nothing if GOGC is set.
func CollectEarly() {
	pacer.Lock()
	defer pacer.Unlock()
	if pacer.fixed = true; os.Getenv("GOGC") == "" {
		debug.SetGCPercent(earlyPercent)
	}
}

// afterCollection has the runtime call adjust after the next collection. An object without a pointer could share its block with a live one.
func afterCollection() { runtime.AddCleanup(new(*int), func(struct{}) { adjust() }, struct{}{}) }

func adjust() {
	pacer.Lock()
	defer pacer.Unlock()
	if pacer.fixed {
		return
	}
	samples := []metrics.Sample{{Name: "/cpu/classes/gc/total:cpu-seconds"}, {Name: "/gc/heap/live:bytes"}}
	metrics.Read(samples)
	now, spent, live := time.Now(), samples[0].Value.Float64(), float64(samples[1].Value.Uint64())
	cores := (spent - pacer.spent) / max(now.Sub(pacer.at).Seconds(), 1e-3)
	if next := nextPercent(pacer.percent, cores, live, pacer.extra); next != pacer.percent {
		pacer.percent = next
		debug.SetGCPercent(next)
	}
	pacer.at, pacer.spent = now, spent
	afterCollection()
}

// nextPercent returns the GOGC at which a collector that has used so many cores would use collectorCores, within the limits.
func nextPercent(percent int, cores, live, extra float64) int {
	wanted := min(float64(percent)*cores/collectorCores, mostPercent, usualPercent+100*extra/max(live, 1))
	return max(int(wanted), usualPercent)
}
