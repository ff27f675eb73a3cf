package host

import (
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/emit"
	"github.com/gstorm/gstorm/host/intake"
	"github.com/gstorm/gstorm/host/stopwatch"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/gosdk/background"
	"github.com/gstorm/gstorm/internal/load/plan"
	"github.com/gstorm/gstorm/internal/observe/stats"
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

func (s taskState) String() string {
	return [...]string{"starting", "running", "draining", "stopped"}[s]
}

// task is the common part of all tasks.
type task struct {
	worker          *Worker
	id              int
	component       *plan.Component
	settings        settings
	log             *slog.Logger
	count           *counters
	queue           *transfer.Queue // nil for spouts
	inputs          *intake.Inputs  // nil for spouts
	out             *emit.Emitter
	retries         *retries // nil for bolts, but for those that are told the time
	memory          *memory
	profile         profile
	acting          sync.Mutex // held by a bolt in Go while it does something, and by the committer while it seals
	results         *timeBolt  // nil for all but bolts that are told the time
	unanchored      func()     // see Worker.unanchoredBy
	answers         *intake.Answers
	inFlight        *intake.InFlight // nil for spouts
	repeats         *repeats         // nil for spouts, and where failed tuples fail their trees
	busy            *stopwatch.Watch // runs while the task is working; see stats.Task
	held            *stopwatch.Watch // runs while emitted tuples wait for room in queues
	limited         *stopwatch.Watch // runs while a spout has as many open trees as it may have
	process         taskProcess
	session         atomic.Pointer[childSession] // session of the newest process; nil: there was none yet
	background      *background.Group            // background work of a Go component; nil before it is opened
	called          atomic.Int64                 // when the spout's current call began, by the worker's clock; 0: it is in none
	slowCalls       atomic.Uint64                // successful calls of a bolt in Go that took slowTuple or longer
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
}

// enter changes the task's state. It panics for a change that the table does not allow, which is a bug.
func (t *task) enter(next taskState) {
	now := taskState(t.state.Load())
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

// wakeUp has the task's goroutine look whether there is something to do.
func (t *task) wakeUp() { signal(t.wake) }

// ending reports whether the task was told to end.
func (t *task) ending() bool {
	select {
	case <-t.end:
		return true
	default:
		return false
	}
}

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

// cause returns the cause of a failure at this task.
func (t *task) cause(reason string) *acker.Cause {
	return &acker.Cause{Component: t.component.ID, Task: t.id, Reason: reason}
}

// hide returns a text without the topology's secrets.
func (t *task) hide(text string) string { return t.worker.options.Secrets.Hide(text) }

// reportLost is report for an error that loses a tuple.
func (t *task) reportLost(pid int, message string) {
	t.worker.errors.report(t, stats.ComponentError{PID: pid, Message: message, Lost: 1})
}

// report records an error of the component that the host has found.
func (t *task) report(pid int, message string) {
	t.worker.errors.report(t, stats.ComponentError{PID: pid, Message: message})
}
