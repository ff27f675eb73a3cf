package native

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/internal/backfill"
	"github.com/gstorm/gstorm/host/internal/ending"
	"github.com/gstorm/gstorm/host/internal/tablewatch"
	"github.com/gstorm/gstorm/host/internal/task"
	"github.com/gstorm/gstorm/host/internal/tree"
	"github.com/gstorm/gstorm/host/route"
	"github.com/gstorm/gstorm/internal/gosdk/guard"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/sibling"
	"github.com/gstorm/gstorm/internal/model/transaction"
	"github.com/gstorm/gstorm/internal/value/badrecord"
)

// nativeTurn is how long a Go spout is called repeatedly before it is told of ended trees.
const nativeTurn = 200 * time.Microsecond

// nativeSpout is a spout task whose component is Go code in this process. It implements SpoutDriver.
type nativeSpout struct {
	*task.Task
	loop  *task.SpoutLoop
	spout gstorm.Spout
	sink  nativeSpoutSink
	out   *gstorm.SpoutCollector

	backfill *backfill.Progress // nil: the spout reads no archive first
	shared   *tree.Shared       // nil: the tuples of a turn share no tree
	blocks   *spoutBlocks       // nil: it sends single tuples
	reloader history.Reloader   // nil: the spout is none

	transactions transaction.Spout // nil: no consumer takes whole transactions from it
}

func newNativeSpout(t *task.Task, loop *task.SpoutLoop, spout gstorm.Spout) *nativeSpout {
	s := &nativeSpout{Task: t, loop: loop, spout: spout}
	if b, ok := spout.(gstorm.Backfiller); ok {
		s.backfill = backfill.Of(t, b)
	}
	_, loop.AcksAtEnd = spout.(answerer)
	if counter, ok := spout.(checkpointCounter); ok && t.Env.Checkpoints != nil {
		counter.CountCheckpoints(t.Env.Checkpoints.Counts)
	}
	if postponer, ok := spout.(history.Postponer); ok && t.Env.Plan.Rebuild.PostponesFiles() {
		postponer.Postpone(t.Env.Plan.Rebuild.Postponed[t.Component.ID])
	}
	loop.Time.SetSource(spout)
	s.prepareReloader()
	s.keepTransactions()
	s.sink = nativeSpoutSink{nativeSink: nativeSink{Task: t}, loop: loop, burst: burst{out: t.Out, scale: 1}}
	if s.sink.lines, _ = spout.(lineReader); s.sink.lines != nil {
		s.sink.burst.scale = fileBursts
	}
	s.out = gstorm.NewSpoutCollector(&s.sink)
	loop.Decoder, _ = spout.(badrecord.Decoder)
	if checker, ok := spout.(badrecord.Checker); ok {
		checker.SetCheck(s.check)
	}
	if loop.BadInput != nil {
		loop.BadInput.Batches = s.sink.lines != nil && t.Env.Checkpoints == nil
	}
	return s
}

// check returns why a tuple of the default stream would be rejected.
func (s *nativeSpout) check(values []any) error {
	stream := s.Out.Stream(gstorm.DefaultStream)
	if stream == nil {
		return nil
	}
	_, err := s.loop.Admit(&gstorm.Tuple{Source: stream.Source(), Values: values})
	return err
}

// run is the whole life of the task.
func (s *nativeSpout) run(ctx context.Context) error {
	s.Process.Begin(nil)
	defer s.Process.End()
	defer s.Enter(task.Stopped)
	defer s.loop.BadInput.Flush(false)
	s.reportState()
	resumes := s.loop.HasOffsets() // before a checkpoint can add some
	if err := s.Open(ctx, s.spout); err != nil {
		if failed, is := errors.AsType[*task.FailedError](err); is {
			s.Memory.Offsets = nil // they may be half restored
			failed.Cause = s.prepareRepair(ctx, failed.Cause)
		}
		return err
	}
	s.joinSiblings()
	if err := s.Env.WhenReady(ctx, s.Task, nil); err != nil {
		return err
	}
	if s.Memory.Offsets != nil { // its turns are inside the gate
		s.shared = s.SharedTrees()
		s.blocks = newSpoutBlocks(s)
	}
	s.Enter(task.Running)
	s.storeStart(ctx, resumes)
	s.backfill.Publish()
	s.warnOfVolatileData()
	if err := s.runLoop(ctx); err != nil {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		return &task.FailedError{Component: s.Component.ID, Task: s.ID, Cause: fmt.Errorf("component %q task %d: %w", s.Component.ID, s.ID, s.prepareRepair(ctx, err))}
	}
	if watcher, can := s.spout.(finishedWatcher); can && s.loop.Finished && s.Component.Hidden == nil && s.isLiveRun() {
		s.Afterwards = watcher.WatchFinished
	}
	s.Enter(task.Draining)
	s.Memory.Offsets.Freeze()
	defer s.AwaitBackground(ctx, nil, nil)
	return s.sink.close(ctx, s.spout, gstorm.NewCollector(&s.sink.nativeSink))
}

// joinSiblings introduces the spout to those with which it can share a replication slot.
func (s *nativeSpout) joinSiblings() {
	group := s.Env.SiblingsOf(s.Component)
	if group == nil {
		return
	}
	if spout, can := s.spout.(sibling.Spout); !can || !spout.JoinSiblings(group) {
		group.Join(s.Component.ID, nil)
	}
}

// storeStart waits for a checkpoint with the first offsets of a startStorer. So a run that has emitted anything has stored where it began.
func (s *nativeSpout) storeStart(ctx context.Context, resumes bool) {
	spout, ok := s.spout.(startStorer)
	if !ok || resumes || !spout.StoresStart() {
		return
	}
	if s.Env.Manual != nil || s.Ending() { // a test decides when a stepped worker takes checkpoints
		return
	}
	s.Gate.Enter() // it opens when the workers have begun together, and no checkpoint is taken before
	s.Gate.Leave()
	s.Env.Checkpoints.AwaitStart(ctx)
}

// prepareReloader tells a history.Reloader about the run, and lets its state spill. It is called before the restore.
func (s *nativeSpout) prepareReloader() {
	if s.reloader, _ = s.spout.(history.Reloader); s.reloader == nil {
		return
	}
	p := s.Env.Plan
	if readsTable := s.Component.Hidden == nil && s.Index == 0; readsTable && s.isLiveRun() && s.Component.Ends() {
		s.loop.Watch = tablewatch.New()
	}
	s.reloader.Prepare(history.Reloading{Watches: s.loop.Watch != nil, Repair: p.RepairFlags(s.Component), OnlyLookedUp: p.RebuiltReaders(s.Component) == nil})
	s.SpillOwn(s.reloader)
}

// isLiveRun reports whether the run continues after its files and tables were read.
func (s *nativeSpout) isLiveRun() bool {
	return s.Env.Plan.IsLive() && !s.Env.CatchUp && s.Env.Manual == nil
}

// runLoop runs the spout's loop, and does so again and again while the task watches a table.
func (s *nativeSpout) runLoop(ctx context.Context) error {
	if err := s.loop.Run(ctx, s); err != nil || s.loop.Watch == nil || !s.loop.Finished {
		return err
	}
	if !s.Env.Drain.State().Continues() {
		s.loop.Tracker.FinishTime()
	}
	return s.loop.Watch.Run(ctx, s.End, func() error {
		s.loop.Finished = false
		return s.loop.Run(ctx, s)
	})
}

// prepareRepair adds the flags that resolve a *history.ChangedError or *history.StoppedError, and returns other errors as they are. It takes a checkpoint first, because
// flags that the last checkpoint records as applied would be ignored.
func (s *nativeSpout) prepareRepair(ctx context.Context, err error) error {
	if stopped, is := errors.AsType[*history.StoppedError](err); is {
		if flags := s.Env.Plan.ResnapshotFlagsOfServer(s.Component); flags != "" && stopped.OfServer {
			err = fmt.Errorf("%w. The other spouts of that server need their snapshots in the same start, so write %s", err, flags)
		}
		if flags := s.Env.Plan.ResnapshotFlags(s.Component); flags != "" {
			return fmt.Errorf("%w. Steps with state would count the rows of that snapshot again, unless they handle its truncate: to compute them anew, start with %s", err, flags)
		}
	}
	changed, is := errors.AsType[*history.ChangedError](err)
	if !is || s.Component.Hidden != nil {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, ending.StopGrace)
	defer cancel()
	s.Env.Checkpoints.AwaitStart(limited)
	flags := cmp.Or(changed.Repair, s.Env.Plan.RepairFlags(s.Component))
	if edits, _, _ := s.Env.Plan.Config.Strings(gstorm.StateEdits); len(edits) > 0 && strings.Contains(flags, "--rebuild") { // the next run would take the same flags for applied
		flags += fmt.Sprintf(" --set %s=%s", gstorm.RebuildID, time.Now().UTC().Format("20060102T150405.000"))
	}
	if changed.File != "" && s.Env.Plan.Visible().HasOnlyVersions(s.Component.ID) {
		err = fmt.Errorf("%s was edited since the job has read it. If you have only added rows, --reset-state %s reads it again", changed.File, s.Component.ID)
	}
	if s.Env.Plan.Visible().FeedsVersions(s.Component.ID) {
		return fmt.Errorf("%w. A temporal join needs the former versions for all earlier rows: to change a value from a time on, restore the file, and append a row. "+
			"Only if the former versions were wrong, add %s, which computes all results from the present ones, and drops the rows that are left without a version", err, flags)
	}
	if isChecked := s.Component.ReloadsByDifference() || strings.Contains(flags, "--rebuild"); isChecked { // its plan refuses if files are gone
		return fmt.Errorf("%w. If older input was archived, restore it first. To compute the results again from what the source has now, add %s", err, flags)
	}
	return fmt.Errorf("%w. To compute the results again from what the source has now, restore the files that were archived or deleted, and add %s", err, flags)
}

// warnOfVolatileData warns if the spout acks messages to a server although their effects are only in memory.
func (s *nativeSpout) warnOfVolatileData() {
	if own, tells := s.spout.(interface{ StartsOver() bool }); tells && own.StartsOver() {
		return
	}
	_, remote := s.spout.(gstorm.Remote)
	if w := s.Env; remote && s.backfill == nil && w.Checkpoints == nil && w.Holder != "" && s.ID == s.Component.TaskIDs[0] {
		s.Log.Warn(fmt.Sprintf("messages are acked to the server while bolt %q holds their data only in memory, so a crash loses it: use gstorm run with --state DIR", w.Holder))
	}
}

// Activate implements task.SpoutDriver.
func (s *nativeSpout) Activate(ctx context.Context) error {
	return s.switched(func(a gstorm.Activator) error { return a.Activate(ctx) })
}

// Deactivate implements task.SpoutDriver.
func (s *nativeSpout) Deactivate(ctx context.Context) error {
	return s.switched(func(a gstorm.Activator) error { return a.Deactivate(ctx) })
}

// switched calls tell if the spout implements gstorm.Activator.
func (s *nativeSpout) switched(tell func(gstorm.Activator) error) error {
	a, ok := s.spout.(gstorm.Activator)
	if !ok {
		return nil
	}
	return guard.Call(func() error { return tell(a) })
}

// Credit implements task.SpoutDriver.
func (s *nativeSpout) Credit() int { return task.MaxCredit }

// Next calls the spout until it has emitted n tuples or has none, but at most for nativeTurn, because ended trees wait. Except
// in a burst, the tuples of each call are sent at once, because the next call may take long.
func (s *nativeSpout) Next(ctx context.Context, n int) (emitted, finished bool, err error) {
	if s.Memory.Offsets != nil { // what it emits belongs to one checkpoint, as its offsets do
		s.EnterGate()
		defer s.sink.leaveGate()
	}
	if s.reloader != nil && !s.MakeRoom() {
		return false, false, nil
	}
	s.sink.beginOther()
	err = guard.Call(func() error {
		err := s.turn(ctx, n)
		s.loop.Time.Advance()
		s.backfill.Publish()
		return err
	})
	finished = errors.Is(err, gstorm.ErrFinished)
	if finished {
		err = nil
	}
	s.loop.BadInput.Flush(s.sink.emits > 0 && !finished)
	isBusy := s.reloader != nil && s.reloader.Busy()
	return s.sink.emits > 0 || isBusy, finished, err
}

// turn calls the spout again and again, as next says.
func (s *nativeSpout) turn(ctx context.Context, n int) error {
	if s.shared != nil {
		s.loop.Shared = s.shared
		defer func() {
			s.shared.Close()
			s.loop.Shared = nil
		}()
	}
	begin := s.loop.Tracker.Now()
	if s.transactions != nil {
		return s.turnOfTransactions(ctx, n, begin)
	}
	if s.blocks != nil && s.Out.TakesBlocks() {
		return s.blocks.turn(ctx, n, begin)
	}
	b := &s.sink.burst
	if b.quick >= burstAfter && (s.Gate == nil || s.Memory.Offsets != nil) { // otherwise each tuple is sent by itself
		return s.turnOfBurst(ctx, n, begin)
	}
	for last := begin; ; {
		before := s.sink.emits
		s.sink.opened = 0
		if err := s.spout.Next(ctx, s.out); err != nil || s.sink.emits == before {
			b.quick = 0
			return err
		}
		now := s.sink.opened
		if now == 0 { // what it emits is not tracked
			now = s.loop.Tracker.Now()
		}
		if b.quick++; now-last > int64(b.scale*quickCall) { // it may only have read the next block
			b.quick = max(0, b.quick-int(now-last))
		}
		last = now
		s.Task.Out.FlushAt(now)
		if s.turnIsOver(ctx, n, now-begin) {
			return nil
		}
	}
}

// turnIsOver reports whether a turn for n tuples ends after so many microseconds.
func (s *nativeSpout) turnIsOver(ctx context.Context, n int, took int64) bool {
	return s.sink.emits >= n || took >= nativeTurn.Microseconds() || s.Ending() || ctx.Err() != nil
}

// turnOfBurst is turn for a spout whose calls have been quick.
func (s *nativeSpout) turnOfBurst(ctx context.Context, n int, begin int64) error {
	b := &s.sink.burst
	b.begin()
	defer func() {
		b.end()
		s.loop.Recent = 0
	}()
	for last := begin; ; {
		s.loop.Recent = last
		for calls := 0; calls == 0 || calls < b.scale*burstCalls && s.sink.emits < n && b.watched.Load(); calls++ {
			before := s.sink.emits
			if err := s.spout.Next(ctx, s.out); err != nil || s.sink.emits == before {
				b.quick = 0
				return err
			}
		}
		now := s.loop.Tracker.Now()
		b.flush(now)
		if now-last > int64(b.scale*burstCalls*b.scale*quickCall) || !b.watched.Load() {
			b.quick = 0
			return nil
		}
		if last = now; s.turnIsOver(ctx, n, now-begin) {
			return nil
		}
	}
}

// Notify implements task.SpoutDriver.
func (s *nativeSpout) Notify(_ context.Context, o *acker.Outcome[tree.Message]) error {
	listener, ok := s.spout.(gstorm.Acknowledger)
	if !ok {
		return nil
	}
	return guard.Call(func() error {
		if o.Kind == acker.Acked {
			listener.Ack(o.Owner.Value)
		} else {
			listener.Fail(o.Owner.Value)
		}
		return nil
	})
}

// Deliver does nothing: tell has already told the spout.
func (s *nativeSpout) Deliver(context.Context) error { return nil }

// Flush implements task.SpoutDriver.
func (s *nativeSpout) Flush() { s.Task.Out.Flush() }

// groupReader is a spout that may resume at the offsets of a consumer group, and warns if state lacks the messages before them.
type groupReader interface {
	// FeedsState is called before Open if a bolt of the topology has state.
	FeedsState()
}

// reportState calls FeedsState. All tasks have been made by then.
func (s *nativeSpout) reportState() {
	declares := func(c plan.Component) bool { return c.Config[gstorm.States] != nil }
	reader, ok := s.spout.(groupReader)
	if ok && (s.Env.Holder != "" || slices.ContainsFunc(s.Env.Plan.Components, declares)) {
		reader.FeedsState()
	}
}

// answerer is implemented by spouts that answer a caller when a tree is acked.
type answerer interface{ AnswersCallers() }

// checkpointCounter is implemented by spouts that must know when an offset without a tuple is stored. It is called before Open.
type checkpointCounter interface {
	CountCheckpoints(counts func() (sealed, stored uint64))
}

// finishedWatcher is implemented by spouts that warn if their source changes after they have finished. It is called after Close.
type finishedWatcher interface{ WatchFinished(context.Context) }

// startStorer is implemented by spouts whose start depends on the moment of their first Open. It is called after Open.
type startStorer interface{ StoresStart() bool }

// lineReader is implemented by spouts that read files.
type lineReader interface {
	// Line returns where the tuple that is being emitted begins; number 0: unknown.
	Line() (file string, number int64)
}

// nativeSpoutSink receives the emits of a Go spout.
type nativeSpoutSink struct {
	nativeSink
	loop       *task.SpoutLoop
	opened     int64 // when the last tree was opened, by the tracker's clock
	burst      burst
	collecting *spoutBlocks // set while emits are collected in a block
	lines      lineReader   // nil: the spout is none
	file       *string      // of the last tuple, shared by the messages of its file
}

// lockBurst is called before the emitter is used during a burst. burst.unlock must follow.
func (s *nativeSpoutSink) lockBurst() {
	s.burst.mu.Lock()
	if !s.burst.watched.Load() { // the call has taken long
		s.loop.Recent = 0
	}
}

// EmitID implements gstorm.SpoutSink. Without checkpoints it has no defer, which would cost each tuple time.
func (s *nativeSpoutSink) EmitID(id any, stream string, values gstorm.Values) {
	if s.Env.Checkpoints == nil || s.Memory.Offsets != nil {
		s.emitID(id, stream, values)
		return
	}
	s.EnterGate()
	defer s.leaveGate()
	s.emitID(id, stream, values)
}

// leaveGate sends what the spout has emitted, and lets checkpoints in.
func (s *nativeSpoutSink) leaveGate() {
	s.Out.Flush()
	s.Gate.Leave()
}

func (s *nativeSpoutSink) emitID(id any, stream string, values gstorm.Values) {
	if s.collecting != nil {
		s.collecting.sendCollected()
	}
	if s.burst.on {
		s.lockBurst()
		defer s.burst.unlock()
	}
	targets, err := s.route(stream, 0, values)
	owner := tree.Message{Value: id, Source: s.tuple.Source}
	s.Messages.Keep(&owner, &s.tuple, 0)
	if err != nil {
		s.Failed(err, "")
		s.loop.Refuse(owner, 0, err.Error())
		return
	}
	s.send(owner, 0, targets)
}

// Emit implements gstorm.Sink. Where bolts are given watermarks, or get failed tuples again, tuples without an ID have trees too.
func (s *nativeSpoutSink) Emit(stream string, task int, values gstorm.Values) {
	if s.collecting != nil {
		if stream == gstorm.DefaultStream && task == 0 && s.collecting.add(values) {
			return
		}
		s.collecting.sendCollected()
	}
	tracked := s.loop.Tracker.Origin != nil || s.Env.Atomic
	if s.Gate != nil && s.Memory.Offsets == nil {
		s.EnterGate()
		defer s.leaveGate()
	}
	if s.burst.on {
		s.lockBurst()
		defer s.burst.unlock()
	}
	if !tracked {
		if s.loop.ChecksTypes() && s.rejects(stream, task, values) {
			return
		}
		s.nativeSink.Emit(stream, task, values)
		return
	}
	targets, err := s.route(stream, task, values)
	if err != nil {
		s.refuse(err)
		return
	}
	owner := tree.Message{Source: s.tuple.Source}
	s.Messages.KeepSilent(&owner, &s.tuple, task)
	s.send(owner, task, targets)
}

// rejects rejects a mistyped tuple that gets no tree, and reports whether it has.
func (s *nativeSpoutSink) rejects(stream string, task int, values gstorm.Values) bool {
	out := s.Out.Stream(stream)
	if out == nil || len(values) != len(out.Source().Fields) { // the emit reports it
		return false
	}
	s.tuple = gstorm.Tuple{Source: out.Source(), Values: values}
	_, err := s.loop.Admit(&s.tuple)
	if err != nil {
		s.emits++
		s.loop.Reject(&s.tuple, task, "", 0, err)
	}
	return err != nil
}

// Lost implements gstorm.LossSink. A spout that has rejected a row is not idle, so it is called again without a pause.
func (s *nativeSpoutSink) Lost(err error) {
	s.emits++
	if record, is := errors.AsType[*badrecord.Error](err); is {
		s.loop.BadInput.AddRecord(record, s.Memory.Offsets != nil)
	}
	s.nativeSink.Lost(err)
}

func (s *nativeSpoutSink) send(m tree.Message, direct int, targets []route.Target) {
	s.locate(&m)
	at, err := s.loop.Admit(&s.tuple)
	if err != nil {
		s.loop.Reject(&s.tuple, direct, m.Position(0), 0, err)
		s.loop.Drop(m)
		return
	}
	s.opened = s.loop.Send(m, &s.tuple, targets, at)
	s.loop.Time.Note(at, s.opened)
}

// locate gives a message the file and the line of the tuple that is being emitted, if they are known.
func (s *nativeSpoutSink) locate(m *tree.Message) {
	if s.lines == nil {
		return
	}
	if file, number := s.lines.Line(); number > 0 {
		m.File, m.Line = s.fileNamed(file), number
	}
}

// fileNamed returns the same pointer for successive tuples of a file.
func (s *nativeSpoutSink) fileNamed(name string) *string {
	if s.file == nil || *s.file != name {
		s.file = new(name)
	}
	return s.file
}
