package host

import "sync/atomic"

// flushing has a bolt that gathers tuples handle them, because a commit waits for them.
type flushing struct {
	possible atomic.Bool // the component can do that
	wanted   atomic.Bool

	// Only the committer uses these.
	newest uint64 // InFlight.Newest at the last look
	told   uint64 // and when the bolt was told last
}

// take reports whether the bolt is to be told now.
func (f *flushing) take() bool { return f.wanted.Load() && f.wanted.Swap(false) && f.possible.Load() }

// askToFlush is called at each look of a commit that waits. The bolt is told when nothing has come to it since the last look, so that it handles
// much at once, and again when more has come.
func (t *task) askToFlush() {
	f := &t.flushing
	if t.queue == nil || !f.possible.Load() || t.queue.Len() > 0 {
		return
	}
	newest := t.inFlight.Newest()
	if newest != 0 && newest == f.newest && newest != f.told {
		f.told = newest
		f.wanted.Store(true)
		t.wakeUp()
	}
	f.newest = newest
}
