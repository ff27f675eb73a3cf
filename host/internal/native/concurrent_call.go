package native

import (
	"fmt"
	"slices"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/emit"
	"github.com/gstorm/gstorm/host/internal/task"
	"github.com/gstorm/gstorm/internal/value/collection"
)

// call is one call of a concurrentBolt, and the sink of its Collector. It records the effects of the call for apply.
type call struct {
	task     *task.Task
	id       uint64 // in flight
	key      string // "": the bolt has no state, or the tuple's values are no key
	tuple    gstorm.Tuple
	lineage  acker.Lineage
	admitted time.Time
	ended    bool // the task's goroutine knows that the call has returned

	// The goroutine of the call writes the fields below.
	began  time.Time
	took   time.Duration
	err    error
	emits  []callEmit
	states stateCall // known is set by its first use
}

type callEmit struct {
	stream   string
	task     int
	values   gstorm.Values
	anchored bool
}

// weight returns the share of the call in mostWaiting.
func (c *call) weight() int { return 1 + (len(c.tuple.JSON)+len(c.tuple.Packed))/weightBytes }

// apply sends the emits of a call that has succeeded and makes its changes, or does nothing if an emit is invalid. Only the task's
// goroutine calls it.
func (c *call) apply() error {
	out, routed := c.task.Out, make([]emit.Routed, len(c.emits))
	for i, e := range c.emits {
		tuple := gstorm.Tuple{Values: e.values}
		targets, err := out.Route(e.stream, e.task, &tuple, len(e.values))
		if err != nil {
			return err
		}
		routed[i] = out.Keep(&tuple, targets)
	}
	if c.states.known {
		c.setNow()
		c.states.settleShared(c.task.Memory)
	}
	for i := range routed {
		if c.emits[i].anchored {
			out.SendAnchored(&routed[i], c.task.InFlight, []uint64{c.id})
		} else {
			c.task.NoteUnanchored()
			out.SendFirst(&routed[i], func(int) []acker.Lineage { return nil })
		}
	}
	return nil
}

// setNow sets the time by which the task's memory expires and dates values.
func (c *call) setNow() {
	m := c.task.Memory
	m.Mutex.Lock()
	defer m.Mutex.Unlock()
	m.Now = c.task.Env.Manual.Now().UnixMilli()
}

// Emit implements gstorm.Sink.
func (c *call) Emit(stream string, task int, values gstorm.Values) {
	c.emits = append(c.emits, callEmit{stream, task, values, true})
}

// EmitAnchored implements gstorm.BoltSink. The bolt holds no tuples, so the emit has no anchors.
func (c *call) EmitAnchored(_ []uint64, stream string, task int, values gstorm.Values) {
	c.emits = append(c.emits, callEmit{stream, task, values, false})
}

// Hold implements gstorm.BoltSink.
func (c *call) Hold() (uint64, func(error)) {
	panic("gstorm: Hold in a bolt with concurrency, where a tuple is answered at the end of its call")
}

// Lost implements gstorm.LossSink.
func (c *call) Lost(err error) { c.task.FailedWith(err, "", 1) }

// EventTime implements gstorm.TimeSink.
func (c *call) EventTime() int64 {
	if at := c.lineage.Time(); at != 0 && !acker.IsCall(at) {
		return at
	}
	return c.task.Env.Manual.Now().UnixMilli()
}

// EmitAt implements gstorm.TimeSink.
func (c *call) EmitAt(int64, string, gstorm.Values) { panic(errNotTold) }

// Watermark implements gstorm.WatermarkSink.
func (c *call) Watermark() int64 { return c.lineage.Watermark() }

// use returns the states of the call's key. It panics if there is no key. what and name say what is used.
func (c *call) use(what, name string) *stateCall {
	if !c.states.known {
		m := c.task.Memory
		if m.Table != nil && c.key == "" {
			panic(fmt.Errorf("gstorm: %s %q: the values by which the tuple is grouped can't be a key", what, name))
		}
		m.Mutex.Lock()
		defer m.Mutex.Unlock()
		c.states = newStateCall(m)
		c.states.known, c.states.key.canon = true, []byte(c.key)
	}
	return &c.states
}

// plainState returns a state of the call's key, or nil for a collection. It panics if the bolt does not declare the state.
func (c *call) plainState(name string) *callState {
	states := c.use("state", name).states
	if i := slices.IndexFunc(states, func(s callState) bool { return s.name == name }); i >= 0 {
		return &states[i]
	}
	if c.task.Memory.Collections[name] == nil {
		panic(fmt.Errorf("gstorm: the bolt does not declare the state %q", name))
	}
	return nil
}

// State implements gstorm.StateSink.
func (c *call) State(name string) any {
	switch of := c.plainState(name); {
	case of == nil:
		if text := c.Collection(name).Text(); text != nil {
			return text
		}
		return nil
	case of.change != unchanged:
		return of.next
	}
	m := c.task.Memory
	m.Mutex.Lock()
	defer m.Mutex.Unlock()
	value := m.Table.Get(name, c.states.key.canon, c.task.Env.Manual.Now().UnixMilli())
	checkSpilled(c.task)
	return value
}

// SetState implements gstorm.StateSink.
func (c *call) SetState(name string, value any) {
	of := c.plainState(name)
	if of == nil {
		panic(fmt.Errorf("gstorm: state %q is a list, map or set, which State can't change", name))
	}
	if of.change, of.next = set, value; value == nil {
		of.change = deleted
	}
}

// StateDecoded implements gstorm.StateSink.
func (c *call) StateDecoded(name string, value any) {
	if of := c.plainState(name); of != nil && of.change == unchanged {
		m := c.task.Memory
		m.Mutex.Lock()
		defer m.Mutex.Unlock()
		m.Table.Decoded(name, c.states.key.canon, value)
	}
}

// Collection implements collection.Sink.
func (c *call) Collection(name string) *collection.Draft {
	all := c.use("state", name).collections
	i := slices.IndexFunc(all, func(of callCollection) bool { return of.name == name })
	if i < 0 {
		panic(fmt.Errorf("gstorm: the bolt does not declare the state %q as a list, map or set", name))
	}
	if !all[i].used {
		c.setNow()
		all[i].begin(c.task, c.states.key.canon)
	}
	return &all[i].draft
}

// SetTimer implements gstorm.TimerSink.
func (c *call) SetTimer(name string, after time.Duration) {
	c.changeTimer(changedTimer{name: name, at: c.EventTime() + after.Milliseconds()})
}

// DeleteTimer implements gstorm.TimerSink.
func (c *call) DeleteTimer(name string) { c.changeTimer(changedTimer{name: name, deleted: true}) }

func (c *call) changeTimer(to changedTimer) {
	if c.task.Memory.Timers == nil {
		panic(fmt.Errorf("gstorm: the bolt sets the timer %q, and is declared without Timers", to.name))
	}
	states := c.use("timer", to.name)
	states.timers = append(states.timers, to)
}
