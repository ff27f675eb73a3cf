package task

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/emit"
	"github.com/gstorm/gstorm/host/intake"
	"github.com/gstorm/gstorm/host/internal/checkpoint"
	"github.com/gstorm/gstorm/host/internal/hotkey"
	"github.com/gstorm/gstorm/host/internal/notify"
	"github.com/gstorm/gstorm/host/internal/redelivery"
	"github.com/gstorm/gstorm/host/internal/report"
	"github.com/gstorm/gstorm/host/internal/rounds"
	"github.com/gstorm/gstorm/host/internal/settings"
	"github.com/gstorm/gstorm/host/internal/stored"
	"github.com/gstorm/gstorm/host/internal/tree"
	"github.com/gstorm/gstorm/host/stopwatch"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/gosdk/background"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/service/deadletters"
)

// State is a task's state; the package comment shows the transitions.
type State int32

// The states of a task.
const (
	Starting State = iota
	Running
	Draining
	Stopped
)

// transitions are the allowed changes of a task's state.
var transitions = map[State][]State{
	Starting: {Running, Stopped},
	Running:  {Starting, Draining, Stopped},
	Draining: {Starting, Stopped},
}

// String returns the name of the state in statistics.
func (s State) String() string {
	return [...]string{"starting", "running", "draining", "stopped"}[s]
}

// Task is the common part of all tasks.
type Task struct {
	*report.Reporter
	Env        *Env
	Settings   settings.Task
	Queue      *transfer.Queue // nil for spouts
	Inputs     *intake.Inputs  // nil for spouts
	Out        *emit.Emitter
	Letters    *redelivery.DeadLetters // nil: the task begins no trees
	Mailbox    *rounds.Mailbox         // nil: the tasks of its component are not in lockstep
	Messages   *redelivery.Messages    // nil for bolts
	Memory     *Memory
	Profile    report.Profile
	Gate       *checkpoint.Gate // nil: there are no checkpoints
	Unfinished func() bool      // reports whether a bolt with windows has results or a watermark to handle; nil for others
	CloseSome  chan chan<- bool // see CloseSomeWindows; nil: the bolt is no spill.Advancer
	// Settle is called by a checkpoint while the task is stopped. It returns why the task can't be stored now; "": it can. nil: it always can.
	Settle          func() string
	Cursor          *intake.Cursor         // by which the component gets its tuples; nil for spouts
	InCall          int                    // how many of the tuples that the cursor has handed over are in a call of Go code that lets checkpoints in
	opening         atomic.Bool            // Open has not returned
	habits          atomic.Pointer[Habits] // nil: the bolt is no process
	loose           atomic.Bool            // see NoteLoose
	looseBefore     atomic.Uint64          // see BoundLoose
	releasing       atomic.Bool            // tuples may have left Redeliveries, and are not in flight yet
	poison          redelivery.Poison
	checksOrder     sync.Once      // see warnOfOvertaking
	writesGroups    bool           // the component is the process of a sink, and only gets the groups of its outbox
	chunks          *stored.Chunks // only checkpoints use this and the next two
	queued          storedQueue
	unencodable     string        // why the last checkpoint could not store its tuples; "": it could
	carried         atomic.Int64  // number of its tuples in the last checkpoint
	restored        *restoredTree // nil: it has no tuples of an earlier run
	stuck           stuckTuples
	obsolete        *redelivery.ObsoleteCalls // nil: the component is no function of SQL, or keeps its calls in order
	unanchored      func()                    // see unanchoredBy
	Answers         *intake.Answers
	InFlight        *intake.InFlight   // nil for spouts
	Redeliveries    *redelivery.Tuples // nil for spouts, and where failed tuples fail their trees
	QueueFirst      bool               // the next batch is from the queue, even if redeliveries are due; the goroutine that takes batches sets it
	Ordered         bool               // a failed tuple holds back the later ones of its key; set before the task runs
	AnswersAtOnce   bool               // the component holds no tuples beyond their calls, and copies values that it keeps; set before the task runs
	keys            keyReaders
	operators       atomic.Pointer[[]stats.Operator]
	typed           *typedSources                  // nil: the host converts none of its tuples
	hotKeys         atomic.Pointer[hotkey.Sampler] // nil: no input has a fields grouping
	Busy            *stopwatch.Watch               // runs while the task is working; see stats.Task
	held            *stopwatch.Watch               // runs while emitted tuples wait for room in queues
	limited         *stopwatch.Watch               // runs while a spout has as many open trees as it may have
	Process         CurrentProcess
	Initializing    func() bool       // reports whether the bolt's process may still be initializing; nil for Go code
	Background      *background.Group // background work of a Go component; nil before it is opened
	Defers          atomic.Bool       // the bolt will emit more for the input that it has acked
	Called          atomic.Int64      // when the spout's current call began, by the worker's clock; 0: it is in none
	Call            CurrentCall
	SlowCalls       atomic.Uint64 // successful calls of a bolt in Go that took slowTuple or longer
	state           atomic.Int32
	up              atomic.Bool            // it has been ready once
	broken          atomic.Pointer[string] // see Break
	Done            chan struct{}          // closed when the task has ended
	Afterwards      func(context.Context)  // runs from then on, at most until the end of the run; nil: nothing does
	End             chan struct{}          // closed when the task is told to end; a bolt first handles its queue
	Replacing       chan struct{}          // holds one element when the task's process is to be replaced
	Wake            chan struct{}          // holds one element when a bolt has to be written something, or has timers to be called for
	HeartbeatWanted atomic.Bool            // a heartbeat is wanted, to find out whether the bolt's process is still working
	Level           atomic.Pointer[string] // log level of the component; nil or "": its own
	Flushing        Flushing
	readyOnce       sync.Once
	readiness       readiness
	Stepping        *Stepping     // nil: the worker is not stepped
	Probes          chan struct{} // Go code receives from it wherever it waits for work; nil: the worker is not stepped

	Computing func() bool // reports whether the component is in a computation that has no result yet; nil: unknown

	// What a bolt's process and the checkpoints tell each other.
	Closing         Closing
	Keeps           atomic.Bool   // a handler has returned without an answer to its tuple
	FailsBatches    atomic.Bool   // the user's code has failed a tuple after its handler
	DetachedBefore  atomic.Uint64 // nothing waits for the unanswered tuples below this ID
	LastTick        atomic.Uint64 // ID of the tick that the process has got for its end; 0: none
	LastTicksWanted atomic.Bool
	ProbeWanted     atomic.Bool // like HeartbeatWanted, but only if no heartbeat is unanswered
}

// Enter changes the task's state. It panics for a change that the table does not allow, which is a bug.
func (t *Task) Enter(next State) {
	now := t.Status()
	for _, allowed := range transitions[now] {
		if allowed == next {
			t.state.Store(int32(next))
			return
		}
	}
	if now != next {
		panic(fmt.Sprintf("host: task %d goes from %s to %s", t.ID, now, next))
	}
}

// Break records the error for which the topology fails because of this task.
func (t *Task) Break(err error) { t.broken.Store(new(t.Hide(err.Error()))) }

// Status returns the task's state.
func (t *Task) Status() State { return State(t.state.Load()) }

// Stopped reports whether the task has ended.
func (t *Task) Stopped() bool { return t.Status() == Stopped }

// BeginsTrees returns the tracker of the task. The first call, before the task runs, creates it and the task's dead letters.
func (t *Task) BeginsTrees() *tree.Tracker {
	w := t.Env
	if w.Trackers[t.ID] == nil {
		var timeout time.Duration // bolts time out the tuples that they hold, but the caller of a function also waits for queues
		if t.Component.Function() != "" {
			timeout = t.Settings.MessageTimeout
		}
		w.Trackers[t.ID] = tree.NewTracker(t.ID, timeout, w.treeClock(), w.Seed)
		var checkpoint func()
		if w.Checkpoints != nil {
			checkpoint = w.Checkpoints.Request
			w.Trackers[t.ID].FollowReplays()
		}
		t.Letters = redelivery.NewDeadLetters(t.Reporter, redelivery.DeadLetterOptions{
			List: w.Letters, Capacity: t.Settings.DeadLetters, Max: t.Settings.RetryMax, Rejects: t.ReplaysInputs(), Home: t.home, Checkpoint: checkpoint,
			Stream: w.letterStream(t.Component, t.Gate.Closed), Gate: t.Gate, Overwrites: w.Plan.OverwrittenSink(t.Component),
			Wake: func() {
				w.Trackers[t.ID].Signal()
				t.WakeUp()
			},
		})
	}
	return w.Trackers[t.ID]
}

// SharedTrees returns what lets the task's tuples without IDs share trees; nil: each needs its own. They can share if none can fail its tree,
// as with checkpoints and dead letters, and if none can keep the others open by being slow. It is called when all tasks are built.
func (t *Task) SharedTrees() *tree.Shared {
	w := t.Env
	if w.Checkpoints == nil || w.Letters == nil || w.Manual != nil || !t.Settings.Acking || t.Settings.MaxPending > 0 || !t.AnsweredAtOnce() {
		return nil
	}
	return w.Trackers[t.ID].Share()
}

// AnsweredAtOnce reports whether all tasks that the task's trees reach have AnswersAtOnce. It is called when all tasks are built.
func (t *Task) AnsweredAtOnce() bool {
	return t.Env.answerAtOnce(t.Component, map[*plan.Component]bool{})
}

func (w *Env) answerAtOnce(from *plan.Component, seen map[*plan.Component]bool) bool {
	for _, consumers := range from.Consumers {
		for _, consumer := range consumers {
			c := w.Plan.Component(consumer.Component)
			if seen[c] {
				continue
			}
			seen[c] = true
			if a := w.answering(c); !a.AtOnce || !a.Sink && !w.answerAtOnce(c, seen) { // what a sink emits begins trees
				return false
			}
		}
	}
	return true
}

// Answering is how the tasks of a bolt answer their tuples.
type Answering struct {
	AtOnce bool // see Task.AnswersAtOnce
	Sink   bool // it is a transactional sink
}

func (w *Env) answering(c *plan.Component) Answering {
	i := slices.IndexFunc(c.TaskIDs, w.Has)
	if w.TakesBlocks(c) {
		return Answering{AtOnce: true}
	}
	if i < 0 {
		return w.Elsewhere[c.ID]
	}
	t := w.Tasks[c.TaskIDs[i]]
	return Answering{AtOnce: t.AnswersAtOnce, Sink: t.Memory.Outbox != nil}
}

// EnterGate enters the gate in order to emit. It first waits for the room that the task's last emits have not waited for.
func (t *Task) EnterGate() {
	if t.Gate != nil {
		t.Out.AwaitRoom(t.Env.isCarried)
		t.Gate.Enter()
	}
}

// WakeUp has the task's goroutine look whether there is something to do.
func (t *Task) WakeUp() { notify.Send(t.Wake) }

// Ending reports whether the task was told to end.
func (t *Task) Ending() bool { return notify.Closed(t.End) }

// NewAnswers returns a collection of answers of the task for one goroutine.
func (t *Task) NewAnswers() *intake.Answers {
	return intake.NewAnswers(intake.AnswersOptions{
		Update: t.Env.Update, Tasks: len(t.Env.Plan.Tasks), Inputs: t.Inputs, Traces: t.Env.Traces,
		Lost: func(c *acker.Cause) {
			if !t.Env.Drain.State().Carried() {
				t.Lose(1, report.LossReason(c))
			}
		},
	})
}

// UseCursor makes c the cursor by which the task's component gets its tuples.
func (t *Task) UseCursor(c *intake.Cursor) {
	*c, t.Cursor = intake.NewCursor(t.Inputs, t.Component.ID, t.ID, t.Env.Traces), c
	c.Sample = t.sampleKeys()
}

// DropRest gives up the tuples of a batch that were not handed over, because the task was cut.
func (t *Task) DropRest(c *intake.Cursor) { t.Drop(c.Rest(), AbortedInput) }

// Replace asks the task to replace its process, unless that is already asked for.
func (t *Task) Replace() { notify.Send(t.Replacing) }

// SetLevel sets the log level of the task's component, by name; "": the component's own.
func (t *Task) SetLevel(name string) {
	if before := t.Level.Swap(&name); before != nil && *before == name {
		return
	}
	t.WakeUp()
}

// ReplaysInputs reports whether the task can have dead letters of tuples that it has received, whatever gstorm.retry.max is.
func (t *Task) ReplaysInputs() bool {
	return t.Env.Letters != nil && deadletters.Rejects(t.Component) || t.keepsLetters()
}
