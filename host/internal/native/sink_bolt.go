package native

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/emit"
	"github.com/gstorm/gstorm/host/internal/redelivery"
	"github.com/gstorm/gstorm/host/internal/report"
	"github.com/gstorm/gstorm/host/internal/sink"
	"github.com/gstorm/gstorm/host/internal/task"
	"github.com/gstorm/gstorm/host/internal/tree"
	"github.com/gstorm/gstorm/internal/gosdk/guard"
	"github.com/gstorm/gstorm/internal/model/sinkorder"
	"github.com/gstorm/gstorm/internal/sys/backoff"
	"github.com/gstorm/gstorm/internal/value/record"
)

// unwrittenMetric is how many tuples of the last checkpoint a sink's task has not written yet.
const unwrittenMetric = "unwritten_tuples"

// writerBolt is the task of a gstorm.Writer in a run with checkpoints. One goroutine keeps the tuples that come, and acks them. Another one has
// the groups written. What the sink emits for a group begins trees: the group counts as written when they are handled.
type writerBolt struct {
	*nativeBolt
	writer    gstorm.Writer
	reader    gstorm.RecordReader // the writer, if it is one
	relay     relay               // the writer, if it is one
	outbox    *sink.Outbox
	tracker   *tree.Tracker // of the trees that the sink begins
	warned    string        // the warning of the last comparison; only the goroutine that writes uses it after the start
	converted gstorm.Tuple  // scratch memory of keepPart
	// replayed has recent dead letters by their values, so that one keeps its ID if it is refused again. The same goroutine uses it.
	replayed     map[string]*tree.Kept
	keyedLetters map[string]keyedLetter
	hasNewTuples atomic.Bool // the outbox has got tuples in this run

	calls   sync.Mutex    // held during calls of the sink, because they come one at a time; guards all below and the emitter
	emitted []emit.Routed // by the current call

	emitting bool // changed inside the gate: tuples were emitted for a group that does not count as written yet
}

func newWriterBolt(b *nativeBolt, writer gstorm.Writer, t *tree.Tracker) *writerBolt {
	w := &writerBolt{nativeBolt: b, writer: writer, tracker: t}
	w.reader, _ = writer.(gstorm.RecordReader)
	w.relay, _ = writer.(relay)
	w.outbox = b.Env.Sinks.Add(b.Reporter, w, writer, w.reader != nil || w.relay != nil)
	if b.Env.Plan.TakesTransactions(b.Component) {
		w.outbox.KeepWhole()
	}
	if b.Env.Plan.CorrectingExit(b.Component.ID) != nil {
		w.outbox.ExpectCorrection()
	}
	w.outbox.NoteTimesOf(b.Env.Plan.TimeFieldsOf(b.Component))
	w.outbox.ExpectSnapshots(b.Env.Plan.SnapshotsFor(b.Component))
	if copied, is := writer.(sinkorder.Copy); is {
		if spout := b.Env.Plan.CopiedSpout(b.Component); spout != nil {
			copied.SetCapturedTables(spout.CapturedTables())
		}
	}
	b.opened = w.compareAtStart
	b.ConvertRuns()
	b.Memory.Outbox, b.interruptible, b.AnswersAtOnce = w.outbox, false, true
	if !b.Env.OnlyWritesGroups(b.Component) {
		b.Settle = func() string {
			if w.emitting {
				return "it has emitted tuples for a batch that are not handled yet"
			}
			return ""
		}
	}
	return w
}

// Stored implements sink.Task.
func (b *writerBolt) Stored() { b.measure() }

// ConsumersFail implements sink.Task.
func (b *writerBolt) ConsumersFail() bool {
	for _, consumers := range b.Component.Consumers {
		for _, c := range consumers {
			for _, id := range b.Env.Plan.Component(c.Component).TaskIDs {
				if t := b.Env.Tasks[id]; t != nil && t.Redeliveries.Len() > 0 { // nil: it is in another worker
					return true
				}
			}
		}
	}
	return false
}

// run is the whole life of the task.
func (b *writerBolt) run(ctx context.Context) error {
	b.findKeyedLetters()
	b.replay() // before the run can end
	return b.live(ctx, b.keepAll)
}

// keepAll keeps what comes, and has it written, until the task ends.
func (b *writerBolt) keepAll(ctx context.Context) error {
	ticks, stopTicks := b.Ticks()
	defer stopTicks()
	b.ticks = ticks
	writing, stop := context.WithCancel(ctx)
	var writer sync.WaitGroup
	defer writer.Wait()
	defer stop()
	writer.Go(func() { b.write(writing) })
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-b.ticks:
			b.tick(ctx)
		case <-b.Queue.Ready():
			b.keep(ctx)
		case <-b.Wake:
			b.keep(ctx)
		case <-b.Probes:
		case <-b.outbox.Room:
			b.keep(ctx)
		case <-b.End:
			b.Enter(task.Draining)
			stop()
			writer.Wait()
			b.keep(ctx)
			return b.finish(ctx)
		}
	}
}

// tick calls the sink at a tick, unless another call has not returned.
func (b *writerBolt) tick(ctx context.Context) {
	if b.calls.TryLock() {
		defer b.calls.Unlock()
		b.act(func() { b.nativeBolt.tick(ctx) })
	}
}

// keep puts the tuples of the queue into the outbox.
func (b *writerBolt) keep(ctx context.Context) {
	for ctx.Err() == nil && b.keepBatch() {
	}
}

// keepBatch puts the next batch into the outbox. It returns false if there is none, or no room.
func (b *writerBolt) keepBatch() bool {
	b.Gate.Enter()
	defer b.Gate.Leave()
	large, full := b.outbox.Large()
	if large && !full { // otherwise it could only store them as a backlog, and later again
		b.Env.Checkpoints.Request()
	}
	if full || !b.Env.Checkpoints.Started() || b.Env.Drain.State().Carried() {
		return false
	}
	batch := b.TakeQueued()
	if batch == nil {
		return false
	}
	start, c := b.Env.Clock(), &b.cursor
	b.hasNewTuples.Store(true)
	b.outbox.BeginBatch()
	c.Begin(batch)
	for c.NextPart(0) {
		b.keepPart(len(batch.Runs) > 0)
	}
	b.Inputs.PublishExecuted()
	b.Count.Handled(b.Env.Clock()-start, batch.Len(), report.QueuedFor(batch, start), batch.Len())
	batch.Recycle()
	c.Release()
	b.Answers.Flush()
	return true
}

// keepPart puts the tuples of the cursor's part into the outbox, and acks them. The queue has not converted those of a run.
func (b *writerBolt) keepPart(isRun bool) {
	c := &b.cursor
	kept, edges := c.Tuples, uint64(0)
	if source, rows := c.PackedRows(); rows.More() {
		if source, rows, ok := b.ConvertRows(source, rows); ok {
			b.outbox.KeepRows(source, rows)
			c.TakePart()
		}
	}
	for c.Next(&b.tuple) {
		b.converted = b.tuple // the cursor relies on its own
		if isRun && !b.ConvertOfRun(&b.converted, acker.Anchor{Lineage: c.Lineage, Acc: &edges}) {
			c.Uncount()
			kept--
		} else if err := b.outbox.Keep(&b.converted, 0, ""); err != nil { // it would fail for ever
			b.FailedWith(fmt.Errorf("the tuple can't be kept until it is written: %w", err), "", 1)
		}
	}
	b.Answers.Ack(c.Input, kept, c.Lineage, edges)
}

// write has the groups written until ctx ends.
func (b *writerBolt) write(ctx context.Context) {
	b.tracker.BeginWait()
	defer b.tracker.EndWait()
	for failures := 0; ; {
		b.replayUnlessEnding()
		uncompared, g := b.outbox.Uncompared(), b.outbox.First()
		if uncompared == "" && g == nil {
			select {
			case <-b.outbox.Decided:
				continue
			case <-b.tracker.Wake: // there are dead letters
				continue
			case <-ctx.Done():
				return
			}
		}
		var err error
		if uncompared != "" {
			g, err = nil, b.compareLate(ctx, uncompared)
		} else {
			err = b.writeGroup(ctx, g)
		}
		if ctx.Err() != nil {
			return
		}
		if m := mismatchOf(err); m != nil {
			b.stop(ctx, m)
			return
		}
		why := ""
		if failure := sinkorder.Failure(err); failure != nil {
			b.Failed(failure, "")
			why = b.Hide(failure.Error())
		}
		if b.conclude(g, err, why) {
			b.measure()
			failures = 0
			continue
		}
		b.outbox.Failed(why)
		failures++
		if backoff.Sleep(ctx, redelivery.Delay(failures)) != nil {
			return
		}
	}
}

// conclude removes a group from the outbox, and keeps its refused tuples, unless the sink has to write it again. err is that of writeGroup.
// Without a group, it is that of compareLate.
func (b *writerBolt) conclude(g *sink.Group, err error, why string) (written bool) {
	b.Gate.Enter()
	defer b.Gate.Leave()
	b.emitting = false
	if g == nil {
		if err == nil && b.outbox.Behind() {
			b.Env.Checkpoints.Request()
		}
		return err == nil
	}
	if b.settle(g, err) != nil {
		return false
	}
	if refused, some := errors.AsType[gstorm.TupleErrors](err); err == nil || some && len(refused) < g.Len() {
		b.outbox.Recorded(g.Commit)
	}
	if b.outbox.Written(why) {
		b.Env.Checkpoints.Request()
	}
	return true
}

// measure sets unwrittenMetric.
func (b *writerBolt) measure() {
	tuples, _ := b.outbox.Waiting()
	b.SetMetric(unwrittenMetric, strconv.AppendInt(nil, int64(tuples), 10), false)
}

// settle returns nil if the sink does not have to write the group again. err is that of writeGroup.
func (b *writerBolt) settle(g *sink.Group, err error) error {
	var refused gstorm.TupleErrors
	var given *unhandledError
	switch {
	case err == nil:
		b.outdateLetters(g, nil, nil)
	case errors.As(err, &refused):
		return b.refuse(g, refused, 0)
	case errors.As(err, &given) && given.cause.GivenUp > 0 && b.Letters.Max > 0:
		refused = gstorm.TupleErrors{}
		for i := range g.Len() {
			refused[i] = err
		}
		return b.refuse(g, refused, given.cause.GivenUp)
	}
	return err
}

// writeGroup has the sink write a group, and waits until all that it emits is handled. A gstorm.TupleErrors has the tuples that the sink
// has refused: all others are written.
func (b *writerBolt) writeGroup(ctx context.Context, g *sink.Group) error {
	allowed, err := b.beforeWrite(ctx, g.Commit)
	if err != nil {
		return err
	}
	if _, borrows := b.writer.(borrower); !borrows {
		return b.call(ctx, g.Commit, g.Tuples(), allowed)
	}
	err = g.Lend(func(tuples []*gstorm.Tuple) error { return b.call(ctx, g.Commit, tuples, allowed) })
	g.Spent = err == nil
	return err
}

// borrower is a gstorm.Writer that keeps nothing of its tuples beyond Write, so that their memory can be used again.
type borrower interface{ BorrowsTuples() }

// call calls Write, and waits until all that it emits is handled. allowed is for a relay.
func (b *writerBolt) call(ctx context.Context, c gstorm.Commit, tuples []*gstorm.Tuple, allowed *record.Range) error {
	b.calls.Lock()
	defer b.calls.Unlock()
	if b.relay != nil {
		b.relay.ExpectRecord(allowed)
	}
	if ordered, ok := b.writer.(sinkorder.Sink); ok {
		ordered.Follow(b.outbox.Earlier())
	}
	b.outbox.NoteTimes(tuples)
	b.Busy.Start()
	b.sink.beginOther()
	b.sink.writer = b
	err := guard.Call(func() error { return b.writer.Write(ctx, c, tuples, b.collector) })
	b.sink.gathered.Settle()
	b.sink.writer = nil
	err = b.sink.outcome(err)
	b.Busy.Stop()
	written := err == nil || errors.As(err, new(gstorm.TupleErrors))
	b.Gate.Enter()
	b.emitting = written && len(b.emitted) > 0
	for i := range b.emitted {
		if written {
			b.Out.SendFirst(&b.emitted[i], func(targets int) []acker.Lineage {
				b.Out.Lineages = b.tracker.Open(tree.Message{Value: c}, 0, targets, b.Out.Lineages[:0])
				return b.Out.Lineages
			})
		}
	}
	clear(b.emitted) // do not keep the values alive
	b.emitted = b.emitted[:0]
	b.Out.Flush()
	b.Gate.Leave()
	if !written {
		return err
	}
	return cmp.Or(refusal(b.awaitEmitted(ctx), c.Writer, allowed), err)
}

// emit keeps a tuple that the sink emits until its call has returned.
func (b *writerBolt) emit(stream string, task int, values gstorm.Values) {
	targets, err := b.sink.route(stream, task, values)
	if err != nil {
		b.sink.refuse(err)
		return
	}
	b.emitted = append(b.emitted, b.Out.Keep(&b.sink.tuple, targets))
}

// awaitEmitted waits until the trees of a group have ended. The error says why one of them has failed.
func (b *writerBolt) awaitEmitted(ctx context.Context) (err error) {
	for {
		open := b.tracker.Pending()
		for _, o := range b.tracker.Outcomes(nil) {
			if o.Kind != acker.Acked {
				err = &unhandledError{cmp.Or(o.Cause, &acker.Cause{Component: b.Component.ID, Task: b.ID, Reason: o.Kind.String()})}
			}
		}
		if open == 0 {
			return err
		}
		select {
		case <-b.tracker.Wake:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// unhandledError says that a tuple that the sink has emitted was not handled.
type unhandledError struct{ cause *acker.Cause }

func (e *unhandledError) Error() string { return e.cause.String() }
