package task

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/internal/report"
	"github.com/gstorm/gstorm/host/internal/timers"
	"github.com/gstorm/gstorm/host/internal/tree"
	"github.com/gstorm/gstorm/host/progress"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/gosdk/timercall"
	"github.com/gstorm/gstorm/internal/model/keys"
	"github.com/gstorm/gstorm/multilang"
	"github.com/gstorm/gstorm/state"
)

// Timers are the timers of a bolt's task (gstorm.Timer). They are a state of the task's memory, so they outlive processes and are checkpointed.
// When the time of a timer has come, it leaves the memory, and the component gets a tuple for it, which begins a tree. nil: the component
// has none.
type Timers struct {
	task    *Task
	tracker *tree.Tracker // of the trees
	due     atomic.Bool   // there is a timer whose time has come
	// unsettled is set while deferred tuples may be released, or calls are unanswered that can set timers which are due at once.
	unsettled atomic.Bool
	hasRest   atomic.Bool // see timerOrder.rest
	timerOrder
	answersLater bool // the component gets more tuples before it has answered the last one

	// The lock of the task's memory guards all below.
	table   *timers.Table
	reached int64 // the watermark
	ends    []acker.Outcome[tree.Message]

	horizon   int64    // the latest watermark before the end of time
	endless   int64    // the latest time of a timer that has set itself again beyond the horizon
	deferred  int      // number of deferred tuples
	touched   []string // see touch
	isTouched map[string]bool
	parked    map[string]bool      // keys that wait for a failed tuple and have due timers or deferred tuples
	retried   map[acker.Root]int64 // the event times of the calls and released tuples that wait for a retry

	hasSaidEndless bool
}

// repeated is the time of a timer whose call has failed and is repeated. A checkpoint carries the call.
const repeated = math.MinInt64

// timerSource is the source of tuples that stand for timers.
var timerSource = &gstorm.Source{Component: gstorm.SystemComponent, Stream: gstorm.TimerStream, Task: gstorm.SystemTask, Fields: timercall.Fields}

func newTimers(t *Task, tr *tree.Tracker) *Timers {
	tr.Ceiling, tr.Final = math.MinInt64, true
	order := timerOrder{handed: map[string]int64{}, answers: t.NewAnswers()}
	table := timers.New()
	if s := t.Env.Spiller; s != nil {
		t.hold(table.SpillTo(s.Disk(), t.Env.Checkpoints != nil)...)
	}
	return &Timers{task: t, table: table, tracker: tr, reached: math.MinInt64, horizon: math.MinInt64, endless: math.MinInt64, isTouched: map[string]bool{}, parked: map[string]bool{}, timerOrder: order,
		retried: map[acker.Root]int64{}, answersLater: !InProcess(t.Component) || Concurrency(t.Component) > 1}
}

// Change sets or deletes a timer, as a child process has said. of is the event time of the tuple that it counts from; 0: the present.
func (s *Timers) Change(m *multilang.Message, of int64) error {
	if s == nil {
		return fmt.Errorf("timer %q: the component has not declared that it uses timers", m.Name)
	}
	key, err := state.Key(nil, m.ID)
	if err != nil {
		return fmt.Errorf("timer %q: the key %s: %w", m.Name, m.ID, err)
	}
	if of == 0 {
		of = s.task.Env.Manual.Now().UnixMilli()
	}
	memory := s.task.Memory
	memory.Mutex.Lock()
	defer memory.Mutex.Unlock()
	if id := (timers.ID{Name: m.Name, Key: string(key)}); m.TupleIDOK {
		s.Set(id, of+m.After)
	} else {
		s.Delete(id)
	}
	return nil
}

// Set sets a timer. The caller holds the lock.
func (s *Timers) Set(id timers.ID, at int64) {
	status := timers.Waiting
	if at >= s.horizon && s.table.HasFired(id) { // a timer that sets itself again would keep the run from ending
		if t, exists := s.table.Get(id); !exists || t.Status != timers.Waiting {
			status, s.endless = timers.Inactive, max(s.endless, at)
			s.sayEndless()
		}
	}
	s.table.Put(id.Key, timers.Timer{Name: id.Name, At: at, Status: status})
	s.touch(id.Key)
	if (at < s.reached || s.due.Load()) && s.anyDue() {
		s.task.WakeUp()
	}
}

// sayEndless logs once that the end of the input leaves out a timer that has set itself again. The caller holds the lock.
func (s *Timers) sayEndless() {
	if isLeftOut := s.reached == progress.End && s.endless != math.MinInt64 && s.endless >= s.horizon; !isLeftOut || s.hasSaidEndless {
		return
	}
	s.hasSaidEndless = true
	s.task.Log.Info("the input has ended, so a timer that its callback has set again does not fire any more. " +
		"To report the last tuples too, set a second timer for each tuple, which fires at the end")
}

// Delete deletes a timer, if it exists. The caller holds the lock.
func (s *Timers) Delete(id timers.ID) {
	if s.table.Delete(id) {
		s.touch(id.Key)
	}
}

// load takes over the timers of a key that were stored.
func (s *Timers) load(change *state.Change) error {
	c := s.task.Component
	if err := s.table.Restore(change.Key, change.Value, func(t timers.Timer) bool { return t.At != repeated && c.HasCallback(t.Name) }); err != nil {
		return fmt.Errorf("component %q: the stored timers of key %s are damaged: %w", c.ID, change.Key, err)
	}
	return nil
}

// next returns the next timer whose time has come, if there is one. The caller holds the lock.
func (s *Timers) next() (id timers.ID, at int64, due bool) {
	id, at, due = s.table.Next(s.reached)
	s.due.Store(due)
	return id, at, due
}

func (s *Timers) anyDue() bool {
	_, _, due := s.next()
	return due
}

// tell delivers the watermark. Only a source that has ended by itself ends time: a run that is told to end leaves the timers that are not due.
func (s *Timers) tell(reached int64) {
	if reached == math.MinInt64 {
		return
	}
	horizon := reached
	if reached == progress.End {
		horizon = s.task.Env.Watermarks.LastWatermark(s.task.Component.ID)
	}
	memory := s.task.Memory
	memory.Mutex.Lock()
	defer memory.Mutex.Unlock()
	s.horizon = max(s.horizon, horizon)
	if reached == progress.End && !s.timeEnds() {
		if s.task.Env.Drain.State().Resumes() {
			return
		}
		reached = s.horizon // no tuple is left deferred
	}
	s.settle()
	s.reached = max(s.reached, reached)
	s.sayEndless()
	if s.anyDue() || s.unsettled.Load() {
		s.task.WakeUp()
	} else {
		s.reach()
	}
	if s.task.Letters.Waiting() {
		s.task.WakeUp()
	}
}

// reach passes the watermark on, when no timer is due. The caller holds the lock.
//
// A tuple that is retried or restored can still set a timer that is due at once. Its tree ends before that timer's begins, so the tree
// alone does not hold the watermark back for long enough.
func (s *Timers) reach() {
	if len(s.parked) > 0 || s.task.HasCarried() || s.task.Env.Spiller.Err() != nil {
		return
	}
	reached := s.reached
	for root, at := range s.retried {
		if s.tracker.Has(root) {
			reached = min(reached, at)
		} else { // it was given up
			delete(s.retried, root)
		}
	}
	s.tracker.Reach(reached)
}

// awaitRetry records that a tuple is redelivered later. The trees of other tasks hold back the watermark upstream. It does nothing for nil.
func (s *Timers) awaitRetry(d *transfer.Delivery) {
	if s == nil {
		return
	}
	s.failed(&d.Tuple)
	for edge := range d.Lineage.Edges() {
		if edge.Root.Task() == s.task.ID {
			s.task.Memory.Mutex.Lock()
			s.retried[edge.Root] = d.Lineage.Time()
			s.task.Memory.Mutex.Unlock()
		}
	}
}

// timeEnds reports whether time ends when there are no more tuples.
func (s *Timers) timeEnds() bool {
	return s.task.Env.Drain.State().AtEndOfInput()
}

// Finish calls all timers, if the run ends because there are no more tuples.
func (s *Timers) Finish() {
	if s != nil {
		s.tell(progress.End)
	}
}

// Idle reports whether a component that is told to end has no timers to be called for.
func (s *Timers) Idle() bool {
	if s == nil {
		return true
	}
	if !s.hasRest.Load() {
		s.Finish()
	}
	return !s.Left()
}

// Left reports whether take has something for the component besides the queue, once that has answered all its tuples.
func (s *Timers) Left() bool { return s != nil && (s.hasRest.Load() || s.hasCalls()) }

// hasCalls reports whether takeCalls has something to do.
func (s *Timers) hasCalls() bool {
	return (s.due.Load() || s.unsettled.Load() || s.task.Letters.Waiting()) && !s.stored()
}

// unanswered reports whether the component has tuples whose effects on timers are not known yet.
func (s *Timers) unanswered() bool { return s.answersLater && s.task.InFlight.Waiting() }

// take returns the next calls for timers, or else tuples of the queue; nil: there are none, or the component must answer all it has
// before it gets more. Otherwise a tuple that it has could change a timer of its key, which would be called all the same.
func (s *Timers) take() *transfer.Batch {
	for {
		if s.hasCalls() {
			if s.unanswered() {
				return nil
			}
			if calls := s.takeCalls(); calls != nil {
				return calls
			}
		}
		if s.rest == nil {
			batch := s.task.TakeQueued()
			if batch == nil || !hasWatermarks(batch) && !s.task.Redeliveries.Blocking() {
				return batch
			}
			s.setRest(batch)
		}
		if !s.unanswered() {
			clear(s.handed)
		}
		if batch := s.admit(); batch != nil || s.rest != nil {
			return batch
		}
	}
}

// takeCalls returns deferred tuples that no timer blocks, and tuples for the timers whose time has come; nil: there are none.
func (s *Timers) takeCalls() *transfer.Batch {
	now := s.task.Env.Manual.Now().UnixMilli()
	memory := s.task.Memory
	memory.Mutex.Lock()
	defer memory.Mutex.Unlock()
	s.settle() // one watermark can make millions of timers due
	taken := map[string]bool{}
	list := s.release(nil, taken, now)
	for most := len(list) + transfer.BatchSize; ; {
		id, at, due := s.next()
		if !due || taken[id.Key] || len(list) == most || s.task.Env.Spiller.Err() != nil {
			break
		}
		if s.task.Redeliveries.Blocks(id.Key) {
			s.parked[id.Key] = true
			s.table.Put(id.Key, timers.Timer{Name: id.Name, At: at, Status: timers.Parked})
			continue
		}
		taken[id.Key] = true // a call can change the other timers of its key
		call, owner := callOf(id), tree.Message{}
		if s.task.Letters.Max > 0 { // it may become a dead letter
			owner = tree.Message{Value: at, Kept: &tree.Kept{JSON: call.JSON}}
		}
		lineages := s.tracker.OpenMarked(s.tracker.Now(), owner, at, at, 1, nil)
		list = append(list, transfer.Delivery{Tuple: call, Lineage: lineages[0]})
		if s.reached == progress.End && at >= s.horizon {
			s.table.MarkFired(id)
		}
		s.Delete(id)
	}
	list = s.replay(list)
	s.unsettled.Store(len(list) > 0)
	if len(list) == 0 {
		s.reach()
		return nil
	}
	return transfer.NewBatch(list, s.task.Env.Now())
}

// stored reports whether the last checkpoint of a run was begun that the next one will continue with. That one calls the timers.
func (s *Timers) stored() bool {
	return s.task.Env.Drain.State().Resumes() && s.task.Env.Checkpoints.IsEnding()
}

// callOf returns what the component gets for a timer.
func callOf(t timers.ID) gstorm.Tuple {
	var key []any
	d := json.NewDecoder(bytes.NewReader([]byte(t.Key)))
	d.UseNumber()
	err := d.Decode(&key)
	for i := range key {
		key[i] = keys.Output(key[i])
	}
	text, encodeErr := multilang.AppendValues(nil, []any{t.Name, key})
	if err = errors.Join(err, encodeErr); err != nil {
		panic(fmt.Errorf("host: the key %s of a timer is no JSON: %w", t.Key, err)) // state.Key has made it
	}
	return gstorm.Tuple{Source: timerSource, JSON: text}
}

// timerOf returns the timer that a tuple stands for.
func timerOf(t *gstorm.Tuple) timers.ID {
	var parts []json.RawMessage
	var id timers.ID
	if json.Unmarshal(t.JSON, &parts) == nil && len(parts) == 2 && json.Unmarshal(parts[0], &id.Name) == nil {
		key, _ := state.Key(nil, parts[1])
		id.Key = string(key)
	}
	return id
}

// failed records that a call has failed and is repeated. The timer is in the memory again, because a library without
// multilang.FeatureOrder can handle tuples that change it meanwhile.
func (s *Timers) failed(t *gstorm.Tuple) {
	if s == nil || t.Source != timerSource {
		return
	}
	id := timerOf(t)
	memory := s.task.Memory
	memory.Mutex.Lock()
	defer memory.Mutex.Unlock()
	if _, exists := s.table.Get(id); !exists {
		s.table.Put(id.Key, timers.Timer{Name: id.Name, At: repeated, Status: timers.Inactive})
	}
}

// shelve makes a stored timer of a carried call whose callback is gone, and reports whether it has. The call would block its key for ever.
func (s *Timers) shelve(d transfer.Delivery) bool {
	if s == nil || d.Tuple.Source != timerSource {
		return false
	}
	id := timerOf(&d.Tuple)
	if s.task.Component.HasCallback(id.Name) {
		return false
	}
	memory := s.task.Memory
	memory.Mutex.Lock()
	defer memory.Mutex.Unlock()
	s.Delete(id)
	s.table.Put(id.Key, timers.Timer{Name: id.Name, At: d.Lineage.Time(), Status: timers.Inactive})
	return true
}

// givenUp ends what failed has begun, because the call is a dead letter now.
func (s *Timers) givenUp(t *gstorm.Tuple) {
	if s == nil || t.Source != timerSource {
		return
	}
	id := timerOf(t)
	s.task.Memory.Mutex.Lock()
	defer s.task.Memory.Mutex.Unlock()
	if t, exists := s.table.Get(id); exists && t.At == repeated {
		s.Delete(id)
	}
}

// repeat returns a batch without the calls whose timers were changed since they have failed; nil: nothing is left.
func (s *Timers) repeat(batch *transfer.Batch) *transfer.Batch {
	if s == nil || batch == nil {
		return batch
	}
	memory := s.task.Memory
	memory.Mutex.Lock()
	defer memory.Mutex.Unlock()
	batch.Deliveries = slices.DeleteFunc(batch.Deliveries, func(d transfer.Delivery) bool {
		for edge := range d.Lineage.Edges() {
			delete(s.retried, edge.Root) // unsettled holds the watermark back from here on
		}
		if d.Tuple.Source != timerSource {
			return false
		}
		id := timerOf(&d.Tuple)
		if t, exists := s.table.Get(id); exists && t.Status != timers.Waiting {
			s.Delete(id)
			return false
		}
		s.answers.Ack(s.task.Inputs.Of(timerSource), 0, &d.Lineage, 0)
		return true
	})
	s.answers.Flush()
	if batch.Len() == 0 {
		return nil
	}
	s.unsettled.Store(true) // their keys are not among those that admit has handed over
	return batch
}

// settle looks at the trees that have ended. The caller holds the lock.
func (s *Timers) settle() {
	s.ends = s.tracker.Outcomes(s.ends[:0])
	failed := s.ends[:0]
	for i := range s.ends {
		switch o := &s.ends[i]; {
		case o.Owner.Replay():
			s.task.Letters.Replayed(o, time.Now())
		case o.Kind != acker.Acked:
			failed = append(failed, *o)
		}
	}
	lost := failed[s.storeLetters(failed):]
	for i := range lost {
		why, limited := "it was not handled in time", s.task.mostFailures() > 0
		if cause := lost[i].Cause; cause != nil {
			why = s.task.Reports.Describe(cause.Component) + " " + report.LossReason(cause)
			limited = limited || cause.GivenUp > 0
		}
		if s.task.Ending() && !limited { // gstorm.retry.max would give it up in the next run, too
			s.task.GiveUpResults(1, "had a timer that was given up at the end: "+why)
		} else {
			s.task.Lose(1, "had a timer whose results are lost: "+why)
		}
	}
	clear(s.ends) // do not keep the causes alive
}

// Await waits until all that derives from the timers is handled, up to the limit.
func (s *Timers) Await(ctx context.Context) {
	if s == nil || s.task.Env.Drain.State().Carried() {
		return
	}
	limit := s.task.EndLimit()
	defer limit.Stop()
	s.tracker.BeginWait()
	defer s.tracker.EndWait()
	for s.tracker.Pending() > 0 {
		select {
		case <-s.tracker.Wake:
		case <-limit.Expired:
			s.task.AbortResults(s.tracker.Pending(), fmt.Sprintf("had timers whose results were not handled within %s", s.task.Env.Drain.State().EndLimit()))
			return
		case <-ctx.Done():
			if s.task.Env.Drain.State().Overdue() {
				s.task.AbortResults(s.tracker.Pending(), AbortedResults)
			}
			return
		}
	}
	s.task.Memory.Mutex.Lock()
	defer s.task.Memory.Mutex.Unlock()
	s.settle()
}
