package child

import (
	"os"
	"sync/atomic"
	"time"
)

// Hold limits from outside how long a host and its children may run. The limit is the time that was last given to Until, and has
// to be extended before it passes. Otherwise the guard kills the children and the host, even if the host was stopped or gets no
// processor time. It needs a guard and belongs to one Launcher. There is no limit before the first call of Until, nor after
// Launcher.Close.
type Hold struct {
	// LastWords receives a line when the guard kills the host, which cannot log it itself; nil: nothing is written.
	LastWords *os.File

	until atomic.Int64 // 0: not set
	guard atomic.Pointer[guard]
}

// Until sets the limit, in the time of internal/sys/clock. It may be called at any time from any goroutine.
func (h *Hold) Until(t time.Duration) {
	h.until.Store(int64(t))
	if g := h.guard.Load(); g != nil {
		g.hold()
	}
}
