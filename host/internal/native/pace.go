package native

import (
	"context"
	"time"

	"github.com/gstorm/gstorm/host/transfer"
)

const (
	// slowCall is from which duration on a call is worth letting checkpoints in, which costs a flush of the calls before it.
	slowCall = 20 * time.Microsecond
	// quickCalls is after how many quick calls in a row a bolt counts as quick.
	quickCalls = 64
	// slowFor is how long a bolt counts as slow after a checkpoint has waited for one of its calls.
	slowFor = 10 * time.Minute
)

// pace decides whether checkpoints can be taken during the calls of a bolt in Go, or only between its batches. The zero value is that of
// a bolt which is not known to be quick.
type pace struct {
	quick int           // measured calls in a row that were quick, up to quickCalls
	last  bool          // the last measured call was slow; a single one may only have been preempted
	until time.Duration // by the worker's clock: before this the bolt is slow, whatever is measured
}

// slow reports whether the next call is to let checkpoints in.
func (p *pace) slow(now time.Duration) bool { return p.quick < quickCalls || now < p.until }

// measured records the duration of a call.
func (p *pace) measured(took time.Duration) {
	slow := took >= slowCall
	switch {
	case !slow:
		p.quick = min(p.quick+1, quickCalls)
	case p.last || p.quick < quickCalls:
		p.quick = 0
	}
	p.last = slow
}

// handleFull handles a batch of at least BatchSize tuples, and tells the producers whether the bolt is quick enough for larger ones.
// A slow bolt gets none, because acks and ticks wait for the end of a batch.
func (b *nativeBolt) handleFull(ctx context.Context, batch *transfer.Batch) {
	start := b.Env.Clock()
	b.handle(ctx, batch)
	b.Queue.SetQuick(b.Env.Clock()-start < quickTuple*time.Duration(batch.Len()))
}

// stepOut lets checkpoints in before a call about so many tuples of the cursor, which they then carry. The call has no effects before it
// returns or calls stepIn. A bolt that checkpoints have to call themselves only lets one in that is waiting.
func (b *nativeBolt) stepOut(tuples int) {
	b.flush()
	b.Memory.Tidy()
	b.InCall, b.outside = tuples, true
	b.Memory.InUse = b.interruptible
	b.Gate.Leave()
	if !b.interruptible {
		b.stepIn()
	}
}

// stepIn ends what stepOut has begun, unless it has ended. It does nothing for nil.
func (b *nativeBolt) stepIn() {
	if b != nil && b.outside {
		b.EnterGate()
		b.InCall, b.outside, b.Memory.InUse = 0, false, false
	}
}

// isSlow reports whether the next call is to let checkpoints in.
func (b *nativeBolt) isSlow(now time.Duration) bool {
	if b.Gate == nil || b.time != nil { // a checkpoint may have to give it a watermark, which it can't get within a batch
		return false
	}
	if b.Gate.Slow.Load() {
		b.Gate.Slow.Store(false)
		b.pace.until = now + slowFor
	}
	return b.pace.slow(now)
}
