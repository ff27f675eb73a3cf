package process

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/child"
	"github.com/gstorm/gstorm/host/internal/task"
	"github.com/gstorm/gstorm/host/internal/tree"
	"github.com/gstorm/gstorm/host/session"
	"github.com/gstorm/gstorm/multilang"
)

// spoutSession is one process of a spout's task. The spout loop writes commands and waits for their sync, receive reads, and
// watch detects hanging. It implements SpoutDriver.
type spoutSession struct {
	*childSession
	loop       *task.SpoutLoop
	synced     chan struct{}             // holds one element when the outstanding command was answered
	frame      []byte                    // scratch memory of the loop
	errors     session.ErrorStreak       // used by the loop
	answering  *session.AnsweredCommands // used by the loop
	batches    bool                      // the child supports batches
	positions  bool                      // the child tells where its source is
	takesFails bool                      // see tree.Message.Returnable
	ahead      *session.CommandsAhead    // used by the loop; nil: the child gets one command at a time, or batches
	acks       [][]byte                  // used by the loop: message IDs that tell has gathered
	fails      [][]byte                  // used by the loop: the same for fails
	ids        []byte                    // scratch memory of the reader
	early      [][]int32                 // task IDs for emits before the PID; they must not be sent before it

	acksSinceNext   int  // used by the loop
	warnedOfRetries bool // used by the loop

	writing sync.Mutex // held for one write: the loop writes commands, the reader task IDs

	mu       sync.Mutex // guards all below
	protocol *multilang.Session
	emits    int // since the loop asked for tuples
	round    session.Round
	faults   int  // errors that were reported since then
	loses    bool // it has skipped a record that it could not handle
}

// begin handles the messages that came with the answer to the handshake. They are in memory already.
func (s *spoutSession) begin() error {
	if err := s.protocol.Write(multilang.HandshakeFrame); err != nil {
		return err
	}
	var m multilang.Message
	for !s.protocol.Ready() {
		if err := s.p.Recv(&m); err != nil {
			if s.isBadMessage(err) {
				continue
			}
			return err
		}
		s.handle(&m)
	}
	for _, tasks := range s.early {
		s.reply(tasks)
	}
	s.early = nil
	return nil
}

func (s *spoutSession) handle(m *multilang.Message) {
	s.mu.Lock()
	effect := s.protocol.Receive(m)
	switch m.Command {
	case multilang.Emit:
		s.emits++
		s.round.Emits++
	case multilang.Error:
		s.faults++
		s.loses = s.loses || m.Lost > 0
	}
	if effect.Verdict == multilang.Done {
		s.round.Synced()
	}
	question, _ := s.protocol.Outstanding()
	s.mu.Unlock()
	if effect.Verdict == multilang.Done || m.Command == multilang.Emit && question == multilang.NextFrame {
		s.NoteInitialized() // it reads commands only after its initialization
	}
	switch effect.Verdict {
	case multilang.Done:
		if effect.Left > 0 {
			return
		}
		select {
		case s.synced <- struct{}{}:
		default:
		}
		return
	case multilang.Surplus, multilang.Exhausted, multilang.Ready:
		return
	}
	if s.handleCommon(m) {
		return
	}
	if m.Command == multilang.Position {
		s.enter() // an offset belongs to the same checkpoint as the tuples before it
		s.Memory.Offset = bytes.Clone(m.Params)
		return
	}
	if m.Command != multilang.Emit {
		s.warn("a spout can't say "+m.Command.String(), slog.String("command", m.Command.String()))
		return
	}
	s.enter()
	s.warnOfLateEmit()
	s.emit(m, effect)
}

// seek tells the process where to continue, if an earlier one or an earlier run has told an offset.
func (s *spoutSession) seek(ctx context.Context) error {
	at := s.Memory.ResumeOffset()
	switch {
	case at == nil:
		return nil
	case !s.positions:
		s.Log.Warn("the spout no longer reports offsets, so it does not resume at the stored one")
		return nil
	}
	return s.command(ctx, multilang.SeekFrame, multilang.AppendSeek(s.frame[:0], at))
}

// emit answers with task IDs if the child waits for them, opens a tree if the message has an ID, and sends the tuple. The order
// matters: the tree may end at once, and the command that says so must come after the task IDs.
func (s *spoutSession) emit(m *multilang.Message, effect multilang.Effect) {
	s.progress.set()
	defer s.countTuple() // last: it may have the process replaced, which must wait for this tuple's tree
	s.Messages.Lock()
	defer s.Messages.Unlock()
	// copied, because the ID is kept until the tree ends and must not keep the reader's memory alive
	owner := tree.Message{Raw: bytes.Clone(m.ID), Generation: int32(s.generation)}
	reliable := m.ID != nil && !s.Settings.Untracked
	owner.Returnable, owner.Unreliable = s.takesFails && reliable, s.Env.Atomic && !reliable && !s.positions
	s.loop.NoteMessage(&owner)
	t := s.tuple(m)
	targets, _, fault := s.route(m, t)
	owner.Source = t.Source
	if m.ID != nil {
		s.Messages.Keep(&owner, t, m.Task)
	} else {
		s.Messages.KeepSilent(&owner, t, m.Task)
	}
	switch {
	case !effect.TaskIDs:
	case effect.Verdict == multilang.Hold:
		s.early = append(s.early, taskIDs(targets))
	default:
		s.reply(taskIDs(targets))
	}
	if asks(m) && effect.Verdict == multilang.Deliver {
		s.sendTaskIDsAhead()
	}
	if fault != "" {
		s.refuse(owner, fault)
		return
	}
	at, err := s.loop.Admit(t)
	if err != nil {
		s.loop.Reject(t, m.Task, owner.Position(0), s.p.PID(), err)
		s.loop.Drop(owner)
		return
	}
	if m.ID == nil && s.loop.Tracker.Origin == nil && !s.Env.Atomic {
		s.childSession.Out.Send(t, targets, nil)
		return
	}
	s.loop.Send(owner, t, targets, at)
}

func (s *spoutSession) refuse(owner tree.Message, reason string) {
	if owner.Raw == nil {
		s.ReportLost(s.p.PID(), reason)
	} else {
		s.Report(s.p.PID(), reason)
		s.loop.Refuse(owner, s.p.PID(), reason)
	}
}

// reply sends task IDs. It ignores errors: they mean that the child has died, which the reader notices.
func (s *spoutSession) reply(tasks []int32) {
	s.mu.Lock()
	err := s.protocol.Write(multilang.TaskIDsFrame)
	s.mu.Unlock()
	if err != nil {
		return
	}
	s.ids = multilang.AppendTaskIDs(s.ids[:0], tasks)
	s.writing.Lock()
	defer s.writing.Unlock()
	_ = s.p.Write(s.ids)
}

// sendTaskIDsAhead sends the child the task IDs of later emits if it is time and the child accepts them without blocking. The
// reader must not wait, because the child may itself be blocked until the reader reads on.
func (s *spoutSession) sendTaskIDsAhead() {
	if !s.idsAhead.Low() || !s.writing.TryLock() {
		return
	}
	defer s.writing.Unlock()
	frames, n := s.idsAhead.Append(s.ids[:0], child.AtOnce)
	s.ids = frames
	if !s.p.TryWrite(frames) {
		s.idsAhead.Withdraw(n)
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	_ = s.protocol.WriteAhead(n) // cannot fail, because every earlier emit was answered
}

// owes reports whether the child has a command to answer.
func (s *spoutSession) owes() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, outstanding := s.protocol.Outstanding()
	return outstanding
}

// Gone returns a channel that is closed when the process has ended.
func (s *spoutSession) Gone() <-chan struct{} { return s.p.Done() }

// Flush does nothing: the reader flushes.
func (s *spoutSession) Flush() {}

// Activate implements task.SpoutDriver.
func (s *spoutSession) Activate(ctx context.Context) error {
	if s.Settings.Activate == "never" {
		return nil
	}
	return s.command(ctx, multilang.ActivateFrame, multilang.AppendActivate(s.frame[:0]))
}

// Deactivate implements task.SpoutDriver.
func (s *spoutSession) Deactivate(ctx context.Context) error {
	if s.Settings.Activate == "never" {
		return nil
	}
	return s.command(ctx, multilang.DeactivateFrame, multilang.AppendDeactivate(s.frame[:0]))
}

// Credit implements task.SpoutDriver.
func (s *spoutSession) Credit() int {
	switch {
	case s.batches:
		return task.MaxCredit
	case s.ahead != nil:
		return s.ahead.Credit()
	}
	return 1
}

// Next implements task.SpoutDriver.
func (s *spoutSession) Next(ctx context.Context, n int) (emitted, finished bool, err error) {
	s.mu.Lock()
	s.emits, s.faults = 0, 0
	s.mu.Unlock()
	s.acksSinceNext = 0
	s.warnOfRetries()
	switch {
	case s.batches:
		err = s.ask(ctx, n)
	case s.ahead != nil:
		err = s.commands(ctx, s.ahead.Calls(n))
	default:
		err = s.command(ctx, multilang.NextFrame, multilang.AppendNext(s.frame[:0]))
	}
	if errors.Is(err, multilang.ErrFinished) {
		return false, true, nil // the spout said so between two commands
	}
	if err != nil {
		return false, false, err
	}
	s.mu.Lock()
	emits, faults, loses, finished := s.emits, s.faults, s.loses, s.protocol.Finished()
	s.mu.Unlock()
	if s.errors.Add(emits > 0, faults > 0, time.Now()) && s.errors.TooLong(loses || s.progress.Load(), s.Settings.Silence, s.Settings.RestartMax) {
		s.p.Kill(fmt.Sprintf("it reported an error at each of its last %d calls and emitted nothing", s.errors.Calls))
		<-s.p.Done()
		return false, false, task.ErrGone
	}
	return emits > 0, finished, nil
}

// Notify implements task.SpoutDriver.
func (s *spoutSession) Notify(ctx context.Context, o *acker.Outcome[tree.Message]) error {
	acked := o.Kind == acker.Acked
	if acked {
		s.acksSinceNext++
	}
	switch {
	case s.gathers() && acked:
		s.acks = append(s.acks, o.Owner.Raw)
	case s.gathers():
		s.fails = append(s.fails, o.Owner.Raw)
	case acked:
		return s.command(ctx, multilang.AckFrame, multilang.AppendSpoutAck(s.frame[:0], o.Owner.Raw))
	default:
		return s.command(ctx, multilang.FailFrame, multilang.AppendSpoutFail(s.frame[:0], o.Owner.Raw))
	}
	return nil
}

// gathers reports whether tell only gathers what the next frames will send.
func (s *spoutSession) gathers() bool { return s.batches || s.ahead != nil }

// Deliver implements task.SpoutDriver.
func (s *spoutSession) Deliver(ctx context.Context) error {
	s.warnOfRetries()
	switch {
	case len(s.acks)+len(s.fails) == 0:
		return nil
	case s.batches:
		return s.ask(ctx, 0)
	}
	return s.commands(ctx, 0)
}

// commands sends what tell has gathered, followed by a number of next commands. The commands of one write are waited for
// together; each has its own sync.
func (s *spoutSession) commands(ctx context.Context, nexts int) error {
	acks, fails := s.acks, s.fails
	defer s.forget()
	for asked := 0; asked < nexts || len(acks)+len(fails) > 0; {
		frame, n := s.frame[:0], 0
		fits := func(id []byte) bool { return n == 0 || len(frame)+len(id) < session.CommandsAheadBytes }
		last := multilang.AckFrame
		for ; len(acks) > 0 && fits(acks[0]); n++ {
			frame = multilang.AppendSpoutAck(frame, acks[0])
			acks = acks[1:]
		}
		for ; len(acks) == 0 && len(fails) > 0 && fits(fails[0]); n++ {
			frame, last = multilang.AppendSpoutFail(frame, fails[0]), multilang.FailFrame
			fails = fails[1:]
		}
		notices := n
		for ; len(acks)+len(fails) == 0 && asked < nexts && fits(nil); n++ {
			frame, last = multilang.AppendNext(frame), multilang.NextFrame
			asked++
		}
		began := time.Now()
		err := s.send(ctx, multilang.NextFrame, frame, func() error {
			s.round = session.Round{Notices: notices}
			return s.protocol.WriteCommands(n, last)
		})
		if err != nil {
			return err
		}
		if n > notices {
			s.mu.Lock()
			s.ahead.Record(s.round.Most, s.round.Fewest, time.Since(began)/time.Duration(n))
			s.mu.Unlock()
		}
	}
	return nil
}

// forget releases the gathered message IDs.
func (s *spoutSession) forget() {
	clear(s.acks)
	clear(s.fails)
	s.acks, s.fails = s.acks[:0], s.fails[:0]
}

// ask asks for up to n tuples and sends what tell has gathered.
func (s *spoutSession) ask(ctx context.Context, n int) error {
	frame := multilang.AppendCredit(s.frame[:0], n, s.acks, s.fails)
	fails := len(s.fails) > 0
	err := s.send(ctx, multilang.NextFrame, frame, func() error { return s.protocol.WriteCredit(n, fails) })
	if errors.Is(err, multilang.ErrFinished) {
		return err // nothing was sent
	}
	s.forget()
	return err
}

// command sends a command and waits for its sync.
func (s *spoutSession) command(ctx context.Context, kind multilang.Frame, frame []byte) error {
	return s.send(ctx, kind, frame, func() error { return s.protocol.Write(kind) })
}

// send sends a frame, if may permits it, and waits for its sync.
func (s *spoutSession) send(ctx context.Context, kind multilang.Frame, frame []byte, may func() error) error {
	s.frame = frame
	s.mu.Lock()
	err := may()
	s.mu.Unlock()
	if err != nil {
		return err
	}
	select {
	case <-s.synced: // from a command that was given up
	default:
	}
	if orders := s.appendProfile(s.appendLevel(nil)); orders != nil {
		frame = append(orders, frame...)
	}
	s.writing.Lock()
	err = s.p.Write(frame)
	s.writing.Unlock()
	if err != nil {
		<-s.p.Done()
		return task.ErrGone
	}
	if s.answering.Never(kind) {
		s.abandon()
		return nil
	}
	return s.await(ctx, kind)
}

func (s *spoutSession) await(ctx context.Context, kind multilang.Frame) error {
	var limit <-chan time.Time
	if s.answering.MayBeMissing(kind, s.Settings.Activate) {
		timer := time.NewTimer(s.Settings.AnswerLimit)
		defer timer.Stop()
		limit = timer.C
	}
	select {
	case <-s.synced:
		if limit != nil {
			s.answering.Answered(kind)
		}
		return nil
	case <-s.p.Done():
		return task.ErrGone
	case <-ctx.Done():
		return ctx.Err()
	case <-limit:
		s.answering.GiveUp(kind)
		s.abandon()
		s.Log.Warn("spout does not answer a command; from now on gstorm does not wait for the answer", slog.Int("pid", s.p.PID()),
			slog.String("command", kind.String()))
		return nil
	}
}

// abandon stops waiting for the answer to the outstanding command.
func (s *spoutSession) abandon() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.protocol.Abandon()
}
