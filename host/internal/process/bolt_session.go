package process

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/child"
	"github.com/gstorm/gstorm/host/intake"
	"github.com/gstorm/gstorm/host/internal/report"
	"github.com/gstorm/gstorm/host/internal/task"
	"github.com/gstorm/gstorm/host/route"
	"github.com/gstorm/gstorm/host/session"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/multilang"
)

// writeBytes is how many bytes are gathered for one write to a child while more is waiting.
const writeBytes = 32 << 10

// waitsForIDs is the number of emits in a row without a following message after which a child counts as one that waits for task
// IDs.
const waitsForIDs = 16

// boltSession is one process of a bolt's task. Three goroutines serve it: serve writes, receive reads, and watch detects hanging.
type boltSession struct {
	*childSession
	bolt *childBolt
	out  []byte // frames for the next write
	// frames encodes tuples into out.
	frames session.TupleEncoder
	added  []intake.Tuple      // tuples in out that record has not entered in InFlight yet
	copies []transfer.Delivery // memory for the next values of intake.Tuple.Again
	// replaced is set when another process will replace this one, which then gets no more tuples.
	replaced bool
	last     bool // the next write is the last one
	returns  bool // after a failure, the process returns the later tuples of the key unhandled, or the host withholds their results

	holds  bool // emits wait for the ack of their anchor; the reader uses this and the next four
	held   heldEmits
	heard  time.Time         // when the messages that are being handled came; zero: not known
	anchor [1]uint64         // scratch memory
	late   multilang.Message // the same

	puts []task.Put // not stored yet; used by the reader: see put

	timed        bool      // see task.Task.FeedsEventTime
	watchesTimes bool      // see watchBatchTimes; the reader uses this and the next
	batch        [2]uint64 // the first and last anchor of the last emit with several

	withheld   *withheldResults // nil: the component is no function whose results stay in order
	blocks     blockWriter
	results    *resultReader   // nil: the process takes no blocks
	numbered   *numberedReader // nil: it gets no rows of blocks in its batches
	blockError *childError     // see handleError
	flow       flowControl
	kept       keptTuples
	sample     ackSample

	isolation     isolation
	splitsBatches bool // see separate
	ticksNext     bool // used by the writer: see ticksAroundRetry
	batchFailures int  // used by the writer: how often the tuples of the open batch have failed
	lastFailures  int  // used by the reader: how often the tuple has failed whose fail was the last answer; 0: that was no fail

	heartbeats session.Heartbeats
	demanded   atomic.Bool // askHeartbeat was called since the last answer
	spoke      bool        // used by the reader: it has sent another message since that answer
	spokeAt    time.Time   // about when it last did
	threads    int         // used by the reader: how many a classic process had at threadsAt
	threadsAt  time.Time
	ids        []int32 // scratch memory of the reader
	waits      int     // used by the reader: number of emits in a row that no further message followed
	times      report.AnswerTimes

	writing sync.Mutex // held from taking the urgent frames until they are written, to keep their order

	mu        sync.Mutex // guards the two below
	urgent    []byte     // task IDs in the order of the emits; they are written before tuples
	heartbeat bool       // a heartbeat is due
}

func newBoltSession(s *childSession, b *childBolt) *boltSession {
	bs := &boltSession{childSession: s, bolt: b, times: report.AnswerTimes{Count: s.Count}}
	bs.frames.Batches = s.p.Extension().Has(multilang.FeatureBatch)
	bs.returns = s.p.Extension().Has(multilang.FeatureOrder)
	if s.Ordered && s.Component.OrdersCalls() {
		bs.returns, bs.withheld = true, newWithheldResults()
	}
	bs.frames.Packed = s.p.Extension().Has(multilang.FeaturePacked)
	bs.limitFlow()
	bs.prepareBlocks()
	bs.watchesTimes = s.FeedsEventTime()
	bs.timed = bs.watchesTimes
	bs.Declare(s.p.Extension())
	bs.splitsBatches = bs.Habits().StormAPI && bs.Flushing.Possible.Load() || s.Settings.Errors != nil
	s.reported.Decide = s.Decide
	b.acks.expected = b.acks.expected || s.p.Extension().Has(multilang.FeatureAutoAck) || s.p.Extension().Has(multilang.FeatureManualAck)
	if bs.maySkip() && bs.Habits().Heartbeats && s.Stepping == nil && b.crashes.suspects == 0 {
		bs.sample.left = sampledTuples
	}
	bs.kept.implicit.Store(bs.mayAckImplicitly())
	if b.crashes.suspects > 0 && bs.Habits().Heartbeats {
		bs.isolation = isolation{on: true, left: b.crashes.suspects, last: s.InFlight.NextID() - 1}
	}
	b.crashes.suspects = 0
	// A library with state sends all effects of a tuple in one frame, and in a cycle the ack may wait for what derives from the emit.
	bs.holds = s.Redeliveries != nil && s.Memory.Table == nil && s.Settings.Acks && !s.Component.FeedsBack()
	bs.WakeUp() // to send the current log level
	return bs
}

// errReplaced ends the session of a process that another one will replace.
var errReplaced = errors.New("the component's process was replaced")

// serve writes to the child until the task ends (nil), the child dies (its *child.Death), or it is to be replaced (errReplaced).
func (s *boltSession) serve(ctx context.Context) error {
	var readers sync.WaitGroup
	readers.Go(func() { s.receive(s.handleInside, s.replyInside) })
	readers.Go(s.stopIfCarried)
	readers.Go(s.awaitInitialized)
	readers.Go(s.limitCache)
	readers.Go(func() { s.watch(s.askHeartbeat, func() bool { return true }) })
	err := s.feed(ctx)
	if err != nil {
		s.p.Kill(err.Error())
	}
	readers.Wait()
	s.reportBlockError(nil)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if s.Env.Drain.State().Carried() {
		return nil
	}
	death := s.p.Death()
	if !s.replaced && !s.Ending() || death.Phase != child.PhaseStop {
		return death
	}
	onlyLingers := s.Env.Atomic && s.overdue && s.InFlight.Handled() // another process would repeat its tuples, and linger too
	if s.exitedEarly(death) && !onlyLingers {
		return death
	}
	s.reportEnd(death, !s.replaced)
	if s.ended.Load() && s.acksImplicitly() { // its library has waited for all background work
		s.enter()
		s.ackImplicitly(s.InFlight.NextID())
		s.flush()
	}
	if s.replaced {
		return errReplaced
	}
	if !s.bolt.leavesKept() {
		s.enter()
		s.release(0, math.MaxUint64) // nobody gets their anchors again
		s.flush()
	}
	return nil
}

// handleInside handles a message inside the gate, which the reader leaves when it has no more messages in memory. So a checkpoint
// has all of a frame or nothing.
func (s *boltSession) handleInside(m *multilang.Message) {
	s.enter()
	if m.Command != multilang.Put {
		s.storePuts()
	}
	if s.numbered != nil && s.numbered.handle(m) {
		s.spoke = true
		return
	}
	s.handle(m)
}

func (s *boltSession) replyInside() {
	s.storePuts()
	if s.inside {
		if s.numbered != nil {
			s.numbered.leaveRows()
		}
		s.releaseOld()
		s.BoundLoose()
	}
	s.reply()
}

// feed writes urgent frames first, then ticks, then tuples. It returns nil when the child has ended for any reason.
func (s *boltSession) feed(ctx context.Context) error {
	var tick <-chan time.Time
	if s.Settings.Tick > 0 {
		ticker := time.NewTicker(s.Settings.Tick)
		defer ticker.Stop()
		tick = ticker.C
	}
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-s.p.Done():
			return nil
		case <-s.Wake:
		case <-s.flow.probe:
			s.flow.probe = nil
		case <-tick:
			if s.Env.Checkpoints.Started() {
				s.tick()
			}
		case <-s.Queue.Ready():
		case <-s.Redeliveries.Ready():
		case <-s.End:
			s.finish(ctx)
			return nil
		case <-s.Replacing:
			s.replaced = true
			s.finish(ctx)
			return nil
		case <-s.Closing.Requested:
			s.replaced = true // by the next run's process
			s.finish(ctx)
			return nil
		}
		if !s.write() {
			<-s.p.Done()
			return nil
		}
	}
}

// write sends everything that is waiting. It returns false when the child no longer reads.
func (s *boltSession) write() bool {
	for {
		wrote, more, err := s.writeOnce()
		switch {
		case err != nil:
			return false
		case !wrote, !more && (s.replaced || s.Queue.Len() == 0):
			return true
		}
	}
}

// writeOnce sends up to writeBytes. more reports whether something is left.
func (s *boltSession) writeOnce() (wrote, more bool, err error) {
	s.writing.Lock()
	defer s.writing.Unlock()
	s.out = s.takeUrgent(s.out)
	more = s.fill()
	if s.LastTicksWanted.Load() && s.LastTicksWanted.Swap(false) {
		s.appendLastTicks()
	}
	s.askIfRead()
	if len(s.out) == 0 {
		return false, more, nil
	}
	err = s.p.Write(s.out)
	s.out = s.out[:0]
	return true, more, err
}

// fill moves tuples from the queue into the next write, up to writeBytes, and reports whether it stopped for that limit. A
// process that is about to be replaced gets nothing more: the queue is left for its successor, because under load it might never
// become empty.
func (s *boltSession) fill() (more bool) {
	hasSuccessor := s.replaced || s.lifetime.expired.Load() && !s.last
	if hasSuccessor || s.Closing.IsRequested() || s.Env.Drain.State().Carried() {
		return false
	}
	s.Gate.Enter()
	defer s.Gate.Leave()
	defer func() { s.out = s.frames.End(s.out) }()
	c := &s.bolt.cursor
	for s.hasRoom() {
		if s.awaitsSuspect() || s.awaitsRound() || s.awaitsSample() {
			return false
		}
		if c.Batch == nil {
			if s.hasEnough() {
				return false
			}
			if batch := s.nextBatch(); batch != nil {
				c.Begin(batch)
				if s.isolateRetries(batch) {
					continue
				}
			} else {
				return false
			}
		}
		now := time.Now()
		begin, enough := c.Handed, false // enough: this process gets no more tuples
		for id := s.InFlight.NextID(); !c.Finished() && (s.hasRoom() || len(c.Batch.Runs) > 0) && !enough; {
			if s.Settings.Tick > 0 && s.ticksAroundRetry() {
				id = s.InFlight.NextID()
			}
			if ids := s.add(id, now); ids > 0 {
				enough = s.countTuple() && !s.last
				if s.isolation.handedOver(id, now) || s.fillsRound(now) || s.sample.handedOver(now) {
					break
				}
				id += uint64(ids)
			}
		}
		s.record()
		s.Inputs.PublishExecuted()
		s.Count.Waited(report.QueuedFor(c.Batch, now.Sub(s.Env.Started)), c.Handed-begin)
		if c.Finished() {
			c.Batch.Recycle()
			c.Release()
		}
		if enough {
			return false
		}
	}
	return true
}

func (s *boltSession) hasRoom() bool { return len(s.out)+s.frames.Buffered() < writeBytes }

// add appends the next tuple or block of the batch to the next write, with the ID that it will get in flight. A tuple that cannot be encoded for the child fails.
// It returns how many IDs it has used: none if the tuple has to wait for a failed one.
func (s *boltSession) add(id uint64, now time.Time) (ids int) {
	c, t := &s.bolt.cursor, &s.bolt.tuple
	if !c.Next(t) {
		c.NextPart(s.p.PID())
		if len(c.Batch.Runs) > 0 && s.blocks.parts[c.Part].block != nil {
			return s.addBlock(id, now)
		}
		c.Next(t)
	}
	if s.Redeliveries.Blocking() && s.Withhold(c.Batch.Again(c.Part, t), func() acker.Lineage { return *c.Lineage }) {
		c.Uncount()
		return 0
	}
	s.added = append(s.added, intake.Tuple{Lineage: *c.Lineage, Input: c.Input, Since: now})
	if s.Redeliveries != nil {
		s.noteUnreliable(c.Lineage)
		if len(s.copies) == 0 {
			s.copies = make([]transfer.Delivery, c.Batch.Parts()-c.Part)
		}
		s.copies[0] = c.Batch.Again(c.Part, t)
		if s.splitsBatches {
			s.separate(&s.copies[0])
		}
		s.added[len(s.added)-1].Again, s.copies = &s.copies[0], s.copies[1:]
	} else if s.blocks.rows.Calls || s.keepsValues() {
		s.added[len(s.added)-1].Values = new(*t)
	}
	err := s.encode(id, s.withheld.handOver(id, t))
	if err == nil {
		return 1
	}
	s.out = s.frames.End(s.out) // because the IDs within a frame are consecutive
	reason := fmt.Sprintf("a tuple of %s can't be given to another process: %v", t.Source.Component, err)
	s.Report(s.p.PID(), reason)
	s.record()
	answers := s.NewAnswers() // the task's own answers belong to the reader
	s.InFlight.Answer(id, id, func(id uint64, f *intake.Tuple) {
		if s.AnswersAtOnce && !acker.IsCall(f.Lineage.Time()) && s.Reject(t, &f.Lineage, s.cause(id, reason)) { // others may share its tree
			f.Input.CountFailed()
			answers.Ack(f.Input, 0, &f.Lineage, 0)
			return
		}
		answers.Answer(f, s.cause(id, reason))
	})
	answers.Flush()
	return 1
}

// record enters the added tuples in the table of those in flight. Its lock is taken once for all, because the reader needs it too.
func (s *boltSession) record() {
	s.InFlight.Add(s.added...)
	if s.acksImplicitly() {
		s.NoteLoose() // only a heartbeat shows which tuples are done, and a restart would repeat the others
	}
	clear(s.added) // do not keep the values alive
	s.added = s.added[:0]
}

// tick appends a tick to the next write, and returns its ID.
func (s *boltSession) tick() uint64 {
	id := s.InFlight.Add(intake.Tuple{Input: s.Inputs.Ticks(), Since: time.Now()})
	s.out = multilang.AppendTick(s.out, id, s.Settings.TickSecs)
	return id
}

func (s *boltSession) takeUrgent(dst []byte) []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	dst = append(s.appendProfile(s.appendLevel(dst)), s.urgent...)
	s.urgent = s.urgent[:0]
	if s.HeartbeatWanted.Swap(false) || s.heartbeat {
		s.heartbeat = false
		dst = s.appendHeartbeat(dst)
	}
	if !s.Redeliveries.Empty() {
		for _, id := range s.Redeliveries.Fence(s.BlockedInFlight) {
			if s.returns && s.withheld == nil {
				dst = multilang.AppendResume(dst, id)
			}
		}
	}
	if s.Flushing.Take() {
		dst = s.appendFlush(dst)
	}
	return dst
}

func (s *boltSession) appendFlush(dst []byte) []byte {
	s.InFlight.Reopen()
	return multilang.AppendFlush(dst)
}

func (s *boltSession) handle(m *multilang.Message) {
	isOnlyStatus := m.Command == multilang.Sync || m.Command == multilang.Started
	s.spoke = s.spoke || !isOnlyStatus
	if m.Command == multilang.Error && m.TupleIDOK {
		s.handleError(m)
		return
	}
	if s.handleCommon(m) {
		return
	}
	switch m.Command {
	case multilang.Emit:
		s.handleEmit(m)
	case multilang.Ack, multilang.Fail:
		s.NoteInitialized()
		s.answer(m)
	case multilang.Started:
		s.NoteInitialized()
	case multilang.Results, multilang.Projection:
		s.handleBlockMessage(m)
	case multilang.Get:
		s.answerGet(m)
	case multilang.Put:
		s.put(m)
	case multilang.Timer:
		if err := s.Memory.Timers.Change(m, s.InFlight.Time(m.TupleID)); err != nil {
			s.ReportLost(s.p.PID(), err.Error())
		}
	case multilang.Sync:
		if !m.Initializing {
			s.NoteInitialized()
		}
		if s.showsHanging(m) {
			s.noteBusy(m)
		}
		s.heartbeatAnswered(m)
	default:
		s.warn("a bolt can't say "+m.Command.String(), slog.String("command", m.Command.String()))
	}
}

// answerEmit sends the task IDs of an emit unless the child knows them already, and those of later emits when it is time. If the
// child has sent more messages already, it does not wait, and the answer can go out together with others.
func (s *boltSession) answerEmit(targets []route.Target, told bool) {
	if told && !s.idsAhead.Low() {
		return
	}
	s.mu.Lock()
	if !told {
		s.ids = session.AppendIDs(s.ids[:0], targets)
		s.urgent = multilang.AppendTaskIDs(s.urgent, s.ids)
	}
	if s.idsAhead.Low() {
		s.urgent, _ = s.idsAhead.Append(s.urgent, 0)
	}
	s.mu.Unlock()
	switch {
	case s.p.Buffered():
		s.waits = 0
	case s.replyNow():
		// the child has sent nothing after its emits, as a library does that waits for task IDs
		if s.waits++; s.waits > waitsForIDs && s.idsAhead == nil {
			s.p.Linger()
		}
	default:
		s.WakeUp()
	}
}

// reply sends urgent frames at once if the child accepts them without blocking. Otherwise the writer sends them, because the
// child may itself be blocked until the reader reads on.
func (s *boltSession) reply() {
	if !s.replyNow() {
		s.WakeUp()
	}
}

func (s *boltSession) replyNow() (all bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.urgent) == 0 {
		return true
	}
	if !s.writing.TryLock() {
		return false
	}
	defer s.writing.Unlock()
	if !s.p.TryWrite(s.urgent) {
		return false
	}
	s.urgent = s.urgent[:0]
	return true
}
