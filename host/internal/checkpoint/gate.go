package checkpoint

import (
	"sync"
	"sync/atomic"

	"github.com/gstorm/gstorm/host/internal/notify"
	"github.com/gstorm/gstorm/host/internal/report"
)

// gateClosed is added to Gate.inside while the gate is closed.
const gateClosed = -1 << 40

// Gate keeps checkpoints from seeing half of a change. The goroutines of a task are inside its gate while they move tuples, apply their
// effects, or begin trees; a checkpoint closes all gates, and waits until they are empty. Nobody may wait inside for a component that is
// a process, and a sender that waits there for room has to stop when Closed returns true.
//
// It does what a sync.RWMutex does, but waits on a sync.Cond: a virtual clock (testing/synctest) stands still while a goroutine waits for
// a mutex. A nil gate is always open.
type Gate struct {
	// Slow is set when a checkpoint has waited long for the gate to become empty. The task may clear it.
	Slow atomic.Bool

	task   *report.Reporter
	spout  bool
	inside atomic.Int64  // number of goroutines between Enter and Leave, plus gateClosed
	left   chan struct{} // holds one element when the closed gate may have become empty
	mu     sync.Mutex    // is held to wait for the gate to open, and to tell of that
	opened *sync.Cond
}

func newGate(task *report.Reporter, spout bool) *Gate {
	g := &Gate{task: task, spout: spout, left: make(chan struct{}, 1)}
	g.opened = sync.NewCond(&g.mu)
	return g
}

// TryEnter is Enter, but returns false instead of waiting.
func (g *Gate) TryEnter() bool {
	if g == nil || g.inside.Add(1) > 0 {
		return true
	}
	g.Leave()
	return false
}

// Enter waits while the gate is closed. Leave must follow before the same goroutine enters again.
func (g *Gate) Enter() {
	for !g.TryEnter() {
		g.mu.Lock()
		for g.Closed() {
			g.opened.Wait()
		}
		g.mu.Unlock()
	}
}

// Leave ends what Enter or TryEnter has begun.
func (g *Gate) Leave() {
	if g != nil && g.inside.Add(-1) == gateClosed {
		notify.Send(g.left)
	}
}

// Closed reports whether a checkpoint has the gate, or waits for it.
func (g *Gate) Closed() bool { return g != nil && g.inside.Load() < 0 }

// Idle reports whether the gate is open, and nobody is inside.
func (g *Gate) Idle() bool { return g == nil || g.inside.Load() == 0 }

// close closes the gate, if it is open. Those who are inside stay there.
func (g *Gate) close() {
	if !g.Closed() {
		g.inside.Add(gateClosed)
	}
}

// closeIfEmpty closes the gate if nobody is inside, and reports whether it is closed and empty.
func (g *Gate) closeIfEmpty() bool { return g.inside.CompareAndSwap(0, gateClosed) || g.empty() }

// empty reports whether the gate is closed, and nobody is inside.
func (g *Gate) empty() bool { return g.inside.Load() == gateClosed }

// open opens the gate, if it is closed.
func (g *Gate) open() {
	if g.Closed() {
		g.inside.Add(-gateClosed)
		g.mu.Lock()
		defer g.mu.Unlock()
		g.opened.Broadcast()
	}
}
