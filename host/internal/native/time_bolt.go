package native

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/internal/notify"
	"github.com/gstorm/gstorm/host/internal/redelivery"
	"github.com/gstorm/gstorm/host/internal/report"
	"github.com/gstorm/gstorm/host/internal/task"
	"github.com/gstorm/gstorm/host/internal/tree"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/internal/value/packed"
	"github.com/gstorm/gstorm/internal/value/rowkind"
	"github.com/gstorm/gstorm/internal/value/trait"
)

// collectEvery is after how many new results the ended trees are collected.
const collectEvery = 1024

// timeBolt is the part of a bolt in Go that is given watermarks (gstorm.TimeBolt). Each tuple that the bolt emits outside of a
// tree begins one of its own, and is emitted again until it is handled: nobody else could do so, because the tuples that it derives from
// were acked. Only the Keeper uses reached and moved from another goroutine than the bolt's.
type timeBolt struct {
	*nativeBolt
	bolt        gstorm.TimeBolt
	lockstep    *lockstepBolt // nil: the task works by itself
	tracker     *tree.Tracker
	shared      *tree.Shared               // nil: each result has its own tree, and is kept until that ends
	opened      int64                      // the tracker's time of the first shared result since the last flush; 0: there is none
	reached     atomic.Int64               // the watermark
	moved       chan struct{}              // holds one element when reached has changed
	advanced    int64                      // what the bolt was told last
	again       *redelivery.Queue[*result] // failed, to be emitted again
	ends        []acker.Outcome[tree.Message]
	uncollected int             // new results since the last call of collect
	ctx         context.Context // of the task, for calls that a checkpoint makes
	closing     bool            // the run ends, and only results are left
}

// result is a tuple that the bolt has emitted outside of a tree.
type result struct {
	stream   string
	task     int
	values   gstorm.Values
	at       int64  // its event time
	mark     int64  // its watermark; 0: none
	letter   string // ID of the dead letter that it replays; "": the bolt emitted it
	failures int    // in a row
	first    time.Time
	last     time.Time
	cause    stats.FailureCause // of the last one
	due      time.Time          // when it is emitted again after a failure
}

func newTimeBolt(b *nativeBolt, bolt gstorm.TimeBolt, t *tree.Tracker) *timeBolt {
	tb := &timeBolt{nativeBolt: b, bolt: bolt, tracker: t, moved: make(chan struct{}, 1), advanced: math.MinInt64, again: redelivery.NewQueue[*result]()}
	tb.reached.Store(math.MinInt64)
	b.keepLateTuples()
	t.Ceiling, t.Exact = math.MinInt64, true
	return tb
}

// tell is called by the Keeper, which holds its mutex. Time that other workers have agreed on can be ahead of the own clock.
func (b *timeBolt) tell(reached int64) {
	if reached <= b.reached.Load() {
		return
	}
	b.reached.Store(reached)
	notify.Send(b.moved)
}

// emitNew emits a result for the first time.
func (b *timeBolt) emitNew(r result) {
	if b.shared != nil {
		b.emitShared(&r)
	} else {
		b.emit(new(r))
	}
	b.emitted()
}

// emitted counts a new result. One call of the bolt can emit millions, so acked ones are released in between. It does nothing for nil.
func (b *timeBolt) emitted() {
	if b == nil {
		return
	}
	if b.uncollected++; b.uncollected >= collectEvery {
		b.collect()
		b.tracker.Signal() // for settle
	}
}

// emitShared emits a result that can't fail.
func (b *timeBolt) emitShared(r *result) {
	targets, err := b.sink.route(r.stream, r.task, r.values)
	if err != nil {
		b.sink.refuse(err)
		return
	}
	if b.opened == 0 {
		b.opened = b.tracker.Now()
	}
	if b.Out.Lineages = b.Out.Lineages[:0]; len(targets) > 0 {
		b.Out.Lineages = b.shared.Open(b.opened, &tree.Message{}, r.at, r.mark, len(targets), b.Out.Lineages)
	}
	b.Out.Send(&b.sink.tuple, targets, b.Out.Lineages)
}

// closeShared lets the tree of the last results end. It does nothing for nil.
func (b *timeBolt) closeShared() {
	if b != nil {
		b.sendRows()
		b.shared.Close()
		b.opened = 0
	}
}

// emit emits a result.
func (b *timeBolt) emit(r *result) {
	owner := tree.Message{Value: r, Again: r.failures > 0}
	if r.letter != "" {
		owner.Kept = &tree.Kept{Letter: r.letter}
	}
	targets, err := b.sink.route(r.stream, r.task, r.values)
	switch {
	case err != nil && r.letter != "":
		b.tracker.Refuse(owner, b.Cause(err.Error()))
		return
	case err != nil:
		b.sink.refuse(err)
		return
	}
	lineages := b.Out.Lineages[:0]
	if len(targets) > 0 || r.letter != "" { // a dead letter that nobody subscribes to any more is acked
		lineages = b.tracker.OpenMarked(b.tracker.Now(), owner, r.at, r.mark, len(targets), lineages)
		b.Out.Lineages = lineages
	}
	b.Out.Send(&b.sink.tuple, targets, lineages)
}

// collect handles the ends of the results' trees.
func (b *timeBolt) collect() {
	b.uncollected = 0
	b.closeShared()
	b.ends = b.tracker.Outcomes(b.ends[:0])
	now := time.Now()
	var failed []*result
	for i := range b.ends {
		switch o := &b.ends[i]; {
		case o.Owner.Replay():
			b.Letters.Replayed(o, now)
		case o.Kind == acker.Acked || b.Env.Drain.State().Carried():
		case o.Owner.Silent(): // its consumer was aborted
			b.AbortResults(1+int(o.More), task.AbortedResults)
		default:
			r := o.Owner.Value.(*result)
			if r.failures == 0 {
				r.first = now
			}
			r.failures++
			r.due = now.Add(redelivery.Delay(r.failures))
			r.last, r.cause = now, report.CauseOf(o.Kind, o.Cause)
			failed = append(failed, r)
		}
	}
	clear(b.ends) // do not keep the values alive
	b.retry(failed)
}

// settle is collect, and then emits dead letters and the failed results that are due.
func (b *timeBolt) settle(ctx context.Context) {
	b.collect()
	b.replay(ctx)
	for _, r := range b.again.Take(false) {
		b.emit(r)
	}
}

// retry schedules failed results to be emitted again. Those that have failed too often become dead letters (gstorm.retry.max). If
// there is no place for them they are scheduled too, or are given up when the run ends.
func (b *timeBolt) retry(failed []*result) {
	var givenUp []*result
	for _, r := range failed {
		if redelivery.Exhausted(r.failures, b.Letters.Max, b.closing) {
			givenUp = append(givenUp, r)
		} else {
			b.again.Add(r, r.due)
		}
	}
	left := b.storeLetters(givenUp)
	if b.closing {
		b.GiveUpResults(len(left), fmt.Sprintf("emitted results that failed %d times", min(cmp.Or(b.Letters.Max, redelivery.FinalAttempts), redelivery.FinalAttempts)))
		return
	}
	for _, r := range left {
		b.again.Add(r, r.due)
	}
}

// StoreLetters makes dead letters of results. It returns those for which there is no place.
func (b *timeBolt) storeLetters(results []*result) (left []*result) {
	if b.Letters.Max == 0 || len(results) == 0 {
		return results
	}
	var letters []*deadletters.Letter
	var stored []*result
	for _, r := range results {
		letter, err := b.letter(r)
		if err != nil {
			b.Letters.LogProblem("a result has failed, and can't become a dead letter, because its values can't be encoded", slog.Any("error", err))
			left = append(left, r)
			continue
		}
		letters, stored = append(letters, letter), append(stored, r)
	}
	n := b.Letters.Put(letters, "the result is emitted again instead")
	b.tracker.Forget(n)
	return append(left, stored[n:]...)
}

// letter returns the dead letter of a result.
func (b *timeBolt) letter(r *result) (*deadletters.Letter, error) {
	stream := cmp.Or(r.stream, gstorm.DefaultStream)
	letter, err := b.Letters.Letter(stream, b.Component.Outputs[stream].Fields, &gstorm.Tuple{Values: r.values}, r.at, r.cause)
	if err != nil {
		return nil, err
	}
	letter.Direct, letter.Failures, letter.First, letter.Last = r.task, uint64(r.failures), r.first, r.last
	return letter, nil
}

// replay emits the dead letters that are to be replayed.
func (b *timeBolt) replay(ctx context.Context) {
	for (b.lockstep == nil || b.lockstep.taking) && b.Env.Checkpoints.Started() && !b.behind() && b.Letters.Waiting() {
		l, ok := b.Letters.Next()
		if !ok {
			return
		}
		if t := b.Letters.InputOf(&l); t != nil {
			if !b.closing { // otherwise the bolt is closed, and the letter waits for the next run
				b.replayInput(ctx, &l, t)
			}
			continue
		}
		r := &result{stream: l.Stream, task: l.Direct, at: l.Time, letter: l.ID}
		var err error
		r.values, err = packed.Values(l.Packed)
		if err != nil {
			b.tracker.Refuse(tree.Message{Value: r, Kept: &tree.Kept{Letter: l.ID}}, b.Cause(err.Error()))
			continue
		}
		b.emit(r)
	}
}

// waiting reports whether there are results that were not handled, or failed, or a watermark that the running bolt has not
// been told. The task is stopped.
func (b *timeBolt) waiting() bool {
	return b.again.Len()+b.tracker.Unsettled() > 0 || b.reached.Load() > b.advanced && !b.Over()
}

// catchUp gives a stopped bolt its watermark, because all its tasks must have the same one in a checkpoint. It is task.Task.Settle.
func (b *timeBolt) catchUp() (obstacle string) {
	if b.Status() == task.Running {
		b.advance(b.ctx, b.reached.Load())
		b.flush()
		b.inspect()
	}
	if b.collect(); b.again.Len() > 0 {
		return fmt.Sprintf("%d of its results have failed", b.again.Len())
	}
	return ""
}

// awaitResults waits at the end until all results are handled, up to the limit, and counts those that are not as lost.
func (b *timeBolt) awaitResults(ctx context.Context) {
	limit := b.EndLimit()
	defer limit.Stop()
	b.tracker.BeginWait()
	defer b.tracker.EndWait()
	b.closing = true
	b.retry(b.again.Take(true))
	for {
		b.settle(ctx)
		b.flush()
		open := b.tracker.Unsettled() + b.again.Len()
		if open == 0 {
			return
		}
		select {
		case <-b.tracker.Wake:
		case <-b.again.Ready():
		case <-limit.Expired:
			b.AbortResults(open, fmt.Sprintf("emitted results that were not handled within %s", b.Env.Drain.State().EndLimit()))
			return
		case <-ctx.Done():
			b.abort(ctx)
			return
		}
	}
}

// abort counts the results that are lost because the run was aborted at the drain limit, including those of open windows.
func (b *timeBolt) abort(ctx context.Context) {
	if b == nil || !b.Env.Drain.State().LosesResults() {
		return
	}
	b.advanceToEnd(ctx)
	b.collect()
	b.AbortResults(b.tracker.Unsettled()+b.again.Len(), task.AbortedResults)
}

// warnOfPartialWindows warns if a restart would overwrite the rows of a table, because no checkpoint has the input so far.
func warnOfPartialWindows(t *task.Task) {
	readsOnce := func(c plan.Component) bool {
		startsOver := c.Has(trait.Files) || c.Has(trait.Loads) && !c.Has(trait.Grouped)
		return c.HasEventTime() && c.Implementation.Type == gstorm.BuiltinImplementation && !startsOver
	}
	writesTable := t.Component.Revision() != rowkind.Never || t.Component.IsGuarded()
	if t.Env.Checkpoints == nil && writesTable && slices.ContainsFunc(t.Env.Plan.Components, readsOnce) {
		t.WarnOnce(t.Component.ID+" partial", 0, "the run has no checkpoints, so after a restart the rest of an open window replaces its row in the table: run it with --state")
	}
}
