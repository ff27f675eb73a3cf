package native

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/internal/rounds"
	"github.com/gstorm/gstorm/host/internal/task"
	"github.com/gstorm/gstorm/host/progress"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/gosdk/guard"
	"github.com/gstorm/gstorm/internal/sql/lockstep"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// lockstepBolt is the task of a lockstep.Bolt. Tuples stay in its queue until a round has begun, so checkpoints carry them as usual.
type lockstepBolt struct {
	*timeBolt
	member  lockstep.Bolt
	batches []*transfer.Batch // of the current round
	tuples  []lockstep.Tuple
	carried int // tuples of the last checkpoint that are still in the queue

	ticked bool // a tick waits for a round
	owes   bool // the task has to begin a vote, although it has no work
	paused bool // another task has declined the last vote, and begins the next one
	alone  bool // another task has ended
	done   bool // all tasks were told to end, and have done their work
	taking bool // dead letters may be replayed now
}

// inLockstep returns the function that runs a task.
func inLockstep(t *timeBolt, member lockstep.Bolt) (func(context.Context) error, error) {
	if t.Env.Checkpoints == nil && slices.ContainsFunc(t.Component.TaskIDs, func(id int) bool { return !t.Env.Has(id) }) { // a worker would restart alone
		return nil, fmt.Errorf("bolt %q: the tasks of a query need checkpoints to run in several workers: upgrade the topology", t.Component.ID)
	}
	b := &lockstepBolt{timeBolt: t, member: member}
	t.lockstep, t.CloseSome = b, nil
	member.Join(&lockstep.Peers{
		Index: t.Index, Count: len(t.Component.TaskIDs), Ordered: t.Env.Plan.NeedsOrder(t.Component),
		Exchange: b.exchange, Emit: b.emitPacked, Sample: t.SampleOwnKeys(),
	})
	return b.run, nil
}

func (b *lockstepBolt) run(ctx context.Context) error { return b.live(ctx, b.serve) }

// serve is nativeBolt.serve.
func (b *lockstepBolt) serve(ctx context.Context) error {
	defer func() { b.Drop(b.RedeliveryLineages(), task.AbortedInput) }()
	ticks, stopTicks := b.Ticks()
	defer stopTicks()
	b.ticks = ticks
	b.tracker.BeginWait()
	defer b.tracker.EndWait()
	if b.HasCarried() {
		b.carried = b.Queue.Len()
	}
	b.owes = b.Mailbox.Return()
	for end := b.End; ; {
		if err := b.work(ctx); err != nil {
			return b.cut(ctx, err)
		}
		if end == nil && (b.done || b.alone || b.leaves()) {
			break
		}
		if !b.await(ctx, &end) {
			return b.cut(ctx, ctx.Err())
		}
	}
	b.Mailbox.Leave(rounds.HasEnded)
	if !b.done && !b.Env.Drain.State().Resumes() && !b.leaves() {
		b.Lose(1, "ended without the other tasks of its query, so its last results may be missing")
	}
	return b.finish(ctx)
}

// await waits until there may be work, and sets end to nil when that is closed. It returns false if ctx ends.
func (b *lockstepBolt) await(ctx context.Context, end *chan struct{}) bool {
	for {
		select {
		case <-ctx.Done():
			return false
		case <-b.Probes:
			continue
		case <-*end:
			b.Enter(task.Draining)
			*end, b.owes = nil, true
		case <-b.ticks:
			b.ticked = true
		case <-b.inspection.due:
		case <-b.Mailbox.Wake:
		case <-b.Queue.Ready():
		case <-b.Redeliveries.Ready():
		case <-b.Wake:
		case <-b.moved:
		case <-b.tracker.Wake:
		case <-b.again.Ready():
		}
		return true
	}
}

// cut returns the error with which the task ends early.
func (b *lockstepBolt) cut(ctx context.Context, err error) error {
	if ctx.Err() == nil {
		return &task.FailedError{Component: b.Component.ID, Task: b.ID, Cause: fmt.Errorf("component %q task %d: %w", b.Component.ID, b.ID, err)}
	}
	if b.Env.Drain.State().LosesResults() {
		b.AbortResults(max(b.tracker.Unsettled(), 1), task.AbortedResults)
	}
	return ctx.Err()
}

// leaves reports whether the task ends without the others, whose workers begin again with the last checkpoint.
func (b *lockstepBolt) leaves() bool {
	return b.Env.Drain.State().Carried() || b.Ending() && b.Env.Drain.State().Leaving() && (b.Queue.Len() == 0 || b.Env.Drain.State().Overdue())
}

// work takes part in rounds while any task asks for one. After an error the task stays in its gate, because no checkpoint may have half a round.
func (b *lockstepBolt) work(ctx context.Context) error {
	for voted := true; voted && !b.done && !b.leaves(); {
		b.enterGate()
		b.settle(ctx)
		own, wants := b.vote()
		voted = wants || b.Mailbox.Called()
		if voted {
			if err := guard.Call(func() error { return b.round(ctx, own) }); err != nil {
				return err
			}
		}
		b.flush()
		b.inspect()
		b.Gate.Leave()
	}
	return nil
}

// enterGate is task.Task.EnterGate. The task is away while it waits.
func (b *lockstepBolt) enterGate() {
	if !b.Out.Owes() && b.Gate.TryEnter() {
		return
	}
	b.Mailbox.Leave(rounds.Declines)
	b.EnterGate()
	b.owes = b.Mailbox.Return() || b.owes
}

// vote returns the task's vote, and whether it has a reason to begin one.
func (b *lockstepBolt) vote() (v rounds.Vote, wants bool) {
	ending, checkpoints := b.Ending(), b.Env.Checkpoints
	if !b.MayWork(ending) {
		return rounds.Vote{Flags: rounds.Declines}, false
	}
	select {
	case <-b.ticks:
		b.ticked = true
	default:
	}
	set := func(flag rounds.Flags, holds bool) {
		if holds {
			v.Flags |= flag
		}
	}
	replays := b.Letters.HasNext() && (checkpoints == nil || !b.Env.Drain.State().Requested())
	set(rounds.HasTuples, b.Queue.Len() > 0 || b.Redeliveries.Due() || ending && b.Redeliveries.Len() > 0 || replays)
	set(rounds.HasCarried, b.carried > 0 && b.Queue.Len() > 0)
	set(rounds.IsBehind, b.behind())
	set(rounds.HasTick, b.ticked && b.Index == 0 && !ending && (checkpoints == nil || !checkpoints.NeedsBolts())) // then workers seal at different moments
	set(rounds.Continues, !ending)
	set(rounds.Resumes, b.Env.Drain.State().Resumes())
	v.Watermark = b.reached.Load()
	later := v.Has(rounds.Resumes) || checkpoints.IsEnding() && !ending
	hasWork := v.Has(rounds.HasTuples|rounds.HasTick) || v.Watermark > b.advanced || v.Has(rounds.IsBehind) && !later
	return v, !b.alone && (b.owes || hasWork && !b.paused)
}

// round votes, and does what all tasks do then.
func (b *lockstepBolt) round(ctx context.Context, own rounds.Vote) error {
	all, err := b.Mailbox.Vote(ctx, own)
	b.owes, b.paused, b.alone = own.Has(rounds.Declines), all.Has(rounds.Declines), b.alone || all.Has(rounds.HasEnded)
	if err != nil || b.paused || b.alone {
		return err
	}
	b.Busy.Start()
	defer b.Busy.Stop()
	last := !all.Has(rounds.Continues | rounds.HasTuples)
	if last && all.Has(rounds.Resumes) {
		b.done = true
		return nil
	}
	if all.Has(rounds.HasTuples) && !all.Has(rounds.IsBehind) {
		b.apply(ctx, own.Has(rounds.HasTuples) && own.Has(rounds.HasCarried) == all.Has(rounds.HasCarried), all.Takers)
	}
	if last {
		all.Watermark = progress.End
	}
	if err := b.passTime(ctx, all); err != nil {
		return err
	}
	b.done = last && !b.behind()
	b.owes = !all.Has(rounds.Continues)
	return ctx.Err()
}

// passTime delivers the watermark or the tick of a round.
func (b *lockstepBolt) passTime(ctx context.Context, all rounds.Vote) error {
	b.sink.beginOther()
	b.ticked = b.ticked && !all.Has(rounds.HasTick)
	if all.Watermark <= b.advanced && !all.Has(rounds.IsBehind) {
		if ticker, ticks := b.member.(gstorm.Ticker); ticks && all.Has(rounds.HasTick) {
			return ticker.Tick(ctx, b.collector)
		}
		return nil
	}
	b.advanced = max(b.advanced, all.Watermark)
	b.tracker.Ceiling = b.advanced
	err := b.timeBolt.bolt.Advance(ctx, time.UnixMilli(b.advanced), b.collector)
	b.afterAdvance()
	return err
}

// apply hands over the tuples of a round, and answers them.
func (b *lockstepBolt) apply(ctx context.Context, takes bool, takers int) {
	if takes {
		b.take(ctx)
	}
	b.sink.beginOther()
	start := b.Env.Clock()
	b.member.Apply(b.tuples, takers, b.collector)
	b.before = (b.Env.Clock() - start) / time.Duration(max(len(b.tuples), 1))
	if b.Env.Plan.Rebuild != nil { // it takes an ack to mean that the results have their trees
		b.closeShared()
		b.exchange(make([][]byte, len(b.Component.TaskIDs)))
	}
	for _, batch := range b.batches {
		b.handle(ctx, batch)
		if !b.retains {
			batch.Recycle()
		}
		b.cursor.Release()
	}
	b.flush()
	clear(b.tuples)
	b.batches, b.tuples = b.batches[:0], b.tuples[:0]
}

func (b *lockstepBolt) take(ctx context.Context) {
	b.taking = true
	b.replay(ctx)
	b.taking = false
	for len(b.tuples) < rounds.MostTuples {
		batch := b.TakeBatch(b.Ending())
		if batch == nil {
			return
		}
		b.carried -= min(b.carried, batch.Len())
		b.add(batch)
	}
}

// add adds a batch to the round.
func (b *lockstepBolt) add(batch *transfer.Batch) {
	b.batches = append(b.batches, batch)
	now := b.Env.Manual.Now().UnixMilli()
	for part := range batch.Parts() {
		_, lineage, tuples := batch.Part(part)
		stamp, stamps, first := lineage.Stamp(), batch.Stamps(part), len(b.tuples)
		b.tuples = slices.Grow(b.tuples, tuples)[:first+tuples]
		for i := range tuples {
			t := &b.tuples[first+i]
			batch.Tuple(part, i, &t.Tuple)
			if stamps != nil {
				stamp = stamps[i]
			}
			t.Stamp = lockstep.Stamp{Time: stamp.Time, Watermark: stamp.Watermark}
			if stamp.Time == 0 || acker.IsCall(stamp.Time) {
				t.Stamp.Time = now
			}
		}
	}
}

// exchange is lockstep.Peers.Exchange. The task does not count as busy while it waits.
func (b *lockstepBolt) exchange(to [][]byte) [][]byte {
	b.Busy.Stop()
	defer b.Busy.Start()
	from, err := b.Mailbox.Exchange(b.ctx, to)
	if err != nil {
		panic(err)
	}
	if b.advanced == progress.End && b.tracker.Advanced() < progress.End {
		b.SlowCalls.Add(1) // it is progress, although another task emits the results
	}
	return from
}

// emitPacked is lockstep.Peers.Emit.
func (b *lockstepBolt) emitPacked(row []byte, stamp lockstep.Stamp) {
	if stamp.Watermark == lockstep.Advancing {
		stamp.Watermark = b.sink.watermarkOf(stamp.Time)
	}
	if b.results != nil {
		b.results.AddRow(row)
		b.addedRow(acker.Stamp{Time: stamp.Time, Watermark: stamp.Watermark})
		return
	}
	values, err := packed.Values(slices.Clone(row))
	if err != nil {
		panic(err)
	}
	b.emitNew(result{stream: gstorm.DefaultStream, values: values, at: stamp.Time, mark: stamp.Watermark})
}
