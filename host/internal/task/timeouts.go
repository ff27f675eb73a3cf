package task

import (
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/intake"
	"github.com/gstorm/gstorm/host/internal/settings"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/multilang"
)

// timeoutOf returns Settings.MessageTimeout for a component. As in Storm, the setting is that of the spouts: a bolt has the
// longest one of those before it, unless its own is longer.
func (w *Env) timeoutOf(c *plan.Component, s *settings.Task) time.Duration {
	switch {
	case w.Atomic && (w.Network == nil || w.Checkpoints != nil): // otherwise tuples can be lost with another worker
		return 0
	case c.Kind == gstorm.SpoutKind:
		return settings.MessageTimeout(c.Config)
	case !s.Acks: // the host acks what the process has read
		return 0
	}
	return w.stormTimeout(c)
}

// declaresTimeout reports whether the user has set the message timeout of a component, or of a spout before it.
func (w *Env) declaresTimeout(c *plan.Component) bool {
	return c.DeclaresTimeout || slices.ContainsFunc(w.Plan.SpoutsBefore(c.ID), func(id int) bool {
		return w.Plan.Component(w.Plan.Tasks[id-1].Component).DeclaresTimeout
	})
}

// stormTimeout returns after how long Storm would time out the tuples of a bolt; 0: never.
func (w *Env) stormTimeout(c *plan.Component) time.Duration {
	var longest time.Duration
	for _, id := range w.Plan.SpoutsBefore(c.ID) {
		timeout := settings.MessageTimeout(w.Plan.Component(w.Plan.Tasks[id-1].Component).Config)
		if timeout == 0 {
			return 0
		}
		longest = max(longest, timeout)
	}
	if c.Component.Config[gstorm.TopologyMessageTimeout] != nil || longest == 0 {
		longest = max(longest, settings.MessageTimeout(c.Config))
	}
	return longest
}

// batchCallLimit is the default of gstorm.TopologySubprocessTimeout for a call with a batch, because a backlog makes batches large. The
// libraries have the same number.
const batchCallLimit = 300 * time.Second

// AckPatience is how long after the return of its handler a tuple may still be answered by asynchronous work, if the library does not say.
const AckPatience = 3 * time.Second

// Habits are what the library of a bolt's process has declared.
type Habits struct {
	StormAPI   bool // the bolt is written for Storm's API, as all are that speak the classic protocol
	Batching   bool // it collects tuples, and handles many in one call
	Heartbeats bool // it may be sent heartbeats at any time
}

// Declare is called with what each process of a bolt has agreed on.
func (t *Task) Declare(e *multilang.Extension) {
	t.Flushing.Possible.Store(e.Has(multilang.FeatureFlush))
	t.habits.Store(&Habits{
		StormAPI:   e == nil || e.Has(multilang.FeatureStorm),
		Batching:   e.Has(multilang.FeatureBatching) || e.Has(multilang.FeatureFlush) || t.writesGroups,
		Heartbeats: e != nil || t.Settings.Silence > 0,
	})
	t.InFlight.SetTimeout(t.Timeout(), t.MayBuffer())
	t.LastTick.Store(0)
	if t.Memory.Table == nil {
		t.InFlight.AllowForgetting()
	}
}

// AutoAckAdvice tells the author of a bolt that never acks how to have its tuples acked.
func (t *Task) AutoAckAdvice() string {
	if t.Component.Implementation.Type == gstorm.FileImplementation {
		return "let its library ack (ack: true in Ruby, auto_ack in Python, basicbolt in node-storm)"
	}
	return "set " + gstorm.Acks + " to false for the bolt"
}

// Habits returns those of the bolt's last process; the zero value for other tasks.
func (t *Task) Habits() Habits {
	if h := t.habits.Load(); h != nil {
		return *h
	}
	return Habits{}
}

// MayBuffer reports whether the bolt may keep tuples unanswered until a batch is full or a tick comes.
func (t *Task) MayBuffer() bool { return t.Habits().Batching || t.Settings.Tick > 0 }

// TickPatience returns how long a bolt that acks at ticks may need for that.
func (t *Task) TickPatience() time.Duration {
	if t.Stepping != nil {
		return 0
	}
	return 2 * t.Settings.Tick
}

// CallLimit returns how long the task's process may be silent, or in one call; <= 0: any time.
func (t *Task) CallLimit() time.Duration {
	if t.Habits().Batching && !t.Component.DeclaresCallLimit {
		return batchCallLimit
	}
	return t.Settings.Silence
}

// Timeout returns how long a bolt may hold a tuple; 0: any time. Without a setting, it is at least the limit of a call of gstorm's libraries,
// so that raising that one is enough.
func (t *Task) Timeout() time.Duration {
	timeout := t.Settings.MessageTimeout
	if timeout > 0 && !t.Settings.TimeoutDeclared && (t.Component.Implementation.Type != gstorm.ShellImplementation || t.Habits().Batching) {
		return max(timeout, t.CallLimit())
	}
	return timeout
}

// TimeOut fails the trees of the tuples that a bolt has not answered in time, and returns how many tuples these are. One goroutine calls it
// many times within a timeout.
func (t *Task) TimeOut() (tuples int) {
	wall := t.Env.Clock()
	now := intake.Moment{Wall: wall, Own: wall - t.held.Sum(), Initializing: t.Initializing != nil && t.Initializing()}
	if InProcess(t.Component) && Concurrency(t.Component) == 1 {
		t.InFlight.SetHandled(t.InFlight.NextID(), false) // such a bolt has only the tuples in flight that it holds
	}
	var answers *intake.Answers
	ask := t.InFlight.Expire(now, func(id uint64, e *intake.Tuple) {
		if answers == nil {
			answers = t.NewAnswers() // the task's own answers belong to its goroutines
		}
		cause := t.timeoutCause()
		cause.Tuple = strconv.FormatUint(id, 10)
		answers.TimeOut(&e.Lineage, cause)
		tuples++
	})
	if answers != nil {
		answers.Flush()
	}
	if ask && !InProcess(t.Component) {
		t.askHeartbeat()
	}
	if root := t.Call.overdue(now.Own, t.Timeout(), t.SlowCalls.Load()+t.Inputs.Progress()); root != 0 {
		t.Env.Update(root.Task(), []acker.Update{{Root: root, Failed: true, Cause: t.timeoutCause()}})
		tuples++
	}
	return tuples
}

func (t *Task) timeoutCause() *acker.Cause {
	return t.Cause(acker.TimeoutReason + t.Timeout().String() + " (" + gstorm.TopologyMessageTimeout + ")")
}

// CurrentCall lets the tuple time out that the user's Go code handles in this process, because that tuple is not in Task.InFlight.
type CurrentCall struct {
	root atomic.Uint64 // of the tuple's first tree; 0: there is none

	seen, progress uint64        // at the last call of overdue, which alone uses these fields
	since          time.Duration // when they changed
	timedOut       bool
}

// Begin records the lineage of the tuples of the next calls.
func (c *CurrentCall) Begin(l *acker.Lineage) {
	for e := range l.Edges() {
		c.root.Store(uint64(e.Root))
		return
	}
	c.End()
}

// End records that no call runs.
func (c *CurrentCall) End() { c.root.Store(0) }

// overdue returns the tree of a call that has lasted for the limit, once; otherwise 0. progress changes when calls of the same tree return.
func (c *CurrentCall) overdue(now, limit time.Duration, progress uint64) acker.Root {
	root := c.root.Load()
	if root != c.seen || progress != c.progress {
		c.seen, c.progress, c.since, c.timedOut = root, progress, now, false
	}
	if c.timedOut || now-c.since < limit {
		return 0
	}
	c.timedOut = true
	return acker.Root(root)
}

// askHeartbeat has the task's process get a heartbeat.
func (t *Task) askHeartbeat() {
	t.HeartbeatWanted.Store(true)
	t.WakeUp()
}
