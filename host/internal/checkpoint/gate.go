package checkpoint

import (
	"sync"
	"sync/atomic"
)

// gateClosed is added to gate.inside while the gate is closed.
const gateClosed = -1 << 40

// gate lets any number of goroutines in, unless one goroutine has closed it. It does what a sync.RWMutex does, but waits on a sync.Cond: a
// virtual clock (testing/synctest) stands still while a goroutine waits for a mutex, and the goroutine that has closed the gate waits for timers.
type gate struct {
	inside  atomic.Int64 // number of goroutines between enter and leave, plus gateClosed
	mu      sync.Mutex   // is held to wait for a change of inside, and to tell of one
	changed *sync.Cond   // the gate was opened, or it is closed and empty
}

func newGate() *gate {
	g := &gate{}
	g.changed = sync.NewCond(&g.mu)
	return g
}

// TryEnter is enter, but returns false instead of waiting.
func (g *gate) tryEnter() bool {
	if g.inside.Add(1) > 0 {
		return true
	}
	g.leave()
	return false
}

// enter waits while the gate is closed. leave must follow.
func (g *gate) enter() {
	for !g.tryEnter() {
		g.mu.Lock()
		for g.inside.Load() < 0 {
			g.changed.Wait()
		}
		g.mu.Unlock()
	}
}

func (g *gate) leave() {
	if g.inside.Add(-1) == gateClosed {
		g.tell()
	}
}

// close closes the gate, which is open, and waits until all have left.
func (g *gate) close() {
	g.mu.Lock()
	defer g.mu.Unlock()
	for g.inside.Add(gateClosed); g.inside.Load() != gateClosed; {
		g.changed.Wait()
	}
}

// open opens the gate, which is closed.
func (g *gate) open() {
	g.inside.Add(-gateClosed)
	g.tell()
}

func (g *gate) tell() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.changed.Broadcast()
}
