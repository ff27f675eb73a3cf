package task

import "sync/atomic"

// Flushing has a bolt that gathers tuples handle them, because a checkpoint has had to carry them, or waits for them.
type Flushing struct {
	Possible atomic.Bool // the component can do that
	wanted   atomic.Bool

	// Only the coordinator uses these.
	newest uint64 // InFlight.Newest at the last look
	told   uint64 // and when the bolt was told last
}

// Take reports whether the bolt is to be told now.
func (f *Flushing) Take() bool { return f.wanted.Load() && f.wanted.Swap(false) && f.Possible.Load() }

// askToFlush is called at each look of a checkpoint that waits. The bolt is told when nothing has come to it since the last look, so that it handles
// much at once, and again when more has come.
func (t *Task) askToFlush() {
	f := &t.Flushing
	if t.Queue == nil || !f.Possible.Load() || t.Queue.Len() > 0 {
		return
	}
	newest := t.InFlight.Newest()
	if newest != 0 && newest == f.newest && newest != f.told {
		f.told = newest
		t.flush()
	}
	f.newest = newest
}

func (t *Task) flush() {
	t.Flushing.wanted.Store(true)
	t.WakeUp()
}
