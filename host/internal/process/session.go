package process

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"math"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/child"
	"github.com/gstorm/gstorm/host/internal/drain"
	"github.com/gstorm/gstorm/host/internal/task"
	"github.com/gstorm/gstorm/host/session"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/multilang"
)

// WatchEvery is the interval at which a child is checked for hanging.
const WatchEvery = time.Second

// childSession is one process of a task and what is known about it. Child.start creates it.
type childSession struct {
	*Child
	p           task.Process
	generation  int // number of this start of the task, from 1
	started     time.Time
	initialized onceFlag               // it has sent a message other than its PID, logs, and that it is initializing
	progress    onceFlag               // it has emitted or acked something, so its death does not count towards the restart limit
	failed      atomic.Bool            // it has reported an error
	handling    atomic.Bool            // the reader is handling a message and reads no others, so silence means nothing
	inputClosed atomic.Bool            // its input was closed
	dismissed   atomic.Bool            // it has ignored that, and was sent SIGTERM
	worksOn     atomic.Bool            // it works in the background on tuples that it has acked
	ended       atomic.Bool            // it has said that it exits in order
	awaiting    atomic.Pointer[string] // what it waits for before it exits, "": nothing; nil: it has not reported that
	stuck       atomic.Int64           // how long its process has been in one call, or has not answered, in ns
	busy        atomic.Int64           // how long its current handler has been running, in ns; 0: unknown
	load        atomic.Uint64          // how many cores the process has used lately, as the bits of a float64
	runnable    atomic.Bool            // it has used or waited for a core for most of the last second
	sent        atomic.Int64           // when the last heartbeat was written, in ns since 1970
	lifetime    lifetime
	overdue     bool   // it has not ended within its limit, and was stopped
	level       string // log level that the child was last told
	faults      int    // number of messages that were invalid; warnings about them are throttled

	inside     bool                  // used by the reader: it is inside the gate
	emitted    gstorm.Tuple          // used by the reader: the tuple that is being emitted
	idsAhead   *session.TaskIDsAhead // used by the reader; nil: the child gets task IDs after each emit
	keepsEarly bool                  // the child's library keeps input that comes before it is asked for
}

// onceFlag is a flag that is never cleared. Setting it again only costs a read.
type onceFlag struct{ atomic.Bool }

func (o *onceFlag) set() {
	if !o.Load() {
		o.Store(true)
	}
}

// stop asks the child to end by closing its input, waits up to a limit for it to finish its work, and then stops it.
func (s *childSession) stop(ctx context.Context, limit *drain.Limit) {
	s.inputClosed.Store(true)
	if err := s.p.CloseInput(); err != nil {
		s.Log.Debug("close input", slog.Any("error", err))
	}
	if !s.awaitExit(ctx, limit) {
		s.overdue = true
		s.Log.Warn("component does not end, it is stopped", slog.Int("pid", s.p.PID()), slog.Duration("limit", s.Env.Drain.State().EndLimit()))
		_ = s.p.Stop(ctx) // Recv returns the same
	}
}

// exitedEarly reports whether a child that was told to end exited before its library had ended in order, because user code made
// it exit.
func (s *childSession) exitedEarly(death *child.Death) bool {
	if !s.p.Extension().Has(multilang.FeatureEnd) || s.ended.Load() {
		return false // other libraries do not say when they end
	}
	if death.ExitCode == 0 && death.Signal == "" {
		death.Hint = cmp.Or(death.Hint, "it left before it had ended in order: "+child.ExitHint)
	}
	return true
}

// reportEnd reports an end that was asked for and went wrong. Exit codes of libraries that only know the classic protocol mean nothing,
// because they exit with any code when their input ends. last says that no other process of the task follows.
func (s *childSession) reportEnd(death *child.Death, last bool) {
	failed := s.exitedEarly(death) || death.Signal != "" && !s.dismissed.Load() || death.ExitCode != 0 && s.p.Extension() != nil
	if !failed {
		return
	}
	cause := s.died(death, 0)
	if last {
		s.loseLastResults(cause)
	}
}

// loseLastResults counts as lost what the task's last process would have written or emitted when it closed, unless a loss is known.
func (s *childSession) loseLastResults(cause *acker.Cause) {
	continues := s.Env.Drain.State().Continues()
	unanswered := s.InFlight != nil && !s.InFlight.Handled() // these tuples fail
	if s.p.Extension() != nil && !continues && !unanswered && s.Count.Lost.Load() == 0 {
		s.Lose(1, "did not close properly, so its last results may be missing: it "+cause.Death)
	}
}

// receive handles the child's messages until there are no more. Whenever no further message is in memory, it sends what they have
// led to: first what the child waits for (reply), then emitted tuples and answers.
func (s *childSession) receive(handle func(*multilang.Message), reply func()) {
	var m multilang.Message
	for {
		err := s.p.Recv(&m)
		if err != nil && !s.isBadMessage(err) {
			break
		}
		if !s.handling.Load() {
			s.handling.Store(true) // while this message waits for room in a queue, the child is not the one who is silent
		}
		if err == nil {
			m.Msg = s.Hide(m.Msg)
			handle(&m)
			if m.Command != multilang.Pid && m.Command != multilang.Log && !m.Initializing {
				s.initialized.set()
			}
			if m.Alike > 0 {
				continue // the next message is in memory
			}
		}
		if !s.p.Buffered() {
			reply()
			s.flush()
		}
		s.handling.Store(false)
	}
	s.flush()
}

// handleCommon handles the messages that both spouts and bolts may send. It reports whether the message was one of them.
func (s *childSession) handleCommon(m *multilang.Message) bool {
	switch m.Command {
	case multilang.Pid:
	case multilang.Log:
		s.Log.LogAttrs(context.Background(), level(m.Level), m.Msg, slog.Int("pid", s.p.PID()), slog.String("stream", "log"))
	case multilang.Error:
		s.warnOfUnclassified(m)
		s.reportError(s.readError(m), "")
	case multilang.Background:
		s.worksOn.Store(!m.Idle)
	case multilang.End:
		s.awaiting.Store(&m.Msg)
		s.ended.Store(m.Msg == "")
	case multilang.Profile:
		if !s.Task.Profile.Add(m.Params) {
			s.warn("samples that can't be read")
		}
	case multilang.Steps:
		s.readSteps(m)
	case multilang.Metrics:
		// the examples of Storm count with rpcMetrics of storm.py, which cannot say so in the message
		s.SetMetric(m.Name, m.Params, m.Counts || s.keepsEarly)
	case multilang.Unknown:
		s.warn("unknown command", slog.String("command", m.Name))
	default:
		return false
	}
	return true
}

// childError is an error that the child has sent.
type childError struct {
	stats.ComponentError
	bug         bool // see report.IsBug
	aboutTuples bool
}

// readError records an error as the reason of later failures, and returns it for reportError; nil: it is ignored.
func (s *childSession) readError(m *multilang.Message) *childError {
	if s.inputClosed.Load() && s.p.Extension() == nil {
		// storm.py and storm.rb report the end of their input as an error
		s.Log.Debug("error after the end of its input", slog.String("error", m.Msg))
		return nil
	}
	s.failed.Store(true)
	s.p.Reported(m.Msg, m.File, m.Line)
	e := stats.ComponentError{PID: s.p.PID(), Message: m.Msg, File: m.File, Line: m.Line, Tuple: tupleID(m), Lost: m.Lost}
	if s.Env.Drain.State().Carried() && s.InFlight != nil && s.InFlight.Waiting() {
		e.Lost = 0 // it reports the work for its unanswered tuples, which the next run gets
	}
	return &childError{ComponentError: e, bug: s.reported.Add(m), aboutTuples: e.Tuple != "" || m.Params != nil}
}

// reportError counts and logs an error, which may be nil. row is the place of its tuple in the source; "": unknown.
func (s *childSession) reportError(e *childError, row string) {
	switch {
	case e == nil:
	case e.bug && s.StopsAtBugs():
		s.ReportBug(e.ComponentError, row)
	case e.aboutTuples && e.Lost == 0:
		s.ReportRow(e.ComponentError, row)
	default:
		s.ReportError(e.ComponentError)
	}
}

// warn logs a mistake in the child's messages: the first five, then less and less often.
func (s *childSession) warn(text string, attrs ...slog.Attr) {
	s.faults++
	if s.faults&(s.faults-1) == 0 || s.faults <= 5 { // 1 to 5, then each power of two
		attrs = append(attrs, slog.Int("pid", s.p.PID()), slog.Int("faults", s.faults))
		s.Log.LogAttrs(context.Background(), slog.LevelWarn, text, attrs...)
	}
}

// isBadMessage handles an error of Recv. It reports whether the session can continue.
func (s *childSession) isBadMessage(err error) bool {
	var frame *multilang.FrameError
	if !errors.As(err, &frame) {
		return false
	}
	s.warn("not a message: "+frame.Cause.Error(), slog.String("text", frame.Text))
	return true
}

// enter has the reader enter the gate of checkpoints, unless it is inside. It stays there until the next flush.
func (s *childSession) enter() {
	if !s.inside {
		s.inside = true
		s.EnterGate()
	}
}

// flush sends the emitted tuples and the answers, and leaves the gate.
func (s *childSession) flush() {
	if !s.inside {
		return
	}
	defer s.Gate.Leave()
	s.inside = false
	s.Messages.Lock()
	s.Out.Flush()
	s.Messages.Unlock()
	s.Answers.Flush()
}

// watch kills the child when it hangs. It returns when the process has ended. heartbeat asks the writer for a heartbeat; nil for
// spouts, whose protocol has none. owes reports whether the child has anything to answer.
func (s *childSession) watch(heartbeat func(), owes func() bool) {
	liveness := child.NewLiveness(s.CallLimit())
	ticker := time.NewTicker(WatchEvery)
	defer ticker.Stop()
	var used, wanted CoreLoad
	defer s.runnable.Store(false)
	defer s.load.Store(0)
	defer s.stuck.Store(0)
	for {
		select {
		case <-s.p.Done():
			return
		case <-ticker.C:
		}
		s.checkAge()
		if s.Memory.Table != nil { // state also changes between reports
			s.publishSteps()
		}
		if !s.Env.Begun() {
			continue // there are no tuples yet, and hundreds of heartbeats would take the processors from those that start
		}
		cpu, known := s.p.CPUTime()
		if known {
			s.load.Store(math.Float64bits(used.Cores(cpu.Used, time.Now())))
			s.runnable.Store(wanted.Cores(cpu.Used+cpu.Queued, time.Now()) > 0.5)
		}
		if s.inputClosed.Load() && s.computing() {
			continue // it can get no heartbeat, and the drain limit applies
		}
		verdict, reason := liveness.Check(child.Vitals{
			Now: time.Now(), Heard: s.p.LastHeard(), Sent: time.Unix(0, s.sent.Load()),
			Paused: s.handling.Load() || !owes(), Busy: time.Duration(s.busy.Load()), CPU: cpu, CPUKnown: known,
		})
		s.stuck.Store(int64(max(time.Duration(s.busy.Load()), liveness.Silence())))
		switch {
		case verdict == child.Hung && !s.initializing():
			s.p.Kill(reason)
		case verdict == child.SendHeartbeat && heartbeat != nil:
			heartbeat()
		}
	}
}

// initializing reports whether the child may still be initializing user code, which most libraries do after they have sent their
// PID. This may take as long as a start, not only as long as a silence.
func (s *childSession) initializing() bool { return !s.initialized.Load() && s.withinStartTimeout() }

func (s *childSession) withinStartTimeout() bool {
	limit := s.Settings.StartTimeout
	cpu, _ := s.p.CPUTime()
	return limit < 0 || cpu.Own(time.Since(s.started)) < limit
}

// noteBusy records how long the child's code has been running, by its answer to a heartbeat. An initialization is no handler: it
// is killed only when it has exceeded both the start timeout and the limit of a handler.
func (s *childSession) noteBusy(m *multilang.Message) {
	busy := time.Duration(m.Busy * float64(time.Second))
	if !m.Initializing {
		s.busy.Store(int64(busy))
		return
	}
	if limit := child.NewLiveness(s.Settings.Silence).Limit; limit > 0 && busy > limit && !s.withinStartTimeout() {
		s.p.Kill("hung: not initialized within " + s.Settings.StartTimeout.String() + " of its start (limit: " + gstorm.StartTimeout + ")")
	}
}

// invalid returns the message for a value that cannot be encoded, with its field.
func (s *childSession) invalid(m *multilang.Message) string {
	return s.Out.FieldName(m.Stream, m.Invalid.Field) + " of an emit on stream \"" + m.Stream + "\": " + m.Invalid.Error()
}

// tuple returns the tuple of an emit. It is valid until the next call.
func (s *childSession) tuple(m *multilang.Message) *gstorm.Tuple {
	t := &s.emitted
	t.Source, t.Values, t.JSON, t.Packed = nil, nil, m.Tuple, m.Packed
	return t
}

func level(l multilang.Level) slog.Level {
	switch l {
	case multilang.LevelTrace:
		return slog.LevelDebug - 4
	case multilang.LevelDebug:
		return slog.LevelDebug
	case multilang.LevelWarn:
		return slog.LevelWarn
	case multilang.LevelError:
		return slog.LevelError
	}
	return slog.LevelInfo
}

// warnOfUnclassified says that no rule can match an error of a bolt whose library names no classes.
func (s *childSession) warnOfUnclassified(m *multilang.Message) {
	if s.Settings.Errors != nil && s.Component.Kind == gstorm.BoltKind && m.Class == "" && len(m.Params) == 0 {
		s.WarnOnce("unclassified "+s.Component.ID, 0, "this bolt has reported an error without its class, as storm.py, storm.rb and storm.js do, so retry_on and dead_letter_on "+
			"do not apply to it: to outlast an outage, raise "+gstorm.RetryMax+" or leave it unset")
	}
}

// tupleID returns the ID of the tuple that a message is about, for people; "" if it is about none.
func tupleID(m *multilang.Message) string {
	switch {
	case m.TupleIDOK && m.LastID > m.TupleID:
		return formatID(m.TupleID) + " to " + formatID(m.LastID)
	case m.TupleIDOK:
		return formatID(m.TupleID)
	}
	return string(m.ID)
}

func formatID(id uint64) string { return strconv.FormatUint(id, 10) }
