package host

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"math"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/progress"
	"github.com/gstorm/gstorm/internal/gosdk/guard"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// collectEvery is after how many new results the ended trees are collected.
const collectEvery = 1024

// timeBolt is the part of a bolt in Go that is told how far time is (gstorm.TimeBolt). Each tuple that the bolt emits outside of a
// tree begins one of its own, and is emitted again until it is handled: nobody else could do so, because the tuples that it comes of
// were acked. Only the timekeeper uses reached and moved from another goroutine than the bolt's.
type timeBolt struct {
	*nativeBolt
	bolt        gstorm.TimeBolt
	tracker     *tracker
	reached     atomic.Int64         // the watermark
	moved       chan struct{}        // holds one element when reached has changed
	advanced    int64                // what the bolt was told last
	again       *delayQueue[*result] // failed, to be emitted again
	ends        []acker.Outcome[message]
	uncollected int  // new results since the last call of collect
	closing     bool // the run ends, and only results are left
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

func newTimeBolt(b *nativeBolt, bolt gstorm.TimeBolt, t *tracker) *timeBolt {
	tb := &timeBolt{nativeBolt: b, bolt: bolt, tracker: t, moved: make(chan struct{}, 1), advanced: math.MinInt64, again: newDelayQueue[*result]()}
	tb.reached.Store(math.MinInt64)
	t.ceiling, t.exact = math.MinInt64, true
	return tb
}

// tell is called by the timekeeper, which holds its mutex. Time that other workers have agreed on can be ahead of the own clock.
func (b *timeBolt) tell(reached int64) {
	if reached <= b.reached.Load() {
		return
	}
	b.reached.Store(reached)
	signal(b.moved)
}

// advance tells the bolt how far time is.
func (b *timeBolt) advance(ctx context.Context, to int64) {
	if to <= b.advanced {
		return
	}
	b.busy.Start()
	defer b.busy.Stop()
	b.sink.beginOther()
	b.advanced, b.tracker.ceiling = to, to
	if err := guard.Call(func() error { return b.bolt.Advance(ctx, time.UnixMilli(to), b.collector) }); err != nil {
		b.failed(err, "advance: ")
	}
	b.sink.gathered.Settle()
	b.tracker.reach(to)
}

// emitNew emits a result for the first time. One call of the bolt can emit millions, so acked ones are released in between.
func (b *timeBolt) emitNew(r *result) {
	b.emit(r)
	if b.uncollected++; b.uncollected >= collectEvery {
		b.collect()
		b.tracker.signal() // for settle
	}
}

// emit emits a result.
func (b *timeBolt) emit(r *result) {
	owner := message{value: r, again: r.failures > 0}
	if r.letter != "" {
		owner.kept = &keptTuple{letter: r.letter}
	}
	targets, err := b.sink.route(r.stream, r.task, r.values)
	switch {
	case err != nil && r.letter != "":
		b.tracker.refuse(owner, b.cause(err.Error()))
		return
	case err != nil:
		b.sink.refuse(err)
		return
	}
	lineages := b.out.Lineages[:0]
	if len(targets) > 0 || r.letter != "" { // a dead letter that nobody subscribes to any more is acked
		lineages = b.tracker.openMarked(b.tracker.now(), owner, r.at, r.mark, len(targets), lineages)
		b.out.Lineages = lineages
	}
	b.out.Send(&b.sink.tuple, targets, lineages)
}

// collect handles the ends of the results' trees.
func (b *timeBolt) collect() {
	b.uncollected = 0
	b.ends = b.tracker.outcomes(b.ends[:0])
	now := time.Now()
	var failed []*result
	for i := range b.ends {
		switch o := &b.ends[i]; {
		case o.Owner.replay():
			b.letters.replayed(o, now)
		case o.Kind != acker.Acked:
			r := o.Owner.value.(*result)
			if r.failures == 0 {
				r.first = now
			}
			r.failures++
			r.due = now.Add(retryPause(r.failures))
			r.last, r.cause = now, causeOf(o.Kind, o.Cause)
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
	for _, r := range b.again.take(false) {
		b.emit(r)
	}
}

// retry schedules failed results to be emitted again. Those that have failed too often become dead letters (gstorm.retry.max). If
// there is no place for them they are scheduled too, or are lost when the run ends.
func (b *timeBolt) retry(failed []*result) {
	var givenUp []*result
	for _, r := range failed {
		if exhausted(r.failures, b.letters.max, b.closing) {
			givenUp = append(givenUp, r)
		} else {
			b.again.add(r, r.due)
		}
	}
	left := b.storeLetters(givenUp)
	if b.closing {
		b.lose(uint64(len(left)), fmt.Sprintf("emitted results that failed %d times", min(cmp.Or(b.letters.max, lastFailures), lastFailures)))
		return
	}
	for _, r := range left {
		b.again.add(r, r.due)
	}
}

// storeLetters makes dead letters of results. It returns those for which there is no place.
func (b *timeBolt) storeLetters(results []*result) (left []*result) {
	if b.letters.max == 0 || len(results) == 0 {
		return results
	}
	var letters []*deadletters.Letter
	var stored []*result
	for _, r := range results {
		letter, err := b.letter(r)
		if err != nil {
			b.letters.logProblem("a result has failed, and can't become a dead letter, because its values can't be encoded", slog.Any("error", err))
			left = append(left, r)
			continue
		}
		letters, stored = append(letters, letter), append(stored, r)
	}
	n := b.letters.put(letters, "the result is emitted again instead")
	b.tracker.forget(n)
	return append(left, stored[n:]...)
}

// letter returns the dead letter of a result.
func (b *timeBolt) letter(r *result) (*deadletters.Letter, error) {
	stream := cmp.Or(r.stream, gstorm.DefaultStream)
	letter, err := b.letters.letter(stream, b.component.Outputs[stream].Fields, &gstorm.Tuple{Values: r.values}, r.at, r.cause)
	if err != nil {
		return nil, err
	}
	letter.Direct, letter.Failures, letter.First, letter.Last = r.task, uint64(r.failures), r.first, r.last
	return letter, nil
}

// replay emits the dead letters that are to be replayed.
func (b *timeBolt) replay(ctx context.Context) {
	for b.worker.commits.started() && b.letters.waiting() {
		l, ok := b.letters.next()
		if !ok {
			return
		}
		if t := b.letters.inputOf(&l); t != nil {
			if !b.closing { // otherwise the bolt is closed, and the letter waits for the next run
				b.replayInput(ctx, &l, t)
			}
			continue
		}
		r := &result{stream: l.Stream, task: l.Direct, at: l.Time, letter: l.ID}
		var err error
		if r.values, err = packed.Values(l.Packed); err != nil {
			b.tracker.refuse(message{value: r, kept: &keptTuple{letter: l.ID}}, b.cause(err.Error()))
			continue
		}
		b.emit(r)
	}
}

// waiting reports whether there are results that were not handled, or failed, or a watermark that the running bolt has not
// been told. The caller holds acting.
func (b *timeBolt) waiting() bool {
	return b.again.len()+b.tracker.unsettled() > 0 || b.reached.Load() > b.advanced && !b.over()
}

// awaitResults waits at the end until all results are handled, up to the limit, and counts those that are not as lost.
func (b *timeBolt) awaitResults(ctx context.Context) {
	limit := b.endLimit()
	defer limit.stop()
	b.tracker.beginWait()
	defer b.tracker.endWait()
	b.closing = true
	b.retry(b.again.take(true))
	for {
		b.settle(ctx)
		b.flush()
		open := b.tracker.unsettled() + b.again.len()
		if open == 0 {
			return
		}
		select {
		case <-b.tracker.wake:
		case <-b.again.ready():
		case <-limit.expired:
			b.abortResults(open, fmt.Sprintf("emitted results that were not handled within %s", b.worker.ends.leaveLimit()))
			return
		case <-ctx.Done():
			b.abort(ctx)
			return
		}
	}
}

// abort counts the results that are lost because the run was aborted at the drain limit, including those of open windows.
func (b *timeBolt) abort(ctx context.Context) {
	if b == nil || !b.worker.ends.overdue.Load() || b.worker.ends.continues() {
		return
	}
	b.advance(ctx, progress.End)
	b.collect()
	b.abortResults(b.tracker.unsettled()+b.again.len(), abortedResults)
}
