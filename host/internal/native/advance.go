package native

import (
	"context"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/progress"
	"github.com/gstorm/gstorm/internal/gosdk/guard"
)

// advance delivers a watermark, if it is a later one. The bolt may be behind afterwards. Tasks in lockstep only get one in their rounds.
func (b *timeBolt) advance(ctx context.Context, to int64) {
	if to > b.advanced && b.lockstep == nil {
		b.advanced = to
		if _, unordered := b.bolt.(interface{ EmitsOutOfOrder() }); !unordered {
			b.tracker.Ceiling = to // each result moves the watermark downstream, so a long advance does not pile up there
		}
		b.callAdvance(ctx)
	}
}

// callAdvance gives the bolt the last watermark. Bolts downstream get it when this one is not behind.
func (b *timeBolt) callAdvance(ctx context.Context) {
	b.Busy.Start()
	defer b.Busy.Stop()
	b.sink.beginOther()
	if err := guard.Call(func() error { return b.bolt.Advance(ctx, time.UnixMilli(b.advanced), b.collector) }); err != nil {
		b.Failed(err, "advance: ")
	}
	b.afterAdvance()
}

func (b *timeBolt) afterAdvance() {
	b.sink.gathered.Settle()
	b.closeShared()
	if b.noteDeferred(); b.behind() {
		b.SlowCalls.Add(1) // it is progress, even without results
		b.WakeUp()
		return
	}
	b.tracker.Reach(b.advanced)
}

// behind is spill.Advancer.Behind.
func (b *nativeBolt) behind() bool { return b.portions != nil && b.portions.Behind() }

// nextPortion has a spill.Advancer continue.
func (b *nativeBolt) nextPortion(ctx context.Context) {
	if b.time != nil {
		b.time.callAdvance(ctx)
	} else if ticker, ok := b.bolt.(gstorm.Ticker); ok {
		b.callOther("tick: ", func() error { return ticker.Tick(ctx, b.collector) })
	}
}

// beginEnd has a bolt begin to emit all that it holds, if it is given watermarks or is a spill.Advancer.
func (b *nativeBolt) beginEnd(ctx context.Context) {
	if b.time != nil {
		b.time.advance(ctx, progress.End)
	} else if b.portions != nil {
		b.nextPortion(ctx)
	}
}

// finishAdvance has a bolt that is behind continue, under backpressure and with checkpoints in between. It returns false if the bolt is still behind.
func (b *nativeBolt) finishAdvance(ctx context.Context) bool {
	for b.behind() {
		later := b.Env.Drain.State().Resumes() || b.Env.Checkpoints.IsEnding() && !b.Ending() // by the next run, or by closeSome
		if later && b.Queue.Len()+b.Redeliveries.Len() == 0 || ctx.Err() != nil || !b.MayWork(b.Ending()) {
			return false
		}
		b.nextPortion(ctx)
		if b.time != nil && !b.behind() {
			b.time.tracker.Signal() // dead letters may wait
		}
		b.flush()
		b.Gate.Leave()
		b.EnterGate()
	}
	return true
}

// portionsAtOnce is how many portions closeSome closes. The checkpoint that follows has all their results.
const portionsAtOnce = 16

// closeSome advances towards the end of time.
func (b *nativeBolt) closeSome(ctx context.Context) {
	b.beginEnd(ctx)
	for i := 0; i < portionsAtOnce && b.behind() && b.MayWork(true); i++ {
		b.nextPortion(ctx)
	}
}

// advanceToEnd closes all windows, without a pause.
func (b *nativeBolt) advanceToEnd(ctx context.Context) {
	b.beginEnd(ctx)
	for b.behind() && (b.time == nil || b.time.lockstep == nil) && b.Env.Spiller.Err() == nil {
		b.nextPortion(ctx)
	}
}

// noteDeferred sets task.Task.Defers.
func (b *nativeBolt) noteDeferred() {
	if query, is := b.bolt.(interface{ Defers() bool }); is {
		b.Defers.Store(query.Defers())
	}
}

// emitEarly has a window emit the early results that wait for its next tick.
func (b *nativeBolt) emitEarly() {
	if window, is := b.bolt.(interface{ EmitEarly(*gstorm.Collector) error }); is && !b.behind() {
		b.sink.beginOther()
		if err := window.EmitEarly(b.collector); err != nil {
			b.Failed(err, "early results: ")
		}
	}
}
