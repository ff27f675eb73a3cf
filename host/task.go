package host

import (
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/emit"
	"github.com/gstorm/gstorm/host/intake"
	"github.com/gstorm/gstorm/host/stopwatch"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/gosdk/background"
	"github.com/gstorm/gstorm/internal/service/deadletters"
)

// taskState is a task's state; the package comment shows the transitions.
type taskState int32

const (
	starting taskState = iota
	running
	draining
	stopped
)

// transitions are the allowed changes of a task's state.
var transitions = map[taskState][]taskState{
	starting: {running, stopped},
	running:  {starting, draining, stopped},
	draining: {starting, stopped},
}

// String returns the name of the state in statistics.
func (s taskState) String() string {
	return [...]string{"starting", "running", "draining", "stopped"}[s]
}

// task is the common part of all tasks.
type task struct {
	*reporter
	worker          *env
	settings        settings
	queue           *transfer.Queue // nil for spouts
	inputs          *intake.Inputs  // nil for spouts
	out             *emit.Emitter
	letters         *letterBox // nil: the task begins no trees
	retries         *retries   // nil for bolts
	memory          *memory
	profile         profile
	acting          sync.Mutex  // held by a bolt in Go while it does something, and by the committer while it seals
	unfinished      func() bool // reports whether a bolt with windows has results or a watermark to handle; nil for others
	unanchored      func()      // see unanchoredBy
	answers         *intake.Answers
	inFlight        *intake.InFlight               // nil for spouts
	repeats         *delayQueue[transfer.Delivery] // nil for spouts, and where failed tuples fail their trees
	busy            *stopwatch.Watch               // runs while the task is working; see stats.Task
	held            *stopwatch.Watch               // runs while emitted tuples wait for room in queues
	limited         *stopwatch.Watch               // runs while a spout has as many open trees as it may have
	process         taskProcess
	background      *background.Group // background work of a Go component; nil before it is opened
	called          atomic.Int64      // when the spout's current call began, by the worker's clock; 0: it is in none
	slowCalls       atomic.Uint64     // successful calls of a bolt in Go that took slowTuple or longer
	state           atomic.Int32
	up              atomic.Bool            // it has been ready once
	broken          atomic.Bool            // the topology failed because of this task
	done            chan struct{}          // closed when the task has ended
	end             chan struct{}          // closed when the task is told to end; a bolt first handles its queue
	replacing       chan struct{}          // holds one element when the task's process is to be replaced
	wake            chan struct{}          // holds one element when a bolt has to be written something, or has timers to be called for
	heartbeatWanted atomic.Bool            // a heartbeat is wanted, to find out whether the bolt's process is still working
	level           atomic.Pointer[string] // log level of the component; nil or "": its own
	flushing        flushing
	readyOnce       sync.Once
}

// enter changes the task's state. It panics for a change that the table does not allow, which is a bug.
func (t *task) enter(next taskState) {
	now := t.status()
	for _, allowed := range transitions[now] {
		if allowed == next {
			t.state.Store(int32(next))
			return
		}
	}
	if now != next {
		panic(fmt.Sprintf("host: task %d goes from %s to %s", t.id, now, next))
	}
}

// status returns the task's state.
func (t *task) status() taskState { return taskState(t.state.Load()) }

// Stopped reports whether the task has ended.
func (t *task) Stopped() bool { return t.status() == stopped }

// beginsTrees returns the tracker of the task. The first call, before the task runs, creates it and the task's dead letters.
func (t *task) beginsTrees() *tracker {
	w := t.worker
	if w.trackers[t.id] == nil {
		w.trackers[t.id] = newTracker(t.id, t.settings.messageTimeout, w.now, w.seed)
		t.letters = newLetterBox(t.reporter, letterOptions{
			list: w.letters, capacity: t.settings.deadLetters, max: t.settings.retryMax, rejects: t.replaysInputs(), home: t.home, wake: w.trackers[t.id].signal,
		})
	}
	return w.trackers[t.id]
}

// wakeUp has the task's goroutine look whether there is something to do.
func (t *task) wakeUp() { signal(t.wake) }

// ending reports whether the task was told to end.
func (t *task) ending() bool { return closed(t.end) }

// newAnswers returns a collection of answers of the task for one goroutine.
func (t *task) newAnswers() *intake.Answers {
	return intake.NewAnswers(intake.AnswersOptions{
		Update: t.worker.update, Tasks: len(t.worker.plan.Tasks), Inputs: t.inputs, Traces: t.worker.traces,
		Lost: func(c *acker.Cause) { t.lose(1, lossReason(c)) },
	})
}

// newCursor returns the cursor by which the task's component gets its tuples.
func (t *task) newCursor() intake.Cursor {
	return intake.NewCursor(t.inputs, t.component.ID, t.id, t.worker.traces)
}

// dropRest gives up the tuples of a batch that were not handed over, because the task was cut.
func (t *task) dropRest(c *intake.Cursor) { t.drop(c.Rest(), cutWithThem) }

// replace asks the task to replace its process, unless that is already asked for.
func (t *task) replace() { signal(t.replacing) }

// setLevel sets the log level of the task's component, by name; "": the component's own.
func (t *task) setLevel(name string) {
	if before := t.level.Swap(&name); before != nil && *before == name {
		return
	}
	t.wakeUp()
}

// replaysInputs reports whether the task can have dead letters of tuples that it has received, whatever gstorm.retry.max is.
func (t *task) replaysInputs() bool {
	return t.worker.letters != nil && deadletters.Rejects(t.component)
}
