package task

import (
	"encoding/json"
	"fmt"
	"hash/maphash"
	"slices"
	"sort"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/intake"
	"github.com/gstorm/gstorm/host/internal/redelivery"
	"github.com/gstorm/gstorm/host/internal/timers"
	"github.com/gstorm/gstorm/host/internal/tree"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/value/packed"
	"github.com/gstorm/gstorm/state"
)

// The order of timers and tuples must not depend on speed. A live stream has pauses, in which a timer fires before the next tuple comes.
// A backlog has none: the task's watermark trails the tuples in its queue, so a tuple of tomorrow would cancel a timeout of today.
//
// The invariants, for each key:
//
//   - A timer fires before each tuple whose own watermark, that of its partition when it was read, is past the timer.
//   - A timer fires only when the task's watermark has passed it. It can't fire on the word of one tuple, because an earlier tuple that
//     cancels it may still be in flight on another path.
//   - A tuple is not handed over while an unanswered one, with an event time before that tuple's watermark, could still set such a timer.
//   - Deferred tuples leave in the order of their watermarks, and none leaves while a failed tuple blocks the key.
//
// The steps:
//
//  1. admit hands over the tuples of a batch. At one that the third rule holds back, it stops until the component has answered.
//  2. It defers a tuple that a timer or an earlier deferred tuple blocks: the tuple is acked and becomes state, so checkpoints have it.
//  3. The task's watermark passes the timer, which fires as a tuple with a tree of its own.
//  4. release gives the key's next deferred tuple a new tree, unless a timer blocks it again. It takes one at a time, because each may set
//     a timer that the next has to wait for.
//
// The alternative is to let the tuple wait unanswered, which needs no state. But the task's watermark does not pass an unanswered tuple's
// tree, and the spout's limit of pending tuples would fill, so the timer that the tuple waits for might never fire.

// mostHanded is how many keys a child process is given before it has to answer all its tuples.
const mostHanded = 4096

// timerOrder is the part of timers that orders them with tuples. The goroutine that takes the task's batches uses it.
type timerOrder struct {
	rest    *transfer.Batch  // from the queue, and not handed over completely; nil: there is none
	done    int              // how many of its tuples were handed over or deferred
	handed  map[string]int64 // keys with unanswered tuples, and the earliest event time among them
	answers *intake.Answers  // those of the task can belong to another goroutine
	recent  []recentKey      // by the hash of the key; nil before the first tuple
	warned  bool             // of tuples out of order
}

// recentKeys is for how many keys the order of tuples is watched.
const recentKeys = 4096

// recentKey is the highest watermark among the tuples of a key.
type recentKey struct {
	hash      uint64
	watermark int64
}

// watchOrder warns once if a tuple that is not late has been overtaken by one of its key that is later by more than the lag. The timers
// that the bolt sets then differ from those of a single ordered stream.
func (s *Timers) watchOrder(key string, at, watermark int64) {
	if s.recent == nil {
		s.recent = make([]recentKey, recentKeys)
	}
	hash := maphash.String(printSeed, key)
	seen := &s.recent[hash%recentKeys]
	if seen.hash != hash || seen.watermark <= watermark {
		*seen = recentKey{hash, watermark}
	} else if watermark <= at && at < seen.watermark {
		s.warned = true
		s.task.WarnOnce("timer order "+s.task.Component.ID, 0, "the tuples of a key arrive out of event-time order, because they pass through several files, "+
			"partitions or tasks, so a timer may be set by an older tuple after a newer one: group by the same key in all steps and keep a key in one "+
			"partition, or use a session window or a pattern, which sort their tuples")
	}
}

// deferredTuple is a tuple that waits for a timer of its key.
type deferredTuple struct {
	tuple         gstorm.Tuple
	at, watermark int64
}

// keyDeferred are the deferred tuples of a key by watermark, and a value of the state state.Deferred.
type keyDeferred []*deferredTuple

// storedTuple is a deferredTuple in a checkpoint. It has JSON or Packed.
type storedTuple struct {
	Component string          `json:"component"`
	Stream    string          `json:"stream"`
	Task      int             `json:"task"`
	Fields    gstorm.Fields   `json:"fields"`
	At        int64           `json:"at"`
	Watermark int64           `json:"watermark"`
	JSON      json.RawMessage `json:"values,omitempty"`
	Packed    []byte          `json:"packed,omitempty"`
}

// MarshalJSON implements json.Marshaler.
func (k keyDeferred) MarshalJSON() (_ []byte, err error) {
	list := make([]storedTuple, len(k))
	for i, d := range k {
		t, from := &d.tuple, d.tuple.Source
		list[i] = storedTuple{from.Component, from.Stream, from.Task, from.Fields, d.at, d.watermark, t.JSON, t.Packed}
		if t.JSON == nil && t.Packed == nil {
			if list[i].Packed, err = tree.Pack(t.Values); err != nil {
				return nil, err
			}
		}
	}
	return json.Marshal(list)
}

// loadDeferred takes over the deferred tuples of a key that were stored.
func (s *Timers) loadDeferred(change *state.Change) error {
	c := s.task.Component
	var stored []storedTuple
	if err := json.Unmarshal(change.Value, &stored); err != nil {
		return fmt.Errorf("component %q: the stored tuples of key %s are damaged: %w", c.ID, change.Key, err)
	}
	list := make(keyDeferred, len(stored))
	for i, t := range stored {
		if !slices.ContainsFunc(c.Inputs, func(in gstorm.Input) bool {
			return in.From == t.Component && in.StreamID() == t.Stream && slices.Equal(s.task.Env.Plan.Component(in.From).Outputs[t.Stream].Fields, t.Fields)
		}) {
			return fmt.Errorf("component %q: stored tuples of %q with the fields (%s) wait for a timer, and it has no such input any more: run the former topology until they are handled", c.ID, t.Component, t.Fields)
		}
		tuple := gstorm.Tuple{Source: &gstorm.Source{Component: t.Component, Stream: t.Stream, Task: t.Task, Fields: t.Fields}, JSON: t.JSON}
		if t.JSON == nil {
			var err error
			if tuple.Values, err = packed.Values(t.Packed); err != nil {
				return fmt.Errorf("component %q: the stored tuples of key %s are damaged: %w", c.ID, change.Key, err)
			}
		}
		list[i] = &deferredTuple{tuple, t.At, t.Watermark}
		s.horizon = max(s.horizon, t.Watermark)
	}
	table := s.task.Memory.Table
	table.Load(change)
	table.Decoded(state.Deferred, []byte(change.Key), list)
	s.deferred += len(list)
	s.touch(change.Key)
	return nil
}

// deferredOf returns the deferred tuples of a key. The caller holds the lock.
func (s *Timers) deferredOf(key string) keyDeferred {
	if s.deferred == 0 {
		return nil
	}
	list, _ := s.task.Memory.Table.Get(state.Deferred, []byte(key), 0).(keyDeferred)
	return list
}

// blocks reports whether a key has a timer that fires before a tuple with a watermark. The caller holds the lock.
func (s *Timers) blocks(key string, watermark int64) bool {
	return slices.ContainsFunc(s.table.Of(key), func(t timers.Timer) bool { return t.Status == timers.Waiting && t.At < watermark }) ||
		s.task.Env.Spiller.Err() != nil // a timer may be missing
}

// touch notes that a deferred tuple of a key may no longer be blocked. The caller holds the lock.
func (s *Timers) touch(key string) {
	if len(s.deferredOf(key)) > 0 && !s.isTouched[key] {
		s.isTouched[key] = true
		s.touched = append(s.touched, key)
		s.unsettled.Store(true)
	}
}

// release appends the next deferred tuple of each key that no timer blocks, and adds those keys to taken. The caller holds the lock.
func (s *Timers) release(list []transfer.Delivery, taken map[string]bool, now int64) []transfer.Delivery {
	keys := s.touched
	s.touched = nil
	for _, key := range keys {
		delete(s.isTouched, key)
		waiting := s.deferredOf(key)
		if s.task.Redeliveries.Blocks(key) {
			s.parked[key] = true // this holds back the watermark
			continue
		}
		if len(waiting) == 0 || s.blocks(key, waiting[0].watermark) {
			continue
		}
		d, rest := waiting[0], any(nil)
		if waiting[0] = nil; len(waiting) > 1 {
			rest = waiting[1:]
		}
		s.task.Memory.Table.Put(state.Deferred, []byte(key), rest, now)
		s.deferred--
		lineages := s.tracker.OpenMarked(s.tracker.Now(), tree.Message{Value: d}, d.at, d.watermark, 1, nil)
		list = append(list, transfer.Delivery{Tuple: d.tuple, Lineage: lineages[0]})
		taken[key] = true
		s.touch(key)
	}
	return list
}

// admit returns the next tuples of rest that the component may get, and defers those that timers block; nil: there are none. It stops
// at a tuple that an unanswered one could set such a timer for, and then leaves rest set.
func (s *Timers) admit() *transfer.Batch {
	batch, now := s.rest, s.task.Env.Manual.Now().UnixMilli()
	var list []transfer.Delivery
	s.task.Memory.Mutex.Lock()
	for ; s.done < len(batch.Deliveries); s.done++ {
		d := &batch.Deliveries[s.done]
		at, watermark := d.Lineage.Time(), d.Lineage.Watermark()
		key := ""
		blocking := s.task.Redeliveries.Blocking()
		if watermark != 0 || blocking {
			key = s.task.KeyOf(d.Tuple)
		}
		if blocking && s.task.Redeliveries.Withhold(key, redelivery.Unadmitted, d) {
			continue
		}
		if key == "" || watermark == 0 {
			list = append(list, *d)
			continue
		}
		if !s.warned {
			s.watchOrder(key, at, watermark)
		}
		s.horizon = max(s.horizon, watermark)
		waiting := s.deferredOf(key)
		before := sort.Search(len(waiting), func(i int) bool { return waiting[i].watermark > watermark })
		earliest, unanswered := s.handed[key]
		if before == 0 && (unanswered && earliest < watermark || len(s.handed) >= mostHanded) {
			break
		}
		if before > 0 || s.blocks(key, watermark) {
			s.task.Memory.Table.Put(state.Deferred, []byte(key), slices.Insert(waiting, before, &deferredTuple{d.Tuple, at, watermark}), now)
			s.deferred++
			s.answers.Ack(s.task.Inputs.Of(d.Tuple.Source), 0, &d.Lineage, 0)
			continue
		}
		if !unanswered || at < earliest {
			s.handed[key] = at
		}
		list = append(list, *d)
	}
	s.task.Memory.Mutex.Unlock()
	s.answers.Flush()
	queued := batch.Queued()
	if s.done == len(batch.Deliveries) {
		s.setRest(nil)
		batch.Release()
	}
	if len(list) == 0 {
		return nil
	}
	return transfer.NewBatch(list, queued)
}

// unblock resumes the timers and deferred tuples of keys that have waited for a failed tuple, and has their later tuples admitted
// before all others. It does nothing for nil.
func (s *Timers) unblock(keys []string, later []transfer.Delivery) {
	if s == nil || len(keys) == 0 {
		return
	}
	if len(later) > 0 {
		if s.rest != nil {
			later = append(later, s.rest.Deliveries[s.done:]...)
		}
		s.setRest(transfer.NewBatch(later, s.task.Env.Now()))
	}
	s.task.Memory.Mutex.Lock()
	defer s.task.Memory.Mutex.Unlock()
	for _, key := range keys {
		s.table.Unpark(key)
		delete(s.parked, key)
		s.touch(key)
	}
	s.next()
}

func (s *Timers) setRest(batch *transfer.Batch) {
	s.rest, s.done = batch, 0
	s.hasRest.Store(batch != nil)
}

// hasWatermarks reports whether any tuple of a batch has a watermark.
func hasWatermarks(batch *transfer.Batch) bool {
	for i := range batch.Deliveries {
		if batch.Deliveries[i].Lineage.Watermark() != 0 {
			return true
		}
	}
	return false
}

// Abandon gives up the tuples that the component has not got, when the task ends. It does nothing for nil.
func (s *Timers) Abandon() {
	if s == nil {
		return
	}
	if s.rest != nil {
		var lineages []acker.Lineage
		for _, d := range s.rest.Deliveries[s.done:] {
			lineages = append(lineages, d.Lineage)
		}
		s.task.Drop(lineages, AbortedInput)
	}
	s.task.Memory.Mutex.Lock()
	deferred := s.deferred
	s.task.Memory.Mutex.Unlock()
	if w := s.task.Env; deferred > 0 && (w.Checkpoints == nil || w.Drain.State().Final()) {
		s.task.Lose(uint64(deferred), "ended with tuples that waited for a timer of their key")
	}
}
